//! Tests the sample of a rule for the fleet.

use harness::installation::shipped;
use harness::lab::{DATABASE, TENANT};
use harness::world::{World, new_database};
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

const DENIED: &str = "set spec.rotation.every to 2160h";

#[test]
#[ignore = "slow"]
fn the_rule_refuses_rare_rotations_and_leaves_earlier_tenants_alone() {
    let world = World::new("fleet-rule");
    let (lab, cluster) = (&world.lab, world.lab.cluster());
    let database = world.provision_database("early");
    let sample = std::fs::read_to_string(shipped("recipes/rotation-policy.yaml")).unwrap();
    cluster.kubectl_with_input(&["apply", "-f", "-"], &sample.replace("'prod'", "'main'")).success();
    let answer = |spec: &Value| {
        let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": TENANT,
            "metadata": {"name": "shop", "namespace": lab.namespace}, "spec": spec});
        cluster.kubectl_with_input(&["create", "--dry-run=server", "-f", "-"], &tenant.to_string())
    };
    let rotating = |rotation: Value| json!({"provision": new_database()["provision"], "rotation": rotation});

    wait_until("the policy is in force", || answer(&new_database()).stderr.contains(DENIED));
    for rotation in [json!({}), json!({"every": "2160h1s"})] {
        assert!(answer(&rotating(rotation)).stderr.contains(DENIED));
    }
    answer(&json!({"provision": {"instanceRef": {"name": "test"}}})).success();
    answer(&json!({"databaseRef": {"name": "legacy"}})).success();
    world.tenant("shop", &rotating(json!({"every": "2160h"})));
    let removal = lab.patch(TENANT, "shop", &json!({"spec": {"rotation": null}}));
    assert!(removal.unwrap_err().to_string().contains(DENIED));

    world.patch_spec(TENANT, "early", &json!({"delivery": {"labels": {"team": "shop"}}}));
    world.revoke("early", "1");
    world.release("early");
    assert_eq!(lab.get(DATABASE, &database)["status"]["phase"], "Released");
    cluster.kubectl_with_input(&["delete", "-f", "-"], &sample).success();
}
