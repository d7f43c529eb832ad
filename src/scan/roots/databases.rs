//! Finds the Database of a Tenant with `databaseRef`, also in other roots. Its Instance is part of the Secret's name.

use std::collections::HashMap;

use super::{Arrival, Environment, Root};

/// Completes the names of the Secrets of each root's Tenants.
pub(super) fn lend(roots: &mut [Root]) {
    let mut definitions = HashMap::<_, Vec<_>>::new();
    for root in roots.iter() {
        for (database, instance) in &root.facts().tenants.instances {
            definitions.entry(database).or_default().push((root, instance));
        }
    }

    let instances_for = |root: &Root| -> HashMap<String, String> {
        let with_instance = |database: &String| {
            let own = root.facts().tenants.instances.get(database);
            let instance = own.or_else(|| instance_in_reach(root, definitions.get(database)?))?;
            Some((database.clone(), instance.clone()))
        };
        root.facts().makers.iter().filter_map(|it| with_instance(it.database.as_ref()?)).collect()
    };
    let found: Vec<_> = roots.iter().map(instances_for).collect();

    for (root, instances) in roots.iter_mut().zip(found) {
        root.estate.facts.makers.name_tenant_secrets(|database| instances.get(database).cloned());
    }
}

/// The Instance on which the `definitions` of one Database agree, if each known cluster of `root` gets one of them.
fn instance_in_reach<'a>(root: &Root, definitions: &[(&Root, &'a String)]) -> Option<&'a String> {
    let in_reach: Vec<_> = definitions.iter().filter(|(lender, _)| root.borrows_from(lender)).collect();
    let (_, instance) = in_reach.first()?;

    let gets_one = |cluster: &Environment| {
        in_reach.iter().any(|(lender, _)| cluster.arrival(&lender.environments) == Arrival::Surely)
    };
    let is_there = !root.is_placed() || root.environments.iter().all(gets_one);
    (is_there && in_reach.iter().all(|(_, other)| other == instance)).then_some(instance)
}
