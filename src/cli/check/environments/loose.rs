//! Selects the *loose* folders, which have no kustomization and no deployer, that are checked as roots.
//!
//! A selected folder forms one root with the others in its subtree, as `live/contracts` does with `live/secrets`. So a contract
//! gets the Secret that is nearest to it. The folders that are not selected are one set of files.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use super::subtrees::{common_folder, subtrees};
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::check::manifest::Identity;
use crate::cli::input::object::Object;
use crate::cli::paths::Folder;
use crate::cli::repository::Root;
use crate::cli::secret;
use crate::scan::makers::{Maker, Reach, Role, is_maker_kind};
use crate::scan::{ObjectRef, SecretName};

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
    repeated_servers: HashSet<Identity>,
}

impl Separate {
    /// Selects a folder if another root defines one of its contracts or their Secrets, and with it the rest of its subtree.
    /// Also selects one whose Secret would stand in for that of a root which is applied, although it may be a sample.
    pub(super) fn select(candidates: &[Candidate<'_>], namespace: &str) -> Self {
        if candidates.len() < 2 || !candidates.iter().any(|it| it.root.is_loose()) {
            return Self::default();
        }
        let all: Vec<_> = candidates.iter().map(|it| (it, mentions(it.root, namespace))).collect();

        // Whether a root that is applied needs the Secret, for each Secret that a contract names.
        let mut needed = HashMap::<_, bool>::new();
        for (candidate, mentions) in &all {
            for contract in mentions.iter().filter(|it| it.role.is_none()) {
                *needed.entry(&contract.secret).or_default() |= candidate.root.is_applied();
            }
        }
        let definitions = repeated_definitions(&all, &needed);

        let servers = |it: &Candidate<'_>| {
            it.root.objects_of(is_server).map(|it| Identity::of(&it, namespace)).collect()
        };
        let mut separate =
            Self { repeated_servers: repeated(candidates.iter().map(servers)), ..Self::default() };
        for ((candidate, mentions), definitions) in all.iter().zip(&definitions) {
            let stands_in = !candidate.is_named
                && mentions.iter().any(|it| it.shows_values && needed.get(&it.secret) == Some(&true));
            if candidate.root.is_loose() && (stands_in || !definitions.is_empty()) {
                separate.ids.insert(candidate.id.clone());
            }
        }
        separate.join_subtrees(candidates, &definitions);
        separate
    }

    /// Joins the folders of each subtree that has one of the repeated `definitions`, which are in the order of `candidates`.
    fn join_subtrees(&mut self, candidates: &[Candidate<'_>], definitions: &[HashSet<Identity>]) {
        let folders: Vec<_> = candidates
            .iter()
            .zip(definitions)
            .filter_map(|(it, keys)| Some((Path::new(&it.root.folder).canonicalize().ok()?, it, keys)))
            .collect();
        let all = folders.iter().map(|(path, _, keys)| (path.as_path(), *keys));

        let undeployed = folders.iter().filter(|(_, it, _)| it.root.may_be_sample());
        for group in subtrees(all, undeployed.map(|(path, it, keys)| (path.as_path(), (*it, *keys)))) {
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
            is_server(object.kind()) && !self.repeated_servers.contains(&Identity::of(object, namespace))
        })
    }
}

/// A contract or a maker, with its Secret.
struct Mention {
    object: Identity,
    secret: SecretName,
    /// `None` for a contract.
    role: Option<Role>,
    /// Whether the object is an unencrypted Secret.
    shows_values: bool,
}

/// `namespace` is the default namespace.
fn mentions(root: &Root, namespace: &str) -> Vec<Mention> {
    let mut mentions = Vec::new();
    for object in root.objects_of(|kind| kind == Kind::SecretContract.as_str() || is_maker_kind(kind)) {
        let reference = ObjectRef::new(&object.value, namespace, 0);
        let mention = |secret, role, shows_values| Mention {
            object: Identity::of(&object, namespace),
            secret,
            role,
            shows_values,
        };
        if Kind::of(object.api_version(), object.kind()) == Some(Kind::SecretContract) {
            let name = EffectiveContract::of_object(&object.value).secret_name.unwrap_or_default();
            mentions.push(mention(SecretName::new(&reference.namespace, name), None, false));
        }
        for maker in
            Maker::of_object(&object.value, &reference).iter().filter(|it| it.reach == Reach::Namespace)
        {
            let shows_values = maker.is_plain() && secret::encrypted_keys(&object).is_none();
            mentions.push(mention(maker.target(), Some(maker.role), shows_values));
        }
    }
    mentions
}

/// For each root, those of its contracts and makers that another root defines too. Only makers of `needed` Secrets count.
fn repeated_definitions(
    all: &[(&Candidate<'_>, Vec<Mention>)],
    needed: &HashMap<&SecretName, bool>,
) -> Vec<HashSet<Identity>> {
    let objects = |mentions: &[Mention]| {
        mentions.iter().filter(|it| needed.contains_key(&it.secret)).map(|it| it.object.clone()).collect()
    };
    let mut definitions: Vec<HashSet<_>> = all.iter().map(|(_, mentions)| objects(mentions)).collect();

    // Different makers of a Secret, such as a stub and its ExternalSecret, may work together. But once a contract or a maker
    // is repeated, there are several environments, and each may make the Secret in its own way.
    let twice = repeated(definitions.iter().cloned());
    let repeats = all.iter().flat_map(|(_, mentions)| mentions).filter(|it| twice.contains(&it.object));
    let has_versions: HashSet<_> =
        repeats.map(|it| &it.secret).filter(|it| needed.contains_key(it)).collect();
    for ((_, mentions), keys) in all.iter().zip(&mut definitions).filter(|((it, _), _)| it.root.is_loose()) {
        let creators = mentions.iter().filter(|it| it.role.is_some_and(|role| role != Role::Merges));
        let secrets = creators.map(|it| &it.secret).filter(|secret| has_versions.contains(secret));
        keys.extend(secrets.map(|it| Identity::new(ANY_MAKER, &it.namespace, &it.name)));
    }

    let twice = repeated(definitions.iter().cloned());
    definitions.iter().map(|keys| keys & &twice).collect()
}

fn is_server(kind: &str) -> bool {
    [Kind::PostgreSQLInstance, Kind::PostgreSQLDatabase].iter().any(|it| it.as_str() == kind)
}

/// The keys that are in more than one of `sets`.
fn repeated(sets: impl Iterator<Item = HashSet<Identity>>) -> HashSet<Identity> {
    let mut seen = HashSet::new();
    sets.flatten().filter(|key| !seen.insert(key.clone())).collect()
}
