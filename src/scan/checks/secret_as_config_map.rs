//! `SecretAsConfigMap`: a Pod asks for a ConfigMap, but only an unused Secret has that name.

use std::collections::HashSet;

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::scan::collect::environment::ConfigMapReference;
use crate::scan::collect::row::row_of;
use crate::scan::unknown::may_be;
use crate::scan::{Finding, ObjectRef, ScanReason, SecretName, redact};

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    // A scan of a cluster does not list its ConfigMaps.
    if scope.facts.settings.is_cluster {
        return Vec::new();
    }
    let mut findings = Vec::new();
    for (user, pod) in scope.facts.users.with_pod_details() {
        let mut seen = HashSet::new();
        let references = pod.config_maps.iter().filter(|reference| seen.insert(&reference.name));
        findings.extend(references.filter_map(|reference| finding(scope, &user.object, reference)));
    }
    findings
}

fn finding(
    &Scope { facts, rows, roots, .. }: &Scope<'_>,
    user: &ObjectRef,
    reference: &ConfigMapReference,
) -> Option<Finding> {
    let secret = SecretName::new(&user.namespace, &reference.name);
    if facts.context.config_maps.contains(&secret) || row_of(rows, &secret).is_some() {
        return None;
    }

    // An operator that makes a Secret as a side effect may make a ConfigMap of the same name too.
    let maker = facts
        .own_makers(&secret)
        .into_iter()
        .find(|maker| !maker.is_byproduct && !roots.is_used_elsewhere(maker))?;
    let mut config_maps = roots.iter().flat_map(|root| &root.facts().context.config_maps);
    if config_maps.any(|config_map| may_be(&config_map.name, &secret.name)) {
        return None;
    }

    let summary = format!(
        "{user} needs ConfigMap {}, which is not in the scanned manifests. {secret} has the same name, and nothing uses it",
        quote_bounded(redact::name(&secret.name))
    );
    let remedy = "if you meant the Secret, use secretRef, secretKeyRef, or a volume with secret.secretName";
    let finding = Finding::warning(ScanReason::SecretAsConfigMap, user, summary, remedy);
    Some(finding.about(&secret, None).at(&reference.field).related_to(Some(&maker.object)))
}
