//! Passes on what a root inherits from the roots that deploy it: their unknowns, their environment and their cluster.

use std::collections::{BTreeSet, HashMap};

use super::graph::sources_first;
use super::problem::ProblemKind;
use super::root::{Lineage, Root};
use crate::rules::scan::roots::Destination;
use crate::rules::scan::unknown::Unknowns;

/// Fills in `unknowns`, `entries` and `destinations` of each root.
pub fn inherit(roots: &mut [Root]) {
    let mut unknowns: Vec<_> =
        roots.iter().map(|root| own_unknowns(root, |kind| !kind.is_of_replacements())).collect();
    // `replacements` change only the objects of their own kustomization, so they pass only to what those objects deploy.
    let replacements: Vec<_> =
        roots.iter().map(|root| own_unknowns(root, ProblemKind::is_of_replacements)).collect();
    for (children, replacements) in children(roots, |lineage| &lineage.replaceable).iter().zip(&replacements)
    {
        for child in children {
            if let Some(unknowns) = unknowns.get_mut(*child) {
                unknowns.extend(replacements);
            }
        }
    }

    let children = children(roots, |lineage| &lineage.deploys);
    let mut entries = vec![BTreeSet::new(); roots.len()];
    let order = sources_first(&children);
    let mut is_settled = false;

    // One round is enough, unless roots deploy each other in a circle.
    while !is_settled {
        is_settled = true;
        for parent in order.iter().copied() {
            let (Some(root), Some(deployed)) = (roots.get(parent), children.get(parent)) else { continue };
            let Some(own) = entries.get_mut(parent) else { continue };
            if own.is_empty() && (!deployed.is_empty() || root.variant_of.is_some()) {
                own.insert(root.id.clone());
            }
            let passed_entries = own.clone();
            let passed = unknowns.get(parent).map(Unknowns::inherited).unwrap_or_default();

            for child in deployed {
                let (Some(unknowns), Some(entries)) = (unknowns.get_mut(*child), entries.get_mut(*child))
                else {
                    continue;
                };
                is_settled &= passed.without(unknowns).is_empty() && passed_entries.is_subset(entries);
                unknowns.extend(&passed);
                entries.extend(passed_entries.iter().cloned());
            }
        }
    }

    for (root, (unknowns, entries)) in roots.iter_mut().zip(unknowns.into_iter().zip(entries)) {
        root.unknowns = own_unknowns(root, ProblemKind::is_of_replacements);
        root.unknowns.extend(&unknowns);
        root.entries = entries.into_iter().collect();
    }
    inherit_destinations(roots, &children, &order);
}

/// Resolves the local destinations: a deployer that is itself applied to another cluster deploys to that cluster.
fn inherit_destinations(roots: &mut [Root], children: &[Vec<usize>], order: &[usize]) {
    let mut of_parents: HashMap<usize, BTreeSet<Destination>> = HashMap::new();
    for index in order {
        let (Some(root), Some(deployed)) = (roots.get_mut(*index), children.get(*index)) else { continue };
        if let Some(inherited) = of_parents.remove(index)
            && root.destinations.remove(&Destination::Local)
        {
            root.destinations.extend(inherited);
        }
        // A chart that nothing deploys may be installed anywhere.
        if root.destinations.is_empty() && root.variant_of.is_none() {
            root.destinations.insert(Destination::Local);
        }

        for child in deployed {
            let passed = of_parents.entry(*child).or_default();
            passed.extend(root.destinations.iter().cloned());
            if root.destinations.is_empty() {
                passed.insert(Destination::Local);
            }
        }
    }
}

/// For each root, the indices of the other roots that consist of its deployed `units`.
fn children(roots: &[Root], units: fn(&Lineage) -> &[usize]) -> Vec<Vec<usize>> {
    let mut by_unit = HashMap::new();
    for (index, root) in roots.iter().enumerate() {
        by_unit.extend(root.lineage.units.iter().map(|unit| (*unit, index)));
    }
    let of_root = |(index, root): (usize, &Root)| {
        let deployed = units(&root.lineage).iter().filter_map(|unit| by_unit.get(unit).copied());
        deployed.filter(|child| *child != index).collect()
    };
    roots.iter().enumerate().map(of_root).collect()
}

fn own_unknowns(root: &Root, is_wanted: fn(ProblemKind) -> bool) -> Unknowns {
    let mut unknowns = Unknowns::default();
    for problem in root.problems.iter().filter(|problem| is_wanted(problem.kind)) {
        for unknown in problem.kind.unknown(root.is_kustomized, root.is_broken) {
            unknowns.insert(*unknown, &problem.cause());
        }
    }
    unknowns
}
