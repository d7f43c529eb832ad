//! Finds the objects in other roots that affect a maker or a workload: an issuer, a Gateway, a Database or a contract.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;

use super::Root;
use crate::rules::injection::{Contract, Owner};
use crate::scan::SecretName;
use crate::scan::topology::{Arrival, ByRoot};

/// What each root says about some objects, by their names.
struct Definitions<'a, K, V>(HashMap<K, Vec<(&'a Root, V)>>);

impl<'a, K: Eq + Hash, V: Copy> Definitions<'a, K, V> {
    fn new<I: IntoIterator<Item = (K, V)>>(roots: &'a ByRoot<Root>, of_root: impl Fn(&'a Root) -> I) -> Self {
        let mut all = HashMap::<_, Vec<_>>::new();
        for root in roots.values() {
            for (name, value) in of_root(root) {
                all.entry(name).or_default().push((root, value));
            }
        }
        Self(all)
    }

    /// The definitions in the other roots that `root` can use.
    fn usable(&self, root: &Root, name: &K) -> impl DoubleEndedIterator<Item = (&'a Root, V)> {
        self.0.get(name).into_iter().flatten().copied().filter(|(other, _)| root.can_use(other))
    }

    /// The value on which those agree, and their roots.
    fn agreed(&self, root: &Root, name: &K) -> Option<(V, Vec<&'a Root>)>
    where
        V: PartialEq,
    {
        let (roots, values): (Vec<_>, Vec<V>) = self.usable(root, name).unzip();
        let first = *values.first()?;
        values.iter().all(|value| *value == first).then_some((first, roots))
    }
}

/// Injects variables into the workloads of each root, with its own contracts and those of other roots that name or list one.
pub(super) fn inject(roots: &mut ByRoot<Root>) {
    let by_name = Definitions::new(roots, contracts_of);
    let mut by_workload = HashMap::<_, BTreeSet<_>>::new();
    for ((namespace, name), contract) in roots.values().flat_map(contracts_of) {
        for (_, workload) in contract.workloads() {
            by_workload.entry((namespace, workload)).or_default().insert(name);
        }
    }

    let mut found = Vec::new();
    for root in roots.values() {
        let mut wanted = BTreeSet::new();
        for user in root.facts().users.iter() {
            let namespace = user.object.namespace.as_str();
            let owner = Owner::new(&user.object.kind, &user.object.name);
            let owners = [owner].into_iter().chain(owner.cron_job());
            let listing = owners.filter_map(|it| by_workload.get(&(namespace, it.name))).flatten().copied();
            let named = user.injection.contracts.iter().map(String::as_str);
            wanted.extend(listing.chain(named).map(|name| (namespace, name)));
        }
        for key @ (namespace, name) in wanted {
            if !root.facts().injection.has_contract(namespace, name)
                && let Some((_, contract)) = by_name.usable(root, &key).next_back()
            {
                found.push((root.index, namespace.to_owned(), name.to_owned(), contract.clone()));
            }
        }
    }

    for (root, namespace, name, contract) in found {
        roots[root].estate.facts.injection.contracts.entry(namespace).or_default().insert(name, contract);
    }
    for root in roots.values_mut() {
        root.estate.finish_contracts(root.facts().settings.is_complete);
    }
}

/// The contracts that inject variables, by namespace and name.
fn contracts_of(root: &Root) -> impl Iterator<Item = ((&str, &str), &Contract)> {
    root.facts().injection.contracts.iter().flat_map(|(namespace, contracts)| {
        contracts.iter().map(move |(name, contract)| ((namespace.as_str(), name.as_str()), contract))
    })
}

/// Tells each root which of the issuers that it uses, but does not define, are ACME issuers. Their Secrets have no `ca.crt`.
pub(super) fn share_issuers(roots: &mut ByRoot<Root>) {
    let definitions = Definitions::new(roots, |root| &root.facts().context.issuers);
    let issuers_for = |root: &Root| -> Vec<(SecretName, bool)> {
        let used: BTreeSet<_> =
            root.facts().makers.iter().filter_map(|maker| maker.issuer.as_ref()).collect();
        let foreign = used.into_iter().filter(|issuer| !root.facts().context.issuers.contains_key(issuer));
        foreign.filter_map(|issuer| Some((issuer.clone(), *definitions.agreed(root, &issuer)?.0))).collect()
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
        let (instance, holders) = definitions.agreed(root, &database)?;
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
