//! Restores objects from a backup as Velero does, with new UIDs and without owner references, and then follows the manual.
//! A restore must bring back the same data and passwords, and must never put an empty database in the place of a lost one.

use covenant::api::names::CREDENTIAL_UID_ANNOTATION;
use harness::lab::{DATABASE, INSTANCE, TENANT, message, uid};
use harness::world::backup::{CREDENTIALS, back_up, restore, restore_status};
use harness::world::fixtures::{sql_as_tenant, tenant_with_row};
use harness::world::restores::{delete_with_secret, hand_back, lose_cluster, name};
use harness::world::team::rotating_database;
use harness::world::{World, majors, new_database, server};
use regex::Regex;
use serde_json::{Value, json};

const ALL_READY: &str = "kubectl wait pgi,pgt --all --all-namespaces --for=condition=Ready --timeout=5m";

/// The objects of a backup that are in the test's own namespace.
fn of_namespace(world: &World, backup: &[Value]) -> Vec<Value> {
    backup.iter().filter(|object| object["metadata"]["namespace"] == *world.lab.namespace).cloned().collect()
}

/// Every role's password verifier. They are salted, so even setting the same password again would show.
fn verifiers(world: &World) -> String {
    world.sql("postgres", "SELECT rolname, rolpassword FROM pg_authid ORDER BY 1")
}

/// Earlier releases did not set `credential-uid`. The OIDs have changed too, as after loading a dump.
#[test]
#[ignore = "slow"]
fn a_backup_of_an_earlier_release_needs_only_a_hand_back() {
    let world = World::new("earlier");
    tenant_with_row(&world, "shop", &new_database(), "Retain");
    let (secret, mut backup) = (world.secret("shop"), back_up(&world));
    for database in backup.iter_mut().filter(|object| object["kind"] == DATABASE) {
        database["metadata"]["annotations"]
            .as_object_mut()
            .unwrap()
            .remove(CREDENTIAL_UID_ANNOTATION)
            .unwrap();
    }

    lose_cluster(&world);
    world.sql(
        "postgres",
        "ALTER DATABASE shop RENAME TO dumped; CREATE DATABASE shop TEMPLATE dumped OWNER shop",
    );

    restore(&world, &backup);
    world.start();
    hand_back(&world, &["shop"]);

    world.lab.until_reason(TENANT, "shop", "Ready");
    assert!(world.secret("shop") == secret, "the Secret has changed");
    assert_eq!(sql_as_tenant(&world, "shop", "TABLE rows"), "shop");
}

#[test]
#[ignore = "slow"]
fn a_second_restore_takes_no_foreign_or_outdated_credential() {
    let world = World::new("outdated");
    let lab = &world.lab;
    let tenants = ["shop", "changed", "edited"];
    for tenant in tenants {
        tenant_with_row(&world, tenant, &new_database(), "Retain");
    }
    let [shop, changed, edited] = tenants.map(|tenant| world.database_of(tenant));
    let mut backup = back_up(&world);
    lose_cluster(&world);
    world.start();
    restore(&world, &backup);
    hand_back(&world, &tenants);
    world.lab.run_command(ALL_READY);
    world.rotate_through_database("changed", "1");

    let other_uid = uid(backup.iter().find(|object| name(object) == shop).unwrap());
    let misled = backup.iter_mut().find(|object| name(object) == edited).unwrap();
    misled["metadata"]["annotations"][CREDENTIAL_UID_ANNOTATION] = other_uid.into();
    lose_cluster(&world);
    world.start();
    restore(&world, &backup);
    hand_back(&world, &tenants);
    lab.until_reason(TENANT, "shop", "Ready");
    for (tenant, database, finding) in
        [("changed", changed, "the backup's password fails"), ("edited", edited, "no stored OIDs")]
    {
        lab.follow(&world.until_message(DATABASE, &database, finding), "former-uid");
        lab.follow(&message(&lab.until_reason(DATABASE, &database, "CredentialLost")), "covenant rotate");
        lab.until_reason(TENANT, tenant, "Ready");
        assert_eq!(sql_as_tenant(&world, tenant, "TABLE rows"), tenant);
    }
}

#[test]
#[ignore = "slow"]
fn a_hand_back_on_an_empty_server_creates_nothing() {
    let world = World::new("empty");
    let lab = &world.lab;
    let tenants = ["loaded", "emptied"];
    for tenant in tenants {
        tenant_with_row(&world, tenant, &new_database(), "Retain");
    }
    let mut backup = back_up(&world);
    lose_cluster(&world);
    lab.until_quiet();
    let seen = tenants.map(|tenant| lab.phases_of(tenant).len());
    let empty = server(*majors().last().unwrap());
    let sql = |database: &str, statements: &str| {
        let output = empty.psql(database, statements);
        assert!(output.is_success(), "{}", output.stderr);
        output.stdout.trim().to_owned()
    };
    world.instance("main", &empty);
    backup.retain(|object| object["kind"] != INSTANCE);
    world.start();
    restore(&world, &backup);
    hand_back(&world, &tenants);

    for (tenant, seen) in tenants.into_iter().zip(seen) {
        let lost = message(&lab.until_reason(TENANT, tenant, "DatabaseLost"));
        assert!(lost.contains("or a dump"), "{lost}");
        assert!(lost.contains("To start empty"), "{lost}");
        lab.until_reason(DATABASE, &world.database_of(tenant), "DatabaseLost");
        assert!(!lab.phases_of(tenant)[seen..].contains(&"Ready".to_owned()), "{tenant} was Ready");
    }
    assert_eq!(sql("postgres", "SELECT count(*) FROM pg_database WHERE oid > 16383"), "0");
    assert_eq!(sql("postgres", "SELECT count(*) FROM pg_roles WHERE rolname IN ('loaded', 'emptied')"), "0");

    // One way out: an administrator creates the database, loads the dump, and follows the messages.
    let administrator = &empty.administrator;
    sql("postgres", &format!("CREATE ROLE loaded LOGIN; GRANT loaded TO {administrator} WITH ADMIN OPTION"));
    sql("postgres", "CREATE DATABASE loaded OWNER loaded");
    sql("loaded", "SET ROLE loaded; CREATE TABLE rows AS SELECT 'from the dump'");
    let advice = world.until_message(TENANT, "loaded", "COMMENT ON ROLE");
    sql("postgres", advice.split_at(advice.find("COMMENT ON ROLE").unwrap()).1);
    lab.until_reason(DATABASE, &world.database_of("loaded"), "CredentialLost");
    world.annotate(TENANT, "loaded", "revoke", "1");
    lab.until_reason(TENANT, "loaded", "Ready");
    let secret = world.secret("loaded");
    let rows = empty.psql_as("loaded", secret["password"].as_str().unwrap(), "loaded", "TABLE rows");
    assert_eq!(rows.stdout.trim(), "from the dump");

    // The other way out: start empty.
    lab.until_gone(DATABASE, &world.drop_tenant("emptied"));
    assert_eq!(world.tenant("emptied", &new_database())["port"], empty.port.to_string());
}

#[test]
#[ignore = "slow"]
fn a_dropped_database_is_not_created_again_by_a_restore() {
    let world = World::new("dropped");
    let lab = &world.lab;
    tenant_with_row(&world, "shop", &new_database(), "Delete");
    let database = world.database_of("shop");
    let credential = uid(&lab.get(DATABASE, &database));
    let mut backup = back_up(&world);
    backup.retain(|object| [&*database, &credential, "shop", "main-shop-postgresql"].contains(&name(object)));
    delete_with_secret(&world, "shop");
    lab.until_gone(DATABASE, &database);

    restore(&world, &backup);
    hand_back(&world, &["shop"]);
    lab.until_reason(TENANT, "shop", "DatabaseLost");
    lab.until_quiet();
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}

/// The Database stays in the cluster, so the restored status names it by its current UID. In the second round, the restored
/// Secret is labelled for the Tenant before the last one.
#[test]
#[ignore = "slow"]
fn a_namespace_is_restored_twice_with_its_status() {
    let world = World::new("namespace");
    tenant_with_row(&world, "shop", &new_database(), "Retain");
    let database = world.database_of("shop");
    let secret = world.secret("shop");
    let backup = of_namespace(&world, &back_up(&world));

    for _ in 0..2 {
        delete_with_secret(&world, "shop");
        world.lab.until_reason(DATABASE, &database, "Released");
        restore(&world, &backup);
        restore_status(&world, &backup);
        hand_back(&world, &["shop"]);

        let tenant = world.lab.until_reason(TENANT, "shop", "Ready");
        assert!(world.secret("shop") == secret, "the Secret has changed");
        assert_eq!(sql_as_tenant(&world, "shop", "TABLE rows"), "shop");
        let owner = "-ojsonpath={.metadata.ownerReferences[*].uid}";
        assert_eq!(
            world.kubectl_in_namespace(&["get", "secret", "main-shop-postgresql", owner]),
            uid(&tenant)
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_restored_secret_is_not_taken_by_another_tenant() {
    let world = World::new("orphan");
    world.tenant("shop", &new_database());
    let mut backup = of_namespace(&world, &back_up(&world));
    backup.retain(|object| object["kind"] == "Secret");
    delete_with_secret(&world, "shop");
    restore(&world, &backup);

    let mut spec = new_database();
    spec["secretName"] = json!("main-shop-postgresql");
    world.lab.create(TENANT, "other", &spec);
    world.lab.until_reason(TENANT, "other", "SecretNameTaken");
    assert!(of_namespace(&world, &back_up(&world))[0]["data"] == backup[0]["data"], "it was overwritten");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_manual_shows_what_each_step_of_a_restore_prints() {
        let world = World::new("manual");
        let lab = &world.lab;
        // UIDs, ages and the widths of columns vary.
        let varying = Regex::new(r"tenant-[0-9a-f…-]+|\b(\d+[ms])+\b|\s").unwrap();
        let page = std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/docs/operate/backup-and-restore.md"
        ))
        .unwrap();
        let page = varying.replace_all(&page, "");
        let mut missing = Vec::new();
        let mut run = |command: &str| {
            let shown = format!("$ {command}\n{}", lab.run_command(command)).replace(&*lab.namespace, "shop");
            if !page.contains(&*varying.replace_all(&shown, "")) {
                missing.push(shown);
            }
        };
        tenant_with_row(&world, "orders", &new_database(), "Retain");
        let database = world.database_of("orders");
        let backup = back_up(&world);
        let until_offered = || {
            world.until_message(TENANT, "orders", "covenant hand-back");
            world.until_message(DATABASE, &database, "covenant hand-back");
        };

        lose_cluster(&world);
        restore(&world, &backup);
        world.start();
        until_offered();
        run("kubectl get pgdb");
        run("covenant hand-back --all");
        run("kubectl get pgt --all-namespaces");

        delete_with_secret(&world, "orders");
        lab.until_reason(DATABASE, &database, "Released");
        run("kubectl get pgdb");
        restore(&world, &of_namespace(&world, &backup));
        until_offered();
        run(&format!("kubectl get pgt -n {}", lab.namespace));
        run(&format!("covenant hand-back pgdb/{database}"));
        assert_eq!(sql_as_tenant(&world, "orders", "TABLE rows"), "orders");
        assert!(missing.is_empty(), "the manual lacks:\n{}", missing.join("\n"));
    }

    #[test]
    #[ignore = "slow"]
    fn one_backup_is_restored_twice_with_the_same_data_and_passwords() {
        let world = World::new("twice");
        let tenants = ["plain", "rotated", "reset", "revoked"];
        for tenant in tenants {
            let spec = if tenant == "rotated" { rotating_database() } else { new_database() };
            tenant_with_row(&world, tenant, &spec, "Delete");
        }
        // Leave one answered request of each sort on the objects. None of them may be repeated.
        world.switch_login("rotated", "1");
        world.rotate_through_database("reset", "1");
        world.annotate(TENANT, "revoked", "revoke", "1");
        world.until_revoked("revoked", "1");
        world.lab.until_at_rest();
        let secrets = tenants.map(|tenant| world.secret(tenant));
        let passwords = verifiers(&world);
        let backup = back_up(&world);

        for _ in 0..2 {
            lose_cluster(&world);
            world.start();
            restore(&world, &backup);
            hand_back(&world, &tenants);
            world.lab.run_command(ALL_READY);
            world.lab.until_quiet();
            assert!(verifiers(&world) == passwords, "a password was changed");
            for (tenant, secret) in tenants.iter().zip(&secrets) {
                assert!(world.secret(tenant) == *secret, "the Secret of {tenant} has changed");
                assert_eq!(sql_as_tenant(&world, tenant, "TABLE rows"), *tenant);
            }
            for former in backup.iter().filter(|object| object["kind"] == DATABASE) {
                assert!(
                    world.lab.is_refused(&["get", "secret", "-n", CREDENTIALS, &uid(former)]),
                    "a copy is left"
                );
            }
        }
    }
}
