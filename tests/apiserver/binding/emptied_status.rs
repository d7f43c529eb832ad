//! Tests of deletion after the status of a Tenant or Database was cleared or forged. A Database must be kept while its
//! Tenant exists. A cleared or forged status must not make the controller delete a Database that was in use.

use std::sync::Arc;

use harness::lab::{
    DATABASE, INSTANCE, Lab, TENANT, lab_with_forgeable_shop, lab_with_orders_bound_to_shop, message, ready,
    ready_reason, uid,
};
use harness::wait_until;
use serde_json::{Value, json};

/// Binds the Tenant `shop` to a new Database, then kills the controllers. Also returns the Database's name.
fn bound_and_stopped(id: &str) -> (Arc<Lab>, String) {
    let (lab, name) = lab_with_forgeable_shop(id);
    lab.kill();
    (lab, name)
}

/// Deletes the Database while its Tenant exists. Asserts that the controller restores the Tenant's `status.databaseRef`, and
/// blocks the deletion until the Tenant is deleted too.
fn assert_kept_until_tenant_is_deleted(lab: &Lab, name: &str) {
    let before = uid(&lab.get(DATABASE, name));
    lab.delete(DATABASE, name);
    lab.start();
    let shop = lab.until_reason(TENANT, "shop", "DatabaseDeleting");
    assert_eq!(shop["status"]["phase"], "Bound");
    assert_eq!(shop["status"]["databaseRef"], json!({"name": name, "uid": before}), "the record is put back");
    let database = lab.until_reason(DATABASE, name, "DeletionBlocked");
    assert!(message(&database).contains("Delete the tenant first"), "{}", message(&database));
    lab.until_quiet();
    assert_eq!(uid(&lab.get(DATABASE, name)), before, "nothing was recreated");
    assert_eq!(lab.all(DATABASE).len(), 1);
    lab.delete_and_wait(TENANT, "shop");
    lab.until_gone(DATABASE, name);
    wait_until("its claims go with it", || lab.claims().is_empty());
    lab.until_quiet();
}

#[test]
#[ignore = "slow"]
fn database_deleted_while_its_tenants_record_is_empty() {
    let (lab, name) = bound_and_stopped("empty-record");
    lab.patch_status(TENANT, "shop", &json!({"databaseRef": null}));
    assert_kept_until_tenant_is_deleted(&lab, &name);
}

#[test]
#[ignore = "slow"]
fn database_deleted_while_both_statuses_are_empty() {
    let (lab, name) = bound_and_stopped("empty-statuses");
    lab.patch_status(TENANT, "shop", &Value::Null);
    lab.patch_status(DATABASE, &name, &Value::Null);
    assert_kept_until_tenant_is_deleted(&lab, &name);
}

#[test]
fn a_cleared_database_ref_is_restored_without_binding_again() {
    let (lab, name) = bound_and_stopped("record-restored");
    lab.patch_status(TENANT, "shop", &json!({"databaseRef": null}));
    lab.start();
    let shop = lab.until(TENANT, "shop", "on record", |tenant| tenant["status"]["databaseRef"].is_object());
    assert_eq!(shop["status"]["databaseRef"]["name"], name.as_str());
    let phases = lab.phases_of("shop");
    assert_eq!(phases.last().map(String::as_str), Some("Bound"));
    assert!(
        !phases.iter().skip_while(|phase| *phase != "Bound").any(|phase| phase == "Binding"),
        "{phases:?}"
    );
}

#[test]
#[ignore = "slow"]
fn database_is_retained_if_tenant_record_was_emptied() {
    let (lab, name) = bound_and_stopped("empty-retained");
    lab.patch_status(TENANT, "shop", &json!({"databaseRef": null}));
    lab.delete(TENANT, "shop");
    lab.start();
    lab.until_gone(TENANT, "shop");
    let database = lab.until_reason(DATABASE, &name, "Released");
    assert_eq!(database["status"]["release"]["completed"], Value::Null);
}

#[test]
#[ignore = "slow"]
fn a_forged_record_of_release_deletes_nothing() {
    let (lab, name) = bound_and_stopped("forged-release");
    lab.start();
    lab.delete_and_wait(TENANT, "shop");
    lab.until_reason(DATABASE, &name, "Released");

    for release in [json!({"completed": false}), json!({"policy": "Delete"}), json!({"policy": "Wipe"})] {
        lab.patch_status(DATABASE, &name, &json!({"release": release, "phase": "Releasing"}));
        lab.until_phase(DATABASE, &name, "Released");
        lab.until_quiet();
        assert_eq!(lab.get(DATABASE, &name)["metadata"]["deletionTimestamp"], Value::Null, "{release}");
    }

    assert_eq!(
        lab.get(DATABASE, &name)["status"]["release"]["policy"],
        "Retain",
        "the unknown policy Wipe must be replaced"
    );
}

/// The Tenant must stay bound to its Database after the Tenant's status is cleared and the Instance is deleted. Deleting the
/// Tenant afterwards must not delete the Database.
#[test]
#[ignore = "slow"]
fn database_is_retained_without_tenant_status_and_instance() {
    let (lab, name) = bound_and_stopped("empty-no-instance");
    let before = uid(&lab.get(DATABASE, &name));
    lab.patch_status(TENANT, "shop", &Value::Null);
    lab.force_delete(INSTANCE, "main");
    lab.start();
    let shop = lab.until_reason(TENANT, "shop", "InstanceNotFound");
    assert_eq!(shop["status"]["phase"], "Bound", "it does not look like a binding that never was complete");
    lab.delete_and_wait(TENANT, "shop");
    let database = lab.until_reason(DATABASE, &name, "Released");
    assert_eq!((uid(&database), &database["metadata"]["deletionTimestamp"]), (before, &Value::Null));
    assert_eq!(database["status"]["release"]["completed"], Value::Null);
    assert_eq!(database["status"]["release"]["policy"], "Retain");
    lab.until_quiet();
    assert_eq!(lab.all(DATABASE).len(), 1);
}

/// Edits the Lease that reserves the database name of `shop`, so that another Database holds it. Returns the Lease's name.
fn steal_claim(lab: &Lab) -> String {
    lab.database("other");
    let other = uid(&lab.get(DATABASE, "other"));
    let is_of_database =
        |lease: &Value| lease["metadata"]["labels"][format!("{}/claim", harness::lab::GROUP)] == "database";
    let lease = lab.claims().into_iter().find(is_of_database).expect("a claim on the database");
    let lease = lease["metadata"]["name"].as_str().unwrap().to_owned();
    let edit = json!({
        "metadata": {
            "annotations": {format!("{}/database-name", harness::lab::GROUP): "other"},
            "ownerReferences": null,
        },
        "spec": {"holderIdentity": other},
    });
    lab.patch_lease(&lease, &edit);
    lease
}

/// Deletes the edited Lease, and asserts that the Tenant `shop` recovers and is still bound to its original Database.
fn assert_claim_is_restored(lab: &Lab, lease: &str, name: &str, before: &str) {
    lab.delete_lease(lease);
    let shop = lab.until_bound("shop");
    assert_eq!(shop["status"]["databaseRef"], json!({"name": name, "uid": before}));
    wait_until("it is taken again", || lab.claims().len() == 2);
    let is_right =
        |database: &Value| ready(database).is_some_and(|(_, reason)| reason == "ServerNotObserved");
    lab.until(DATABASE, name, "out of conflict", is_right);
    lab.until_quiet();
}

#[test]
#[ignore = "slow"]
fn database_survives_emptied_status_and_stolen_claim() {
    let (lab, name) = bound_and_stopped("stolen-lease");
    let before = uid(&lab.get(DATABASE, &name));
    lab.patch_status(TENANT, "shop", &Value::Null);
    let lease = steal_claim(&lab);
    lab.start();
    let shop = lab.until_reason(TENANT, "shop", "Conflict");
    assert_eq!(shop["status"]["phase"], "Bound");
    lab.until_reason(DATABASE, &name, "Conflict");
    lab.until_quiet();
    let database = lab.get(DATABASE, &name);
    assert_eq!((uid(&database), &database["metadata"]["deletionTimestamp"]), (before.clone(), &Value::Null));
    assert_claim_is_restored(&lab, &lease, &name, &before);
}

/// Another Database holds the Lease on the database name. The Tenant and its Database report Conflict, but stay bound.
#[test]
#[ignore = "slow"]
fn a_claim_of_another_holder_is_a_conflict_on_both_sides() {
    let (lab, name) = bound_and_stopped("lease-conflict");
    let before = uid(&lab.get(DATABASE, &name));
    lab.start();

    let lease = steal_claim(&lab);
    let shop = lab.until_reason(TENANT, "shop", "Conflict");
    assert_eq!(shop["status"]["phase"], "Bound");
    assert_eq!(shop["status"]["databaseRef"], json!({"name": name, "uid": before}));
    let text = message(&shop);
    assert!(text.contains("stays bound"), "{text}");
    assert!(text.contains(&name), "{text}");
    assert!(!text.contains("other\""), "{text}");

    // The status messages of both Databases must advise deleting the Lease. Deleting the Database `other` is unnecessary: it
    // holds the Lease, but does not use the reserved name.
    let text = message(&lab.until_reason(DATABASE, &name, "Conflict"));
    assert!(text.contains(&lease), "{text}");
    assert!(text.contains("its holder is PostgreSQLDatabase \"other\""), "{text}");
    assert!(text.contains("delete that Lease"), "{text}");
    assert!(!text.contains("delete the PostgreSQLDatabase"), "{text}");
    let text = message(&lab.until_reason(DATABASE, "other", "InstanceIdentityChanged"));
    assert!(text.contains(&lease), "{text}");
    assert!(text.contains("delete these Leases"), "{text}");

    assert_claim_is_restored(&lab, &lease, &name, &before);
    lab.until_reason(DATABASE, "other", "ServerNotObserved");
}

/// A Database's deletion is blocked while its Tenant exists, even if the Tenant's status was forged to say Pending.
#[test]
#[ignore = "slow"]
fn database_deleted_while_its_tenants_status_says_pending() {
    let (lab, name) = bound_and_stopped("forged-pending");
    let before = uid(&lab.get(DATABASE, &name));
    lab.patch_status(TENANT, "shop", &json!({"phase": "Pending", "databaseRef": null, "conditions": null}));
    lab.delete(DATABASE, &name);

    lab.start();
    let database = lab.until_reason(DATABASE, &name, "DeletionBlocked");
    assert!(message(&database).contains("Delete the tenant first"), "{}", message(&database));
    let shop = lab.until_reason(TENANT, "shop", "DatabaseDeleting");
    assert_eq!(shop["status"]["phase"], "Pending");

    lab.until_quiet();
    assert_eq!(uid(&lab.get(DATABASE, &name)), before, "it stays while its Tenant lives");
    lab.restart();
    lab.until_quiet();
    assert_eq!(uid(&lab.get(DATABASE, &name)), before);

    lab.delete_and_wait(TENANT, "shop");
    lab.until_gone(DATABASE, &name);
}

/// A Tenant that was once bound must not get a second Database. The test force-deletes the Database and clears the Tenant's
/// `status.databaseRef`, but leaves the Tenant's phase at Bound.
#[test]
#[ignore = "slow"]
fn a_tenant_whose_record_was_emptied_gets_no_other_database() {
    let (lab, name) = bound_and_stopped("no-replacement");
    lab.force_delete(DATABASE, &name);
    lab.patch_status(TENANT, "shop", &json!({"databaseRef": null}));
    lab.start();
    let shop = lab.until_reason(TENANT, "shop", "Conflict");
    assert_eq!(shop["status"]["phase"], "Bound");
    let text = message(&shop);
    assert!(text.contains("delete this tenant and make a new one"), "{text}");
    lab.restart();
    lab.until_quiet();
    assert!(lab.all(DATABASE).is_empty(), "nothing is recreated");
    // Do what the status message advises: delete the Tenant and create a new one.
    lab.delete_and_wait(TENANT, "shop");
    lab.bound_tenant("shop");
}

/// A known limitation: if a Tenant loses both its Database and its whole status, it gets a new Database. The controller
/// cannot distinguish it from a new Tenant.
#[test]
#[ignore = "slow"]
fn tenant_with_wiped_status_is_treated_as_new() {
    let (lab, name) = bound_and_stopped("wiped-status");
    let before = uid(&lab.get(DATABASE, &name));
    lab.force_delete(DATABASE, &name);
    lab.patch_status(TENANT, "shop", &Value::Null);
    assert_eq!(
        lab.get(TENANT, "shop")["status"],
        json!({"observedGeneration": 0}),
        "only the default is left"
    );
    lab.start();
    let shop = lab.until_bound("shop");
    assert_ne!(shop["status"]["databaseRef"]["uid"], before.as_str());
}

#[test]
#[ignore = "slow"]
fn lost_tenant_with_emptied_record_does_not_rebind_by_name() {
    let lab = lab_with_orders_bound_to_shop("lost-and-emptied");
    lab.allow_forged_status();

    lab.kill();
    lab.force_delete(DATABASE, "orders");
    lab.start();
    lab.until_reason(TENANT, "shop", "DatabaseLost");

    lab.kill();
    lab.patch_status(TENANT, "shop", &json!({"databaseRef": null}));
    lab.start();
    lab.available_database("orders");

    let has_message = |shop: &Value| {
        message(shop).contains("status.databaseRef of this tenant names no PostgreSQLDatabase")
    };
    let shop = lab.until(TENANT, "shop", "reporting the empty databaseRef", has_message);
    assert_eq!((&shop["status"]["phase"], ready_reason(&shop).as_str()), (&json!("Lost"), "DatabaseLost"));
    lab.until_quiet();
    assert!(lab.get(DATABASE, "orders")["spec"]["tenantRef"].is_null());

    lab.delete_and_wait(TENANT, "shop");
    lab.bound_tenant_for("shop", "orders");
}

/// A forged status makes a Tenant look as if it was never fully bound to its Database. Deleting the Tenant must not delete
/// the Database.
#[test]
#[ignore = "slow"]
fn database_is_retained_when_its_tenants_status_was_forged() {
    let (lab, name) = bound_and_stopped("forged-status");
    let before = uid(&lab.get(DATABASE, &name));
    lab.patch_status(TENANT, "shop", &json!({"phase": "Binding", "databaseRef": null}));
    lab.delete(TENANT, "shop");
    lab.start();
    lab.until_gone(TENANT, "shop");
    let database = lab.until_reason(DATABASE, &name, "Released");
    assert_eq!(uid(&database), before);
    assert_eq!(database["status"]["release"]["completed"], Value::Null);
    lab.until_quiet();
}

/// A Database must report Conflict if a Lease that reserves one of its names has no known holder. The status message must
/// advise deleting the Lease, and doing so must resolve the conflict.
#[test]
#[ignore = "slow"]
fn claim_without_database_name_blocks_until_deleted() {
    let (lab, name) = bound_and_stopped("nameless-lease");
    let lease = lab.claims()[0]["metadata"]["name"].as_str().unwrap().to_owned();
    let edit = json!({
        "metadata": {"annotations": null, "ownerReferences": null},
        "spec": {"holderIdentity": "nobody"},
    });
    lab.patch_lease(&lease, &edit);

    lab.start();
    let database = lab.until_reason(DATABASE, &name, "Conflict");
    let text = message(&database);
    assert!(text.contains(&lease), "{text}");
    assert!(text.contains("its holder is not named there"), "{text}");
    assert!(text.contains("delete that Lease"), "{text}");

    lab.until_quiet();
    lab.delete_lease(&lease);
    let is_right =
        |database: &Value| ready(database).is_some_and(|(_, reason)| reason == "ServerNotObserved");
    lab.until(DATABASE, &name, "out of conflict", is_right);
    wait_until("it is taken again", || lab.claims().len() == 2);
    lab.until_quiet();
}
