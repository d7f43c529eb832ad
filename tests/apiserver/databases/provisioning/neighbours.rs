//! Tests that one team's activity on a shared server does not harm other teams, and that the status names whatever blocks a
//! drop.

use harness::environment::Command;
use harness::lab::{DATABASE, INSTANCE, TENANT, ready_reason};
use harness::wait_until;
use harness::world::fixtures::import;
use harness::world::{World, new_database, on_each};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn open_transactions_hold_up_only_their_own_rotation_and_no_drop() {
    on_each("locks", |world| {
        let teams = ["one", "two"].map(|team| {
            let secret = world.tenant(team, &new_database());
            world.sql_as(&secret, &format!("ALTER DATABASE {team} IS_TEMPLATE true"));
            let held = format!(
                "BEGIN; ALTER ROLE {team} PASSWORD 'mine'; ALTER DATABASE {team} CONNECTION LIMIT 50"
            );
            let session = world.open_session(&secret, "postgres", &held);
            world.annotate(DATABASE, &world.database_of(team), "rotate", "1");
            (team, secret, session)
        });

        for (team, secret, _) in &teams {
            world.until_message(DATABASE, &world.database_of(team), "an open or prepared transaction");
            assert_eq!(ready_reason(&world.lab.get(TENANT, team)), "Ready");
            assert!(world.logs_in(secret));
        }
        assert!(world.logs_in(&world.tenant("shop", &new_database())));

        for (team, ..) in &teams {
            world.lab.until_gone(DATABASE, &world.drop_tenant(team));
            assert_eq!(world.databases_and_roles(team), (0, 0));
        }
    });
}

#[test]
#[ignore = "slow"]
fn an_import_that_is_open_to_all_roles_has_a_note() {
    let world = World::new("public");
    import(&world);
    let message = world.until_message(DATABASE, "old", "Every role of the server may connect");
    world.follow_sql("postgres", &message, "REVOKE");
    // This edit only triggers a check.
    world.lab.set_reclaim_policy("old", "Retain");
    world.lab.until(DATABASE, "old", "without the note", |database| {
        !database["status"].to_string().contains("REVOKE")
    });
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_instance_names_what_keeps_template1_from_being_copied() {
        let world = World::builder("template").inspected_often().start();
        let first = world.tenant("first", &new_database());
        let session = world.open_session(&first, "template1", "SELECT 1");
        let note = world.until_message(INSTANCE, "main", "template1 has sessions, now from \"first\"");
        world.lab.create(TENANT, "shop", &new_database());
        world.until_message(TENANT, "shop", "There is 1 other session using the database");
        drop(session);
        world.follow_sql("postgres", &note, "REVOKE");
        assert!(
            !world.logs_in(
                &json!({"username": "first", "password": first["password"], "database": "template1"})
            )
        );
        world.lab.until_reason(TENANT, "shop", "Ready");
    }

    #[test]
    #[ignore = "slow"]
    fn a_blocked_drop_names_the_prepared_transaction_or_the_slot() {
        let settings = "wal_level = logical\nmax_prepared_transactions = 5";
        let world = World::builder("blocked-drop").settings(settings).without_instance().start();
        world.instance("main", &world.server);
        world.tenant("cdc", &new_database());
        world.sql(
            "cdc",
            "SELECT pg_create_logical_replication_slot('reader', 'pgoutput'); CREATE PUBLICATION everything",
        );
        let mut reader = Command::new(world.server.programs().join("pg_recvlogical"));
        reader.args([
            "-h127.0.0.1",
            &format!("-p{}", world.server.port),
            "-Upostgres",
            "-dcdc",
            "-Sreader",
            "--start",
        ]);
        reader.args(["--no-loop", "-f-", "-oproto_version=1", "-opublication_names=everything"]);
        // The changes that it prints are binary, and would end up in the log of the test run.
        reader.stdout(std::process::Stdio::null());
        let mut reader = reader.env("PGPASSWORD", &world.server.superuser_password).spawn().unwrap();
        wait_until("the slot is read", || {
            world.sql("postgres", "SELECT active FROM pg_replication_slots") == "t"
        });
        let database = world.drop_tenant("cdc");
        world.until_message(DATABASE, &database, "stop the consumer of the replication slot 'reader'");
        reader.kill().unwrap();
        reader.wait().unwrap();
        world.lab.until_gone(DATABASE, &database);

        world.sql_as(
            &world.tenant("xa", &new_database()),
            "BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'it''s left'",
        );
        let (database, rollback) = (world.drop_tenant("xa"), "ROLLBACK PREPARED 'it''s left'");
        world.until_message(DATABASE, &database, rollback);
        world.sql("xa", rollback);
        world.lab.until_gone(DATABASE, &database);
    }
}
