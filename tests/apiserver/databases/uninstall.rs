//! Follows the first two steps of the manual's way to uninstall.

use harness::lab::{DATABASE, TENANT};
use harness::manual::blocks;
use harness::world::fixtures::tenant_with_row;
use harness::world::{World, new_database};

fn follow_the_manual(world: &World) {
    // The controller of a test is no Pod, so it keeps running when this Deployment is scaled.
    world.lab.run_command("kubectl -n covenant-system create deployment covenant-controller --image=none");
    for (_, commands) in blocks(include_str!("../../../docs/operate/uninstall.md")).iter().take(2) {
        world.lab.run_command(&format!("set -e\n{commands}"));
    }
}

#[test]
#[ignore = "slow"]
fn applications_keep_their_secrets_and_their_data() {
    let world = World::new("uninstall");
    tenant_with_row(&world, "shop", &new_database(), "Delete");
    let secret = world.secret("shop");
    world.kill();

    follow_the_manual(&world);

    let cluster = world.lab.cluster();
    assert!(cluster.list("pgt", &world.lab.namespace).is_empty());
    let kept = cluster.get("secret", &world.lab.namespace, "main-shop-postgresql");
    assert!(kept["metadata"]["ownerReferences"].is_null());
    assert_eq!(world.sql_as(&secret, "SELECT name FROM rows"), "shop");

    // Without Tenants, the same commands succeed.
    world.lab.run_command("kubectl -n covenant-system delete deployment covenant-controller");
    follow_the_manual(&world);
}

#[test]
#[ignore = "slow"]
fn a_controller_that_keeps_running_drops_nothing() {
    let world = World::new("uninstall-running");
    tenant_with_row(&world, "shop", &new_database(), "Delete");
    let database = world.database_of("shop");

    follow_the_manual(&world);

    world.lab.until_gone(TENANT, "shop");
    world.lab.until_reason(DATABASE, &database, "Released");
    assert_eq!(world.sql("shop", "SELECT name FROM rows"), "shop");
}
