//! `ImplausibleValue`: a value looks wrong, such as a placeholder or an expired certificate.

use std::collections::BTreeMap;

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::rules::plausibility::Implausible;
use crate::scan::collect::Facts;
use crate::scan::collect::content::Content;
use crate::scan::collect::row::row_of;
use crate::scan::collect::values::Suspicion;
use crate::scan::{Finding, ObjectRef, Presence, Row, ScanReason, SecretName, User, Way, redact};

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
            let summary = format!(
                "the key {} of {secret} {}{effect}",
                quote_bounded(redact::key(key)),
                implausible.error()
            );
            let finding =
                Finding::warning(ScanReason::ImplausibleValue, object, summary, implausible.remedy());
            findings.push(finding.about(secret, Some(key)));
        }
    }
    findings
}

/// Reports a null value for a key that an object requires. Whether the Secret gets that key depends on how it is applied.
pub(super) fn null_values(scope: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    // The values of a chart that nothing deploys are meant to be replaced.
    if scope.root.chart.is_some() {
        return Vec::new();
    }

    let mut findings = Vec::new();
    for manifest in row.makers.iter().map(|maker| &maker.object) {
        let keys = scope.facts.definitions.null_keys.get(&manifest.id).into_iter().flatten();
        for key in keys.filter(|key| row.uses().any(|used| !used.optional && used.key.as_ref() == Some(key)))
        {
            let summary = format!(
                "the key {} of {} is null, so kubectl apply leaves it out",
                quote_bounded(redact::key(key)),
                row.secret
            );
            let remedy = "set a value, or write \"\" for an empty one; in a Helm template, add | quote";
            findings.push(
                Finding::warning(ScanReason::ImplausibleValue, manifest, summary, remedy)
                    .about(row.secret, Some(key)),
            );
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
        // A value that cannot be a variable at all has an error already.
        Suspicion::Implausible(Implausible::NotText) if row?.content?.unfit.contains_key(key) => return None,
        // These matter only in a variable. A file may be binary, and programs that read one often trim or parse it.
        Suspicion::Implausible(
            implausible @ (Implausible::LineBreak
            | Implausible::CarriageReturn
            | Implausible::NotText
            | Implausible::Quoted
            | Implausible::Padded),
        ) => {
            let user = user_of(row?, key, &[Way::Variable])?;
            return Some((implausible, format!(", and {} takes it as a variable", user.object)));
        }
        // Controllers that read a key through the API parse it with libraries that need no line break.
        Suspicion::Implausible(Implausible::TruncatedSshKey) => {
            let user = user_of(row?, key, &[Way::Volume, Way::SubPath])?;
            return Some((Implausible::TruncatedSshKey, format!(", and {} mounts it", user.object)));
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

/// The first object that uses `key` of the Secret in one of these ways.
fn user_of<'a>(row: &Row<'a>, key: &str, ways: &[Way]) -> Option<&'a User> {
    let found = row.users.iter().find(|(_, uses)| {
        uses.iter().any(|used| ways.contains(&used.way) && used.key.as_ref().is_none_or(|it| it == key))
    });
    found.map(|(user, _)| *user)
}
