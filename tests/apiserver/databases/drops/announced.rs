//! Tests that the steps of a drop are announced while it runs.

use harness::eventually;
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

#[test]
#[ignore = "slow"]
fn the_team_is_warned_at_once_of_a_drop_that_waits_for_its_server() {
    let world = World::new("drop-in-outage");
    world.provision_database("shop");
    world.server.stop().unwrap();

    let database = world.drop_tenant("shop");

    let warning = eventually("the team's warning", || {
        let mut events = world.lab.events().into_iter();
        events.find(|event| event["type"] == "Warning" && event["reason"] == "ServerUnreachable")
    });
    assert!(warning["note"].as_str().unwrap().contains("undo-a-deletion.md"), "{warning}");
    world.server.restart().unwrap();
    world.lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}
