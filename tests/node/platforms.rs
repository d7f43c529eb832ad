//! Installs Covenant on the kinds of cluster in the table of `docs/details/clusters.md`.

use crate::kustomize::OVERLAY;
use crate::steps::{
    address, install, on_node, on_node_with, sh, start_postgresql, wait_for_rollout, wait_until_enforced,
};
use crate::{helm, team};

#[test]
#[ignore = "slow"]
fn the_defaults_work_with_ipv6_only() {
    on_node_with(&[("COVENANT_TEST_IP_VERSION", "6")], || {
        helm::install("");
        let addresses = sh("kubectl -n platform get pods -o 'jsonpath={..podIPs[*].ip}'");
        assert!(addresses.split(' ').all(|address| address.starts_with("fd00:")), "{addresses}");
        team::move_in(&start_postgresql(), "platform");
    });
}

#[test]
#[ignore = "slow"]
fn the_defaults_work_with_an_assigned_user() {
    let flags = "--feature-gates=MutatingAdmissionPolicy=true --runtime-config=admissionregistration.k8s.io/v1beta1=true";
    on_node_with(&[("COVENANT_TEST_APISERVER_FLAGS", flags)], || {
        sh("kubectl apply -f tests/node/objects/assigned-user.yaml -f manifests/namespace/namespace.yaml
            kubectl label namespace covenant-system assigned-user=yes");
        install(OVERLAY);
        let users = sh("kubectl -n covenant-system get pods -o jsonpath={..runAsUser}");
        assert_eq!(users, ["1000680000"; 3].join(" "));
        team::move_in(&start_postgresql(), "covenant-system");
    });
}

#[test]
#[ignore = "slow"]
fn the_webhook_runs_and_is_updated_on_the_network_of_its_node() {
    on_node(|| {
        helm::install(
            "--set webhook.hostNetwork=true,webhook.port=9443,webhook.metricsPort=9080,webhook.replicas=1",
        );
        // The first update needs the ports of the old Pod, and the second one moves a port.
        for (change, port) in [("flags.log-format=text", 9443), ("webhook.port=9444", 9444)] {
            sh(&format!("helm -n platform upgrade covenant manifests/chart --reuse-values --set {change}"));
            wait_for_rollout("platform");
            wait_until_enforced();
            sh(&format!("kubectl -n platform get endpointslices | grep ' {port} *{} '", address()));
        }
        sh("busybox wget -qO- http://127.0.0.1:9080/readyz; busybox wget -qO- 'http://[::1]:9080/readyz'");
    });
}
