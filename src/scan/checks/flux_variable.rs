//! Finds the variables that Flux replaces with nothing, because no source of the Kustomization defines them.
//!
//! - `VariableNotDefined`: the variable is in a Secret's value, or a Secret among the sources has a similar key.
//! - `VariableNotEscaped`: the variable is meant for a container, which gets it from a Secret.

use std::collections::{BTreeMap, BTreeSet};

use super::{Manifest, Scope};
use crate::go::quote::quote_bounded;
use crate::rules::suggestion::nearest;
use crate::scan::handling::{DEFINE_OR_ESCAPE, Deployment, Sources};
use crate::scan::roots::Root;
use crate::scan::{Finding, ScanReason, SecretName, Use, Way};

/// How many letters an abbreviation may drop at the end, as `DB_PASS` does from `DB_PASSWORD`.
const MAX_ABBREVIATION: usize = 4;

pub(super) fn undefined(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest {
        reference,
        deployment: Some(Deployment { by, substitution: Some(substitution), .. }),
        ..
    } = manifest
    else {
        return Vec::new();
    };
    let sources = &*substitution.sources;
    if !sources.unread.is_empty() {
        return Vec::new();
    }

    let mut findings = Vec::new();
    let mut in_values = BTreeSet::new();
    for value in substitution.emptied_values(reference) {
        let remedy = match value.variables.iter().find_map(|name| similar_key(sources, name)) {
            Some((meant, source)) => did_you_mean(meant, source),
            None => DEFINE_OR_ESCAPE.to_owned(),
        };
        let finding = Finding::warning(
            ScanReason::VariableNotDefined,
            reference,
            value.summary(reference, by),
            &remedy,
        );
        findings.push(Finding { secret: manifest.secret(), key: Some(value.key), ..finding.at(value.field) });
        in_values.extend(value.variables);
    }

    for (name, fields) in substitution.undefined.iter().filter(|(name, _)| !in_values.contains(name.as_str()))
    {
        let Some(((meant, source), field)) = similar_key(sources, name).zip(fields.first()) else { continue };
        let summary = format!(
            "{reference} uses the variable {}, which no substitution source of {by} defines",
            quote_bounded(name)
        );
        let finding = Finding::warning(
            ScanReason::VariableNotDefined,
            reference,
            summary,
            &did_you_mean(meant, source),
        );
        findings.push(finding.about(source, Some(name)).at(field));
    }
    findings
}

/// The key of a Secret among the sources that `name` may be a typo for.
fn similar_key<'a>(sources: &'a Sources, name: &str) -> Option<(&'a str, &'a SecretName)> {
    let mut keys = sources.secret_keys.keys().map(String::as_str);
    let meant = nearest(name, keys.clone())
        .or_else(|| keys.find(|key| is_abbreviation(key, name) || is_abbreviation(name, key)))?;
    Some((meant, sources.secret_keys.get(meant)?))
}

fn is_abbreviation(short: &str, long: &str) -> bool {
    short.len() > MAX_ABBREVIATION
        && long.strip_prefix(short).is_some_and(|rest| rest.len() <= MAX_ABBREVIATION)
}

fn did_you_mean(key: &str, source: &SecretName) -> String {
    format!(
        "{source} has the key {}: did you mean that? If the text is not a variable, escape its $ as $$",
        quote_bounded(key)
    )
}

pub(super) fn unescaped(scope: &Scope<'_>) -> Vec<Finding> {
    let incomplete = &scope.facts.substitutions.incomplete;
    if incomplete.is_empty() {
        return Vec::new();
    }
    let variables = variables_from_secrets(scope);

    let mut findings = Vec::new();
    for (object, substitution) in incomplete.values() {
        let sources = &*substitution.sources;
        for (name, fields) in &substitution.undefined {
            // A Secret that is a source, or that is filled from the variable, shows that the variable is meant for Flux.
            let is_for_container = |secret: &&&SecretName| {
                !sources.unread.contains(&secret.name) && !is_filled_from(scope, secret, name)
            };
            let secret = variables.get(name).and_then(|secrets| secrets.iter().find(is_for_container));
            let Some((secret, field)) = secret.zip(fields.first()) else { continue };
            if scope.roots.iter().any(|root| sources.unread.iter().any(|source| defines(root, source, name)))
            {
                continue;
            }

            let condition =
                if sources.unread.is_empty() { "" } else { ", unless a source that was not read defines it" };
            let summary = format!(
                "{object} uses ${{{name}}}, which a container gets from {secret}, but Flux first replaces it with \
                 nothing, or fails{condition}"
            );
            let remedy = format!("write $${{{name}}}, so that Flux leaves it to the container");
            let finding = Finding::warning(ScanReason::VariableNotEscaped, object, summary, &remedy);
            findings.push(finding.about(secret, Some(name)).at(field));
        }
    }
    findings
}

/// The variables that the root's containers get from Secrets, each with those Secrets.
fn variables_from_secrets<'a>(scope: &Scope<'a>) -> BTreeMap<String, BTreeSet<&'a SecretName>> {
    let substitutions = &scope.facts.substitutions;
    let mut variables: BTreeMap<_, BTreeSet<_>> = substitutions
        .from_keys
        .iter()
        .map(|(name, secrets)| (name.clone(), secrets.iter().collect()))
        .collect();

    let no_prefix = BTreeSet::from([String::new()]);
    for row in scope.rows.iter().filter(|row| row.uses().any(takes_all_as_variables)) {
        let keys = row.keys.iter().flatten().map(String::as_str).chain(row.listed_keys.iter().copied());
        for key in keys {
            for prefix in substitutions.prefixes.get(&row.secret.name).unwrap_or(&no_prefix) {
                variables.entry(format!("{prefix}{key}")).or_default().insert(row.secret);
            }
        }
    }
    variables
}

/// Whether a reference is an `envFrom`, or a Helm value that is named like one.
fn takes_all_as_variables(used: &Use) -> bool {
    let is_named_so = |step: String| {
        let step = step.to_lowercase();
        step.contains("env") && (step.contains("from") || step.contains("secret"))
    };
    let is_in_values =
        || used.way == Way::Field && used.name_path().is_some_and(|mut path| path.any(is_named_so));
    used.key.is_none() && (used.way == Way::Variable || is_in_values())
}

fn is_filled_from(&Scope { facts, root, roots, .. }: &Scope<'_>, secret: &SecretName, name: &str) -> bool {
    let supplier = roots.foreign_maker(root, secret).map(|(_, supplier)| supplier.facts());
    let (makers, _) = facts.makers_of(secret);
    let mut holders = [facts].into_iter().chain(supplier);
    holders.any(|it| makers.iter().any(|maker| it.substitutions.is_undefined_in(&maker.object, name)))
}

/// Whether `root` has a ConfigMap or a Secret named `source` with the key `name`. The build reads a source only if it is
/// applied together with the Kustomization.
fn defines(root: &Root, source: &str, name: &str) -> bool {
    let facts = root.facts();
    let mut config_maps = facts.context.config_map_keys.iter();
    let secrets = facts.makers.of_secret(SecretName::ANY_NAMESPACE, source);
    secrets.iter().any(|maker| maker.known_keys().contains(name))
        || config_maps.any(|(config_map, keys)| config_map.name == source && keys.may_have(name))
}
