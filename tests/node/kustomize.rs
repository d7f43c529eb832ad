//! Tests installing, upgrading and uninstalling the shipped kustomize overlay on a real cluster.

use crate::calls::none_fails_during;
use crate::harness::{
    eventually, install, on_node, sh, start_postgresql, wait_for_rollout, wait_until_enforced,
};
use crate::{team, uninstall};

pub const OVERLAY: &str = "manifests/overlays/self-managed";

#[test]
fn an_earlier_installation_is_upgraded_restarted_and_removed() {
    on_node(|| {
        // Start from an older installation: the manifests of commit 597d864, with the current image.
        sh(concat!(
            "sed s/covenant:0.1.0/covenant:",
            env!("CARGO_PKG_VERSION"),
            "/ tests/node/objects/597d864.jsonl | kubectl apply -f -"
        ));
        wait_until_enforced();
        none_fails_during("upgrade and restart", || {
            install(OVERLAY);
            sh("kubectl -n covenant-system rollout restart deployment");
            wait_for_rollout("covenant-system");
        });
        eventually("kubectl get events -A --field-selector reason=DriftCorrected | grep failurePolicy");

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
