//! A duplicate import that the controller finds when it starts, before it has inspected the Instance of the original.

use std::time::Duration;

use harness::fault::Fault;
use harness::lab::{DATABASE, INSTANCE, message, ready, ready_reason};
use harness::world::{World, instance_spec};
use serde_json::json;

use super::{create_original, import, world_with_alias};

#[test]
#[ignore = "slow"]
fn a_duplicate_import_is_refused_although_the_other_instance_is_inspected_later() {
    let world = &world_with_alias("duplicate-start");
    let lab = &world.lab;
    let (database, login) = create_original(world, "shop", "Retain");
    world.kill();
    // An Instance is not inspected while it lacks its finalizer. Unlike a held request, that wait has no timeout.
    lab.patch(INSTANCE, "main", &json!({"metadata": {"finalizers": null}})).unwrap();
    lab.proxy.on_writes(usize::MAX, Fault::Answer(500), |write| {
        write.resource() == ["postgresqlinstances", "main"]
    });
    import(world, "second", "alias", &login);
    world.start();

    // A later import without a namesake does not wait, and shows that the controller checks the Databases of `alias`.
    world.sql("postgres", "CREATE ROLE old LOGIN PASSWORD 'long ago';\nCREATE DATABASE old OWNER old;");
    import(world, "old", "alias", &json!({"database": "old", "username": "old", "password": "long ago"}));
    lab.until_reason(DATABASE, "old", "Available");
    std::thread::sleep(Duration::from_secs(1));
    let waiting = lab.until(DATABASE, "second", "reported", |found| ready(found).is_some());
    assert_eq!(ready_reason(&waiting), "ServerNotObserved");
    assert!(message(&waiting).contains("PostgreSQLInstance \"main\""), "{waiting}");

    lab.proxy.clear();
    let refused = lab.until_reason(DATABASE, "second", "Conflict");
    assert!(message(&refused).contains(&database), "{refused}");
}

#[test]
#[ignore = "slow"]
fn an_instance_that_never_answers_delays_no_import_for_good() {
    let (world, main) = World::builder("duplicate-silent").start_wired();
    let mut spec = instance_spec("main", world.server.port);
    spec["endpoint"]["sslMode"] = "disable".into();
    world.lab.create(INSTANCE, "alias", &spec);
    let (_, login) = create_original(&world, "shop", "Retain");
    world.kill();
    main.stall();
    import(&world, "second", "alias", &login);

    world.start();

    world.lab.until_reason(DATABASE, "second", "Available");
    world.lab.until_reason(INSTANCE, "main", "ServerUnreachable");
}
