//! A bound Database's `spec.tenantRef` is removed, or pointed at another Tenant, while no webhook is running to reject that.

use std::sync::Arc;
use std::time::{Duration, Instant};

use harness::fault::Fault;
use harness::lab::{DATABASE, Lab, TENANT, lab_with_available_orders, message, ready, ready_reason, uid};
use harness::{assert_contains, wait_until};
use serde_json::{Value, json};

/// Binds the Tenant `shop` to the Database `orders`, and waits until both have the phase Bound.
fn lab_with_bound_orders(id: &str) -> Arc<Lab> {
    let lab = lab_with_available_orders(id);
    lab.bound_tenant_for("shop", "orders");
    lab.until_phase(DATABASE, "orders", "Bound");
    lab
}

/// Binds the Tenant `shop` to the Database `orders`, but blocks the write that records the Tenant in the Database's status.
fn bound_before_the_record(id: &str) -> Arc<Lab> {
    let lab = lab_with_available_orders(id);
    lab.proxy.inject_always("RecordBinding", Fault::FailBefore);
    lab.bound_tenant_for("shop", "orders");
    lab
}

fn tenant_ref(lab: &Lab) -> Value {
    lab.get(DATABASE, "orders")["spec"]["tenantRef"].clone()
}

fn set_tenant_ref(lab: &Lab, reference: &Value) {
    lab.patch(DATABASE, "orders", &json!({"spec": {"tenantRef": reference}})).unwrap();
}

fn identity(lab: &Lab, tenant: &Value) -> Value {
    json!({"namespace": lab.namespace, "name": tenant["metadata"]["name"], "uid": uid(tenant)})
}

/// Deletes the Tenant `shop`, and asserts that another Tenant cannot bind its Database.
fn assert_deleting_shop_does_not_free_its_database(lab: &Lab) {
    let shop = lab.get(TENANT, "shop");
    lab.delete_and_wait(TENANT, "shop");
    let database = lab.until_reason(DATABASE, "orders", "Conflict");
    assert_eq!(database["status"]["tenantRef"], identity(lab, &shop), "the owner must stay recorded");
    assert!(message(&database).contains("spec.tenantRef names no tenant"), "{}", message(&database));
    lab.tenant_for("thief", "orders");
    lab.until(TENANT, "thief", "reconciled", |tenant| ready(tenant).is_some());
    lab.assert_invariants();
    assert!(tenant_ref(lab).is_null(), "nobody else gets it");
    assert_eq!(ready_reason(&lab.get(DATABASE, "orders")), "Conflict");
}

/// Follows the advice in the Database's status message, and asserts that the waiting Tenant `thief` then gets the Database.
/// The steps are: restore `spec.tenantRef`, wait for the phase Released, and remove `spec.tenantRef` again.
fn assert_thief_is_bound_after_restore_and_reopen(lab: &Lab) {
    let record = lab.get(DATABASE, "orders")["status"]["tenantRef"].clone();
    set_tenant_ref(lab, &record);
    lab.until_reason(DATABASE, "orders", "Released");
    lab.reopen("orders", record["uid"].as_str().unwrap()).unwrap();
    lab.until_bound("thief");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_removed_tenant_ref_is_a_conflict_until_it_is_restored() {
    let lab = lab_with_bound_orders("ref-removed");
    let whole = tenant_ref(&lab);
    set_tenant_ref(&lab, &Value::Null);
    lab.until_reason(TENANT, "shop", "Conflict");
    lab.until_reason(DATABASE, "orders", "Conflict");
    lab.tenant_for("thief", "orders");
    lab.until(TENANT, "thief", "reconciled", |tenant| ready(tenant).is_some());
    lab.assert_invariants();
    assert!(tenant_ref(&lab).is_null(), "nobody else gets it");
    set_tenant_ref(&lab, &whole);
    lab.until_bound("shop");
    lab.assert_invariants();
}

/// Intercepts the write that marks the Tenant `shop` as Bound, and delays it for up to four seconds. Meanwhile, removes the
/// Database's `spec.tenantRef` and lets a second Tenant try to take the Database.
fn assert_removal_during_completion_binds_at_most_one_tenant(id: &str, is_emptied: bool) {
    let lab = lab_with_available_orders(id);
    let held_up = lab.just_before("CompleteBinding", move |lab| {
        if is_emptied {
            lab.patch_status(DATABASE, "orders", &Value::Null);
        }
        set_tenant_ref(lab, &Value::Null);
        lab.tenant_for("thief", "orders");
        let end = Instant::now() + Duration::from_secs(4);
        while Instant::now() < end && lab.get(TENANT, "thief")["status"]["databaseRef"].is_null() {
            std::thread::sleep(Duration::from_millis(50));
        }
    });
    lab.tenant_for("shop", "orders");
    wait_until("CompleteBinding was held up", || lab.proxy.hits(held_up) > 0);
    let shop = lab.until(TENANT, "shop", "reconciled", |tenant| {
        ready(tenant).is_some_and(|(_, reason)| !matches!(reason.as_str(), "Binding" | "BindingComplete"))
    });
    lab.assert_invariants();
    assert!(shop["status"]["databaseRef"].is_null() || tenant_ref(&lab).is_null(), "nobody else gets it");
}

#[test]
#[ignore = "slow"]
fn removed_while_the_binding_completes() {
    assert_removal_during_completion_binds_at_most_one_tenant("removed-in-flight", false);
}

#[test]
#[ignore = "slow"]
fn removed_and_status_emptied_while_the_binding_completes() {
    assert_removal_during_completion_binds_at_most_one_tenant("emptied-in-flight", true);
}

#[test]
#[ignore = "slow"]
fn removed_and_the_tenant_is_deleted() {
    let lab = lab_with_bound_orders("removed-deleted");
    set_tenant_ref(&lab, &Value::Null);
    lab.until_reason(DATABASE, "orders", "Conflict");
    assert_deleting_shop_does_not_free_its_database(&lab);
    assert_thief_is_bound_after_restore_and_reopen(&lab);
}

#[test]
#[ignore = "slow"]
fn removed_before_it_is_recorded_and_the_tenant_is_deleted() {
    let lab = bound_before_the_record("removed-unrecorded");
    set_tenant_ref(&lab, &Value::Null);
    lab.until_reason(DATABASE, "orders", "Conflict");
    lab.proxy.clear();
    assert_deleting_shop_does_not_free_its_database(&lab);
    assert_thief_is_bound_after_restore_and_reopen(&lab);
}

#[test]
#[ignore = "slow"]
fn removed_with_its_record_and_the_tenant_is_deleted() {
    let lab = lab_with_bound_orders("removed-emptied");
    lab.kill();
    set_tenant_ref(&lab, &Value::Null);
    lab.patch_status(DATABASE, "orders", &Value::Null);
    lab.start();
    lab.until_reason(DATABASE, "orders", "Conflict");
    assert_deleting_shop_does_not_free_its_database(&lab);
    assert_thief_is_bound_after_restore_and_reopen(&lab);
}

#[test]
#[ignore = "slow"]
fn removed_and_the_tenant_is_deleted_while_the_controller_is_down() {
    let lab = lab_with_bound_orders("removed-offline");
    lab.kill();
    set_tenant_ref(&lab, &Value::Null);
    lab.patch_status(DATABASE, "orders", &Value::Null);
    lab.delete(TENANT, "shop");

    // The controller must record the Tenant in the Database's status before it removes the Tenant's finalizer. Only the
    // Tenant still shows that the two are bound, so with the opposite order a crash could lose that fact.
    lab.proxy.inject_once("RecordBinding", lab.kill_after_write());
    lab.start();
    lab.until_killed();
    assert!(lab.find(TENANT, "shop").is_some(), "the record comes first");

    lab.start();
    lab.until_gone(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Conflict");
    lab.assert_invariants();
}

#[test]
fn cannot_be_moved_to_another_tenant() {
    let lab = lab_with_bound_orders("move-refused");
    let other = json!({"spec": {"tenantRef": {"namespace": "a", "name": "b", "uid": "c"}}});
    let Err(kube::Error::Api(status)) = lab.patch(DATABASE, "orders", &other) else { panic!("admitted") };
    assert_eq!(status.code, 422);
    lab.until_bound("shop");
    lab.assert_invariants();
}

/// Moves `spec.tenantRef` to the Tenant `thief` by removing it and setting it again. Asserts that both Tenants report
/// Conflict.
fn assert_moving_to_thief_is_a_conflict(lab: &Lab) {
    let thief = lab.tenant_for("thief", "orders");
    lab.until_reason(TENANT, "thief", "Conflict");
    lab.kill();
    lab.proxy.clear();
    set_tenant_ref(lab, &Value::Null);
    set_tenant_ref(lab, &identity(lab, &thief));
    lab.start();
    for (tenant, other) in [("shop", "thief"), ("thief", "shop")] {
        let reported = message(&lab.until_reason(TENANT, tenant, "Conflict"));
        assert!(!reported.contains(other), "{reported}");
    }
    let reported = message(&lab.until_reason(DATABASE, "orders", "Conflict"));
    assert_contains(&reported, &["remove it (RBAC verb reopen), then set it to the right tenant"]);
    lab.assert_invariants();
    assert!(lab.get(TENANT, "thief")["status"]["databaseRef"].is_null(), "it is not served");
}

/// Resolves the conflict in favour of the original Tenant `shop`: removes the wrong `spec.tenantRef`, then restores the
/// original.
fn assert_shop_is_bound_again_after_restore(lab: &Lab) {
    let shop = lab.get(TENANT, "shop");
    let thief = lab.get(TENANT, "thief");
    lab.reopen("orders", &uid(&thief)).unwrap();
    let removed = |database: &Value| message(database).contains("spec.tenantRef names no tenant");
    lab.until(DATABASE, "orders", "without a tenant", removed);
    lab.until_quiet();
    assert!(tenant_ref(lab).is_null(), "in between nobody gets it");
    set_tenant_ref(lab, &identity(lab, &shop));
    lab.until_bound("shop");
    lab.until_reason(DATABASE, "orders", "Bound");
    lab.assert_invariants();
    assert!(lab.get(TENANT, "thief")["status"]["databaseRef"].is_null());
}

/// Resolves the conflict in favour of the new Tenant `thief`: deletes the Tenant `shop`, then makes its Database available
/// to other Tenants.
fn assert_thief_waits_for_a_reopen_after_shop_is_deleted(lab: &Lab) {
    let (shop, thief) = (lab.get(TENANT, "shop"), lab.get(TENANT, "thief"));
    lab.delete_and_wait(TENANT, "shop");
    lab.assert_invariants();
    let database = lab.until_reason(DATABASE, "orders", "Conflict");
    assert_eq!(database["status"]["tenantRef"], identity(lab, &shop));
    assert!(message(&database).contains("even if it is gone"), "{}", message(&database));
    let reported = lab.get(TENANT, "thief");
    assert_eq!(ready_reason(&reported), "Conflict");
    assert!(reported["status"]["databaseRef"].is_null(), "thief must stay unbound after shop is gone");
    lab.reopen("orders", &uid(&thief)).unwrap();
    assert_thief_is_bound_after_restore_and_reopen(lab);
}

#[test]
#[ignore = "slow"]
fn moved_to_another_tenant_and_restored() {
    let lab = lab_with_bound_orders("moved-restored");
    assert_moving_to_thief_is_a_conflict(&lab);
    assert_shop_is_bound_again_after_restore(&lab);
}

#[test]
#[ignore = "slow"]
fn moved_before_it_is_recorded_and_restored() {
    let lab = bound_before_the_record("moved-unrecorded");
    assert_moving_to_thief_is_a_conflict(&lab);
    assert_shop_is_bound_again_after_restore(&lab);
}

#[test]
#[ignore = "slow"]
fn moved_and_the_recorded_tenant_is_deleted() {
    let lab = lab_with_bound_orders("moved-old-deleted");
    assert_moving_to_thief_is_a_conflict(&lab);
    assert_thief_waits_for_a_reopen_after_shop_is_deleted(&lab);
}

#[test]
#[ignore = "slow"]
fn moved_before_it_is_recorded_and_the_first_tenant_is_deleted() {
    let lab = bound_before_the_record("moved-early-deleted");
    assert_moving_to_thief_is_a_conflict(&lab);
    assert_thief_waits_for_a_reopen_after_shop_is_deleted(&lab);
}

#[test]
#[ignore = "slow"]
fn moved_to_a_tenant_that_is_then_deleted() {
    let lab = lab_with_bound_orders("moved-new-deleted");
    assert_moving_to_thief_is_a_conflict(&lab);
    let thief = uid(&lab.get(TENANT, "thief"));
    lab.delete_and_wait(TENANT, "thief");
    lab.assert_invariants();
    assert_eq!(ready_reason(&lab.get(DATABASE, "orders")), "Conflict", "it must not become Released");
    let shop = lab.get(TENANT, "shop");
    lab.reopen("orders", &thief).unwrap();
    set_tenant_ref(&lab, &identity(&lab, &shop));
    lab.until_bound("shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn moved_and_the_database_is_deleted() {
    let lab = lab_with_bound_orders("moved-db-deleted");
    assert_moving_to_thief_is_a_conflict(&lab);
    lab.delete_and_wait(TENANT, "shop");
    lab.delete_and_wait(DATABASE, "orders");
    lab.until_reason(TENANT, "thief", "NotAvailable");
    lab.assert_invariants();
}
