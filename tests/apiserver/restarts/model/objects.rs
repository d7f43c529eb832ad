//! The manifests of a world.

use covenant::api::names::REVOKED_AT_ANNOTATION;
use serde_json::{Value, json};

use super::world::{Contract, IGNORED_KEYS, Kind, NAMED_KEYS, Secret, Setting, Take, Workload, World};

pub fn secret(namespace: &str, secret: &Secret) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "stringData": secret.values,
        "metadata": {"name": secret.name, "namespace": namespace, "annotations": annotations(secret)}})
}

/// The merge patch that turns `before` into `after`.
pub fn secret_patch(before: &Secret, after: &Secret) -> Value {
    let mut patch = json!({"metadata": {"annotations": annotations(after)}});
    for key in before.differences(after) {
        match after.value(key) {
            Some(value) => patch["stringData"][key] = json!(value),
            None => patch["data"][key] = Value::Null,
        }
    }
    patch
}

fn annotations(secret: &Secret) -> Value {
    secret.revoked.map_or(json!({}), |time| json!({REVOKED_AT_ANNOTATION: time}))
}

pub fn contract(namespace: &str, contract: &Contract) -> Value {
    let rule = |(key, min)| json!({"name": key, "minLength": min});
    let reference = |name| json!({"apiVersion": "apps/v1", "kind": format!("{:?}", Workload::named(name).kind), "name": name});
    let mut rotation = json!({"restartOnChange": contract.has(Setting::RestartOnChange)});
    if contract.has(Setting::IgnoreKeys) {
        rotation["ignoreKeys"] = json!(IGNORED_KEYS);
    }
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": contract.name, "namespace": namespace},
        "spec": {"secretRef": {"name": contract.secret}, "rotation": rotation,
            "requiredKeys": contract.rules().into_iter().map(rule).collect::<Value>(),
            "workloadRefs": contract.workloads.iter().copied().map(reference).collect::<Value>()}})
}

/// A workload whose image has the tag `release`.
pub fn workload(namespace: &str, world: &World, workload: &Workload, release: usize) -> Value {
    let mut env = Vec::new();
    let mut env_from = Vec::new();
    for (secret, take) in workload.secrets {
        let optional = world.secrets[secret].is_optional;
        match take {
            Take::EnvFrom => env_from.push(json!({"secretRef": {"name": secret, "optional": optional}})),
            Take::NamedKeys => env.extend(NAMED_KEYS.map(|key| {
                let reference = json!({"name": secret, "key": key, "optional": optional});
                json!({"name": format!("{secret}_{key}"), "valueFrom": {"secretKeyRef": reference}})
            })),
        }
    }
    let labels = json!({"app": workload.name});
    let container = json!({"name": "app", "image": format!("app:{release}"), "env": env, "envFrom": env_from,
        "readinessProbe": {"tcpSocket": {"port": 80}}});
    // The node has no kubelet, and so gets taints.
    let pod = json!({"containers": [container], "tolerations": [{"operator": "Exists"}], "automountServiceAccountToken": false});
    let mut spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    if workload.shuts_down_slowly {
        // Without a finalizer, a Pod that is bound to no node disappears at once.
        spec["template"]["metadata"]["finalizers"] = json!(["example.com/shutdown"]);
    }
    if workload.kind != Kind::DaemonSet {
        spec["replicas"] = json!(workload.replicas);
    }
    if workload.kind == Kind::Deployment {
        spec["progressDeadlineSeconds"] = json!(workload.kind.deadline_seconds());
    }
    json!({"apiVersion": "apps/v1", "kind": format!("{:?}", workload.kind),
        "metadata": {"name": workload.name, "namespace": namespace}, "spec": spec})
}
