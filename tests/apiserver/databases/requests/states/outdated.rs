//! Tests a stored password, or a server, that was restored from before a password change.

use harness::Finished as _;
use harness::lab::{DATABASE, TENANT, message, uid};
use harness::world::backup::CREDENTIALS;
use harness::world::team::{rotating_database, rotation};
use harness::world::{World, new_database};
use serde_json::{Value, json};

/// Returns the Secret in which the controller stores the password of the Tenant `shop`, as a backup has it.
fn back_up_credential(world: &World) -> String {
    let name = uid(&world.lab.get(DATABASE, &world.database_of("shop")));
    let text =
        world.lab.cluster().kubectl(&["get", "secret", &name, "-n", CREDENTIALS, "-o", "json"]).success();
    let mut secret: Value = serde_json::from_str(&text).unwrap();
    secret["metadata"]["resourceVersion"] = json!("");
    secret.to_string()
}

fn restore_credential(world: &World, backup: &str) {
    world.kill();
    world.lab.cluster().kubectl_with_input(&["replace", "-f", "-"], backup).success();
    world.start();
}

/// Gives a role its old password again and restarts the server, as a restore of the server does.
fn restore_login(world: &World, secret: &Value) {
    let text = |key: &str| secret[key].as_str().unwrap();
    world.sql("postgres", &format!("ALTER ROLE {} LOGIN PASSWORD '{}'", text("username"), text("password")));
    assert!(world.password_works(secret));
    world.server.restart().unwrap();
}

#[test]
#[ignore = "slow"]
fn an_outdated_stored_password_does_not_replace_the_working_one() {
    let world = World::new("old-store");
    world.tenant("shop", &new_database());
    let backup = back_up_credential(&world);
    world.rotate_through_database("shop", "1");
    let working = world.secret("shop");
    let database = world.database_of("shop");
    world.until_answered(DATABASE, &database, "rotation", "1");
    world.remove_annotation(DATABASE, &database, "rotate");

    restore_credential(&world, &backup);
    world.lab.until_reason(TENANT, "shop", "CredentialRefused");
    world.lab.until_quiet();
    assert_eq!(world.secret("shop"), working);
    assert!(world.logs_in(&working));
}

#[test]
#[ignore = "slow"]
fn a_twin_that_is_missing_from_a_restored_credential_is_closed_or_reported() {
    let world = World::new("old-overlap");
    let mut spec = rotating_database();
    spec["rotation"]["minOverlap"] = "1h".into();
    world.tenant("shop", &spec);
    let backup = back_up_credential(&world);
    world.annotate(TENANT, "shop", "rotate", "1");
    world.until_rotation("shop", "OverlapRunning", "");
    let twin = world.secret("shop");
    world.remove_annotation(TENANT, "shop", "rotate");

    restore_credential(&world, &backup);
    world.lab.until_quiet();
    world.lab.until(TENANT, "shop", "the twin is closed or reported", |tenant| {
        let is_reported = rotation(tenant)["status"] != "True" || message(tenant).contains("_shop");
        is_reported || !world.password_works(&twin)
    });
    assert!(world.logs_in(&world.secret("shop")));
}

#[test]
#[ignore = "slow"]
fn a_retired_login_that_a_restore_opens_is_closed_again() {
    let world = World::builder("old-server").inspected_often().start();
    world.tenant("shop", &rotating_database());
    // The first rotation retires the owner, and the second one the twin.
    for request in ["1", "2"] {
        let retired = world.secret("shop");
        let current = world.switch_login("shop", request);
        restore_login(&world, &retired);
        world.until_password_is_refused(&retired, request);
        assert!(world.logs_in(&current));
    }
}

#[test]
#[ignore = "slow"]
fn a_released_database_repeats_its_last_revocation_after_a_restore_and_reports_an_unknown_password() {
    let world = World::builder("old-released").inspected_often().start();
    let mut leaked = world.tenant("shop", &new_database());
    // Covenant would recognize the first password, and revoke it again.
    leaked["password"] = "one that Covenant has not kept".into();
    let last = world.revoke("shop", "1");
    let database = world.release("shop");
    world.annotate(DATABASE, &database, "revoke", "1");
    world.until_answered(DATABASE, &database, "revocation", "1");

    world.kill();
    restore_login(&world, &last);
    world.start();
    world.until_password_is_refused(&last, "the last revoked password");
    world.lab.until_quiet();
    let revoked = message(&world.lab.get(DATABASE, &database));

    restore_login(&world, &leaked);
    world.lab.until(DATABASE, &database, "the changed password is reported", |database| {
        let message = message(database);
        message != revoked && message.contains("password") && message.contains("changed")
    });

    // A controller that cannot reach the server keeps the finding, even if another release has worded it differently.
    world.kill();
    world.server.stop().unwrap();
    let reword = r#"[{"op": "replace", "path": "/status/conditions/0/message", "value": "Other words."}]"#;
    world
        .lab
        .cluster()
        .kubectl(&["patch", "pgdb", &database, "--subresource=status", "--type=json", "-p", reword])
        .success();
    world.start();
    let warning = world.until_message(DATABASE, &database, "an earlier password may work");
    world.server.restart().unwrap();
    world.lab.follow(&warning, "revoke");
    world.until_password_is_refused(&leaked, "revoked again");
    world.lab.until(DATABASE, &database, "only Ready is left", |database| {
        database["status"]["conditions"][1].is_null()
    });
}
