//! A guest's password is revoked.

use harness::world::World;
use harness::world::fixtures::until_event;

use super::owner_and_reader;

#[test]
#[ignore = "slow"]
fn the_advice_on_poolers_names_the_shared_database_too() {
    let world = World::new("revoked-guest");
    owner_and_reader(&world);

    world.revoke("reports", "1");

    let database = world.database_of("reports");
    until_event(&world, &database, "KILL reports; RESUME reports;");
    until_event(&world, &database, "disconnects all its other clients: KILL orders; RESUME orders;");
}
