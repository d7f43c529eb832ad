//! Tables that the owner keeps from its guests. Covenant never grants them again.

use harness::world::{World, on_each};
use harness::{advice, wait_until};

use super::{
    READ, READER, WRITE, blocks, create_guest, create_owner, may_run, owner_and_reader, recheck, set_grants,
    until_admitted, until_entry,
};
use crate::databases::connect::Team;

const GROUPS: &str = r#""orders-readers", "orders-writers""#;

#[track_caller]
fn until_entry_says(world: &World, part: &str) -> String {
    until_entry(world, "reports", part, |entry| {
        entry["message"].as_str().is_some_and(|text| text.contains(part))
    })
}

#[test]
fn a_table_is_withheld_before_the_first_guest_consents() {
    on_each("withheld-early", |world| {
        let owner = create_owner(world);
        world.sql_as(&owner, "CREATE TABLE tokens ()");
        // The owner cannot use this schema either, so its view must not take the table's place in the note.
        world.sql("orders", "CREATE SCHEMA metric_helpers; CREATE VIEW metric_helpers.bloat AS SELECT 1");
        set_grants(world, &[READER]);
        until_entry_says(world, "are prepared");
        world.sql_as(&owner, &format!("REVOKE ALL ON tokens FROM {GROUPS}"));
        create_guest(world, "reports");
        let reader = until_admitted(world, "reports");
        assert!(may_run(world, &reader, READ));
        assert!(!may_run(world, &reader, "TABLE tokens"));
        until_entry_says(world, "tokens");
    });
}

#[test]
#[ignore = "slow"]
fn the_manuals_recipe_withholds_rows_from_a_view_the_next_partition_and_a_dump() {
    // A view has `security_invoker` since PostgreSQL 15.
    let world = &World::builder("withheld-recipe").major(18).start();
    let [withhold, next_partition] = blocks("Withhold a table");
    let [load] = blocks("Load a dump");
    let owner = create_owner(world);
    world.sql_as(
        &owner,
        "CREATE TABLE tokens (year int) PARTITION BY LIST (year);
         CREATE TABLE tokens_2026 PARTITION OF tokens FOR VALUES IN (2026);
         CREATE VIEW active_tokens AS TABLE tokens",
    );
    set_grants(world, &[READER]);
    until_entry_says(world, "are prepared");

    world.sql_as(&owner, withhold);
    create_guest(world, "reports");
    let reader = until_admitted(world, "reports");
    world.sql_as(&owner, next_partition);
    world.sql_as(&owner, "INSERT INTO private.tokens VALUES (2026), (2027)");

    let assert_withheld = || {
        let relations = "SELECT oid::regclass FROM pg_class WHERE relname ~ 'tokens'";
        for relation in world.sql("orders", relations).lines() {
            assert_eq!(
                world.psql_as(&reader, "orders", &format!("TABLE {relation}")).stdout,
                "",
                "{relation}"
            );
        }
        assert!(may_run(world, &reader, READ));
        assert_eq!(world.sql_as(&owner, "SELECT count(*) FROM active_tokens"), "2");
    };
    assert_withheld();
    Team::new(world).output(&load.replace("orders-pr-42", "orders"));
    assert_withheld();

    // The load has opened the schema, which the manual closes again.
    world.sql_as(&owner, withhold.lines().find(|line| line.starts_with("REVOKE")).unwrap());
    world.sql_as(&owner, "CREATE TABLE private.tokens_2028 PARTITION OF private.tokens FOR VALUES IN (2028)");
    assert!(!may_run(world, &reader, "TABLE private.tokens_2028"));
}

#[test]
#[ignore = "slow"]
fn withheld_and_new_tables_stay_withheld_until_the_note_is_followed() {
    on_each("withheld", |world| {
        let (owner, reader) = owner_and_reader(world);
        // This leaves the groups nothing but the schema and one table.
        world.sql_as(&owner, "CREATE TABLE shared ()");
        world.sql_as(&owner, &format!("REVOKE ALL ON items, items_id_seq FROM {GROUPS}"));
        for kind in ["TABLES", "SEQUENCES", "SCHEMAS"] {
            world.sql_as(&owner, &format!("ALTER DEFAULT PRIVILEGES REVOKE ALL ON {kind} FROM {GROUPS}"));
        }
        world.sql_as(&owner, "CREATE TABLE newer ()");
        recheck(world);
        let note = until_entry_says(world, "cannot use future schemas or sequences or tables");
        assert!(!may_run(world, &reader, READ));
        assert!(!may_run(world, &reader, "TABLE newer"));
        // That statement would not make Covenant share again, and would cut the guests off from `shared`.
        assert!(!note.contains("REVOKE ALL ON SCHEMA"), "{note}");

        world.sql_as(&owner, advice::sql(&note, "ALTER DEFAULT PRIVILEGES"));
        world.sql_as(&owner, "CREATE SCHEMA later; CREATE TABLE later.items (id serial)");
        assert!(may_run(world, &reader, "SELECT FROM later.items, later.items_id_seq"));
        recheck(world);
        until_entry(world, "reports", "one note is left", |entry| {
            !entry["message"].to_string().contains("cannot use future")
        });
        assert!(!may_run(world, &reader, READ));
        assert!(!may_run(world, &reader, "TABLE newer"));
    });
}

#[test]
#[ignore = "slow"]
fn one_step_shares_everything_again_after_drop_owned() {
    on_each("drop-owned", |world| {
        let owner = create_owner(world);
        create_guest(world, "reports");
        create_guest(world, "worker");
        set_grants(world, &[READER, ("worker", "ReadWrite")]);
        let [reader, writer] = ["reports", "worker"].map(|name| until_admitted(world, name));
        world.sql_as(&owner, "DROP OWNED BY CURRENT_USER");
        let tables = ["a", "b", "c", "d", "e"];
        for table in tables {
            world.sql_as(&owner, &format!("CREATE TABLE {table} (id serial PRIMARY KEY)"));
        }
        recheck(world);
        let note = until_entry_says(world, "REVOKE ALL ON SCHEMA");
        assert!(note.split_once("REVOKE").unwrap().0.contains("withheld"), "{note}");
        assert!(!may_run(world, &reader, "TABLE a"));

        world.sql_as(&owner, advice::sql(&note, "REVOKE ALL ON SCHEMA"));
        recheck(world);

        until_entry(world, "reports", "no note is left", |entry| {
            entry["state"] == "Active" && entry["message"].as_str().unwrap_or_default().is_empty()
        });
        world.sql_as(&owner, "CREATE TABLE later (id serial)");
        for table in tables.into_iter().chain(["later"]) {
            let insert = format!("INSERT INTO {table} DEFAULT VALUES");
            assert!(may_run(world, &reader, &format!("TABLE {table}")), "{table}");
            assert!(may_run(world, &writer, &insert), "{table}");
            assert!(!may_run(world, &reader, &insert), "{table}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_transferred_table_is_shared_only_by_the_statement_in_its_note() {
    on_each("withheld-transferred", |world| {
        let (owner, guest) = owner_and_reader(world);
        set_grants(world, &[("reports", "ReadWrite")]);
        until_admitted(world, "reports");
        world.sql_as(&owner, &format!("CREATE TABLE tokens (); REVOKE ALL ON tokens FROM {GROUPS}"));

        // pg_upgrade does not restore an ACL that equals the default, so the withheld table then looks like a transferred one.
        world.sql(
            "orders",
            "UPDATE pg_class SET relacl = NULL WHERE relname = 'tokens';
             CREATE SCHEMA loaded; CREATE TABLE loaded.items (id serial);
             ALTER SCHEMA loaded OWNER TO orders; ALTER TABLE loaded.items OWNER TO orders",
        );

        let insert = "INSERT INTO loaded.items DEFAULT VALUES";
        for name in [r#""loaded"."items""#, r#""loaded"."items_id_seq""#] {
            recheck(world);
            let note = until_entry_says(world, name);
            assert!(!may_run(world, &guest, insert));
            world.sql_as(&owner, advice::sql(&note, name));
        }

        recheck(world);
        until_entry_says(world, "tokens");
        assert!(may_run(world, &guest, insert));
        assert!(!may_run(world, &guest, "TABLE tokens"));
    });
}

#[test]
#[ignore = "slow"]
fn repairing_the_groups_shares_no_withheld_table() {
    on_each("withheld-groups", |world| {
        let (owner, reader) = owner_and_reader(world);
        world.sql_as(&owner, &format!("CREATE TABLE tokens (); REVOKE ALL ON tokens FROM {GROUPS}"));
        let until_prepared = || {
            let prepared = "SELECT count(*) FROM pg_shdescription WHERE description LIKE '% prepared'";
            wait_until("both are marked", || world.sql("postgres", prepared) == "2");
            until_entry_says(world, "tokens");
            assert!(may_run(world, &reader, READ));
            assert!(!may_run(world, &reader, "TABLE tokens"));
        };
        world.sql("orders", r#"DROP OWNED BY "orders-writers"; DROP ROLE "orders-writers""#);
        recheck(world);
        until_prepared();

        world.sql(
            "postgres",
            r#"COMMENT ON ROLE "orders-readers" IS NULL; COMMENT ON ROLE "orders-writers" IS NULL"#,
        );
        recheck(world);
        world.follow_sql("postgres", &until_entry_says(world, "COMMENT ON ROLE"), "COMMENT ON ROLE");
        recheck(world);
        until_prepared();

        // The new group of writers has nothing, and the note says so.
        set_grants(world, &[("reports", "ReadWrite")]);
        until_entry_says(world, r#"TO "orders-writers""#);
        assert!(!may_run(world, &reader, WRITE));
    });
}
