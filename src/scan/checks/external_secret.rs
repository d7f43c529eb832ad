//! `MakerFieldIgnored`: a part of an ExternalSecret has no effect, so its Secret does not get the intended name or keys.

use std::collections::HashMap;

use super::Manifest;
use crate::format::is_secret_key;
use crate::go::quote::quote_bounded;
use crate::scan::{Finding, ScanReason, items_at, keys_at, redact, template, word};

/// The levels of an ExternalSecret, each with the fields that shape the Secret and belong there.
const LEVELS: [(&str, &[&str]); 3] = [
    ("/spec", &["target", "data", "dataFrom"]),
    ("/spec/target", &["name", "template", "creationPolicy"]),
    ("/spec/target/template", &["data", "type", "templateFrom", "mergePolicy"]),
];

pub(super) fn misplaced_fields(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest { object, reference, .. } = manifest;
    if !reference.is_external_secret() {
        return Vec::new();
    }

    let dotted = |pointer: &str| pointer.trim_start_matches('/').replace('/', ".");
    let mut findings = Vec::new();
    for (level, own) in LEVELS {
        for field in keys_at(object, level).map(String::as_str).filter(|field| !own.contains(field)) {
            let homes: Vec<_> = LEVELS
                .iter()
                .filter(|(_, fields)| fields.contains(&field))
                .map(|(home, _)| dotted(home))
                .collect();
            if !homes.is_empty() {
                let summary = format!(
                    "{reference} sets {}.{field}, which an ExternalSecret does not have",
                    dotted(level)
                );
                let finding = warning(manifest, summary, &format!("move it under {}", homes.join(" or ")));
                findings.push(finding.at(&format!("{level}/{field}")));
            }
        }
    }
    findings
}

/// Reports an entry of `spec.data` that overwrites an earlier one with another value.
pub(super) fn repeated_keys(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest { object, reference, .. } = manifest;
    if !reference.is_external_secret() {
        return Vec::new();
    }

    let mut entries = HashMap::new();
    let mut findings = Vec::new();
    for (index, entry) in items_at(object, "/spec/data").enumerate() {
        let Some(key) = word(Some(entry), "secretKey") else { continue };
        if entries.insert(key, entry).is_some_and(|earlier| earlier != entry) && is_secret_key(key) {
            let summary = format!(
                "{reference} fetches two values for the key {}, so the first is lost",
                quote_bounded(redact::key(key))
            );
            let finding = warning(manifest, summary, "give each entry of spec.data its own secretKey");
            findings.push(Finding {
                key: Some(key.to_owned()),
                ..finding.at(&format!("/spec/data/{index}/secretKey"))
            });
        }
    }
    findings
}

pub(super) fn unread_values(manifest: &Manifest<'_>) -> Vec<Finding> {
    let message = template::unread_values(manifest.object, manifest.reference);
    Vec::from_iter(message.map(|it| warning(manifest, it.summary.into(), &it.remedy).at(template::TEMPLATE)))
}

fn warning(manifest: &Manifest<'_>, summary: String, remedy: &str) -> Finding {
    Finding {
        secret: manifest.secret(),
        ..Finding::warning(ScanReason::MakerFieldIgnored, manifest.reference, summary, remedy)
    }
}
