//! Follows the manual's steps for moving a database to another Instance of its server.

use covenant::controller::database::server::marker;
use harness::lab::{DATABASE, INSTANCE};
use harness::wait_until;
use harness::world::people::steps_of;
use harness::world::team::rotating_database;
use serde_json::json;

use super::{Orders, world_with_policy};

const PAGE: &str = include_str!("../../../../../docs/databases/move.md");

#[test]
#[ignore = "slow"]
fn a_rotated_database_with_the_policy_delete_moves_to_another_instance() {
    let world = &world_with_policy("other-instance", "Delete");
    let lab = &world.lab;
    world.instance("alias", &world.server);
    lab.until_reason(INSTANCE, "alias", "Ready");
    let mut orders = Orders::new(world, rotating_database());
    world.switch_login("orders", "1");
    let twin = orders.login();
    assert_eq!(twin["username"], "_orders");
    for namespace in [&lab.namespace, "covenant-credentials"] {
        lab.cluster().create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": {"name": "secrets", "namespace": namespace}, "roleRef": {"kind": "ClusterRole", "name": "edit"},
            "subjects": [{"kind": "ServiceAccount", "name": "administrator", "namespace": lab.namespace}]}));
    }
    let import = PAGE.split("```yaml\n").nth(1).unwrap().split("```").next().unwrap();
    let import = import.replace("shop/", &format!("{}/", orders.people.shop));
    std::fs::write(orders.people.folder.join("import.yaml"), import).unwrap();
    orders.spec = json!({"databaseRef": {"name": "orders"}, "secretName": "main-orders-postgresql"});
    orders.save();
    let [retain, back_to_owner, rest @ ..] = steps_of::<5>(PAGE, "Move it to another Instance");

    orders.people.follow(&retain);
    wait_until("the owner's login", || !orders.people.follow(&back_to_owner).contains("RotationComplete"));
    let before = orders.login();
    for step in &rest {
        orders.people.follow(step);
    }

    assert_eq!(orders.assert_rows(), before);
    assert_eq!(lab.get(DATABASE, &world.database_of("orders"))["spec"]["instanceRef"]["name"], "alias");
    assert!(!world.logs_in(&twin));

    // A role that really is left over shows that a later inspection has written the note.
    world.sql("postgres", &format!("CREATE ROLE stray; COMMENT ON ROLE stray IS '{}'", marker("gone")));
    let note = world.until_message(INSTANCE, "main", "stray");
    assert!(!note.contains("orders"), "{note}");
}
