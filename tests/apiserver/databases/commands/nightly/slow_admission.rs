//! Tenants and the commands beside another admission webhook that is slow or dead.

use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::lab::{DATABASE, TENANT, message, ready_reason};
use harness::probe::{Probe, Reply};
use harness::world::{World, new_database};
use harness::{eventually, wait_until};
use serde_json::{Value, json};

use crate::databases::commands::user::{GROUP, User};

const NEVER: Duration = Duration::from_hours(1);
const TIMED_OUT: &str = "timed out, probably because an admission webhook";

/// Registers webhooks with `failurePolicy: Ignore` that answer after `delay`, one for each of `timeouts`. They are mutating
/// ones, so the API server calls them in turn. They get Secrets, and updates of the Tenants whose names start with `stuck`.
fn slow_webhooks(world: &World, namespaces: &[&str], delay: Duration, timeouts: &[u32]) -> Probe {
    let probe = Probe::start(&[], move |review, _| {
        let request = &review["request"];
        let is_slow =
            request["kind"]["kind"] == "Secret" || request["name"].as_str().unwrap().starts_with("stuck");
        if is_slow { Reply { delay, ..Reply::allow() } } else { Reply::allow() }
    });
    let webhooks = timeouts.iter().enumerate().map(|(number, timeout)| {
        json!({"name": format!("rule-{number}.example.com"), "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "failurePolicy": "Ignore", "timeoutSeconds": timeout,
            "clientConfig": {"url": format!("https://{}/", probe.address), "caBundle": STANDARD.encode(&probe.ca_pem)},
            "namespaceSelector": {"matchExpressions": [
                {"key": "kubernetes.io/metadata.name", "operator": "In", "values": namespaces}]},
            "rules": [
                {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["secrets", "configmaps"]},
                {"apiGroups": [GROUP], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["postgresqltenants"]}]})
    });
    let cluster = world.lab.cluster();
    cluster.create(
        &json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration",
        "metadata": {"name": "house-rules"}, "webhooks": webhooks.collect::<Vec<_>>()}),
    );
    eventually("the webhook is called", || {
        cluster.dry_run(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "any", "namespace": namespaces[0]}}));
        probe.calls().pop()
    });
    probe
}

fn deliver_and_revoke(id: &str, delay: Duration, timeout: u32) {
    let world = World::new(id);
    let namespace = &world.lab.namespace;
    let _webhook = slow_webhooks(&world, &[namespace, "covenant-credentials"], delay, &[timeout]);
    let leaked = world.tenant("shop", &new_database());
    assert!(world.logs_in(&leaked));
    User::new(&world, "covenant-tenant-editor").run(&format!("revoke pgt/shop -n {namespace} --yes"), 0, "");
    world.assert_login_replaced("shop", &leaked);
}

#[test]
#[ignore = "slow"]
fn a_password_is_delivered_and_revoked_beside_a_dead_webhook() {
    deliver_and_revoke("dead-webhook", NEVER, 10);
}

#[test]
#[ignore = "slow"]
fn a_password_is_delivered_and_revoked_beside_a_slow_webhook() {
    deliver_and_revoke("slow-webhook", Duration::from_secs(12), 30);
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "shown with --nocapture")]
fn writes_that_time_out_are_reported_and_hold_up_no_other_namespace() {
    let world = World::new("timeouts");
    let lab = &world.lab;
    let provision = |name: &str| {
        let begun = Instant::now();
        lab.create(TENANT, name, &new_database());
        lab.until_reason(TENANT, name, "Ready");
        println!("{name} was Ready after {:.1?}", begun.elapsed());
    };
    lab.another_namespace("other");
    for name in ["one", "two", "other/before"] {
        provision(name);
    }
    let team = User::new(&world, "covenant-tenant-editor");
    let webhook = slow_webhooks(&world, &[&lab.namespace], NEVER, &[30, 30]);
    let has_timed_out = |object: &Value| message(object).contains(TIMED_OUT);

    // There are as many rotations as the controller has connections to the server.
    let rotating = ["one", "two"].map(|tenant| world.database_of(tenant));
    let calls = webhook.calls().len();
    for database in &rotating {
        world.annotate(DATABASE, database, "rotate", "1");
    }
    wait_until("both dry runs wait", || webhook.calls().len() >= calls + 2);
    team.run("revoke pgt/before -n other --yes", 0, "");
    assert!(
        !rotating.iter().any(|database| has_timed_out(&lab.get(DATABASE, database))),
        "the revocation finished only after another namespace's rotation had timed out"
    );

    for number in 0..30 {
        lab.create(TENANT, &format!("waiting{number}"), &new_database());
    }
    for number in 0..30 {
        let name = format!("waiting{number}");
        lab.until(TENANT, &name, "bound", |tenant| tenant["status"]["databaseRef"].is_object());
        lab.until(DATABASE, &world.database_of(&name), "created", |database| {
            database["status"]["identity"].is_object()
        });
    }
    provision("other/during");
    let until_reported = |reason: &str| {
        let reports = |tenant: &Value| has_timed_out(tenant) && ready_reason(tenant) == reason;
        println!("{}", message(&eventually(reason, || lab.all(TENANT).into_iter().find(reports))));
    };
    until_reported("DeliveryFailed");
    lab.until(DATABASE, &rotating[0], "the timeout is reported", has_timed_out);
    assert!(world.logs_in(&world.secret("one")));

    for number in 0..30 {
        lab.create(TENANT, &format!("stuck{number}"), &new_database());
    }
    provision("other/later");
    until_reported("AdmissionUnavailable");

    drop(webhook);
    for name in ["waiting0", "stuck0"] {
        lab.until_reason(TENANT, name, "Ready");
    }
}
