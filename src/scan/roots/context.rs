//! Finds the objects in other roots that decide what a maker writes: its issuer, its Gateway or its Database.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;

use super::Root;
use crate::scan::SecretName;
use crate::scan::topology::{Arrival, ByRoot};

/// What each root says about some objects, by their names.
struct Definitions<'a, K, V>(HashMap<&'a K, Vec<(&'a Root, &'a V)>>);

impl<'a, K: Eq + Hash, V: PartialEq> Definitions<'a, K, V> {
    fn new<I: IntoIterator<Item = (&'a K, &'a V)>>(
        roots: &'a ByRoot<Root>,
        of_root: fn(&'a Root) -> I,
    ) -> Self {
        let mut all = HashMap::<_, Vec<_>>::new();
        for root in roots.values() {
            for (name, value) in of_root(root) {
                all.entry(name).or_default().push((root, value));
            }
        }
        Self(all)
    }

    /// The value on which the other roots that `root` can use agree, and those roots.
    fn agreed(&self, root: &Root, name: &K) -> Option<(&'a V, Vec<&'a Root>)> {
        let usable = self.0.get(name)?.iter().filter(|(other, _)| root.borrows_from(other));
        let (roots, values): (Vec<_>, Vec<&V>) = usable.copied().unzip();
        let first = *values.first()?;
        values.iter().all(|value| *value == first).then_some((first, roots))
    }
}

/// Tells each root which of the issuers that it uses, but does not define, are ACME issuers. Their Secrets have no `ca.crt`.
pub(super) fn share_issuers(roots: &mut ByRoot<Root>) {
    let definitions = Definitions::new(roots, |root| &root.facts().context.issuers);
    let issuers_for = |root: &Root| -> Vec<(SecretName, bool)> {
        let used: BTreeSet<_> =
            root.facts().makers.iter().filter_map(|maker| maker.issuer.as_ref()).collect();
        let foreign = used.into_iter().filter(|issuer| !root.facts().context.issuers.contains_key(issuer));
        foreign.filter_map(|issuer| Some((issuer.clone(), *definitions.agreed(root, issuer)?.0))).collect()
    };

    let found: Vec<_> = roots.values().map(issuers_for).collect();
    for (root, issuers) in roots.values_mut().zip(found) {
        root.estate.facts.context.issuers.extend(issuers);
    }
}

/// Completes the names of the Secrets of Tenants with `databaseRef`. Each known cluster of a Tenant must get its Database.
pub(super) fn name_tenant_secrets(roots: &mut ByRoot<Root>) {
    let definitions = Definitions::new(roots, |root| &root.facts().tenants.instances);
    let instance_of = |root: &Root, database: &String| {
        if let Some(own) = root.facts().tenants.instances.get(database) {
            return Some(own.clone());
        }
        let (instance, holders) = definitions.agreed(root, database)?;
        let gets_one = |cluster| holders.iter().any(|holder| holder.arrival(cluster) == Arrival::Surely);
        (!root.is_placed() || root.placement().clusters.iter().all(gets_one)).then(|| instance.clone())
    };
    let instances_for = |root: &Root| -> HashMap<String, String> {
        let databases = root.facts().makers.iter().filter_map(|maker| maker.database.as_ref());
        databases.filter_map(|database| Some((database.clone(), instance_of(root, database)?))).collect()
    };

    let found: Vec<_> = roots.values().map(instances_for).collect();
    for (root, instances) in roots.values_mut().zip(found) {
        root.estate.facts.makers.name_tenant_secrets(|database| instances.get(database).cloned());
    }
}

/// Makes each ListenerSet the maker of its Secrets if its Gateway names an issuer.
pub(super) fn pass_issuers_to_listener_sets(roots: &mut ByRoot<Root>) {
    for index in roots.ids() {
        let root = &roots[index];
        let has_issuer = |gateway: &SecretName| {
            roots
                .values()
                .any(|it| it.facts().context.gateways_with_issuer.contains(gateway) && root.sees(it))
        };
        let sets = root.facts().context.listener_sets.iter().filter(|set| has_issuer(&set.gateway));
        for set in sets.cloned().collect::<Vec<_>>() {
            roots[index].estate.facts.makers.insert(&set.object, set.makers);
        }
    }
}
