//! Follows "Limit which Secrets the controller reads" in `docs/operate/access-and-quotas.md`, with Helm and with kustomize.

use covenant::controlplane::Output;
use harness::environment::Command;
use harness::installation::shipped;
use harness::{Finished as _, wait_until};

use crate::gitops::cluster::GitOpsCluster;
use crate::gitops::{SYSTEM, contract, namespace, tenant};

/// The shell commands of the manual's section.
struct Manual {
    unbind: String,
    bind: String,
    check: String,
}

impl Manual {
    fn read() -> Self {
        let page = include_str!("../../../../docs/operate/access-and-quotas.md");
        let (_, section) = page.split_once("## Limit which Secrets the controller reads").unwrap();
        let mut blocks = section.split("```sh").skip(1).map(|block| block.split_once("```").unwrap().0);
        let mut next = || blocks.next().unwrap().to_owned();
        Self { unbind: next(), bind: next(), check: next() }
    }
}

fn shell(gitops: &GitOpsCluster, script: &str) -> Output {
    let kubectl = gitops.cluster.kubectl_binary();
    let mut shell = Command::new("sh");
    shell.args(["-ec", &format!("kubectl() {{ '{}' \"$@\"; }}\n{script}", kubectl.display())]);
    gitops.run(shell, "")
}

fn wait_for_answer(gitops: &GitOpsCluster, manual: &Manual, answer: &str) {
    let is_answered = || shell(gitops, &manual.check).stdout.trim() == answer;
    wait_until(&format!("kubectl auth can-i says {answer}"), is_answered);
}

/// Follows the manual from step 2, and checks that a Tenant and a contract work in the namespace `team`.
fn assert_limited_to(gitops: &GitOpsCluster, manual: &Manual, team: &str) {
    // No webhook runs in this test.
    gitops.kubectl("delete validatingwebhookconfiguration covenant").success();
    gitops.kubectl_with("apply", &[namespace(team)]).success();
    shell(gitops, &manual.bind.replace("TEAM", team)).success();
    gitops.start_controller(&[format!("--watch-namespace={team}")]);
    wait_for_answer(gitops, manual, "no");

    let secret = format!("main-{team}-postgresql");
    gitops.kubectl_with("apply", &gitops.instance()).success();
    gitops.kubectl_with("apply", &[tenant(team, team, "main"), contract(team, &secret)]).success();
    gitops
        .kubectl(&format!("wait --for=condition=Ready --timeout=2m -n {team} pgt/{team} sctr/web"))
        .success();
    assert!(gitops.logs_in(&gitops.cluster.get("secret", team, &secret)));
    gitops.stop_controller();
}

#[test]
#[ignore = "slow"]
fn controller_reads_only_the_chosen_namespaces() {
    let gitops = GitOpsCluster::start();
    let manual = Manual::read();

    let chart = shipped("chart");
    let image = "--set=image.repository=covenant";
    gitops.helm(&["install", "covenant", &chart, "-n", SYSTEM, "--create-namespace", image]).success();
    gitops.cluster.wait_for_definitions();
    wait_for_answer(&gitops, &manual, "yes");
    gitops
        .helm(&["upgrade", "covenant", &chart, "-n", SYSTEM, image, "--set=rbac.clusterWide=false"])
        .success();
    assert_limited_to(&gitops, &manual, "shop");

    gitops.kubectl("delete rolebinding covenant-controller-delivery -n covenant-credentials").success();
    let overlay = shipped("overlays/self-managed");
    gitops.kubectl(&format!("apply --server-side --force-conflicts -k {overlay}")).success();
    wait_for_answer(&gitops, &manual, "yes");
    shell(&gitops, &manual.unbind).success();
    assert_limited_to(&gitops, &manual, "billing");
}
