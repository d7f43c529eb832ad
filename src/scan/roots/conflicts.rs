//! Finds the makers in different roots that write the same Secret in the same cluster.
//!
//! Two roots are known to share a cluster only if one entry deploys both, and nothing below it deploys to another cluster.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::possible::RootMaker;
use super::{Role, Root};
use crate::scan::ObjectRef;
use crate::scan::collect::links::Rival;

/// Gives each root the rivals that its makers have in earlier roots.
pub(super) fn assign(roots: &mut [Root]) {
    let remote = roots.iter().filter(|root| root.facts().context.deploys_remotely);
    let remote: HashSet<_> = remote.flat_map(|root| &root.entries).collect();
    let stray: HashSet<_> =
        roots.iter().filter(|root| root.role == Role::Stray).map(|root| &root.id).collect();

    let mut first_makers = HashMap::new();
    let mut assigned = Vec::new();
    for root in roots.iter() {
        let mut rivals = BTreeMap::new();
        let is_known = root.unbuilt.is_none() && !root.unknowns.may_change_objects();
        for entry in root.entries.iter().filter(|entry| is_known && !remote.contains(entry)) {
            for RootMaker { maker, target, .. } in root.makers_with_targets() {
                if !maker.is_exclusive() || maker.namespace.is_none() || target.is_unknown() {
                    continue;
                }

                let first = *first_makers.entry((entry, target.clone())).or_insert((root, &maker.object));
                if compete(first, (root, &maker.object), stray.contains(entry)) {
                    let rival = Rival {
                        secret: target,
                        own: maker.object.clone(),
                        other: first.1.clone(),
                        other_root: first.0.name.clone(),
                    };
                    rivals.entry(maker.object.id).or_insert(rival);
                }
            }
        }
        assigned.push(rivals.into_values().collect());
    }

    for (root, rivals) in roots.iter_mut().zip(assigned) {
        root.estate.facts.links.rivals = rivals;
    }
}

/// Whether two makers of one Secret are both applied, and differ.
fn compete(
    (root, maker): (&Root, &ObjectRef),
    (other_root, other): (&Root, &ObjectRef),
    is_entry_stray: bool,
) -> bool {
    // A plain folder may hold the deployers of several clusters, of which someone applies one to each.
    if std::ptr::eq(root, other_root) || is_entry_stray && root.inventory.resembles(&other_root.inventory) {
        return false;
    }
    let identity = maker.identity();
    let [digest, other_digest] =
        [root, other_root].map(|root| root.facts().definitions.digests.get(&identity));
    identity != other.identity() || digest != other_digest
}
