//! The lenders of one Secret. All roots that have the same lenders share one such list, and the copies of its makers.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::per_cluster::{Lender, keys_of};
use super::{Arrival, Destination, Environment, Inventory};
use crate::scan::makers::Maker;

/// The roots that write one Secret, and are in reach of a user.
pub(super) struct Supply<'a> {
    /// Those that create the Secret come first.
    pub(super) lenders: Vec<Lender<'a>>,
    /// Copies of the makers of `lenders`.
    pub(super) makers: Rc<[Rc<Maker>]>,
    /// The keys that `lenders` write together, if all of those are known.
    pub(super) keys: Option<BTreeSet<String>>,
    /// Whether one of `makers` removes the keys of all others.
    pub(super) decides_all_keys: bool,
    /// If the lenders are rivals that all create the Secret, their positions by [address](Environment::address).
    versions: HashMap<(Option<usize>, &'a Destination), BTreeSet<usize>>,
}

impl<'a> Supply<'a> {
    pub(super) fn new(lenders: Vec<Lender<'a>>) -> Self {
        let makers: Rc<[_]> =
            lenders.iter().flat_map(|it| &it.makers).map(|it| Rc::new(Maker::clone(it))).collect();

        let mut versions = HashMap::<_, BTreeSet<_>>::new();
        let inventories = lenders.iter().map(|it| &it.root.inventory);
        if lenders.len() > 1 && lenders.iter().all(Lender::creates) && Inventory::are_all_rivals(inventories)
        {
            for (position, lender) in lenders.iter().enumerate() {
                for environment in &lender.root.environments {
                    versions.entry(environment.address()).or_default().insert(position);
                }
            }
        }

        let decides_all_keys = makers.iter().any(|maker| maker.decides_all_keys());
        Self { keys: keys_of(&lenders), lenders, makers, decides_all_keys, versions }
    }

    /// The lenders that matter in `cluster`. A fleet often has one for each cluster, which keeps out all the others.
    pub(super) fn near(&self, cluster: &Environment) -> &[Lender<'a>] {
        let addressed = self.versions.get(&cluster.address()).into_iter().flatten();
        let lenders = addressed.filter_map(|position| self.lenders.get(*position));
        let sure: Vec<_> =
            lenders.filter(|it| cluster.arrival(&it.root.environments) == Arrival::Surely).collect();
        if let [only] = sure.as_slice() { std::slice::from_ref(*only) } else { &self.lenders }
    }

    /// The makers, beginning with those of the lenders `first`.
    pub(super) fn makers_from<'b>(&self, first: impl Iterator<Item = &'b Lender<'b>>) -> Rc<[Rc<Maker>]> {
        let ids: BTreeSet<_> = first.flat_map(|lender| &lender.makers).map(|maker| maker.object.id).collect();
        if ids.is_empty() {
            return Rc::clone(&self.makers);
        }
        let (first, rest): (Vec<_>, Vec<_>) = self.makers.iter().partition(|it| ids.contains(&it.object.id));
        first.into_iter().chain(rest).cloned().collect()
    }
}
