//! Decides which roots count in a cluster, for both `scan` and `check`.
//!
//! The deployers decide first. Only where they leave it open does a common object show that two roots are for different
//! clusters.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::Hash;
use std::rc::Rc;

use super::{Arrival, Destination, Environment, Inventory, Root};

/// How certain a caller must be that a root counts in a cluster.
#[derive(Clone, Copy)]
pub(crate) enum Presence {
    /// The root may be there: no root that surely is takes its place. Enough to say that a key is in none of them.
    Possibly,
    /// A deployer may take the root there, and no root that is as likely competes with it. Its objects can be relied on.
    Surely,
}

/// A root that may count in some cluster.
pub(crate) struct Candidate<'a> {
    /// Empty if nothing is known to deploy the root.
    pub(crate) environments: &'a [Environment],
    pub(crate) inventory: &'a Inventory,
    /// A hash of the name and one of the content of each object that the caller compares. Equal copies do not compete.
    pub(crate) definitions: &'a [(u64, u64)],
}

impl<'a> Candidate<'a> {
    /// For a caller that compares no contents.
    pub(super) fn of(root: &'a Root) -> Self {
        Self { environments: &root.environments, inventory: &root.inventory, definitions: &[] }
    }
}

/// The sorted indices of some candidates.
pub(crate) type Members = Rc<[usize]>;

/// The candidates that one entry takes to one destination, by the file where their route starts.
type Routes = BTreeMap<String, (Environment, Vec<usize>)>;

/// Finds the candidates for a cluster without looking at those of the others.
#[derive(Default)]
struct Index {
    /// By destination and entry.
    routes: HashMap<Destination, BTreeMap<usize, Routes>>,
    /// The destinations of each entry.
    destinations: HashMap<usize, Vec<Destination>>,
}

impl Index {
    fn new(roots: &[Candidate<'_>]) -> Self {
        let mut all = Self::default();
        for (index, root) in roots.iter().enumerate() {
            for environment in root.environments {
                let Environment { entry, destination, file, .. } = environment;
                let entries = all.routes.entry(destination.clone()).or_default();
                let routes = entries.entry(*entry).or_insert_with(|| {
                    all.destinations.entry(*entry).or_default().push(destination.clone());
                    Routes::new()
                });
                let (_, roots) =
                    routes.entry(file.clone()).or_insert_with(|| (environment.clone(), Vec::new()));
                roots.push(index);
            }
        }
        all
    }

    /// What the entry of `cluster` deploys to its destination.
    fn routes_of(&self, cluster: &Environment) -> Option<&Routes> {
        self.routes.get(&cluster.destination)?.get(&cluster.entry)
    }
}

/// Equal for the clusters to which the same roots may go: a destination, and the entries that are kept from it.
type Class = (Destination, Vec<usize>);

/// The roots to choose from. Clusters that get the same answer share it.
#[derive(Default)]
pub(crate) struct Candidates<'a> {
    roots: Vec<Candidate<'a>>,
    index: OnceCell<Index>,
    arriving_by_class: Memo<Class>,
    arriving_by_cluster: Memo<(usize, Destination)>,
    sure_by_class: Memo<Class>,
    /// By the class of a cluster, and the further roots that count for its entry alone.
    sure_by_addition: Memo<(Class, Vec<usize>)>,
    sure_by_entry: Memo<(usize, Destination)>,
    sure_by_cluster: Memo<(usize, Destination, String)>,
}

impl<'a> Candidates<'a> {
    pub(crate) fn new(roots: impl Iterator<Item = Candidate<'a>>) -> Self {
        Self { roots: roots.collect(), ..Self::default() }
    }

    /// The roots that count in `cluster` with this `presence`.
    pub(crate) fn roots_in(&self, cluster: &Environment, presence: Presence) -> Members {
        match presence {
            Presence::Possibly => self.possibly_in(cluster),
            Presence::Surely => {
                let key = (cluster.entry, cluster.destination.clone(), cluster.file.clone());
                self.sure_by_cluster.get(key, || self.surely_in(cluster))
            }
        }
    }

    /// The roots that a deployer may take to `cluster`, without a guess. They may compete with each other.
    pub(crate) fn arriving_in(&self, cluster: &Environment) -> Members {
        let find = || {
            let near = self.index().routes.iter().filter(|(it, _)| cluster.destination.may_be(it));
            let entries =
                near.flat_map(|(_, entries)| entries).filter(|(it, _)| !cluster.alternatives.contains(it));
            arriving(entries.flat_map(|(_, routes)| routes.values()), cluster, Arrival::Possibly).into()
        };
        self.arriving_by_cluster.get(cluster.key(), || self.arriving_by_class.get(self.class(cluster), find))
    }

    fn possibly_in(&self, cluster: &Environment) -> Members {
        let arrivals = self.roots.iter().map(|root| (cluster.arrival(root.environments), root.inventory));
        let arrivals: Vec<_> = arrivals.collect();
        let sure: Vec<_> = arrivals.iter().filter(|(arrival, _)| *arrival == Arrival::Surely).collect();

        let counts = |(arrival, inventory): &(Arrival, &Inventory)| match arrival {
            Arrival::No => false,
            Arrival::Surely => true,
            _ => !sure.iter().any(|(_, rival)| rival.is_rival_of(inventory)),
        };
        arrivals.iter().enumerate().filter(|(_, it)| counts(it)).map(|(index, _)| index).collect()
    }

    /// The less is known about where a root goes, the less it takes for another root to compete with it, which keeps both out.
    fn surely_in(&self, cluster: &Environment) -> Members {
        let in_entry = self.sure_by_entry.get(cluster.key(), || self.surely_in_entry(cluster));
        if cluster.destination.name().is_some() {
            return in_entry;
        }

        // A destination without a name is sure only within its entry, and within its file if it has one.
        let routes = self.index().routes_of(cluster);
        let of_file = ["", &cluster.file].into_iter().filter_map(|file| routes?.get(file));
        let mut more = self.without_rival(&arriving(of_file, cluster, Arrival::Surely));
        more.retain(|root| in_entry.binary_search(root).is_err());
        if more.is_empty() { in_entry } else { union(&in_entry, more) }
    }

    /// The roots that are sure in `cluster`, whichever file of its entry it stands for.
    fn surely_in_entry(&self, cluster: &Environment) -> Members {
        // A name means the same cluster in every entry.
        let is_named = cluster.destination.name().is_some();
        let class = self.class(cluster);
        let common = self.sure_by_class.get(class.clone(), || {
            let mut roots = self.without_alternative(&self.arriving_in(cluster));
            if is_named {
                let entries = self.index().routes.get(&cluster.destination).into_iter().flatten();
                let sure =
                    arriving(entries.flat_map(|(_, routes)| routes.values()), cluster, Arrival::Surely);
                roots.extend(self.without_rival(&sure));
                roots.extend(self.without_contradiction(&sure));
            }
            roots.into_iter().collect()
        });

        let routes = self.index().routes_of(cluster).into_iter().flat_map(Routes::values);
        let written = arriving(routes, cluster, Arrival::No);
        let mut more = self.without_alternative(&written);
        // Two generators may select different clusters.
        if !is_named && cluster.destination.is_known() {
            more.extend(self.without_contradiction(&written));
        }

        more.retain(|root| common.binary_search(root).is_err());
        if more.is_empty() {
            return common;
        }
        self.sure_by_addition.get((class, more.iter().copied().collect()), || union(&common, more))
    }

    fn index(&self) -> &Index {
        self.index.get_or_init(|| Index::new(&self.roots))
    }

    fn class(&self, cluster: &Environment) -> Class {
        let may_deploy_here = |entry: &usize| {
            self.index()
                .destinations
                .get(entry)
                .into_iter()
                .flatten()
                .any(|it| cluster.destination.may_be(it))
        };
        let mut kept_out: Vec<_> = cluster.alternatives().filter(may_deploy_here).collect();
        kept_out.sort_unstable();

        // The folder that a generator's cluster gets does not tell which cluster that is.
        let mut destination = cluster.destination.clone();
        if let Destination::Selected(selection) = &mut destination {
            selection.folders.clear();
        }
        (destination, kept_out)
    }

    /// Those of `roots` that have no object in common with another.
    fn without_alternative(&self, roots: &[usize]) -> BTreeSet<usize> {
        unmarked(roots, Inventory::have_alternatives(self.select(roots).map(|root| root.inventory)))
    }

    /// Those of `roots` that have at most such objects in common with another as neighbours often share.
    fn without_rival(&self, roots: &[usize]) -> BTreeSet<usize> {
        unmarked(roots, Inventory::have_rivals(self.select(roots).map(|root| root.inventory)))
    }

    /// Those of `roots` of which no other defines an object differently.
    fn without_contradiction(&self, roots: &[usize]) -> BTreeSet<usize> {
        let mut first = HashMap::new();
        let mut disputed = HashSet::new();
        for (object, content) in self.select(roots).flat_map(|root| root.definitions) {
            if *first.entry(object).or_insert(content) != content {
                disputed.insert(object);
            }
        }

        let is_contradicted =
            |root: &Candidate<'_>| root.definitions.iter().any(|it| disputed.contains(&it.0));
        unmarked(roots, self.select(roots).map(is_contradicted).collect())
    }

    fn select<'s>(&'s self, roots: &'s [usize]) -> impl Iterator<Item = &'s Candidate<'a>> + Clone {
        roots.iter().filter_map(|index| self.roots.get(*index))
    }
}

/// The sorted roots of those `routes` that get to `cluster` at `least` so certainly.
fn arriving<'a>(
    routes: impl Iterator<Item = &'a (Environment, Vec<usize>)>,
    cluster: &Environment,
    least: Arrival,
) -> Vec<usize> {
    let routes = routes.filter(|(environment, _)| cluster.arrival_from(environment) >= least);
    let mut roots: Vec<_> = routes.flat_map(|(_, roots)| roots).copied().collect();
    roots.sort_unstable();
    roots.dedup();
    roots
}

fn union(roots: &[usize], mut more: BTreeSet<usize>) -> Members {
    more.extend(roots);
    more.into_iter().collect()
}

/// Those of `roots` whose mark is false.
fn unmarked(roots: &[usize], marks: Vec<bool>) -> BTreeSet<usize> {
    roots.iter().zip(marks).filter(|(_, is_marked)| !is_marked).map(|(index, _)| *index).collect()
}

/// The answers that were given so far.
struct Memo<K>(RefCell<HashMap<K, Members>>);

impl<K> Default for Memo<K> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<K: Eq + Hash> Memo<K> {
    fn get(&self, key: K, find: impl FnOnce() -> Members) -> Members {
        Rc::clone(self.0.borrow_mut().entry(key).or_insert_with(find))
    }
}
