//! Decides what a cluster is, for both `scan` and `check`.
//!
//! An *entry* is a root that deploys other roots, and that nothing deploys, such as Flux's `clusters/prod`. An *environment* is
//! what one entry deploys to one destination. Two environments are different clusters if:
//!
//! - their entries are alternatives (see `inventory`),
//! - their destinations disagree, or
//! - their destinations get mostly the same objects.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;

use super::{Destination, Inventory, Rivals, Role, Root};
use crate::go::quote::quote_bounded;
use crate::scan::unknown::{Unknown, Unknowns};

/// One way in which a root gets to a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Route {
    /// The id of the entry.
    pub(crate) entry: String,
    /// If the entry is a plain folder, the file in it where the route starts.
    pub(crate) file: String,
    pub(crate) destination: Destination,
    /// The branch or tag from which the root is taken. Empty for the main branch.
    pub(crate) revision: String,
}

/// A destination. The local cluster comes with the index of its entry, because each entry may have its own.
type Place = (Option<usize>, Destination);

/// What an entry deploys to one destination. The default can be anywhere.
#[derive(Clone, Debug, Default)]
pub(crate) struct Environment {
    /// The name of the entry.
    name: String,
    /// The index of the entry among the roots.
    entry: usize,
    pub(crate) destination: Destination,
    /// For the local cluster, the file of the route. A plain folder may have one for each cluster, which someone applies there.
    file: String,
    /// The entries that are alternatives to this one.
    alternatives: Rc<HashSet<usize>>,
    /// The destinations that get the same application as this one. They are other clusters, however they are written.
    peers: Rc<BTreeSet<Place>>,
}

impl Environment {
    /// A cluster of which only the destination is known.
    pub(super) fn at(destination: Destination) -> Self {
        Self { destination, ..Self::default() }
    }

    /// Equal for the environments that are [written the same way](Self::is_written_as).
    pub(crate) fn key(&self) -> (usize, Destination) {
        (self.entry, self.destination.clone())
    }

    /// Whether both have the same entry and the same destination.
    pub(crate) fn is_written_as(&self, other: &Self) -> bool {
        self.entry == other.entry && self.destination == other.destination
    }

    /// Whether the deployers say that whatever goes to `other` is in this cluster.
    pub(crate) fn surely_gets(&self, other: &Self) -> bool {
        if self.destination.name().is_some() {
            return self.destination == other.destination && self.may_be(other);
        }
        // Any other destination means something else in another entry, which may have its own Argo CD or Flux. Within
        // one entry, a variable such as `${SERVER}` has one value.
        let is_told = match &self.destination {
            Destination::Unreadable(text) => text.contains('$'),
            destination => *destination != Destination::default(),
        };
        is_told && self.is_written_as(other) && (other.file.is_empty() || other.file == self.file)
    }

    /// Whether both can be one cluster, as they are written.
    pub(crate) fn may_be(&self, other: &Self) -> bool {
        self.destination.may_be(&other.destination) && !self.is_shown_apart_from(other)
    }

    /// Whether their objects show that the two are different clusters.
    fn is_shown_apart_from(&self, other: &Self) -> bool {
        self.alternatives.contains(&other.entry)
            || !self.peers.is_empty() && self.peers.contains(&other.place())
    }

    /// Whether `root` is surely in this cluster.
    pub(super) fn holds(&self, root: &Root) -> bool {
        root.environments.iter().any(|other| self.surely_gets(other))
    }

    /// Whether `root` can be in this cluster, as the destinations are written. A root that belongs to no environment can.
    pub(super) fn may_hold(&self, root: &Root) -> bool {
        root.environments.is_empty() || root.environments.iter().any(|other| self.may_be(other))
    }

    /// Like [`Self::may_hold`], but also true if that takes a cluster with two names.
    pub(super) fn admits(&self, root: &Root) -> bool {
        let may_be_alias = |other: &Self| {
            self.destination.may_be_alias_of(&other.destination) && !self.is_shown_apart_from(other)
        };
        self.may_hold(root) || root.environments.iter().any(may_be_alias)
    }

    /// A clause such as `argocd deploys to "prod"`.
    pub(super) fn describe(&self) -> String {
        let Self { name, destination, .. } = self;
        if let Some(cluster) = destination.name() {
            return format!("{name} deploys to {}", quote_bounded(cluster));
        }
        let to = if *destination == Destination::Local { "" } else { " to one of its clusters" };
        format!("{name} deploys{to}")
    }

    fn place(&self) -> Place {
        ((self.destination == Destination::Local).then_some(self.entry), self.destination.clone())
    }
}

/// Fills in the environments of each root.
pub(crate) fn assign(roots: &mut [Root]) {
    let entries = entries(roots);
    let mut unread = Unknowns::default();
    for root in roots.iter().filter(|it| entries.contains_key(&it.id) && it.unknowns.has(&[Unknown::File])) {
        unread.extend(&root.unknowns.inherited());
    }

    for root in roots.iter_mut() {
        root.environments = environments_of(root, &entries);
        if root.facts().context.deploys_remotely {
            root.remote_environments =
                root.entries.iter().filter_map(|id| entries.get(id)).cloned().collect();
        }
        if root.entries.is_empty() && root.role != Role::Named && !unread.is_empty() {
            root.unknowns.extend(&unread);
            root.may_be_deployed_unseen = true;
        }
    }

    let peers = peers(roots);
    for environment in roots.iter_mut().flat_map(|root| &mut root.environments) {
        environment.peers = peers.get(&environment.place()).cloned().unwrap_or_default();
    }
}

/// For each entry, an environment with any destination, by the entry's id.
fn entries(roots: &[Root]) -> BTreeMap<String, Environment> {
    let ids: BTreeSet<&String> = roots.iter().flat_map(|root| &root.entries).collect();
    let entries: Vec<_> = roots.iter().enumerate().filter(|(_, root)| ids.contains(&root.id)).collect();
    let have_alternatives = Inventory::have_alternatives(entries.iter().map(|(_, root)| &root.inventory));
    let rivals: Vec<_> = entries.iter().zip(have_alternatives).filter(|(_, has)| *has).collect();

    let mut environments = BTreeMap::new();
    for (entry, root) in &entries {
        let others = rivals.iter().map(|(rival, _)| *rival).filter(|(other, _)| other != entry);
        let alternatives = others.filter(|(_, other)| root.inventory.is_alternative_to(&other.inventory));
        let environment = Environment {
            name: root.name.clone(),
            entry: *entry,
            alternatives: Rc::new(alternatives.map(|(other, _)| *other).collect()),
            ..Environment::default()
        };
        environments.insert(root.id.clone(), environment);
    }
    environments
}

fn environments_of(root: &Root, entries: &BTreeMap<String, Environment>) -> Vec<Environment> {
    let mut places = BTreeMap::<_, BTreeSet<_>>::new();
    for Route { entry, file, destination, .. } in &root.routes {
        let file = if *destination == Destination::Local { file.clone() } else { String::new() };
        places.entry(entry).or_default().insert((destination.clone(), file));
    }

    let mut environments = Vec::new();
    for (id, entry) in root.entries.iter().filter_map(|id| entries.get_key_value(id)) {
        for (destination, file) in places.remove(id).unwrap_or_else(|| [Default::default()].into()) {
            environments.push(Environment { destination, file, ..entry.clone() });
        }
    }
    environments
}

/// For each known destination, the others that get the same root, or a rival with mostly the same objects.
fn peers(roots: &[Root]) -> BTreeMap<Place, Rc<BTreeSet<Place>>> {
    let known = |root: &Root| -> Vec<Place> {
        root.environments.iter().filter(|it| it.destination.is_known()).map(Environment::place).collect()
    };
    let places: Vec<_> = roots.iter().map(known).collect();
    let rivals = Rivals::new(roots.iter().map(|root| &root.inventory));

    let mut peers = BTreeMap::<Place, BTreeSet<Place>>::new();
    for (root, own_places) in roots.iter().zip(&places).filter(|(_, places)| !places.is_empty()) {
        let mut versions = rivals.of(&root.inventory);
        versions.retain(|it| roots.get(*it).is_some_and(|it| root.inventory.is_mostly(&it.inventory)));
        let all: BTreeSet<_> =
            versions.iter().filter_map(|it| places.get(*it)).flatten().chain(own_places).collect();

        for own in own_places {
            // Destinations that disagree need no further evidence.
            let is_open = |(_, other): &&&Place| {
                own.1 != *other && (own.1.may_be(other) || own.1.may_be_alias_of(other))
            };
            peers.entry(own.clone()).or_default().extend(all.iter().filter(is_open).map(|it| (*it).clone()));
        }
    }
    peers.into_iter().map(|(own, others)| (own, Rc::new(others))).collect()
}
