//! Tests databases with tables that belong to a role other than the database's owner. The Tenant stays Ready, and its status
//! message gives the SQL that transfers the tables to the owner.

use harness::lab::{TENANT, message};
use harness::statements::shadow_catalog;
use harness::world::fixtures::import;
use harness::world::on_each;
use harness::world::team::rotating_database;
use serde_json::json;

#[test]
#[ignore = "slow"]
fn tables_of_other_roles_are_reported_with_sql_to_transfer_them() {
    on_each("foreign-tables", |world| {
        let follow_note = |tenant: &str, database: &str, count: &str, statement: &str| {
            let secret = world.secret(tenant);
            assert!(!world.psql_as(&secret, database, "TABLE orders").is_success());
            let note = world.until_message(TENANT, tenant, count);
            world.follow_sql(database, &note, statement);
            world.sql_as(&secret, "INSERT INTO orders DEFAULT VALUES");
            world.restart_controllers();
            world.lab.until(TENANT, tenant, "without the note", |tenant| !message(tenant).contains("in all"));
        };

        import(world);
        world.sql(
            "old",
            r#"CREATE ROLE "a""; --"; CREATE EXTENSION pg_stat_statements; CREATE TABLE orders (id serial);
               CREATE SCHEMA "x y"; CREATE VIEW "x y".v AS SELECT 1; ALTER VIEW "x y".v OWNER TO "a""; --";
               CREATE TABLE own (); ALTER TABLE own OWNER TO old"#,
        );
        world.sql("old", &shadow_catalog("old"));
        world.tenant("old", &json!({"databaseRef": {"name": "old"}}));
        world.restart_controllers();
        follow_note("old", "old", "owned by \"postgres\" and 1 more (3 in all)", "ALTER TABLE");

        world.tenant("shop", &rotating_database());
        world.annotate(TENANT, "shop", "rotate", "1");
        world.sql_as(&world.until_rotated("shop", "1"), "SET ROLE NONE; CREATE TABLE orders ()");
        world.switch_login("shop", "2");
        follow_note("shop", "shop", "owned by \"_shop\" (1 in all)", "REASSIGN OWNED");
    });
}
