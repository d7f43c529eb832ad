//! Finds unused Secrets in other roots (sets of manifests that are applied as one unit). They are suggested as the intended
//! target when a root references a Secret that nothing creates.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use super::{Role, Root, Skipped};
use crate::rules::scan::SecretName;
use crate::rules::scan::makers::{Maker, Reach};

/// Collects "did you mean" candidates for the missing Secrets of each root, in `estate.spare`. A candidate is an unused
/// Secret in another root. It must share its namespace or name with a missing Secret. The Secrets in `lent` count as used.
pub(super) fn offer(roots: &mut [Root], lent: &HashSet<(usize, String)>) {
    let mut index: HashMap<SecretName, Vec<(&Root, &Maker)>> = HashMap::new();
    // The names of the Secrets that are defined without a namespace. They may be applied to the namespace that needs them.
    let mut without_namespace = HashSet::new();
    for root in roots.iter().filter(|root| root.role != Role::Stray) {
        let used: HashSet<_> = root.estate.referenced().into_iter().map(|secret| &secret.name).collect();
        for maker in root.estate.makers.iter().filter(|it| it.reach == Reach::Namespace && !it.is_byproduct) {
            let is_used =
                used.contains(&maker.secret) || lent.contains(&(maker.object.id, maker.secret.clone()));
            if maker.namespace.is_none() {
                without_namespace.insert(&maker.secret);
            } else if !is_used {
                for key in keys(&maker.target()) {
                    index.entry(key).or_default().push((root, maker));
                }
            }
        }
    }
    let spare = |root: &Root| -> BTreeMap<_, _> {
        if root.has_skipped(Skipped::Manifests) {
            // Suggest nothing: the missing Secret is probably created by the manifests that could not be loaded.
            return BTreeMap::new();
        }
        let estate = &root.estate;
        let lacking = estate.referenced().into_iter().filter(|secret| estate.makers_of(secret).0.is_empty());
        let lacking = lacking.filter(|secret| !without_namespace.contains(&secret.name));
        let keys: BTreeSet<_> = lacking.flat_map(keys).collect();
        let makers = keys.iter().filter_map(|key| index.get(key)).flatten();
        let in_reach = makers.filter(|(holder, _)| root.borrows_from(holder));
        in_reach.map(|(_, maker)| (maker.target(), (*maker).clone())).collect()
    };
    let offered: Vec<_> = roots.iter().map(spare).collect();
    for (root, spare) in roots.iter_mut().zip(offered) {
        root.estate.spare = spare;
    }
}

/// The two index keys of a Secret: one with only its namespace, and one with only its name.
fn keys(secret: &SecretName) -> [SecretName; 2] {
    [SecretName::new(&secret.namespace, ""), SecretName::new("", &secret.name)]
}
