//! `SealedForOtherNamespace`: a SealedSecret was probably encrypted for another namespace or name. kubeseal records both in
//! `spec.template`.

use serde_json::Value;

use super::Manifest;
use crate::format::dns_subdomain;
use crate::go::quote::quote_bounded;
use crate::rules::scan::{Finding, ObjectRef, ScanReason, word_at};

pub(super) fn check(manifest: &Manifest<'_>) -> Vec<Finding> {
    if manifest.reference.kind != "SealedSecret" || manifest.facts.settings.is_cluster {
        return Vec::new();
    }
    let Some(secret) = manifest.secret() else { return Vec::new() };
    Vec::from_iter(sealed_for_other(manifest.object, manifest.reference).map(|it| it.about(&secret, None)))
}

/// Warns if the SealedSecret's namespace or name differs from its template's, and its scope does not allow that.
fn sealed_for_other(object: &Value, reference: &ObjectRef) -> Option<Finding> {
    let has_scope = |scope: &str| {
        let annotation = |at| format!("{at}/metadata/annotations/sealedsecrets.bitnami.com~1{scope}");
        ["", "/spec/template"].iter().any(|at| word_at(object, &annotation(at)) == Some("true"))
    };
    if has_scope("cluster-wide") {
        return None;
    }
    let (mismatch, remedy) = if let Some((own, sealed)) = differing(object, "namespace") {
        (
            format!("is in namespace {own}, but its template says {sealed}"),
            format!("seal it again for namespace {own}"),
        )
    } else if let Some((own, sealed)) = differing(object, "name")
        && !has_scope("namespace-wide")
    {
        (format!("has the name {sealed} in its template"), format!("seal it again for the name {own}"))
    } else {
        return None;
    };
    let summary = format!(
        "{reference} {mismatch}. If it was sealed for the name and namespace in the template, it cannot be decrypted"
    );
    let finding = Finding::warning(ScanReason::SealedForOtherNamespace, reference, summary, &remedy);
    Some(finding)
}

/// Returns the quoted values of a field in the object's metadata and in the template's, if they differ. An invalid name does
/// not count, because it has a placeholder.
fn differing(object: &Value, field: &str) -> Option<(String, String)> {
    let name_in = |at: &str| {
        word_at(object, &format!("{at}/metadata/{field}")).filter(|it| dns_subdomain(it).is_empty())
    };
    let own = name_in("")?;
    let sealed = name_in("/spec/template")?;
    (own != sealed).then(|| (quote_bounded(own), quote_bounded(sealed)))
}
