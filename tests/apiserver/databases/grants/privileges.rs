//! What guests can do, and what becomes of that when the owner changes its database.

use harness::environment::Command;
use harness::world::{World, on_each};
use harness::{program, wait_until};

use super::{
    READ, READER, WRITE, create_guest, create_owner, may_run, recheck, set_grants, until_admitted,
    until_entry, until_state,
};

const ODD: &str = "\"a\"\"; DROP TABLE items; --\".\"Größe.$$'\n%I\"";

fn end_sessions(world: &World) {
    world.sql(
        "postgres",
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'session-%'",
    );
}

#[test]
#[ignore = "slow"]
fn guests_get_the_owners_objects_whatever_their_names_and_keep_them() {
    on_each("grant-tables", |world| {
        let owner = create_owner(world);
        let objects = format!(
            r#"CREATE SCHEMA "a""; DROP TABLE items; --"; CREATE TABLE {ODD} (id serial);
               CREATE TABLE parts (id int) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF parts DEFAULT;
               CREATE VIEW recent AS TABLE items; CREATE MATERIALIZED VIEW totals AS TABLE items;
               CREATE TABLE ledger (); REVOKE ALL ON ledger FROM orders; GRANT SELECT, INSERT ON ledger TO orders"#
        );
        world.sql_as(&owner, &objects);
        world.sql("orders", "CREATE TABLE strangers ()");
        // The grant must wait for these two transactions, and name each in turn.
        let _migration = world.open_session(&owner, "orders", "BEGIN; CREATE TABLE uncommitted ()");
        let _vacuum =
            world.open_session(&owner, "orders", "BEGIN; LOCK items IN SHARE UPDATE EXCLUSIVE MODE");
        create_guest(world, "reports");
        create_guest(world, "worker");
        set_grants(world, &[READER, ("worker", "ReadWrite")]);
        assert!(until_state(world, "reports", "Waiting", "Preparing").contains("(PID "));
        world.sql("postgres", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'orders' AND backend_xid IS NOT NULL");
        until_entry(world, "reports", "it names the busy table", |entry| {
            entry["message"].to_string().contains("items")
        });
        end_sessions(world);
        let [reader, writer] = ["reports", "worker"].map(|name| until_admitted(world, name));
        assert!(until_state(world, "reports", "Active", "Granted").contains(r#""public"."strangers""#));

        world.sql_as(&owner, "CREATE SCHEMA later; CREATE TABLE later.items (id serial)");
        world.sql_as(
            &reader,
            &format!("SELECT FROM {ODD}, parts, part, recent, totals, ledger, items_id_seq, later.items"),
        );
        for statement in [
            WRITE,
            &format!("INSERT INTO {ODD} DEFAULT VALUES"),
            "INSERT INTO later.items DEFAULT VALUES",
            "CREATE TEMPORARY TABLE t ()",
        ] {
            assert!(may_run(world, &writer, statement), "{statement}");
            assert!(!may_run(world, &reader, statement), "{statement}");
        }
        for statement in
            ["TRUNCATE items", "ALTER TABLE items ADD x int", "CREATE TABLE t ()", "SET ROLE orders"]
        {
            assert!(!may_run(world, &writer, statement), "{statement}");
        }

        world.sql("orders", "DROP TABLE strangers; GRANT INSERT ON items TO reports");
        recheck(world);
        until_entry(world, "reports", "a note", |entry| {
            entry["message"].to_string().contains("outside this grant")
        });

        world.sql_as(&owner, "DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TABLE items ()");
        assert!(may_run(world, &reader, READ));
        // The guests' access must survive a restored dump, DROP OWNED, and a database that is created again.
        for options in ["", "--no-privileges"] {
            let script =
                format!("dump=$(pg_dump --clean {options}) && psql -X -1 -v ON_ERROR_STOP=1 <<<\"$dump\"");
            let mut bash = Command::new("/bin/bash");
            bash.args(["-c", &script]).env("PATH", world.server.programs());
            bash.envs([
                ("PGHOST", "127.0.0.1"),
                ("PGUSER", "orders"),
                ("PGPASSWORD", owner["password"].as_str().unwrap()),
            ]);
            let result = program::run(bash.env("PGPORT", world.server.port.to_string()), "");
            assert_eq!(result.code, 0, "{options}: {}", result.err);
            assert!(may_run(world, &reader, READ), "{options}: {}", result.err);
        }

        world.kill();
        world.sql_as(
            &owner,
            "DROP OWNED BY orders; CREATE SCHEMA IF NOT EXISTS public; CREATE TABLE items ()",
        );
        assert!(!may_run(world, &reader, READ));
        world.start();
        wait_until("prepared again", || may_run(world, &reader, READ));

        world.kill();
        world.sql("postgres", "DROP DATABASE orders WITH (FORCE)");
        world.sql("postgres", "CREATE DATABASE orders OWNER orders");
        world.sql_as(&owner, "CREATE TABLE items ()");
        world.start();
        wait_until("admitted again", || may_run(world, &writer, WRITE));
    });
}

#[test]
#[ignore = "slow"]
fn a_writer_cannot_alter_a_table_with_its_second_login() {
    on_each("grant-alter", |world| {
        let owner = create_owner(world);
        create_guest(world, "worker");
        set_grants(world, &[("worker", "ReadWrite")]);
        let first = until_admitted(world, "worker");
        let writer = world.switch_login("worker", "1");
        assert_ne!(writer["username"], first["username"]);
        world.sql_as(&owner, "CREATE TABLE later (id serial)");

        for table in ["items", "later"] {
            assert!(may_run(world, &writer, &format!("INSERT INTO {table} DEFAULT VALUES")), "{table}");
            let alter = format!("ALTER TABLE {table} ADD price int");
            assert!(!may_run(world, &writer, &alter), "{table}");
            assert!(may_run(world, &owner, &alter), "{table}");
        }
    });
}
