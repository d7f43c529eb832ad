//! Deleting a Tenant deletes the ExternalSecrets that were created for it, even if the External Secrets Operator is broken.
//! The fake backend of these tests creates no ExternalSecrets, so the tests create them.

use std::sync::Arc;
use std::time::Duration;

use covenant::api::names;
use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, Lab, TENANT, message, uid};
use harness::operator::definition;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

const VERSION: &str = "v1";

fn install_external_secret_crd(lab: &Lab) {
    lab.cluster().apply(&definition([true, true]));
    lab.cluster().wait_for_definitions();
}

/// Creates an ExternalSecret without an owner reference, as if it had been orphaned.
fn external_secret(lab: &Lab, name: &str, labels: &Value) {
    let object = json!({
        "apiVersion": format!("external-secrets.io/{VERSION}"), "kind": "ExternalSecret",
        "metadata": {"name": name, "labels": labels}, "spec": {},
    });
    lab.post("external-secrets.io", VERSION, "ExternalSecret", Some(&lab.namespace), &object);
}

fn external_secrets(lab: &Lab) -> String {
    let arguments =
        ["get", "externalsecrets", "-n", &lab.namespace, "-o", "jsonpath={.items[*].metadata.name}"];
    lab.cluster().kubectl(&arguments).success()
}

/// Sets up a bound Tenant `shop` and an ExternalSecret labelled for it. Also returns the Tenant's UID.
fn delivered(id: &str) -> (Arc<Lab>, String) {
    let lab = Arc::new(Lab::running(id));
    install_external_secret_crd(&lab);
    let tenant = uid(&lab.tenant("shop"));
    lab.until_bound("shop");
    external_secret(&lab, "main-shop-postgresql", &of(&tenant));
    (lab, tenant)
}

/// The labels that the controller puts on the objects it creates for the Tenant with this UID.
fn of(uid: &str) -> Value {
    json!({names::MANAGED_BY_LABEL: names::MANAGED_BY, names::TENANT_UID_LABEL: uid})
}

#[test]
fn delivered_objects_are_deleted_before_the_tenant() {
    let (lab, tenant) = delivered("cleanup");
    external_secret(&lab, "of-another", &of("0000"));
    external_secret(&lab, "of-a-person", &json!({names::TENANT_UID_LABEL: tenant}));

    // Make reads of ExternalSecrets fail, as they do when the External Secrets Operator's conversion webhook is down.
    let reads = |read: &Request| read.resource().first() == Some(&"externalsecrets");
    let rule = lab.proxy.on_reads(usize::MAX, Fault::Answer(500), reads);

    lab.delete(TENANT, "shop");
    wait_until("a read has failed", || lab.proxy.hits(rule) > 0);
    std::thread::sleep(Duration::from_millis(700));
    assert!(!lab.has_sent("RecordRelease"), "nothing is released before: {:?}", lab.write_steps());
    let text = message(&lab.until_reason(TENANT, "shop", "Releasing"));
    assert!(text.contains("controller is allowed to list and delete ExternalSecrets"), "{text}");

    lab.proxy.clear();
    lab.until_gone(TENANT, "shop");
    assert_eq!(external_secrets(&lab), "of-a-person of-another");
    lab.until_reason(DATABASE, &format!("tenant-{tenant}"), "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_forbidden_removal_does_not_block_deletion() {
    let (lab, tenant) = delivered("cleanup-forbidden");
    lab.proxy.inject_always("RemoveDelivery", Fault::Answer(403));
    lab.delete_and_wait(TENANT, "shop");
    assert_eq!(external_secrets(&lab), "main-shop-postgresql", "it is left to the garbage collection");
    lab.until_reason(DATABASE, &format!("tenant-{tenant}"), "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn deletion_survives_a_crash_after_the_external_secret_is_removed() {
    let (lab, tenant) = delivered("cleanup-crash");
    lab.proxy.inject_once("RemoveDelivery", lab.kill_after_write());
    lab.delete(TENANT, "shop");
    lab.until_killed();
    assert_eq!(external_secrets(&lab), "");
    lab.start();
    lab.until_gone(TENANT, "shop");
    lab.until_reason(DATABASE, &format!("tenant-{tenant}"), "Released");
    lab.assert_invariants();
}

/// Registers an unreachable, fail-closed webhook for ExternalSecret deletions, as if the External Secrets Operator were
/// down.
fn register_unreachable_webhook(lab: &Lab) {
    let away = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "externalsecret-validate"},
        "webhooks": [{
            "name": "validate.externalsecret.external-secrets.io",
            "rules": [{"apiGroups": ["external-secrets.io"], "apiVersions": ["v1"], "operations": ["DELETE"],
                "resources": ["externalsecrets"]}],
            "clientConfig": {"url": "https://127.0.0.1:1/validate"},
            "admissionReviewVersions": ["v1"], "sideEffects": "None",
        }],
    });
    lab.cluster().kubectl_with_input(&["apply", "-f", "-"], &away.to_string()).success();
    let delete =
        ["delete", "externalsecret", "main-shop-postgresql", "--dry-run=server", "-n", &lab.namespace];
    wait_until("the webhook blocks deletions", || lab.is_refused(&delete));
}

#[test]
#[ignore = "slow"]
fn an_unreachable_webhook_for_external_secrets_does_not_block_deletion() {
    let (lab, tenant) = delivered("cleanup-no-webhook");
    register_unreachable_webhook(&lab);
    lab.delete_and_wait(TENANT, "shop");
    lab.cluster().kubectl(&["delete", "validatingwebhookconfiguration", "externalsecret-validate"]).success();
    lab.until_reason(DATABASE, &format!("tenant-{tenant}"), "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_forbidden_removal_is_tried_only_once_per_reconcile() {
    let (lab, _) = delivered("cleanup-retries");
    let refused = lab.proxy.inject_always("RemoveDelivery", Fault::Answer(403));
    let unanswered = lab.proxy.inject_always("RemoveTenantFinalizer", Fault::Answer(500));
    lab.delete(TENANT, "shop");
    wait_until("it is tried again", || lab.proxy.hits(unanswered) > 2);
    let (tried, times) = (lab.proxy.hits(refused), lab.proxy.hits(unanswered));
    assert!(tried <= times + 2, "{tried} removals in {times} reconciles");
    lab.proxy.clear();
    lab.until_gone(TENANT, "shop");
    lab.assert_invariants();
}
