//! Notes the workloads of a contract whose restart Kubernetes would not stop if the new Pods crashed: they have no probe, and
//! the controller cannot set their `minReadySeconds`.

use serde_json::Value;

use super::subject::Subject;
use crate::api::secret_contract::EffectiveContract;
use crate::api::{Kind, raw};
use crate::cli::server::Server;
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Lookup, MinReady, Obstacle, WorkloadFacts};
use crate::rules::text::first_of;

/// The maximum number of workloads to name.
const SHOWN: usize = 5;

/// Adds the note to the contracts that were named. A list of contracts would take a request for each of their workloads.
pub(super) fn note(server: &Server, subjects: &mut [Subject]) {
    let named =
        subjects.iter_mut().filter(|subject| subject.is_named && subject.kind == Kind::SecretContract);
    for Subject { object, report, .. } in named {
        let read =
            |plural: &str, name: &str| server.read("apps/v1", plural, report.namespace.as_deref(), name);
        let note = of_contract(object, read);
        report.notes.extend(note);
    }
}

/// `read` gets a workload by its resource and name.
fn of_contract(object: &Value, read: impl Fn(&str, &str) -> Lookup<Value>) -> Option<String> {
    let contract = EffectiveContract::of_object(object);
    if !contract.restart_on_change {
        return None;
    }

    let mut unprotected = Vec::new();
    let mut probe = "a probe";
    for reference in contract.workloads.iter().filter(|reference| reference.is_restartable()) {
        let (Some(kind), Some(name)) = (reference.kind, reference.name) else { continue };
        let Some(plural) = kind.plural() else { continue };
        // Someone who may not read the workload gets no note.
        let Lookup::Found(workload) = read(plural, name) else { continue };
        let WorkloadFacts { rollout, protection, .. } = WorkloadFacts::of_object(&workload);
        // The field must stay below the progress deadline.
        if rollout.min_ready != MinReady::Chosen && rollout.progress_deadline != Some(1) {
            continue;
        }
        if matches!(rollout.obstacle, Some(Obstacle::Owned | Obstacle::OnDelete | Obstacle::Partition)) {
            // Covenant never restarts it. A paused workload keeps its note, because a pause ends.
            continue;
        }
        if raw::integer(workload.get("spec"), "replicas") == Some(0) {
            // It has no Pods to replace. It may only supply the template of an Argo Rollout.
            continue;
        }

        let containers: Vec<&str> = reference.containers.iter().map(|listed| listed.value).collect();
        if !protection.covers(&containers, reference.include_init_containers) {
            unprotected.push(format!("{} {}", kind.as_str(), quote_bounded(name)));
            if protection.forbids_probes(&containers) {
                probe = "a probe (for an init container, to a regular container)";
            }
        }
    }

    let (verb, owner) = match unprotected.len() {
        0 => return None,
        1 => ("has", "the workload's"),
        _ => ("have", "each workload's"),
    };
    Some(format!(
        "Note: {} {verb} no readiness probe on a container that the contract selects, and minReadySeconds: 0 or a \
         progress deadline of one second. A restart with a wrong value can therefore replace all Pods before they crash, \
         and go on to the next workload. Add {probe}, or remove that setting from {owner} spec",
        first_of(unprotected.into_iter(), SHOWN)
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The note for a contract with these `workloadRefs`. A workload's name says what it is like.
    fn note_for(restarts: bool, references: &[Value]) -> Option<String> {
        let contract =
            json!({"spec": {"rotation": {"restartOnChange": restarts}, "workloadRefs": references}});
        of_contract(&contract, |_, name| {
            let containers = json!([{"name": "app"}, {"name": "proxy", "readinessProbe": {}}]);
            let owner =
                json!({"apiVersion": "example.com/v1", "kind": "Shop", "name": "shop", "controller": true});
            let zero = json!([{"manager": "helm", "fieldsV1": {"f:spec": {"f:minReadySeconds": {}}}}]);
            let found = match name {
                "unset" => return Lookup::Found(json!({})),
                "forbidden" => Lookup::Forbidden,
                "absent" => Lookup::Absent,
                "patient" => Lookup::Found(json!({"spec": {"minReadySeconds": 20}})),
                "proxied" => {
                    Lookup::Found(json!({"spec": {"template": {"spec": {"containers": containers}}}}))
                }
                "template" => Lookup::Found(json!({"spec": {"replicas": 0}})),
                "migrated" | "migrated-bare" => {
                    let containers = if name == "migrated" { containers } else { json!([{"name": "app"}]) };
                    let pod = json!({"containers": containers, "initContainers": [{"name": "migrate"}]});
                    Lookup::Found(json!({"spec": {"template": {"spec": pod}}}))
                }
                "owned" => Lookup::Found(json!({"metadata": {"ownerReferences": [owner]}})),
                "on-delete" => Lookup::Found(json!({"spec": {"updateStrategy": {"type": "OnDelete"}}})),
                "partitioned" => {
                    Lookup::Found(json!({"spec": {"updateStrategy": {"rollingUpdate": {"partition": 1}}}}))
                }
                _ => Lookup::Found(json!({})),
            };
            found.map(|mut workload| {
                workload["metadata"]["managedFields"] = zero;
                workload
            })
        })
    }

    fn deployment(name: &str) -> Value {
        json!({"kind": "Deployment", "name": name})
    }

    #[test]
    fn one_note_names_the_unprotected_workloads_and_the_remedy() {
        let beside_proxy = json!({"kind": "StatefulSet", "name": "proxied", "containers": ["app"]});
        let note = note_for(true, &[deployment("bare"), deployment("patient"), beside_proxy]).unwrap();
        assert!(
            note.starts_with("Note: Deployment \"bare\", StatefulSet \"proxied\" have no readiness probe"),
            "{note}"
        );
        assert!(note.ends_with("remove that setting from each workload's spec"), "{note}");
    }

    #[test]
    fn no_probe_is_advised_for_an_init_container() {
        let note = |name: &str| {
            let reference = json!({"kind": "Deployment", "name": name, "containers": ["migrate"], "includeInitContainers": true});
            note_for(true, &[reference])
        };

        assert_eq!(note("migrated"), None);
        assert!(note("migrated-bare").unwrap().contains("to a regular container"));
    }

    #[test]
    fn a_workload_that_is_protected_unread_or_never_restarted_gets_no_note() {
        assert_eq!(note_for(false, &[deployment("bare")]), None);
        for name in ["unset", "patient", "proxied", "forbidden", "absent", "owned", "template"] {
            assert_eq!(note_for(true, &[deployment(name)]), None, "{name}");
        }
        for name in ["on-delete", "partitioned"] {
            assert_eq!(note_for(true, &[json!({"kind": "StatefulSet", "name": name})]), None, "{name}");
        }

        let job = json!({"kind": "CronJob", "name": "bare"});
        let pulling = json!({"kind": "Deployment", "name": "bare", "consumption": "ImagePull"});
        assert_eq!(note_for(true, &[job, pulling]), None);
    }
}
