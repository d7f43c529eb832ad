//! The manifests of an untidy world.

use serde_json::{Value, json};

use super::super::common::{self, DB, LEDGER, SHUTDOWN_FINALIZER, WORKER};
use super::world::{DEADLINE_SECONDS, Trouble, Workload};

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

pub fn workload(workload: &Workload) -> Value {
    let image = format!("app:{}", workload.release);
    let container = |name| {
        json!({"name": name, "image": image, "envFrom": [{"secretRef": {"name": DB}}],
        "readinessProbe": common::probe()})
    };
    let mut containers = vec![container("app")];
    if workload.has_proxy {
        containers.push(container("proxy"));
    }

    let mut object = common::workload(workload.name, workload.replicas, &containers);
    object["metadata"]["labels"] = json!({FROZEN: workload.has(Trouble::Refusal).to_string()});
    let spec = &mut object["spec"];
    spec["template"]["metadata"]["finalizers"] = json!([SHUTDOWN_FINALIZER]);
    if workload.name != LEDGER {
        spec["progressDeadlineSeconds"] = json!(DEADLINE_SECONDS);
    }
    if workload.recreates {
        spec["strategy"] = json!({"type": "Recreate"});
    } else if workload.name == WORKER {
        spec["strategy"] =
            json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1, "maxUnavailable": 2}});
    }
    object
}
