//! Tracks which environment variables of a container hold keys of the contract's Secret. It follows the kubelet's order:
//! first `envFrom`, then `env`, and later entries win. `$(VAR)` references in literal values are not expanded.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::{Arrival, Declared};
use crate::rules::facts::{Container, EnvFrom, EnvFromSource, EnvSource};

/// The maximum number of distinct `envFrom` entries evaluated per container; earlier entries are ignored. The limit is far
/// above real use, and bounds the cost of a hostile template.
pub(super) const SOURCES: usize = 256;

/// A container's `env` and `envFrom`, indexed to find the variables that are set from the contract's Secret.
pub(super) struct Environment<'a> {
    declared: &'a Declared<'a>,
    /// The container's `envFrom` entries. Of identical entries, only the last is kept.
    sources: Vec<&'a EnvFrom>,
    /// The container's `env` entries, grouped by variable name.
    entries: HashMap<&'a str, Vec<&'a EnvSource>>,
    /// Maps each key of the Secret to the names of the variables that `env` sets from it.
    references: HashMap<&'a str, BTreeSet<&'a str>>,
}

/// An environment variable that is set from a key of the Secret, though a later entry may overwrite it.
pub(super) struct Variable {
    pub(super) name: String,
    pub(super) arrival: Arrival,
    /// Whether a later entry might overwrite the variable, such as `envFrom` of a ConfigMap that Covenant does not read.
    pub(super) uncertain: bool,
}

/// Returns the container's last [`SOURCES`] distinct `envFrom` entries. Of identical entries, only the last is kept.
pub(super) fn sources(container: &Container) -> Vec<&EnvFrom> {
    let mut seen = HashSet::new();
    let last = container.env_from.iter().rev().filter(|source| seen.insert(*source)).take(SOURCES);
    let mut sources: Vec<_> = last.collect();
    sources.reverse();
    sources
}

impl<'a> Environment<'a> {
    pub(super) fn of_container(container: &'a Container, declared: &'a Declared<'a>) -> Self {
        let sources = sources(container);
        let mut environment = Self { declared, sources, entries: HashMap::new(), references: HashMap::new() };
        for variable in &container.env {
            environment.entries.entry(&variable.name).or_default().push(&variable.source);
            if let EnvSource::SecretKey { name, key, .. } = &variable.source
                && name == declared.secret
            {
                environment.references.entry(key).or_default().insert(&variable.name);
            }
        }
        environment
    }

    /// Returns every environment variable that is set from `key`, including those that a later entry overwrites.
    pub(super) fn variables(&self, key: &str) -> Vec<Variable> {
        let mut names: BTreeSet<String> =
            self.references.get(key).into_iter().flatten().map(|name| (*name).to_owned()).collect();
        let own = self.sources.iter().filter(|source| self.is_own(source));
        names.extend(own.map(|source| format!("{}{key}", source.prefix)));
        names.into_iter().map(|name| self.replay(name, key)).collect()
    }

    /// Returns the name of a variable with a non-optional `secretKeyRef` to `key`. The Pod cannot start without that key.
    pub(super) fn mandatory(&self, key: &str) -> Option<&'a str> {
        let is_mandatory = |source: &&EnvSource| {
            matches!(source, EnvSource::SecretKey { name, key: from, optional: false }
                if name == self.declared.secret && from == key)
        };
        let names = self.references.get(key)?;
        names.iter().copied().find(|name| self.entries.get(name).into_iter().flatten().any(is_mandatory))
    }

    fn is_own(&self, source: &EnvFrom) -> bool {
        matches!(&source.source, EnvFromSource::Secret(name) if name == self.declared.secret)
    }

    /// Applies all `envFrom` and `env` entries to the variable `name` in order, to find out whether it ends up holding
    /// `key`.
    fn replay(&self, name: String, key: &str) -> Variable {
        let mut variable = Variable { name, arrival: Arrival::Never, uncertain: false };
        for source in &self.sources {
            let write = match variable.name.strip_prefix(source.prefix.as_str()) {
                None | Some("") => continue,
                Some(from) if self.is_own(source) => self.own(from, key, source.optional, true),
                Some(_) => Write::Unknown,
            };
            variable.write(write);
        }

        for source in self.entries.get(variable.name.as_str()).into_iter().flatten() {
            let write = match source {
                EnvSource::SecretKey { name, key: from, optional } if name == self.declared.secret => {
                    self.own(from, key, *optional, false)
                }
                EnvSource::SecretKey { optional: true, .. } | EnvSource::Other { optional: true } => {
                    Write::Unknown
                }
                EnvSource::SecretKey { .. } | EnvSource::Other { .. } => Write::Another,
            };
            variable.write(write);
        }
        variable
    }

    /// Decides whether an `env` or `envFrom` entry puts `key` into a variable, or overwrites it with another key. The entry
    /// reads the key `from` of the contract's Secret. `through_source` is true for `envFrom`.
    fn own(&self, from: &str, key: &str, optional: bool, through_source: bool) -> Write {
        if from == key {
            return Write::Key { optional };
        }
        let required = self.declared.required(from);
        if through_source && required.is_none() {
            // This `envFrom` sets the variable only if the Secret has the key `from`. The contract does not list that key,
            // so assume that the Secret lacks it.
            Write::Nothing
        } else if required != Some(true) && (optional || through_source) {
            Write::Unknown
        } else {
            Write::Another
        }
    }
}

/// The effect of one `env` or `envFrom` entry on a variable.
enum Write {
    /// The entry sets the variable from the key that we are looking for.
    Key {
        optional: bool,
    },
    /// The entry sets the variable to a different value.
    Another,
    /// The entry may or may not overwrite the variable. For example, it reads an optional key, or a ConfigMap whose keys
    /// Covenant does not know.
    Unknown,
    Nothing,
}

impl Variable {
    fn write(&mut self, write: Write) {
        match write {
            // An earlier entry already set the variable from this key. Keep `arrival`: if that entry is mandatory, this
            // optional one does not make the key optional.
            Write::Key { optional: true } if self.arrival >= Arrival::Optional => self.uncertain = false,
            Write::Key { optional } => {
                self.arrival = if optional { Arrival::Optional } else { Arrival::Demanded };
                self.uncertain = false;
            }
            Write::Another if self.arrival > Arrival::Never => self.arrival = Arrival::Overwritten,
            Write::Unknown => self.uncertain = self.arrival >= Arrival::Optional,
            Write::Another | Write::Nothing => {}
        }
    }
}
