//! Warns about objects that are right as written, but that Flux or Argo CD spoils when it applies them.

use serde_json::Value;

use super::makers::Maker;
use super::{Estate, Finding, ObjectRef, ScanReason, SecretName, word};
use crate::api::Kind;
use crate::api::postgresql_tenant::delivery::placeholders;
use crate::api::secret_contract::EffectiveContract;
use crate::rules::finding::Severity;

const FLUX_FORCE: &str = "kustomize.toolkit.fluxcd.io/force";
const FLUX_APPLY_POLICY: &str = "kustomize.toolkit.fluxcd.io/ssa";
const ARGO_SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";

/// How the Flux Kustomization that deploys an object treats it. All is false if no Kustomization is known to deploy it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Handling {
    /// The Kustomization has `force: true`.
    pub(crate) is_forced: bool,
    /// The Kustomization has no `decryption`.
    pub(crate) lacks_decryption: bool,
    /// The Kustomization's `postBuild` takes a placeholder in a Tenant's `delivery.keys` for its own variable.
    pub(crate) loses_placeholders: bool,
}

/// Whether Flux would substitute one of Covenant's placeholders in `template`. It does not if the `$` is doubled.
pub(crate) fn has_exposed_placeholder(template: &str) -> bool {
    let unescaped = template.replace("$$", "");
    placeholders().any(|name| unescaped.contains(&format!("${{{name}}}")))
}

impl Estate {
    /// Checks a Tenant or a contract against the way that the object `by` applies it. Call this after adding the object.
    pub(crate) fn add_handling(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        handling: Handling,
        by: &str,
    ) {
        let (secret, consequence) = match Kind::of(&reference.api_version, &reference.kind) {
            Some(Kind::PostgreSQLTenant) => (
                self.makers.of_object(reference).first().map(Maker::target),
                "With reclaimPolicy Delete, that drops the database",
            ),
            Some(Kind::SecretContract) => {
                let name = EffectiveContract::of_object(object).secret_name;
                let secret = name.map(|name| SecretName::new(&reference.namespace, name));
                (secret, "If it injects variables, its Pods are then refused")
            }
            _ => return,
        };
        if let Some(remedy) = remedy_for_force(object, handling, by) {
            let summary = format!(
                "{reference} is applied with force, so any invalid edit deletes it, and it cannot be created again. \
                 {consequence}"
            );
            self.warn(
                Finding::error(ScanReason::AppliedWithForce, reference, summary, &remedy),
                secret.clone(),
            );
        }
        if handling.loses_placeholders {
            let summary = format!(
                "{by} takes the placeholders in delivery.keys of {reference} for its own variables, so the build fails or \
                 the Secret gets empty values"
            );
            let remedy = "annotate the Tenant with kustomize.toolkit.fluxcd.io/substitute: disabled";
            self.warn(Finding::error(ScanReason::PlaceholderSubstituted, reference, summary, remedy), secret);
        }
    }

    /// Reports a Secret that SOPS encrypted, below the Kustomization `by`, which does not decrypt.
    /// Call this after adding the Secret.
    pub(crate) fn add_undecrypted(&mut self, reference: &ObjectRef, by: &str) {
        let summary = format!("{reference} is encrypted by SOPS, but {by} applies it without decryption");
        let remedy = "set spec.decryption of that Kustomization, or move the Secret out of its path";
        let secret = SecretName::new(&reference.namespace, &reference.name);
        self.warn(Finding::error(ScanReason::NotDecrypted, reference, summary, remedy), Some(secret));
    }

    fn warn(&mut self, finding: Finding, secret: Option<SecretName>) {
        let finding = Finding { secret, ..finding.with_severity(Severity::Warning) };
        self.errors.entry(finding.object.identity()).or_default().push(finding);
    }
}

/// Says how to stop the forced apply of `object`. `None` if it is not applied with force.
fn remedy_for_force(object: &Value, handling: Handling, by: &str) -> Option<String> {
    let annotations = object.pointer("/metadata/annotations");
    let sync_options = word(annotations, ARGO_SYNC_OPTIONS).unwrap_or_default();
    if sync_options.split(',').any(|option| option.trim() == "Force=true") {
        return Some(format!("remove Force=true from the annotation {ARGO_SYNC_OPTIONS}"));
    }
    let has = |name: &str, value: &str| {
        let maps = [annotations, object.pointer("/metadata/labels")];
        maps.into_iter().filter_map(|map| word(map, name)).any(|it| it.eq_ignore_ascii_case(value))
    };
    if has(FLUX_APPLY_POLICY, "IfNotPresent") || has(FLUX_APPLY_POLICY, "Ignore") {
        None
    } else if handling.is_forced {
        Some(format!("remove force from {by}, and set {FLUX_FORCE}: enabled on the objects that need it"))
    } else {
        has(FLUX_FORCE, "enabled").then(|| format!("remove {FLUX_FORCE} from it"))
    }
}
