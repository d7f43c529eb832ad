//! Finds the issuer of a cert-manager Certificate in other roots. Its kind decides whether the Secret has a `ca.crt`.

use std::collections::{BTreeSet, HashMap};

use super::Root;
use crate::rules::scan::SecretName;

/// Tells each root which of the issuers that it uses, but does not define, are ACME issuers. If several roots that can be
/// in its cluster define an issuer, all of them must agree.
pub(super) fn lend(roots: &mut [Root]) {
    let mut definitions: HashMap<&SecretName, Vec<(&Root, bool)>> = HashMap::new();
    for root in roots.iter() {
        for (issuer, is_acme) in &root.facts().context.issuers {
            definitions.entry(issuer).or_default().push((root, *is_acme));
        }
    }
    let acme_issuers_for = |root: &Root| -> Vec<SecretName> {
        let is_acme = |issuer: &&SecretName| {
            let all = definitions.get(issuer).into_iter().flatten();
            let mut in_reach = all.filter(|(lender, _)| root.borrows_from(lender)).peekable();
            in_reach.peek().is_some() && in_reach.all(|(_, is_acme)| *is_acme)
        };
        let used: BTreeSet<_> =
            root.facts().makers.iter().filter_map(|maker| maker.issuer.as_ref()).collect();
        let foreign = used.into_iter().filter(|issuer| !root.facts().context.issuers.contains_key(issuer));
        foreign.filter(is_acme).cloned().collect()
    };
    let borrowed: Vec<_> = roots.iter().map(acme_issuers_for).collect();
    for (root, issuers) in roots.iter_mut().zip(borrowed) {
        root.estate.facts.context.issuers.extend(issuers.into_iter().map(|issuer| (issuer, true)));
    }
}
