//! `VariableOverridden`: an empty value, often a chart's default, replaces a variable that comes from a Secret. Replacing it
//! with a real value is deliberate.

use std::collections::BTreeSet;

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::rules::facts::{EnvFrom, EnvFromSource};
use crate::rules::scan::collect::Facts;
use crate::rules::scan::collect::environment::{Environment, Setting};
use crate::rules::scan::collect::row::row_of;
use crate::rules::scan::{Finding, ScanReason, SecretName, User};

/// What one entry of `envFrom` or `env` does to a variable.
enum Write<'a> {
    Secret {
        name: &'a str,
        key: &'a str,
    },
    Empty {
        config_map: Option<&'a str>,
    },
    /// The entry sets another value, or may do so.
    Other,
}

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (user, pod) in scope.facts.users.with_pod_details() {
        for environment in &pod.environments {
            let mut names: BTreeSet<_> = environment.variables.keys().cloned().collect();
            for source in &environment.sources {
                names.extend(
                    empty_keys(scope.facts, user, source)
                        .into_iter()
                        .flatten()
                        .map(|key| format!("{}{key}", source.prefix)),
                );
            }
            findings.extend(names.iter().filter_map(|name| overridden(scope, user, environment, name)));
        }
    }
    findings
}

fn overridden(scope: &Scope<'_>, user: &User, environment: &Environment, variable: &str) -> Option<Finding> {
    let mut writes = writes(scope.facts, user, environment, variable).rev();
    let Write::Empty { config_map } = writes.next()? else { return None };
    let (row, key) = writes.find_map(|write| {
        let Write::Secret { name, key } = write else { return None };
        let row = row_of(scope.rows, &SecretName::new(&user.object.namespace, name))?;
        let has_value = row.lists(key) && row.content.is_none_or(|content| !content.empty.contains(key));
        has_value.then_some((row, key))
    })?;
    let (place, remedy) = match config_map {
        Some(name) => (
            format!("ConfigMap {}", quote_bounded(name)),
            "remove the empty value, or list the Secret last in envFrom",
        ),
        None => ("env".to_owned(), "remove the empty entry"),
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

/// The entries that may set `variable`, in the kubelet's order.
fn writes<'a>(
    facts: &'a Facts,
    user: &'a User,
    environment: &'a Environment,
    variable: &'a str,
) -> impl DoubleEndedIterator<Item = Write<'a>> {
    let of_sources = environment.sources.iter().filter_map(move |from| {
        let key = variable.strip_prefix(&from.prefix)?;
        let is_empty = empty_keys(facts, user, from).is_some_and(|keys| keys.contains(key));
        Some(match &from.source {
            EnvFromSource::Secret(name) => Write::Secret { name, key },
            EnvFromSource::ConfigMap(name) if is_empty => Write::Empty { config_map: Some(name) },
            EnvFromSource::ConfigMap(_) => Write::Other,
        })
    });
    let of_env = environment.variables.get(variable).into_iter().flatten().map(|setting| match setting {
        Setting::SecretKey { secret, key } => Write::Secret { name: secret, key },
        Setting::Empty => Write::Empty { config_map: None },
        Setting::Other => Write::Other,
    });
    of_sources.chain(of_env)
}

fn empty_keys<'a>(facts: &'a Facts, user: &User, from: &EnvFrom) -> Option<&'a BTreeSet<String>> {
    let EnvFromSource::ConfigMap(name) = &from.source else { return None };
    facts.context.empty_settings.get(&SecretName::new(&user.object.namespace, name))
}
