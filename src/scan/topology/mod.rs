//! Knows which roots of a repository meet in a cluster, for both `scan` and `check`.
//!
//! A *root* is a set of manifests that is applied as one unit. An *entry* is a root that deploys others and that nothing
//! deploys, such as Flux's `clusters/prod`. A [`Cluster`] is what one entry deploys to one destination. Two roots are
//! *alternatives* if they define the same object, as the overlays of one base do. They are also *rivals* unless all such objects
//! are of a kind that neighbours in one cluster often share.
//!
//! A [`Topology`] is built once, and answers six questions:
//!
//! | Question | Method |
//! |---|---|
//! | Where does a root go? | [`placement`](Topology::placement) |
//! | How certain is it that a root gets to a cluster? | [`arrival`](Topology::arrival) |
//! | Which roots count in a cluster? | [`roots_in`](Topology::roots_in) |
//! | How are two roots related? | [`relation`](Topology::relation) |
//! | Do some makers cover a user's cluster? | [`gap`](Topology::gap) |
//! | May a cluster get another root in place of a maker? | [`replacement`](Topology::replacement) |

mod cluster;
mod cover;
mod destination;
mod id;
mod inventory;
mod overlaps;
mod placement;
mod presence;
mod selection;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};

pub(crate) use self::cluster::{Arrival, Cluster, ClusterId};
pub(crate) use self::cover::{Cause, Demand};
pub(crate) use self::destination::Destination;
pub(crate) use self::id::{ByRoot, InRoot, RootId};
pub(crate) use self::inventory::Inventory;
use self::overlaps::Overlaps;
pub(crate) use self::placement::{Placement, Route};
use self::presence::Directory;
pub(crate) use self::presence::Presence;
pub(crate) use self::selection::Selection;

/// What decides where a root goes.
#[derive(Debug, Default)]
pub(crate) struct Outline {
    /// A stable identifier, used to find the same root in another revision of the repository.
    pub(crate) id: String,
    /// The root's name, as shown in messages.
    pub(crate) name: String,
    /// The folder from which the root is built, as shown in messages.
    pub(crate) folder: String,
    pub(crate) role: Role,
    /// If the root is a chart that nothing deploys, the chart's folder.
    pub(crate) chart: Option<String>,
    /// An entry has a route from itself.
    pub(crate) routes: BTreeSet<Route>,
    pub(crate) inventory: Inventory,
    /// Whether the root has an object of Flux or Argo CD that deploys to another cluster than its own.
    pub(crate) deploys_remotely: bool,
}

impl Outline {
    /// Whether `entry` deploys this root, and only to its own cluster. An object that both define parts them only if it is
    /// [decisive](inventory::is_decisive).
    fn stays_with(&self, entry: &Self) -> bool {
        self.id != entry.id
            && self.routes.iter().any(|route| route.entry == entry.id)
            && self.routes.iter().all(|route| route.destination == Destination::Local)
    }

    /// For each of `roots`, whether it is the alternative of another.
    pub(crate) fn have_alternatives(roots: &[&Self]) -> Vec<bool> {
        let mut holders = HashMap::<_, Vec<&Self>>::new();
        for root in roots {
            root.inventory.objects().for_each(|object| holders.entry(object).or_default().push(root));
        }
        holders.retain(|object, roots| match roots.as_slice() {
            [one, other] if !inventory::is_decisive(object) => {
                !one.stays_with(other) && !other.stays_with(one)
            }
            all => all.len() > 1,
        });
        roots.iter().map(|root| root.inventory.objects().any(|object| holders.contains_key(object))).collect()
    }
}

/// How certain it is that a root is applied to any cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Role {
    /// The manifests are assumed to be applied.
    #[default]
    Applied,
    /// The manifests may be just an example: nothing in the repository applies them.
    Stray,
    /// The user named these files on the command line. They may rely on `Stray` manifests too.
    Named,
}

/// How a root, the *user*, is related to another.
#[derive(Clone, Copy)]
pub(crate) struct Relation<'a> {
    user: &'a Placement,
    other: &'a Placement,
    pub(crate) overlap: Overlap,
    /// Whether the user is applied, and the other may not be.
    pub(crate) is_example: bool,
}

/// What two roots both define.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Overlap {
    None,
    /// They are alternatives, but no rivals.
    Slight,
    Rivals,
    SameRoot,
}

impl Relation<'_> {
    /// False if the deployers take the two to different clusters.
    pub(crate) fn may_meet(self) -> bool {
        self.user.may_meet(self.other)
    }

    /// Whether they are two roots that can be in one cluster.
    pub(crate) fn are_neighbours(self) -> bool {
        self.overlap == Overlap::None && self.may_meet()
    }

    /// Whether the user can rely on the Secrets of the other.
    pub(crate) fn is_usable(self) -> bool {
        !self.is_example && self.are_neighbours()
    }
}

#[derive(Debug, Default)]
pub(crate) struct Topology {
    roots: ByRoot<Placement>,
    alternatives: Overlaps,
    rivals: Overlaps,
    /// The roots that define the same Secret, maker, workload or object of Covenant.
    contenders: Overlaps,
    /// The roots that build an object from the same file, as two overlays of one base do under any prefix.
    relatives: Overlaps,
    directory: Directory,
}

impl Topology {
    pub(crate) fn new(outlines: &ByRoot<&Outline>) -> Self {
        let alternatives = Overlaps::new(outlines.map(|root| root.inventory.objects()));
        let rivals = Overlaps::new(outlines.map(|root| root.inventory.distinctive_objects()));
        let contenders = Overlaps::new(outlines.map(|root| root.inventory.decisive_objects()));
        let relatives = Overlaps::new(outlines.map(|root| root.inventory.sources()));

        let roots = placement::place(outlines, &alternatives, &rivals);
        let directory = Directory::new(&roots);
        Self { roots, alternatives, rivals, contenders, relatives, directory }
    }

    pub(crate) fn placement(&self, root: RootId) -> &Placement {
        &self.roots[root]
    }

    pub(crate) fn arrival(&self, root: RootId, cluster: &Cluster) -> Arrival {
        cluster.arrival(&self.roots[root].clusters)
    }

    pub(crate) fn relation(&self, user: RootId, other: RootId) -> Relation<'_> {
        let (own, their) = (&self.roots[user], &self.roots[other]);
        let stay_together =
            || (own.stays_with(other) || their.stays_with(user)) && !self.contenders.between(user, other);
        let overlap = if user == other {
            Overlap::SameRoot
        } else if !self.alternatives.between(user, other) || stay_together() {
            Overlap::None
        } else if self.rivals.between(user, other) {
            Overlap::Rivals
        } else {
            Overlap::Slight
        };

        // A folder that deploys the user is applied wherever the user is.
        let may_be_unused = their.role == Role::Stray && !own.entries.contains(&other);
        Relation { user: own, other: their, overlap, is_example: may_be_unused && own.is_applied() }
    }
}
