//! Tests of Released Databases. A Database is Released after its Tenant is deleted. The tests make such a Database available
//! to a new Tenant, restore it from a backup, or recreate related objects under the same name.

use std::sync::Arc;

use harness::lab::{
    DATABASE, INSTANCE, Lab, TENANT, lab_with_available_orders, lab_with_orders_bound_to_shop, message,
    ready, uid,
};
use harness::wait_until;
use serde_json::{Value, json};

/// Binds the Database `orders` to a Tenant and deletes that Tenant, so that the Database is Released. Also returns the
/// Tenant's UID.
fn lab_with_released_orders(id: &str) -> (Arc<Lab>, String) {
    let lab = lab_with_available_orders(id);
    let first = uid(&lab.bound_tenant_for("shop", "orders"));
    lab.delete_and_wait(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    (lab, first)
}

fn refused(result: Result<impl std::fmt::Debug, kube::Error>, code: u16) -> String {
    match result {
        Err(kube::Error::Api(status)) if status.code == code => status.message.clone(),
        other => panic!("not refused with {code}: {other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn a_tenant_that_asks_for_a_released_database_waits_quietly() {
    let (lab, _) = lab_with_released_orders("wants-released");
    lab.tenant_for("store", "orders");
    let store = lab.until_reason(TENANT, "store", "NotAvailable");
    assert!(!message(&store).contains("shop"), "{}", message(&store));
    lab.assert_invariants();
}

#[test]
fn a_reopened_database_is_verified_before_it_is_available() {
    let (lab, first) = lab_with_released_orders("reopen-verified");
    let printed = message(&lab.get(DATABASE, "orders"));
    assert!(printed.ends_with("covenant reopen pgdb/orders"), "the exact command: {printed}");
    assert!(printed.contains(&first), "the former Tenant's UID: {printed}");
    *lab.observer.verified_mut() = Vec::new();
    lab.reopen("orders", &first).unwrap();
    let database = lab.until_reason(DATABASE, "orders", "ServerNotObserved");
    assert_ne!(database["status"]["phase"], "Available");
    assert_eq!(database["status"]["lastRelease"]["tenantRef"]["uid"], first);
    lab.assert_invariants();
    lab.fake_verified();
    lab.patch(DATABASE, "orders", &json!({"metadata": {"annotations": {"look": "again"}}})).unwrap();
    lab.until_reason(DATABASE, "orders", "Available");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn the_reopen_patch_tests_the_tenants_uid() {
    let (lab, first) = lab_with_released_orders("reopen-uid");
    let text = refused(lab.reopen("orders", "another"), 422);
    assert!(text.contains("the server rejected our request"), "{text}");
    lab.reopen("orders", &first).unwrap();
    refused(lab.reopen("orders", &first), 422);
    lab.until_reason(DATABASE, "orders", "Available");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_live_tenant_keeps_its_database_whatever_was_edited() {
    // The webhook would reject removing `spec.tenantRef` from a Database that still has its Tenant, but these tests run
    // without the webhook.
    let lab = lab_with_available_orders("reopen-in-use");
    let shop = lab.bound_tenant_for("shop", "orders");
    lab.reopen("orders", &uid(&shop)).unwrap();
    lab.until_reason(DATABASE, "orders", "Conflict");
    lab.until_reason(TENANT, "shop", "Conflict");
    lab.assert_invariants();
    assert!(lab.get(DATABASE, "orders")["status"]["lastRelease"].is_null());
}

#[test]
#[ignore = "slow"]
fn reopening_requires_the_reopen_verb() {
    let (lab, first) = lab_with_released_orders("reopen-verb");
    let edit = json!([
        {"op": "test", "path": "/spec/tenantRef/uid", "value": first},
        {"op": "remove", "path": "/spec/tenantRef"},
    ]);
    let text =
        refused(lab.json_patch_as("editor", "covenant-database-repair", DATABASE, "orders", &edit), 403);
    assert!(text.contains("covenant-database-reopen"), "{text}");
    lab.json_patch_as("admin", "covenant-resource-admin", DATABASE, "orders", &edit).unwrap();
    lab.until_reason(DATABASE, "orders", "Available");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_reopened_database_that_is_invalid_stays_unavailable() {
    let (lab, first) = lab_with_released_orders("reopen-invalid");
    *lab.observer.verified_mut() = vec!["another instance".to_owned()];
    lab.reopen("orders", &first).unwrap();
    lab.until(DATABASE, "orders", "reconciled", |database| {
        ready(database).is_some_and(|(status, reason)| status == "False" && reason != "Released")
    });
    lab.assert_invariants();
    assert_ne!(lab.get(DATABASE, "orders")["status"]["phase"], "Available");
}

/// The part of an object that these tests restore from a backup: its spec.
fn backup(object: &Value) -> Value {
    object["spec"].clone()
}

#[test]
#[ignore = "slow"]
fn restored_databases_become_released() {
    let lab = lab_with_available_orders("backup");
    let old = uid(&lab.bound_tenant_for("shop", "orders"));
    let store = lab.bound_tenant("store");
    let made = store["status"]["databaseRef"]["name"].as_str().unwrap().to_owned();
    let kept: Vec<(String, Value)> =
        ["orders", &made].map(|name| (name.to_owned(), backup(&lab.get(DATABASE, name)))).to_vec();

    lab.kill();
    for (kind, name) in [(TENANT, "shop"), (TENANT, "store"), (DATABASE, "orders"), (DATABASE, &made)] {
        lab.force_delete(kind, name);
    }
    wait_until("the claims are gone", || lab.claims().is_empty());
    for (name, spec) in &kept {
        lab.create(DATABASE, name, spec);
    }

    lab.start();
    for (name, _) in &kept {
        lab.until_reason(DATABASE, name, "Released");
    }

    lab.tenant_for("shop", "orders");
    lab.tenant("store");
    assert_eq!(lab.get(DATABASE, "orders")["spec"]["tenantRef"]["uid"], old);
    lab.until_reason(TENANT, "shop", "NotAvailable");
    lab.until_reason(TENANT, "store", "Conflict");
    lab.assert_invariants();
    assert_eq!(lab.all(DATABASE).len(), 2);
}

#[test]
#[ignore = "slow"]
fn a_restored_status_is_not_trusted() {
    let lab = lab_with_available_orders("restored-status");
    lab.kill();
    lab.tenant_for("shop", "orders");
    lab.allow_forged_status();

    lab.patch_status(
        TENANT,
        "shop",
        &json!({"phase": "Bound", "databaseRef": {"name": "orders", "uid": "of-another-life"}}),
    );

    lab.start();
    let shop = lab.until(TENANT, "shop", "reconciled", |tenant| {
        ready(tenant).is_some_and(|(_, reason)| reason == "DatabaseLost" || reason == "Conflict")
    });
    assert_eq!(shop["status"]["databaseRef"]["uid"], "of-another-life", "never repaired");
    lab.assert_invariants();
    assert!(lab.get(DATABASE, "orders")["spec"]["tenantRef"].is_null());
}

#[test]
#[ignore = "slow"]
fn another_instance_of_that_name_is_not_trusted() {
    let lab = lab_with_orders_bound_to_shop("new-instance");

    lab.kill();
    lab.force_delete(INSTANCE, "main");
    lab.instance("main");
    lab.start();

    lab.until_reason(DATABASE, "orders", "InstanceIdentityChanged");
    lab.until_reason(TENANT, "shop", "InstanceIdentityChanged");
    lab.assert_invariants();

    // The old Database still reserves its database and role names on the recreated Instance, so a new Tenant cannot get
    // them.
    let spec =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders"}});
    lab.create(TENANT, "store", &spec);
    lab.until_reason(TENANT, "store", "Conflict");
    lab.assert_invariants();

    lab.fake_verified();
    lab.follow(&message(&lab.get(DATABASE, "orders")), "confirmed-instance-uid");
    lab.until_reason(DATABASE, "orders", "Bound");
    lab.until_bound("shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_merge_patch_that_removes_tenant_ref_reopens_too() {
    let (lab, first) = lab_with_released_orders("reopen-by-replace");
    lab.patch(DATABASE, "orders", &json!({"spec": {"tenantRef": null}})).unwrap();
    let database = lab.until_reason(DATABASE, "orders", "Available");
    assert_eq!(database["status"]["lastRelease"]["tenantRef"]["uid"], first);
    lab.until_cluster_event(|event| event["reason"] == "Reopened");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_database_restored_after_its_tenant_got_a_new_one_is_kept_but_not_ready() {
    let lab = Arc::new(Lab::running("restore-order"));
    let first = lab.bound_tenant("shop");
    let name = first["status"]["databaseRef"]["name"].as_str().unwrap().to_owned();
    let spec = backup(&lab.get(DATABASE, &name));

    lab.kill();
    for (kind, name) in [(TENANT, "shop"), (DATABASE, name.as_str())] {
        lab.force_delete(kind, name);
    }
    wait_until("the claims are gone", || lab.claims().is_empty());

    lab.tenant("shop");
    lab.start();
    lab.until_bound("shop");

    lab.create(DATABASE, &name, &spec);
    let restored = lab.until(DATABASE, &name, "reconciled", |database| ready(database).is_some());
    lab.assert_invariants();
    assert!(restored["metadata"]["deletionTimestamp"].is_null(), "nothing is dropped");
    let restored = lab.get(DATABASE, &name);
    assert!(ready(&restored).is_some_and(|(status, _)| status == "False"));
    lab.until_bound("shop");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn released_databases_cause_no_writes() {
        let (lab, _) = lab_with_released_orders("released-idle");
        lab.assert_invariants();
        lab.until_at_rest();
        let before = lab.proxy.writes().len();
        std::thread::sleep(std::time::Duration::from_secs(5));
        assert_eq!(lab.proxy.writes().len(), before);
    }
}
