//! `VariableOverridden`: an empty value, often a chart's default, replaces a variable that comes from a Secret. Replacing it
//! with a real value is deliberate.

use std::collections::BTreeSet;

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::rules::facts::{EnvFrom, EnvFromSource};
use crate::scan::collect::environment::{Environment, Setting};
use crate::scan::collect::row::row_of;
use crate::scan::{Finding, Row, ScanReason, SecretName, User};

/// What one entry of `envFrom` or `env` does to a variable.
enum Write<'a> {
    EmptyInEnv,
    EmptyInConfigMap(&'a str),
    EmptyInSecret(&'a SecretName),
    /// The entry sets another value, or may do so.
    Other,
}

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (user, pod) in scope.facts.users.with_pod_details() {
        for environment in &pod.environments {
            let emptied =
                environment.variables.iter().filter(|(_, it)| matches!(it.last(), Some(Setting::Empty)));
            let mut names: BTreeSet<_> = emptied.map(|(name, _)| name.clone()).collect();
            for source in &environment.sources {
                let keys = empty_keys(scope, user, source).into_iter().flatten();
                names.extend(keys.map(|key| format!("{}{key}", source.prefix)));
            }
            findings.extend(names.iter().filter_map(|name| overridden(scope, user, environment, name)));
        }
    }
    findings
}

fn overridden(scope: &Scope<'_>, user: &User, environment: &Environment, variable: &str) -> Option<Finding> {
    // This order matters for speed. Few variables come from a Secret, and only for those are the other sources searched.
    let (row, key) = secret_with_value(scope, user, environment, variable)?;
    let (place, remedy) = match last_write(scope, user, environment, variable)? {
        Write::Other => return None,
        Write::EmptyInEnv => ("env".to_owned(), "remove the empty entry"),
        Write::EmptyInConfigMap(name) => (
            format!("ConfigMap {}", quote_bounded(name)),
            "remove the empty value, or list the Secret last in envFrom",
        ),
        Write::EmptyInSecret(secret) => {
            (secret.to_string(), "remove the empty value, or list its Secret first in envFrom")
        }
    };

    let summary = format!(
        "in container {} of {}, an empty value in {place} replaces the variable {} from {}",
        quote_bounded(&environment.container),
        user.object,
        quote_bounded(variable),
        row.secret
    );
    Some(
        Finding::warning(ScanReason::VariableOverridden, &user.object, summary, remedy)
            .about(row.secret, Some(key)),
    )
}

/// The last Secret that is known to give `variable` a value, and its key.
fn secret_with_value<'a>(
    scope: &Scope<'a>,
    user: &User,
    environment: &'a Environment,
    variable: &'a str,
) -> Option<(&'a Row<'a>, &'a str)> {
    let of_sources = environment.sources.iter().filter_map(|from| match &from.source {
        EnvFromSource::Secret(name) => Some((name, variable.strip_prefix(&from.prefix)?)),
        EnvFromSource::ConfigMap(_) => None,
    });
    let of_env =
        environment.variables.get(variable).into_iter().flatten().filter_map(|setting| match setting {
            Setting::SecretKey { secret, key } => Some((secret, key.as_str())),
            Setting::Empty | Setting::Other => None,
        });

    of_sources.chain(of_env).rev().find_map(|(name, key)| {
        let row = row_of(scope.rows, &SecretName::new(&user.object.namespace, name))?;
        let has_value = row.lists(key) && row.content.is_none_or(|content| !content.empty.contains(key));
        has_value.then_some((row, key))
    })
}

/// The last entry that may set `variable`. The kubelet applies `envFrom` first, and then `env`.
fn last_write<'a>(
    scope: &Scope<'a>,
    user: &User,
    environment: &'a Environment,
    variable: &str,
) -> Option<Write<'a>> {
    match environment.variables.get(variable).and_then(|settings| settings.last()) {
        Some(Setting::Empty) => Some(Write::EmptyInEnv),
        Some(Setting::SecretKey { .. } | Setting::Other) => Some(Write::Other),
        None => environment.sources.iter().rev().find_map(|from| {
            let key = variable.strip_prefix(&from.prefix)?;
            match &from.source {
                EnvFromSource::Secret(name) => write_of_secret(scope, user, name, key),
                EnvFromSource::ConfigMap(name) => write_of_config_map(scope, user, name, key),
            }
        }),
    }
}

/// What a Secret in `envFrom` does to the variable of `key`. `None` if it is certain not to have that key.
fn write_of_secret<'a>(scope: &Scope<'a>, user: &User, name: &str, key: &str) -> Option<Write<'a>> {
    // The values of a chart that nothing deploys are meant to be replaced.
    let are_values_final = scope.root.chart.is_none();
    match row_of(scope.rows, &SecretName::new(&user.object.namespace, name)) {
        Some(row) if row.lacks(key) => None,
        Some(row) if are_values_final && row.has_empty(key) => Some(Write::EmptyInSecret(row.secret)),
        _ => Some(Write::Other),
    }
}

/// Like [`write_of_secret`], for a ConfigMap.
fn write_of_config_map<'a>(scope: &Scope<'_>, user: &User, name: &'a str, key: &str) -> Option<Write<'a>> {
    match scope.facts.context.config_map_keys.get(&SecretName::new(&user.object.namespace, name)) {
        Some(keys) if keys.empty.contains(key) => Some(Write::EmptyInConfigMap(name)),
        Some(keys) if !keys.may_have(key) => None,
        _ => Some(Write::Other),
    }
}

/// The keys that are empty in a source of `envFrom`, if its values were read.
fn empty_keys<'a>(scope: &'a Scope<'_>, user: &User, from: &EnvFrom) -> Option<&'a BTreeSet<String>> {
    let qualified = |name: &str| SecretName::new(&user.object.namespace, name);
    Some(match &from.source {
        EnvFromSource::Secret(name) => &row_of(scope.rows, &qualified(name))?.content?.empty,
        EnvFromSource::ConfigMap(name) => &scope.facts.context.config_map_keys.get(&qualified(name))?.empty,
    })
}
