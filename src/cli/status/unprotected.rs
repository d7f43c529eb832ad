//! Notes the workloads of a contract whose own `minReadySeconds: 0` keeps a restart from setting that field. Many charts have
//! that value without anybody having chosen it.

use serde_json::Value;

use super::subject::Subject;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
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
    let mut unprotected = Vec::new();
    for reference in contract.workloads.iter().filter(|it| contract.restart_on_change && it.is_restartable())
    {
        let (Some(kind), Some(name)) = (reference.kind, reference.name) else { continue };
        let Some(Lookup::Found(workload)) = kind.plural().map(|plural| read(plural, name)) else { continue };
        let rollout = WorkloadFacts::of_object(&workload).rollout;
        // A pause ends, unlike the other obstacles.
        let is_restarted =
            matches!(rollout.obstacle, None | Some(Obstacle::Paused)) && !rollout.wants_no_pods;
        if is_restarted && rollout.min_ready == MinReady::Chosen(0) {
            unprotected.push(format!("{} {}", kind.as_str(), quote_bounded(name)));
        }
    }

    (!unprotected.is_empty()).then(|| {
        format!(
            "Note: a restart with a wrong value can replace all Pods of {} before they crash, because of \
             minReadySeconds: 0. Remove that setting",
            first_of(unprotected.into_iter(), SHOWN)
        )
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The note for a contract with these Deployments. A workload's name says what it is like.
    fn note_for(restarts: bool, names: &[&str]) -> Option<String> {
        let references: Vec<_> =
            names.iter().map(|name| json!({"kind": "Deployment", "name": name})).collect();
        let contract =
            json!({"spec": {"rotation": {"restartOnChange": restarts}, "workloadRefs": references}});
        of_contract(&contract, |_, name| {
            let spec = match name {
                "unset" => return Lookup::Found(json!({})),
                "forbidden" => return Lookup::Forbidden,
                "patient" => json!({"minReadySeconds": 20}),
                "template" => json!({"replicas": 0}),
                "on-delete" => json!({"updateStrategy": {"type": "OnDelete"}}),
                "paused" => json!({"paused": true}),
                _ => json!({}),
            };
            let zero = json!([{"manager": "helm", "fieldsV1": {"f:spec": {"f:minReadySeconds": {}}}}]);
            Lookup::Found(json!({"metadata": {"managedFields": zero}, "spec": spec}))
        })
    }

    #[test]
    fn one_note_names_the_workloads_that_a_restart_cannot_protect() {
        let names = ["zero", "unset", "forbidden", "patient", "template", "on-delete", "paused"];
        let note = note_for(true, &names).unwrap();
        assert!(note.contains("of Deployment \"zero\", Deployment \"paused\" before"), "{note}");
        assert_eq!(note_for(false, &names), None);
    }
}
