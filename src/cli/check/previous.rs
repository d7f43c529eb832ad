//! The previous versions of the Covenant objects, read from `--old`.

use std::collections::HashMap;
use std::path::PathBuf;
use std::rc::Rc;

use serde_json::Value;

use super::manifest::{Identity, Manifest};
use crate::cli::input::yaml::Node;

/// Identifies a root both in the input and in `--old`. Paths are relative to the one on the command line. Objects outside any
/// root have the default.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RootKey {
    pub(crate) folder: PathBuf,
    /// The objects that deploy the folder, each with the folder from which it is reached.
    pub(crate) deployers: Vec<(String, PathBuf)>,
}

#[derive(Default)]
pub(crate) struct Previous {
    /// The versions of each object, sorted by their roots.
    versions: HashMap<Identity, Vec<(Rc<RootKey>, Node)>>,
}

impl Previous {
    /// Adds those of the `manifests` of `root` that are Covenant's.
    pub(crate) fn insert(&mut self, root: RootKey, manifests: &[Rc<Manifest>]) {
        let root = Rc::new(root);
        for manifest in manifests.iter().filter(|it| it.kind().is_some()) {
            let versions = self.versions.entry(manifest.identity.clone()).or_default();
            let position = versions.partition_point(|(other, _)| *other <= root);
            versions.insert(position, (Rc::clone(&root), manifest.node.clone()));
        }
    }

    /// Several roots may have a version of one object. Prefers that of `root`, and then one from the same folder or below it.
    pub(crate) fn version(&self, object: &Identity, root: &RootKey) -> Option<Value> {
        let all = self.versions.get(object)?.as_slice();
        let up_to_own = all.get(..all.partition_point(|(other, _)| **other <= *root))?;
        if let Some((_, own)) = up_to_own.last().filter(|(it, _)| **it == *root && !root.deployers.is_empty())
        {
            return Some(own.to_value());
        }

        let start = all.partition_point(|(other, _)| other.folder < root.folder);
        let end = all.partition_point(|(other, _)| other.folder <= root.folder);
        let candidates = all.get(start..end).filter(|it| !it.is_empty()).unwrap_or(all);
        let nearest = candidates.iter().max_by_key(|(other, _)| {
            let has_deployer = other.deployers.iter().any(|it| root.deployers.contains(it));
            (has_deployer, other.folder.starts_with(&root.folder))
        });
        nearest.map(|(_, version)| version.to_value())
    }
}
