//! Tests common configuration mistakes. The status must suggest a remedy, and the object must recover after the mistake is
//! fixed.

use harness::Finished as _;
use harness::lab::{INSTANCE, TENANT, message};
use harness::world::{World, instance_spec, new_database, server};
use serde_json::{Value, json};

/// Creates an Instance with one mistake, checks its condition, and checks that it recovers when fixed.
fn assert_reported_until_fixed(world: &World, name: &str, wrong: &Value, reason: &str, hint: &str) {
    let right = instance_spec("main", world.server.port);
    let mut spec = right.clone();
    for (pointer, value) in wrong.as_object().unwrap() {
        *spec.pointer_mut(pointer).expect("a field") = value.clone();
    }
    world.lab.create(INSTANCE, name, &spec);
    let instance = world.lab.until_reason(INSTANCE, name, reason);
    assert!(message(&instance).contains(hint), "{name}: {}", message(&instance));
    world.lab.patch(INSTANCE, name, &json!({"spec": right})).unwrap();
    world.lab.until_reason(INSTANCE, name, "Ready");
}

#[test]
fn a_wrong_instance_names_the_cause() {
    let world = World::new("input");
    let admin = json!({"username": world.server.administrator, "password": "wrong", "ca.crt": world.server.authority});
    world.admin_secret("wrong-password", &admin);
    world.admin_secret("no-keys", &json!({"user": "administrator"}));
    let other = server(18);
    let foreign = json!({"username": "administrator", "password": "x", "ca.crt": other.authority});
    world.admin_secret("wrong-authority", &foreign);
    for (name, wrong, reason, hint) in [
        ("port", json!({"/endpoint/port": 1}), "ServerUnreachable", "correct spec.endpoint"),
        ("host", json!({"/endpoint/host": "db.example.com"}), "ConnectionNotSecure", "db.example.com"),
        ("secret", json!({"/adminCredentialRef/name": "none"}), "CredentialNotFound", "CA in ca.crt"),
        (
            "keys",
            json!({"/adminCredentialRef/name": "no-keys"}),
            "CredentialNotFound",
            "username and password",
        ),
        (
            "password",
            json!({"/adminCredentialRef/name": "wrong-password"}),
            "CredentialRefused",
            "line break. If both are right, check whether the password has expired",
        ),
        (
            "authority",
            json!({"/adminCredentialRef/name": "wrong-authority"}),
            "ConnectionNotSecure",
            "ca.crt",
        ),
    ] {
        assert_reported_until_fixed(&world, name, &wrong, reason, hint);
    }

    // The right CA in `ca.crt` does not help if the Instance names another key.
    let both = json!({"username": "administrator", "password": "x", "ca.crt": world.server.authority,
        "bundle.pem": other.authority});
    world.admin_secret("own-key", &both);
    let mut spec = instance_spec("own-key", world.server.port);
    spec["adminCredentialRef"]["caKey"] = "bundle.pem".into();
    world.lab.create(INSTANCE, "own-key", &spec);
    let advice = message(&world.lab.until_reason(INSTANCE, "own-key", "ConnectionNotSecure"));
    assert!(advice.contains("into bundle.pem of the admin Secret"), "{advice}");
    assert!(!advice.contains("ca.crt"), "{advice}");
}

#[test]
#[ignore = "slow"]
fn foreign_secret_with_the_same_name_is_left_alone() {
    let world = World::new("taken");
    let namespace = world.lab.namespace.clone();
    let taken =
        ["create", "secret", "generic", "main-shop-postgresql", "-n", &namespace, "--from-literal=a=b"];
    world.lab.cluster().kubectl(&taken).success();

    world.lab.create(TENANT, "shop", &new_database());
    let tenant = world.lab.until_reason(TENANT, "shop", "SecretNameTaken");

    world.lab.follow(&message(&tenant), "delete secret main-shop-postgresql");
    world.lab.until_reason(TENANT, "shop", "Ready");

    // The controller must restore the Tenant's Secret after a user deletes it, or edits it and makes it immutable.
    let before = world.secret("shop");
    let of_secret = ["secret", "main-shop-postgresql", "-n", &namespace];
    let edit = r#"{"immutable": true, "stringData": {"password": "x"}}"#;
    for arguments in [vec!["delete"], vec!["patch", "-p", edit]] {
        let arguments: Vec<&str> =
            arguments[..1].iter().chain(&of_secret).chain(&arguments[1..]).copied().collect();
        world.lab.cluster().kubectl(&arguments).success();
        harness::eventually("it is put back", || {
            world.find_secret("shop").filter(|secret| *secret == before)
        });
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_server_that_cannot_be_used_says_why() {
        let world = World::new("unfit");
        let reload = "SELECT pg_reload_conf();";
        for (wrong, right, reason, hint) in [
            (
                "ALTER ROLE administrator NOCREATEDB NOCREATEROLE;",
                None,
                "RightsMissing",
                "CREATEDB CREATEROLE",
            ),
            (
                "ALTER ROLE administrator SET default_transaction_read_only = on;",
                Some("ALTER ROLE administrator RESET default_transaction_read_only;"),
                "ServerReadOnly",
                "is read-only",
            ),
            (
                "ALTER ROLE administrator CONNECTION LIMIT 0;",
                Some("ALTER ROLE administrator CONNECTION LIMIT -1;"),
                "ServerUnreachable",
                "Covenant needs three connections",
            ),
        ] {
            world.sql("postgres", wrong);
            // Restart the controller, so that it opens a new connection to which the role's changed settings apply.
            world.restart_controllers();
            let instance = world.lab.until_reason(INSTANCE, "main", reason);
            assert!(message(&instance).contains(hint), "{}", message(&instance));

            match right {
                Some(statement) => world.sql("postgres", statement),
                None => world.follow_sql("postgres", &message(&instance), hint),
            };
            world.sql("postgres", reload);
            world.lab.until_reason(INSTANCE, "main", "Ready");
        }
    }
}
