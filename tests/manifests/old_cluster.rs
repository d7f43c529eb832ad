//! Runs the manual's commands for kustomize on an API server that emulates a Kubernetes that is too old.

use std::{env, fs};

use covenant::controlplane::{Binaries, ControlPlane, Output, Version};
use harness::Finished as _;
use harness::environment::Command;

use crate::support::repository;

/// Runs the first block of `page` that contains `part`, in the checkout.
fn follow(cluster: &ControlPlane, page: &str, part: &str) -> Output {
    let text = fs::read_to_string(repository().join("docs").join(page)).unwrap();
    let mut blocks = text.split("```sh\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    let block = blocks.find(|block| block.contains(part)).expect(part);
    let programs = cluster.kubectl_binary().parent().unwrap().display();
    let mut shell = Command::new("sh");
    shell.args(["-c", block]).current_dir(repository());
    shell.env("PATH", format!("{programs}:{}", env::var("PATH").unwrap()));
    shell.env("KUBECONFIG", cluster.kubeconfig()).env("KUBECACHEDIR", cluster.folder().join("shell-cache"));
    cluster.processes().output(shell, "").unwrap()
}

fn has_role_of_covenant(cluster: &ControlPlane) -> bool {
    let roles = cluster.kubectl(&["get", "clusterroles,clusterrolebindings", "-o", "name"], None);
    roles.unwrap().success().contains("covenant")
}

#[test]
#[ignore = "slow"]
fn an_old_cluster_gets_a_clear_no_and_no_role() {
    // An API server can emulate only the three versions before its own.
    let binaries = Binaries::obtain(Some(Version::parse("1.34").unwrap())).unwrap();
    let cluster = ControlPlane::start(&binaries, &["--emulated-version=1.32"]).unwrap();

    for (page, folder) in [
        ("install.md", "overlays/self-managed"),
        ("operate/certificates.md", "overlays/self-managed"),
        ("operate/certificates.md", "overlays/cert-manager"),
        ("operate/openbao.md", "overlays/openbao"),
        ("secrets/restarts.md", "restarts"),
    ] {
        let output = follow(&cluster, page, &format!("apply -k manifests/{folder}"));
        assert!(!output.is_success(), "{page}: {output:?}");
        assert!(!has_role_of_covenant(&cluster), "{page}: {output:?}");
        assert!(
            output.stderr.contains("needs Kubernetes 1.34 or newer, and this cluster has 1.32"),
            "{output:?}"
        );
    }

    // Without the check, the policy is refused and the role stays. The manual says how to remove it.
    let restarts = repository().join("manifests/restarts");
    let output = cluster.kubectl(&["apply", "-k", restarts.to_str().unwrap()], None).unwrap();
    assert!(output.stderr.contains("covenant-restarts"), "{output:?}");
    assert!(has_role_of_covenant(&cluster), "{output:?}");
    follow(&cluster, "details/clusters.md", "delete -k manifests/restarts").success();
    assert!(!has_role_of_covenant(&cluster));
}
