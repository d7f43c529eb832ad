//! The manifests of an untidy world.

use serde_json::{Value, json};

use super::super::world::DB;
use super::world::{DEADLINE_SECONDS, LEDGER, Trouble, WORKER, Workload, World};

const FROZEN: &str = "frozen";

/// A policy and its binding, which refuse the controller's patches of a workload with the label `frozen`.
pub fn policy() -> [Value; 2] {
    let version = "admissionregistration.k8s.io/v1";
    let rule = json!({"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["UPDATE"],
        "resources": ["deployments", "statefulsets"]});
    let validation = json!({"expression": "!request.userInfo.username.endsWith(':covenant-controller')",
        "message": "this workload is frozen", "reason": "Forbidden"});
    [
        json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicy", "metadata": {"name": FROZEN},
            "spec": {"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]}}),
        json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicyBinding", "metadata": {"name": FROZEN},
            "spec": {"policyName": FROZEN, "validationActions": ["Deny"],
                "matchResources": {"objectSelector": {"matchLabels": {FROZEN: "true"}}}}}),
    ]
}

pub fn secret(namespace: &str, world: &World) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": DB, "namespace": namespace},
        "stringData": data(world)})
}

pub fn data(world: &World) -> Value {
    json!({"password": format!("password-{}", world.password())})
}

pub fn contract(namespace: &str, world: &World) -> Value {
    let reference =
        |workload: &Workload| json!({"apiVersion": "apps/v1", "kind": kind(workload), "name": workload.name});
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": DB, "namespace": namespace},
        "spec": {"secretRef": {"name": DB}, "requiredKeys": [{"name": "password"}], "rotation": {"restartOnChange": true},
            "workloadRefs": world.workloads.iter().map(reference).collect::<Value>()}})
}

pub fn workload(namespace: &str, workload: &Workload) -> Value {
    let image = format!("app:{}", workload.release);
    let container = |name| {
        json!({"name": name, "image": image, "envFrom": [{"secretRef": {"name": DB}}],
        "readinessProbe": {"tcpSocket": {"port": 80}}})
    };
    let mut containers = vec![container("app")];
    if workload.has_proxy {
        containers.push(container("proxy"));
    }
    let labels = json!({"app": workload.name});
    // Without a finalizer, a Pod that is bound to no node disappears at once.
    let template = json!({"metadata": {"labels": labels, "finalizers": ["example.com/shutdown"]},
        "spec": {"containers": containers, "automountServiceAccountToken": false}});
    let mut spec =
        json!({"replicas": workload.replicas, "selector": {"matchLabels": labels}, "template": template});
    if workload.name != LEDGER {
        spec["progressDeadlineSeconds"] = json!(DEADLINE_SECONDS);
    }
    if workload.recreates {
        spec["strategy"] = json!({"type": "Recreate"});
    } else if workload.name == WORKER {
        spec["strategy"] =
            json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 2}});
    }
    let frozen = json!({FROZEN: workload.has(Trouble::Refusal).to_string()});
    json!({"apiVersion": "apps/v1", "kind": kind(workload),
        "metadata": {"name": workload.name, "namespace": namespace, "labels": frozen}, "spec": spec})
}

fn kind(workload: &Workload) -> &'static str {
    if workload.name == LEDGER { "StatefulSet" } else { "Deployment" }
}
