//! Finds the few roots that can be in a cluster of a fleet, whose entries are alternatives to each other.

use std::collections::HashMap;

use super::Root;

/// The index of an entry. `None` stands for the roots that nothing is known to deploy.
type Entry = Option<usize>;

pub(super) struct Neighbours {
    /// The indices of the roots with makers, by entry.
    by_entry: HashMap<Entry, Vec<usize>>,
    /// The keys of `by_entry` that are no alternative to an entry. `None` if that leaves most of them, and so saves little.
    compatible: HashMap<usize, Option<Vec<Entry>>>,
}

impl Neighbours {
    pub(super) fn new(roots: &[Root]) -> Self {
        let mut by_entry = HashMap::<_, Vec<_>>::new();
        let has_makers = |root: &Root| root.facts().makers.iter().next().is_some();
        for (index, root) in roots.iter().enumerate().filter(|(_, it)| has_makers(it)) {
            let entries = root.environments.iter().map(|it| Some(it.entry));
            for entry in entries.chain(root.environments.is_empty().then_some(None)) {
                by_entry.entry(entry).or_default().push(index);
            }
        }

        let mut compatible = HashMap::new();
        for cluster in roots.iter().flat_map(|root| &root.environments) {
            compatible.entry(cluster.entry).or_insert_with(|| {
                let is_compatible =
                    |entry: &Entry| entry.is_none_or(|it| !cluster.alternatives.contains(&it));
                let excludes_most = 2 * cluster.alternatives.len() > by_entry.len();
                excludes_most.then(|| by_entry.keys().copied().filter(is_compatible).collect())
            });
        }
        Self { by_entry, compatible }
    }

    /// The roots with makers that may share an environment with `root`, if they are known to be fewer than `limit`.
    pub(super) fn of(&self, root: &Root, limit: usize) -> Option<Vec<usize>> {
        let [cluster] = root.environments_of_users() else { return None };
        let entries = self.compatible.get(&cluster.entry)?.as_ref()?;
        let roots = entries.iter().filter_map(|entry| self.by_entry.get(entry)).flatten();
        let found: Vec<_> = roots.take(limit).copied().collect();
        (found.len() < limit).then_some(found)
    }
}
