//! Tests Covenant under Flux, without custom health checks. The Go program in `tests/assets/flux` applies, prunes and waits using
//! Flux's own library.

use std::path::PathBuf;
use std::sync::LazyLock;

use covenant::controlplane::Output;
use harness::environment::Command;
use harness::{Finished as _, eventually, go, wait_until};
use serde_json::{Value, json};

use super::installed_by_flux;
use crate::gitops::cluster::GitOpsCluster;
use crate::gitops::{REVOKE, SYSTEM, contract, deployment, namespace, tenant};

/// Applies `objects` as the Flux Kustomization `name`, and waits up to `wait` for them to become healthy.
fn reconcile(gitops: &GitOpsCluster, name: &str, objects: &[Value], wait: &str) -> Output {
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| go::build("flux"));
    let mut flux = Command::new(&*PROGRAM);
    flux.args(["reconcile", "-name", name, "-wait", wait, "-inventory"]);
    flux.arg(gitops.cluster.folder().join(format!("{name}.inventory")));
    gitops.run(flux, &objects.iter().map(Value::to_string).collect::<Vec<_>>().join("\n"))
}

/// Applies and prunes without waiting for health. Returns Flux's report lines, except those for unchanged objects.
#[track_caller]
pub fn sync(gitops: &GitOpsCluster, name: &str, objects: &[Value]) -> Vec<String> {
    let report = reconcile(gitops, name, objects, "0").success();
    assert!(report.lines().count() >= objects.len(), "{report}");
    report.lines().filter(|line| !line.ends_with(" unchanged")).map(str::to_owned).collect()
}

#[track_caller]
fn sync_until_healthy(gitops: &GitOpsCluster, name: &str, objects: &[Value]) {
    reconcile(gitops, name, objects, "2m").success();
}

/// Asserts that Flux's health check times out and reports the `expected` objects as InProgress.
#[track_caller]
fn assert_in_progress(gitops: &GitOpsCluster, name: &str, objects: &[Value], expected: &[&str]) {
    eventually("Flux reads every object", || {
        let error = reconcile(gitops, name, objects, "2s").failure();
        // On a busy machine, the wait can expire before Flux has read an object. Only that excuses a round.
        if error.contains("can't determine status for") || error.contains("status: 'Unknown'") {
            return None;
        }
        for object in expected {
            assert!(error.contains(&format!("{object} status: 'InProgress'")), "{object}: {error}");
        }
        Some(())
    });
}

const NO_CHANGES: [&str; 0] = [];

#[test]
#[ignore = "slow"]
fn a_second_sync_of_the_chart_changes_nothing() {
    let gitops = installed_by_flux();
    assert_eq!(sync(&gitops, "covenant", &[vec![namespace(SYSTEM)], gitops.chart()].concat()), NO_CHANGES);
}

#[test]
#[ignore = "slow"]
fn the_overlay_does_not_drift_and_its_namespace_is_not_pruned_by_a_switch_to_the_chart() {
    let gitops = GitOpsCluster::start();
    let overlay = gitops.kustomize(&["overlays/self-managed"], &["gitops"]);
    sync(&gitops, "covenant", &overlay);
    gitops.start_webhook();
    gitops.start_controller(&[]);
    gitops.wait_for_webhook();
    assert_eq!(sync(&gitops, "covenant", &overlay), NO_CHANGES);

    let ca = || gitops.cluster.get("secret", SYSTEM, "covenant-webhook-ca")["data"].take();
    let before = ca();
    let changes = sync(&gitops, "covenant", &gitops.chart());
    assert!(changes.contains(&format!("Namespace/{SYSTEM} skipped")), "{changes:?}");
    assert_eq!(gitops.cluster.get("namespace", "", SYSTEM)["status"]["phase"], "Active");
    assert_eq!(ca(), before);
}

#[test]
#[ignore = "slow"]
fn a_folder_is_healthy_only_once_its_secret_logs_in() {
    let gitops = installed_by_flux();
    let [_, mut instance] = gitops.instance();
    instance["metadata"]["name"] = json!("late");
    let secret = "late-orders-postgresql";
    let folder = [
        namespace("wait"),
        tenant("wait", "orders", "late"),
        contract("wait", secret),
        deployment("wait", secret, 0),
    ];
    let waiting = ["PostgreSQLTenant/wait/orders", "SecretContract/wait/web"];

    gitops.stop_controller();
    assert_in_progress(&gitops, "wait", &folder, &waiting);
    gitops.start_controller(&[]);
    gitops.cluster.wait_for("pgt", "wait", "orders", |tenant| {
        tenant["status"]["conditions"][0]["reason"] == "InstanceNotFound"
    });
    assert_in_progress(&gitops, "wait", &folder, &waiting);

    sync(&gitops, "late", &[instance]);
    sync_until_healthy(&gitops, "wait", &folder);
    assert!(gitops.logs_in(&gitops.cluster.get("secret", "wait", secret)));
    assert_eq!(sync(&gitops, "wait", &folder), NO_CHANGES);
}

#[test]
#[ignore = "slow"]
fn every_kind_is_in_progress_and_not_ready_until_the_controller_reports() {
    let gitops = installed_by_flux();
    let [_, mut instance] = gitops.instance();
    instance["metadata"]["name"] = json!("unseen");
    let database = json!({"apiVersion": instance["apiVersion"], "kind": "PostgreSQLDatabase", "metadata": {"name": "unseen"},
        "spec": {"instanceRef": {"name": "main"}, "source": "Provision", "database": "unseen", "loginRole": "unseen"}});
    let folder =
        [namespace("unseen"), instance, database, tenant("unseen", "new", "main"), contract("unseen", "db")];

    let objects = [
        "PostgreSQLInstance/unseen",
        "PostgreSQLDatabase/unseen",
        "PostgreSQLTenant/unseen/new",
        "SecretContract/unseen/web",
    ];

    gitops.stop_controller();
    assert_in_progress(&gitops, "unseen", &folder, &objects);

    for object in ["pgi/unseen", "pgdb/unseen", "pgt/new", "sctr/web"] {
        let mut status = Command::new(harness::binary("covenant"));
        status.args(["status", object, "-n", "unseen", "-o", "json"]);
        let report: Value = serde_json::from_str(&gitops.run(status, "").stdout).unwrap();
        let result = &report["results"][0];
        let verdict = ["ready", "reason", "phase", "problems"].map(|name| result.get(name).expect(name));
        assert_eq!(json!(verdict), json!(["Unknown", null, null, []]), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn metadata_and_objects_that_leave_git_leave_the_cluster() {
    let gitops = installed_by_flux();
    let secret = "main-removed-postgresql";
    let plain = [
        namespace("removal"),
        tenant("removal", "removed", "main"),
        contract("removal", secret),
        deployment("removal", secret, 0),
    ];

    let mut marked = plain.clone();
    for object in &mut marked {
        object["metadata"]["labels"] = json!({"team": "shop"});
        object["metadata"]["annotations"] = json!({"kustomize.toolkit.fluxcd.io/prune": "disabled"});
    }

    sync_until_healthy(&gitops, "removal", &marked);
    sync_until_healthy(&gitops, "removal", &plain);
    let objects = [("pgt", "removed"), ("sctr", "web")];
    for (kind, name) in objects {
        let metadata = &gitops.cluster.get(kind, "removal", name)["metadata"];
        assert!(metadata["labels"]["team"].is_null(), "{metadata:#}");
        assert!(metadata["annotations"].is_null(), "{metadata:#}");
    }

    sync(&gitops, "removal", &plain[..1]);
    for (kind, name) in objects {
        wait_until("it is pruned", || gitops.cluster.find(kind, "removal", name).is_none());
    }
}

#[test]
#[ignore = "slow"]
fn a_revocation_requested_as_in_the_manual_survives_a_sync() {
    let gitops = installed_by_flux();
    let folder = [namespace("leak"), tenant("leak", "leaked", "main")];
    sync_until_healthy(&gitops, "leak", &folder);
    let secret = || gitops.cluster.get("secret", "leak", "main-leaked-postgresql");
    let leaked = secret();

    // Stop the controller, so that Flux syncs before the controller has seen the `revoke` annotation.
    gitops.stop_controller();
    gitops
        .kubectl(&format!(
            "annotate --overwrite pgt leaked -n leak {REVOKE}=1 --field-manager=covenant-request"
        ))
        .success();
    gitops.kubectl("annotate pgt leaked -n leak without-field-manager=1").success();
    sync(&gitops, "leak", &folder);
    assert_eq!(gitops.cluster.get("pgt", "leak", "leaked")["metadata"]["annotations"], json!({REVOKE: "1"}));

    gitops.start_controller(&[]);
    gitops.kubectl("wait pgt/leaked -n leak --for=jsonpath={.status.login.revoked}=1 --timeout=2m").success();
    assert!(!gitops.logs_in(&leaked), "the revoked password");
    assert!(gitops.logs_in(&secret()), "the new password");
}
