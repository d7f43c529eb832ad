//! Tests that the steps of a drop are announced while it runs.

use harness::lab::{DATABASE, ready};
use harness::world::fixtures::until_event;
use harness::world::new_database;
use harness::world::wired::{hold, wired_world};

#[test]
#[ignore = "slow"]
fn the_closing_is_announced_while_the_drop_hangs() {
    let (world, wire) = wired_world("hanging-drop");
    world.tenant("shop", &new_database());
    let database = world.database_of("shop");

    let _held = hold(&wire, "DROP DATABASE", || drop(world.drop_tenant("shop")));

    until_event(&world, &database, "ended its sessions");
    let (_, reason) = ready(&world.lab.get(DATABASE, &database)).unwrap();
    assert_eq!(reason, "Dropping", "the statement has timed out first");
}
