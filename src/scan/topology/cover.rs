//! Decides whether a cluster is known to get a Secret from other roots.
//!
//! That a maker may be in a cluster is enough to find a missing key. To call a reference fine, the makers must *cover* the
//! cluster.

use std::fmt;

use super::{Arrival, Cluster, Destination, Placement, Role, RootId, Selection, Topology};

/// A root that needs a Secret which it does not create.
#[derive(Clone, Copy)]
pub(crate) struct Demand<'a> {
    pub(crate) user: RootId,
    /// The sorted roots of which the same holds. They may include `user`.
    pub(crate) others: &'a [RootId],
    /// Whether `--made-elsewhere` names the Secret. A maker that nothing deploys then counts for one cluster of any kind.
    pub(crate) is_declared: bool,
}

/// Why it is not known whether a cluster of the user gets a maker with the required keys.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The cluster may get this root instead, whose maker lacks a key.
    LacksKey(String),
    /// The cluster may get this root instead, which has no maker.
    Replaced(String),
    /// The user may also go to a cluster that gets no maker.
    OtherCluster,
    /// The destinations are written differently, and one of them may be missing or have a placeholder.
    OtherName,
    /// The maker is taken from another branch or tag than the user.
    OtherRevision,
    /// Only a person or a script can apply the maker to the cluster.
    NotDeployed,
}

/// Formats the cause as a clause that follows "A makes the Secret, but".
impl fmt::Display for Cause {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LacksKey(rival) => {
                write!(formatter, "the cluster may get that of {rival} instead, which lacks a key")
            }
            Self::Replaced(rival) => {
                write!(formatter, "the cluster may get {rival} instead, which does not make it")
            }
            Self::OtherCluster => formatter.write_str("maybe not for every cluster that needs it"),
            Self::OtherName => formatter
                .write_str("the destinations of the two differ, or one is missing or has a placeholder"),
            Self::NotDeployed => formatter.write_str("nothing in the input deploys the two together"),
            Self::OtherRevision => formatter.write_str("it is deployed from another branch or tag"),
        }
    }
}

impl Cause {
    /// Ends the advice for a Secret that may miss a cluster of `user`. `command` is `scan` or `check`.
    pub(crate) fn way_to_certainty(&self, command: &str, user: &Placement) -> String {
        if *self == Self::NotDeployed {
            return "and then declare it under scan.made-elsewhere in .covenant.yaml".to_owned();
        }
        if user.clusters.is_empty() {
            return format!("and {command} one environment's folders at a time, or look it up with --server");
        }
        "or look it up with --server".to_owned()
    }
}

impl Topology {
    /// Why `makers` do not cover `cluster`. `None` if they do.
    pub(crate) fn gap(&self, demand: Demand<'_>, cluster: &Cluster, makers: &[RootId]) -> Option<Cause> {
        let cover = Cover { topology: self, demand, cluster, makers, takes_any_revision: false };
        if cover.holds() {
            return None;
        }

        let arrival = makers.iter().map(|maker| self.arrival(*maker, cluster)).max();
        Some(if (Cover { takes_any_revision: true, ..cover }).holds() {
            Cause::OtherRevision
        } else if matches!(arrival, Some(Arrival::UnderOtherName | Arrival::ByGuess)) {
            Cause::OtherName
        } else if (Cover { demand: Demand { is_declared: true, ..demand }, ..cover }).holds() {
            Cause::NotDeployed
        } else {
            Cause::OtherCluster
        })
    }

    /// A root that `cluster` of `user` may get in place of `maker`: one of `suspects`, or a rival that is not among the sorted
    /// `equals` of the maker.
    pub(crate) fn replacement(
        &self,
        user: RootId,
        cluster: &Cluster,
        maker: RootId,
        equals: &[RootId],
        suspects: &[RootId],
    ) -> Option<RootId> {
        if self.arrival(maker, cluster) == Arrival::Surely {
            return None;
        }

        let may_replace = |&rival: &RootId| {
            // What nothing deploys does not replace what something does.
            let is_as_likely =
                !self.roots[rival].clusters.is_empty() || self.roots[maker].clusters.is_empty();
            let is_in_reach =
                self.relation(user, rival).is_usable() || !self.relation(user, maker).is_usable();
            is_as_likely && is_in_reach && self.arrival(rival, cluster) > Arrival::No
        };
        let rivals = self.rivals.of(maker).into_iter().filter(|rival| equals.binary_search(rival).is_err());
        suspects.iter().copied().chain(rivals).find(may_replace)
    }
}

/// The claim that `makers` cover `cluster`.
#[derive(Clone, Copy)]
struct Cover<'a> {
    topology: &'a Topology,
    demand: Demand<'a>,
    cluster: &'a Cluster,
    makers: &'a [RootId],
    takes_any_revision: bool,
}

impl Cover<'_> {
    fn holds(&self) -> bool {
        let makers = self.makers.iter().map(|maker| self.root(*maker));
        let (placed, unplaced): (Vec<_>, Vec<_>) = makers.partition(|it| it.is_placed());
        if placed.iter().filter_map(|it| self.cluster.twin_among(&it.clusters)).any(|it| self.is_current(it))
        {
            return true;
        }
        let routes: Vec<_> =
            placed.iter().flat_map(|it| &it.clusters).filter(|it| self.is_current(it)).collect();

        routes.iter().any(|it| self.cluster.arrival_from(it) == Arrival::Surely)
            || is_selected(self.cluster, &routes)
            || if self.root(self.demand.user).is_placed() {
                self.has_maker_for_each_version(&routes, &unplaced)
            } else {
                self.has_own_maker()
            }
    }

    /// The work tree is taken for the main branch, or for what the user's revision will become.
    fn is_current(&self, Cluster { revisions, .. }: &Cluster) -> bool {
        self.takes_any_revision
            || revisions.is_empty()
            || revisions.contains("")
            || self.cluster.revisions.is_subset(revisions)
    }

    /// Where no deployer names the cluster, the makers must be as many as the versions of the user, such as `test` and `live`.
    /// A maker that nothing deploys counts only if it is declared, or named on the command line.
    fn has_maker_for_each_version(&self, routes: &[&Cluster], unplaced: &[&Placement]) -> bool {
        let own = self.cluster;
        let routes: Vec<_> = routes.iter().copied().filter(|it| may_serve(it, own)).collect();
        let versions = || self.versions().flat_map(|it| &it.clusters);

        // What an entry deploys is not taken away by the users of another entry.
        let supply = routes.iter().filter(|it| it.id.entry == own.id.entry).count();
        let mut rivals = versions().filter(|it| it.id.entry == own.id.entry && may_serve(it, own));
        if supply > 0 && rivals.nth(supply).is_none() {
            return true;
        }

        let may_apply = |maker: &Placement, place: &Cluster| {
            self.demand.is_declared && place.destination().is_known()
                || maker.role == Role::Named && *place.destination() == Destination::Local
        };
        let supply = routes.len() + unplaced.iter().filter(|it| may_apply(it, own)).count();
        let mut rivals = versions().filter(|place| {
            routes.iter().any(|it| may_serve(it, place)) || unplaced.iter().any(|it| may_apply(it, place))
        });
        supply > 0 && rivals.nth(supply).is_none()
    }

    /// For a user that nothing deploys, each version needs a maker too, and one of those must be meant for this version.
    fn has_own_maker(&self) -> bool {
        let is_local = |it: &Cluster| *it.destination() == Destination::Local && self.is_current(it);
        let may_be_local = |root: &Placement| !root.is_placed() || root.clusters.iter().any(is_local);
        let makers: Vec<_> = self.makers.iter().filter(|maker| may_be_local(self.root(**maker))).collect();

        self.versions().filter(|it| may_be_local(it)).nth(makers.len()).is_none()
            && makers.iter().any(|maker| self.demand.is_declared || self.is_meant_for_user(**maker))
    }

    /// Whether `maker` is no version of the user itself, and its path is more like the user's than like any other version's.
    fn is_meant_for_user(&self, maker: RootId) -> bool {
        let user = self.demand.user;
        let is_shared = |step: &&str| self.root(maker).folder.split('/').any(|it| it == *step);
        let likeness = |root: &Placement| root.folder.split('/').filter(is_shared).count();
        !self.topology.relatives.between(maker, user)
            && self.versions().skip(1).all(|other| likeness(other) < likeness(self.root(user)))
    }

    /// The user, and its rivals that need the Secret too and are as likely to be applied.
    fn versions(&self) -> impl Iterator<Item = &Placement> {
        let user = self.root(self.demand.user);
        let rivals = self.topology.rivals.among(self.demand.user, self.demand.others).map(|it| self.root(it));
        std::iter::once(user).chain(rivals.filter(|other| other.likelihood() >= user.likelihood()))
    }

    fn root(&self, root: RootId) -> &Placement {
        self.topology.placement(root)
    }
}

/// Whether `route` has the same destination as `place`, and may mean the same cluster by it.
fn may_serve(route: &Cluster, place: &Cluster) -> bool {
    route.destination() == place.destination() && place.may_be(route)
}

/// Whether one of `routes` has a selector that takes in `cluster`, and the folder that the cluster gets is among them.
fn is_selected(cluster: &Cluster, routes: &[&Cluster]) -> bool {
    let any = Selection::default();
    let (own, names) = match cluster.destination() {
        Destination::Selected(own) => (own, own.folders.as_slice()),
        Destination::Name(name) => (&any, std::slice::from_ref(name)),
        _ => (&any, [].as_slice()),
    };

    routes.iter().any(|route| {
        let Destination::Selected(selection) = route.destination() else { return false };
        let has_folder = || {
            if names.is_empty() {
                return route
                    .siblings
                    .iter()
                    .all(|sibling| routes.iter().any(|it| it.destination() == sibling));
            }
            selection.folders.iter().all(|folder| names.contains(folder))
        };
        cluster.may_be(route) && selection.includes(own) && has_folder()
    })
}
