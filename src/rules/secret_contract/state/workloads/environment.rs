//! Models a container's environment in the kubelet's order: first `envFrom`, then `env`, and later entries win. `$(VAR)`
//! references in literals are not expanded.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::{Arrival, Declared};
use crate::rules::facts::{Container, EnvFrom, EnvFromSource, EnvSource};

/// Only the last this many distinct `envFrom` sources are evaluated. Far above real use; it bounds the cost of a
/// hostile template.
pub(super) const SOURCES: usize = 256;

/// The part of a container's environment that involves the Secret.
pub(super) struct Environment<'a> {
    declared: &'a Declared<'a>,
    /// `envFrom`, deduplicated by keeping the last occurrence.
    sources: Vec<&'a EnvFrom>,
    /// The entries of `env` by their variable.
    entries: HashMap<&'a str, Vec<&'a EnvSource>>,
    /// The variables that `env` sets from a key of the Secret, by key.
    references: HashMap<&'a str, BTreeSet<&'a str>>,
}

/// A variable that a key of the Secret was written to.
pub(super) struct Variable {
    pub(super) name: String,
    pub(super) arrival: Arrival,
    /// Whether a later source that Covenant does not read may overwrite it.
    pub(super) uncertain: bool,
}

/// `envFrom`, deduplicated by keeping the last occurrence.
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

    /// Every variable that is set from the key, even if it is overwritten later.
    pub(super) fn variables(&self, key: &str) -> Vec<Variable> {
        let mut names: BTreeSet<String> =
            self.references.get(key).into_iter().flatten().map(|name| (*name).to_owned()).collect();
        let own = self.sources.iter().filter(|source| self.is_own(source));
        names.extend(own.map(|source| format!("{}{key}", source.prefix)));
        names.into_iter().map(|name| self.replay(name, key)).collect()
    }

    /// A variable that is set from the key and keeps the pod from starting while the key is absent.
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

    /// Replays all writes to one variable, in order.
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

    /// Classifies a write of the Secret's key `from` while tracking `key`.
    fn own(&self, from: &str, key: &str, optional: bool, through_source: bool) -> Write {
        if from == key {
            return Write::Key { optional };
        }
        let required = self.declared.required(from);
        if through_source && required.is_none() {
            // Only declared keys are assumed to be in the Secret.
            Write::Nothing
        } else if required != Some(true) && (optional || through_source) {
            Write::Unknown
        } else {
            Write::Another
        }
    }
}

/// One write to a variable.
enum Write {
    /// Sets it from the tracked key.
    Key {
        optional: bool,
    },
    /// Sets it to another value.
    Another,
    /// May set it to another value, depending on a source that is not read or a key that may be absent.
    Unknown,
    Nothing,
}

impl Variable {
    fn write(&mut self, write: Write) {
        match write {
            // An optional reference rewrites the same value, so it does not weaken an earlier one.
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
