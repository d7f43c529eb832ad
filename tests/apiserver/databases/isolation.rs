//! One team's roles, objects and code do not reach another team or a superuser.

use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::{World, majors, new_database};
use serde_json::json;

use super::reach::import;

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
        world.follow_sql("template1", &note, "DROP OWNED");

        world.lab.until_reason(TENANT, "second", "Ready");
        assert_eq!(world.sql("second", "SELECT count(*) FROM pg_largeobject_metadata"), "0");
        assert_eq!(world.sql("second", "SELECT count(*) FROM pg_extension WHERE extname = 'pg_trgm'"), "1");
        world.sql_as(&first, "TABLE items");
    }
}

#[test]
#[ignore = "slow"]
fn an_imported_roles_objects_in_template1_are_not_copied() {
    let world = &World::builder("import-in-template").inspected_often().start();
    import(world, "old", "");
    world.lab.until_reason(DATABASE, "old", "Available");
    let old = json!({"username": "old", "password": "long ago", "database": "old"});
    assert!(world.psql_as(&old, "template1", "SELECT lo_create(0)").is_success());
    // As on a managed service, the template's owner is a login that has customized it.
    world.sql("postgres", "CREATE ROLE master LOGIN; ALTER DATABASE template1 OWNER TO master");
    world.sql("template1", "SET ROLE master; CREATE EXTENSION pg_trgm");
    world.sql("postgres", "REVOKE ALL ON DATABASE template1, old FROM PUBLIC");

    world.lab.create(TENANT, "shop", &new_database());

    world.until_message(TENANT, "shop", "has put into template1");
    let note = world.until_message(INSTANCE, "main", "Ask a superuser to connect to template1");
    world.follow_sql("template1", &note, r#"DROP OWNED BY "old""#);
    world.lab.until_reason(TENANT, "shop", "Ready");
    assert_eq!(world.sql("shop", "SELECT count(*) FROM pg_largeobject_metadata"), "0");
    assert!(world.logs_in(&old));
}

#[test]
#[ignore = "slow"]
fn a_superuser_installs_extensions_only_in_an_unused_database() {
    let world = &World::new("superuser-extensions");
    world.sql("postgres", "ALTER ROLE administrator SUPERUSER");
    let mut spec = new_database();
    spec["extensions"] = json!(["dblink"]);
    world.tenant("shop", &spec);
    let from_git = json!({"instanceRef": {"name": "main"}, "database": "blog", "loginRole": "blog", "source": "Provision"});
    world.lab.create(DATABASE, "blog", &from_git);
    world.lab.until_reason(DATABASE, "blog", "Available");
    world.tenant("blog", &json!({"databaseRef": {"name": "blog"}, "extensions": ["dblink"]}));

    world.patch_spec(TENANT, "shop", &json!({"extensions": ["dblink", "citext", "pageinspect"]}));

    let refusal = message(&world.lab.until_reason(TENANT, "shop", "ExtensionNotAvailable"));
    let installed = "SELECT string_agg(extname, ' ' ORDER BY extname) FROM pg_extension";
    assert_eq!(world.sql("shop", installed), "citext dblink plpgsql");
    assert!(refusal.contains("CREATE EXTENSION \"pageinspect\""), "{refusal}");
}
