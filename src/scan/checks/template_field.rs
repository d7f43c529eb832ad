//! `TemplateFieldMissing`: the template of an ExternalSecret reads a field that is not fetched, or that Go cannot parse.

use super::Manifest;
use crate::go::quote::quote_bounded;
use crate::rules::suggestion::nearest;
use crate::scan::unknown::may_be;
use crate::scan::{Finding, ScanReason, redact, template};

pub(super) fn check(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest { object, reference, facts, .. } = manifest;
    if !reference.is_external_secret() || !template::has_template(object) {
        return Vec::new();
    }
    let Some(secret) = manifest.secret() else { return Vec::new() };

    let error = |key: &str, field: &str, flaw: &str, remedy: &str| {
        let quoted = quote_bounded(redact::key(key));
        let shown = quote_bounded(field);
        let summary = format!("the template of {reference} reads {shown} for the key {quoted}, but {flaw}");
        Finding::error(ScanReason::TemplateFieldMissing, reference, summary, remedy).about(&secret, Some(key))
    };

    let mut findings = Vec::new();
    for (key, field) in template::undotted_fields(object) {
        findings.push(error(
            key,
            field,
            "a Go template reads that as a function name",
            "write a dot before the name",
        ));
    }

    let hyphenated = template::hyphenated_fields(object);
    for (key, field) in &hyphenated {
        let remedy = format!("write {{{{ index . {} }}}}", quote_bounded(field));
        findings.push(error(key, &format!(".{field}"), "a field cannot have a hyphen", &remedy));
    }

    let fetched = template::fetched(object);
    for (key, field) in template::unknown_fields(object).into_iter().filter(|it| !hyphenated.contains(it)) {
        if fetched.iter().any(|name| facts.is_unknown_text(name) && may_be(name, field)) {
            continue;
        }
        let remedy = match nearest(field, fetched.iter().copied()).map(quote_bounded) {
            Some(meant) => format!("did you mean {meant}? Write {{{{ index . {meant} }}}}"),
            None => "add it to spec.data, or correct the template".to_owned(),
        };
        findings.push(error(key, &format!(".{field}"), "spec.data does not fetch it", &remedy));
    }
    findings
}
