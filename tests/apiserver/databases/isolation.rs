//! One team's roles, objects and code do not reach another team or a superuser.

use harness::advice;
use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::restores::claim;
use harness::world::{World, majors, new_database};
use serde_json::json;

/// Creates the database `name` with an owner of that name, who has the `options` of CREATE ROLE, and imports it.
fn import(world: &World, name: &str, options: &str) {
    world.sql("postgres", &format!("CREATE ROLE {name} LOGIN PASSWORD 'long ago' {options}"));
    world.sql("postgres", &format!("CREATE DATABASE {name} OWNER {name}"));
    world.store_credential(name, &json!({"username": name, "password": "long ago"}));
    let spec = json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": name}});
    world.lab.create(DATABASE, name, &spec);
}

#[test]
#[ignore = "slow"]
fn a_new_import_is_refused_if_its_owner_reaches_other_teams() {
    let world = &World::builder("import-reach").major(14).start();
    let lab = &world.lab;
    world.tenant("shop", &new_database());
    world.sql("postgres", "CREATE ROLE staff NOINHERIT IN ROLE shop; CREATE ROLE root SUPERUSER");

    for (name, options, cause) in [
        ("neighbour", "IN ROLE staff", "as \"shop\" (created by Covenant)"),
        ("deputy", "IN ROLE administrator", "as the admin role"),
        ("heir", "IN ROLE root", "as \"root\" (SUPERUSER)"),
        ("creator", "CREATEROLE", "as \"creator\" (CREATEROLE)"),
        ("reader", "IN ROLE pg_read_server_files", "as \"pg_read_server_files\""),
    ] {
        import(world, name, options);
        let refusal = message(&lab.until_reason(DATABASE, name, "ImportRefused"));
        assert!(refusal.contains(cause), "{refusal}");
    }
    lab.create(TENANT, "next", &claim("neighbour"));
    let waiting = message(&lab.until_reason(TENANT, "next", "NotAvailable"));
    assert!(!waiting.contains("shop"), "{waiting}");

    import(world, "watcher", "IN ROLE pg_monitor");
    lab.until_reason(DATABASE, "watcher", "Available");

    world.sql("postgres", "REVOKE staff FROM neighbour");
    world.restart_controllers();
    lab.until_reason(TENANT, "next", "Ready");

    world.sql("postgres", "REVOKE EXECUTE ON FUNCTION aclexplode FROM PUBLIC");
    import(world, "unknown", "");
    world.until_message(DATABASE, "unknown", "are unknown");
}

#[test]
#[ignore = "slow"]
fn a_teams_objects_in_template1_are_not_copied() {
    for major in majors() {
        let world =
            &World::builder(&format!("team-in-template-{major}")).major(major).inspected_often().start();
        let first = world.tenant("first", &new_database());
        world.sql_as(&first, "CREATE TABLE items ()");
        world.sql("template1", "CREATE EXTENSION pg_trgm");
        assert!(world.psql_as(&first, "template1", "SELECT lo_create(0)").is_success());

        world.lab.create(TENANT, "second", &new_database());

        let waiting = world.until_message(TENANT, "second", "has put into template1");
        assert!(!waiting.contains("first"), "{waiting}");
        let mut from_template0 = new_database();
        from_template0["provision"]["locale"] = json!("C");
        world.tenant("third", &from_template0);

        let note = world.until_message(INSTANCE, "main", "template1 has a team's objects");
        let removal = world.psql_as(&world.administrator(), "template1", advice::sql(&note, "DROP OWNED"));
        assert!(removal.is_success(), "{}", removal.stderr);

        world.lab.until_reason(TENANT, "second", "Ready");
        assert_eq!(world.sql("second", "SELECT count(*) FROM pg_largeobject_metadata"), "0");
        assert_eq!(world.sql("second", "SELECT count(*) FROM pg_extension WHERE extname = 'pg_trgm'"), "1");
        world.sql_as(&first, "TABLE items");
    }
}

#[test]
#[ignore = "slow"]
fn a_superuser_installs_extensions_only_in_a_new_database() {
    let world = &World::new("superuser-extensions");
    world.sql("postgres", "ALTER ROLE administrator SUPERUSER");
    let mut spec = new_database();
    spec["extensions"] = json!(["dblink"]);
    world.tenant("shop", &spec);

    world.patch_spec(TENANT, "shop", &json!({"extensions": ["dblink", "citext", "pageinspect"]}));

    let refusal = message(&world.lab.until_reason(TENANT, "shop", "ExtensionNotAvailable"));
    let installed = "SELECT string_agg(extname, ' ' ORDER BY extname) FROM pg_extension";
    assert_eq!(world.sql("shop", installed), "citext dblink plpgsql");
    assert!(refusal.contains("CREATE EXTENSION \"pageinspect\""), "{refusal}");
}
