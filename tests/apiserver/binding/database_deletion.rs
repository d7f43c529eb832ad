//! Tests of deleting a Database or an Instance, including forced deletion that bypasses the finalizer.

use std::sync::Arc;

use harness::lab::{
    DATABASE, INSTANCE, Lab, TENANT, lab_with_available_orders, lab_with_orders_bound_to_shop, message,
    ready_reason, uid,
};
use harness::wait_until;
use serde_json::json;

#[test]
fn deleting_a_bound_database_without_the_webhook_is_blocked() {
    let lab = lab_with_orders_bound_to_shop("delete-bound");
    lab.delete(DATABASE, "orders");
    let database = lab.until_reason(DATABASE, "orders", "DeletionBlocked");
    assert!(!database["metadata"]["deletionTimestamp"].is_null());
    let tenant = lab.until_reason(TENANT, "shop", "DatabaseDeleting");
    assert_eq!(tenant["status"]["databaseRef"]["name"], "orders");
    lab.assert_invariants();
    lab.delete_and_wait(TENANT, "shop");
    lab.until_gone(DATABASE, "orders");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_lost_database_is_not_replaced() {
    let lab = lab_with_orders_bound_to_shop("database-lost");

    lab.kill();
    lab.force_delete(DATABASE, "orders");
    lab.start();

    let lost = lab.until_reason(TENANT, "shop", "DatabaseLost");
    assert_eq!(lost["status"]["phase"], "Lost");
    assert_eq!(lost["status"]["databaseRef"]["name"], "orders", "the record stays");
    lab.assert_invariants();
    assert!(lab.all(DATABASE).is_empty(), "nothing is recreated");

    lab.available_database("orders");
    lab.assert_invariants();
    let still = lab.get(TENANT, "shop");
    assert_eq!(ready_reason(&still), "DatabaseLost", "a new Database of that name must not count");
    assert!(lab.get(DATABASE, "orders")["spec"]["tenantRef"].is_null());

    lab.delete_and_wait(TENANT, "shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_database_recreated_during_binding_is_bound_under_its_new_uid() {
    let lab = lab_with_available_orders("database-recreated");
    lab.proxy.inject_once("BindDatabase", lab.kill_after_write());
    lab.tenant_for("shop", "orders");
    lab.until_killed();
    let first = uid(&lab.get(DATABASE, "orders"));
    lab.force_delete(DATABASE, "orders");
    lab.database("orders");
    lab.start();
    let tenant = lab.until_bound("shop");
    assert_ne!(tenant["status"]["databaseRef"]["uid"], first, "the Tenant must record the new Database");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn an_unused_database_can_be_deleted() {
    let lab = lab_with_available_orders("delete-unused");
    lab.delete_and_wait(DATABASE, "orders");
    lab.available_database("goods");
    lab.bound_tenant_for("shop", "goods");
    lab.delete(TENANT, "shop");
    lab.until_reason(DATABASE, "goods", "Released");
    lab.delete_and_wait(DATABASE, "goods");
    lab.assert_invariants();
    wait_until("their claims go with them", || lab.claims().is_empty());
}

#[test]
#[ignore = "slow"]
fn a_deleted_database_waits_for_its_tenant_while_the_tenant_cache_lags() {
    let lab = lab_with_orders_bound_to_shop("live-read");
    lab.proxy.pause_watch("postgresqltenants");

    lab.delete(DATABASE, "orders");
    lab.until_reason(DATABASE, "orders", "DeletionBlocked");
    lab.until_reason(TENANT, "shop", "DatabaseDeleting");

    // Let running reconciles finish before deleting the Tenant. A running reconcile could read the Tenant directly from the
    // API server and see the deletion. It would then remove the Database's finalizer too early for this test.
    lab.until_quiet();
    lab.delete(TENANT, "shop");
    std::thread::sleep(std::time::Duration::from_secs(2));
    assert!(lab.find(DATABASE, "orders").is_some(), "the Database must stay while its Tenant exists");

    lab.proxy.resume_watch("postgresqltenants");
    lab.until_gone(TENANT, "shop");
    lab.until_gone(DATABASE, "orders");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn uncached_tenant_record_blocks_deletion() {
    let lab = lab_with_available_orders("uncached-record");
    lab.just_before("CompleteBinding", |lab| lab.proxy.pause_watch("postgresqltenants"));
    lab.bound_tenant_for("shop", "orders");
    lab.until_quiet();
    lab.allow_forged_status();
    lab.patch(DATABASE, "orders", &json!({"spec": {"tenantRef": null}})).unwrap();
    lab.delete(DATABASE, "orders");
    let database = lab.until_reason(DATABASE, "orders", "DeletionBlocked");
    assert!(message(&database).contains("/shop"), "{}", message(&database));
    lab.proxy.resume_watch("postgresqltenants");
    lab.delete_and_wait(TENANT, "shop");
    lab.until_gone(DATABASE, "orders");
}

#[test]
fn an_instance_stays_while_it_is_referred_to() {
    let lab = lab_with_orders_bound_to_shop("instance-in-use");
    lab.tenant_for("lost", "orders");
    lab.bound_tenant("waits");

    lab.delete(INSTANCE, "main");
    let instance = lab.until_reason(INSTANCE, "main", "DeletionBlocked");
    assert!(!message(&instance).is_empty());

    lab.tenant("late");
    lab.until_reason(TENANT, "late", "InstanceDeleting");

    for tenant in ["shop", "lost", "waits"] {
        lab.delete_and_wait(TENANT, tenant);
    }
    lab.assert_invariants();
    assert!(lab.find(INSTANCE, "main").is_some(), "Released Databases and the waiting Tenant still hold it");

    for database in lab.all(DATABASE) {
        lab.delete(DATABASE, database["metadata"]["name"].as_str().unwrap());
    }
    wait_until("the Databases are gone", || lab.all(DATABASE).is_empty());
    lab.assert_invariants();
    assert!(lab.find(INSTANCE, "main").is_some(), "the waiting Tenant holds it alone");

    lab.delete(TENANT, "late");
    lab.until_gone(INSTANCE, "main");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_released_import_is_reported_as_retained() {
    let lab = Arc::new(Lab::running("import-retained"));
    lab.fake_verified();

    let mut spec = Lab::database_spec("orders");
    spec["source"] = json!("Import");
    spec["credentialRef"] = json!({"mount": "secret", "path": "databases/orders"});
    lab.create(DATABASE, "legacy", &spec);
    lab.until_reason(DATABASE, "legacy", "Available");

    lab.bound_tenant_for("shop", "legacy");
    lab.delete_and_wait(TENANT, "shop");
    let released = message(&lab.until_reason(DATABASE, "legacy", "Released"));
    assert!(released.contains("password may still work, unless it has been changed"), "{released}");
    lab.delete_and_wait(DATABASE, "legacy");

    let note = lab.until_cluster_event(|event| event["reason"] == "DatabaseRetained");
    let note = note["note"].as_str().unwrap();
    for part in ["\"orders\"", "PostgreSQLInstance \"main\"", "left as they are"] {
        assert!(note.contains(part), "it says what is kept and where: {note}");
    }
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn longest_name_still_gets_events() {
    let lab = Arc::new(Lab::running("longest-name"));
    lab.fake_verified();
    let name = format!("{}.{}", "a".repeat(126), "b".repeat(126));

    let mut spec = Lab::database_spec("orders");
    spec["source"] = json!("Import");
    spec["credentialRef"] = json!({"mount": "secret", "path": "databases/orders"});
    let made = uid(&lab.create(DATABASE, &name, &spec));
    lab.until_reason(DATABASE, &name, "Available");

    lab.delete_and_wait(DATABASE, &name);
    let retained_event = lab.until_cluster_event(|event| event["regarding"]["uid"] == made.as_str());
    assert_eq!(
        (&retained_event["reason"], &retained_event["regarding"]["name"]),
        (&json!("DatabaseRetained"), &json!(name))
    );
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_pending_tenant_holds_an_instance_and_a_terminating_one_does_not() {
    let lab = Arc::new(Lab::running("pending-tenant"));
    lab.bound_tenant("shop");

    // Both new Tenants request the login role that `shop` already has, so they stay unbound.
    let spec = |name: &str| json!({"provision": {"instanceRef": {"name": "main"}, "database": name, "loginRole": "shop"}});
    for name in ["waits", "goes"] {
        lab.create(TENANT, name, &spec(name));
        lab.until_reason(TENANT, name, "Conflict");
    }

    lab.patch(TENANT, "goes", &json!({"metadata": {"finalizers": ["example.com/hold"]}})).unwrap();
    lab.delete(TENANT, "goes");
    lab.delete_and_wait(TENANT, "shop");
    let kept = lab.all(DATABASE).remove(0);
    let kept = kept["metadata"]["name"].as_str().unwrap();
    lab.until_reason(DATABASE, kept, "Released");

    lab.delete(INSTANCE, "main");
    let until_message = |part: &str| {
        lab.until(INSTANCE, "main", part, |instance| message(instance).contains(part));
        message(&lab.get(INSTANCE, "main"))
    };
    let both = until_message(&format!("1 PostgreSQLDatabase (\"{kept}\")"));
    assert!(both.contains(&format!("1 unbound PostgreSQLTenant (\"{}/waits\")", lab.namespace)), "{both}");

    lab.delete_and_wait(DATABASE, kept);
    lab.until_reason(TENANT, "waits", "InstanceDeleting");
    lab.until(INSTANCE, "main", "without the Database", |instance| !message(instance).contains(kept));
    lab.assert_invariants();
    let one = message(&lab.get(INSTANCE, "main"));
    assert!(one.contains("/waits"), "{one}");
    assert!(!one.contains("PostgreSQLDatabase ("), "{one}");
    assert!(!one.contains("goes"), "{one}");

    lab.delete(TENANT, "waits");
    lab.until_gone(INSTANCE, "main");
    assert!(lab.find(TENANT, "goes").is_some(), "the terminating Tenant must outlive the Instance");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_tenant_that_lost_its_database_holds_no_instance() {
    let lab = Arc::new(Lab::running("lost-tenant"));
    let shop = lab.bound_tenant("shop");
    let name = shop["status"]["databaseRef"]["name"].as_str().unwrap().to_owned();
    lab.kill();
    lab.force_delete(DATABASE, &name);
    lab.start();
    lab.until_reason(TENANT, "shop", "DatabaseLost");
    lab.delete_and_wait(INSTANCE, "main");
    lab.assert_invariants();
}
