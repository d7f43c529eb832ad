//! Finds unused Secrets in other roots (sets of manifests that are applied as one unit). They are suggested as the intended
//! target when a root references a Secret that nothing creates.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::Root;
use crate::scan::SecretName;
use crate::scan::makers::{Maker, Reach};
use crate::scan::similar::{Candidate, Candidates};
use crate::scan::topology::{ByRoot, Role};

/// Collects "did you mean" candidates for the missing Secrets of each root, in `Links::unused`. A candidate is an unused
/// Secret in another root whose name resembles that of a missing Secret. The Secrets in `used_elsewhere` count as used.
pub(super) fn offer(roots: &mut ByRoot<Root>, used_elsewhere: &HashSet<(usize, String)>) {
    let unused = unused(roots, used_elsewhere);
    let missing: Vec<_> = roots.values().map(missing).collect();

    // All roots share one index. Giving each root all unused Secrets of its namespaces would take quadratic memory.
    let mut candidates = Candidates::for_secrets(missing.iter().flatten().copied());
    for secret in unused.keys() {
        candidates.insert(secret, Candidate { has_namespace: true, ..Candidate::default() });
    }

    let suggestions = |(root, missing): (&Root, &Vec<&SecretName>)| -> BTreeMap<_, _> {
        let similar = missing.iter().flat_map(|secret| candidates.similar(secret, &BTreeSet::new(), true));
        let in_reach = |secret: SecretName| {
            let (_, maker) = unused.get(&secret)?.iter().find(|(holder, _)| root.can_use(holder))?;
            Some((secret, Maker::clone(maker)))
        };
        similar.filter_map(in_reach).collect()
    };
    let offered: Vec<_> = roots.values().zip(&missing).map(suggestions).collect();

    for (root, suggestions) in roots.values_mut().zip(offered) {
        root.estate.facts.links.unused = suggestions;
    }
}

/// The Secrets that nothing uses and whose namespace and name are known, each with its makers.
fn unused<'a>(
    roots: &'a ByRoot<Root>,
    used_elsewhere: &HashSet<(usize, String)>,
) -> BTreeMap<SecretName, Vec<(&'a Root, &'a Maker)>> {
    let mut unused = BTreeMap::<_, Vec<_>>::new();
    for root in roots.values().filter(|root| root.role != Role::Stray) {
        let used: HashSet<_> =
            root.facts().users.referenced().into_iter().map(|secret| &secret.name).collect();
        for maker in root.facts().makers.iter().filter(|it| it.reach == Reach::Namespace && !it.is_byproduct)
        {
            let is_used = used.contains(&maker.secret)
                || used_elsewhere.contains(&(maker.object.id, maker.secret.clone()));
            if !is_used && maker.namespace.is_some() && !maker.target().is_unknown() {
                unused.entry(maker.target()).or_default().push((root, maker));
            }
        }
    }
    unused
}

/// The Secrets that `root` uses and that nothing creates. Empty if the root itself may create them unseen.
fn missing(root: &Root) -> Vec<&SecretName> {
    if root.unknowns.may_hide_makers() {
        return Vec::new();
    }
    root.facts().users.referenced().into_iter().filter(|it| root.facts().makers_of(it).0.is_empty()).collect()
}
