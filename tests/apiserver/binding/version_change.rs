//! Tests of clock skew, and of upgrading or rolling back the controller.

use std::collections::BTreeMap;
use std::sync::Arc;

use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, lab_with_available_orders, message, uid};
use harness::wait_until;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// The resourceVersion of every Tenant, Database and Instance, and of every Lease that reserves a database or role name. The
/// map is keyed by namespace, name and UID.
fn versions(lab: &Lab) -> BTreeMap<String, Value> {
    let ours = [TENANT, DATABASE, INSTANCE].into_iter().flat_map(|kind| lab.all(kind));
    ours.chain(lab.claims())
        .map(|object| {
            let metadata = &object["metadata"];
            let name = format!("{} {} {}", metadata["namespace"], metadata["name"], metadata["uid"]);
            (name, metadata["resourceVersion"].clone())
        })
        .collect()
}

/// Sets `lastTransitionTime` of all the object's conditions to `time`.
fn set_condition_times(lab: &Lab, kind: &str, name: &str, time: &str) {
    let mut conditions = lab.get(kind, name)["status"]["conditions"].clone();
    for condition in conditions.as_array_mut().unwrap() {
        condition["lastTransitionTime"] = json!(time);
    }
    lab.patch_status(kind, name, &json!({"conditions": conditions}));
}

fn assert_clock_skew_changes_nothing(id: &str, time: &str) {
    let lab = lab_with_available_orders(id);
    let first = uid(&lab.bound_tenant_for("shop", "orders"));
    lab.delete(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    lab.tenant("bound");
    let bound = lab.until_both_bound("bound");
    lab.tenant_for("waits", "orders");
    lab.until_reason(TENANT, "waits", "NotAvailable");
    lab.assert_invariants();

    let of_bound = bound["status"]["databaseRef"]["name"].as_str().unwrap();
    for (kind, name) in [(TENANT, "bound"), (TENANT, "waits"), (DATABASE, of_bound), (DATABASE, "orders")] {
        set_condition_times(&lab, kind, name, time);
    }
    lab.patch_status(DATABASE, "orders", &json!({"release": {"releasedAt": time}}));
    lab.assert_invariants();

    let before = versions(&lab);
    lab.restart();
    lab.assert_invariants();
    assert_eq!(versions(&lab), before, "skewed timestamps must cause no write");

    // The skewed timestamps must not delay binding a Tenant to a Database, or deleting a Tenant.
    lab.reopen("orders", &first).unwrap();
    lab.until_bound("waits");
    lab.delete_and_wait(TENANT, "bound");
    lab.until_reason(DATABASE, of_bound, "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn clock_skew_changes_nothing() {
    assert_clock_skew_changes_nothing("clock-future", "2999-12-31T23:59:59Z");
}

/// Computes the name of the Lease that reserves ("claims") a database or role name. Does not use the production code, so
/// that a change to the naming scheme fails the test.
fn claim_name(what: &str, instance: &str, name: &str) -> String {
    let digest = Sha256::digest(format!("v1\0{what}\0{instance}\0{name}"));
    let hex: String = digest.iter().take(20).fold(String::new(), |hex, byte| hex + &format!("{byte:02x}"));
    format!("covenant-claim-{hex}")
}

/// The expected finalizers, labels and Lease names are hard-coded here. They must never change, because an upgraded
/// controller has to recognize what the previous version stored.
#[test]
fn stored_names_are_stable_across_versions() {
    let lab = Arc::new(Lab::running("stable-names"));
    lab.tenant("shop");
    let tenant = lab.until_both_bound("shop");
    lab.assert_invariants();

    let instance = lab.get(INSTANCE, "main");
    let database = lab.get(DATABASE, &format!("tenant-{}", uid(&tenant)));
    for (object, finalizer) in
        [(&tenant, "tenant-release"), (&database, "database-protection"), (&instance, "instance-protection")]
    {
        let expected = json!([format!("database.ayatori.ddupan.top/{finalizer}")]);
        assert_eq!(object["metadata"]["finalizers"], expected);
    }
    assert_eq!(
        database["metadata"]["labels"],
        json!({"app.kubernetes.io/managed-by": "covenant", "database.ayatori.ddupan.top/tenant-uid": uid(&tenant)})
    );

    for what in ["database", "role"] {
        let name = claim_name(what, &uid(&instance), "shop");
        let claims = lab.claims();
        let claim = claims.iter().find(|claim| claim["metadata"]["name"] == name.as_str()).expect(&name);
        assert_eq!(claim["spec"]["holderIdentity"], uid(&database));
        let metadata = &claim["metadata"];
        assert_eq!(metadata["labels"]["database.ayatori.ddupan.top/claim"], what);
        let annotation = &metadata["annotations"]["database.ayatori.ddupan.top/database-name"];
        assert_eq!(*annotation, database["metadata"]["name"]);
        assert_eq!(metadata["ownerReferences"][0]["uid"], uid(&database));
    }

    assert_eq!(tenant["status"]["phase"], "Bound");
    assert_eq!(database["status"]["instanceUID"], uid(&instance));
    assert_eq!(database["status"]["tenantRef"]["uid"], uid(&tenant));
}

/// Simulates a rollback from a newer controller version that added its own finalizer and condition. As in a rolling update,
/// two replicas run side by side for a while.
#[test]
#[ignore = "slow"]
fn rollback_preserves_state_of_a_newer_version() {
    let lab = Arc::new(Lab::running("rollback"));
    let theirs = "database.ayatori.ddupan.top/of-a-later-version";
    for number in 0..5 {
        lab.tenant(&format!("shop{number}"));
    }
    let tenants: Vec<Value> = (0..5).map(|number| lab.until_both_bound(&format!("shop{number}"))).collect();
    lab.assert_invariants();

    let later = json!({"type": "Delivered", "status": "True", "reason": "Delivered", "message": "It was tried.",
        "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let add = |kind: &str, name: &str| {
        let object = lab.get(kind, name);
        let mut finalizers = object["metadata"]["finalizers"].as_array().unwrap().clone();
        finalizers.push(theirs.into());
        lab.patch(kind, name, &json!({"metadata": {"finalizers": finalizers}})).unwrap();
        let mut conditions = object["status"]["conditions"].as_array().unwrap().clone();
        conditions.push(later.clone());
        lab.patch_status(kind, name, &json!({"conditions": conditions}));
    };

    let database = tenants[0]["status"]["databaseRef"]["name"].as_str().unwrap();
    add(TENANT, "shop0");
    add(DATABASE, database);
    lab.assert_invariants();

    let before = versions(&lab);
    for _ in 0..2 {
        let next = lab.second_replica();
        lab.until_quiet();
        lab.kill();
        lab.until_quiet();
        lab.start();
        lab.until_quiet();
        next.stop();
        lab.assert_invariants();
        assert_eq!(versions(&lab), before, "neither replica may rewrite an object");
    }

    // When this controller updates the objects, it must keep the newer version's finalizer and condition.
    lab.delete(TENANT, "shop0");
    lab.until_only_finalizer(TENANT, "shop0", theirs);
    let has_theirs = |object: &Value| {
        let conditions = object["status"]["conditions"].as_array().unwrap();
        conditions.iter().any(|condition| condition["message"] == later["message"])
    };
    assert!(has_theirs(&lab.get(TENANT, "shop0")));

    lab.remove_finalizers(TENANT, "shop0");
    let released = lab.until_reason(DATABASE, database, "Released");
    assert!(has_theirs(&released), "{}", message(&released));

    lab.delete(DATABASE, database);
    lab.until_only_finalizer(DATABASE, database, theirs);
    lab.remove_finalizers(DATABASE, database);
    lab.until_gone(DATABASE, database);
    wait_until("its claims go with it", || lab.claims().len() == 8);
    lab.assert_invariants();
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn clock_skew_into_the_past_changes_nothing() {
        assert_clock_skew_changes_nothing("clock-past", "1970-01-01T00:00:00Z");
    }
}
