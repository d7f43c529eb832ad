//! Decides which roots are applied to the same cluster.
//!
//! The environments are those of the scan, such as `clusters/prod` with all that it deploys. One environment can deploy to
//! several destinations, and each of those is a cluster.
//!
//! The deployers decide first. Only where they leave it open does a common object show that two roots are for different
//! clusters.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::definitions::Definitions;
use crate::cli::repository::Root;
use crate::rules::scan::roots::{self, Destination, Environment, Inventory};

/// A destination of an environment.
#[derive(Clone)]
pub struct Cluster {
    environment: Rc<Environment>,
    destination: Destination,
}

impl Cluster {
    pub fn key(&self) -> (usize, Destination) {
        (self.environment.entry, self.destination.clone())
    }

    /// Whether both are written the same way in one environment.
    fn is_written_as(&self, other: &Self) -> bool {
        self.environment.entry == other.environment.entry && self.destination == other.destination
    }

    /// Whether the deployers say that both are one cluster.
    fn is_surely(&self, other: &Self) -> bool {
        match self.destination {
            // Each folder of deployers may have its own Argo CD or Flux.
            Destination::Local | Destination::KubeConfig(_) => self.is_written_as(other),
            Destination::Name(_) | Destination::Server(_) => {
                self.destination == other.destination && self.may_be(other)
            }
            // Two generators may select different clusters.
            Destination::Unknown(_) => false,
        }
    }

    pub fn may_be(&self, other: &Self) -> bool {
        !self.environment.excludes(&other.environment) && self.destination.may_be(&other.destination)
    }
}

/// Where a root is applied.
pub struct Placement {
    /// Empty if nothing is known to deploy the root.
    pub clusters: Vec<Cluster>,
    /// Whether another root defines any of the same objects.
    pub has_alternative: bool,
    objects: Inventory,
    /// Empty if the root has no alternative.
    definitions: Definitions,
}

impl Placement {
    pub fn may_go_to(&self, cluster: &Cluster) -> bool {
        self.clusters.is_empty() || self.clusters.iter().any(|it| it.may_be(cluster))
    }
}

/// The placement of each root. Roots are named by their index.
pub struct Clusters {
    pub placements: Vec<Placement>,
    lenders: HashMap<(usize, Destination), Rc<BTreeSet<usize>>>,
}

impl Clusters {
    /// `outlines` starts with one outline for each of `placed`. The others are not placed, but may deploy those. `namespace`
    /// is the default namespace.
    pub fn new(mut outlines: Vec<roots::Root>, placed: &[&Root], namespace: &str) -> Self {
        roots::assign_environments(&mut outlines);
        outlines.truncate(placed.len());
        let have_alternatives = Inventory::have_alternatives(outlines.iter().map(|root| &root.inventory));

        let mut placements = Vec::new();
        for ((outline, root), has_alternative) in outlines.into_iter().zip(placed).zip(have_alternatives) {
            let mut clusters = Vec::new();
            for environment in &outline.environments {
                clusters.extend(root.destinations.iter().map(|destination| Cluster {
                    environment: Rc::clone(environment),
                    destination: destination.clone(),
                }));
            }

            let definitions =
                if has_alternative { Definitions::of(root, namespace) } else { Definitions::default() };
            placements.push(Placement { clusters, has_alternative, objects: outline.inventory, definitions });
        }
        Self { placements, lenders: HashMap::new() }
    }

    /// Whether the roots can be for more than one cluster.
    pub fn may_be_several(&self) -> bool {
        let mut clusters = self.placements.iter().flat_map(|root| &root.clusters);
        let Some(first) = clusters.next() else { return false };
        clusters.any(|other| !other.is_written_as(first))
    }

    /// The roots whose objects count in `cluster`. The less is known about where a root goes, the less it takes for another
    /// root to be its rival, which keeps both out.
    pub fn lenders(&mut self, cluster: &Cluster) -> Rc<BTreeSet<usize>> {
        if let Some(lenders) = self.lenders.get(&cluster.key()) {
            return Rc::clone(lenders);
        }

        let mut lenders = self.without_contradiction(cluster);
        lenders.extend(self.without_rival(|root| root.clusters.iter().any(|it| it.is_written_as(cluster))));
        lenders.extend(self.without_rival(|root| {
            if root.clusters.is_empty() {
                return !root.has_alternative;
            }
            root.may_go_to(cluster)
        }));

        let lenders = Rc::new(lenders);
        self.lenders.insert(cluster.key(), Rc::clone(&lenders));
        lenders
    }

    /// The roots that surely go to `cluster`, and that no other of them contradicts.
    fn without_contradiction(&self, cluster: &Cluster) -> BTreeSet<usize> {
        let roots = self.select(|root| root.clusters.iter().any(|it| it.is_surely(cluster)));
        let are_contradicted = Definitions::are_contradicted(roots.iter().map(|(_, root)| &root.definitions));
        unmarked(&roots, &are_contradicted)
    }

    /// The roots that are `selected`, and are no alternative to another of them.
    fn without_rival(&self, selected: impl Fn(&Placement) -> bool) -> BTreeSet<usize> {
        let roots = self.select(selected);
        let have_rivals = Inventory::have_alternatives(roots.iter().map(|(_, root)| &root.objects));
        unmarked(&roots, &have_rivals)
    }

    fn select(&self, selected: impl Fn(&Placement) -> bool) -> Vec<(usize, &Placement)> {
        self.placements.iter().enumerate().filter(|(_, root)| selected(root)).collect()
    }
}

/// The indices of those `roots` whose mark is false.
fn unmarked(roots: &[(usize, &Placement)], marks: &[bool]) -> BTreeSet<usize> {
    roots.iter().zip(marks).filter(|(_, is_marked)| !**is_marked).map(|((index, _), _)| *index).collect()
}
