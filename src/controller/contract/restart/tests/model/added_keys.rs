//! Tests which keys enter `status.content.addedKeys` after they were reported missing.

use serde_json::json;

use super::faults::{OTHER, shop};
use super::world::{Way, World};

fn added(world: &World) -> Vec<(&str, i64)> {
    let content = world.secrets[OTHER].contract.status.content.as_ref().unwrap();
    content.added_keys.iter().map(|added| (added.key.as_str(), added.time.unwrap().as_second())).collect()
}

/// The contract requires the missing key `license`, and the Pod names its keys.
fn without_license() -> World {
    let mut world = shop(&[json!({"name": "license"})]);
    world.workloads[0].takes.insert(OTHER, Way::Keys);
    world.observe();
    world
}

#[test]
fn a_missing_key_keeps_the_time_of_its_arrival_until_it_is_removed() {
    let mut world = without_license();
    world.write("license", Some("first"));
    let arrival = world.now;
    world.write("license", Some("second"));
    assert_eq!(added(&world), [("license", arrival)]);
    world.write("license", None);
    assert!(added(&world).is_empty());
}

#[test]
fn a_key_that_came_unseen_is_not_dated_to_a_later_write() {
    let mut world = without_license();
    world.write_unseen("license", Some("first"));
    world.write_unseen("password", Some("second"));
    world.replace_leader();
    assert!(added(&world).is_empty());
}

#[test]
fn a_restored_key_of_env_from_blocks_again_at_its_next_loss() {
    let mut world = shop(&[json!({"name": "token"})]);
    world.write("token", None);
    world.write("token", Some("first"));
    world.secrets[OTHER].contract.further_keys.clear();
    world.write("token", None);
    assert!(!world.password_arrives());
}
