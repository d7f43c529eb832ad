//! `AppliedWithForce`, `PlaceholderSubstituted` and `NotDecrypted`: an object is right as written, but Flux or Argo CD spoils it
//! when it applies it.

use serde_json::Value;

use super::Manifest;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::scan::handling::{
    ARGO_SYNC_OPTIONS, Deployment, FLUX_FORCE, Handling, has_flux_setting, is_decryption_disabled,
    is_forced_by_argo,
};
use crate::scan::{Finding, ScanReason, SecretName};

pub(super) fn forced(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest { object, reference, deployment: Some(Deployment { by, handling, .. }), .. } = manifest
    else {
        return Vec::new();
    };

    let (secret, effect) = match Kind::of(&reference.api_version, &reference.kind) {
        Some(Kind::PostgreSQLTenant) => {
            (manifest.secret(), "With reclaimPolicy Delete, that drops the database")
        }
        Some(Kind::SecretContract) => {
            let name = EffectiveContract::of_object(object).secret_name;
            let secret = name.map(|name| SecretName::new(&reference.namespace, name));
            (secret, "If the contract injects variables, new Pods of its workloads are then refused")
        }
        _ => return Vec::new(),
    };

    let Some(remedy) = remedy_for_force(object, handling, by) else { return Vec::new() };
    let summary = format!(
        "{reference} is applied with force, so if an edit is refused as invalid, the GitOps tool deletes \
         the object and then fails to recreate it. {effect}"
    );
    vec![Finding { secret, ..Finding::warning(ScanReason::AppliedWithForce, reference, summary, &remedy) }]
}

pub(super) fn substituted(manifest: &Manifest<'_>) -> Vec<Finding> {
    let Some(Deployment { by, .. }) = manifest.deployment.filter(|it| it.handling.loses_placeholders) else {
        return Vec::new();
    };
    let tenant = manifest.reference;
    let summary = format!(
        "{by} takes the placeholders in delivery.keys of {tenant} for Flux variables, so the build fails or the \
         Secret gets empty values"
    );
    let remedy = "write them like $${host}. Or, if the Tenant uses no Flux variables, annotate it with \
                  kustomize.toolkit.fluxcd.io/substitute: disabled";
    let finding = Finding::warning(ScanReason::PlaceholderSubstituted, tenant, summary, remedy);
    vec![Finding { secret: manifest.secret(), ..finding }]
}

pub(super) fn not_decrypted(&Manifest { object, reference, deployment, .. }: &Manifest<'_>) -> Vec<Finding> {
    let Some(Deployment { by, .. }) = deployment.filter(|it| it.stays_encrypted) else {
        return Vec::new();
    };
    let summary = format!("{reference} is encrypted by SOPS, but {by} applies it without decryption");
    let remedy = if is_decryption_disabled(object) {
        "remove the annotation kustomize.toolkit.fluxcd.io/decrypt"
    } else {
        "set spec.decryption of that Kustomization, with a secretRef for an age or PGP key, or move the Secret out of \
         its path"
    };
    let secret = SecretName::new(&reference.namespace, &reference.name);
    vec![Finding::warning(ScanReason::NotDecrypted, reference, summary, remedy).about(&secret, None)]
}

/// Says how to stop the forced apply of `object`. `None` if it is not applied with force.
fn remedy_for_force(object: &Value, handling: Handling, by: &str) -> Option<String> {
    if is_forced_by_argo(object) {
        Some(format!("remove Force=true from the annotation {ARGO_SYNC_OPTIONS}"))
    } else if ["IfNotPresent", "Ignore"].iter().any(|policy| has_flux_setting(object, "ssa", policy)) {
        None
    } else if handling.is_forced {
        Some(format!("remove force from {by}, and set {FLUX_FORCE}: enabled on the objects that need it"))
    } else if has_flux_setting(object, "force", "enabled") {
        Some(format!("remove {FLUX_FORCE} from it"))
    } else {
        None
    }
}
