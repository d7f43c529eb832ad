//! The previous versions of the Covenant objects, read from `--old`.

use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;
use std::rc::Rc;

use super::definitions::{fingerprint, identity};
use super::links::{self, ScopeId};
use crate::api::Kind;
use crate::cli::check::classify::kind_of;
use crate::cli::check::facts::{Key, key};
use crate::cli::check::inventory::Inventory;
use crate::cli::input::object::Object;
use crate::cli::input::yaml::Node;

/// Identifies a root both in the input and in `--old`. Paths are relative to the one on the command line. Objects outside any
/// root have the default.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RootKey {
    pub(super) folder: PathBuf,
    /// The objects that deploy the folder, each with the folder from which it is reached.
    pub(super) deployers: Vec<(String, PathBuf)>,
}

#[derive(Default)]
pub(super) struct Previous {
    /// The versions of each object, sorted by their roots.
    versions: HashMap<Key, Vec<(Rc<RootKey>, Node)>>,
    /// The UIDs in those versions. An object inherits its UID and its status.
    uids: HashMap<Key, BTreeSet<ScopeId>>,
}

impl Previous {
    /// Adds those of the `objects` of `root` that are Covenant's. `namespace` is the default namespace.
    pub(super) fn insert(&mut self, root: RootKey, objects: impl Iterator<Item = Object>, namespace: &str) {
        let root = Rc::new(root);
        for object in objects {
            let Some(kind) = kind_of(&object) else { continue };
            let key = as_stored(kind, &identity(&object, namespace));
            self.uids.entry(key.clone()).or_default().extend(links::uids(kind, &object.value));

            let versions = self.versions.entry(key).or_default();
            let position = versions.partition_point(|(other, _)| *other <= root);
            versions.insert(position, (Rc::clone(&root), object.lines));
        }
    }

    /// Gives the objects of `inventory`, which is that of `root`, their previous versions.
    pub(super) fn add_to(&self, inventory: &mut Inventory, root: &RootKey) {
        inventory.set_previous(|key| self.version(key, root).map(Node::to_value));
    }

    /// Tells apart the previous versions that an object can get.
    pub(super) fn fingerprint(&self, kind: Kind, identity: &Key, root: &RootKey) -> Option<u64> {
        self.version(&as_stored(kind, identity), root).map(fingerprint)
    }

    pub(super) fn uids(&self, kind: Kind, identity: &Key) -> impl Iterator<Item = ScopeId> + use<'_> {
        self.uids.get(&as_stored(kind, identity)).into_iter().flatten().copied()
    }

    /// Several roots may have a version of one object. Prefers that of `root`, and then one from the same folder or below it.
    fn version(&self, key: &Key, root: &RootKey) -> Option<&Node> {
        let all = self.versions.get(key)?.as_slice();
        let up_to_own = all.get(..all.partition_point(|(other, _)| **other <= *root))?;
        if let Some((_, own)) = up_to_own.last().filter(|(it, _)| **it == *root && !root.deployers.is_empty())
        {
            return Some(own);
        }

        let start = all.partition_point(|(other, _)| other.folder < root.folder);
        let end = all.partition_point(|(other, _)| other.folder <= root.folder);
        let candidates = all.get(start..end).filter(|it| !it.is_empty()).unwrap_or(all);
        let nearest = candidates.iter().max_by_key(|(other, _)| {
            let has_deployer = other.deployers.iter().any(|it| root.deployers.contains(it));
            (has_deployer, other.folder.starts_with(&root.folder))
        });
        nearest.map(|(_, version)| version)
    }
}

/// The API server drops the namespace of a cluster-scoped object.
fn as_stored(kind: Kind, (_, name, namespace): &Key) -> Key {
    key(kind.as_str(), if kind.namespaced() { namespace } else { "" }, name)
}
