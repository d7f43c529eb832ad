//! Tests of binding a Tenant to a Database when something interferes. Another client creates the Database before the
//! controller does, or a mutating webhook changes the controller's writes.

use std::sync::Arc;
use std::time::Duration;

use covenant::api::names;
use harness::fault::{Fault, point};
use harness::lab::{DATABASE, Lab, TENANT, lab_with_available_orders, message, ready, uid};
use harness::wait_until;
use serde_json::{Value, json};

/// The name and spec of the Database that the controller would create for the Tenant `shop`.
fn database_for_shop(lab: &Lab) -> (String, Value) {
    let shop = uid(&lab.get(TENANT, "shop"));
    let mut spec = Lab::database_spec("shop");
    spec["reclaimPolicy"] = json!("Retain");
    spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": shop});
    (format!("tenant-{shop}"), spec)
}

#[test]
#[ignore = "slow"]
fn a_tenant_binds_its_database_if_another_client_creates_it_first() {
    let lab = Arc::new(Lab::running("already-exists"));
    let rule = lab.just_before("BindDatabase", |lab| {
        let (name, spec) = database_for_shop(lab);
        lab.create(DATABASE, &name, &spec);
    });

    let shop = lab.bound_tenant("shop");
    lab.assert_invariants();
    assert_eq!(lab.proxy.hits(rule), 1, "the test must create the Database first");

    let steps = lab.write_steps();
    let reports =
        steps.iter().filter(|step| ["BeginBinding", "tenant-status"].contains(&step.as_str())).count();
    assert_eq!(reports, 1, "the lost race must cause no extra status write: {steps:?}");

    assert_eq!(shop["status"]["databaseRef"]["name"], format!("tenant-{}", uid(&shop)));
    assert_eq!(lab.all(DATABASE).len(), 1, "no second Database may be created");
    assert!(
        !lab.events().iter().any(|event| event["reason"] == "Conflict"),
        "a Tenant must not conflict with its own Database"
    );
    let database = lab.get(DATABASE, &format!("tenant-{}", uid(&shop)));
    assert_eq!(database["metadata"]["finalizers"], json!([names::DATABASE_FINALIZER]));
}

#[test]
#[ignore = "slow"]
fn a_tenant_waits_for_a_terminating_database_of_its_name_and_gets_a_new_one() {
    let lab = Arc::new(Lab::running("exists-deleting"));
    lab.just_before("BindDatabase", |lab| {
        let (name, spec) = database_for_shop(lab);
        lab.create(DATABASE, &name, &spec);
        lab.patch(DATABASE, &name, &json!({"metadata": {"finalizers": ["example.com/hold"]}})).unwrap();
        lab.delete(DATABASE, &name);
    });

    let shop = lab.tenant("shop");
    let name = format!("tenant-{}", uid(&shop));
    let waiting = lab.until_reason(TENANT, "shop", "DatabaseDeleting");
    assert!(waiting["status"]["databaseRef"].is_null(), "a terminating Database must not be bound");
    let first = uid(&lab.get(DATABASE, &name));
    lab.assert_invariants();

    lab.remove_finalizers(DATABASE, &name);
    let shop = lab.until_bound("shop");
    assert_ne!(
        shop["status"]["databaseRef"]["uid"], first,
        "it was never bound to that one, so it gets another"
    );
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_label_that_admission_adds_does_not_block_binding() {
    let lab = Arc::new(Lab::running("mutated-label"));
    let change: Arc<dyn Fn(&mut Value) + Send + Sync> =
        Arc::new(|body| body["metadata"]["labels"]["cost-centre"] = json!("a"));
    lab.proxy.inject_once("BindDatabase", Fault::Change(change));
    let shop = lab.bound_tenant("shop");
    lab.assert_invariants();
    let database = lab.get(DATABASE, shop["status"]["databaseRef"]["name"].as_str().unwrap());
    assert_eq!(database["metadata"]["labels"]["cost-centre"], "a");
}

#[test]
#[ignore = "slow"]
fn spec_mutated_by_admission_is_a_conflict() {
    let lab = Arc::new(Lab::running("mutated-spec"));
    let change: Arc<dyn Fn(&mut Value) + Send + Sync> =
        Arc::new(|body| body["spec"]["database"] = json!("another"));
    lab.proxy.inject_once("BindDatabase", Fault::Change(change));
    lab.tenant("shop");
    let shop = lab.until_reason(TENANT, "shop", "Conflict");
    assert!(message(&shop).contains("spec.database"), "{}", message(&shop));
    assert!(shop["status"]["databaseRef"].is_null());
    lab.assert_invariants();
    let names: Vec<String> = lab.claims().iter().map(|claim| claim["metadata"]["name"].to_string()).collect();
    assert!(!lab.has_sent("CompleteBinding"), "{:?}, {names:?}", lab.write_steps());
}

#[test]
#[ignore = "slow"]
fn a_database_is_not_bound_if_admission_strips_the_binding() {
    let lab = lab_with_available_orders("stripped-binding");
    let change: Arc<dyn Fn(&mut Value) + Send + Sync> = Arc::new(|body| {
        body["spec"].as_object_mut().unwrap().remove("tenantRef");
    });
    let rule = lab.proxy.on_writes(2, Fault::Change(change), |write| point(write) == "BindDatabase");

    lab.tenant_for("shop", "orders");
    wait_until("it was changed", || lab.proxy.hits(rule) > 0);
    // The proxy strips `tenantRef` from the first two writes to the Database. The Tenant must not become Bound until a write
    // gets through intact.
    let shop = lab.until_bound("shop");
    lab.assert_invariants();
    assert!(ready(&shop).is_some());

    let steps = lab.write_steps();
    let last = steps.iter().rposition(|step| step == "BindDatabase").unwrap();
    let done = steps.iter().position(|step| step == "CompleteBinding").unwrap();
    assert!(last < done, "{steps:?}");
}

#[test]
#[ignore = "slow"]
fn a_finalizer_that_admission_removes_causes_no_hot_loop() {
    let lab = Arc::new(Lab::running("stripped-finalizer"));
    let change: Arc<dyn Fn(&mut Value) + Send + Sync> = Arc::new(|body| {
        body["metadata"].as_object_mut().unwrap().remove("finalizers");
    });
    let rule = lab.proxy.inject_always("AddTenantFinalizer", Fault::Change(change));
    lab.tenant("shop");
    // A reconcile gives up after 16 steps, so each one sends this write up to 16 times.
    wait_until("the sixth reconcile has begun", || lab.proxy.hits(rule) > 5 * 16);
    std::thread::sleep(Duration::from_secs(4));
    assert!(lab.proxy.hits(rule) <= 7 * 16, "the reconciles must back off: {} writes", lab.proxy.hits(rule));
    lab.proxy.clear();
    lab.until_bound("shop");
    lab.assert_invariants();
}
