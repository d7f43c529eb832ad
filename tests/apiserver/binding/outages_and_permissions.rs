//! Tests of binding Tenants to Databases under adverse conditions: admission outages, several active replicas, forged
//! statuses, and users who lack a permission.

use std::sync::Arc;

use harness::fault::{Fault, point};
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, message, ready, ready_reason, ready_status, uid};
use harness::wait_until;
use serde_json::json;

#[test]
#[ignore = "slow"]
fn two_replicas_without_an_election_bind_and_release_once() {
    let lab = Arc::new(Lab::running("no-election"));
    let second = lab.second_replica();
    let shop = lab.tenant("shop");
    lab.until_bound("shop");
    lab.patch(DATABASE, &format!("tenant-{}", uid(&shop)), &json!({"spec": {"reclaimPolicy": "Delete"}}))
        .unwrap();
    lab.delete_and_wait(TENANT, "shop");
    wait_until("the Database is gone", || lab.all(DATABASE).is_empty());
    lab.assert_invariants();
    second.stop();
}

#[test]
#[ignore = "slow"]
fn binding_survives_an_admission_outage() {
    let lab = Arc::new(Lab::running("admission-outage"));
    let rule = lab.proxy.inject_always("BindDatabase", Fault::Answer(500));
    lab.tenant("shop");
    let tenant = lab.until_reason(TENANT, "shop", "AdmissionUnavailable");
    assert_eq!(tenant["status"]["phase"], "Binding", "after a 500, the Database may exist");
    let before = lab.proxy.hits(rule);
    std::thread::sleep(std::time::Duration::from_secs(3));
    assert!(lab.proxy.hits(rule) - before <= 3, "no busy loop");
    lab.proxy.clear();
    lab.until_bound("shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_denied_binding_is_reported_and_retried_slowly() {
    let lab = Arc::new(Lab::running("binding-denied"));
    lab.fake_verified();
    lab.available_database("orders");
    let rule = lab.proxy.on_writes(usize::MAX, Fault::Answer(403), |write| {
        matches!(point(write), "BindDatabase" | "BindDatabase-dry")
    });

    lab.tenant_for("shop", "orders");
    let tenant = lab.until_reason(TENANT, "shop", "AdmissionDenied");
    assert!(message(&tenant).contains("the fault proxy answers 403"), "{}", message(&tenant));

    let before = lab.proxy.hits(rule);
    std::thread::sleep(std::time::Duration::from_secs(3));
    assert!(lab.proxy.hits(rule) - before <= 3, "no hot loop");
    lab.assert_invariants();

    lab.proxy.clear();
    lab.until_bound("shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn only_the_controller_creates_a_bound_database() {
    let lab = Arc::new(Lab::running("bind-verb"));
    let mut spec = Lab::database_spec("orders");
    spec["tenantRef"] = json!({"namespace": "a", "name": "b", "uid": "c"});
    let refused =
        lab.try_create_as("admin-of-databases", "covenant-resource-admin", DATABASE, "orders", &spec);
    let Err(kube::Error::Api(status)) = refused else { panic!("{refused:?}") };
    assert_eq!(status.code, 403);
    assert!(status.message.contains("covenant-database-bind"), "{}", status.message);
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_forged_record_of_a_tenant_grants_nothing() {
    let lab = Arc::new(Lab::running("forged-record"));
    let bound = lab.bound_tenant("shop");
    let record = bound["status"]["databaseRef"].clone();
    lab.tenant_for("thief", record["name"].as_str().unwrap());
    lab.until_reason(TENANT, "thief", "Conflict");
    lab.allow_forged_status();
    lab.patch_status(TENANT, "thief", &json!({"phase": "Bound", "databaseRef": record}));
    let thief = lab.until_reason(TENANT, "thief", "Conflict");
    assert_eq!(ready_status(&thief), "False");
    lab.assert_invariants();
    assert_eq!(lab.get(DATABASE, record["name"].as_str().unwrap())["spec"]["tenantRef"]["uid"], uid(&bound));
    assert_eq!(ready_reason(&lab.get(TENANT, "shop")), "BindingComplete");
}

#[test]
#[ignore = "slow"]
fn forged_available_phase_does_not_allow_binding() {
    let lab = Arc::new(Lab::running("forged-available"));
    lab.database("orders");
    lab.until_reason(DATABASE, "orders", "ServerNotObserved");

    let instance = uid(&lab.get(INSTANCE, "main"));
    let generation = lab.get(DATABASE, "orders")["metadata"]["generation"].clone();
    lab.patch_status(
        DATABASE,
        "orders",
        &json!({"phase": "Available", "instanceUID": instance, "observedGeneration": generation}),
    );

    lab.tenant_for("shop", "orders");
    lab.until_reason(TENANT, "shop", "NotAvailable");
    lab.until(DATABASE, "orders", "its true phase", |database| database["status"]["phase"] != "Available");
    assert!(lab.get(DATABASE, "orders")["spec"]["tenantRef"].is_null());
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_tenant_gets_the_same_message_for_a_bound_released_or_absent_database() {
    let lab = Arc::new(Lab::running("name-probing"));
    lab.fake_verified();
    for name in ["taken", "spare"] {
        lab.available_database(name);
    }

    let owner = lab.bound_tenant_for("owner", "taken");
    lab.bound_tenant_for("former", "spare");
    lab.delete(TENANT, "former");
    lab.until_reason(DATABASE, "spare", "Released");

    let texts: Vec<String> = [("a", "taken"), ("b", "spare"), ("c", "absent")]
        .into_iter()
        .map(|(tenant, database)| {
            lab.tenant_for(tenant, database);
            let found = lab.until(TENANT, tenant, "reconciled", |tenant| ready(tenant).is_some());
            let text = message(&found);
            assert!(!text.contains(&uid(&owner)), "{text}");
            assert!(!text.contains("owner"), "{text}");
            text.replace(database, "x")
        })
        .collect();

    assert!(texts.iter().all(|text| *text == texts[0]), "{texts:#?}");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_bound_database_names_its_tenant_in_its_status() {
    let lab = Arc::new(Lab::running("tenant-column"));
    let bound = lab.bound_tenant("shop");
    let name = bound["status"]["databaseRef"]["name"].as_str().unwrap();
    let column = format!("{}/shop", lab.namespace);
    lab.until(DATABASE, name, "reconciled", |database| database["status"]["tenant"] == column.as_str());
    lab.assert_invariants();
}

#[test]
fn a_spec_beyond_its_bounds_is_refused_by_the_crd() {
    let lab = Arc::new(Lab::running("oversized-spec"));
    let many: Vec<String> = (0..1000).map(|number| format!("extension_{number}")).collect();
    let spec = json!({"provision": {"instanceRef": {"name": "main"}}, "extensions": many});
    let Err(kube::Error::Api(status)) = lab.try_create(TENANT, "shop", &spec) else { panic!("admitted") };
    assert_eq!(status.code, 422);
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_role_of_another_database_is_not_given_twice() {
    let lab = Arc::new(Lab::running("role-taken"));
    lab.bound_tenant("shop");
    let spec =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "other", "loginRole": "shop"}});
    lab.create(TENANT, "thief", &spec);
    let thief = lab.until_reason(TENANT, "thief", "Conflict");
    assert_eq!(thief["status"]["phase"], "Pending");
    assert!(message(&thief).contains("role"), "{}", message(&thief));
    lab.assert_invariants();
    assert_eq!(lab.all(DATABASE).len(), 1, "nothing was written for it");
}
