//! Repairs a fault while Covenant cannot look, and follows the advice that the Tenant gives then.

use harness::lab::{INSTANCE, TENANT, message, ready};
use harness::world::evidence::Store;
use harness::world::{World, guest_of, new_database};
use serde_json::json;

/// Waits until the Tenant names `cause`, and asserts that it keeps its `reason` and has dropped the `old` advice.
#[track_caller]
fn until_new_advice(world: &World, tenant: &str, reason: &str, old: &str, cause: &str) -> String {
    let found = world.lab.until(TENANT, tenant, cause, |found| message(found).contains(cause));
    let advice = message(&found);
    assert_eq!(ready(&found), Some(("False".to_owned(), reason.to_owned())), "{advice}");
    assert!(advice.starts_with("When last seen, "), "{advice}");
    assert!(!advice.contains(old), "{advice}");
    advice
}

/// The database is lost, then its stored credential, and then the database is put back.
fn restore_without_the_credential(world: &World) {
    for (lose, old, restore) in [
        ("ALTER DATABASE shop RENAME TO moved", "RENAME", "ALTER DATABASE moved RENAME TO shop"),
        (
            "CREATE DATABASE backup TEMPLATE shop OWNER shop; DROP DATABASE shop",
            "start empty",
            "ALTER DATABASE backup RENAME TO shop",
        ),
    ] {
        world.kill();
        for statement in lose.split("; ") {
            world.sql("postgres", statement);
        }
        world.start();
        world.until_message(TENANT, "shop", old);
        world.kubectl_on_credential("shop", "delete", &[]);
        world.sql("postgres", restore);
        let advice = until_new_advice(world, "shop", "DatabaseLost", old, "covenant rotate");
        world.lab.follow(&advice, "covenant rotate");
        assert_eq!(world.sql_as(&world.until_usable("shop"), "TABLE items"), "tea");
    }
}

/// An extension is added while the store fails.
fn add_an_extension(world: &World) {
    world.fail("shop");
    world.patch_spec(TENANT, "shop", &json!({"extensions": ["pg_trgm"]}));
    until_new_advice(world, "shop", "ExtensionPending", "still to be installed", World::ERROR);
    world.recover("shop");
    world.until_usable("shop");
}

/// The owner gives the grant that the guest asks for, while the admin login fails.
fn give_a_grant(world: &World) {
    world.lab.create(TENANT, "reports", &guest_of("shop"));
    world.until_message(TENANT, "reports", "spec.grants");
    world.set_admin_secret("wrong", &world.server.authority);
    // Until its next inspection, the controller still has the working password.
    world.lab.until_reason(INSTANCE, "main", "CredentialRefused");
    let grants = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    world.patch_spec(TENANT, "shop", &json!({"grants": grants}));
    until_new_advice(
        world,
        "reports",
        "DatabaseNotAccessible",
        "spec.grants",
        "password authentication failed",
    );
    world.repair_admin_secret();
    world.until_usable("reports");
}

/// The role has become a superuser, and its password leaks.
fn revoke_a_superuser(world: &World) {
    let leaked = world.secret("shop");
    world.sql("postgres", "ALTER ROLE shop SUPERUSER");
    world.annotate(TENANT, "shop", "revoke", "1");
    let found = world.lab.until(TENANT, "shop", "blocked", |found| {
        message(found)
            .split_once("the revocation is not done")
            .is_some_and(|(_, cause)| cause.contains("to run: "))
    });
    let advice = message(&found);
    let (_, cause) = advice.split_once("the revocation is not done").unwrap();
    world.follow_sql("postgres", cause, "ALTER ROLE");
    assert_eq!(world.status_of_shop_within("2m").code, 0);
    assert!(!world.logs_in(&leaked), "the revoked password");
    assert!(world.logs_in(&world.secret("shop")), "the new password");
}

#[test]
#[ignore = "slow"]
fn outdated_advice_is_replaced_by_the_cause_that_blocks_the_latest_check() {
    let world = &World::builder("last-seen").inspected_often().start();
    world.restrict_public_schema();
    world.sql_as(&world.tenant("shop", &new_database()), "CREATE TABLE items AS SELECT 'tea'");
    restore_without_the_credential(world);
    add_an_extension(world);
    revoke_a_superuser(world);
    give_a_grant(world);
}
