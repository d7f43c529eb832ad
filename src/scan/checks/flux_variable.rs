//! Finds the variables that no source of a Flux Kustomization defines. Flux fails on them, or replaces them with nothing.
//!
//! - `VariableNotEscaped`: the variable is meant for a container, which gets it from a Secret.
//! - `VariableNotDefined`: any other variable, if all sources are known.

use std::collections::{BTreeMap, BTreeSet};

use super::Scope;
use crate::api::postgresql_tenant::delivery::placeholders;
use crate::rules::text::counted;
use crate::scan::handling::{DEFINE_OR_ESCAPE, Sources};
use crate::scan::makers::Maker;
use crate::scan::roots::Root;
use crate::scan::{Finding, ObjectRef, ScanReason, SecretName, Use, Way};

/// The variables that containers get from Secrets, each with those Secrets.
type FromSecrets<'a> = BTreeMap<String, BTreeSet<&'a SecretName>>;

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    let incomplete = &scope.facts.substitutions.incomplete;
    if incomplete.is_empty() {
        return Vec::new();
    }
    let variables = variables_from_secrets(scope);

    let mut findings = Vec::new();
    for (object, substitution) in incomplete.values() {
        let sources = &*substitution.sources;
        let warning =
            |summary| Finding::warning(ScanReason::VariableNotDefined, object, summary, DEFINE_OR_ESCAPE);

        // `PlaceholderSubstituted` reports the placeholders of a Tenant.
        let mut reported: BTreeSet<&str> = placeholders().filter(|_| object.is_tenant()).collect();
        for value in substitution.emptied_values(object) {
            let secret = scope.facts.makers.of_object(object).first().map(Maker::target);
            let finding = warning(value.summary(object, sources)).at(value.field);
            findings.push(Finding { secret, key: Some(value.key), ..finding });
            reported.extend(value.variables);
        }

        let mut others = Vec::new();
        for (name, fields) in
            substitution.undefined.iter().filter(|(name, _)| !reported.contains(name.as_str()))
        {
            let Some(field) = fields.first() else { continue };
            match unescaped(scope, &variables, object, sources, name) {
                Some(finding) => findings.push(finding.at(field)),
                None => others.push(field),
            }
        }

        // The names are not printed, because a password may have `${` by chance.
        if let Some(field) = others.first().filter(|_| sources.unread.is_empty()) {
            let variables = counted(others.len(), "variable");
            let summary =
                format!("{object} uses {variables} that no substitution source of {} defines", sources.owner);
            findings.push(warning(summary).at(field));
        }
    }
    findings
}

fn unescaped(
    scope: &Scope<'_>,
    variables: &FromSecrets<'_>,
    object: &ObjectRef,
    sources: &Sources,
    name: &str,
) -> Option<Finding> {
    // A Secret that is a source, or that is filled from the variable, shows that the variable is meant for Flux.
    let is_for_container = |secret: &&&SecretName| {
        !sources.unread.contains(&secret.name) && !is_filled_from(scope, secret, name)
    };
    let secret = variables.get(name)?.iter().find(is_for_container)?;
    if scope.roots.iter().any(|root| sources.unread.iter().any(|source| defines(root, source, name))) {
        return None;
    }

    let condition =
        if sources.unread.is_empty() { "" } else { ", unless a source that was not read defines it" };
    let summary = format!(
        "{object} uses ${{{name}}}, which a container gets from {secret}, but Flux first replaces it with nothing, or \
         fails{condition}"
    );
    let remedy = format!("write $${{{name}}}, so that Flux leaves it to the container");
    Some(Finding::warning(ScanReason::VariableNotEscaped, object, summary, &remedy).about(secret, Some(name)))
}

fn variables_from_secrets<'a>(scope: &Scope<'a>) -> FromSecrets<'a> {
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
