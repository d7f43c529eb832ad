//! The overlay as it is shipped.

use crate::calls::none_fails_during;
use crate::harness::{
    eventually, install, on_node, sh, start_postgresql, wait_for_rollout, wait_until_enforced,
};
use crate::{team, uninstall};

pub const OVERLAY: &str = "manifests/overlays/self-managed";

#[test]
fn an_earlier_installation_is_upgraded_restarted_and_removed() {
    on_node(|| {
        // The overlay of that commit, with today's image.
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

        // The old controller keeps working if the new image does not exist.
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
        // What a network plugin does with a port that the NetworkPolicy does not list.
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
