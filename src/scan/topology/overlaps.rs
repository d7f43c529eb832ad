//! Finds the roots that have something in common, without comparing every pair.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::Hash;

use super::{ByRoot, InRoot, RootId};

/// Identifies a set of roots that have an item in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct GroupId(usize);

#[derive(Debug, Default)]
pub(super) struct Overlaps {
    /// The sorted members of each group. All objects of a base give one group.
    members: Vec<Vec<RootId>>,
    /// The sorted groups of each root.
    pub(super) groups: ByRoot<Vec<GroupId>>,
}

impl Overlaps {
    pub(super) fn new<T: Eq + Hash>(mut items: ByRoot<impl Iterator<Item = T>>) -> Self {
        let mut groups = items.map(|_| Vec::new());
        let mut holders = HashMap::<_, Vec<_>>::new();
        for (root, items) in groups.ids().zip(items.values_mut()) {
            items.for_each(|item| holders.entry(item).or_default().push(root));
        }

        let members: BTreeSet<_> = holders.into_values().filter(|roots| roots.len() > 1).collect();
        for (position, roots) in members.iter().enumerate() {
            for root in roots {
                groups[*root].push(GroupId(position));
            }
        }
        Self { members: members.into_iter().collect(), groups }
    }

    pub(super) fn between(&self, root: RootId, other: RootId) -> bool {
        self.groups[root].iter().any(|group| self.groups[other].binary_search(group).is_ok())
    }

    /// The roots that overlap with `root`. Unless there are none, that includes `root`.
    pub(super) fn of(&self, root: RootId) -> BTreeSet<RootId> {
        self.groups_of(root).flatten().copied().collect()
    }

    /// The other roots among the sorted `candidates` that overlap with `root`.
    pub(super) fn among<'a>(
        &'a self,
        root: RootId,
        candidates: &'a [RootId],
    ) -> impl Iterator<Item = RootId> {
        let mut seen = HashSet::from([root]);
        let all = self.groups_of(root).flat_map(|group| intersection(group, candidates));
        all.copied().filter(move |other| seen.insert(*other))
    }

    fn groups_of(&self, root: RootId) -> impl Iterator<Item = &Vec<RootId>> {
        self.groups[root].iter().filter_map(|group| self.members.get(group.0))
    }
}

/// Those of `items` that belong to one of `roots`. Both are sorted, and either may be huge, so this walks the smaller.
pub(super) fn intersection<'a, T: InRoot>(items: &'a [T], roots: &[RootId]) -> impl Iterator<Item = &'a T> {
    let (few_items, few_roots) = if items.len() < roots.len() { (items, &[][..]) } else { (&[][..], roots) };
    let by_item = few_items.iter().filter(|item| roots.binary_search(&item.root()).is_ok());
    by_item.chain(few_roots.iter().flat_map(|root| T::of_root(items, *root)))
}
