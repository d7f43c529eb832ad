//! Selects the *loose* folders, which have no kustomization and no deployer, that are checked as roots.
//!
//! The others are one set of files, as `contracts` beside `secrets` is.

use std::collections::{HashMap, HashSet};

use super::definitions::identity;
use super::stakes::Stakes;
use crate::api::Kind;
use crate::cli::check::facts::Key;
use crate::cli::input::object::Object;
use crate::cli::repository::Root;

/// A root of the input, loose or not.
pub(super) struct Candidate<'a> {
    pub(super) id: String,
    pub(super) root: &'a Root,
    /// Whether the command line names this folder beside other paths. Its Secrets are then meant for those.
    pub(super) is_named: bool,
}

/// The loose folders that are checked as roots.
#[derive(Default)]
pub(super) struct Separate {
    pub(super) ids: HashSet<String>,
    /// The Instances and Databases that more than one root defines.
    repeated_servers: HashSet<Key>,
}

impl Separate {
    /// Selects a folder if another root defines one of its contracts, or the same maker of a contract's Secret. Also selects
    /// one whose Secret would stand in for that of a root which is applied, although it may be a sample.
    pub(super) fn select(candidates: &[Candidate<'_>], namespace: &str) -> Self {
        if candidates.len() < 2 || !candidates.iter().any(|it| it.root.is_loose()) {
            return Self::default();
        }
        let all: Vec<_> = candidates.iter().map(|it| (it, Stakes::of(it.root, namespace))).collect();

        // Whether a root that is applied needs the Secret, for each Secret that a contract names.
        let mut needed = HashMap::<_, bool>::new();
        for (candidate, stakes) in &all {
            for (_, secret) in &stakes.contracts {
                *needed.entry(secret).or_default() |= candidate.root.is_applied();
            }
        }
        let definitions = |stakes: &Stakes| -> HashSet<Key> {
            let writers = stakes.writers.iter().filter(|it| needed.contains_key(&it.secret));
            stakes.contracts.iter().map(|(key, _)| key).chain(writers.map(|it| &it.object)).cloned().collect()
        };
        let repeated_definitions = repeated(all.iter().map(|(_, stakes)| definitions(stakes)));

        let mut ids = HashSet::new();
        for (candidate, stakes) in all.iter().filter(|(it, _)| it.root.is_loose()) {
            let may_be_sample = !candidate.is_named
                && stakes.writers.iter().any(|it| it.shows_values && needed.get(&it.secret) == Some(&true));
            if may_be_sample || !definitions(stakes).is_disjoint(&repeated_definitions) {
                ids.insert(candidate.id.clone());
            }
        }

        let servers =
            |it: &Candidate<'_>| it.root.objects_of(is_server).map(|it| identity(&it, namespace)).collect();
        Self { ids, repeated_servers: repeated(candidates.iter().map(servers)) }
    }

    /// Takes out of a selected folder the Instances and Databases that only it defines. Any Tenant may refer to those.
    pub(super) fn take_servers(&self, root: &mut Root, namespace: &str) -> Vec<Object> {
        root.take_objects(|object| {
            is_server(object.kind()) && !self.repeated_servers.contains(&identity(object, namespace))
        })
    }
}

fn is_server(kind: &str) -> bool {
    [Kind::PostgreSQLInstance, Kind::PostgreSQLDatabase].iter().any(|it| it.as_str() == kind)
}

/// The keys that are in more than one of `sets`.
fn repeated(sets: impl Iterator<Item = HashSet<Key>>) -> HashSet<Key> {
    let mut seen = HashSet::new();
    sets.flatten().filter(|key| !seen.insert(key.clone())).collect()
}
