//! Namesakes on other servers: a physical clone, which has the same system identifier and OIDs, and an unrelated server.

use covenant::controlplane::postgresql::{Options, PostgreSql};
use harness::Finished as _;
use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::{World, instance_spec, majors, server};
use serde_json::json;

use super::{WARNING, assert_has_row, create_original, import, until_spared};

/// Starts a copy of the world's server as the Instance `staging`.
fn clone(world: &World) -> PostgreSql {
    world.kill();
    world.server.stop().unwrap();
    let clone = world.server.start_copy(Options::default()).unwrap();
    world.server.restart().unwrap();
    world.start();
    world.instance("staging", &clone);
    world.lab.until_reason(INSTANCE, "staging", "Ready");
    clone
}

fn has_database(server: &PostgreSql, name: &str) -> bool {
    server.psql("postgres", "SELECT datname FROM pg_database").success().lines().any(|found| found == name)
}

#[test]
#[ignore = "slow"]
fn a_clone_and_its_original_drop_independently() {
    let world = &World::new("duplicate-clone");
    let lab = &world.lab;
    let [(_, first), (database, second), (_, third)] =
        ["one", "two", "three"].map(|name| create_original(world, name, "Delete"));
    let clone = clone(world);
    for (name, login) in [("one", &first), ("two", &second)] {
        import(world, name, "staging", login);
        lab.until_reason(DATABASE, name, "Available");
    }

    world.lab.delete_and_wait(DATABASE, "one");
    assert!(!has_database(&clone, "one"));
    assert_has_row(world, &first);

    // A stopped clone cannot be told from a second endpoint of the original.
    clone.stop().unwrap();
    lab.delete(TENANT, "two");
    let waiting = message(&lab.until_reason(DATABASE, &database, "ConflictOnDelete"));
    assert!(waiting.starts_with(WARNING), "{waiting}");
    assert!(waiting.contains("\"staging\""), "{waiting}");
    assert_has_row(world, &second);
    clone.restart().unwrap();
    lab.until_gone(DATABASE, &database);
    assert!(has_database(&clone, "two"), "on the clone");
    assert!(!has_database(&world.server, "two"), "on the original server");

    // A snapshot takes the place of a server that is gone.
    world.server.stop().unwrap();
    import(world, "three", "staging", &third);
    lab.until_reason(DATABASE, "three", "Available");
}

#[test]
#[ignore = "slow"]
fn a_clone_whose_endpoint_slips_to_production_drops_nothing_there() {
    let world = &World::new("duplicate-slip");
    let lab = &world.lab;
    let (database, login) = create_original(world, "shop", "Retain");
    let _clone = clone(world);
    import(world, "copy", "staging", &login);
    lab.until_reason(DATABASE, "copy", "Available");
    let edited =
        lab.patch(INSTANCE, "staging", &json!({"spec": instance_spec("main", world.server.port)})).unwrap();
    lab.until(INSTANCE, "staging", "inspected", |instance| {
        instance["status"]["observedGeneration"] == edited["metadata"]["generation"]
            && instance["status"]["phase"] == "Ready"
    });

    lab.delete(DATABASE, "copy");

    until_spared(world, "copy", &database, &login);
}

#[test]
#[ignore = "slow"]
fn a_namesake_on_an_unrelated_server_that_is_down_holds_up_nothing() {
    let world = &World::new("duplicate-unrelated");
    let lab = &world.lab;
    let (database, _) = create_original(world, "shop", "Delete");
    let other = server(*majors().last().unwrap());
    other
        .psql("postgres", "CREATE ROLE shop LOGIN PASSWORD 'long ago';\nCREATE DATABASE shop OWNER shop;")
        .success();
    world.instance("other", &other);
    lab.until_reason(INSTANCE, "other", "Ready");
    import(
        world,
        "unrelated",
        "other",
        &json!({"database": "shop", "username": "shop", "password": "long ago"}),
    );
    lab.until_reason(DATABASE, "unrelated", "Available");
    other.stop().unwrap();

    lab.delete(TENANT, "shop");

    lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_namesake_on_a_rebuilt_and_unconfirmed_server_holds_up_no_drop() {
        let world = &World::new("duplicate-rebuilt");
        let lab = &world.lab;
        let (database, login) = create_original(world, "shop", "Delete");
        let staging = server(*majors().last().unwrap());
        world.instance("staging", &staging);
        // The server before the rebuild had this identifier.
        lab.until_reason(INSTANCE, "staging", "Ready");
        lab.patch_status(INSTANCE, "staging", &json!({"systemIdentifier": "1"}));
        import(world, "copy", "staging", &login);
        lab.until_reason(DATABASE, "copy", "InstanceIdentityChanged");

        lab.delete(TENANT, "shop");

        lab.until_gone(DATABASE, &database);
        assert_eq!(world.databases_and_roles("shop"), (0, 0));
    }
}
