//! Access ends on time while something else hangs: a login test, or a write that another admission webhook holds.

use std::collections::BTreeSet;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::lab::{DATABASE, TENANT};
use harness::probe::{Probe, Reply};
use harness::world::team::{rotating_database, rotation};
use harness::world::{World, new_database, on_each};
use harness::{eventually, wait_until};
use serde_json::{Value, json};

/// Begins an overlap that a Pod keeps open. Returns the old login.
fn overlapping(world: &World) -> Value {
    let old = world.tenant("shop", &rotating_database());
    world.begin_rotation_held_by_pod("api", "1");
    old
}

fn end_overlap(world: &World) {
    world.patch_spec(TENANT, "shop", &json!({"rotation": {"maxOverlap": "1s"}}));
    wait_until("the old login is closed", || world.open_logins() == "_shop");
}

/// Holds each update of a Secret in `namespace` in validating admission, until the webhook is dropped or 30 seconds are over.
fn hold_secrets(world: &World, namespace: &str) -> Probe {
    let probe = Probe::start(&[], |review, _| {
        let is_held = review["request"]["dryRun"] != true;
        if is_held { Reply { delay: Duration::from_hours(1), ..Reply::allow() } } else { Reply::allow() }
    });
    let cluster = world.lab.cluster();
    let webhook = json!({"name": "rules.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
        "failurePolicy": "Ignore", "timeoutSeconds": 30,
        "clientConfig": {"url": format!("https://{}/", probe.address), "caBundle": STANDARD.encode(&probe.ca_pem)},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "rules": [
            {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["secrets"]},
            {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["limitranges"]}]});
    cluster.create(
        &json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "house-rules"}, "webhooks": [webhook]}),
    );
    eventually("the webhook is called", || {
        cluster.dry_run(&json!({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "any", "namespace": namespace}}));
        probe.calls().pop()
    });
    probe
}

/// The names of the Secrets whose writes have reached the webhook.
fn held(webhook: &Probe) -> BTreeSet<String> {
    let writes = webhook.calls().into_iter().filter(|call| call.review["request"]["dryRun"] != true);
    writes.map(|call| call.review["request"]["name"].to_string()).collect()
}

#[test]
#[ignore = "slow"]
fn max_overlap_holds_against_the_old_logins_settings_and_transaction() {
    on_each("deadline-deferrable", |world| {
        let old = overlapping(world);
        let _writer = world.open_session(
            &old,
            "shop",
            "ALTER DATABASE shop SET default_transaction_isolation = serializable;
             ALTER DATABASE shop SET default_transaction_deferrable = on;
             ALTER DATABASE shop SET default_transaction_read_only = on;
             BEGIN ISOLATION LEVEL SERIALIZABLE; CREATE TABLE held ()",
        );

        // Only a login test that gets its answer records the new limit.
        let database = world.database_of("shop");
        world.patch_spec(DATABASE, &database, &json!({"connectionLimit": 9}));
        world
            .lab
            .until(DATABASE, &database, "verified", |database| database["status"]["connectionLimit"] == 9);

        end_overlap(world);
        world.until_rotated("shop", "1");
        assert!(!world.logs_in(&old));
        assert_eq!(world.session_count(), "0");
    });
}

#[test]
#[ignore = "slow"]
fn access_ends_and_is_reported_while_every_login_to_the_database_hangs() {
    on_each("deadline-hanging", |world| {
        overlapping(world);
        world.sql("postgres", "CREATE ROLE maintenance SUPERUSER LOGIN PASSWORD 'secret'");
        let maintenance = json!({"username": "maintenance", "password": "secret"});
        let _vacuum = world.open_session(&maintenance, "shop", "BEGIN; LOCK pg_class");
        end_overlap(world);

        let database = world.database_of("shop");
        world.annotate(DATABASE, &database, "revoke", "1");
        world.until_answered(DATABASE, &database, "revocation", "1");
        assert_eq!(world.open_logins(), "shop");
    });
}

#[test]
#[ignore = "slow"]
fn a_pod_that_starts_during_a_slow_write_keeps_the_old_login_open() {
    on_each("deadline-stamp", |world| {
        let old = world.tenant("shop", &rotating_database());
        let webhook = hold_secrets(world, &world.lab.namespace);
        world.annotate(TENANT, "shop", "rotate", "1");
        eventually("the write is held", || held(&webhook).pop_first());

        // Timestamps have whole seconds, and the Pod must be newer than the write's.
        std::thread::sleep(Duration::from_millis(1100));
        world.create_pod("api", &["uri"]);
        assert_eq!(world.secret("shop"), old);

        drop(webhook);
        let tenant = world.lab.until(TENANT, "shop", "delivered", |tenant| {
            let reason = &rotation(tenant)["reason"];
            tenant["status"]["login"]["username"] == "_shop"
                && (reason == "PodsOutdated" || reason == "Complete")
        });
        assert_eq!(rotation(&tenant)["reason"], "PodsOutdated");
        assert!(world.logs_in(&old));

        world.delete_pod("api");
        world.until_rotated("shop", "1");
    });
}

#[test]
#[ignore = "slow"]
fn revocations_wait_for_a_slow_credential_store_side_by_side() {
    on_each("deadline-queue", |world| {
        // There is one more Tenant than the controller has connections.
        let leaked = ["one", "two", "three"].map(|name| (name, world.tenant(name, &new_database())));
        let webhook = hold_secrets(world, "covenant-credentials");

        for (name, _) in &leaked {
            world.annotate(TENANT, name, "revoke", "1");
        }
        // A revocation sends NOLOGIN only after its write. So none may have got that far by the time all three are held.
        wait_until("all writes are held", || held(&webhook).len() == leaked.len());
        assert!(!world.server.log().contains("NOLOGIN"), "one revocation has waited for another");

        drop(webhook);
        for (name, secret) in &leaked {
            wait_until("a new password", || world.secret(name) != *secret);
            assert!(!world.logs_in(secret), "{name}: the revoked password");
            assert!(world.logs_in(&world.secret(name)), "{name}: the new password");
        }
    });
}
