//! What a role can reach beyond its database holds a re-opening, and refuses a new import.

use harness::lab::{DATABASE, GROUP, TENANT, message, uid};
use harness::world::evidence::messages;
use harness::world::restores::claim;
use harness::world::team::rotating_database;
use harness::world::{World, guest_of, majors, new_database};
use serde_json::{Value, json};

const HELD: &str = "FormerAccessRemains";

/// Creates the database `name` with an owner of that name, who has the `options` of CREATE ROLE. Returns the spec of its import.
pub(super) fn existing_database(world: &World, name: &str, options: &str) -> Value {
    world.sql("postgres", &format!("CREATE ROLE {name} LOGIN PASSWORD 'long ago' {options}"));
    world.sql("postgres", &format!("CREATE DATABASE {name} OWNER {name}"));
    world.store_credential(name, &json!({"username": name, "password": "long ago"}));
    json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": name}})
}

pub(super) fn import(world: &World, name: &str, options: &str) {
    world.lab.create(DATABASE, name, &existing_database(world, name, options));
}

#[track_caller]
pub(super) fn assert_import_is_refused(world: &World, name: &str, options: &str, cause: &str) {
    import(world, name, options);
    let refusal = message(&world.lab.until_reason(DATABASE, name, "ImportRefused"));
    assert!(refusal.contains(cause), "{refusal}");
}

/// Has the Database checked now, instead of within a minute.
pub(super) fn check_again(world: &World, database: &str) {
    // Any change of this annotation causes a check. A value that is no OID confirms nothing.
    let version = &world.lab.get(DATABASE, database)["metadata"]["resourceVersion"];
    world.annotate(DATABASE, database, "confirm-database", &format!("none-{version}"));
}

#[test]
#[ignore = "slow"]
fn a_reopening_is_held_while_its_roles_have_rights_in_another_database() {
    let world = &World::new("reach-hold");
    let lab = &world.lab;
    let payroll = world.tenant("payroll", &new_database());
    world.tenant("shop", &rotating_database());
    world.switch_login("shop", "1");
    world.sql_as(&payroll, "CREATE TABLE wages (); GRANT SELECT ON wages TO shop");
    let database = world.release("shop");
    lab.create(TENANT, "next", &claim(&database));

    // This confirmation is about the former team, because nothing has named those rights yet.
    let target = format!("pgdb/{database}");
    let result = world.run_covenant(&["reopen", &target, "--access-checked", "--yes"]);

    result.assert_code(1).assert_stderr_has("payroll");
    world.run_covenant(&["reopen", &target, "--dry-run"]).assert_code(1).assert_stderr_has("payroll");
    let hold = message(&lab.until_reason(DATABASE, &database, HELD));
    assert!(hold.contains(r#""shop" (rights in database "payroll")"#), "{hold}");
    for (statements, cause) in [
        (
            "GRANT SELECT ON wages TO _shop; REVOKE ALL ON wages FROM shop",
            r#"as "_shop" (rights in database "payroll")"#,
        ),
        (
            "CREATE DATABASE second OWNER shop;\nDROP TABLE wages",
            r#"as "shop" (rights in database "second")"#,
        ),
        (
            "GRANT pg_read_all_data, pg_monitor TO shop; ALTER DATABASE second OWNER TO postgres",
            r#"as "pg_read_all_data" (predefined role), so"#,
        ),
    ] {
        world.sql("payroll", statements);
        check_again(world, &database);
        world.until_message(DATABASE, &database, cause);
        let waiting = messages(&lab.until_reason(TENANT, "next", "NotAvailable"));
        assert!(!waiting.contains("payroll"), "{waiting}");
    }

    world.sql("postgres", "REVOKE pg_read_all_data FROM shop");
    check_again(world, &database);
    lab.until_reason(TENANT, "next", "Ready");

    // During the hold, the confirmation accepts them.
    world.sql("postgres", "GRANT pg_read_all_data TO shop");
    world.release("next");
    lab.start_command(&format!("covenant reopen {target}"));
    lab.follow(&message(&lab.until_reason(DATABASE, &database, HELD)), "covenant reopen");
    lab.until_reason(DATABASE, &database, "Available");
}

#[test]
#[ignore = "slow"]
fn a_new_import_is_refused_if_its_owner_reaches_other_teams() {
    for major in majors() {
        let world = &World::builder(&format!("import-reach-{major}")).major(major).start();
        let lab = &world.lab;
        import(world, "shop", "IN ROLE pg_monitor");
        world.sql("postgres", "CREATE ROLE staff NOINHERIT IN ROLE shop; CREATE ROLE root SUPERUSER");

        for (name, options, cause) in [
            ("neighbour", "IN ROLE staff", r#"as "shop" (rights in database "shop")"#),
            ("deputy", "IN ROLE administrator", "as the admin role"),
            ("heir", "IN ROLE root", r#"as "root" (SUPERUSER)"#),
            ("reader", "IN ROLE pg_read_all_data", r#"as "pg_read_all_data""#),
        ] {
            assert_import_is_refused(world, name, options, cause);
        }
        lab.until_reason(DATABASE, "shop", "Available");
        import(world, "creator", "CREATEROLE");
        lab.until_reason(DATABASE, "creator", if major < 16 { "ImportRefused" } else { "Available" });
        lab.create(TENANT, "next", &claim("neighbour"));
        let waiting = message(&lab.until_reason(TENANT, "next", "NotAvailable"));
        assert!(!waiting.contains("shop"), "{waiting}");

        // A second database of the owner itself is its team's.
        world.sql("postgres", "CREATE DATABASE second OWNER neighbour;\nREVOKE staff FROM neighbour");
        world.restart_controllers();
        lab.until_reason(TENANT, "next", "Ready");
        world.until_message(DATABASE, "neighbour", r#"as "neighbour" (rights in database "second")"#);

        world.sql("postgres", "REVOKE EXECUTE ON FUNCTION aclexplode FROM PUBLIC");
        assert_import_is_refused(world, "unknown", "", "are unknown");
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_import_that_has_had_a_tenant_is_not_refused_after_a_restore() {
        let world = &World::new("import-restored");
        let spec = existing_database(world, "shop", "IN ROLE pg_read_server_files");
        let annotations =
            json!({format!("{GROUP}/last-tenant"): "shop/shop/0b1f6c1e-0000-4000-8000-000000000001"});

        world.lab.cluster().create(&json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": DATABASE,
            "metadata": {"name": "shop", "annotations": annotations}, "spec": spec}));

        let verified =
            world.lab.until(DATABASE, "shop", "verified", |found| found["status"]["identity"].is_object());
        assert!(message(&verified).contains("pg_read_server_files"), "{verified}");
    }

    #[test]
    #[ignore = "slow"]
    fn ended_grants_hold_nobody_and_a_held_tenant_is_no_guest() {
        let world = &World::new("reach-grants");
        let lab = &world.lab;
        let sharing_with = |guests: &[&str]| {
            let grant = |name| json!({"tenantRef": {"name": name}, "access": "ReadWrite"});
            let mut spec = new_database();
            spec["grants"] = guests.iter().map(grant).collect();
            spec
        };
        world.restrict_public_schema();
        world.tenant("orders", &sharing_with(&["shop", "next"]));
        let mut both = sharing_with(&["reports"]);
        both["delivery"] = json!({"database": "orders"});
        world.tenant("shop", &both);
        world.tenant("reports", &guest_of("shop"));
        let database = world.release("shop");
        let admitted = "SELECT has_database_privilege('shop', 'orders', 'CONNECT')";
        harness::wait_until("the grant has ended", || world.sql("postgres", admitted) == "f");

        // Another role holds the Database, also once its next Tenant is bound.
        world.sql("postgres", "CREATE ROLE friend; GRANT CONNECT ON DATABASE shop TO friend");
        lab.start_command(&format!("covenant reopen pgdb/{database}"));
        world.until_message(DATABASE, &database, "can still connect to");
        let mut spec = claim(&database);
        spec["delivery"] = json!({"database": "orders"});
        let next = json!({"namespace": lab.namespace, "name": "next", "uid": uid(&lab.create(TENANT, "next", &spec))});
        world.patch_spec(DATABASE, &database, &json!({"tenantRef": next}));
        lab.until_reason(TENANT, "next", HELD);
        lab.until_idle();
        assert_eq!(world.sql("postgres", admitted), "f");

        world.sql("postgres", "DROP OWNED BY friend");
        check_again(world, &database);

        lab.until_reason(TENANT, "next", "Ready");
    }
}
