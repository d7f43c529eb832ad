//! Tests uninstalling Covenant while a contract and a database exist, both in the documented order and in other orders.

use covenant::controlplane::postgresql::PostgreSql;
use harness::manual::blocks;

use crate::kustomize::OVERLAY;
use crate::steps::{apply, eventually, install, on_node, sh, start_postgresql};
use crate::{helm, team};

/// Follows the first two steps of the manual for a controller in `namespace`. The Tenant's Secret stays, so this deletes it.
pub fn keep_the_data(namespace: &str) {
    for (_, commands) in blocks(include_str!("../../docs/operate/uninstall.md")).iter().take(2) {
        sh(&commands.replace("covenant-system", namespace));
    }
    sh("kubectl delete secret main-orders-postgresql");
}

/// `kubectl` arguments that select the objects that `helm uninstall` does not delete.
pub const KEPT: &str =
    "crd,validatingadmissionpolicy,validatingadmissionpolicybinding -l app.kubernetes.io/name=covenant";

/// Waits until Kubernetes' garbage collector has discovered the Tenant kind, which can take 30 seconds. The tests need the
/// garbage collector to delete a Tenant's Secret once the controller is uninstalled.
pub fn wait_for_the_garbage_collector() {
    apply(
        "
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata: {name: probe}
spec: {databaseRef: {name: none}}",
    );
    sh("kubectl delete pgt/probe --cascade=foreground");
}

/// Runs `kubectl delete`, and then runs the cleanup command that the resulting admission warning suggests.
pub fn delete_and_follow_the_warning(what: &str) {
    let output = sh(&format!("kubectl delete {what} --ignore-not-found --wait=false 2>&1"));
    let (_, remedy) = output.lines().find_map(|line| line.split_once(", run: ")).expect(&output);
    // Retry until no CRD is left. The cleanup command fails if the controller removes an object or a CRD at the same time.
    eventually(&format!("{remedy} || true; test -z \"$(kubectl get crd -o name)\""));
}

/// Waits until the stored database password is all that remains of Covenant in the cluster, and asserts that the database
/// still exists.
pub fn only_the_data_is_left(server: &PostgreSql) {
    eventually(
        "kinds=$(kubectl api-resources --verbs delete -o name | grep -v ^events | paste -sd,)
         kubectl get $kinds -A -o name | grep -E 'covenant|platform|postgresql|secretcontracts' |
             diff - <(echo namespace/covenant-credentials)",
    );
    assert_eq!(sh("kubectl -n covenant-credentials get secrets -o name | wc -l"), "1");
    assert!(server.psql("orders", "SELECT 1").is_success());
}

fn with_overlay(uninstall: fn()) {
    install(OVERLAY);
    let server = start_postgresql();
    team::move_in(&server, "covenant-system");
    uninstall();
    sh(&format!("kubectl delete -k {OVERLAY} --ignore-not-found"));
    only_the_data_is_left(&server);
}

#[test]
#[ignore = "slow"]
fn objects_first() {
    on_node(|| with_overlay(|| keep_the_data("covenant-system")));
}

#[test]
#[ignore = "slow"]
fn definitions_first() {
    on_node(|| with_overlay(|| drop(sh("kubectl delete -k manifests/crds"))));
}

#[test]
#[ignore = "slow"]
fn namespace_first() {
    on_node(|| {
        with_overlay(|| {
            wait_for_the_garbage_collector();
            sh("kubectl delete namespace covenant-system");
            delete_and_follow_the_warning("-k manifests/crds");
        });
    });
}

#[test]
#[ignore = "slow"]
fn helm_release_first() {
    on_node(|| {
        helm::install("");
        let server = start_postgresql();
        team::move_in(&server, "platform");
        wait_for_the_garbage_collector();
        sh("helm -n platform uninstall covenant; kubectl delete namespace platform");
        team::logs_in(&server);
        delete_and_follow_the_warning(KEPT);
        only_the_data_is_left(&server);
    });
}
