//! Selects the *loose* folders, which have no kustomization and no deployer, that are checked as roots.
//!
//! A selected folder forms one root with the others in its subtree, as `live/contracts` does with `live/secrets`. So a contract
//! gets the Secret that is nearest to it. The folders that are not selected are one set of files.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use super::clusters::may_be_sample;
use super::definitions::identity;
use super::stakes::Stakes;
use super::subtrees::{Subtrees, common_folder};
use crate::api::Kind;
use crate::cli::check::facts::{Key, key};
use crate::cli::input::object::Object;
use crate::cli::paths::Folder;
use crate::cli::repository::Root;
use crate::scan::SecretName;

/// Stands for the kind of whatever creates a Secret.
const ANY_MAKER: &str = "";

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
    /// For those of `ids` that form one root with others, the folder of that root.
    joined: HashMap<String, String>,
    /// The Instances and Databases that more than one root defines.
    repeated_servers: HashSet<Key>,
}

impl Separate {
    /// Selects a folder if another root defines one of its contracts or their Secrets, and with it the rest of its subtree.
    /// Also selects one whose Secret would stand in for that of a root which is applied, although it may be a sample.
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
        let definitions = repeated_definitions(&all, &needed);

        let servers =
            |it: &Candidate<'_>| it.root.objects_of(is_server).map(|it| identity(&it, namespace)).collect();
        let mut separate =
            Self { repeated_servers: repeated(candidates.iter().map(servers)), ..Self::default() };
        for ((candidate, stakes), definitions) in all.iter().zip(&definitions) {
            let stands_in = !candidate.is_named
                && stakes.writers.iter().any(|it| it.shows_values && needed.get(&it.secret) == Some(&true));
            if candidate.root.is_loose() && (stands_in || !definitions.is_empty()) {
                separate.ids.insert(candidate.id.clone());
            }
        }
        separate.join_subtrees(candidates, &definitions);
        separate
    }

    /// Joins the folders of each subtree that has one of the repeated `definitions`, which are in the order of `candidates`.
    fn join_subtrees(&mut self, candidates: &[Candidate<'_>], definitions: &[HashSet<Key>]) {
        let folders: Vec<_> = candidates
            .iter()
            .zip(definitions)
            .filter_map(|(it, keys)| Some((Path::new(&it.root.folder).canonicalize().ok()?, it, keys)))
            .collect();
        let subtrees = Subtrees::new(folders.iter().map(|(path, _, keys)| (path.as_path(), *keys)));

        let undeployed = folders.iter().filter(|(_, it, _)| may_be_sample(it.root));
        for group in subtrees.group(undeployed.map(|(path, it, keys)| (path.as_path(), (*it, *keys)))) {
            let Some(((path, (first, _)), others)) = group.split_first() else { continue };
            if others.is_empty() || group.iter().all(|(_, (_, keys))| keys.is_empty()) {
                continue;
            }

            let others: Vec<_> = others.iter().map(|(path, _)| *path).collect();
            let folder = common_folder(&first.root.folder, path, &others);
            for (_, (candidate, _)) in &group {
                self.ids.insert(candidate.id.clone());
                self.joined.insert(candidate.id.clone(), folder.clone());
            }
        }
    }

    /// Makes one root of the `roots` of each subtree.
    pub(super) fn join<'a>(&self, roots: Vec<(&'a Folder, Root)>) -> Vec<(&'a Folder, Root)> {
        let mut result: Vec<(&Folder, Root)> = Vec::new();
        let mut positions = HashMap::new();
        for (folder, root) in roots {
            if let Some(top) = self.joined.get(&folder.id_of(&root)) {
                let position = *positions.entry(top).or_insert(result.len());
                if let Some((_, first)) = result.get_mut(position) {
                    first.absorb(root, top);
                    continue;
                }
            }
            result.push((folder, root));
        }
        result
    }

    /// Takes out of a selected folder the Instances and Databases that only it defines. Any Tenant may refer to those.
    pub(super) fn take_servers(&self, root: &mut Root, namespace: &str) -> Vec<Object> {
        root.take_objects(|object| {
            is_server(object.kind()) && !self.repeated_servers.contains(&identity(object, namespace))
        })
    }
}

/// For each root, those of its contracts and makers that another root defines too. Only makers of `needed` Secrets count.
fn repeated_definitions(
    all: &[(&Candidate<'_>, Stakes)],
    needed: &HashMap<&SecretName, bool>,
) -> Vec<HashSet<Key>> {
    let objects = |stakes: &Stakes| -> Vec<(Key, SecretName)> {
        let writers = stakes.writers.iter().filter(|it| needed.contains_key(&it.secret));
        stakes
            .contracts
            .iter()
            .cloned()
            .chain(writers.map(|it| (it.object.clone(), it.secret.clone())))
            .collect()
    };
    let objects: Vec<_> = all.iter().map(|(_, stakes)| objects(stakes)).collect();
    let mut definitions: Vec<HashSet<_>> =
        objects.iter().map(|it| it.iter().map(|(object, _)| object.clone()).collect()).collect();

    // Different makers of a Secret, such as a stub and its ExternalSecret, may work together. But once a contract or a maker
    // is repeated, there are several environments, and each may make the Secret in its own way.
    let twice = repeated(definitions.iter().cloned());
    let has_versions: HashSet<_> =
        objects.iter().flatten().filter(|(object, _)| twice.contains(object)).map(|(_, it)| it).collect();
    for ((_, stakes), keys) in all.iter().zip(&mut definitions).filter(|((it, _), _)| it.root.is_loose()) {
        let creators = stakes.writers.iter().filter(|it| it.creates && has_versions.contains(&it.secret));
        keys.extend(creators.map(|it| key(ANY_MAKER, &it.secret.namespace, &it.secret.name)));
    }

    let twice = repeated(definitions.iter().cloned());
    definitions.iter().map(|keys| keys & &twice).collect()
}

fn is_server(kind: &str) -> bool {
    [Kind::PostgreSQLInstance, Kind::PostgreSQLDatabase].iter().any(|it| it.as_str() == kind)
}

/// The keys that are in more than one of `sets`.
fn repeated(sets: impl Iterator<Item = HashSet<Key>>) -> HashSet<Key> {
    let mut seen = HashSet::new();
    sets.flatten().filter(|key| !seen.insert(key.clone())).collect()
}
