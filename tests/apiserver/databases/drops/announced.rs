//! Tests that the steps of a drop are announced while it runs.

use harness::lab::DATABASE;
use harness::world::World;
use harness::world::fixtures::until_event;
use harness::world::wired::hold;
use serde_json::json;

#[test]
#[ignore = "slow"]
fn an_event_reports_the_ended_sessions_while_drop_database_still_hangs() {
    let (world, wire) = World::builder("hanging-drop").start_wired();
    let database = world.provision_database("shop");

    let _held = hold(&wire, "DROP DATABASE", || drop(world.drop_tenant("shop")));
    // The controller restores this field once the drop returns. So while it is null, the statement still hangs.
    world.lab.patch_status(DATABASE, &database, &json!({"observedGeneration": null}));

    until_event(&world, &database, "ended its sessions");
    world.lab.until_silent();
    let status = &world.lab.get(DATABASE, &database)["status"];
    assert!(status["observedGeneration"].is_null(), "the Event came only after the statement's timeout");
}
