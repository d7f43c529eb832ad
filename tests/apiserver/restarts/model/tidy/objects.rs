//! The manifests of a world.

use covenant::api::names::REVOKED_AT_ANNOTATION;
use serde_json::{Value, json};

use super::super::common::{self, SHUTDOWN_FINALIZER};
use super::world::{Contract, IGNORED_KEYS, NAMED_KEYS, Secret, Setting, Take, Workload, World};

pub fn secret(secret: &Secret) -> Value {
    let mut object = common::secret(secret.name, json!(secret.values));
    object["metadata"]["annotations"] = annotations(secret);
    object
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

pub fn contract(contract: &Contract) -> Value {
    let rule = |(key, min)| json!({"name": key, "minLength": min});
    let mut object = common::contract(contract.name, &contract.workloads);
    let spec = &mut object["spec"];
    spec["secretRef"]["name"] = json!(contract.secret);
    spec["requiredKeys"] = contract.rules().into_iter().map(rule).collect();
    spec["rotation"]["restartOnChange"] = json!(contract.has(Setting::RestartOnChange));
    if contract.has(Setting::IgnoreKeys) {
        spec["rotation"]["ignoreKeys"] = json!(IGNORED_KEYS);
    }
    object
}

/// A workload whose image has the tag `release`.
pub fn workload(world: &World, workload: &Workload, release: usize) -> Value {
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

    let container = json!({"name": "app", "image": format!("app:{release}"), "env": env, "envFrom": env_from,
        "readinessProbe": common::probe()});
    let mut object = common::workload(workload.name, workload.replicas, &[container]);
    if workload.shuts_down_slowly {
        object["spec"]["template"]["metadata"]["finalizers"] = json!([SHUTDOWN_FINALIZER]);
    }
    object
}
