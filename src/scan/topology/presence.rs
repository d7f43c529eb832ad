//! Decides which roots count in a cluster.
//!
//! The deployers decide first. Only where they leave it open does a common object show that two roots are for different
//! clusters.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use super::overlaps::intersection;
use super::{Arrival, ByRoot, Cluster, ClusterId, Destination, InRoot, Placement, RootId, Topology};

/// Up to this many roots are tried one by one, without the [`Directory`].
const FEW: usize = 8;

/// What it takes for a root to count in a cluster.
#[derive(Clone, Copy)]
pub(crate) enum Presence<'a> {
    /// The root gets there at least so certainly. It may compete with another that does.
    AtLeast(Arrival),
    /// It possibly gets there, and no root that is as likely competes with it, so its objects can be relied on. The function
    /// tells whether two roots define an object differently.
    Uncontested(&'a dyn Fn(RootId, RootId) -> bool),
}

impl Topology {
    /// Those of `items` whose roots count in `cluster`. They must be sorted by their roots.
    pub(crate) fn roots_in<T: InRoot + Copy>(
        &self,
        cluster: &Cluster,
        presence: Presence<'_>,
        items: &[T],
    ) -> Vec<T> {
        let least = if let Presence::AtLeast(least) = presence { least } else { Arrival::Possibly };
        let mut found: Vec<_> = if items.len() <= FEW {
            items.to_vec()
        } else {
            intersection(items, &self.directory.near(cluster, least)).copied().collect()
        };

        found.retain(|item| self.arrival(item.root(), cluster) >= least);
        if let Presence::Uncontested(differ) = presence {
            let mut known = self.directory.uncontested.borrow_mut();
            let known = known.entry(cluster.id.clone()).or_default();
            let near = self.directory.near(cluster, Arrival::Possibly);
            found.retain(|item| {
                let root = item.root();
                let is_sure = self.arrival(root, cluster) == Arrival::Surely;
                let file = if is_sure { cluster.file.clone() } else { String::new() };
                let find = || self.is_uncontested(root, cluster, &near, differ);
                *known.entry((root, is_sure, file)).or_insert_with(find)
            });
        }
        found
    }

    /// The less is known about where a root goes, the less it takes for another root to compete with it, which keeps both out.
    fn is_uncontested(
        &self,
        root: RootId,
        cluster: &Cluster,
        near: &[RootId],
        differ: &dyn Fn(RootId, RootId) -> bool,
    ) -> bool {
        let is_sure = |root| self.arrival(root, cluster) == Arrival::Surely;
        let is_written_alike =
            |root: RootId| self.roots[root].clusters.binary_search_by(|it| it.id.cmp(&cluster.id)).is_ok();
        // A name means the same cluster in every entry. Two generators may select different clusters.
        let is_named_alike = |root| match cluster.destination() {
            named if named.name().is_some() => is_sure(root),
            other => other.is_known() && is_written_alike(root),
        };

        let others = || self.alternatives.among(root, near).filter(|it| self.roots[*it].is_placed());
        !others().any(|other| self.arrival(other, cluster) >= Arrival::Possibly)
            || is_written_alike(root) && !others().any(is_written_alike)
            || is_sure(root) && !others().any(|other| is_sure(other) && self.rivals.between(root, other))
            || is_named_alike(root) && !others().any(|other| is_named_alike(other) && differ(root, other))
    }
}

/// Finds the roots that may be in one cluster of a fleet, without looking at those of the others.
#[derive(Debug, Default)]
pub(super) struct Directory {
    /// The roots by destination and entry.
    deployed: BTreeMap<Destination, BTreeMap<RootId, Vec<RootId>>>,
    /// The roots that have no cluster.
    anywhere: Vec<RootId>,
    entry_count: usize,
    answers: RefCell<HashMap<Question, Rc<[RootId]>>>,
    /// Each overlay of a cluster asks for the same roots.
    uncontested: RefCell<HashMap<ClusterId, HashMap<Contestant, bool>>>,
}

type Question = (ClusterId, Arrival);
/// A root, whether it surely gets to the cluster, and if so the file of the cluster's route. Only then does that file matter.
type Contestant = (RootId, bool, String);

impl Directory {
    pub(super) fn new(roots: &ByRoot<Placement>) -> Self {
        let mut directory = Self::default();
        for (id, root) in roots.iter() {
            directory.anywhere.extend(root.clusters.is_empty().then_some(id));
            directory.entry_count += usize::from(root.entries.contains(&id));
            for ClusterId { entry, destination } in root.clusters.iter().map(|cluster| &cluster.id) {
                let entries = directory.deployed.entry(destination.clone()).or_default();
                entries.entry(entry.unwrap_or_default()).or_default().push(id);
            }
        }
        directory
    }

    /// The sorted roots that get to `cluster` at `least` so certainly, and perhaps more.
    fn near(&self, cluster: &Cluster, least: Arrival) -> Rc<[RootId]> {
        let is_sure = least == Arrival::Surely;
        let mut id = if is_sure { cluster.id.clone() } else { cluster.id.without_folders() };
        // All entries share one answer, unless the entry rules out most of the others.
        let needs_own_entry = is_sure && id.destination.name().is_none();
        id.entry = id.entry.filter(|_| needs_own_entry || 2 * cluster.alternatives.len() > self.entry_count);

        let mut answers = self.answers.borrow_mut();
        let answer = answers.entry((id, least)).or_insert_with_key(|(id, _)| {
            let may_be_here = |other: &Destination| match least {
                Arrival::Surely => id.destination == *other,
                Arrival::Possibly | Arrival::ByGuess => id.destination.may_be(other),
                _ => id.destination.may_be(other) || id.destination.may_be_alias_of(other),
            };
            let is_excluded = |entry: RootId| match id.entry {
                Some(own) if needs_own_entry => own != entry,
                own => own.is_some() && cluster.alternatives.contains(&entry),
            };

            let entries = self.deployed.iter().filter(|(other, _)| may_be_here(other)).flat_map(|(_, it)| it);
            let deployed = entries.filter(|(entry, _)| !is_excluded(**entry)).flat_map(|(_, roots)| roots);
            let roots: BTreeSet<_> =
                deployed.chain(self.anywhere.iter().filter(|_| !is_sure)).copied().collect();
            roots.into_iter().collect()
        });
        Rc::clone(answer)
    }
}
