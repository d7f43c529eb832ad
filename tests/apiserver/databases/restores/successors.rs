//! A Database is re-opened for another Tenant, its *successor*, and then a backup from before that is restored.

use harness::lab::{DATABASE, TENANT, message};
use harness::world::backup::back_up;
use harness::world::fixtures::tenant_with_row;
use harness::world::restores::{
    Statuses, catalog, claim, delete_with_secret, hand_back, inherit, replace_cluster, until_refused,
};
use harness::world::{World, new_database};
use harness::{Finished as _, wait_until};
use serde_json::json;

const COMMENT: &str = "SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'shop'";

#[test]
#[ignore = "slow"]
fn a_hand_back_after_a_change_of_hands_waits_for_former_uid() {
    let world = World::new("successor");
    let lab = &world.lab;
    tenant_with_row(&world, "shop", &new_database(), "Retain");
    assert_eq!(world.sql("postgres", COMMENT), format!("covenant-tenant:{}/shop", lab.namespace));
    let former = world.secret("shop");
    let describe = r"COMMENT ON DATABASE shop IS 'it''s 100% $$ours$$ \ café'";
    let described =
        |tenant| format!("it's 100% $$ours$$ \\ café\ncovenant-tenant:{}/{tenant}", lab.namespace);
    world.sql_as(&former, describe);
    let older = back_up(&world);
    let database = world.database_of("shop");
    delete_with_secret(&world, "shop");
    lab.until_reason(DATABASE, &database, "Released");

    // An open transaction locks the comment. Without the record, there is no Secret.
    let lock = world.open_session(&former, "shop", &format!("BEGIN; {describe}"));
    inherit(&world, &database, "next", &claim(&database));
    world.until_message(TENANT, "next", "cannot record");
    assert!(lab.cluster().find("secret", &lab.namespace, "main-next-postgresql").is_none());
    drop(lock);
    lab.until_reason(TENANT, "next", "Ready");
    assert_eq!(world.sql("postgres", COMMENT), described("next"));

    // A binding without a record gets one, as after an upgrade.
    world.sql_as(&former, describe);
    world.restart_controllers();
    wait_until("the record", || world.sql("postgres", COMMENT) == described("next"));

    // The recorded Tenant needs only a hand-back.
    let newer = back_up(&world);
    replace_cluster(&world, &newer, Statuses::Lost);
    hand_back(&world, &["next"]);
    lab.until_reason(TENANT, "next", "Ready");

    let before = catalog(&world);
    world.server.stop().unwrap();
    replace_cluster(&world, &older, Statuses::Lost);
    hand_back(&world, &["shop"]);
    let waiting = lab.until_reason(DATABASE, &database, "ServerUnreachable");
    assert_eq!(waiting["status"]["handBackPending"], true);
    world.server.restart().unwrap();
    let conflict = until_refused(&world, &database, "shop", "next");
    let stopped = lab.run_command(&format!("! covenant hand-back pgdb/{database} 2>&1"));
    assert!(
        stopped.contains(&format!("{database} needs help from the platform team (Conflict)")),
        "{stopped}"
    );
    assert!(world.logs_in(&former), "the password alone would have passed");
    assert!(catalog(&world) == before, "the server was changed");

    lab.follow(&conflict, "former-uid");
    lab.until_reason(TENANT, "shop", "Ready");
    assert_eq!(world.sql("postgres", COMMENT), described("shop"));
    replace_cluster(&world, &newer, Statuses::Restored);
    hand_back(&world, &["next"]);
    let conflict = until_refused(&world, &database, "next", "shop");

    // The manual's way to leave the database with the recorded Tenant.
    delete_with_secret(&world, "next");
    lab.until_reason(DATABASE, &database, "Released");
    lab.follow(&conflict, "former-uid");
    lab.create(TENANT, "shop", &claim(&database));
    lab.run_command(&format!("covenant reopen pgdb/{database} --for {}/shop", lab.namespace));
    lab.until_reason(TENANT, "shop", "Ready");
    assert_eq!(world.sql_as(&world.secret("shop"), "TABLE rows"), "shop");
    assert!(!world.logs_in(&former));
}

#[test]
#[ignore = "slow"]
fn a_comment_that_is_too_long_to_read_neither_stops_a_successor_nor_hides_it() {
    let world = World::new("long-comment");
    let former = world.tenant("shop", &new_database());
    let database = world.database_of("shop");
    world.lab.set_reclaim_policy(&database, "Retain");
    world.sql_as(&former, &format!("COMMENT ON DATABASE shop IS '{}'", "x".repeat(70_000)));
    let older = back_up(&world);

    world.release("shop");
    inherit(&world, &database, "next", &claim(&database));
    world.lab.until_reason(TENANT, "next", "Ready");

    replace_cluster(&world, &older, Statuses::Lost);
    hand_back(&world, &["shop"]);
    world.until_message(DATABASE, &database, "a comment over 64 KiB hides");
    world.lab.until_reason(DATABASE, &database, "Conflict");
}

/// The comment is stored in the encoding of the database in which it was written, so it need not be valid UTF-8.
#[test]
#[ignore = "slow"]
fn a_comment_in_another_encoding_survives_and_delays_no_revocation() {
    let world = World::new("latin");
    let spec = json!({"provision": {"instanceRef": {"name": "main"}, "locale": "C", "encoding": "LATIN1"}});
    let former = world.tenant("shop", &spec);
    world.sql_as(&former, r"COMMENT ON DATABASE shop IS E'caf\351\ncovenant-tenant:some/body\n\351'");
    world.lab.run_command(&format!("covenant revoke pgdb/{}", world.database_of("shop")));
    assert!(!world.logs_in(&former));
    let comment = world.server.psql("shop", &format!("SET client_encoding = 'UTF8'; {COMMENT}")).success();
    assert!(comment.contains(&format!("café\ncovenant-tenant:{}/shop\né", world.lab.namespace)), "{comment}");
}

#[test]
#[ignore = "slow"]
fn a_successor_is_warned_for_as_long_as_the_former_password_works() {
    let world = World::new("inherited");
    let note = "the former tenant can still log in";
    let former = world.tenant("shop", &new_database());
    let database = world.release("shop");
    let mut spec = claim(&database);
    spec["rotation"] = json!({"minOverlap": "0s"});
    inherit(&world, &database, "next", &spec);
    world.lab.until_reason(TENANT, "next", "Ready");
    world.until_message(TENANT, "next", note);

    // The first and the third rotation both retire the owner, but only the first retires the former team's password.
    for request in ["1", "2", "3"] {
        let session = world.open_session(&world.secret("next"), "shop", "SELECT 1");
        world.annotate(TENANT, "next", "rotate", request);
        let overlapping = message(&world.until_rotation("next", "SessionsOpen", ""));
        assert_eq!([overlapping.contains(note), world.logs_in(&former)], [request == "1"; 2], "{request}");

        drop(session);
        world.restart_controllers();
        world.until_rotated("next", request);
        world.lab.until(TENANT, "next", "no note", |tenant| !message(tenant).contains(note));
    }
}
