//! Lends the SecretContracts that inject variables to the workloads of other roots.

use std::collections::{BTreeSet, HashMap};

use super::Root;
use crate::rules::injection::{Contract, Owner};
use crate::scan::SecretName;
use crate::scan::topology::ByRoot;

/// Injects environment variables into the workloads of each root. A root uses its own SecretContracts, and those of other
/// roots that can be applied to the same cluster.
pub(super) fn lend(roots: &mut ByRoot<Root>) {
    let index = Index::new(roots);
    let borrowed: Vec<_> = roots.values().map(|root| index.borrowed_by(root)).collect();

    for (root, borrowed) in roots.values_mut().zip(borrowed) {
        for (name, contract) in borrowed {
            root.estate.facts.injection.borrow_contract(name, contract);
        }
        root.estate.finish_contracts(root.estate.is_complete());
    }
}

/// The contracts of all roots. Each key begins with a namespace.
#[derive(Default)]
struct Index<'a> {
    by_name: HashMap<(&'a str, &'a str), Vec<(&'a Root, &'a Contract)>>,
    /// The names of the contracts that list a workload, by the workload's name.
    by_workload: HashMap<(&'a str, &'a str), BTreeSet<&'a str>>,
}

impl<'a> Index<'a> {
    fn new(roots: &'a ByRoot<Root>) -> Self {
        let mut index = Self::default();
        for root in roots.values() {
            for (namespace, contracts) in &root.facts().injection.contracts {
                for (name, contract) in contracts {
                    index.by_name.entry((namespace, name)).or_default().push((root, contract));
                    for (_, workload) in contract.workloads() {
                        index.by_workload.entry((namespace, workload)).or_default().insert(name);
                    }
                }
            }
        }
        index
    }

    /// The contracts of other roots that a workload of `root` names, or that list one. The root's own take precedence.
    fn borrowed_by(&self, root: &'a Root) -> Vec<(SecretName, Contract)> {
        let mut wanted = BTreeSet::new();
        for user in root.facts().users.iter() {
            let namespace = user.object.namespace.as_str();
            let owner = Owner::new(&user.object.kind, &user.object.name);
            let owners = [owner].into_iter().chain(owner.cron_job());
            let listing =
                owners.filter_map(|it| self.by_workload.get(&(namespace, it.name))).flatten().copied();
            let named = user.injection.contracts.iter().map(String::as_str);
            wanted.extend(listing.chain(named).map(|name| (namespace, name)));
        }
        wanted.retain(|(namespace, name)| !root.facts().injection.has_contract(namespace, name));

        let borrow = |(namespace, name)| {
            let lenders = self.by_name.get(&(namespace, name))?;
            let (_, contract) = lenders.iter().rfind(|(lender, _)| root.borrows_from(lender))?;
            Some((SecretName::new(namespace, name), Contract::clone(contract)))
        };
        wanted.into_iter().filter_map(borrow).collect()
    }
}
