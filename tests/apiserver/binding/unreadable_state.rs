//! Tests with failing reads, cleared statuses, and stored objects that violate a newer validation rule. None of these may
//! give a Tenant a Database that it should not have, or block it permanently.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use covenant::api::names;
use harness::fault::{Fault, Request};
use harness::lab::{
    DATABASE, INSTANCE, Lab, TENANT, lab_with_available_orders, lab_with_orders_bound_to_shop, message,
    ready, uid,
};
use harness::wait_until;
use serde_json::{Value, json};

/// Ways for a read to fail that do not tell the controller whether the object exists.
fn read_errors() -> [Fault; 5] {
    [Fault::Answer(403), Fault::Answer(429), Fault::Answer(500), Fault::Answer(503), Fault::FailBefore]
}

/// Asserts that the controllers write nothing while their reads fail. `matches` selects which reads fail.
///
/// `act` must trigger a reconcile. It is called once for each kind of read error, and once more after the reads work again.
#[track_caller]
fn assert_no_write_while_reads_fail(
    lab: &Lab,
    matches: impl Fn(&Request) -> bool + Copy + Send + 'static,
    act: impl Fn(usize),
) {
    let steps = lab.write_steps();
    let faults = read_errors();
    let last = faults.len();
    // Each fault lasts until the next one is in place, so that no retry gets through in between.
    let current = Arc::new(AtomicUsize::new(0));
    for (number, fault) in faults.into_iter().enumerate() {
        let turn = current.clone();
        let fails = move |read: &Request| turn.load(Ordering::SeqCst) == number && matches(read);
        let rule = lab.proxy.on_reads(usize::MAX, fault, fails);
        current.store(number, Ordering::SeqCst);
        act(number);
        wait_until("a read has failed", || lab.proxy.hits(rule) > 0);
        // Give the controllers time to act wrongly on the failed read.
        std::thread::sleep(Duration::from_millis(700));
        assert_eq!(lab.write_steps(), steps, "nothing follows from a read that failed");
    }
    lab.proxy.clear();
    act(last);
}

/// Once the reads work again, a retry may finish the object's deletion before this patch.
fn trigger_reconcile(lab: &Lab, kind: &str, name: &str, number: usize) {
    lab.patch_if_there(kind, name, &json!({"metadata": {"annotations": {"look": number.to_string()}}}));
}

#[test]
#[ignore = "slow"]
fn a_tenant_that_cannot_be_read_is_not_gone() {
    let lab = lab_with_orders_bound_to_shop("unreadable-tenant");
    lab.assert_invariants();
    let shops = |read: &Request| read.resource() == ["postgresqltenants", "shop"];
    // Delete the Tenant while the controller is down. The controller must not move the Database to the phase Released until
    // a read confirms that the Tenant is gone.
    lab.kill();
    lab.force_delete(TENANT, "shop");
    assert_no_write_while_reads_fail(&lab, shops, |_| lab.restart());
    lab.until_reason(DATABASE, "orders", "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_database_that_cannot_be_read_is_not_lost() {
    let lab = lab_with_orders_bound_to_shop("unreadable-database");
    lab.until_quiet();
    let its_database = |read: &Request| read.resource() == ["postgresqldatabases", "orders"];
    // Delete the Database while the controller is down. The controller must not report DatabaseLost until a read confirms
    // that the Database is gone.
    lab.kill();
    lab.force_delete(DATABASE, "orders");
    assert_no_write_while_reads_fail(&lab, its_database, |_| lab.restart());
    lab.until_reason(TENANT, "shop", "DatabaseLost");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_crd_that_cannot_be_read_decides_no_reclaim_policy() {
    let lab = lab_with_available_orders("unreadable-crd");
    lab.set_reclaim_policy("orders", "Delete");
    lab.until_reason(DATABASE, "orders", "Available");
    lab.bound_tenant_for("shop", "orders");
    lab.until_quiet();
    let crds = |read: &Request| read.target.contains("/customresourcedefinitions/");
    lab.proxy.on_reads(usize::MAX, Fault::Answer(403), crds);
    lab.delete(TENANT, "shop");
    lab.until_reason(TENANT, "shop", "Releasing");
    assert!(lab.get(DATABASE, "orders")["status"]["release"].is_null());
    lab.proxy.clear();
    trigger_reconcile(&lab, TENANT, "shop", 0);
    lab.until_gone(DATABASE, "orders");
}

#[test]
#[ignore = "slow"]
fn a_list_that_fails_is_not_empty() {
    let lab = lab_with_available_orders("failed-list");
    lab.tenant_for("shop", "orders");
    lab.until_both_bound("shop");
    lab.until_quiet();

    let databases_of_tenant = |read: &Request| read.target.contains("fieldSelector=spec.tenantRef.uid");
    assert_no_write_while_reads_fail(&lab, databases_of_tenant, |number| {
        if number == 0 {
            lab.delete(TENANT, "shop");
        }
        trigger_reconcile(&lab, TENANT, "shop", number);
    });
    lab.until_gone(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    lab.until_quiet();

    let databases_of_instance = |read: &Request| read.target.contains("fieldSelector=spec.instanceRef.name");
    assert_no_write_while_reads_fail(&lab, databases_of_instance, |number| {
        if number == 0 {
            lab.delete(INSTANCE, "main");
        }
        trigger_reconcile(&lab, INSTANCE, "main", number);
    });
    lab.until_reason(INSTANCE, "main", "DeletionBlocked");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_claim_that_cannot_be_read_is_not_free() {
    let lab = Arc::new(Lab::running("unreadable-lease"));
    lab.tenant("shop");
    lab.until_both_bound("shop");
    lab.until_quiet();
    let holders: Vec<Value> = lab.claims();

    let claims = |read: &Request| matches!(read.resource()[..], ["leases", name] if name.starts_with("covenant-claim-"));
    let spec =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "store"}});
    assert_no_write_while_reads_fail(&lab, claims, |number| {
        if number == 0 {
            lab.create(TENANT, "store", &spec);
        }
        trigger_reconcile(&lab, TENANT, "store", number);
    });

    lab.until_reason(TENANT, "store", "Conflict");
    lab.assert_invariants();
    assert_eq!(lab.claims(), holders, "the Leases must be unchanged");
}

/// Kills the controllers, clears the status of these objects, and starts the controllers again.
fn restart_with_empty_status(lab: &Lab, objects: &[(&str, &str)]) {
    lab.allow_forged_status();
    lab.kill();
    for (kind, name) in objects {
        lab.patch_status(kind, name, &Value::Null);
    }
    lab.start();
}

#[test]
#[ignore = "slow"]
fn emptied_records_grant_nothing() {
    let lab = lab_with_available_orders("emptied-records");
    let bound = lab.bound_tenant_for("shop", "orders");
    lab.tenant_for("thief", "orders");
    lab.until_reason(TENANT, "thief", "Conflict");

    let both = [(TENANT, "shop"), (DATABASE, "orders")];
    for objects in [&both[..1], &both[1..], &both[..]] {
        restart_with_empty_status(&lab, objects);
        let again = lab.until_bound("shop");
        assert_eq!(again["status"]["databaseRef"], bound["status"]["databaseRef"], "{objects:?}");
        lab.until_phase(DATABASE, "orders", "Bound");
        lab.until_reason(TENANT, "thief", "Conflict");
        lab.assert_invariants();
    }

    lab.delete_and_wait(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    restart_with_empty_status(&lab, &[(DATABASE, "orders")]);
    let database = lab.until_reason(DATABASE, "orders", "Released");
    assert_eq!(database["status"]["release"]["policy"], "Retain", "it follows from spec.tenantRef alone");
    lab.until_reason(TENANT, "thief", "NotAvailable");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_free_database_that_was_emptied_is_verified_again() {
    let lab = lab_with_available_orders("emptied-free");
    *lab.observer.verified_mut() = Vec::new();
    restart_with_empty_status(&lab, &[(DATABASE, "orders")]);
    lab.tenant_for("shop", "orders");
    lab.until_reason(DATABASE, "orders", "ServerNotObserved");
    lab.until_reason(TENANT, "shop", "NotAvailable");
    lab.assert_invariants();
    lab.fake_verified();
    trigger_reconcile(&lab, DATABASE, "orders", 0);
    lab.until_bound("shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn an_object_that_a_later_rule_forbids_gets_a_status_and_can_be_deleted() {
    let lab = Arc::new(Lab::running("later-rule"));

    // Prepare a Tenant that will become invalid. The Secret's name contains the names of the Tenant and the Instance. With
    // this long Tenant name, switching to a longer Instance name makes the Secret's name too long.
    let long = "s".repeat(200);
    let asks = |instance: &str| json!({"provision": {"instanceRef": {"name": instance}, "database": "shop", "loginRole": "shop"}});
    lab.create(TENANT, &long, &asks("main"));
    let bound = lab.until_bound(&long);
    lab.until_quiet();

    let rules = lab.without_rules_of_tenants();
    let edit = json!({"spec": asks(&"m".repeat(60))});
    lab.patch(TENANT, &long, &edit).unwrap();
    // The database name defaults to the Tenant's name, and "1" is not a valid PostgreSQL identifier.
    let unfit = json!({"metadata": {"finalizers": [names::TENANT_FINALIZER]}});
    lab.create(TENANT, "1", &json!({"provision": {"instanceRef": {"name": "main"}}}));
    lab.patch(TENANT, "1", &unfit).unwrap();
    drop(rules);

    for (name, phase) in [(long.as_str(), "Bound"), ("1", "Pending")] {
        let invalid = lab.until_reason(TENANT, name, "InvalidSpec");
        assert_eq!(invalid["status"]["phase"], phase, "{}", message(&invalid));
        assert_eq!(invalid["status"]["observedGeneration"], invalid["metadata"]["generation"]);
    }
    lab.assert_invariants();

    // With the CRD's validation rules restored, an invalid Tenant cannot be created, but the stored ones can still be
    // updated.
    assert!(lab.would_create(TENANT, &format!("{long}s"), &asks(&"m".repeat(60))).is_err());
    lab.restart();
    lab.patch_status(TENANT, &long, &json!({"conditions": null}));
    lab.until_reason(TENANT, &long, "InvalidSpec");

    for name in [long.as_str(), "1"] {
        lab.delete_and_wait(TENANT, name);
    }
    let database = bound["status"]["databaseRef"]["name"].as_str().unwrap();
    lab.until_reason(DATABASE, database, "Released");
    assert!(ready(&lab.get(DATABASE, database)).is_some());
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn the_invariant_checker_knows_the_controllers_writes() {
    let lab = Arc::new(Lab::running("own-writes"));
    let shop = lab.tenant("shop");
    lab.until_bound("shop");
    let name = format!("tenant-{}", uid(&shop));
    lab.until_phase(DATABASE, &name, "Bound");
    lab.set_reclaim_policy(&name, "Delete");

    let is_ours = |step: &&String| !step.starts_with("claim-") && !step.starts_with("instance-");
    let ours = || lab.write_steps().iter().filter(is_ours).count();
    wait_until("both statuses are written", || ours() >= 7);
    lab.until_quiet();
    assert_eq!(
        ours(),
        7,
        "AddTenantFinalizer to CompleteBinding, and both statuses for the new policy: {:?}",
        lab.write_steps()
    );
    lab.assert_invariants();
    assert_eq!(lab.own_versions(), 7, "the checker must attribute all seven writes to the controllers");

    lab.delete(TENANT, "shop");
    lab.until_gone(DATABASE, &name);
    lab.assert_invariants();
    assert_eq!(
        lab.own_versions(),
        ours(),
        "RecordRelease to DeleteDatabase, and the last finalizer: {:?}",
        lab.write_steps()
    );
}
