//! Finds the issuer of a cert-manager Certificate or of a ListenerSet, also in other roots.

use std::collections::{BTreeSet, HashMap};

use super::Root;
use crate::scan::SecretName;

/// Tells each root which of the issuers that it uses, but does not define, are ACME issuers. If several roots that can be
/// in its cluster define an issuer, all of them must agree. Their Secrets have no `ca.crt`.
pub(super) fn lend(roots: &mut [Root]) {
    let mut definitions: HashMap<&SecretName, Vec<(&Root, bool)>> = HashMap::new();
    for root in roots.iter() {
        for (issuer, is_acme) in &root.facts().context.issuers {
            definitions.entry(issuer).or_default().push((root, *is_acme));
        }
    }

    let issuers_for = |root: &Root| -> Vec<(SecretName, bool)> {
        let with_kind = |issuer: &SecretName| {
            let all = definitions.get(issuer).into_iter().flatten();
            let mut in_reach =
                all.filter(|(lender, _)| root.borrows_from(lender)).map(|(_, is_acme)| *is_acme);
            let is_acme = in_reach.next()?;
            in_reach.all(|other| other == is_acme).then(|| (issuer.clone(), is_acme))
        };
        let used: BTreeSet<_> =
            root.facts().makers.iter().filter_map(|maker| maker.issuer.as_ref()).collect();
        let foreign = used.into_iter().filter(|issuer| !root.facts().context.issuers.contains_key(issuer));
        foreign.filter_map(with_kind).collect()
    };
    let borrowed: Vec<_> = roots.iter().map(issuers_for).collect();

    for (root, issuers) in roots.iter_mut().zip(borrowed) {
        root.estate.facts.context.issuers.extend(issuers);
    }
}

/// Makes each ListenerSet the maker of its Secrets if its Gateway names an issuer.
pub(super) fn pass_to_listener_sets(roots: &mut [Root]) {
    let inherited_by = |root: &Root| -> Vec<_> {
        let has_issuer = |gateway: &SecretName| {
            let mut holders =
                roots.iter().filter(|it| it.facts().context.gateways_with_issuer.contains(gateway));
            holders.any(|holder| std::ptr::eq(holder, root) || root.borrows_from(holder))
        };
        root.facts().context.listener_sets.iter().filter(|set| has_issuer(&set.gateway)).cloned().collect()
    };
    let inherited: Vec<_> = roots.iter().map(inherited_by).collect();
    for (root, sets) in roots.iter_mut().zip(inherited) {
        for set in sets {
            root.estate.facts.makers.insert(&set.object, set.makers);
        }
    }
}
