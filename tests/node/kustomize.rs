//! Tests installing, upgrading and uninstalling the shipped kustomize overlay on a real cluster.

use crate::calls::none_fails_during;
use crate::steps::{
    eventually, install, on_node, sh, start_postgresql, wait_for_rollout, wait_until_enforced,
};
use crate::{team, uninstall};

pub const OVERLAY: &str = "manifests/overlays/self-managed";

/// Installs the manifests of an earlier commit, with the current image.
fn install_earlier(commit: &str) {
    let version = env!("CARGO_PKG_VERSION");
    sh(&format!(
        "sed s/covenant:0.1.0/covenant:{version}/ tests/node/objects/{commit}.jsonl | kubectl apply -f -"
    ));
    wait_until_enforced();
}

#[test]
#[ignore = "slow"]
fn an_upgrade_removes_the_fixed_user_and_refuses_no_request() {
    on_node(|| {
        install_earlier("a247e15");
        none_fails_during("upgrade", || {
            install(OVERLAY);
            wait_for_rollout("covenant-system");
        });
        eventually("test -z \"$(kubectl -n covenant-system get pods -o jsonpath={..runAsUser}{..fsGroup})\"");
    });
}

#[test]
fn an_earlier_installation_is_upgraded_restarted_and_removed() {
    on_node(|| {
        install_earlier("597d864");
        none_fails_during("upgrade and restart", || {
            install(OVERLAY);
            sh("kubectl -n covenant-system rollout restart deployment");
            wait_for_rollout("covenant-system");
        });
        // Only a leader that has seen `Fail` reports its loss, and the upgrade may have replaced the leader in between. So
        // apply the overlay again, now that it changes no Pod.
        eventually(&format!(
            "kubectl apply -k {OVERLAY}; kubectl get events -A --field-selector reason=DriftCorrected | grep failurePolicy"
        ));
        wait_until_enforced();

        // Roll out a controller image that does not exist. The old controller Pod must keep working.
        sh("kubectl -n covenant-system set image deployment/covenant-controller controller=covenant:missing");
        eventually("kubectl -n covenant-system get pods | grep ImagePull");
        let server = start_postgresql();
        team::move_in(&server, "covenant-system");
        team::break_and_fix_secret();

        uninstall::wait_for_the_garbage_collector();
        uninstall::delete_and_follow_the_warning(&format!("-k {OVERLAY}"));
        uninstall::only_the_data_is_left(&server);
    });
}

#[test]
#[ignore = "slow"]
fn pods_that_cannot_reach_the_api_server_say_so() {
    on_node(|| {
        // Drop traffic from Pods to the API server, as a network plugin would if the NetworkPolicy did not allow that port.
        let rule = "INPUT --in-interface pods0 --protocol tcp --dport 6443 --jump DROP";
        sh(&format!("iptables --insert {rule}; kubectl apply -k {OVERLAY}"));
        for component in ["webhook", "controller"] {
            eventually(&format!(
                "kubectl -n covenant-system logs deployment/covenant-{component} | grep 'https://10.96.0.1.*NetworkPolicy'"
            ));
        }
        sh(&format!("iptables --delete {rule}"));
        wait_until_enforced();
    });
}
