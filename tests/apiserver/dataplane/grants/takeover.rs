//! Runs the manual's recipe for taking over a database that another tool has created.

use serde_json::json;

use super::{READ, READER, WRITE, grant, guest, until_admitted};
use crate::binding::lab::{DATABASE, INSTANCE, TENANT};
use crate::dataplane::recipes::blocks;
use crate::dataplane::world::{World, majors, on_each, server};
use crate::support::Finished as _;

/// Runs the page's commands in one shell. `options` are added to those of `psql`.
fn follow_page(world: &World, options: &str) {
    let [manifest, create] = blocks("2. Create the Tenant");
    let [sql, mark] = blocks("3. Mark the role");
    let [replace] = blocks("4. Replace the password");
    let server = &world.server;
    server.write("orders.yaml", manifest).unwrap();
    server.write("takeover.sql", sql).unwrap();
    let setup = format!(
        r#"set -e; cd '{}'; PATH='{}':$PATH
           export PGHOST=127.0.0.1 PGPORT={} PGUSER=postgres PGPASSWORD='{}'
           kubectl() {{ "$KUBECTL" -n {} "$@"; }}"#,
        server.data().display(),
        server.programs().display(),
        server.port,
        server.superuser_password,
        world.lab.namespace
    );
    let mark = mark.replace("platform_admin", &format!("{} {options}", server.administrator));
    world.lab.run_command(&[&setup, create, &mark, replace].join("\n"));
}

fn take_over(world: &World, database: &str, options: &str) {
    let login = |user: &str| json!({"username": user, "password": "old", "database": "orders"});
    world.lab.patch(INSTANCE, "main", &json!({"spec": {"defaults": {"reclaimPolicy": "Delete"}}})).unwrap();
    world.sql(
        "postgres",
        "CREATE ROLE orders LOGIN PASSWORD 'old'; CREATE ROLE bystander LOGIN PASSWORD 'old'",
    );
    world.sql("postgres", database);
    world.sql("orders", blocks::<2>("Grant access")[1]);
    world.sql_as(&login("orders"), &format!("CREATE TABLE items (id serial); {WRITE}"));
    assert!(world.logs_in(&login("bystander")));

    follow_page(world, options);
    assert!(!world.logs_in(&login("orders")) && !world.logs_in(&login("bystander")));
    assert_eq!(world.lab.get(DATABASE, &world.database_of("orders"))["spec"]["reclaimPolicy"], "Retain");
    assert_eq!(world.sql_as(&world.secret("orders"), "SELECT current_user, count(*) FROM items"), "orders|1");

    world.lab.patch(TENANT, "orders", &json!({"spec": {"rotation": {"minOverlap": "0s"}}})).unwrap();
    world.ask(TENANT, "orders", "rotate", "1");
    world.sql_as(&world.until_rotated("orders", "1"), &format!("ALTER TABLE items ADD note text; {WRITE}"));
    guest(world, "reports");
    grant(world, &[READER]);
    assert_eq!(world.sql_as(&until_admitted(world, "reports"), READ), "2");
}

#[test]
#[ignore = "slow"]
fn a_database_keeps_its_rows_and_gets_rotation_and_grants() {
    on_each("takeover", |world| take_over(world, "CREATE DATABASE orders OWNER orders", ""));
}

#[test]
#[ignore = "slow"]
fn the_objects_of_a_group_are_reassigned() {
    let database = "CREATE ROLE owners ROLE orders; ALTER ROLE orders SET role = owners; CREATE DATABASE orders OWNER owners";
    on_each("takeover-group", |world| take_over(world, database, "-v group=owners"));
}

#[test]
#[ignore = "slow"]
fn the_script_refuses_a_role_that_reaches_beyond_its_database() {
    let [script, _] = blocks("3. Mark the role");
    let server = server(majors()[0]);
    let sql = |statements: &str| server.psql("postgres", statements).success();
    sql("CREATE ROLE orders LOGIN; CREATE DATABASE orders OWNER orders; CREATE ROLE idle;
         CREATE ROLE owners; CREATE DATABASE other OWNER owners");
    let state = "TABLE pg_auth_members; TABLE pg_shdescription; SELECT datname, datdba FROM pg_database";
    for (change, variable, error) in [
        ("", "role administrator", "is the admin role"),
        ("", "role idle", "must own this database (orders)"),
        ("", "role 'a; b'", "does not exist"),
        ("", "uid ''", "uuid"),
        ("", "group owners", "and no other"),
        ("COMMENT ON ROLE orders IS 'covenant:1'", "role orders", "another PostgreSQLDatabase"),
        ("ALTER DATABASE other OWNER TO orders", "role orders", "and no other"),
        ("ALTER ROLE orders SUPERUSER", "role orders", "has SUPERUSER"),
        ("ALTER ROLE orders NOSUPERUSER REPLICATION", "role orders", "has SUPERUSER"),
        ("ALTER ROLE orders NOREPLICATION BYPASSRLS", "role orders", "has SUPERUSER"),
        ("ALTER ROLE orders NOBYPASSRLS; GRANT postgres TO orders", "role orders", "has SUPERUSER"),
        ("REVOKE postgres FROM orders; ALTER ROLE orders CREATEROLE", "role orders", "has CREATEROLE"),
        ("ALTER ROLE orders NOCREATEROLE; GRANT pg_read_all_data TO orders", "role orders", "in a pg_* role"),
    ] {
        sql(change);
        let before = sql(state);
        let variables =
            ["role orders", "admin administrator", "uid 00000000-0000-4000-8000-000000000000", variable];
        let result = server.psql("orders", &format!("\\set {}\n{script}", variables.join("\n\\set ")));
        assert!(
            !result.is_success() && result.stderr.contains(error),
            "{change} {variable}: {}",
            result.stderr
        );
        assert_eq!(sql(state), before);
    }
}
