//! Something is in the way of a revocation. It finishes all the same, or the status names the cause.

use harness::lab::{DATABASE, INSTANCE, TENANT, ready_status};
use harness::wait_until;
use harness::world::evidence::messages;
use harness::world::team::rotating_database;
use harness::world::wired::hold;
use harness::world::{World, guest_of, majors, new_database};
use serde_json::{Value, json};

#[test]
#[ignore = "slow"]
fn keys_that_cannot_be_rendered_hold_up_a_rotation_and_no_revocation() {
    let world = World::new("unrendered");
    let (first, database) = (world.tenant("shop", &new_database()), world.database_of("shop"));
    let set_key =
        |value: Value| world.patch_spec(TENANT, "shop", &json!({"delivery": {"keys": {"ADDRESS": value}}}));
    // Remove `hostaddr` from the Instance, so that the template `${hostaddr}` cannot be rendered.
    let endpoint = json!({"addressPolicy": "Resolve", "hostaddr": null});
    world.patch_spec(INSTANCE, "main", &json!({"endpoint": endpoint}));
    set_key(json!("${hostaddr}"));
    world.lab.until_reason(TENANT, "shop", "DeliveryFailed");
    world.annotate(DATABASE, &database, "rotate", "1");
    let advice = world.until_message(DATABASE, &database, "The rotation waits");
    assert!(advice.contains("spec.delivery.keys[ADDRESS]"));
    assert!(world.logs_in(&first));
    set_key(Value::Null);
    let rotated = world.until_answered(TENANT, "shop", "rotation", "1");
    let second = world.secret("shop");
    assert_eq!(ready_status(&rotated), "True");
    assert!(world.logs_in(&second), "the new password");
    assert!(!world.logs_in(&first), "the old password");

    set_key(json!("${hostaddr}"));
    world.annotate(TENANT, "shop", "revoke", "1");
    let advice = world.until_message(TENANT, "shop", "The password was replaced");
    assert!(advice.contains("spec.delivery.keys[ADDRESS]"));
    assert!(!world.logs_in(&second));
}

#[test]
#[ignore = "slow"]
fn a_revocation_that_the_server_forbids_names_the_statement_that_helps() {
    // Use PostgreSQL 14. Before version 16, only a superuser can alter a role that has REPLICATION.
    let world = World::builder("forbidden").major(14).start();
    let leaked = world.tenant("shop", &new_database());
    world.sql("postgres", "ALTER ROLE shop REPLICATION");
    world.annotate(TENANT, "shop", "revoke", "1");
    let note = world.until_message(TENANT, "shop", "a superuser to run: ");
    assert!(note.contains("the revocation is not done"), "{note}");
    assert!(world.logs_in(&leaked), "{note}");
    world.follow_sql("postgres", &note, "NOREPLICATION");
    assert_eq!(world.status_of_shop_within("2m").code, 0);
    assert!(!world.logs_in(&leaked), "the revoked password");
    assert!(world.logs_in(&world.secret("shop")), "the new password");
}

#[test]
#[ignore = "slow"]
fn a_revocation_is_reported_as_done_although_the_admin_role_lacks_createdb() {
    let world = World::builder("no-createdb").inspected_often().start();
    let leaked = world.tenant("shop", &rotating_database());
    world.sql("postgres", &format!("ALTER ROLE {} NOCREATEDB", world.server.administrator));
    world.lab.until_reason(INSTANCE, "main", "RightsMissing");
    world.annotate(TENANT, "shop", "revoke", "1");
    world.lab.until(TENANT, "shop", "reported as done", |tenant| {
        let status = &tenant["status"];
        status["login"]["revoked"] == "1"
            && status["pendingRequests"].is_null()
            && !messages(tenant).contains("waits")
            && !messages(tenant).contains("Rotation is blocked")
    });
    assert_ne!(world.until_usable("shop"), leaked);
    assert!(!world.logs_in(&leaked));
}

#[test]
#[ignore = "slow"]
fn names_in_another_encoding_delay_no_revocation_and_no_end_of_a_grant() {
    for major in majors() {
        let world = World::builder(&format!("encodings-{major}")).major(major).start();
        world.restrict_public_schema();
        let mut owner = new_database();
        owner["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
        let guest = guest_of("shop");
        let mut leaked = world.tenant("shop", &owner);
        let reader = world.tenant("reports", &guest);

        world.sql(
            "postgres",
            "CREATE DATABASE legacy TEMPLATE template0 ENCODING 'LATIN1';
             CREATE DATABASE raw TEMPLATE template0 ENCODING 'SQL_ASCII'; CREATE ROLE monitoring",
        );
        world.sql(
            "legacy",
            r#"CREATE ROLE "josé" IN ROLE "shop-readers"; COMMENT ON ROLE "josé" IS 'café';
               CREATE DATABASE "café" OWNER "josé"; GRANT CONNECT ON DATABASE "café" TO monitoring"#,
        );

        // In SQL_ASCII, the server itself rejects a text that is invalid for the client.
        for database in ["postgres", "raw"] {
            let spec = json!({"spec": {"connectRole": "monitoring", "endpoint": {"database": database}}});
            world.lab.patch(INSTANCE, "main", &spec).unwrap();
            world.restart_controllers();

            world.annotate(TENANT, "shop", "revoke", database);
            wait_until("a new password", || world.secret("shop") != leaked);
            assert!(!world.logs_in(&leaked));
            world.lab.until_reason(INSTANCE, "main", "Ready");
            leaked = world.secret("shop");
        }

        world.patch_spec(TENANT, "shop", &json!({"grants": []}));
        wait_until("the access ends", || !world.logs_in(&reader));
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_new_password_names_the_prepared_transaction_that_blocks_it() {
        let world = World::builder("prepared-role")
            .settings("max_prepared_transactions = 4")
            .without_instance()
            .start();
        world.instance("main", &world.server);
        let leaked = world.tenant("shop", &new_database());
        let neighbour = world.tenant("blog", &new_database());
        // These two are older, and block nothing.
        world.sql_as(&neighbour, "BEGIN; ALTER ROLE blog PASSWORD 'mine'; PREPARE TRANSACTION 'neighbour'");
        world.sql_as(&leaked, "BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'order'");

        world.sql_as(&leaked, "BEGIN; ALTER ROLE shop PASSWORD 'mine'; PREPARE TRANSACTION 'it''s held'");
        world.annotate(TENANT, "shop", "revoke", "1");
        let message = world.until_message(TENANT, "shop", "ROLLBACK PREPARED");
        assert!(message.contains("s held"), "{message}");
        assert!(message.contains("the revocation is not done"), "{message}");
        world.follow_sql("shop", &message, "ROLLBACK PREPARED");
        world.until_revoked("shop", "1");
        assert!(!world.logs_in(&leaked));

        let database = world.database_of("shop");
        world.sql("postgres", "BEGIN; ALTER ROLE shop CONNECTION LIMIT 9; PREPARE TRANSACTION 'limit'");
        world.annotate(DATABASE, &database, "rotate", "1");
        let message = world.until_message(DATABASE, &database, "ROLLBACK PREPARED 'limit'");
        world.follow_sql("postgres", &message, "ROLLBACK PREPARED");
        world.until_answered(DATABASE, &database, "rotation", "1");
    }

    #[test]
    #[ignore = "slow"]
    fn a_pending_revocation_does_not_refer_the_team_to_a_database_status_without_a_cause() {
        let (world, wire) = World::builder("waiting-revocation").start_wired();
        world.tenant("shop", &new_database());
        world.lab.until_quiet();

        let _held = hold(&wire, "NOLOGIN", || world.annotate(TENANT, "shop", "revoke", "1"));

        let message = world.until_message(TENANT, "shop", "the revocation is not done");
        assert!(!message.contains("says why"), "{message}");
    }
}
