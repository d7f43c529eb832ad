//! Ordinary slips of an application team. Each must get a message that leads to the fix, and none may be a dead end.

use covenant::api::names::REVOKE_ANNOTATION;
use harness::environment::Command;
use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use harness::{eventually, program};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_taken_secret_name_can_be_corrected_before_anything_is_created() {
    let world = World::new("secret-name");
    let lab = &world.lab;
    world.kubectl_in_namespace(&["create", "secret", "generic", "db", "--from-literal=a=b"]);
    let mut spec = new_database();
    spec["secretName"] = json!("db");
    lab.create(TENANT, "shop", &spec);
    let tenant = lab.until_reason(TENANT, "shop", "SecretNameTaken");
    assert_eq!(tenant["status"]["phase"], "Pending");
    assert!(message(&tenant).contains("set spec.secretName to another name"), "{}", message(&tenant));
    assert_eq!((lab.all(DATABASE).len(), world.databases_and_roles("shop")), (0, (0, 0)));

    world.patch_spec(TENANT, "shop", &json!({"secretName": "db-new"}));
    assert_eq!(lab.until_reason(TENANT, "shop", "Ready")["status"]["secretName"], "db-new");
    assert!(lab.patch(TENANT, "shop", &json!({"spec": {"secretName": "db"}})).is_err(), "it is frozen now");
}

#[test]
#[ignore = "slow"]
fn an_edit_of_the_secret_is_undone_with_an_event() {
    let world = World::new("edited");
    world.tenant("shop", &new_database());
    world.rotate_through_database("shop", "1");
    let before = world.secret("shop");

    let edit = json!({"stringData": {"DATABASE_URL": "canary", "host": "canary"}}).to_string();
    world.kubectl_in_namespace(&["patch", "secret", "main-shop-postgresql", "-p", &edit]);

    let events = eventually("an Event", || {
        let events: Vec<_> =
            world.lab.events().into_iter().filter(|event| event["reason"] == "SecretEditUndone").collect();
        (!events.is_empty()).then_some(events)
    });
    assert_eq!((events.len(), &events[0]["type"]), (1, &json!("Warning")));
    let note = events[0]["note"].as_str().unwrap();
    assert!(["DATABASE_URL", "host", "spec.delivery.keys"].iter().all(|part| note.contains(part)), "{note}");
    assert!(!note.contains("canary"), "{note}");
    assert_eq!(world.secret("shop"), before, "{note}");
}

#[test]
#[ignore = "slow"]
fn a_guest_without_access_is_not_ready_but_can_be_rotated_revoked_and_dropped() {
    let world = World::new("shared");
    let lab = &world.lab;
    let mut spec = rotating_database();
    spec["delivery"] = json!({"database": "orders", "keys": {"name": "${database}"}});
    lab.create(TENANT, "reports", &spec);
    world.until_message(TENANT, "reports", "does not exist on this server");
    let first = world.secret("reports");
    assert_eq!((&first["database"], &first["name"]), (&json!("orders"), &json!("orders")));
    for key in ["uri", "jdbc-url"] {
        assert!(first[key].as_str().unwrap().contains("/orders?"), "{key}");
    }

    world.tenant("orders", &new_database());
    world.annotate(TENANT, "reports", "rotate", "1");
    assert_eq!(world.until_rotated("reports", "1")["username"], "_reports");
    world.annotate(TENANT, "reports", "revoke", "1");
    world.until_revoked("reports", "1");
    world.until_message(TENANT, "reports", r#"GRANT CONNECT ON DATABASE "orders" TO "reports";"#);
    // A restart of the controller forgets the refusal. The Tenant must not be Ready meanwhile.
    world.restart_controllers();
    lab.until_quiet();
    assert!(!lab.phases_of("reports").contains(&"Ready".to_owned()));

    world.patch_spec(TENANT, "reports", &json!({"delivery": {"database": null}}));
    lab.until_reason(TENANT, "reports", "Ready");
    assert_eq!(world.secret("reports")["database"], "reports");
    world.patch_spec(TENANT, "reports", &json!({"delivery": {"database": "orders"}}));
    lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");
    lab.until_gone(DATABASE, &world.drop_tenant("reports"));
    assert_eq!((world.databases_and_roles("reports"), world.databases_and_roles("orders")), ((0, 0), (1, 1)));
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn messages_name_the_instance_the_similar_extension_and_the_blocked_drop() {
        let world = World::new("messages");
        let lab = &world.lab;
        let server = &world.server;
        let admin =
            json!({"username": server.administrator, "password": "wrong", "ca.crt": server.authority});
        world.admin_secret("main", &admin);
        world.restart_controllers();
        lab.until_reason(INSTANCE, "main", "CredentialRefused");
        let mut spec = new_database();
        spec["extensions"] = json!(["pg_tgrm", "pgvector"]);
        lab.create(TENANT, "shop", &spec);
        let waiting = message(&lab.until_reason(TENANT, "shop", "InstanceNotReady"));
        assert!(waiting.contains("is not Ready (CredentialRefused)"), "{waiting}");

        world.admin_secret(
            "main",
            &json!({"username": server.administrator, "password": server.administrator_password,
            "ca.crt": server.authority}),
        );
        let missing = message(&lab.until_reason(TENANT, "shop", "ExtensionNotAvailable"));
        assert!(missing.contains(r#"Did you mean "pg_trgm"?"#), "{missing}");
        assert!(!missing.contains("administrator"), "{missing}");

        assert!(missing.contains(r#"Did you mean "vector"?"#), "{missing}");

        world.sql("postgres", "CREATE DATABASE leftover OWNER shop");
        lab.until_reason(DATABASE, &world.drop_tenant("shop"), "DropBlocked");
        lab.until_gone(TENANT, "shop");
        lab.create(TENANT, "shop", &new_database());
        let blocked = world.until_message(TENANT, "shop", "of a former tenant of this name is gone");
        assert!(blocked.contains("leftover"), "{blocked}");
        world.sql("postgres", "DROP DATABASE leftover");
        lab.until_reason(TENANT, "shop", "Ready");
    }

    #[test]
    #[ignore = "slow"]
    fn a_misspelled_locale_and_a_request_on_the_secret_lead_to_their_commands() {
        let world = World::new("locale");
        let lab = &world.lab;
        let create = |locale: &str| {
            let mut spec = new_database();
            spec["provision"]["locale"] = json!(locale);
            lab.create(TENANT, "shop", &spec);
        };
        let recreate = |locale| {
            world.lab.delete_and_wait(TENANT, "shop");
            create(locale);
        };
        create("en_UK.UTF-8");
        lab.until_reason(TENANT, "shop", "ProvisioningFailed");
        recreate("C");
        lab.follow(&world.until_message(TENANT, "shop", "never became ready"), "delete pgdb");
        lab.until_reason(TENANT, "shop", "Ready");

        let status = || {
            let mut covenant = Command::new(env!("CARGO_BIN_EXE_covenant"));
            covenant
                .args(["status", "pgt/shop", "-n", &lab.namespace])
                .env("KUBECONFIG", lab.cluster().kubeconfig());
            program::run(&mut covenant, "").out
        };
        assert!(!status().contains("Note: the annotation"));
        let (leaked, request) = (world.secret("shop"), format!("{REVOKE_ANNOTATION}=1"));
        world.kubectl_in_namespace(&["annotate", "secret", "main-shop-postgresql", &request]);
        let report = status();
        lab.run_command(report.lines().find(|line| line.contains("covenant revoke")).expect(&report));
        assert!(!world.logs_in(&leaked));

        // This Database may have data, so nobody is told to delete it.
        recreate("POSIX");
        let advice = world.until_message(TENANT, "shop", "specify the same database");
        assert!(!advice.contains("delete"), "{advice}");
    }
}
