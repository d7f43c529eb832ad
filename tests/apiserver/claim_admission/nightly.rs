//! Tests that change a CRD, after which their cluster cannot be reused.

use covenant::api::texts::FROZEN_POLICY;
use harness::{Finished as _, eventually};
use serde_json::json;

use super::{GROUP, database, instance, start};

/// Only the first layer that refuses is heard, so the test removes one after the other.
#[test]
#[ignore = "slow"]
fn each_layer_refuses_the_policy_of_a_released_database_with_the_same_advice() {
    let covenant = start();
    covenant.create(&instance("main")).success();
    let former =
        json!({"namespace": "shop", "name": "orders", "uid": "00000000-0000-4000-8000-000000000000"});
    let kept = database("kept", "main", "orders", "orders");
    covenant.create(&kept).success();
    covenant.set_status(
        &kept,
        &json!({"phase": "Released", "release": {"policy": "Retain", "tenantRef": former}}),
    );
    // The webhook's refusal is printed like the CRD's. Only its log tells them apart.
    let is_refused_by_webhook =
        || covenant.reviews("PostgreSQLDatabase", "kept").contains(&"update refused".to_owned());
    let refusal = || {
        let printed = covenant.patch(&kept, &json!({"spec": {"reclaimPolicy": "Delete"}}), &[]).failure();
        assert!(printed.contains(&FROZEN_POLICY.to_string()), "{printed}");
        printed
    };
    assert!(!refusal().contains("ValidatingAdmissionPolicy"));
    assert!(!is_refused_by_webhook());

    let rules =
        json!([{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/x-kubernetes-validations"}]);
    let definition = format!("crd/postgresqldatabases.{GROUP}");
    covenant.cluster.kubectl(&["patch", &definition, "--type=json", "-p", &rules.to_string()]).success();
    eventually("the policy refuses", || refusal().contains("covenant-database-policy").then_some(()));

    covenant
        .cluster
        .kubectl(&["delete", "validatingadmissionpolicybinding", "covenant-database-policy"])
        .success();
    eventually("the webhook refuses", || {
        refusal();
        is_refused_by_webhook().then_some(())
    });
}
