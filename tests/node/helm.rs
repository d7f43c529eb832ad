//! Tests installing, upgrading and uninstalling the Helm chart on a real cluster.

use std::time::Instant;

use crate::calls::none_fails_during;
use crate::steps::{eventually, on_node, sh, start_postgresql, wait_for_rollout, wait_until_enforced};
use crate::{team, uninstall};

/// Installs the chart and waits until it is ready. Uses the namespace `platform`, to check that nothing depends on
/// `covenant-system`.
pub fn install(options: &str) {
    let begun = Instant::now();
    sh(&format!(
        "helm -n platform install covenant manifests/chart --create-namespace --set image.repository=covenant {options}"
    ));
    wait_until_enforced();
    eprintln!("from helm install to the first refusal: {:.1?}", begun.elapsed());
    wait_for_rollout("platform");
}

#[test]
fn a_release_is_tested_upgraded_rolled_back_and_removed() {
    on_node(|| {
        install("");
        let log = sh("kubectl -n platform logs -l app.kubernetes.io/name=covenant --tail -1");
        assert!(!log.contains("\"ERROR\""), "{log}");
        assert!(!log.contains("untrusted"), "{log}");
        sh("kubectl label namespace platform pod-security.kubernetes.io/enforce=restricted
            helm -n platform test covenant");
        let server = start_postgresql();
        team::move_in(&server, "platform");

        let keys = || {
            sh(
                "kubectl -n platform get secrets -l app.kubernetes.io/name=covenant -o jsonpath={..data} | sha256sum",
            )
        };
        let before = keys();
        none_fails_during("upgrade and rollback", || {
            sh("helm -n platform upgrade covenant manifests/chart --reuse-values --set flags.log-format=text,restarts.enabled=true
                kubectl -n platform rollout status deployment
                helm -n platform rollback covenant");
            wait_for_rollout("platform");
        });
        assert_eq!(keys(), before, "Helm has emptied a Secret that the controller fills");
        team::break_and_fix_secret();

        uninstall::keep_the_data("platform");
        sh(&format!(
            "helm -n platform uninstall covenant; kubectl delete {}; kubectl delete namespace platform",
            uninstall::KEPT
        ));
        uninstall::only_the_data_is_left(&server);
    });
}

#[test]
#[ignore = "slow"]
fn no_call_fails_while_the_webhook_pods_are_moved() {
    on_node(|| {
        install("");
        none_fails_during("node drained", || {
            // The drain must time out, because the PodDisruptionBudget blocks the eviction of the second webhook Pod.
            eventually("(! kubectl drain node-1 --timeout 20s 2>&1) | grep 'disruption budget'");
            sh("kubectl uncordon node-1");
            wait_for_rollout("platform");
        });

        none_fails_during("both Pods deleted", || {
            sh("kubectl -n platform delete pods -l app.kubernetes.io/component=webhook");
            wait_for_rollout("platform");
        });

        sh(
            "helm -n platform upgrade covenant manifests/chart --reuse-values --set webhook.flags.drain-delay=40s",
        );
        wait_for_rollout("platform");
        none_fails_during("both Pods deleted on a cordoned node", || {
            // Cordon the node, so that no replacement Pod can start. Wait 15 seconds, so that the kubelet marks the
            // terminating Pods as not ready.
            sh("kubectl cordon node-1
                kubectl -n platform delete pods -l app.kubernetes.io/component=webhook --wait=false
                sleep 15
                kubectl uncordon node-1");
            wait_for_rollout("platform");
        });
    });
}

#[test]
#[ignore = "slow"]
fn a_release_with_your_own_certificate_takes_over_what_an_earlier_one_left() {
    on_node(|| {
        install("");
        let server = start_postgresql();
        team::move_in(&server, "platform");
        sh("helm -n platform uninstall covenant --wait
            COVENANT_NAMESPACE=platform webhook-certs/make-certificate.sh $TMPDIR/own
            kubectl -n platform create secret tls covenant-webhook-tls --cert $TMPDIR/own/tls.crt --key $TMPDIR/own/tls.key");
        install("--set certificates.variant=files --set-file certificates.ca=$TMPDIR/own/ca.crt");
        assert_eq!(sh("kubectl -n platform get pods -o jsonpath={..runAsUser}{..fsGroup}"), "");
        team::break_and_fix_secret();
        team::logs_in(&server);

        sh("kubectl -n platform scale deployment covenant-controller --replicas 0");
        wait_for_rollout("platform");
        sh("(! helm -n platform test covenant --timeout 20s) | grep 'Phase: *Failed'");
    });
}
