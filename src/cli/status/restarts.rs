//! Corrects the advice to restart a workload where the restart would lock it out of its database.

use std::collections::HashMap;

use serde_json::json;

use super::advice::NEED_RESTART;
use super::subject::Subject;
use crate::api::conditions::PodsCondition;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::server::Server;
use crate::rules::scan::collect::cluster::{CHANGE_PASSWORD_FIRST, DatabasePasswords};
use crate::rules::scan::{ObjectRef, SecretName};

pub(super) fn advise(server: &Server, subjects: &mut [Subject]) {
    let mut by_namespace = HashMap::new();
    for Subject { object: contract, report, .. } in subjects {
        let Some(namespace) = &report.namespace else { continue };
        let Some(name) = EffectiveContract::of_object(contract).secret_name else { continue };
        for problem in &mut report.problems {
            let needs_restart = problem.condition == PodsCondition::PodsCurrent.as_str()
                && NEED_RESTART.iter().any(|reason| reason.as_str() == problem.reason);
            let Some(remedy) = problem.remedy.as_mut().filter(|_| needs_restart) else { continue };
            let passwords = by_namespace.entry(namespace.clone()).or_insert_with(|| read(server, namespace));
            if passwords.are_in(&SecretName::new(namespace, name)) {
                remedy.step = CHANGE_PASSWORD_FIRST;
            }
        }
    }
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
