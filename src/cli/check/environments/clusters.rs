//! Decides which roots are applied to the same cluster.
//!
//! The environments are those of the scan, such as `clusters/prod` with all that it deploys. One environment can deploy to
//! several destinations, and each of those is a cluster.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use crate::rules::scan::roots::{self, Destination, Environment, Inventory};

/// A destination of an environment.
#[derive(Clone)]
pub struct Cluster {
    environment: Rc<Environment>,
    destination: Destination,
}

impl Cluster {
    fn key(&self) -> (usize, Destination) {
        (self.environment.entry, self.destination.clone())
    }

    fn is(&self, other: &Self) -> bool {
        self.environment.entry == other.environment.entry && self.destination == other.destination
    }

    fn may_be(&self, other: &Self) -> bool {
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
}

/// The placement of each root. Roots are named by their index.
pub struct Clusters {
    pub placements: Vec<Placement>,
    lenders: HashMap<(usize, Destination), Rc<BTreeSet<usize>>>,
}

impl Clusters {
    /// `outlines` starts with one root for each of `destinations`. The others are not placed, but may deploy those.
    pub fn new(mut outlines: Vec<roots::Root>, destinations: &[&BTreeSet<Destination>]) -> Self {
        roots::assign_environments(&mut outlines);
        outlines.truncate(destinations.len());
        let have_alternatives = Inventory::have_alternatives(outlines.iter().map(|root| &root.inventory));

        let mut placements = Vec::new();
        for ((root, destinations), has_alternative) in
            outlines.into_iter().zip(destinations).zip(have_alternatives)
        {
            let mut clusters = Vec::new();
            for environment in &root.environments {
                clusters.extend(destinations.iter().map(|destination| Cluster {
                    environment: Rc::clone(environment),
                    destination: destination.clone(),
                }));
            }
            placements.push(Placement { clusters, has_alternative, objects: root.inventory });
        }
        Self { placements, lenders: HashMap::new() }
    }

    /// The roots whose objects count in `cluster`: those that may go there, and have no alternative that may too. A root that
    /// surely goes there counts in spite of an alternative that only may.
    pub fn lenders(&mut self, cluster: &Cluster) -> Rc<BTreeSet<usize>> {
        if let Some(lenders) = self.lenders.get(&cluster.key()) {
            return Rc::clone(lenders);
        }

        let mut lenders = self.without_rival(|root| root.clusters.iter().any(|it| it.is(cluster)));
        lenders.extend(self.without_rival(|root| {
            if root.clusters.is_empty() {
                return !root.has_alternative;
            }
            root.clusters.iter().any(|it| it.may_be(cluster))
        }));

        let lenders = Rc::new(lenders);
        self.lenders.insert(cluster.key(), Rc::clone(&lenders));
        lenders
    }

    /// The roots that are `selected`, and are no alternative to another of them.
    fn without_rival(&self, selected: impl Fn(&Placement) -> bool) -> BTreeSet<usize> {
        let roots: Vec<_> = self.placements.iter().enumerate().filter(|(_, root)| selected(root)).collect();
        let have_rivals = Inventory::have_alternatives(roots.iter().map(|(_, root)| &root.objects));
        roots
            .iter()
            .zip(have_rivals)
            .filter(|(_, has_rival)| !has_rival)
            .map(|((index, _), _)| *index)
            .collect()
    }
}
