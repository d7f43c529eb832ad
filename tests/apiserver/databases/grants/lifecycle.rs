//! What becomes of a grant when its Tenants and Databases change, are deleted, or are restored.

use harness::environment::Command;
use harness::lab::{DATABASE, TENANT, message, uid};
use harness::world::backup::{back_up, restore};
use harness::world::restores::{delete_with_secret, lose_cluster};
use harness::world::{World, majors, on_each, server};
use harness::{Finished as _, eventually, program};
use serde_json::json;

use super::{
    READ, READER, WRITE, assert_locked_out, create_guest, groups, may_run, owner_and_reader, recheck,
    set_grants, until_admitted, until_ended, until_state,
};

/// Deletes a Tenant and re-opens its Database, whose name it returns.
fn reopen(world: &World, tenant: &str) -> String {
    let (database, former) = (world.database_of(tenant), uid(&world.lab.get(TENANT, tenant)));
    delete_with_secret(world, tenant);
    world.lab.until_reason(DATABASE, &database, "Released");
    eventually("it is re-opened", || world.lab.reopen(&database, &former).ok());
    database
}

fn hand_back(world: &World, tenant: &str, database: &str) {
    world.until_message(TENANT, tenant, "hand-back");
    world.until_message(DATABASE, database, "hand-back");
    world.annotate(DATABASE, database, "hand-back", "now");
}

#[test]
#[ignore = "slow"]
fn a_grant_follows_its_guest() {
    on_each("grant-guest", |world| {
        let lab = &world.lab;
        owner_and_reader(world);
        // The access survives revocations and rotations on both sides.
        for tenant in ["orders", "reports"] {
            world.annotate(TENANT, tenant, "revoke", "1");
            world.until_revoked(tenant, "1");
            world.switch_login(tenant, "1");
        }
        let twin = world.secret("reports");
        world.sql_as(&world.secret("orders"), "CREATE TABLE later ()");
        assert_eq!(twin["username"], "_reports");
        assert!(may_run(world, &twin, "TABLE later"));

        // Widening keeps the guest's session, and narrowing ends it.
        for (access, writes, sessions) in [("ReadWrite", true, "1"), ("ReadOnly", false, "0")] {
            let _session = world.open_session(&twin, "orders", READ);
            set_grants(world, &[("reports", access)]);
            until_admitted(world, "reports");
            assert_eq!((may_run(world, &twin, WRITE), &*world.session_count()), (writes, sessions));
        }

        let _session = world.open_session(&twin, "orders", READ);
        world.patch_spec(TENANT, "reports", &json!({"delivery": null}));
        until_ended(world, "reports", &twin);
        world.patch_spec(TENANT, "reports", &json!({"delivery": {"database": "orders"}}));
        until_admitted(world, "reports");

        // The access ends with the guest's Tenant, and returns with a hand-back.
        let database = world.database_of("reports");
        delete_with_secret(world, "reports");
        until_ended(world, "reports", &twin);
        create_guest(world, "reports");
        hand_back(world, "reports", &database);
        let former = until_admitted(world, "reports");

        // A re-opening locks the former team out, so the next guest need not wait.
        let spec = json!({"databaseRef": {"name": database}, "delivery": {"database": "orders"}});
        reopen(world, "reports");
        lab.until_reason(DATABASE, &database, "Available");
        lab.create(TENANT, "reports", &spec);
        assert!(!world.logs_in(&former));
        let former = until_admitted(world, "reports");

        // A guest that has inherited the former team's password waits until that is revoked.
        delete_with_secret(world, "reports");
        until_ended(world, "reports", &former);
        lab.until_reason(DATABASE, &database, "Released");
        set_grants(world, &[("heir", "ReadOnly")]);
        harness::world::restores::inherit(world, &database, "heir", &spec);
        until_state(world, "heir", "Waiting", "RevocationRequired");
        let advice = world.until_message(TENANT, "heir", "former team");
        assert_locked_out(world, &world.secret("heir"));
        lab.follow(&advice, "revoke");
        assert!(may_run(world, &until_admitted(world, "heir"), READ));
        assert!(!world.logs_in(&former));

        lab.until_gone(DATABASE, &world.drop_tenant("heir"));
        assert_eq!(world.databases_and_roles("reports"), (0, 0));
    });
}

#[test]
#[ignore = "slow"]
fn grants_end_before_a_database_is_handed_on_or_deleted_even_after_an_outage() {
    on_each("grant-owner", |world| {
        let (lab, (_, reader)) = (&world.lab, owner_and_reader(world));
        world.sql("postgres", "GRANT CONNECT ON DATABASE orders TO PUBLIC");
        world.server.stop().unwrap();
        set_grants(world, &[]);
        until_state(world, "reports", "Ending", "GrantPending");
        let database = reopen(world, "orders");
        world.server.restart().unwrap();
        recheck(world);
        let held = lab.until_reason(DATABASE, &database, "Provisioning");
        assert!(!may_run(world, &reader, READ));
        world.follow_sql("orders", &message(&held), "REVOKE CONNECT");
        lab.until_reason(DATABASE, &database, "Available");
        assert_locked_out(world, &reader);

        world.tenant("orders", &json!({"databaseRef": {"name": database}}));
        set_grants(world, &[READER]);
        until_admitted(world, "reports");
        world.server.stop().unwrap();
        // The ending must not need the owner's password.
        world.kubectl_on_credential("orders", "delete", &[]);
        delete_with_secret(world, "orders");
        lab.delete(DATABASE, &database);
        world.until_message(DATABASE, &database, "until the grants have ended");
        world.server.restart().unwrap();
        recheck(world);
        lab.until_gone(DATABASE, &database);
        assert_locked_out(world, &reader);
        assert_eq!(world.databases_and_roles("orders"), (1, 1));
    });
}

#[test]
#[ignore = "slow"]
fn restores_keep_the_declared_guests_and_end_the_others() {
    on_each("grant-restore", |world| {
        let (owner, reader) = owner_and_reader(world);
        world.sql_as(&owner, r#"CREATE TABLE cards (); REVOKE ALL ON cards FROM "orders-readers""#);
        let _session = world.open_session(&reader, "orders", READ);
        create_guest(world, "worker");
        set_grants(world, &[READER, ("worker", "ReadWrite")]);
        until_admitted(world, "worker");
        world.lab.until_quiet();
        let (backup, [orders, reports, worker]) =
            (back_up(world), ["orders", "reports", "worker"].map(|name| world.database_of(name)));
        lose_cluster(world);
        world.start();
        restore(world, &backup);
        // The owner's Database can do nothing yet, so a guest has to leave by itself.
        hand_back(world, "worker", &worker);
        world.lab.until_reason(TENANT, "worker", "Ready");
        world.lab.until_gone(DATABASE, &world.drop_tenant("worker"));
        assert_eq!(world.databases_and_roles("worker"), (0, 0));
        hand_back(world, "orders", &orders);
        until_state(world, "reports", "Waiting", "AwaitingHandBack");
        hand_back(world, "reports", &reports);
        until_admitted(world, "reports");
        assert_eq!(world.session_count(), "1");
        assert!(may_run(world, &reader, READ));
        assert!(!may_run(world, &reader, "TABLE cards"));

        set_grants(world, &[]);
        until_ended(world, "reports", &reader);
        // A backup of the server has the guest, and a member that no grant has ever named.
        let restored = format!(
            r#"SET ROLE {}; CREATE ROLE analyst LOGIN PASSWORD 'secret'; GRANT "orders-readers" TO reports, analyst;
               SET ROLE orders; GRANT CONNECT ON DATABASE orders TO reports, analyst"#,
            world.server.administrator
        );
        world.sql("postgres", &restored);
        recheck(world);
        world.until_message(TENANT, "orders", r#"("analyst")"#);
        assert_locked_out(world, &reader);
        assert!(may_run(world, &json!({"username": "analyst", "password": "secret"}), READ));

        set_grants(world, &[READER]);
        until_admitted(world, "reports");
        let _session = world.open_session(&reader, "orders", READ);
        world.sql("postgres", r#"CREATE TABLE copied (); GRANT SELECT ON copied TO "orders-readers""#);
        // The drop ends this access too, so it must not wait for it.
        world.sql("postgres", "GRANT CONNECT ON DATABASE orders TO PUBLIC");
        let uid = uid(&world.lab.get(DATABASE, &orders));
        world.lab.until_gone(DATABASE, &world.drop_tenant("orders"));
        assert_eq!(world.databases_and_roles("orders"), (0, 0));
        assert_eq!(groups(world), format!("covenant-drop-{uid}-readers"));
    });
}

#[test]
#[ignore = "slow"]
fn a_guests_prepared_transaction_blocks_the_owners_drop() {
    for major in majors() {
        let settings = "max_prepared_transactions = 1";
        let world = &World::builder(&format!("grant-prepared-{major}"))
            .major(major)
            .settings(settings)
            .without_instance()
            .start();
        world.instance("main", &world.server);
        let (_, reader) = owner_and_reader(world);
        world.sql_as(&reader, &format!("BEGIN; {READ}; PREPARE TRANSACTION 'report'"));

        let database = world.drop_tenant("orders");
        let advice = world.until_message(DATABASE, &database, "ROLLBACK PREPARED 'report'");
        assert_locked_out(world, &reader);
        world.follow_sql("orders", &advice, "ROLLBACK");
        world.lab.until_gone(DATABASE, &database);
        assert_eq!((world.databases_and_roles("orders"), &*groups(world)), ((0, 0), ""));
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_readers_dump_is_restored_on_another_server_without_its_privileges() {
        for major in majors() {
            let world = &World::builder(&format!("grant-dump-{major}")).major(major).start();
            let ((owner, reader), other) = (owner_and_reader(world), server(major));
            world.sql_as(&owner, WRITE);
            let restore = |options: &[&str]| {
                let mut pg_dump = Command::new(world.server.programs().join("pg_dump"));
                pg_dump.args([
                    "-h127.0.0.1",
                    &format!("-p{}", world.server.port),
                    "-Ureports",
                    "-dorders",
                    "--no-owner",
                ]);
                let dump = program::run(
                    pg_dump.args(options).env("PGPASSWORD", reader["password"].as_str().unwrap()),
                    "",
                );
                assert_eq!(dump.code, 0, "{}", dump.err);
                other.psql("postgres", &format!("BEGIN;\n{}COMMIT", dump.out))
            };

            let errors = restore(&[]).stderr;
            assert!(errors.contains("42704"), "{errors}");
            assert!(errors.contains("orders-readers"), "{errors}");
            restore(&["--no-privileges"]).success();
            assert_eq!(other.psql("postgres", READ).success().trim(), "1");
        }
    }
}
