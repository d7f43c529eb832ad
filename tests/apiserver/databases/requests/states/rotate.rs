//! Tests that `rotate` on a Database never trades a working password for one that the application cannot use.

use harness::Finished as _;
use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, TENANT, message};
use harness::world::team::Session;
use harness::world::{World, new_database};
use serde_json::Value;

const SECRET: &str = "main-shop-postgresql";

/// Requests a rotation while the Secret cannot be written, and checks that it waits until `unblock` has run.
#[track_caller]
fn assert_rotate_waits_until(world: &World, request: &str, working: &Value, unblock: impl FnOnce()) {
    let database = world.database_of("shop");
    world.annotate(DATABASE, &database, "rotate", request);
    world.lab.until(DATABASE, &database, "the rotation waits for the Secret", |database| {
        let message = message(database);
        message.contains("rotat") && message.contains(SECRET)
    });
    assert!(world.logs_in(working), "{request}: the old password while the rotation waits");

    unblock();
    world.until_answered(TENANT, "shop", "rotation", request);
    assert!(!world.logs_in(working), "{request}: the old password");
    assert!(world.logs_in(&world.secret("shop")), "{request}: the new password");
}

#[test]
#[ignore = "slow"]
fn rotate_waits_while_the_secret_cannot_be_written() {
    let world = World::new("unwritable");
    let lab = &world.lab;
    let on_secret = |verb: &str, arguments: &[&str]| {
        lab.cluster()
            .kubectl(&[&[verb, "secret", SECRET, "-n", &lab.namespace], arguments].concat())
            .success();
    };

    let working = world.tenant("shop", &new_database());
    lab.proxy.on_writes(usize::MAX, Fault::Answer(403), |write: &Request| write.target.contains(SECRET));
    assert_rotate_waits_until(&world, "policy", &working, || lab.proxy.clear());

    let working = world.secret("shop");
    on_secret("patch", &["-p", r#"{"metadata":{"finalizers":["example.com/keep"]}}"#]);
    on_secret("delete", &["--wait=false"]);
    let remove_finalizer =
        || on_secret("patch", &["--type=merge", "-p", r#"{"metadata":{"finalizers":null}}"#]);
    assert_rotate_waits_until(&world, "finalizer", &working, remove_finalizer);

    let working = world.secret("shop");
    world.kill();
    on_secret("delete", &[]);
    world.kubectl_in_namespace(&["create", "secret", "generic", SECRET]);
    world.start();
    lab.until_reason(TENANT, "shop", "SecretNameTaken");
    assert_rotate_waits_until(&world, "taken", &working, || on_secret("delete", &[]));
}

/// Locks the role `shop` in an open transaction of the server's administrator.
fn lock_role(world: &World) -> Session {
    world.open_session(&world.administrator(), "postgres", "BEGIN; ALTER ROLE shop CONNECTION LIMIT 50")
}

#[test]
#[ignore = "slow"]
fn a_password_is_not_delivered_before_the_server_has_it() {
    let world = World::new("lost-locked");
    let working = world.tenant("shop", &new_database());
    let database = world.database_of("shop");
    world.kubectl_on_credential("shop", "delete", &[]);
    let lock = lock_role(&world);
    world.annotate(DATABASE, &database, "rotate", "1");
    world.until_message(DATABASE, &database, "transaction");
    world.restart_controllers();
    world.lab.until_quiet();
    assert_eq!(world.secret("shop"), working);
    assert!(world.logs_in(&working));

    drop(lock);
    world.until_answered(TENANT, "shop", "rotation", "1");
    assert!(!world.logs_in(&working), "the old password");
    assert!(world.logs_in(&world.secret("shop")), "the new password");
}

#[test]
#[ignore = "slow"]
fn rotate_does_not_open_a_login_that_was_closed_while_it_waited() {
    let world = World::new("closed-meanwhile");
    let database = world.provision_database("shop");
    let lock = lock_role(&world);
    world.annotate(DATABASE, &database, "rotate", "1");
    world.until_message(DATABASE, &database, "transaction");
    world.kill();
    drop(lock);
    world.sql("postgres", "ALTER ROLE shop NOLOGIN");
    world.start();
    world.until_message(TENANT, "shop", "ALTER ROLE … LOGIN");
    assert_eq!(world.open_logins(), "");
}
