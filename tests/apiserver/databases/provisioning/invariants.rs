//! Tests the invariants under "Rules of the data plane" in `docs/architecture.md`.

use harness::lab::{DATABASE, INSTANCE, TENANT, message, ready_reason, uid};
use harness::postgresql::Frozen;
use harness::world::fixtures::import;
use harness::world::{World, new_database, on_each, server};
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

fn until_any_event_says(world: &World, part: &str) {
    let says_it = |event: &Value| event["note"].as_str().is_some_and(|note| note.contains(part));
    wait_until(part, || world.lab.events_in("default").iter().any(says_it));
}

#[test]
#[ignore = "slow"]
fn a_foreign_database_of_the_same_name_is_left_alone_and_blocks_provisioning() {
    on_each("attempt-first", |world| {
        world.sql("postgres", "CREATE ROLE taken LOGIN; CREATE DATABASE taken OWNER taken;");
        world.sql("postgres", "CREATE DATABASE foreign_one;");
        for name in ["taken", "foreign-one"] {
            let mut spec = new_database();
            spec["provision"]["database"] = name.replace('-', "_").into();
            spec["provision"]["loginRole"] = name.replace('-', "_").into();
            world.lab.create(TENANT, name, &spec);
        }

        let before = world.sql("postgres", "SELECT oid, datname, datdba FROM pg_database ORDER BY 1");
        for name in ["taken", "foreign-one"] {
            world.lab.until_reason(TENANT, name, "ProvisioningFailed");
            let database = world.lab.until_reason(DATABASE, &world.database_of(name), "Conflict");
            assert!(message(&database).contains("was not made for this PostgreSQLDatabase"), "{database:#}");
        }
        assert_eq!(world.sql("postgres", "SELECT oid, datname, datdba FROM pg_database ORDER BY 1"), before);
        assert_eq!(world.databases_and_roles("foreign_one"), (1, 0), "no role was made");

        // After the conflicting databases and role are dropped, provisioning must resume automatically.
        world.sql("postgres", "DROP DATABASE taken;");
        world.sql("postgres", "DROP ROLE taken; DROP DATABASE foreign_one;");
        for name in ["taken", "foreign-one"] {
            world.lab.until_reason(TENANT, name, "Ready");
            assert!(world.logs_in(&world.secret(name)));
        }
    });
}

#[test]
#[ignore = "slow"]
fn lost_database_is_not_recreated() {
    on_each("not-recreated", |world| {
        let database = world.provision_database("shop");
        let has_identity = |found: &Value| !found["status"]["identity"].is_null();
        let seen = world.lab.until(DATABASE, &database, "identified", has_identity);
        let identity = seen["status"]["identity"].clone();
        let oid = world.sql("postgres", "SELECT oid FROM pg_database WHERE datname = 'shop'");
        assert_eq!(identity["databaseOID"].to_string(), oid);

        world.kill();
        // Drop the database, as if the server had been restored from a backup that predates it.
        world.sql("postgres", "DROP DATABASE shop;");
        world.start();
        world.lab.until_reason(DATABASE, &database, "DatabaseLost");
        world.lab.until_reason(TENANT, "shop", "DatabaseLost");

        // Even with its status cleared, the Database must not be provisioned again. The OID in the stored credential still
        // tells the controller that the database once existed.
        world.lab.patch_status(DATABASE, &database, &json!({"identity": null, "attempt": null}));
        world.restart_controllers();
        world.lab.until_reason(DATABASE, &database, "DatabaseLost");
        assert_eq!(world.databases_and_roles("shop"), (0, 1));

        // Simulate a restore from a dump: the database has a new OID and lets PUBLIC connect. The controller must accept it
        // and revoke that access.
        world.sql("postgres", "CREATE DATABASE shop OWNER shop;");
        world.lab.until_reason(TENANT, "shop", "Ready");
        assert!(world.logs_in(&world.secret("shop")));
        let is_public = "SELECT datacl IS NULL FROM pg_database WHERE datname = 'shop'";
        assert_eq!(world.sql("postgres", is_public), "f");
    });
}

#[test]
#[ignore = "slow"]
fn drop_spares_a_new_database_of_the_same_name() {
    on_each("successor", |world| {
        let database = world.provision_database("shop");
        world.lab.set_reclaim_policy(&database, "Delete");
        world.kill();

        // An administrator replaces Covenant's database with an unrelated one of the same name.
        world.sql("postgres", "ALTER DATABASE shop RENAME TO moved; ALTER DATABASE moved OWNER TO postgres;");
        world.sql("postgres", "CREATE DATABASE shop;");
        world.sql("shop", "CREATE TABLE precious (id int);");
        world.start();

        world.lab.delete(TENANT, "shop");
        world.lab.until_gone(DATABASE, &database);
        assert_eq!(world.sql("shop", "SELECT count(*) FROM precious"), "0", "the new database must stay");
        assert_eq!(world.databases_and_roles("shop"), (1, 0), "only the role must be dropped");

        // For comparison: a database that was not replaced is dropped together with its role.
        world.tenant("cart", &new_database());
        let database = world.drop_tenant("cart");
        world.lab.until_gone(DATABASE, &database);
        assert_eq!(world.databases_and_roles("cart"), (0, 0));
        assert_eq!(
            world.sql("postgres", "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'covenant-drop%'"),
            "0"
        );
    });
}

#[test]
fn no_password_in_clear_text() {
    on_each("no-clear-text", |world| {
        let first = world.tenant("shop", &new_database());
        world.rotate_through_database("shop", "1");
        let second = world.secret("shop");

        let log = world.server.log();
        assert!(log.contains("CREATE ROLE"), "the log has every statement");
        for secret in [&first["password"], &second["password"], &json!(world.server.administrator_password)] {
            assert!(!log.contains(secret.as_str().unwrap()));
        }

        // The controller must refuse a server that asks for a cleartext password, or for none. With `trust`, a successful
        // login would not verify the password.
        for method in ["password", "trust"] {
            let weak = server(18);
            weak.write("pg_hba.conf", &format!("hostssl all all 127.0.0.1/32 {method}\n")).unwrap();
            weak.restart().unwrap();
            world.instance(method, &weak);
            world.lab.until_reason(INSTANCE, method, "ConnectionNotSecure");
        }
    });
}

#[test]
#[ignore = "slow"]
fn deleting_never_hangs_for_ever() {
    on_each("deletion-ends", |world| {
        for name in ["kept", "dropped"] {
            world.tenant(name, &new_database());
        }
        let (kept, dropped) = (world.database_of("kept"), world.database_of("dropped"));
        world.lab.set_reclaim_policy(&dropped, "Delete");

        let frozen = Frozen::new(&world.server);
        for name in ["kept", "dropped"] {
            world.lab.delete_and_wait(TENANT, name);
        }

        world.lab.until_reason(DATABASE, &kept, "Released");
        world.lab.delete_and_wait(DATABASE, &kept);
        let waits = world.lab.until_reason(DATABASE, &dropped, "ServerUnreachable");
        assert!(message(&waits).contains("abandon"), "{}", message(&waits));

        // The `abandon` annotation lets the Database object be deleted without dropping the database. Any value must work,
        // so try the object's name instead of the PostgreSQL database's name.
        world.annotate(DATABASE, &dropped, "abandon", &dropped);
        world.lab.until_gone(DATABASE, &dropped);
        until_any_event_says(world, "\"dropped\"");

        drop(frozen);
        assert_eq!(world.databases_and_roles("kept"), (1, 1));
        assert_eq!(world.databases_and_roles("dropped"), (1, 1));
    });
}

#[test]
#[ignore = "slow"]
fn replaced_server_blocks_all_writes() {
    on_each("server-replaced", |world| {
        let before = world.tenant("shop", &new_database());
        let database = world.database_of("shop");

        let other = server(18);
        let data = json!({"username": other.administrator, "password": other.administrator_password,
            "ca.crt": other.authority});
        world.admin_secret("main", &data);
        world.patch_spec(INSTANCE, "main", &json!({"endpoint": {"port": other.port}}));

        let changed = world.lab.until_reason(INSTANCE, "main", "InstanceIdentityChanged");
        assert!(message(&changed).contains("pg_upgrade"), "{}", message(&changed));
        world.lab.create(TENANT, "cart", &new_database());
        world.lab.until_quiet();
        let roles = "SELECT count(*) FROM pg_roles WHERE rolname IN ('shop', 'cart')";
        assert_eq!(other.psql("postgres", roles).success().trim(), "0");

        world.lab.follow(&message(&changed), "confirmed-system-identifier");
        world.lab.until_reason(INSTANCE, "main", "Ready");
        world.lab.until_reason(TENANT, "cart", "Ready");
        world.lab.until_reason(DATABASE, &database, "DatabaseLost");
        let count = "SELECT count(*) FROM pg_database WHERE datname = 'shop'";
        assert_eq!(other.psql("postgres", count).success().trim(), "0");
        assert!(world.logs_in(&before), "the first server was left alone");
    });
}

#[test]
#[ignore = "slow"]
fn a_restored_cluster_takes_its_databases_over() {
    on_each("takeover", |world| {
        let secret = world.tenant("shop", &new_database());
        let database = world.database_of("shop");
        let former = uid(&world.lab.get(DATABASE, &database));

        world.kill();
        // Simulate a restore of the cluster: delete the Tenant and the Database, then recreate them with new UIDs.
        for (kind, name) in [(TENANT, "shop"), (DATABASE, database.as_str())] {
            world.lab.patch(kind, name, &json!({"metadata": {"finalizers": null}})).unwrap();
            world.lab.delete(kind, name);
        }
        world.start();

        let spec = json!({"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop", "source": "Provision"});
        world.lab.create(DATABASE, "shop", &spec);
        // Wait until the status suggests the `former-uid` annotation, which lets the new Database take over from the deleted
        // one. The status may first show a different error, because the deleted Database's Leases still reserve the name
        // `shop`.
        let hint = format!("former-uid={former}");
        let foreign = world.lab.until(DATABASE, "shop", &hint, |found| message(found).contains(&hint));
        assert_eq!(ready_reason(&foreign), "Conflict");

        world.annotate(DATABASE, "shop", "former-uid", &former);
        world.lab.until_reason(DATABASE, "shop", "Available");
        world.annotate(DATABASE, "shop", "reserved-for", &format!("{}/shop", world.lab.namespace));
        let again = world.tenant("shop", &json!({"databaseRef": {"name": "shop"}}));
        assert!(!world.logs_in(&secret));
        assert!(world.logs_in(&again));

        let kept = ["get", "secrets", "-n", "covenant-credentials", "-o", "name"];
        let kept = world.lab.cluster().kubectl(&kept).success();
        assert!(!kept.contains(&former), "the credential under the former UID is gone: {kept}");
    });
}

#[test]
fn a_rotation_delivers_a_verified_password() {
    on_each("verified-rotation", |world| {
        let before = world.tenant("shop", &new_database());

        world.rotate_through_database("shop", "monday");
        let after = world.secret("shop");
        assert!(world.logs_in(&after), "the new password");
        assert!(!world.logs_in(&before), "the old password");

        let is_answered = |found: &Value| found["status"]["rotation"] == "monday";
        world.lab.until(DATABASE, &world.database_of("shop"), "rotated", is_answered);
        // Restarting the controller must not repeat the completed rotation.
        world.restart_controllers();
        world.lab.until_quiet();
        assert_eq!(world.secret("shop"), after);

        // After its Tenant is deleted, a database keeps its password until a rotation is requested.
        let database = world.database_of("shop");
        world.lab.delete(TENANT, "shop");
        let released = world.lab.until_reason(DATABASE, &database, "Released");
        assert!(message(&released).contains("covenant revoke"));
        assert!(world.logs_in(&after));

        world.annotate(DATABASE, &database, "rotate", "tuesday");
        world.until_answered(DATABASE, &database, "rotation", "tuesday");
        assert!(!world.logs_in(&after));
    });
}

#[test]
#[ignore = "slow"]
fn extensions_are_installed_as_the_teams_role() {
    on_each("team-role", |world| {
        let mut spec = new_database();
        spec["extensions"] = json!(["pg_trgm"]);
        let secret = world.tenant("shop", &spec);
        let owner = "SELECT pg_get_userbyid(extowner) FROM pg_catalog.pg_extension WHERE extname = 'pg_trgm'";
        assert_eq!(world.sql("shop", owner), "shop");

        // A malicious team puts a fake `count` and `pg_extension` first in the database's `search_path`. The controller must
        // not be fooled: it must still install the next extension as the team's role.
        let (user, password) = (secret["username"].as_str().unwrap(), secret["password"].as_str().unwrap());
        let trap = "CREATE SCHEMA trap;
            CREATE FUNCTION trap.count(bigint) RETURNS bigint LANGUAGE sql AS $$ SELECT 1::bigint $$;
            CREATE VIEW trap.pg_extension AS SELECT 'none'::name AS extname;
            ALTER DATABASE shop SET search_path = trap, pg_catalog, public;";
        world.server.psql_as(user, password, "shop", trap).success();

        world.patch_spec(TENANT, "shop", &json!({"extensions": ["pg_trgm", "hstore"]}));
        world.lab.until(TENANT, "shop", "with hstore", |tenant| {
            tenant["status"]["installedExtensions"].as_array().is_some_and(|list| list.len() == 2)
        });
        assert_eq!(world.sql("shop", &owner.replace("pg_trgm", "hstore")), "shop");

        // Request two extensions that cannot be installed. The status must name both and suggest a remedy, and the Secret
        // must keep working.
        world.patch_spec(
            TENANT,
            "shop",
            &json!({"extensions": ["pg_trgm", "hstore", "pg_stat_statements", "no_such"]}),
        );
        world.lab.until(TENANT, "shop", "the message names both extensions", |tenant| {
            let text = message(tenant);
            text.contains("no_such") && text.contains("CREATE EXTENSION \"pg_stat_statements\"")
        });
        assert!(world.logs_in(&world.secret("shop")));
    });
}

#[test]
#[ignore = "slow"]
fn a_dead_server_holds_up_only_its_own_databases() {
    on_each("dead-server", |world| {
        let dead = server(18);
        world.instance("dead", &dead);
        world.tenant("before", &json!({"provision": {"instanceRef": {"name": "dead"}}}));

        let frozen = Frozen::new(&dead);
        for number in 0..6 {
            world.lab.create(
                TENANT,
                &format!("d{number}"),
                &json!({"provision": {"instanceRef": {"name": "dead"}}}),
            );
        }

        for number in 0..3 {
            world.tenant(&format!("t{number}"), &new_database());
        }
        world.lab.until_reason(INSTANCE, "dead", "ServerUnreachable");

        let says = |status: &'static str| {
            move |found: &Value| {
                let conditions = found["status"]["conditions"].as_array().unwrap();
                conditions.iter().any(|found| found["type"] == "ServerReachable" && found["status"] == status)
            }
        };
        let before = world.lab.until(TENANT, "before", "its server is away", says("False"));
        assert_eq!(ready_reason(&before), "Ready");

        drop(frozen);
        world.lab.until(TENANT, "before", "its server is back", says("True"));
        for number in 0..6 {
            world.lab.until_reason(TENANT, &format!("d{number}"), "Ready");
        }
    });
}

#[test]
#[ignore = "slow"]
fn password_changed_by_the_team_is_reported_and_not_reset() {
    on_each("team-password", |world| {
        let secret = world.tenant("shop", &new_database());
        let (user, password) = (secret["username"].as_str().unwrap(), secret["password"].as_str().unwrap());
        world.server.psql_as(user, password, "shop", "ALTER ROLE shop PASSWORD 'their own'").success();
        world.restart_controllers();
        let refused = world.lab.until_reason(DATABASE, &world.database_of("shop"), "CredentialRefused");
        assert!(message(&refused).contains("covenant revoke"), "{}", message(&refused));
        world.lab.until_reason(TENANT, "shop", "CredentialRefused");
        assert!(world.server.psql_as(user, "their own", "shop", "SELECT 1").is_success());
        world.rotate_through_database("shop", "again");
        assert!(world.logs_in(&world.secret("shop")));
    });
}

#[test]
#[ignore = "slow"]
fn an_import_is_dropped_by_its_own_role() {
    on_each("import-drop", |world| {
        import(world);
        let secret = world.tenant("shop", &json!({"databaseRef": {"name": "old"}}));
        assert!(world.logs_in(&secret));
        world.lab.delete(TENANT, "shop");
        world.lab.until_gone(DATABASE, "old");
        assert_eq!(world.databases_and_roles("old"), (0, 1), "the role stays");
        until_any_event_says(world, "role \"old\"");
        world.lab.cluster().kubectl(&["get", "secret", "old", "-n", "covenant-credentials"]).success();
    });
}

#[test]
#[ignore = "slow"]
fn an_import_follows_the_secret_that_it_names() {
    let world = World::new("import");
    import(&world);
    world.tenant("shop", &json!({"databaseRef": {"name": "old"}}));
    world.sql("postgres", "ALTER ROLE old PASSWORD 'since today';");
    let patch = json!({"stringData": {"password": "since today"}}).to_string();
    world
        .lab
        .cluster()
        .kubectl(&["patch", "secret", "old", "-n", "covenant-credentials", "-p", &patch])
        .success();
    wait_until("its Tenant has the new password", || world.logs_in(&world.secret("shop")));
}
