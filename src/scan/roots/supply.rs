//! The suppliers of one Secret. All roots that have the same suppliers share one such list, and the copies of its makers.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::Root;
use crate::rules::facts::Prediction;
use crate::scan::SecretName;
use crate::scan::makers::{Maker, Role, any_creates, overrule};
use crate::scan::topology::{Arrival, Cluster, Inventory, Presence, RootId};
use crate::scan::unknown::is_unknown;

/// A root that writes a Secret which another root uses.
pub(super) struct Supplier<'a> {
    pub(super) root: &'a Root,
    pub(super) makers: Vec<&'a Maker>,
    prediction: Prediction,
    /// Whether `makers` may write any key.
    may_write_any: bool,
}

impl<'a> Supplier<'a> {
    /// `None` unless `root` creates `secret`.
    pub(super) fn creating(root: &'a Root, secret: &SecretName) -> Option<Self> {
        Self::new(root, root.facts().own_makers(secret))
    }

    /// `None` unless `root` merges keys into `secret`.
    fn merging(root: &'a Root, secret: &SecretName) -> Option<Self> {
        let mut makers = root.facts().makers.of_secret(&secret.namespace, &secret.name);
        makers.retain(|maker| maker.role == Role::Merges);
        Self::new(root, makers)
    }

    fn new(root: &'a Root, makers: Vec<&'a Maker>) -> Option<Self> {
        let prediction = root.facts().predict(&makers);
        let may_write_any = !prediction.is_complete || prediction.keys.iter().any(|it| is_unknown(it));
        (!makers.is_empty()).then_some(Self { root, makers, prediction, may_write_any })
    }

    pub(super) fn creates(&self) -> bool {
        any_creates(&self.makers)
    }

    /// Whether it creates the Secret with an object that is installed, unlike a hook that is skipped.
    pub(super) fn installs(&self) -> bool {
        self.makers.iter().any(|it| it.role != Role::Merges && self.root.facts().order.installs(&it.object))
    }

    pub(super) fn lists(&self, key: &str) -> bool {
        self.prediction.has(key)
    }

    /// Whether the keys of `other` are lost if both are in one cluster.
    pub(super) fn overrules(&self, other: &Self) -> bool {
        let (_, overruled) = overrule([self.makers.as_slice(), &other.makers].concat());
        overruled.iter().any(|maker| other.makers.contains(maker))
    }

    pub(super) fn may_write(&self, key: &str) -> bool {
        self.may_write_any || self.prediction.keys.contains(key)
    }
}

/// The keys that `suppliers` write together, if all of those are known.
pub(super) fn keys_of<'a>(suppliers: impl IntoIterator<Item = &'a Supplier<'a>>) -> Option<BTreeSet<String>> {
    let sets: Vec<_> = suppliers.into_iter().map(|it| it.prediction.exact_keys()).collect::<Option<_>>()?;
    Some(sets.into_iter().flatten().cloned().collect())
}

/// The roots that write one Secret, and are in reach of a user.
pub(super) struct Supply<'a> {
    /// Those that create the Secret come first.
    pub(super) suppliers: Vec<Supplier<'a>>,
    /// Copies of the makers of `suppliers`.
    pub(super) makers: Rc<[Rc<Maker>]>,
    /// The keys that `suppliers` write together, if all of those are known.
    pub(super) keys: Option<BTreeSet<String>>,
    /// Whether one of `makers` removes the keys of all others.
    pub(super) decides_all_keys: bool,
    /// Whether a skipped step may change one of `makers`.
    pub(super) may_be_changed: bool,
    /// The roots of `suppliers`, if they are rivals that all create the Secret.
    versions: Vec<RootId>,
}

impl<'a> Supply<'a> {
    /// Both lists of roots are sorted.
    pub(super) fn new(secret: &SecretName, creating: &[&'a Root], merging: &[&'a Root]) -> Self {
        let mut suppliers: Vec<_> =
            creating.iter().filter_map(|root| Supplier::creating(root, secret)).collect();
        let mut versions: Vec<_> = suppliers.iter().map(|it| it.root.index).collect();
        let only_merging = merging.iter().filter(|root| versions.binary_search(&root.index).is_err());
        suppliers.extend(only_merging.filter_map(|root| Supplier::merging(root, secret)));

        if versions.len() < suppliers.len()
            || !Inventory::are_all_rivals(suppliers.iter().map(|it| &it.root.inventory))
        {
            versions.clear();
        }
        let makers: Rc<[_]> =
            suppliers.iter().flat_map(|it| &it.makers).map(|it| Rc::new(Maker::clone(it))).collect();
        let decides_all_keys = makers.iter().any(|maker| maker.decides_all_keys());
        let may_be_changed =
            suppliers.iter().any(|it| it.root.unknowns.may_change_objects() || it.root.unknowns.may_fail());
        Self { keys: keys_of(&suppliers), suppliers, makers, decides_all_keys, may_be_changed, versions }
    }

    /// The suppliers that matter in `cluster`. A fleet often has one for each cluster, which keeps out all the others.
    pub(super) fn near(&self, cluster: &Cluster) -> &[Supplier<'a>] {
        let Some(first) = self.suppliers.first() else { return &[] };
        let sure = first.root.topology.roots_in(cluster, Presence::AtLeast(Arrival::Surely), &self.versions);
        let position =
            if let [only] = sure.as_slice() { self.versions.binary_search(only).ok() } else { None };
        position.and_then(|it| self.suppliers.get(it..=it)).unwrap_or(&self.suppliers)
    }

    /// How certain it is that a root which creates the Secret is in `cluster`.
    pub(super) fn arrival(&self, cluster: &Cluster) -> Arrival {
        let creators = self.near(cluster).iter().filter(|it| it.creates());
        creators.map(|it| it.root.arrival(cluster)).max().unwrap_or(Arrival::No)
    }

    /// The makers, beginning with those of the suppliers `first`.
    pub(super) fn makers_from<'b>(&self, first: impl Iterator<Item = &'b Supplier<'b>>) -> Rc<[Rc<Maker>]> {
        let ids: BTreeSet<_> =
            first.flat_map(|supplier| &supplier.makers).map(|maker| maker.object.id).collect();
        if ids.is_empty() {
            return Rc::clone(&self.makers);
        }
        let (first, rest): (Vec<_>, Vec<_>) = self.makers.iter().partition(|it| ids.contains(&it.object.id));
        first.into_iter().chain(rest).cloned().collect()
    }
}
