//! `InvalidReference`: a reference cannot work, whatever Secrets exist.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Manifest, Scope};
use crate::api::raw;
use crate::format::is_dns_subdomain;
use crate::rules::facts::WorkloadFacts;
use crate::rules::finding::Severity;
use crate::scan::collect::invalid::InvalidText;
use crate::scan::collect::syntax::{
    ENV, Level, PULL_SECRETS, SYNTAXES, Syntax, has_standard_pod, wrong_field,
};
use crate::scan::pointer::{find_in_pod, step};
use crate::scan::unknown::is_unknown;
use crate::scan::{Finding, ScanReason, SecretName, word, word_at};

/// Reports the names and keys that no Secret can have, without quoting them.
pub(super) fn names_and_keys(&Manifest { reference, collected, .. }: &Manifest<'_>) -> Vec<Finding> {
    let finding = |InvalidText { field, secret, is_optional }: &InvalidText| {
        let (summary, remedy) = match secret {
            Some(secret) => (
                format!("{reference} refers to {secret} with an invalid key name"),
                "write the name of the key, not its value; a key name may contain only letters, digits, -, _ and .",
            ),
            None => (
                format!("{reference} refers to a Secret by an invalid name"),
                "write the name of the Secret; a name may contain only lower-case letters and digits, with - or . between them",
            ),
        };
        let severity = if *is_optional { Severity::Warning } else { Severity::Error };
        let finding = Finding::error(ScanReason::InvalidReference, reference, summary, remedy);
        Finding { secret: secret.clone(), ..finding.with_severity(severity).at(field) }
    };
    collected.invalid.iter().map(finding).collect()
}

/// Reports the references that are written in fields which a Pod does not have.
pub(super) fn fields(&Manifest { object, reference, .. }: &Manifest<'_>) -> Vec<Finding> {
    if !has_standard_pod(reference) {
        return Vec::new();
    }

    let mut findings = Vec::new();
    for Syntax { list, path, .. } in SYNTAXES {
        for (item, (wrong, value)) in
            find_in_pod(object, &reference.kind, list, |item| wrong_field(item, list, path))
        {
            let summary = format!(
                "{reference} refers to a Secret in {list}[].{}, but a Pod has no such field",
                wrong.join(".")
            );
            let remedy = format!("write the Secret's name in {list}[].{}", path.join("."));

            let name = ["", "/name", "/secretName"].iter().find_map(|pointer| word_at(value, pointer));
            // The text in `secret: …` could be a password.
            let secret = name.filter(|name| {
                is_dns_subdomain(name) && (value.is_object() || wrong.last() != Some(&"secret"))
            });
            let finding = Finding::error(ScanReason::InvalidReference, reference, summary, &remedy);
            findings.push(Finding {
                secret: secret.map(|name| SecretName::new(&reference.namespace, name)),
                ..finding.at(&format!("{item}/{}", wrong.join("/")))
            });
        }
    }
    findings
}

/// Reports a name in place of the map that should hold it, as in `secretRef: mail`.
pub(super) fn bare_names(&Manifest { object, reference, .. }: &Manifest<'_>) -> Vec<Finding> {
    if !has_standard_pod(reference) {
        return Vec::new();
    }

    let mut findings = Vec::new();
    for Syntax { list, path, .. } in SYNTAXES.into_iter().chain([PULL_SECRETS]) {
        let Some((_, to_map)) = path.split_last() else { continue };
        let items = find_in_pod(object, &reference.kind, list, |item| {
            // A placeholder may become a map.
            to_map.iter().try_fold(item, Value::get)?.as_str().filter(|text| is_dns_subdomain(text))
        });

        for (mut field, name) in items {
            field.extend(to_map.iter().copied().map(step));
            let summary =
                format!("{reference} refers to a Secret in {list} with a string, where a Pod needs a map");
            let remedy = format!("write the Secret's name in {list}[].{}", path.join("."));
            // The text in `secret: …` could be a password.
            let secret = (to_map != ["secret"]).then(|| SecretName::new(&reference.namespace, name));
            let finding = Finding::error(ScanReason::InvalidReference, reference, summary, &remedy);
            findings.push(Finding { secret, ..finding.at(&field) });
        }
    }
    findings
}

/// Reports the references in a list that is at the wrong level of a Pod, or that is written as a map.
pub(super) fn lists(&Manifest { object, reference, .. }: &Manifest<'_>) -> Vec<Finding> {
    if !has_standard_pod(reference) {
        return Vec::new();
    }

    let mut findings = Vec::new();
    let path = WorkloadFacts::pod_spec_path(&reference.kind);
    for (container, parent) in pod_parts(path.iter().try_fold(object, Value::get)) {
        let level = if container.is_some() { Level::Container } else { Level::Pod };
        for syntax in SYNTAXES.into_iter().chain([PULL_SECRETS]) {
            let list = syntax.list;
            let Some(value) = parent.get(list) else { continue };

            // Some deployers drop an unknown field, and the Pod may work without it.
            let (severity, flaw, remedy) = match (level, syntax.level) {
                (Level::Pod, Level::Container) => {
                    (Severity::Warning, "only a container has", "move it into a container")
                }
                (Level::Container, Level::Pod) => {
                    (Severity::Warning, "a container does not have", "move it to the Pod's spec")
                }
                _ if value.is_object() => (Severity::Error, "must be a list", "begin each item with a dash"),
                _ => continue,
            };

            let below = container.map_or_default(|(group, index)| format!("/{group}/{index}"));
            let field = format!("/{}{below}/{list}", path.join("/"));
            let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
            let names: BTreeSet<_> = items.iter().filter_map(|item| syntax.name_in(item)?.as_str()).collect();

            for name in names.into_iter().filter(|name| !name.is_empty()) {
                let secret = SecretName::new(&reference.namespace, name);
                let summary = format!("{reference} refers to {secret} in {list}, which {flaw}");
                let finding = Finding::error(ScanReason::InvalidReference, reference, summary, remedy);
                findings.push(finding.with_severity(severity).about(&secret, None).at(&field));
            }
        }
    }
    findings
}

/// The containers, each with its list and index, and then the pod spec itself.
fn pod_parts(spec: Option<&Value>) -> impl Iterator<Item = (Option<(&'static str, usize)>, &Value)> {
    let containers = ["initContainers", "containers"].into_iter().flat_map(move |group| {
        raw::items(spec, group).map(move |container| (Some((group, container.index)), container.value))
    });
    containers.chain(spec.map(|spec| (None, spec)))
}

/// Reports the variables that have both a value and a reference.
pub(super) fn beside_value(&Manifest { object, reference, .. }: &Manifest<'_>) -> Vec<Finding> {
    if !has_standard_pod(reference) {
        return Vec::new();
    }

    let variables = find_in_pod(object, &reference.kind, ENV.list, |variable| {
        // An empty value is allowed, and a placeholder may become one.
        word(Some(variable), "value").filter(|value| !is_unknown(value))?;
        ENV.name_in(variable)?.as_str()
    });

    let finding = |(variable, name): (String, &str)| {
        let secret = SecretName::new(&reference.namespace, name);
        let summary = format!(
            "{reference} takes a variable from {secret} and also gives it a value, which the API server refuses"
        );
        Finding::error(ScanReason::InvalidReference, reference, summary, "remove value or valueFrom")
            .about(&secret, None)
            .at(&format!("{variable}/value"))
    };
    variables.into_iter().map(finding).collect()
}

/// Reports empty names. They are warnings, because a pipeline may set them before it applies the manifest.
pub(super) fn empty_names(scope: &Scope<'_>) -> Vec<Finding> {
    // A chart that nothing deploys leaves such names to its users.
    if scope.root.chart.is_some() {
        return Vec::new();
    }

    let mut findings = Vec::new();
    for (user, pod) in scope.facts.users.with_pod_details() {
        for field in &pod.empty_names {
            let summary = format!("{} refers to a Secret by an empty or missing name", user.object);
            let remedy =
                "write the name of the Secret; in a Helm template, check the value that should supply it";
            findings.push(
                Finding::warning(ScanReason::InvalidReference, &user.object, summary, remedy).at(field),
            );
        }
    }
    findings
}
