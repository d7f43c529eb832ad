//! Tests of deleting a namespace that contains Tenants.

use std::sync::Arc;
use std::time::Duration;

use covenant::api::names;
use harness::fault::Fault;
use harness::lab::{DATABASE, GROUP, Lab, Narrowing, TENANT, ready_reason};
use harness::{Finished as _, wait_until};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_namespace_is_deleted_with_all_its_tenants() {
    let lab = Arc::new(Lab::running("namespace"));
    lab.another_namespace("doomed");
    lab.bound_tenants("doomed/shop", 5);
    lab.delete_namespace("doomed");
    lab.until_namespace_gone("doomed");
    wait_until("every Database is released", || {
        let databases = lab.all(DATABASE);
        databases.iter().all(|database| database["status"]["phase"] == "Released")
    });
    assert_eq!(lab.all(DATABASE).len(), 5);
    lab.assert_invariants();
}

/// How many Events the controllers have tried to create in a namespace. This counts requests instead of stored Events,
/// because a terminating namespace rejects new Events and deletes existing ones.
fn events_sent(lab: &Lab, namespace: &str) -> usize {
    let path = format!("/namespaces/{namespace}/events");
    lab.proxy.writes().iter().filter(|write| write.contains(&path)).count()
}

#[test]
#[ignore = "slow"]
fn a_namespace_deleted_while_the_controller_is_down_only_releases_its_database() {
    let lab = Arc::new(Lab::running("controller-down"));
    lab.another_namespace("doomed-offline");
    lab.bound_tenant("doomed-offline/bound");
    wait_until("the binding's Event is sent", || events_sent(&lab, "doomed-offline") > 0);
    lab.until_at_rest();

    lab.kill();
    lab.tenant("doomed-offline/new");
    let (events, steps) = (events_sent(&lab, "doomed-offline"), lab.write_steps().len());
    lab.delete_namespace("doomed-offline");
    lab.start();

    lab.until_namespace_gone("doomed-offline");
    lab.until_reason(DATABASE, lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap(), "Released");
    lab.assert_invariants();
    assert_eq!(lab.all(DATABASE).len(), 1, "the new Tenant must get no Database: {:?}", lab.write_steps());
    assert_eq!(lab.write_steps()[steps..], ["RecordRelease", "RemoveTenantFinalizer", "released"]);
    assert_eq!(events_sent(&lab, "doomed-offline"), events, "a terminating namespace must get no Event");
}

#[test]
#[ignore = "slow"]
fn a_namespace_is_deleted_while_the_webhook_is_down() {
    let lab = Arc::new(Lab::running("webhook-down"));
    lab.another_namespace("doomed-no-webhook");
    lab.bound_tenant("doomed-no-webhook/shop");
    lab.until_quiet();

    let away = lab.webhook_outage(Narrowing::None);
    lab.delete_namespace("doomed-no-webhook");
    let tried = |at: &str| lab.write_steps().iter().filter(|step| *step == at).count();
    // The namespace's deletion is stuck, because the controller cannot remove the Tenant's finalizer. Without
    // `matchConditions`, the API server sends even that update to the unreachable webhook.
    wait_until("RemoveTenantFinalizer is refused again and again", || tried("RemoveTenantFinalizer") > 2);

    let shop = lab.get(TENANT, "doomed-no-webhook/shop");
    assert_eq!(shop["metadata"]["finalizers"], json!([names::TENANT_FINALIZER]));

    away.asks(Narrowing::Shipped);
    lab.until_namespace_gone("doomed-no-webhook");
    lab.until_reason(DATABASE, lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap(), "Released");

    let spec = json!({"provision": {"instanceRef": {"name": "main"}}});
    let Err(kube::Error::Api(status)) = lab.would_create(TENANT, "late", &spec) else { panic!("admitted") };
    assert_eq!(status.code, 500, "the webhook must still be down: {status:?}");
    lab.assert_invariants();
}

/// Denies the deletion of Tenants until the policy binding `keep-tenants` is deleted.
fn deny_tenant_deletion(lab: &Lab) {
    let (version, metadata) = ("admissionregistration.k8s.io/v1", json!({"name": "keep-tenants"}));
    let rule = json!({"apiGroups": [GROUP], "apiVersions": ["*"], "operations": ["DELETE"],
        "resources": ["postgresqltenants"]});
    let policy = json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicy", "metadata": metadata,
        "spec": {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]}});
    let binding = json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicyBinding", "metadata": metadata,
        "spec": {"policyName": "keep-tenants", "validationActions": ["Deny"]}});
    lab.cluster().apply(&policy);
    lab.cluster().apply(&binding);
    lab.cluster().wait_for_policies();
}

#[test]
#[ignore = "slow"]
fn a_new_tenant_in_a_terminating_namespace_is_not_bound() {
    let lab = Arc::new(Lab::running("namespace-first"));
    lab.another_namespace("doomed-first");
    lab.bound_tenant("doomed-first/bound");
    wait_until("the binding's Event is sent", || events_sent(&lab, "doomed-first") > 0);
    lab.until_at_rest();
    let (events, steps) = (events_sent(&lab, "doomed-first"), lab.write_steps());

    deny_tenant_deletion(&lab);
    // Hide the new Tenant from the controller until the namespace is terminating.
    lab.proxy.pause_watch("postgresqltenants");
    lab.tenant("doomed-first/new");
    lab.delete_namespace("doomed-first");

    // A delay of zero changes nothing. The rule only counts the controller's reads of the namespace.
    let asked = lab.proxy.on_reads(usize::MAX, Fault::Delay(Duration::ZERO), |read| {
        read.target.ends_with("/namespaces/doomed-first")
    });
    lab.proxy.resume_watch("postgresqltenants");

    // The namespace controller waits a few seconds before it empties a terminating namespace. During that time, Covenant
    // must notice that the namespace is terminating and not bind the new Tenant. The policy makes that time long enough.
    wait_until("the controller reads the namespace", || lab.proxy.hits(asked) > 0);
    let new = lab.get(TENANT, "doomed-first/new");
    assert!(new["metadata"]["deletionTimestamp"].is_null(), "the new Tenant must not be terminating yet");
    assert!(new["status"]["phase"].is_null(), "binding must not begin: {new:#}");
    assert!(new["metadata"]["finalizers"].is_null(), "binding must not begin: {new:#}");
    assert_eq!(ready_reason(&lab.get(TENANT, "doomed-first/bound")), "BindingComplete");

    lab.cluster().kubectl(&["delete", "validatingadmissionpolicybinding", "keep-tenants"]).success();
    lab.until_namespace_gone("doomed-first");
    lab.until_reason(DATABASE, lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap(), "Released");
    lab.assert_invariants();

    assert_eq!(
        lab.write_steps()[steps.len()..],
        ["RecordRelease", "RemoveTenantFinalizer", "released"],
        "only the bound Tenant's release may be written"
    );
    assert_eq!(events_sent(&lab, "doomed-first"), events, "a terminating namespace must get no Event");
}
