//! Tests that a contract's status is updated when the workloads in its `workloadRefs` change.

use harness::audit::{AuditObject, audit};
use harness::contracts::{apply, condition, contract, get, secret, until};
use harness::controller::Controller;
use harness::{Finished as _, cluster, namespace, wait_until};
use serde_json::{Value, json};

/// Builds a workload that has the given container and runs no Pods.
fn workload(namespace: &str, kind: &str, name: &str, container: &Value) -> Value {
    let mut container = container.clone();
    container["name"] = json!("app");
    container["image"] = json!("example.com/app:1");
    let labels = json!({"app": name});
    let mut spec = json!({
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
    });
    match kind {
        // A DaemonSet has no replica count, so use a node selector that matches no node.
        "DaemonSet" => spec["template"]["spec"]["nodeSelector"] = json!({"example.com/none": "true"}),
        _ => spec["replicas"] = json!(0),
    }
    if kind == "StatefulSet" {
        spec["serviceName"] = json!(name);
    }
    json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": spec})
}

/// A contract spec for the Secret `web` that requires these workloads to reference it.
fn consumed_by(workloads: &[(&str, &str)]) -> Value {
    let references: Vec<Value> = workloads
        .iter()
        .map(|(kind, name)| json!({"apiVersion": "apps/v1", "kind": kind, "name": name}))
        .collect();
    json!({
        "secretRef": {"name": "web"}, "requiredKeys": [{"name": "PASSWORD"}],
        "workloadRefs": references, "policy": {"requireWorkloadReference": true},
    })
}

fn good() -> Value {
    json!({"envFrom": [{"secretRef": {"name": "web"}}]})
}

/// A container that loads the Secret with `envFrom`, but overrides its key `PASSWORD` with a literal value.
fn shadowed() -> Value {
    let mut container = good();
    container["env"] = json!([{"name": "PASSWORD", "value": "literal"}]);
    container
}

fn as_file() -> Value {
    json!({"volumeMounts": [{"name": "secret", "mountPath": "/etc/web"}]})
}

const KINDS: [&str; 3] = ["DaemonSet", "Deployment", "StatefulSet"];

#[test]
fn the_condition_follows_workloads_that_are_made_changed_and_deleted() {
    let namespace = &namespace("workloads");
    let controller = Controller::ready_in(namespace);
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&contract(namespace, "web", &consumed_by(&KINDS.map(|kind| (kind, "web")))));
    let object = ["secretcontract", namespace.as_str(), "web"];
    let put = |kind: &str, container: &Value| {
        let mut workload = workload(namespace, kind, "web", container);
        workload["spec"]["template"]["spec"]["volumes"] =
            json!([{"name": "secret", "secret": {"secretName": "web"}}]);
        apply(&workload.to_string());
    };

    let found = until(&object, "WorkloadsConfigured", "False", "WorkloadNotFound");
    assert_eq!(condition(&found, "Ready"), Some(("False".into(), "WorkloadNotFound".into())));
    assert_eq!(found["status"]["workloadFindingCount"], 0);
    for kind in KINDS {
        put(kind, &if kind == "StatefulSet" { as_file() } else { good() });
    }
    let found = until(&object, "WorkloadsConfigured", "True", "WorkloadsReferenceSecret");
    assert_eq!(condition(&found, "Ready"), Some(("True".into(), "ContractSatisfied".into())));

    for kind in KINDS {
        put(kind, &shadowed());
        let found = until(&object, "WorkloadsConfigured", "False", "ReferenceMissing");
        let finding = &found["status"]["workloadFindings"][0];
        let of = |field: &str| finding[field].as_str().unwrap_or_default();
        assert_eq!(
            (of("kind"), of("name"), of("container"), of("key"), of("reason")),
            (kind, "web", "app", "PASSWORD", "Shadowed"),
            "{found:#}"
        );
        assert_eq!(found["status"]["workloadFindingCount"], 1);
        put(kind, &good());
        let found = until(&object, "WorkloadsConfigured", "True", "WorkloadsReferenceSecret");
        assert_eq!(found["status"]["workloadFindings"], json!([]));
    }

    for kind in KINDS {
        // Add a finalizer, so that the workload stays terminating after it is deleted.
        let (hold, free) =
            (r#"{"metadata":{"finalizers":["example.com/hold"]}}"#, r#"{"metadata":{"finalizers":null}}"#);
        cluster().kubectl(&["patch", kind, "web", "-n", namespace, "--type=merge", "-p", hold]).success();
        cluster().kubectl(&["delete", kind, "web", "-n", namespace, "--wait=false"]).success();
        until(&object, "WorkloadsConfigured", "False", "WorkloadTerminating");
        cluster().kubectl(&["patch", kind, "web", "-n", namespace, "--type=merge", "-p", free]).success();
        until(&object, "WorkloadsConfigured", "False", "WorkloadNotFound");
        put(kind, &good());
        until(&object, "WorkloadsConfigured", "True", "WorkloadsReferenceSecret");
    }
    assert!(!controller.log().contains("long enough"));
    assert_eq!(controller.stop(), Some(0));
}

/// Counts the controller's GET requests for this Deployment in the audit log.
fn reads(namespace: &str, name: &str) -> usize {
    let all = audit(cluster());
    let of_workload = |object: &AuditObject| {
        object.resource == "deployments" && object.namespace == namespace && object.name == name
    };
    all.iter()
        .filter(|event| event.verb == "get" && event.user.username.ends_with(":covenant-controller"))
        .filter(|event| event.object_ref.as_ref().is_some_and(of_workload))
        .count()
}

#[test]
#[ignore = "slow"]
fn workload_status_change_triggers_no_reconcile() {
    let namespace = &namespace("status-only");
    let controller = Controller::ready_in(namespace);
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    for name in ["web", "mark"] {
        apply(&workload(namespace, "Deployment", name, &good()).to_string());
        apply(&contract(namespace, name, &consumed_by(&[("Deployment", name)])));
    }
    let of = |name: &'static str| ["secretcontract", namespace.as_str(), name];
    // `settle` waits until the controller has seen all changes to the Deployment `web`. It edits a second Deployment,
    // `mark`, and waits for the reaction. This works because one watch delivers the events of both, in order.
    let settle = |container: &Value, status: &str, reason: &str| {
        apply(&workload(namespace, "Deployment", "mark", container).to_string());
        until(&of("mark"), "WorkloadsConfigured", status, reason);
    };
    for name in ["web", "mark"] {
        until(&of(name), "Ready", "True", "ContractSatisfied");
    }
    // Edit the Deployment, so that Covenant learns its current generation from a watch event. The checks below rely on
    // Covenant ignoring later events with the same generation.
    apply(&workload(namespace, "Deployment", "web", &shadowed()).to_string());
    until(&of("web"), "WorkloadsConfigured", "False", "ReferenceMissing");
    wait_until("the Deployment has been looked at by its own controller", || {
        get(&["deployment", namespace, "web"])["status"]["observedGeneration"] == 2
    });
    settle(&shadowed(), "False", "ReferenceMissing");
    // Wait until no reconcile of `web` is queued. The controller delays one by at most a second. A stalled controller is
    // quiet too, so it must also react to `mark` after that time.
    wait_until("no reconcile of web is queued", || {
        let earlier = reads(namespace, "web");
        std::thread::sleep(std::time::Duration::from_secs(3));
        settle(&good(), "True", "WorkloadsReferenceSecret");
        settle(&shadowed(), "False", "ReferenceMissing");
        reads(namespace, "web") == earlier
    });
    let version = || get(&of("web"))["metadata"]["resourceVersion"].clone();
    let (reads_before, version_before) = (reads(namespace, "web"), version());
    assert!(reads_before > 0);
    for round in 0..5 {
        let status = json!({"status": {"replicas": round, "unavailableReplicas": round}}).to_string();
        let kind = ["--subresource=status", "--type=merge", "-p", &status];
        cluster().kubectl(&[&["patch", "deployment", "web", "-n", namespace][..], &kind].concat()).success();
    }
    cluster().kubectl(&["label", "deployment", "web", "-n", namespace, "team=a"]).success();
    settle(&good(), "True", "WorkloadsReferenceSecret");
    assert_eq!(reads(namespace, "web"), reads_before, "not read again");
    assert_eq!(version(), version_before, "not written again");

    apply(&workload(namespace, "Deployment", "web", &good()).to_string());
    until(&of("web"), "Ready", "True", "ContractSatisfied");
    assert!(reads(namespace, "web") > reads_before);
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn forbidden_workload_makes_the_status_unknown() {
    let namespace = &namespace("unread-workloads");
    let account = "secrets-alone";
    let subject = json!([{"kind": "ServiceAccount", "name": account, "namespace": "covenant-system"}]);
    let bind = |kind: &str, name: &str, role: &str| {
        let role = json!({"apiGroup": "rbac.authorization.k8s.io", "kind": role, "name": name});
        let metadata = json!({"name": format!("{account}-{name}"), "namespace": namespace});
        json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": metadata, "roleRef": role,
            "subjects": subject})
        .to_string()
    };
    let rules = json!([{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list", "watch"]}]);
    let role = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
        "metadata": {"name": account, "namespace": namespace}, "rules": rules});
    apply(
        &json!({"apiVersion": "v1", "kind": "ServiceAccount",
        "metadata": {"name": account, "namespace": "covenant-system"}})
        .to_string(),
    );
    apply(&role.to_string());
    apply(&bind("RoleBinding", account, "Role"));
    apply(&bind("ClusterRoleBinding", "covenant-controller", "ClusterRole"));
    // Until the Role applies, the status would say AccessDenied about the Secret too.
    let user = format!("system:serviceaccount:covenant-system:{account}");
    let read = json!({"namespace": namespace, "verb": "get", "resource": "secrets"});
    wait_until("the role applies", || cluster().allows(&user, &read));
    let arguments = ["--leader-elect=false", "--watch-namespace", namespace.as_str()];
    let controller = Controller::start_as(cluster(), account, namespace, &arguments);

    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&workload(namespace, "Deployment", "web", &shadowed()).to_string());
    let spec = consumed_by(&[("Deployment", "web"), ("DaemonSet", "none")]);
    apply(&contract(namespace, "web", &spec));
    let object = ["secretcontract", namespace.as_str(), "web"];
    let found = until(&object, "WorkloadsConfigured", "Unknown", "AccessDenied");
    assert_eq!(condition(&found, "Ready"), Some(("Unknown".into(), "AccessDenied".into())));
    assert_eq!(condition(&found, "KeysValid"), Some(("True".into(), "RulesSatisfied".into())));
    assert_eq!(found["status"]["workloadFindingCount"], 0);
    let conditions = found["status"]["conditions"].as_array().unwrap();
    let configured = conditions.iter().find(|condition| condition["type"] == "WorkloadsConfigured").unwrap();
    let message = configured["message"].as_str().unwrap();
    for workload in ["Deployment \"web\"", "DaemonSet \"none\""] {
        assert!(message.contains(&format!("Covenant may not read {workload}")), "{message}");
    }
    assert!(message.contains("bind the ClusterRole covenant-controller-secrets"), "{message}");

    // Grant the role that the message suggests. The status must recover as soon as the controller can watch the workloads.
    apply(&bind("RoleBinding", "covenant-controller-secrets", "ClusterRole"));
    let found = until(&object, "WorkloadsConfigured", "False", "ReferenceMissing");
    assert_eq!(found["status"]["workloadFindings"][0]["reason"], "Shadowed");
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn jobs_are_watched_only_once_a_contract_names_one() {
    let namespace = &namespace("jobs");
    let controller = Controller::ready_in(namespace);
    let was_requested = |resource: &str| {
        let is_it = |object: &AuditObject| object.resource == resource && object.namespace == *namespace;
        audit(cluster()).iter().any(|event| event.object_ref.as_ref().is_some_and(is_it))
    };
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&contract(namespace, "web", &consumed_by(&[("Deployment", "web")])));
    let object = ["secretcontract", namespace.as_str(), "web"];
    until(&object, "Ready", "False", "WorkloadNotFound");
    assert!(!was_requested("jobs"));

    let mut spec = consumed_by(&[]);
    spec["workloadRefs"] = json!([{"apiVersion": "batch/v1", "kind": "Job", "name": "migrate"}]);
    apply(&contract(namespace, "web", &spec));
    let found = until(&object, "Ready", "True", "ContractSatisfied");
    assert_eq!(condition(&found, "PodsCurrent"), None);
    cluster().kubectl(&["create", "job", "migrate", "--image=example.com/app:1", "-n", namespace]).success();
    until(&object, "Ready", "False", "ReferenceMissing");
    cluster().kubectl(&["delete", "job", "migrate", "-n", namespace]).success();
    until(&object, "Ready", "True", "ContractSatisfied");
    assert!(was_requested("jobs"));
    assert!(!was_requested("cronjobs"));
    assert_eq!(controller.stop(), Some(0));
}
