//! Decides whether two ways to write a cluster mean the same one.
//!
//! They do not if their entries are alternatives, if their destinations disagree, or if their destinations get mostly the same
//! objects.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::{Destination, RootId};
use crate::go::quote::quote_bounded;

/// How certain it is that a root gets to a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Arrival {
    No,
    /// Only if the cluster has a second name, as a hub may, or if a placeholder stands for it.
    UnderOtherName,
    /// Only if a name and a server are the same cluster.
    ByGuess,
    Possibly,
    Surely,
}

/// A cluster as it is written. The default can be any.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct ClusterId {
    pub(crate) entry: Option<RootId>,
    pub(crate) destination: Destination,
}

impl ClusterId {
    /// The same for all entries, except for the local cluster: each entry may have its own.
    pub(super) fn address(&self) -> Self {
        let entry = self.entry.filter(|_| self.destination == Destination::Local);
        Self { entry, destination: self.destination.clone() }
    }

    /// The folder that a generator's cluster gets does not tell which cluster that is.
    pub(super) fn without_folders(&self) -> Self {
        let Destination::Selected(selection) = &self.destination else { return self.clone() };
        let selector = selection.without_folders();
        // A selector that no cluster can satisfy is still the same cluster as itself.
        let selection = if selector.may_overlap(selection) { selector } else { selection.clone() };
        Self { entry: self.entry, destination: Destination::Selected(selection) }
    }
}

/// A cluster, and how one root gets there.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cluster {
    pub(crate) id: ClusterId,
    /// The name of the entry.
    pub(super) name: Rc<str>,
    /// The revisions from which the root is taken. Empty if they are not known.
    pub(super) revisions: BTreeSet<String>,
    /// The destinations of all folders that fit the pattern of the route.
    pub(super) siblings: Rc<BTreeSet<Destination>>,
    /// For the local cluster, the file of the route. A plain folder may have one for each cluster, which someone applies there.
    pub(super) file: String,
    /// The entries that are alternatives to this one.
    pub(super) alternatives: Rc<BTreeSet<RootId>>,
    /// For the applications of this cluster, the [addresses](ClusterId::address) that get them. Those that differ from this one
    /// are other clusters, however they are written.
    pub(super) peers: Rc<Vec<Rc<BTreeSet<ClusterId>>>>,
}

impl Cluster {
    /// A cluster of which only the destination is known.
    pub(crate) fn at(destination: Destination) -> Self {
        Self { id: ClusterId { entry: None, destination }, ..Self::default() }
    }

    pub(crate) const fn destination(&self) -> &Destination {
        &self.id.destination
    }

    /// A clause such as `argocd deploys to "prod"`.
    pub(crate) fn describe(&self) -> String {
        let name = &self.name;
        if let Some(cluster) = self.destination().name() {
            return format!("{name} deploys to {}", quote_bounded(cluster));
        }
        let to = if *self.destination() == Destination::Local { "" } else { " to one of its clusters" };
        format!("{name} deploys{to}")
    }

    /// Whether the files give no sign that the two are different clusters.
    pub(crate) fn is_indistinct_from(&self, other: &Self) -> bool {
        match (self.destination(), other.destination()) {
            (Destination::Unreadable(_), _) | (_, Destination::Unreadable(_)) => {
                !self.is_shown_apart_from(other)
            }
            (Destination::Selected(own), Destination::Selected(their))
                if !own.folders.is_empty() && !their.folders.is_empty() && own.folders != their.folders =>
            {
                false
            }
            _ => self.may_be(other),
        }
    }

    /// How certain it is that what goes to `other` is in this cluster.
    pub(crate) fn arrival_from(&self, other: &Self) -> Arrival {
        if self.surely_gets(other) {
            Arrival::Surely
        } else if self.may_be(other) {
            let is_guess = self.destination().differs_in_form_from(other.destination());
            if is_guess { Arrival::ByGuess } else { Arrival::Possibly }
        } else if self.destination().may_be_alias_of(other.destination()) && !self.is_shown_apart_from(other)
        {
            Arrival::UnderOtherName
        } else {
            Arrival::No
        }
    }

    /// How certain it is that a root with these `clusters` is in this one. A root that has none may be anywhere.
    pub(super) fn arrival(&self, clusters: &[Self]) -> Arrival {
        if clusters.len() > 1 && self.twin_among(clusters).is_some() {
            return Arrival::Surely;
        }
        clusters.iter().map(|other| self.arrival_from(other)).max().unwrap_or(Arrival::Possibly)
    }

    /// Looks up one of a root's `clusters` that is surely this one. That is quick because they are sorted, but may miss one.
    pub(super) fn twin_among<'a>(&self, clusters: &'a [Self]) -> Option<&'a Self> {
        let in_entry = |entry| {
            let position =
                clusters.partition_point(|it| (it.id.entry, it.destination()) < (entry, self.destination()));
            clusters.get(position).filter(|it| self.surely_gets(it))
        };
        // The name of a cluster is the same in every entry.
        in_entry(self.id.entry)
            .or_else(|| in_entry(self.destination().name().and(clusters.first())?.id.entry))
    }

    /// Whether both can be one cluster, as they are written.
    pub(super) fn may_be(&self, other: &Self) -> bool {
        self.destination().may_be(other.destination()) && !self.is_shown_apart_from(other)
    }

    /// Whether the deployers say that whatever goes to `other` is in this cluster.
    fn surely_gets(&self, other: &Self) -> bool {
        if self.destination().name().is_some() {
            return self.destination() == other.destination() && self.may_be(other);
        }
        // Any other destination means something else in another entry, which may have its own Argo CD or Flux. Within
        // one entry, a variable such as `${SERVER}` has one value.
        let is_told = match self.destination() {
            Destination::Unreadable(text) => text.contains('$'),
            destination => *destination != Destination::default(),
        };
        is_told && self.id == other.id && (other.file.is_empty() || other.file == self.file)
    }

    /// Whether their objects show that the two are different clusters.
    fn is_shown_apart_from(&self, other: &Self) -> bool {
        let is_peer = |address: ClusterId| self.peers.iter().any(|peers| peers.contains(&address));
        other.id.entry.is_some_and(|entry| self.alternatives.contains(&entry))
            || !self.peers.is_empty()
                && self.destination() != other.destination()
                && is_peer(other.id.address())
    }
}
