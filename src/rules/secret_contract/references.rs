//! Validates a SecretContract's `secretRef`, `externalSecretRef`, `workloadRefs` and `rotation`, without looking up any
//! object.

use serde_json::Value;

use super::written;
use crate::api::Message;
use crate::api::raw::Indexed;
use crate::api::secret_contract::effective::{EffectiveContract, EffectiveWorkload, WORKLOAD_API_VERSIONS};
use crate::format::{dns_label, dns_subdomain, qualified_name, secret_key};
use crate::rules::duration;
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;
use crate::rules::{Installation, limits, syntax_errors};

/// Validates the contract's references to its Secret, ExternalSecret and workloads, and its rotation settings.
pub(super) fn check(
    object: &Value,
    contract: &EffectiveContract<'_>,
    installation: &Installation,
    findings: &mut Findings,
) {
    check_subdomain(contract.secret_name, RuleId::ContractSecretName, "spec.secretRef.name", findings);
    if let Some(reference) = contract.external_secret {
        let rule = RuleId::ContractExternalSecretName;
        check_subdomain(reference.name, rule, "spec.externalSecretRef.name", findings);
        if let Some(version) = reference.api_version {
            check_served_version(version, installation, findings);
        }
    }
    for workload in &contract.workloads {
        check_workload(workload, findings);
    }
    check_rotation(object, contract, findings);
}

fn check_subdomain(name: Option<&str>, rule: RuleId, field: &'static str, findings: &mut Findings) {
    let Some(name) = name else { return };
    for detail in syntax_errors(name, limits::NAME_CHARACTERS, dns_subdomain) {
        findings.push(Finding::invalid(rule, FieldPath::dotted(field), Shown::text(name), detail));
    }
}

fn check_served_version(version: &str, installation: &Installation, findings: &mut Findings) {
    let supported = &installation.external_secret_api_versions;
    if !supported.iter().any(|known| known == version) {
        let field = FieldPath::dotted("spec.externalSecretRef.apiVersion");
        let rule = RuleId::ContractExternalSecretVersion;
        findings.push(Finding::not_supported(rule, field, Shown::text(version), supported));
    }
}

/// The field path of an entry in `spec.workloadRefs`. It includes the apiVersion, kind and name, to identify the entry if
/// the list is reordered.
pub(super) fn path(workload: &EffectiveWorkload<'_>) -> FieldPath {
    let refs = FieldPath::dotted("spec.workloadRefs");
    match (workload.api_version, workload.kind, workload.name) {
        (Some(version), Some(kind), Some(name)) => {
            refs.keyed_item(workload.index, &format!("{version} {} {name}", kind.as_str()))
        }
        _ => refs.item(workload.index),
    }
}

fn check_workload(workload: &EffectiveWorkload<'_>, findings: &mut Findings) {
    // The schema checks `apiVersion` and `kind` separately. Check here that they belong together.
    if let Some(version) = workload.api_version.filter(|version| WORKLOAD_API_VERSIONS.contains(version))
        && let Some(kind) = workload.kind.filter(|kind| kind.is_known() && kind.api_version() != version)
    {
        let detail = format!("must be {} for a {}", kind.api_version(), kind.as_str());
        let field = path(workload).child("apiVersion");
        findings.push(Finding::invalid(RuleId::ContractWorkloadVersion, field, Shown::text(version), detail));
    }

    if let Some(name) = workload.name {
        for detail in syntax_errors(name, limits::NAME_CHARACTERS, dns_subdomain) {
            let field = path(workload).child("name");
            findings.push(Finding::invalid(RuleId::ContractWorkloadName, field, Shown::text(name), detail));
        }
    }
    for Indexed { index, value } in &workload.containers {
        for detail in syntax_errors(value, limits::LABEL_CHARACTERS, dns_label) {
            let field = path(workload).child("containers").keyed_item(*index, value);
            findings.push(Finding::invalid(RuleId::ContractContainerName, field, Shown::text(value), detail));
        }
    }
}

fn check_rotation(object: &Value, contract: &EffectiveContract<'_>, findings: &mut Findings) {
    for Indexed { index, value } in &contract.ignore_keys {
        for detail in syntax_errors(value, limits::NAME_CHARACTERS, secret_key) {
            let field = FieldPath::dotted("spec.rotation.ignoreKeys").keyed_item(*index, value);
            findings.push(Finding::invalid(RuleId::ContractKeyName, field, Shown::text(value), detail));
        }
    }
    if let Some(age) = contract.max_age {
        let field = || FieldPath::dotted("spec.rotation.maxAge");
        duration::validate(age, duration::Zero::Refused, RuleId::ContractMaxAge, field, findings);
    }

    let Some(annotation) = contract.rotated_at_annotation else { return };
    let field = || FieldPath::dotted("spec.rotation.rotatedAtAnnotation");
    let rule = RuleId::ContractRotatedAtAnnotation;
    for detail in syntax_errors(annotation, limits::ANNOTATION_CHARACTERS, annotation_errors) {
        findings.push(Finding::invalid(rule, field(), Shown::text(annotation), detail));
    }
    if written(object, &["rotation", "maxAge"]).is_none() {
        let detail = Message::new("may not be set without maxAge", "");
        findings.push(Finding::forbidden(rule, field(), detail));
    }
}

/// Validates the annotation name that `rotatedAtAnnotation` specifies, and returns the error messages.
fn annotation_errors(annotation: &str) -> Vec<String> {
    let mut errors = qualified_name(annotation);
    match annotation.split_once('/') {
        None => errors.push("must have a prefix (e.g. 'example.com/rotated-at')".to_owned()),
        Some((prefix, _)) => {
            let is_inside = |domain: &&str| {
                prefix.strip_suffix(*domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
            };
            if let Some(domain) = ["kubernetes.io", "k8s.io"].into_iter().find(is_inside) {
                errors.push(format!("must not be in the domain {domain}, which is Kubernetes' own"));
            }
        }
    }
    errors
}
