//! Checks the references that no maker can confirm or refute. Most of this needs `--base`, to see which of them are new.

use std::collections::BTreeSet;

use super::Scope;
use super::wording::needed;
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::scan::base::BaseRoot;
use crate::scan::references::Confidence;
use crate::scan::roots::Root;
use crate::scan::similar::is_typo;
use crate::scan::unknown::is_unknown;
use crate::scan::{Evaluation, Finding, Presence, Row, ScanReason, Use, redact};

/// `KeyNotMade`, for a Secret whose keys are not all known. A key that is one edit away from a known key gets a warning, and any
/// other new key a note.
pub(super) fn mistyped_keys(scope: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for row in scope.rows.iter().filter(|row| row.keys.is_none() && row.presence != Presence::Absent) {
        for (user, uses) in &row.users {
            let taken = uses.iter().filter(|used| !used.optional).filter_map(|used| used.key.as_deref());
            let unlisted: BTreeSet<_> = taken.filter(|key| !row.lists(key) && !is_unknown(key)).collect();
            for key in unlisted {
                let Some((severity, remedy)) = advice_for_key(scope, row, key) else { continue };

                let summary = format!(
                    "{} {}refers to the key {} of {}, but the scan cannot see which keys that Secret has",
                    user.object,
                    if scope.change.is_some() { "now " } else { "" },
                    quote_bounded(redact::key(key)),
                    row.secret
                );
                let finding = Finding::warning(ScanReason::KeyNotMade, &user.object, summary, &remedy);
                findings.push(finding.with_severity(severity).about(row.secret, Some(key)));
            }
        }
    }
    findings
}

fn advice_for_key(scope: &Scope<'_>, row: &Row<'_>, key: &str) -> Option<(Severity, String)> {
    let quoted = |key: &str| quote_bounded(redact::key(key));
    // A key that one cluster is known to have is no typo in another.
    if !row.listed_keys.contains(key)
        && let Some(meant) = row.listed_keys.iter().find(|listed| is_typo(key, listed))
    {
        let remedy = format!("that Secret is known to have the key {}: did you mean that?", quoted(meant));
        return Some((Severity::Warning, remedy));
    }

    let spellings = &scope.change?.spellings;
    let secret = scope.root.unhashed(row.secret);
    if let Some(meant) = spellings.meant_key(scope.root, &secret, key) {
        let remedy = format!(
            "the key {} of that Secret was already in use before your change: did you mean that?",
            quoted(meant)
        );
        return Some((Severity::Warning, remedy));
    }

    if !spellings.is_new_key(&secret, key) {
        return None;
    }
    let remedy =
        "nothing took this key before: if the Secret lacks it, add it at its source before you merge";
    Some((Severity::Note, remedy.to_owned()))
}

/// `SimilarSecret`, for the fields that count as references only if they name a known Secret. Such a field may hold a password,
/// so the message quotes neither its text nor the name that is one edit away from it.
pub(super) fn mistyped_texts(&Scope { facts, root, change, .. }: &Scope<'_>) -> Vec<Finding> {
    let Some(change) = change else { return Vec::new() };
    let is_near_miss = |used: &&Use| {
        used.origin.confidence >= Confidence::Weak
            && !used.optional
            && change.spellings.meant_name(root, &used.secret).is_some()
            && facts.makers_of(&used.secret).0.is_empty()
            && facts.declarations(&used.secret, &[]).next().is_none()
            && !facts.context.config_maps.contains(&used.secret)
            && !facts.is_presumed(&used.secret)
    };

    let mut findings = Vec::new();
    for user in facts.users.iter() {
        let secrets: BTreeSet<_> = user.uses.iter().filter(is_near_miss).map(|used| &used.secret).collect();
        for secret in secrets {
            let summary = format!(
                "a new string in {} matches no Secret, but looks like a typo for the name of a Secret in the namespace",
                user.object
            );
            let remedy = "if the field names a Secret, check its spelling";
            let finding = Finding::warning(ScanReason::SimilarSecret, &user.object, summary, remedy);
            findings.push(finding.about(secret, None));
        }
    }
    findings
}

/// `MakerUnknown`: the change adds the first reference to a Secret that nothing creates.
pub(super) fn without_maker(&Scope { rows, root, change, .. }: &Scope<'_>) -> Vec<Finding> {
    let Some(change) = change else { return Vec::new() };
    let is_new =
        |row: &&Row<'_>| row.evaluation() == Evaluation::NoMaker && change.is_newly_required(root, row);
    rows.iter().filter(is_new).filter_map(|row| maker_unknown(root, change.base_of(root), row)).collect()
}

fn maker_unknown(root: &Root, base: &BaseRoot, row: &Row<'_>) -> Option<Finding> {
    let (user, _) = row.most_affected()?;
    let named: BTreeSet<_> = user.uses.iter().map(|used| root.unhashed(&used.secret).name).collect();
    let before = base.references_of(&user.object).unwrap_or_default();
    let dropped = before.iter().map(|it| &it.secret).find(|secret| !named.contains(&secret.name));
    let remedy = "if a Secret is created outside these manifests, declare it with --made-elsewhere, or use --server to \
        look it up in your cluster";
    let hint = dropped.map_or_default(|dropped| format!(". {} no longer names {dropped}", user.object));
    let summary = format!("nothing in the input makes {}{hint}", needed(row, user));
    Some(Finding::note(ScanReason::MakerUnknown, &user.object, summary, remedy).about(row.secret, None))
}
