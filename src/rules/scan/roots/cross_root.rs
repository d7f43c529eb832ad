//! Resolves references across roots (sets of manifests that are applied as one unit).
//!
//! A root may use a Secret whose *maker*, such as an ExternalSecret, is defined in another root. If both roots can be
//! applied to the same cluster, the first root *borrows* that maker, and the second is the *lender*. SecretContracts that
//! inject variables are borrowed in the same way.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::Root;
use crate::rules::scan::collect::links::Borrowed;
use crate::rules::scan::makers::Role;
use crate::rules::scan::{ObjectRef, SecretName};

/// An object that creates a Secret, but is in a different root than the Secret's user.
#[derive(Clone, Debug)]
pub(crate) struct ForeignMaker {
    /// The index of the root that defines the object.
    pub root: usize,
    pub object: ObjectRef,
    /// If several environments deploy the user's root, the name of one that gets no maker of the Secret.
    pub unserved: Option<String>,
}

/// Maps a Secret's namespace and name to the indices of the roots that may create it or add keys to it. This avoids
/// comparing every pair of roots. An empty namespace or name is a wildcard.
type Index = HashMap<SecretName, BTreeSet<usize>>;

/// Indexes all roots by the Secrets that they create or add keys to.
pub(super) struct Lenders<'a> {
    roots: &'a [Root],
    creating: Index,
    /// The sets of manifests that only merge keys into a Secret, without creating it.
    merging: Index,
}

impl<'a> Lenders<'a> {
    pub fn new(roots: &'a [Root]) -> Self {
        let mut creating = Index::new();
        let mut merging = Index::new();
        for (number, root) in roots.iter().enumerate().filter(|(_, root)| !root.may_be_deployed_unseen) {
            for maker in root.facts().makers.iter() {
                let index = if maker.role == Role::Merges { &mut merging } else { &mut creating };
                for slot in [maker.slot(), SecretName::new(SecretName::ANY_NAMESPACE, &maker.secret)] {
                    index.entry(slot).or_default().insert(number);
                }
            }
        }
        Self { roots, creating, merging }
    }

    /// Finds out which Secrets `root` can get from other roots. Returns two maps, both keyed by the Secrets that `root`
    /// references:
    ///
    /// `Borrowed` lists the objects that write the Secret and can be in the same cluster as `root`.
    ///
    /// `ForeignMaker` names one object that creates the Secret, even in another cluster. It is omitted if `root` creates the
    /// Secret.
    pub fn lend_to(
        &self,
        root: &Root,
    ) -> (BTreeMap<SecretName, Borrowed>, BTreeMap<SecretName, ForeignMaker>) {
        let mut all = BTreeMap::new();
        let mut foreign = BTreeMap::new();
        // A placeholder may stand for another text in each root.
        let is_known =
            |secret: &&SecretName| !root.facts().is_unknown(secret) && !root.may_be_deployed_unseen;

        for secret in root.facts().users.referenced().into_iter().filter(is_known) {
            let mut borrowed =
                Borrowed { makers: Vec::new(), keys: Some(BTreeSet::new()), is_partial: false };
            if root.facts().own_makers(secret).is_empty() {
                foreign
                    .extend(self.creators(root, secret, &mut borrowed).map(|maker| (secret.clone(), maker)));
            }

            for (_, holder) in self.holders(&self.merging, secret).filter(|(_, it)| root.borrows_from(it)) {
                let makers = holder.facts().makers.of_secret(&secret.namespace, &secret.name).into_iter();
                for maker in makers.filter(|maker| maker.role == Role::Merges) {
                    if !borrowed.makers.contains(maker) {
                        add_keys(&mut borrowed, maker.keys.clone());
                        borrowed.makers.push(maker.clone());
                    }
                }
            }

            if !borrowed.makers.is_empty() {
                all.insert(secret.clone(), borrowed);
            }
        }
        (all, foreign)
    }

    /// Returns an object that creates `secret` in another root. Prefers an object that can be in the same cluster as `root`.
    /// Also adds all such preferred objects to `borrowed`.
    fn creators(&self, root: &Root, secret: &SecretName, borrowed: &mut Borrowed) -> Option<ForeignMaker> {
        let mut in_reach = None;
        let mut out_of_reach = None;
        let mut unserved: Vec<_> = root.environments.iter().collect();
        let holders = self.holders(&self.creating, secret);
        for (number, holder) in holders.filter(|(_, holder)| root.shares_name_with(holder, secret)) {
            let is_lender = root.borrows_from(holder);
            if !is_lender && out_of_reach.is_some() {
                continue;
            }

            let makers = holder.facts().own_makers(secret);
            let Some(first) = makers.first() else { continue };
            let found = if is_lender { &mut in_reach } else { &mut out_of_reach };
            found.get_or_insert_with(|| ForeignMaker {
                root: number,
                object: first.object.clone(),
                unserved: None,
            });

            if is_lender {
                unserved.retain(|environment| !environment.admits(holder));
                add_keys(borrowed, holder.facts().own_keys(secret));
                borrowed.makers.extend(makers.into_iter().cloned());
            }
        }

        let unserved = unserved.first().map(|environment| environment.name.clone());
        borrowed.is_partial = in_reach.is_some() && unserved.is_some();
        in_reach.map(|maker| ForeignMaker { unserved, ..maker }).or(out_of_reach)
    }

    /// Looks up `secret` in `index`, including the wildcard entries. Returns the matching roots with their indices.
    fn holders(
        &self,
        index: &Index,
        secret: &SecretName,
    ) -> impl Iterator<Item = (usize, &'a Root)> + use<'a> {
        let slots = [secret, &SecretName::new(&secret.namespace, ""), &SecretName::new("", &secret.name)];
        let numbers: BTreeSet<usize> =
            slots.into_iter().filter_map(|slot| index.get(slot)).flatten().copied().collect();
        let roots = self.roots;
        numbers.into_iter().filter_map(move |number| Some((number, roots.get(number)?)))
    }
}

/// Adds `keys` to `borrowed.keys`. If either set is unknown, the result is unknown too. Several overlays or folders may
/// write the same Secret. Their keys are combined, because the scan cannot tell which of them are really applied.
fn add_keys(borrowed: &mut Borrowed, keys: Option<BTreeSet<String>>) {
    borrowed.keys = borrowed.keys.take().zip(keys).map(|(all, keys)| all.into_iter().chain(keys).collect());
}

/// Injects environment variables into the workloads of each root. A root uses its own SecretContracts, and those of other
/// roots that can be applied to the same cluster.
pub(super) fn lend_contracts(roots: &mut [Root]) {
    let mut by_namespace: HashMap<&str, Vec<_>> = HashMap::new();
    for root in roots.iter() {
        for (namespace, contracts) in root.facts().injection.contracts.iter().filter(|(_, it)| !it.is_empty())
        {
            by_namespace.entry(namespace).or_default().push((root, contracts));
        }
    }

    let in_reach = |root: &Root| {
        let mut found = Vec::new();
        for namespace in root.facts().users.namespaces() {
            let lenders =
                by_namespace.get(namespace).into_iter().flatten().filter(|(it, _)| root.borrows_from(it));
            found.extend(lenders.map(|(_, contracts)| (namespace.to_owned(), (*contracts).clone())));
        }
        found
    };
    let borrowed: Vec<_> = roots.iter().map(in_reach).collect();

    for (root, borrowed) in roots.iter_mut().zip(borrowed) {
        for (namespace, contracts) in borrowed {
            root.estate.facts.injection.borrow_contracts(&namespace, contracts);
        }
        root.estate.finish_contracts(root.estate.is_complete());
    }
}
