//! `NotInjected` and `ContractUnknown`: the Pods of a workload do not get the variables that a contract should inject.

use super::{Manifest, Scope};
use crate::api::secret_contract::effective::WorkloadKind;
use crate::go::quote::quote_bounded;
use crate::rules::injection::{self, Contract, Coverage, Error};
use crate::scan::collect::Facts;
use crate::scan::collect::users::user_identity;
use crate::scan::{Finding, ObjectRef, ScanReason, SecretName};

/// Reports why the webhook would refuse the Pods of a workload.
pub(super) fn variables(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest { object, reference, collected, facts, .. } = manifest;
    let user = || facts.users.by_identity.get(&user_identity(object, reference));
    let finding = |error: &Error| match error {
        Error::UnknownContract(name) if facts.injection.may_be_unseen(&reference.namespace, name) => {
            Some(unknown_contract(reference, name))
        }
        // `opt_in` reports this error.
        Error::NoAnnotation(_) => None,
        _ => Some(not_injected(facts, reference, user().map_or(&[], |it| &it.injection.contracts), error)),
    };
    collected.injection_errors.iter().filter_map(finding).collect()
}

/// Reports workloads that lack the label or annotation for injection, or whose namespace the webhook does not cover.
pub(super) fn opt_in(&Scope { facts, .. }: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (namespace, contracts) in &facts.injection.contracts {
        for (name, contract) in contracts {
            for (kind, workload) in contract.workloads() {
                let group = if WorkloadKind::from_word(kind).is_batch() { "batch" } else { "apps" };
                let identity = [group, kind, namespace, workload].map(str::to_owned);
                let Some(user) = facts.users.by_identity.get(&identity) else { continue };
                if facts.users.only_in_cluster.contains(&identity)
                    && !facts.injection.has_contract(namespace, name)
                {
                    // Both the workload and the contract come from the cluster, so the scanned manifests are not at
                    // fault.
                    continue;
                }

                let errors = injection::missing_opt_in(&user.injection, name);
                findings.extend(
                    errors
                        .iter()
                        .map(|error| not_injected(facts, &user.object, std::slice::from_ref(name), error)),
                );
            }
        }
    }

    let own = facts
        .users
        .by_identity
        .iter()
        .filter(|(identity, _)| !facts.users.only_in_cluster.contains(*identity));
    for (_, user) in own.filter(|(_, user)| user.injection.is_labelled()) {
        let namespace = &user.object.namespace;
        let coverage = facts.injection.coverage.get(namespace).copied();
        let error = coverage.unwrap_or_else(|| Coverage::as_shipped(namespace)).error(true);
        findings
            .extend(error.map(|error| not_injected(facts, &user.object, &user.injection.contracts, &error)));
    }
    findings
}

/// If the error concerns just one contract that the scan has found, the finding is about its Secret.
fn not_injected(facts: &Facts, workload: &ObjectRef, concerned: &[String], error: &Error) -> Finding {
    let summary = match workload.kind.as_str() {
        "Pod" => format!("{workload} {error}"),
        _ => format!("{workload} {}", error.of_workload()),
    };

    let known = facts.injection.contracts.get(&workload.namespace);
    let contract = if let [name] = concerned { known.and_then(|known| known.get(name)) } else { None };
    let secret = contract.and_then(Contract::secret).map(|name| SecretName::new(&workload.namespace, name));
    Finding { secret, ..Finding::error(ScanReason::NotInjected, workload, summary, error.remedy()) }
}

fn unknown_contract(workload: &ObjectRef, name: &str) -> Finding {
    let name = quote_bounded(name);
    let summary = format!(
        "{workload} names SecretContract {name}, which the scan has not found, so the variables that it \
         injects are not checked"
    );
    let remedy = "add the contract to the scanned manifests, or use --server to look it up in your cluster, \
        which needs permission to list contracts";
    Finding::note(ScanReason::ContractUnknown, workload, summary, remedy)
}
