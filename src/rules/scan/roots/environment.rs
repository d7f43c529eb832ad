//! Tells environments apart, such as Flux's `clusters/dev` and `clusters/prod`.
//!
//! An *entry* is a root that deploys other roots, and that nothing deploys. Each entry starts an environment, to which all
//! the roots below it belong. Two environments exclude each other if their entries are alternatives (see `inventory`).

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;

use super::{Inventory, Role, Root};
use crate::rules::scan::unknown::{Unknown, Unknowns};

/// An entry, and all that it deploys.
#[derive(Debug)]
pub(crate) struct Environment {
    /// The name of the entry.
    pub(super) name: String,
    /// The index of the entry among the roots.
    pub(crate) entry: usize,
    /// The entries that are alternatives to this one.
    alternatives: HashSet<usize>,
}

impl Environment {
    /// Whether `root` can be applied together with this environment. A root that belongs to no environment can.
    pub(super) fn admits(&self, root: &Root) -> bool {
        let mut environments = root.environments.iter();
        root.environments.is_empty() || environments.any(|other| !self.excludes(other))
    }

    /// Whether the two environments are for different clusters.
    pub(crate) fn excludes(&self, other: &Self) -> bool {
        self.alternatives.contains(&other.entry)
    }
}

/// Fills in the environments of each root.
pub(crate) fn assign(roots: &mut [Root]) {
    let ids: BTreeSet<&String> = roots.iter().flat_map(|root| &root.entries).collect();
    let entries: Vec<_> = roots.iter().enumerate().filter(|(_, root)| ids.contains(&root.id)).collect();
    let have_alternatives = Inventory::have_alternatives(entries.iter().map(|(_, root)| &root.inventory));
    let rivals: Vec<_> = entries.iter().zip(have_alternatives).filter(|(_, has)| *has).collect();

    let mut environments = BTreeMap::new();
    let mut unread = Unknowns::default();
    for (entry, root) in &entries {
        if root.unknowns.has(&[Unknown::File]) {
            unread.extend(&root.unknowns.inherited());
        }

        let others = rivals.iter().map(|(rival, _)| *rival).filter(|(other, _)| other != entry);
        let alternatives = others.filter(|(_, other)| root.inventory.is_alternative_to(&other.inventory));
        let environment = Environment {
            name: root.name.clone(),
            entry: *entry,
            alternatives: alternatives.map(|(other, _)| *other).collect(),
        };
        environments.insert(root.id.clone(), Rc::new(environment));
    }

    for root in roots {
        root.environments = root.entries.iter().filter_map(|id| environments.get(id)).cloned().collect();
        if root.entries.is_empty() && root.role != Role::Named && !unread.is_empty() {
            root.unknowns.extend(&unread);
            root.may_be_deployed_unseen = true;
        }
    }
}
