//! Tests that a Tenant and its Database both report Conflict immediately when their references disagree, and recover once
//! that is fixed. The tests either forge the Tenant's `status.databaseRef`, or point a second Database at the Tenant.

use harness::lab::{DATABASE, Lab, TENANT, lab_with_forgeable_shop, message, uid};
use serde_json::json;

#[track_caller]
fn until_recovered(lab: &Lab, name: &str) {
    lab.until_bound("shop");
    lab.until_reason(DATABASE, name, "ServerNotObserved");
}

#[test]
fn wrong_database_ref_is_a_conflict_on_both_sides() {
    let (lab, name) = lab_with_forgeable_shop("wrong-record");
    let before = lab.get(TENANT, "shop")["status"]["databaseRef"].clone();
    let other = uid(&lab.database("other"));
    lab.until_reason(DATABASE, "other", "ServerNotObserved");

    for record in [json!({"name": "other", "uid": other}), json!({"name": "nothing", "uid": "0000"})] {
        lab.patch_status(TENANT, "shop", &json!({"databaseRef": record}));
        let shop = lab.until_reason(TENANT, "shop", "Conflict");
        assert_eq!(shop["status"]["phase"], "Bound", "nothing of it is lost");
        assert!(message(&shop).contains(&name), "{}", message(&shop));
        let text = message(&lab.until_reason(DATABASE, &name, "Conflict"));
        assert!(text.contains(&format!("names PostgreSQLDatabase {} instead", record["name"])), "{text}");
        lab.patch_status(TENANT, "shop", &json!({"databaseRef": before}));
        until_recovered(&lab, &name);
    }
    lab.until_quiet();

    // Cause the conflict again. This time, resolve it by deleting the Tenant, as both status messages advise.
    lab.patch_status(TENANT, "shop", &json!({"databaseRef": {"name": "other", "uid": other}}));
    lab.until_reason(DATABASE, &name, "Conflict");

    lab.delete_and_wait(TENANT, "shop");
    let database = lab.until_reason(DATABASE, &name, "Released");
    assert_eq!(database["status"]["release"]["policy"], "Retain");
    assert_eq!(uid(&lab.get(DATABASE, "other")), other);
    lab.until_quiet();
}

#[test]
#[ignore = "slow"]
fn a_second_database_is_noticed_by_the_first() {
    let (lab, name) = lab_with_forgeable_shop("extra-database");
    let mut spec = Lab::database_spec("goods");
    let shop = uid(&lab.get(TENANT, "shop"));
    spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": shop});
    lab.create(DATABASE, "second", &spec);
    for (kind, object) in [(TENANT, "shop"), (DATABASE, "second"), (DATABASE, name.as_str())] {
        lab.until_reason(kind, object, "Conflict");
    }
    lab.until_quiet();
    lab.force_delete(DATABASE, "second");
    lab.patch_if_there(DATABASE, "second", &json!({"metadata": {"finalizers": null}}));
    lab.until_gone(DATABASE, "second");
    until_recovered(&lab, &name);
    lab.until_quiet();
}
