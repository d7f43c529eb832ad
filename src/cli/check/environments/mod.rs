//! Reads the paths given to `check`, and evaluates each environment separately.
//!
//! A *root* is a set of objects that are applied together, such as a kustomize overlay or a folder that Argo CD deploys. If
//! several roots define the same object, as `dev` and `prod` do, they are *alternatives*. Each alternative is a separate
//! environment.
//!
//! The objects in all other roots and files are *shared objects*, and are added to every environment that may be in their
//! cluster. An environment also *borrows* the objects of the other alternatives in its cluster, but does not report on them.
//! The `merge` module combines the results into one report.

mod clusters;
mod merge;
mod pool;
mod read;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use self::clusters::{Clusters, Placement};
use self::merge::Merged;
use self::pool::{Lender, Lent, Pool};
use super::inventory::Inventory;
use super::report::{Entry, Report};
use crate::cli::exit::Failure;
use crate::cli::gaps::{self, Gaps};
use crate::cli::input::Input;
use crate::cli::input::object::{Item, Object};
use crate::cli::paths::require_one_environment;
use crate::cli::repository::Root;
use crate::cli::server::Server;
use crate::rules::Installation;
use crate::rules::scan::roots;

/// All manifests read from the paths given to `check`.
#[derive(Default)]
pub struct Environments {
    /// The objects that all environments share.
    common: Inventory,
    installation: Installation,
    namespace: String,
    input: Input,
    /// The objects' previous versions, read from `--old` and grouped by root. Objects outside any root have the default key.
    previous: BTreeMap<RootKey, Vec<Object>>,
    roots: Vec<(RootKey, Root)>,
    /// For each of `roots`, what tells its environment.
    outlines: Vec<roots::Root>,
    /// The same for the folders that are not among `roots`, but deploy some.
    other_deployers: Vec<roots::Root>,
    /// The items read from files outside any root. Used only if the input also has roots. Otherwise the items go directly
    /// into `common`.
    plain: Vec<Item>,
    gaps: Gaps,
    /// Notes about the input as a whole.
    notes: Vec<Entry>,
}

/// Identifies a root both in the input and in `--old`. Paths are relative to the one on the command line.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct RootKey {
    folder: PathBuf,
    /// The objects that deploy the folder, each with the folder from which it is reached.
    deployers: Vec<(String, PathBuf)>,
}

impl Environments {
    /// `namespace` is the default for objects without `metadata.namespace`.
    pub fn new(installation: Installation, namespace: &str) -> Self {
        Self {
            common: Inventory::new(installation.clone(), namespace),
            installation,
            namespace: namespace.to_owned(),
            ..Self::default()
        }
    }

    /// Runs `check` on each environment and merges the reports. With `--server`, several environments are an error.
    pub fn evaluate(
        mut self,
        server: Option<Server>,
        check: impl Fn(Inventory, Option<Server>) -> Result<Report, Failure>,
    ) -> Result<Report, Failure> {
        let mut outlines = std::mem::take(&mut self.outlines);
        if server.is_some() {
            let named: Vec<_> = outlines.iter().map(|root| (root.name.as_str(), &root.inventory)).collect();
            require_one_environment("--server", &named)?;
        }

        outlines.append(&mut self.other_deployers);
        let destinations: Vec<_> = self.roots.iter().map(|(_, root)| &root.destinations).collect();
        let mut clusters = Clusters::new(outlines, &destinations);
        let pool = self.pool(&clusters.placements);

        // First check the shared objects alone. Without alternatives, they are the whole input.
        let mut merged = Merged::new(&self.namespace);
        let shared = self.take_shared_objects(&clusters.placements, &mut merged);
        merged.add_common(check(shared, server)?);

        // Then check each alternative, together with copies of the objects that it needs.
        for (index, (key, root)) in self.roots.iter().enumerate() {
            if !clusters.placements.get(index).is_some_and(|placement| placement.has_alternative) {
                continue;
            }

            let own: Vec<_> = root.objects().collect();
            let relevant = pool.relevant_to(&own);
            for (round, lenders) in lenders_by_cluster(&mut clusters, index, &relevant).iter().enumerate() {
                let (lent, omitted): (Vec<&Lent>, Vec<&Lent>) =
                    relevant.iter().partition(|it| lenders.contains(&it.lender));
                let mut inventory = self.inventory_of_alternative(key, root, &own, &lent);
                if round > 0 {
                    inventory.skipped = 0;
                }

                let has_all_shared = !omitted.iter().any(|it| matches!(it.lender, Lender::Shared(_)));
                merged.add_root(check(inventory, None)?, &root.name, has_all_shared);
            }
        }

        let notes = self.gaps.notes(false, false).into_iter().map(gaps::at_first_cause);
        Ok(merged.finish(self.gaps.errors().chain(notes).chain(self.notes)))
    }

    /// Copies the objects that an alternative may need from elsewhere.
    fn pool(&self, placements: &[Placement]) -> Pool {
        let mut pool = Pool::new(&self.namespace);
        if !placements.iter().any(|placement| placement.has_alternative) {
            return pool;
        }

        let plain = self.plain.iter().filter_map(|item| match item {
            Item::Object(object) => Some(object),
            _ => None,
        });
        plain.clone().for_each(|object| pool.note_scope(object));
        self.roots.iter().flat_map(|(_, root)| root.objects()).for_each(|object| pool.note_scope(&object));

        plain.for_each(|object| pool.insert(Lender::File, object, false));
        for (index, ((_, root), placement)) in self.roots.iter().zip(placements).enumerate() {
            let lender = if !placement.has_alternative {
                Lender::Shared(index)
            } else if placement.clusters.is_empty() {
                continue;
            } else {
                Lender::Alternative(index)
            };
            root.objects().for_each(|object| pool.insert(lender, &object, root.variant_of.is_some()));
        }
        pool
    }

    /// Collects the plain files and the shared roots into one inventory. Tells `merged` which root has built each object.
    fn take_shared_objects(&mut self, placements: &[Placement], merged: &mut Merged) -> Inventory {
        // The report names a root only if the input has something else to tell it from.
        let names_roots = self.roots.len() + usize::from(!self.plain.is_empty()) > 1;

        let mut inventory = std::mem::take(&mut self.common);
        std::mem::take(&mut self.plain).into_iter().for_each(|item| inventory.add(item));

        for ((_, root), _) in self.roots.iter().zip(placements).filter(|(_, it)| !it.has_alternative) {
            for object in root.objects() {
                if names_roots {
                    merged.set_root(&object, &root.name);
                }
                inventory.add_object(object, root.variant_of.is_some());
            }
        }

        self.add_previous(&mut inventory, &RootKey::default());
        inventory
    }

    /// Collects the objects of one environment: the objects `own` of `root`, and those that are `lent` to it.
    fn inventory_of_alternative(
        &self,
        key: &RootKey,
        root: &Root,
        own: &[Object],
        lent: &[&Lent],
    ) -> Inventory {
        let (borrowed, shared): (Vec<&Lent>, Vec<&Lent>) =
            lent.iter().partition(|it| matches!(it.lender, Lender::Alternative(_)));

        let mut inventory = Inventory::new(self.installation.clone(), &self.namespace);
        for Lent { object, is_sample, .. } in shared {
            inventory.add_object(object.clone(), *is_sample);
        }
        inventory.add_borrowed(borrowed.into_iter().map(|it| (it.object.clone(), it.is_sample)));

        // The checks of the other roots count their skipped objects.
        inventory.skipped = 0;
        for object in own {
            inventory.add_object(object.clone(), root.variant_of.is_some());
        }
        self.add_previous(&mut inventory, key);
        inventory
    }

    /// Adds the objects' previous versions, read from `--old`, to `inventory`. Several roots may have a previous version of
    /// the same object. In that case, the version from the root `key` is used, or else one from the same folder.
    fn add_previous(&self, inventory: &mut Inventory, key: &RootKey) {
        let mut previous: Vec<_> = self.previous.iter().collect();
        previous.sort_by_key(|(other, _)| {
            (other.folder == key.folder, other.deployers.iter().any(|it| key.deployers.contains(it)))
        });
        for object in previous.into_iter().flat_map(|(_, objects)| objects) {
            inventory.add_previous(object.clone());
        }
    }
}

/// For each cluster of the alternative `root`, the lenders of `relevant` that count there. Clusters with the same lenders
/// give the same result, and so are listed once.
fn lenders_by_cluster(
    clusters: &mut Clusters,
    root: usize,
    relevant: &[&Lent],
) -> BTreeSet<BTreeSet<Lender>> {
    let candidates: BTreeSet<Lender> = relevant.iter().map(|it| it.lender).collect();
    let own_clusters = clusters.placements.get(root).map(|it| it.clusters.clone()).unwrap_or_default();
    if own_clusters.is_empty() || candidates.is_empty() {
        let shared = candidates.into_iter().filter(|it| !matches!(it, Lender::Alternative(_)));
        return BTreeSet::from([shared.collect()]);
    }

    let mut all = BTreeSet::new();
    for cluster in &own_clusters {
        let in_cluster = clusters.lenders(cluster);
        let counts = |lender: &Lender| match lender {
            Lender::File => true,
            Lender::Shared(other) | Lender::Alternative(other) => {
                *other != root && in_cluster.contains(other)
            }
        };
        all.insert(candidates.iter().copied().filter(counts).collect());
    }
    all
}

#[cfg(test)]
mod tests;
