//! Corrects the advice to restart a workload where the restart would give it a faulty Secret, or lock it out of its
//! database.

use std::collections::HashMap;

use serde_json::{Value, json};

use super::advice::NEED_RESTART;
use super::subject::Subject;
use crate::api::conditions::{ConditionStatus, PodsCondition, WorkloadFindingReason};
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::cli::server::Server;
use crate::cli::view::status_of;
use crate::rules::restart_advice;
use crate::scan::collect::cluster::{CHANGE_PASSWORD_FIRST, DatabasePasswords};
use crate::scan::{ObjectRef, SecretName};

const CORRECT_FIRST: &str =
    "new Pods may get an invalid Secret, so correct the other problems before you restart";

pub(super) fn advise(server: &Server, subjects: &mut [Subject]) {
    let mut by_namespace = HashMap::new();
    for Subject { object: contract, report, .. } in subjects {
        let Some(namespace) = &report.namespace else { continue };
        let Some(name) = EffectiveContract::of_object(contract).secret_name else { continue };
        let may_be_faulty =
            report.stored != ConditionStatus::True || lacks_taken_key(contract) || cannot_start(contract);

        for problem in &mut report.problems {
            let needs_restart = problem.condition == PodsCondition::PodsCurrent.as_str()
                && NEED_RESTART.iter().any(|reason| reason.as_str() == problem.reason);
            if !needs_restart {
                continue;
            }

            let Some(remedy) = &mut problem.remedy else { continue };
            if may_be_faulty {
                remedy.step = CORRECT_FIRST;
                remedy.command = None;
                continue;
            }

            let passwords = by_namespace.entry(namespace.clone()).or_insert_with(|| read(server, namespace));
            if passwords.are_in(&SecretName::new(namespace, name)) {
                remedy.step = CHANGE_PASSWORD_FIRST;
            }
        }
    }
}

fn cannot_start(contract: &Value) -> bool {
    let SecretContractStatus { workloads, .. } = status_of(contract);
    workloads.iter().any(restart_advice::cannot_start)
}

/// Whether a workload of the contract needs a key that the Secret lacks. The contract can be Ready all the same.
pub(super) fn lacks_taken_key(contract: &Value) -> bool {
    let SecretContractStatus { workload_findings, .. } = status_of(contract);
    workload_findings.iter().any(|one| one.reason == WorkloadFindingReason::KeyNotInSecret.as_str())
}

fn read(server: &Server, namespace: &str) -> DatabasePasswords {
    let mut passwords = DatabasePasswords::default();
    for (kind, plural) in [("Deployment", "deployments"), ("StatefulSet", "statefulsets")] {
        let reference = ObjectRef::new(&json!({"kind": kind}), namespace, 0);
        // Someone who may not list the workloads gets the usual advice.
        let _ = server.for_each("apps/v1", plural, Some(namespace), |it| passwords.add(&it, &reference));
    }
    passwords
}
