//! `ImplausibleValue`: a value looks wrong, such as a placeholder or an expired certificate.

use std::collections::BTreeMap;

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::rules::plausibility::Implausible;
use crate::rules::scan::collect::Facts;
use crate::rules::scan::collect::content::Content;
use crate::rules::scan::collect::row::row_of;
use crate::rules::scan::collect::values::Suspicion;
use crate::rules::scan::{Finding, ObjectRef, Presence, Row, ScanReason, SecretName, User, Way};

/// Reports suspicious values in all Secrets of the scanned manifests, and in the cluster's Secrets that are referenced.
pub(super) fn check(&Scope { facts, rows, .. }: &Scope<'_>) -> Vec<Finding> {
    let stored = rows.iter().filter(|row| row.presence == Presence::Stored);
    let mut contents: BTreeMap<&SecretName, &Content> = facts.values.iter().collect();
    contents.extend(stored.filter_map(|row| Some((row.secret, row.content?))));
    let mut findings = Vec::new();
    for (secret, content) in contents.into_iter().filter(|(_, content)| !content.suspicions.is_empty()) {
        let row = row_of(rows, secret);
        let Some(object) = object_to_edit(facts, secret, row) else { continue };
        for (key, suspicion) in &content.suspicions {
            let Some((implausible, effect)) = confirm(facts, *suspicion, key, row) else { continue };
            let summary =
                format!("the key {} of {secret} {}{effect}", quote_bounded(key), implausible.error());
            let finding =
                Finding::warning(ScanReason::ImplausibleValue, object, summary, implausible.remedy());
            findings.push(finding.about(secret, Some(key)));
        }
    }
    findings
}

/// Returns the object on which to report a suspicious value. Normally that is the Secret's manifest. A Secret read from
/// the cluster has no manifest, so the first object that uses it is returned.
fn object_to_edit<'a>(facts: &'a Facts, secret: &SecretName, row: Option<&Row<'a>>) -> Option<&'a ObjectRef> {
    if let Some(row) = row.filter(|row| row.presence == Presence::Stored) {
        return row.users.first().map(|(user, _)| &user.object);
    }
    let makers = facts.makers.of_secret(&secret.namespace, &secret.name).into_iter();
    makers.map(|maker| &maker.object).find(|it| it.kind == "Secret" && it.namespace == secret.namespace)
}

/// Returns the problem with a suspicious value, or `None` if it should not be reported. The string is extra text for the
/// message, such as which workload is affected. It may be empty.
fn confirm(
    facts: &Facts,
    suspicion: Suspicion,
    key: &str,
    row: Option<&Row<'_>>,
) -> Option<(Implausible, String)> {
    let implausible = match suspicion {
        // Report a trailing line break only for an environment variable. Programs that read a file usually trim the line
        // break.
        Suspicion::Implausible(Implausible::LineBreak) => {
            let user = variable_user(row?, key)?;
            return Some((Implausible::LineBreak, format!(", and {} takes it as a variable", user.object)));
        }
        // A manifest may be decrypted before it is applied. In the cluster, it is too late for that.
        Suspicion::Implausible(Implausible::Encrypted) if row?.presence != Presence::Stored => {
            return None;
        }
        Suspicion::Implausible(implausible) => implausible,
        Suspicion::Variable if facts.settings.substitutes_variables => return None,
        Suspicion::Variable => Implausible::Placeholder,
        Suspicion::Expires(expiry) if facts.settings.now? > expiry => Implausible::Expired,
        Suspicion::Expires(_) => return None,
    };
    Some((implausible, String::new()))
}

/// The first object that uses `key` of the Secret as an environment variable.
fn variable_user<'a>(row: &Row<'a>, key: &str) -> Option<&'a User> {
    let found = row.users.iter().find(|(_, uses)| {
        uses.iter().any(|used| used.way == Way::Variable && used.key.as_ref().is_none_or(|it| it == key))
    });
    found.map(|(user, _)| *user)
}
