//! Tests that the controller's log explains its decisions about a database, and shows no secret even at the level `trace`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::log::until_line;
use harness::world::team::rotating_database;
use harness::world::traced::TracedController;
use harness::world::{World, guest_of};
use serde_json::{Value, json};

/// Waits for a debug line about `database` that has these fields.
#[track_caller]
fn until_decision(controller: &TracedController, database: &str, mut fields: Value) -> Value {
    for (key, value) in [("level", "DEBUG"), ("kind", DATABASE), ("namespace", ""), ("name", database)] {
        fields[key] = value.into();
    }
    until_line(|| controller.output(), &fields)
}

/// Requests a revocation while the keys of the admin Secret are swapped, and then corrects them.
fn revoke_with_unusable_instance(world: &World, controller: &TracedController, database: &str) {
    let set_keys = |username: &str, password: &str| {
        let keys = json!({"usernameKey": username, "passwordKey": password});
        world.patch_spec(INSTANCE, "main", &json!({"adminCredentialRef": keys}));
    };
    set_keys("password", "username");
    world.lab.until_reason(INSTANCE, "main", "CredentialRefused");
    world.annotate(TENANT, "shop", "revoke", "1");
    until_decision(
        controller,
        database,
        json!({"message": "condition unresolved", "reason": "RevocationPending"}),
    );
    set_keys("username", "password");
    world.until_revoked("shop", "1");
}

#[test]
#[ignore = "slow"]
fn the_log_of_a_tenants_life_has_each_decision_and_no_secret() {
    let world = &World::new("log");
    world.restrict_public_schema();
    world.kill();
    let controller = &TracedController::start(world);
    let mut spec = rotating_database();
    spec["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    let mut secrets = vec![world.tenant("shop", &spec), world.tenant("reports", &guest_of("shop"))];
    let database = &world.database_of("shop");

    world.create_pod("api", &["username", "password"]);
    world.annotate(TENANT, "shop", "rotate", "1");
    world.until_rotation("shop", "PodsOutdated", "\"api\"");
    secrets.push(world.secret("shop"));
    harness::wait_until("the log names the Pod", || {
        let line = until_decision(
            controller,
            database,
            json!({"message": "duty blocked", "duty": "finish rotation"}),
        );
        line["cause"].as_str().unwrap().contains("\"api\"")
    });
    world.delete_pod("api");
    revoke_with_unusable_instance(world, controller, database);
    secrets.push(world.secret("shop"));
    world.lab.until_gone(DATABASE, &world.drop_tenant("shop"));

    for duty in ["provision and verify", "grant access", "start rotation", "revoke", "set password", "drop"] {
        let line = until_decision(controller, database, json!({"duty": duty, "outcome": "succeeded"}));
        assert!(line["action"].is_string(), "{line}");
        assert!(line["duration_ms"].is_u64(), "{line}");
    }
    until_decision(controller, database, json!({"message": "RemoveDatabaseFinalizer done"}));
    for message in ["reconcile started", "reconcile finished"] {
        let line = json!({"level": "TRACE", "message": message, "kind": TENANT, "namespace": world.lab.namespace, "name": "shop"});
        until_line(|| controller.output(), &line);
    }
    let log = controller.output();
    secrets.push(world.administrator());
    for secret in &secrets {
        let password = secret["password"].as_str().unwrap();
        assert!(!log.contains(password));
        assert!(!log.contains(&STANDARD.encode(password)));
    }
    // A verifier, a statement, a certificate, and the start of a service account's token.
    for text in ["SCRAM-SHA-256$", "CREATE ROLE", "BEGIN CERTIFICATE", "eyJhbGci"] {
        assert!(!log.contains(text), "the log has {text}");
    }
}
