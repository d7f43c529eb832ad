//! Finds SealedSecrets that cannot be decrypted.
//!
//! - `SealedForOtherNamespace`: it was probably encrypted for another namespace or name. kubeseal records both in
//!   `spec.template`.
//! - `ValueNotSealed`: a value in `spec.encryptedData` is not what kubeseal writes.

use serde_json::Value;

use super::Manifest;
use crate::format::is_dns_subdomain;
use crate::go::quote::quote_bounded;
use crate::rules::plausibility::{decode_base64, is_sops_ciphertext};
use crate::scan::pointer::step;
use crate::scan::sops::{SEALED_VALUES, sealed_for};
use crate::scan::{Finding, ObjectRef, ScanReason, entries_at, redact, word_at};

pub(super) fn check(manifest: &Manifest<'_>) -> Vec<Finding> {
    if manifest.reference.kind != "SealedSecret" || manifest.facts.settings.is_cluster {
        return Vec::new();
    }
    let Some(secret) = manifest.secret() else { return Vec::new() };
    Vec::from_iter(sealed_for_other(manifest.object, manifest.reference).map(|it| it.about(&secret, None)))
}

/// Warns if the SealedSecret's namespace or name differs from its template's, and its scope does not allow that.
fn sealed_for_other(object: &Value, reference: &ObjectRef) -> Option<Finding> {
    let (field, (own, sealed)) =
        sealed_for(object).iter().find_map(|it| Some((*it, differing(object, it)?)))?;
    let (mismatch, remedy) = if field == "namespace" {
        (
            format!("is in namespace {own}, but its template says {sealed}"),
            format!("seal it again for namespace {own}"),
        )
    } else {
        (format!("has the name {sealed} in its template"), format!("seal it again for the name {own}"))
    };

    let summary = format!(
        "{reference} {mismatch}. If it was sealed for the name and namespace in the template, it cannot be decrypted"
    );
    Some(Finding::warning(ScanReason::SealedForOtherNamespace, reference, summary, &remedy))
}

/// Returns the quoted values of a field in the object's metadata and in the template's, if they differ. An invalid name does
/// not count, because it has a placeholder.
fn differing(object: &Value, field: &str) -> Option<(String, String)> {
    let name_in =
        |at: &str| word_at(object, &format!("{at}/metadata/{field}")).filter(|it| is_dns_subdomain(it));
    let own = name_in("")?;
    let sealed = name_in("/spec/template")?;
    (own != sealed).then(|| (quote_bounded(own), quote_bounded(sealed)))
}

/// Reports the values in `spec.encryptedData` that cannot be ciphertext.
pub(super) fn unsealed_values(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest { object, reference, deployment, .. } = manifest;
    // The values of a chart that nothing deploys are meant to be replaced, and a cluster reports the failure itself.
    if reference.kind != "SealedSecret" || deployment.is_none() {
        return Vec::new();
    }
    let Some(secret) = manifest.secret() else { return Vec::new() };

    let mut findings = Vec::new();
    for (key, value) in entries_at(object, SEALED_VALUES) {
        let Some(text) = value.as_str() else { continue };
        if is_replaced_later(text) || may_be_ciphertext(text) {
            continue;
        }

        let summary = format!(
            "the key {} of {reference} is not sealed, or is cut off, so the controller unseals none of the keys",
            quote_bounded(redact::key(key))
        );
        let remedy =
            "seal the value with kubeseal; if a credential was committed as plain text or base64, replace it";
        let finding = Finding::warning(ScanReason::ValueNotSealed, reference, summary, remedy);
        findings.push(finding.about(&secret, Some(key)).at(&format!("{SEALED_VALUES}{}", step(key))));
    }
    findings
}

fn is_replaced_later(text: &str) -> bool {
    text.contains("${") || text.contains("{{") || is_sops_ciphertext(text)
}

/// kubeseal writes the base64 of a length in two bytes, an encrypted session key of that length, and the encrypted value.
fn may_be_ciphertext(text: &str) -> bool {
    let Some(bytes) = decode_base64(text.as_bytes()) else { return false };
    let Some((length, rest)) = bytes.split_first_chunk() else { return false };
    rest.len() >= usize::from(u16::from_be_bytes(*length))
}
