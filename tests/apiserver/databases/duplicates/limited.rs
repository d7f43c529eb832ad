//! Both Instances use one admin role that has a connection limit.

use harness::lab::{DATABASE, message};

use super::{create_original, import, world_with_alias};

#[test]
#[ignore = "slow"]
fn a_duplicate_import_is_detected_although_idle_sessions_use_up_the_connection_limit() {
    let world = &world_with_alias("duplicate-limit");
    world.sql("postgres", "ALTER ROLE administrator CONNECTION LIMIT 2");
    let (database, login) = create_original(world, "shop", "Retain");
    world.lab.until_quiet();

    import(world, "again", "alias", &login);

    let checked = world.lab.until(DATABASE, "again", "checked", |found| {
        message(found).contains(&database) || found["status"]["phase"] == "Available"
    });
    assert_ne!(checked["status"]["phase"], "Available");
    world.lab.until_reason(DATABASE, "again", "Conflict");
}
