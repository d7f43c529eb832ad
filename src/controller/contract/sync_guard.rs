//! Reports when a contract's label `guard-syncs` has no effect. The guard itself is the admission policy in
//! `manifests/sync-guard`, whose conditions this module mirrors.

use serde_json::Value;

use super::reconcile::Contracts;
use super::references::{POLICY, POLICY_BINDING, Referent};
use crate::api::names::{GUARD_SYNCS_LABEL, SYNC_GUARD_POLICY, TENANT_SECRET_TYPE};
use crate::api::raw;
use crate::api::secret_contract::EffectiveContract;
use crate::cluster::objects;
use crate::objects::ObjectName;
use crate::rules::facts::{ContractFacts, Lookup};

const POLICIES: &str = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
const BINDINGS: &str = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings";

const NOT_INSTALLED: &str = "the guard is not installed; ask a cluster administrator to install it with \
    manifests/sync-guard or the Helm value syncGuard.enabled";

impl Contracts {
    /// Returns a note if the contract asks for the guard but is not guarded. `facts` is `None` if the spec is invalid.
    /// Sends no request for a contract without the label.
    pub(super) async fn sync_guard_note(
        &self,
        key: &ObjectName,
        contract: &Value,
        facts: Option<&ContractFacts>,
    ) -> Option<String> {
        let label = raw::text(contract.pointer("/metadata/labels"), GUARD_SYNCS_LABEL)?;
        if label == "false" {
            return None;
        }
        if let Some(cause) = why_skipped(label, &EffectiveContract::of_object(contract), facts) {
            return Some(no_effect(cause));
        }

        // Register the objects before reading them, so that a change right after the read enqueues the contract.
        self.references.add(key, [POLICY, POLICY_BINDING].map(|kind| Referent::new(kind, SYNC_GUARD_POLICY)));
        let policy = objects::read(&self.client, POLICIES, SYNC_GUARD_POLICY).await;
        let binding = objects::read(&self.client, BINDINGS, SYNC_GUARD_POLICY).await;
        match (policy, binding) {
            (Lookup::Found(_), Lookup::Found(binding)) if denies(&binding) => None,
            (Lookup::Found(_), Lookup::Found(_)) => {
                Some(no_effect(&format!("{POLICY_BINDING} {SYNC_GUARD_POLICY} lacks the action Deny")))
            }
            (Lookup::Absent, _) | (_, Lookup::Absent) => Some(no_effect(NOT_INSTALLED)),
            _ => Some(format!(
                "the label {GUARD_SYNCS_LABEL} may have no effect: the controller cannot read {POLICY} {SYNC_GUARD_POLICY} \
                 or its binding; ask a cluster administrator to check that the ClusterRole covenant-controller is up to \
                 date"
            )),
        }
    }
}

/// Why the policy would skip this contract even if it were installed.
fn why_skipped(
    label: &str,
    contract: &EffectiveContract<'_>,
    facts: Option<&ContractFacts>,
) -> Option<&'static str> {
    let Some(facts) = facts else { return Some("the spec was not evaluated") };
    if matches!(&facts.secret, Lookup::Found(secret) if secret.type_ == TENANT_SECRET_TYPE) {
        Some(
            "the Secret has the type of a Tenant's Secret, and the sync guard ignores that type; remove the label",
        )
    } else if label != "true" {
        Some("its value is not \"true\"")
    } else if !contract.policy.require_external_secret_ready {
        Some("policy.requireExternalSecretReady is not true")
    } else if contract.keys.is_empty() {
        Some("the contract has no requiredKeys")
    } else {
        None
    }
}

fn denies(binding: &Value) -> bool {
    raw::texts(binding.get("spec"), "validationActions").any(|action| action.value == "Deny")
}

fn no_effect(cause: &str) -> String {
    format!("the label {GUARD_SYNCS_LABEL} has no effect, because {cause}")
}
