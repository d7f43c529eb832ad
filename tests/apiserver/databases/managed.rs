//! Managed services, imitated by plain roles with the names, attributes and memberships that matter.

use harness::lab::{DATABASE, GROUP, TENANT, message, uid};
use harness::world::backup::{CREDENTIALS, back_up};
use harness::world::restores::{Statuses, claim, replace_cluster};
use harness::world::team::condition;
use harness::world::{World, new_database};
use serde_json::{Value, json};

use super::grants::blocks;
use super::reach::{assert_import_is_refused, check_again, existing_database};

/// The services' groups, and `master`, the most privileged user that a customer gets.
const ROLES: &str = "
    CREATE ROLE cloudsqlsuperuser CREATEROLE CREATEDB IN ROLE pg_monitor;
    CREATE ROLE azure_pg_admin IN ROLE pg_monitor ROLE administrator;
    ALTER SCHEMA public OWNER TO azure_pg_admin;
    CREATE ROLE rds_superuser IN ROLE pg_monitor;
    CREATE ROLE rds_replication;
    CREATE ROLE master LOGIN CREATEROLE CREATEDB PASSWORD 'of the master' IN ROLE rds_superuser;
    GRANT rds_replication, administrator TO master WITH ADMIN TRUE, INHERIT FALSE, SET FALSE";
/// Lets only a group install extensions, of which the admin role is a member. So that role can install more than a team,
/// although it is no superuser.
const ONLY_ADMINS_INSTALL: &str = "
    CREATE FUNCTION only_admins() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
        IF NOT pg_has_role('azure_pg_admin', 'USAGE') THEN RAISE insufficient_privilege; END IF;
    END$$;
    CREATE EVENT TRIGGER only_admins ON ddl_command_start WHEN TAG IN ('CREATE EXTENSION') EXECUTE FUNCTION only_admins()";

fn managed(id: &str) -> World {
    // Memberships have options since PostgreSQL 16.
    let world = World::builder(id).major(18).start();
    world.sql("template1", ROLES);
    world
}

fn master(database: &str) -> Value {
    json!({"username": "master", "password": "of the master", "database": database})
}

/// Creates a Database without a Tenant, as one from Git is.
fn offer(world: &World, name: &str) {
    let spec =
        json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Provision"});
    world.lab.create(DATABASE, name, &spec);
    world.lab.until_reason(DATABASE, name, "Available");
}

fn with_citext(mut spec: Value) -> Value {
    spec["extensions"] = json!(["citext"]);
    spec
}

#[track_caller]
fn assert_not_installed(world: &World, tenant: &str, database: &str, extension: &str) {
    let refusal = message(&world.lab.until_reason(TENANT, tenant, "ExtensionNotAvailable"));
    assert!(refusal.contains(&format!("CREATE EXTENSION \"{extension}\"")), "{refusal}");
    assert_eq!(
        world.sql(database, &format!("SELECT count(*) FROM pg_extension WHERE extname = '{extension}'")),
        "0"
    );
}

#[test]
#[ignore = "slow"]
fn an_owner_in_a_services_admin_group_is_not_imported() {
    let world = &managed("managed-import");

    for (name, group, cause) in [
        ("google", "cloudsqlsuperuser", r#""cloudsqlsuperuser" (CREATEROLE)"#),
        ("azure", "azure_pg_admin", r#""azure_pg_admin" (rights in database"#),
        ("amazon", "rds_superuser", r#""rds_superuser" (predefined role)"#),
    ] {
        assert_import_is_refused(world, name, &format!("IN ROLE {group}"), cause);
    }
}

#[test]
#[ignore = "slow"]
fn the_creator_of_a_login_is_reported_only_if_it_can_use_that_login() {
    let world = &managed("managed-creator");
    let spec = existing_database(world, "shop", "IN ROLE pg_use_reserved_connections");
    // This is the membership that PostgreSQL gives a role's creator.
    world.sql("postgres", "GRANT shop TO master WITH ADMIN TRUE, INHERIT FALSE, SET FALSE");
    world.sql("postgres", "REVOKE ALL ON DATABASE shop FROM PUBLIC");

    world.lab.create(DATABASE, "shop", &spec);

    let available = world.lab.until_reason(DATABASE, "shop", "Available");
    assert_eq!(condition(&available, "OtherRolesCanConnect"), Value::Null);

    world.sql_as(&master("postgres"), "GRANT shop TO master WITH INHERIT FALSE, SET TRUE");
    check_again(world, "shop");
    world.until_message(DATABASE, "shop", r#"could connect: "master""#);
}

#[test]
#[ignore = "slow"]
fn the_admin_role_installs_extensions_only_before_the_first_secret() {
    let world = &managed("managed-extensions");
    world.sql("template1", ONLY_ADMINS_INSTALL);
    offer(world, "blog");
    world.tenant("blog", &with_citext(claim("blog")));
    world.tenant("shop", &with_citext(new_database()));

    for name in ["blog", "shop"] {
        world.patch_spec(TENANT, name, &json!({"extensions": ["citext", "pg_trgm"]}));

        assert_not_installed(world, name, name, "pg_trgm");
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_reopening_a_missing_record_and_a_restore_do_not_make_a_database_unused() {
        let world = &managed("managed-used");
        let lab = &world.lab;
        world.sql("template1", ONLY_ADMINS_INSTALL);
        offer(world, "restored");
        let backup = back_up(world);

        world.tenant("first", &claim("restored"));
        world.reopen("first");
        // A team can remove the record on the server.
        world.sql("postgres", "COMMENT ON DATABASE restored IS NULL");
        lab.create(TENANT, "second", &with_citext(claim("restored")));
        assert_not_installed(world, "second", "restored", "citext");

        offer(world, "unrecorded");
        world.kill();
        let no_state = json!({"metadata": {"annotations": {format!("{GROUP}/rotation-state"): null}}});
        lab.cluster().patch("secret", CREDENTIALS, &uid(&lab.get(DATABASE, "unrecorded")), &no_state);
        world.start();
        lab.create(TENANT, "third", &with_citext(claim("unrecorded")));
        assert_not_installed(world, "third", "unrecorded", "citext");

        world.kill();
        world.sql("postgres", "COMMENT ON DATABASE restored IS NULL");
        replace_cluster(world, &backup, Statuses::Lost);
        lab.follow(&message(&lab.until_reason(DATABASE, "restored", "Conflict")), "former-uid");
        lab.until_reason(DATABASE, "restored", "Available");
        lab.create(TENANT, "fourth", &with_citext(claim("restored")));
        lab.run_command(&format!("covenant reopen pgdb/restored --for {}/fourth", lab.namespace));
        assert_not_installed(world, "fourth", "restored", "citext");
    }

    #[test]
    #[ignore = "slow"]
    fn the_recipe_for_change_data_capture_works_with_the_roles_of_rds() {
        let world = &managed("managed-capture");
        let owner = world.tenant("orders", &new_database());
        world.sql_as(&owner, "CREATE TABLE earlier AS SELECT 1 AS id");
        let [recipe] = blocks("Change data capture");
        let [on_rds] = blocks("Change data capture on RDS");
        let (create_role, rest) = recipe.split_once('\n').unwrap();
        // Only RDS itself can let a role that is no superuser publish all tables.
        let (grants, publication) = rest.trim_end().rsplit_once('\n').unwrap();
        world.sql_as(&master("postgres"), "GRANT administrator TO master");
        assert!(world.psql_as(&master("orders"), "orders", create_role).stderr.contains("42501"));

        world.sql_as(&master("orders"), &format!("{on_rds}{grants}"));
        world.sql("orders", publication);

        world.sql_as(&owner, "CREATE TABLE later AS SELECT 2 AS id");
        let capture =
            json!({"username": "orders_cdc", "password": "replace-this-password", "database": "orders"});
        assert_eq!(world.sql_as(&capture, "SELECT * FROM public.earlier, public.later"), "1|2");
        assert_eq!(world.sql_as(&capture, "SELECT pg_has_role('rds_replication', 'USAGE')"), "t");
    }
}
