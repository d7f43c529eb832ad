//! `InvalidReference`: a reference cannot work, whatever Secrets exist.

use serde_json::Value;

use super::Manifest;
use crate::api::raw;
use crate::format::dns_subdomain;
use crate::rules::finding::Severity;
use crate::rules::scan::collect::invalid::InvalidText;
use crate::rules::scan::pointer::find_in_pod;
use crate::rules::scan::{Finding, ScanReason, SecretName, word_at};

/// How an item of a list in a Pod refers to a Secret.
struct Syntax {
    list: &'static str,
    /// The fields from the item down to the Secret's name.
    path: &'static [&'static str],
}

const SYNTAXES: [Syntax; 3] = [
    Syntax { list: "env", path: &["valueFrom", "secretKeyRef", "name"] },
    Syntax { list: "envFrom", path: &["secretRef", "name"] },
    Syntax { list: "volumes", path: &["secret", "secretName"] },
];

/// The fields with which people refer to a Secret. Each is right in some places only.
const FIELDS: [&str; 4] = ["secretKeyRef", "secretRef", "secret", "secretName"];

/// Reports the names and keys that no Secret can have, without quoting them.
pub(super) fn names_and_keys(&Manifest { reference, collected, .. }: &Manifest<'_>) -> Vec<Finding> {
    let finding = |InvalidText { field, secret, is_optional }: &InvalidText| {
        let (summary, remedy) = match secret {
            Some(secret) => (
                format!("{reference} takes a key of {secret} that no Secret can have"),
                "write the name of the key, not its value; it has only letters, digits, -, _ and .",
            ),
            None => (
                format!("{reference} refers to a name that no Secret can have"),
                "write the name of the Secret; it has only lower-case letters and digits, with - or . between them",
            ),
        };
        let severity = if *is_optional { Severity::Warning } else { Severity::Error };
        let finding = Finding::error(ScanReason::InvalidReference, reference, summary, remedy);
        Finding { secret: secret.clone(), ..finding.with_severity(severity).at(field) }
    };
    collected.invalid.iter().map(finding).collect()
}

/// Reports the references that are written in fields which a Pod does not have. Custom resources may have their own syntax.
pub(super) fn fields(&Manifest { object, reference, .. }: &Manifest<'_>) -> Vec<Finding> {
    if !matches!(
        (reference.group(), reference.kind.as_str()),
        ("apps" | "batch", _) | ("", "Pod") | ("argoproj.io", "Rollout")
    ) {
        return Vec::new();
    }
    let mut findings = Vec::new();
    for Syntax { list, path } in SYNTAXES {
        for (item, (wrong, value)) in
            find_in_pod(object, &reference.kind, list, |item| wrong_field(item, list, path))
        {
            let summary = format!(
                "{reference} refers to a Secret in {list}[].{}, which a Pod does not have",
                wrong.join(".")
            );
            let remedy = format!("write the Secret's name in {list}[].{}", path.join("."));
            let name = ["", "/name", "/secretName"].iter().find_map(|pointer| word_at(value, pointer));
            // The text in `secret: …` could be a password.
            let secret = name.filter(|name| {
                dns_subdomain(name).is_empty() && (value.is_object() || wrong.last() != Some(&"secret"))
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

/// Follows `path` in `item`. If it ends early at a field that stands in for the rest, returns that field's path and value.
fn wrong_field<'a>(
    item: &'a Value,
    list: &str,
    path: &[&'static str],
) -> Option<(Vec<&'static str>, &'a Value)> {
    let mut parent = item;
    for (depth, right) in path.iter().enumerate() {
        if let Some(child) = raw::field(Some(parent), right) {
            parent = child;
            continue;
        }
        // Variables and volumes have a name of their own. Elsewhere, a name beside an empty field is indented too little.
        let has_own_name = depth == 0 && list != "envFrom";
        let is_name_misplaced = !has_own_name && (depth + 1 == path.len() || parent.get(right).is_some());
        let mut candidates = FIELDS.into_iter().chain(is_name_misplaced.then_some("name"));
        let (wrong, value) = candidates.find_map(|field| Some((field, raw::field(Some(parent), field)?)))?;
        return Some((path.iter().copied().take(depth).chain([wrong]).collect(), value));
    }
    None
}
