//! Runs the manual's Helm commands as they are written: those that enable optional parts, and then the upgrade.

use harness::wait_until;

use crate::steps::{on_node, sh, wait_for_rollout};

/// There is no Docker engine and no registry, so a push gives the node's image the pushed name.
const FAKE_DOCKER: &str = r#"docker() {
    [ "$1" = push ] || return 0
    ctr --namespace k8s.io images tag "$(ctr --namespace k8s.io images list --quiet | grep -m 1 /covenant:)" "$2"
}"#;

/// The shell blocks of a page, in order.
fn commands(page: &str) -> Vec<&str> {
    page.split("```sh\n").skip(1).map(|block| block.split_once("```").unwrap().0).collect()
}

fn helm_command(page: &str) -> &str {
    commands(page).into_iter().find(|command| command.starts_with("helm ")).unwrap()
}

#[test]
#[ignore = "slow"]
fn the_upgrade_replaces_all_pods_and_keeps_the_enabled_parts() {
    on_node(|| {
        sh(
            "helm -n covenant-system install covenant ./manifests/chart --create-namespace --wait --set image.repository=covenant",
        );
        sh(helm_command(include_str!("../../docs/secrets/restarts.md")));
        sh(helm_command(include_str!("../../docs/secrets/contracts.md")));
        sh(helm_command(include_str!("../../docs/secrets/injection.md")));
        // A part that was installed with kustomize by mistake.
        sh("kubectl apply -k manifests/sync-guard");
        let enable = helm_command(include_str!("../../docs/secrets/sync-guard.md")).trim();
        let force = if sh("helm version --short").starts_with("v3.") { "" } else { "--force-conflicts" };
        sh(&format!("{enable} --take-ownership {force}"));

        let (steps, _) = include_str!("../../docs/upgrade.md").split_once("## Checks").unwrap();
        sh(&format!("{FAKE_DOCKER}\n{}", commands(steps).concat()));
        wait_for_rollout("covenant-system");

        let new_tag = format!(":{}-{}", env!("CARGO_PKG_VERSION"), sh("git rev-parse --short HEAD"));
        let deployments = sh(commands(steps)[0]);
        assert_eq!(deployments.matches(&new_tag).count(), 2, "{deployments}");
        // A rollout is complete while an old Pod is still terminating.
        wait_until("only Pods with the new image are left", || {
            let images = sh("kubectl -n covenant-system get pods -o 'jsonpath={..spec.containers[*].image}'");
            images.split(' ').all(|image| image.ends_with(&new_tag))
        });
        let values = sh("helm -n covenant-system get values covenant");
        assert_eq!(values.matches("enabled: true").count(), 4, "{values}");
    });
}
