//! Adds objects that create Secrets ("makers") to the scan, and reports mistakes in their manifests, whether or not anything
//! uses the Secret.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::Value;

use super::makers::{Maker, has_row, refusal, sealed_for_other};
use super::supply::fingerprints;
use super::unknown::may_be;
use super::{Estate, Finding, ObjectRef, ScanReason, SecretName, template};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::suggestion::nearest;

impl Estate {
    pub(super) fn add_maker(&mut self, object: &Value, reference: &ObjectRef, makers: Vec<Maker>) {
        let Some(first) = makers.first().filter(|_| has_row(reference.group(), &reference.kind)) else {
            self.makers.insert(reference, makers);
            return;
        };
        let secret = first.target();
        match (reference.group(), reference.kind.as_str()) {
            ("external-secrets.io", "ExternalSecret") => self.add_template(object, reference, &secret),
            (_, "SealedSecret") if !self.settings.is_cluster => {
                let finding = sealed_for_other(object, reference).map(|it| it.about(&secret, None));
                self.errors.entry(reference.identity()).or_default().extend(finding);
            }
            _ => {}
        }
        if self.settings.is_cluster {
            self.makers.insert(reference, makers);
            return;
        }
        self.errors.entry(reference.identity()).or_default().extend(makers.iter().filter_map(refusal));
        self.specs.insert(reference.identity(), fingerprints(object));
        let mut hasher = DefaultHasher::new();
        ["spec", "data", "stringData", "type"].map(|field| object.get(field)).hash(&mut hasher);
        let before = self.digests.insert(reference.identity(), hasher.finish());
        let earlier = self.makers.insert(reference, makers);
        if let Some(earlier) = earlier.first().filter(|_| before != Some(hasher.finish())) {
            let secret = earlier.target();
            let is_lost = self.makers.of_secret(&secret.namespace, &secret.name).is_empty();
            let loss = if is_lost { format!(", so {secret} is never made") } else { String::new() };
            let summary = format!(
                "{reference} is defined twice with different content. Only this one, the last, counts{loss}"
            );
            let finding = Finding::error(
                ScanReason::MakerDefinedTwice,
                reference,
                summary,
                "rename or remove one of them",
            );
            let finding = finding.about(&secret, None).related_to(Some(&earlier.object));
            self.duplicates.push(finding.with_severity(Severity::Warning));
        }
    }

    fn add_template(&mut self, object: &Value, reference: &ObjectRef, secret: &SecretName) {
        let replaced = template::replaced_keys(object, &secret.name);
        if !replaced.is_empty() {
            self.replaced_keys.insert(reference.id, replaced);
        }
        let fetched = template::fetched(object);
        for (key, field) in template::unknown_fields(object) {
            if fetched.iter().any(|name| self.is_unknown_text(name) && may_be(name, field)) {
                continue;
            }
            let (quoted, shown) = (quote_bounded(key), quote_bounded(&format!(".{field}")));
            let summary = format!(
                "the template of {reference} reads {shown} for the key {quoted}, but spec.data does not fetch it"
            );
            let remedy = match nearest(field, fetched.iter().copied()).map(quote_bounded) {
                Some(meant) => format!("is {meant} meant? Write {{{{ index . {meant} }}}}"),
                None => "add it to spec.data, or correct the template".to_owned(),
            };
            let finding = Finding::error(ScanReason::TemplateFieldMissing, reference, summary, &remedy);
            self.errors.entry(reference.identity()).or_default().push(finding.about(secret, Some(key)));
        }
    }
}
