//! `VariableNotDefined`: a manifest uses a Flux variable that no source defines, and a Secret has a similar key.

use super::Manifest;
use crate::go::quote::quote_bounded;
use crate::rules::suggestion::nearest;
use crate::scan::handling::{Deployment, Substitution};
use crate::scan::pointer::find_strings;
use crate::scan::{Finding, ScanReason};

/// How many letters an abbreviation may drop at the end, as `DB_PASS` does from `DB_PASSWORD`.
const MAX_ABBREVIATION: usize = 4;
/// The maximum number of variables that are checked in one manifest.
const MAX_VARIABLES: usize = 256;

pub(super) fn check(&Manifest { object, reference, deployment, .. }: &Manifest<'_>) -> Vec<Finding> {
    let Some(Deployment { by, substitution: Some(Substitution { undefined, secret_keys }), .. }) = deployment
    else {
        return Vec::new();
    };

    let finding = |name: &String| {
        let mut keys = secret_keys.keys().map(String::as_str);
        let meant = nearest(name, keys.clone())
            .or_else(|| keys.find(|key| is_abbreviation(key, name) || is_abbreviation(name, key)))?;
        let secret = secret_keys.get(meant)?;
        // The build leaves a variable in the text only if it has no default.
        let variable = format!("${{{name}}}");
        let (field, _) = find_strings(object, &|text| text.contains(&variable)).into_iter().next()?;

        let summary = format!(
            "{reference} uses the variable {}, which no substitution source of {by} defines",
            quote_bounded(name)
        );
        let remedy = format!(
            "{secret} has the key {}: did you mean that? If the text is not a variable, escape its $ as $$",
            quote_bounded(meant)
        );
        Some(
            Finding::warning(ScanReason::VariableNotDefined, reference, summary, &remedy)
                .about(secret, Some(name))
                .at(&field),
        )
    };

    undefined.iter().take(MAX_VARIABLES).filter_map(finding).collect()
}

fn is_abbreviation(short: &str, long: &str) -> bool {
    short.len() > MAX_ABBREVIATION
        && long.strip_prefix(short).is_some_and(|rest| rest.len() <= MAX_ABBREVIATION)
}
