//! `KeyNotMade`: an object takes a key that its Secret will not have.

use std::collections::BTreeSet;

use super::Scope;
use super::wording::consequence;
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::suggestion::nearest;
use crate::rules::text::first_of;
use crate::scan::collect::Facts;
use crate::scan::collect::row::Guess;
use crate::scan::sops::USE_SOPS_EDIT;
use crate::scan::{Finding, Presence, Row, ScanReason, Use, User, Way, redact};

/// The maximum number of keys or objects listed in one message.
const MAX_LISTED: usize = 6;

pub(super) fn check(scope: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    row.users
        .iter()
        .filter_map(|(user, references)| missing_keys(scope.facts, row, user, references))
        .collect()
}

/// Notes the keys that a change removes from a Secret that a container takes whole. Only its program knows if it needs them.
pub(super) fn removed_variables(Scope { root, change, .. }: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    let note = || {
        let takes_all = |used: &&Use| used.way == Way::Variable && used.key.is_none();
        let (user, _) = row.users.iter().find(|(_, uses)| uses.iter().any(takes_all))?;
        let former = change.as_ref()?.former_keys(root, row.secret)?;
        // Any other key may be a password that was pasted into an env file, and that the change cleans up.
        let is_variable =
            |key: &&str| key.chars().all(|letter| matches!(letter, 'A'..='Z' | '0'..='9' | '_'));
        let removed: BTreeSet<_> =
            former.iter().map(String::as_str).filter(is_variable).filter(|key| row.lacks(key)).collect();
        let first = *removed.first()?;

        let summary = format!(
            "the change removes {} from {}, which {} takes with envFrom",
            taken_keys(&removed),
            row.secret,
            user.object
        );
        let finding = Finding::note(
            ScanReason::KeyNotMade,
            &user.object,
            summary,
            "make sure that its program does without",
        );
        Some(finding.about(row.secret, Some(first)))
    };
    Vec::from_iter(note())
}

fn missing_keys(facts: &Facts, row: &Row<'_>, user: &User, references: &[&Use]) -> Option<Finding> {
    let keys = row.keys.as_ref().filter(|_| row.guess_for(user) < Guess::Secret)?;
    // Istio also accepts a certificate under `cert` and `key`, so such a Secret does not need `tls.crt` and `tls.key`.
    let has_certificate = keys.contains("cert") && keys.contains("key");
    let needed = references.iter().filter(|it| !(it.optional || it.way == Way::Tls && has_certificate));
    let missing = needed.filter_map(|it| Some((it.key.as_deref().filter(|key| row.lacks(key))?, *it)));
    let (_, worst) = missing.clone().min_by_key(|(_, worst)| (worst.severity(), worst.way))?;
    let can_be_optional = missing.clone().all(|(_, used)| can_be_optional(used));
    let missing: BTreeSet<&str> = missing.map(|(key, _)| key).collect();
    let first = *missing.first()?;

    let is_stored = row.presence == Presence::Stored;
    // The keys were read from the cluster, but applying the manifests may add the missing ones. In that case, only warn.
    let may_change = is_stored
        && !facts.settings.is_cluster
        && !row.makers.is_empty()
        && !facts.cluster.have_failed(&row.makers);

    let mut makers: Vec<_> = row.makers.iter().map(|maker| maker.object.to_string()).collect();
    if row.is_made_elsewhere {
        makers.push("--made-elsewhere".to_owned());
    }
    let has = if is_stored {
        "in the cluster it has".to_owned()
    } else if let Some(clusters) = row.supplied.and_then(|supplied| supplied.lacking_in.as_ref()) {
        format!("{clusters}, it has")
    } else {
        match makers.as_slice() {
            [_] if row.is_made_elsewhere => "--made-elsewhere declares".to_owned(),
            [_] if row.makers.iter().all(|maker| maker.object.kind == "Secret") => "it has".to_owned(),
            [maker] => format!("{maker} makes"),
            _ => format!("{} make", first_of(makers.iter().cloned(), MAX_LISTED)),
        }
    };

    let mut listed: Vec<&String> = keys.iter().collect();
    if listed.len() > MAX_LISTED {
        // The list is cut, so begin with the keys that may be meant.
        listed.sort_by_cached_key(|key| {
            !missing.iter().take(MAX_LISTED).any(|missing| is_related(key, missing))
        });
    }
    let present =
        if keys.is_empty() { "no keys".to_owned() } else { format!("only {}", quoted(listed.into_iter())) };

    let summary = format!(
        "{} takes {} of {}; {has} {present}{}",
        user.object,
        taken_keys(&missing),
        row.secret,
        consequence(user, worst, true),
    );

    let mut remedy = remedy_for_keys(facts, row, keys, &missing, can_be_optional);
    if row.makers.iter().any(|maker| maker.is_encrypted) {
        remedy = if remedy.ends_with('?') {
            format!("{remedy} If not, {USE_SOPS_EDIT}")
        } else {
            format!("{remedy}; {USE_SOPS_EDIT}")
        };
    }
    let severity = if worst.way == Way::SubPath || may_change { Severity::Warning } else { worst.severity() };
    let finding =
        Finding::error(ScanReason::KeyNotMade, &user.object, summary, &remedy).with_severity(severity);
    Some(finding.about(row.secret, Some(first)).related_to(row.makers.first().map(|maker| &maker.object)))
}

fn remedy_for_keys(
    facts: &Facts,
    row: &Row<'_>,
    keys: &BTreeSet<String>,
    missing: &BTreeSet<&str>,
    can_be_optional: bool,
) -> String {
    let first = missing.first().copied().unwrap_or_default();
    let has_one = |keys: &BTreeSet<String>| missing.iter().any(|key| keys.contains(*key));
    let mut replaced =
        row.makers.iter().filter_map(|maker| facts.definitions.replaced_keys.get(&maker.object.id));
    let overruled = row.ineffective.iter().find(|maker| maker.keys.as_ref().is_some_and(has_one));

    if replaced.any(has_one) {
        "a template replaces the keys of spec.data: set spec.target.template.mergePolicy to Merge, or list \
         those keys in the template"
            .to_owned()
    } else if let Some((overruled, winner)) = overruled.zip(row.makers.first()) {
        let overruled = &overruled.object;
        let winner = &winner.object;
        format!(
            "{overruled} has the missing key, but its keys are not merged with those of {winner}; keep all keys in one of them"
        )
    } else if missing.contains("ca.crt")
        && row.makers.iter().any(|maker| facts.context.has_acme_issuer(maker))
    {
        "an ACME issuer does not provide ca.crt; use the public root CAs, or tls.crt for the chain".to_owned()
    } else if first.is_empty() {
        "name the key, in quotes if it looks like a number or a boolean".to_owned()
    } else if let Some(meant) = nearest(first, keys.iter().take(256).map(String::as_str)) {
        format!("did you mean {}?", quote_bounded(redact::key(meant)))
    } else if let Some(tenant) = row.makers.iter().map(|maker| &maker.object).find(|it| it.is_tenant()) {
        format!("add the key to spec.delivery.keys of {tenant}, or correct the reference")
    } else if can_be_optional {
        "add the key where the Secret is made, correct the reference, or mark it as optional".to_owned()
    } else {
        "add the key where the Secret is made, or correct the reference".to_owned()
    }
}

/// Whether `optional: true` lets a Pod do without the key. Only variables and volumes have that field, and a `subPath` would
/// mount an empty folder in place of the file.
const fn can_be_optional(used: &Use) -> bool {
    matches!(used.way, Way::Variable | Way::Volume) && !used.origin.has_sub_path
}

/// Whether one key's name is part of the other's, as in `user` and `username`, or `DB_HOST` and `host`.
fn is_related(key: &str, other: &str) -> bool {
    /// Shorter names are part of others by chance.
    const SHORTEST: usize = 3;
    let key = key.to_lowercase();
    let other = other.to_lowercase();
    key.len().min(other.len()) >= SHORTEST && (key.contains(&other) || other.contains(&key))
}

/// Formats keys for a message, such as `the keys "a", "b"`. An empty string in `keys` is printed as `an empty or non-string
/// key`.
fn taken_keys(keys: &BTreeSet<&str>) -> String {
    let named: Vec<_> = keys.iter().filter(|key| !key.is_empty()).collect();
    let mut parts = Vec::new();
    if !named.is_empty() {
        let noun = if named.len() == 1 { "key" } else { "keys" };
        parts.push(format!("the {noun} {}", quoted(named.iter())));
    }
    if keys.contains("") {
        parts.push("an empty or non-string key".to_owned());
    }
    parts.join(" and ")
}

fn quoted(keys: impl ExactSizeIterator<Item = impl AsRef<str>>) -> String {
    first_of(keys.map(|key| quote_bounded(redact::key(key.as_ref()))), MAX_LISTED)
}
