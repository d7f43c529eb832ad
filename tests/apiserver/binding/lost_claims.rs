//! Tests that a Database gets its claim Leases back if they are lost while the controller is down. A claim Lease reserves a
//! database name or a role name for one Database.
//!
//! Leases can be lost in three ways: a cluster is restored without them, the controller moves to another namespace, or an
//! administrator deletes them.

use std::sync::Arc;

use harness::fault::{Gate, point};
use harness::lab::{
    DATABASE, Lab, TENANT, lab_with_available_orders, lab_with_bound_shop, lab_with_orders_bound_to_shop,
    ready, uid,
};
use harness::wait_until;
use serde_json::json;

fn delete_claims(lab: &Lab) {
    for claim in lab.claims() {
        lab.delete_lease(claim["metadata"]["name"].as_str().unwrap());
    }
}

/// Sets up a bound Tenant `shop`, and a Tenant `store` that is in Conflict because it requests the same database and role
/// names. Also returns the name of `shop`'s Database.
fn with_rival(id: &str) -> (Arc<Lab>, String) {
    let (lab, name) = lab_with_bound_shop(id);
    let names = json!({"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop"});
    lab.create(TENANT, "store", &json!({"provision": names}));
    lab.until_reason(TENANT, "store", "Conflict");
    (lab, name)
}

/// Stops the controller, deletes all Leases that reserve database and role names, and starts the controller again. The
/// Database `held_up` gets its new Leases only after `rival`, a kind and a name, has had its chance to take the names.
fn lose_claims(lab: &Lab, held_up: &str, (kind, rival): (&str, &str)) {
    lab.until_quiet();
    lab.kill();
    delete_claims(lab);
    // A reconcile that changes nothing is invisible, so make the rival report its Conflict again.
    lab.patch_status(kind, rival, &json!({"conditions": null}));
    let (gate, uid) = (Gate::default(), uid(&lab.get(DATABASE, held_up)));
    lab.proxy.on_writes(usize::MAX, gate.fault(), move |write| {
        point(write).starts_with("claim") && write.body["spec"]["holderIdentity"] == uid.as_str()
    });
    lab.start();
    gate.until_holding();
    lab.until_reason(kind, rival, "Conflict");
    lab.until_quiet();
    assert!(lab.claims().is_empty(), "the rival has taken a name");
    gate.open();
    wait_until("the claims are back", || lab.claims().len() == 2);
    lab.until_quiet();
}

#[test]
#[ignore = "slow"]
fn waiting_tenant_does_not_take_over_lost_claims() {
    let (lab, database) = with_rival("lost-names");
    lose_claims(&lab, &database, (TENANT, "store"));
    assert!(
        lab.get(TENANT, "store")["status"]["databaseRef"].is_null(),
        "two Tenants would have one database"
    );
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn waiting_database_does_not_take_over_lost_claims() {
    let lab = lab_with_orders_bound_to_shop("lost-import");
    lab.create(DATABASE, "copy", &Lab::database_spec("orders"));
    lab.until_reason(DATABASE, "copy", "Conflict");
    lab.tenant_for("store", "copy");
    lab.until_reason(TENANT, "store", "NotAvailable");
    lose_claims(&lab, "orders", (DATABASE, "copy"));
    assert!(
        lab.get(TENANT, "store")["status"]["databaseRef"].is_null(),
        "two Tenants would have one database"
    );
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_tenant_created_before_the_claims_are_back_is_bound_in_the_end() {
    let lab = lab_with_available_orders("lost-early");
    lab.until_quiet();
    lab.kill();
    lab.tenant_for("shop", "orders");
    delete_claims(&lab);

    let gate = Gate::default();
    lab.proxy.on_writes(usize::MAX, gate.fault(), |write| point(write).starts_with("claim"));
    lab.start();
    gate.until_holding();

    let early = lab.until(TENANT, "shop", "evaluated", |tenant| ready(tenant).is_some());
    assert!(lab.claims().is_empty());
    assert!(early["status"]["databaseRef"].is_null());

    gate.open();
    lab.until_bound("shop");
    lab.assert_invariants();
}

/// Deleting a Database with `--cascade=orphan` leaves behind the Leases that reserve its names. They must not block a Tenant
/// that is waiting for those names.
#[test]
#[ignore = "slow"]
fn orphaned_claims_go_to_the_waiting_database() {
    let (lab, database) = with_rival("lost-orphans");
    lab.delete(TENANT, "shop");
    lab.until_reason(DATABASE, &database, "Released");
    lab.until_quiet();
    let orphan = kube::api::PropagationPolicy::Orphan;
    let parameters = kube::api::DeleteParams { propagation_policy: Some(orphan), ..Default::default() };
    lab.delete_with(DATABASE, &database, &parameters);
    lab.until_gone(DATABASE, &database);
    lab.until_bound("store");
    lab.assert_invariants();
}
