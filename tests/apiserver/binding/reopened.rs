//! Reopening a Database means removing its `spec.tenantRef`, so that another Tenant can bind it. These tests do that too
//! early, concurrently, or while the Database is being deleted.

use std::sync::Arc;

use harness::lab::{DATABASE, Lab, TENANT, lab_with_available_orders, message, uid};
use harness::{eventually, wait_until};
use serde_json::{Value, json};

const HOLD: &str = "example.com/hold";

/// Binds the Database `orders` to the Tenant `shop`. Also returns the Tenant's UID.
fn lab_with_bound_orders(id: &str) -> (Arc<Lab>, String) {
    let lab = lab_with_available_orders(id);
    let first = uid(&lab.bound_tenant_for("shop", "orders"));
    // Wait until the Database's status also shows that it is bound to the Tenant.
    lab.until_reason(DATABASE, "orders", "Bound");
    (lab, first)
}

/// Like `lab_with_bound_orders`, but then deletes the Tenant, so that the Database is Released.
fn lab_with_released_orders(id: &str) -> (Arc<Lab>, String) {
    let (lab, first) = lab_with_bound_orders(id);
    lab.delete_and_wait(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    (lab, first)
}

/// A `tenantRef` value that points to the Tenant `shop`.
fn tenant_ref_to_shop(lab: &Lab, uid: &str) -> Value {
    json!({"namespace": lab.namespace, "name": "shop", "uid": uid})
}

fn add_foreign_finalizer(lab: &Lab, kind: &str, name: &str) {
    let mut finalizers = lab.get(kind, name)["metadata"]["finalizers"].as_array().unwrap().clone();
    finalizers.push(HOLD.into());
    lab.patch(kind, name, &json!({"metadata": {"finalizers": finalizers}})).unwrap();
}

fn denied(result: Result<(), kube::Error>) -> String {
    match result {
        Err(kube::Error::Api(status)) if status.code == 403 => status.message.clone(),
        other => panic!("not denied: {other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn a_terminating_tenant_keeps_its_database() {
    let (lab, first) = lab_with_bound_orders("reopen-releasing");
    add_foreign_finalizer(&lab, TENANT, "shop");
    lab.delete(TENANT, "shop");
    lab.until_phase(DATABASE, "orders", "Releasing");

    let text = denied(lab.reopen("orders", &first));
    assert!(text.contains("covenant-database-reopen"), "{text}");
    assert!(text.contains("being released"), "{text}");

    // The controller must notice that the Tenant still exists, even if the Database's status says otherwise. Forge the phase
    // Released, so that the admission policy allows removing `spec.tenantRef`.
    lab.kill();
    lab.patch_status(DATABASE, "orders", &json!({"phase": "Released"}));
    lab.reopen("orders", &first).unwrap();
    lab.start();

    let database = lab.until_reason(DATABASE, "orders", "Conflict");
    assert!(message(&database).contains("which is still being deleted"), "{}", message(&database));
    lab.tenant_for("store", "orders");
    lab.until_reason(TENANT, "store", "NotAvailable");
    assert!(database["status"]["lastRelease"].is_null(), "it was not re-opened");
    lab.assert_invariants();

    // Restore `tenantRef`, as the status message advises. The Database then becomes Released when the Tenant is deleted.
    lab.patch(DATABASE, "orders", &json!({"spec": {"tenantRef": tenant_ref_to_shop(&lab, &first)}})).unwrap();
    lab.remove_finalizers(TENANT, "shop");
    lab.until_gone(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    lab.reopen("orders", &first).unwrap();
    lab.until_bound("store");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_terminating_database_is_not_reopened() {
    let (lab, first) = lab_with_released_orders("reopen-deleting");
    add_foreign_finalizer(&lab, DATABASE, "orders");
    lab.delete(DATABASE, "orders");
    lab.until_only_finalizer(DATABASE, "orders", HOLD);
    let text = denied(lab.reopen("orders", &first));
    assert!(text.contains("covenant-database-reopen"), "{text}");
    assert!(text.contains("being deleted"), "{text}");
    lab.tenant_for("store", "orders");
    lab.until_reason(TENANT, "store", "NotAvailable");
    lab.assert_invariants();
    lab.remove_finalizers(DATABASE, "orders");
    lab.until_gone(DATABASE, "orders");
    lab.assert_invariants();
    assert!(lab.all(DATABASE).is_empty(), "nothing is recreated");
}

#[test]
#[ignore = "slow"]
fn one_of_many_concurrent_reopens_succeeds() {
    let (lab, first) = lab_with_released_orders("reopen-race");
    let results: Vec<_> = std::thread::scope(|scope| {
        let admins: Vec<_> = (0..8).map(|_| scope.spawn(|| lab.reopen("orders", &first))).collect();
        admins.into_iter().map(|admin| admin.join().unwrap()).collect()
    });

    let codes: Vec<u16> = results
        .iter()
        .filter_map(|result| match result {
            Ok(()) => None,
            Err(kube::Error::Api(status)) => Some(status.code),
            Err(error) => panic!("{error}"),
        })
        .collect();
    assert_eq!(codes.len(), 7, "one of them opens it: {results:?}");
    // The other seven requests fail the JSON patch's `test` of the UID (422), or get a conflict (409).
    assert!(codes.iter().all(|code| [409, 422].contains(code)), "{codes:?}");

    lab.until_reason(DATABASE, "orders", "Available");
    lab.assert_invariants();

    let of_this = |event: &&Value| {
        event["reason"] == "Reopened"
            && event["regarding"]["uid"] == lab.get(DATABASE, "orders")["metadata"]["uid"]
    };
    let events = eventually("an Event tells of it", || {
        Some(lab.events_in("default")).filter(|events| events.iter().any(|event| of_this(&event)))
    });
    let reopened: Vec<&Value> = events.iter().filter(of_this).collect();
    assert_eq!(reopened.len(), 1, "opened once: {reopened:?}");
    assert!(reopened[0]["series"].is_null(), "opened once: {reopened:?}");
}

#[test]
#[ignore = "slow"]
fn a_database_is_not_reopened_before_its_release_is_recorded() {
    let (lab, first) = lab_with_bound_orders("reopen-early");

    // While the controller is down, force-delete the Tenant and remove its Database's `spec.tenantRef`. The webhook would
    // reject that edit, but these tests run without it.
    lab.kill();
    lab.force_delete(TENANT, "shop");
    lab.until_gone(TENANT, "shop");
    lab.reopen("orders", &first).unwrap();

    lab.start();
    let database = lab.until_reason(DATABASE, "orders", "Conflict");
    assert!(message(&database).contains("status.tenantRef names PostgreSQLTenant"), "{}", message(&database));
    lab.tenant_for("store", "orders");
    lab.until_reason(TENANT, "store", "NotAvailable");
    lab.assert_invariants();
    assert!(lab.get(DATABASE, "orders")["spec"]["tenantRef"].is_null(), "nobody gets it");

    // To recover, restore `tenantRef`. The controller then records the Tenant's deletion in the Database's status, as usual.
    lab.patch(DATABASE, "orders", &json!({"spec": {"tenantRef": tenant_ref_to_shop(&lab, &first)}})).unwrap();
    let database = lab.until_reason(DATABASE, "orders", "Released");
    assert_eq!(database["status"]["release"]["tenantRef"]["uid"], first);
    lab.assert_invariants();

    lab.reopen("orders", &first).unwrap();
    lab.until_bound("store");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn invalid_namespace_in_record_does_not_block_reopening() {
    let (lab, first) = lab_with_released_orders("invalid-namespace");
    lab.kill();
    let record = json!({"namespace": "a b/c"});
    lab.patch_status(DATABASE, "orders", &json!({"release": {"tenantRef": record}, "tenantRef": record}));
    lab.reopen("orders", &first).unwrap();
    lab.start();
    lab.until_reason(DATABASE, "orders", "Available");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn many_released_databases_are_not_polled() {
        const COUNT: usize = 25;
        let lab = Arc::new(Lab::running("many-released"));
        let name = |number: usize| format!("shop{number}");
        for number in 0..COUNT {
            lab.tenant(&name(number));
        }

        for number in 0..COUNT {
            lab.until_bound(&name(number));
            lab.delete(TENANT, &name(number));
        }
        wait_until("all are Released", || {
            let databases = lab.all(DATABASE);
            databases.iter().all(|database| database["status"]["phase"] == "Released")
        });
        lab.assert_invariants();
        lab.until_at_rest();

        let before = (lab.proxy.reads(), lab.proxy.writes().len());
        std::thread::sleep(std::time::Duration::from_secs(10));
        assert_eq!(
            (lab.proxy.reads(), lab.proxy.writes().len()),
            before,
            "they cost neither a read nor a write"
        );
        assert_eq!(lab.all(DATABASE).len(), COUNT);
        lab.assert_invariants();
    }
}
