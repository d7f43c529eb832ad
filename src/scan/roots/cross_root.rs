//! Resolves references across roots (sets of manifests that are applied as one unit).
//!
//! A root may use a Secret whose *maker*, such as an ExternalSecret, is defined in another root. If both roots can be
//! applied to the same cluster, the first root *borrows* that maker, and the second is the *lender*. SecretContracts that
//! inject variables are borrowed in the same way.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::per_cluster::{self, Lender};
use super::{Demand, Destination, Environment, Rivals, Root};
use crate::scan::collect::links::Borrowed;
use crate::scan::makers::Role;
use crate::scan::{ObjectRef, SecretName};

/// An object that creates a Secret, but is in a different root than the Secret's user.
#[derive(Clone, Debug)]
pub(crate) struct ForeignMaker {
    /// The index of the root that defines the object.
    pub(crate) root: usize,
    pub(crate) object: ObjectRef,
    /// An environment of the user's root that gets no maker of the Secret, as a clause.
    pub(crate) unserved: Option<String>,
    /// Whether that is another cluster than the deployer's, and also gets a source that was not read.
    pub(crate) may_be_unread: bool,
}

/// Maps a Secret's namespace and name to the indices of the roots that may create it or add keys to it. This avoids
/// comparing every pair of roots. An empty namespace or name is a wildcard.
type Index = HashMap<SecretName, BTreeSet<usize>>;

/// Indexes all roots by the Secrets that they create or add keys to.
pub(super) struct Lenders<'a> {
    pub(super) roots: &'a [Root],
    pub(super) rivals: Rivals,
    /// For each Secret, the indices of the roots that refer to it and do not create it.
    borrowers: HashMap<&'a SecretName, Vec<usize>>,
    /// The destinations that get a source which was not read.
    unread: BTreeSet<&'a Destination>,
    creating: Index,
    /// The sets of manifests that only merge keys into a Secret, without creating it.
    merging: Index,
}

impl<'a> Lenders<'a> {
    pub(crate) fn new(roots: &'a [Root]) -> Self {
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

        let rivals = Rivals::new(roots.iter().map(|root| &root.inventory));
        let mut borrowers = HashMap::<_, Vec<_>>::new();
        for (index, root) in roots.iter().enumerate() {
            let referenced = root.facts().users.referenced().into_iter();
            for secret in referenced.filter(|secret| root.facts().own_makers(secret).is_empty()) {
                borrowers.entry(secret).or_default().push(index);
            }
        }
        let unread = roots.iter().flat_map(|root| &root.unread_destinations).collect();
        Self { roots, rivals, borrowers, unread, creating, merging }
    }

    /// Finds out which Secrets `root`, which has this `index`, can get from other roots. Returns two maps, both keyed by the
    /// Secrets that `root` references:
    ///
    /// `Borrowed` lists the objects that write the Secret and can be in the same cluster as `root`.
    ///
    /// `ForeignMaker` names one object that creates the Secret, even in another cluster. It is omitted if `root` creates the
    /// Secret.
    pub(crate) fn lend_to(
        &self,
        index: usize,
        root: &Root,
    ) -> (BTreeMap<SecretName, Borrowed>, BTreeMap<SecretName, ForeignMaker>) {
        let mut all = BTreeMap::new();
        let mut foreign = BTreeMap::new();
        // A placeholder may stand for another text in each root.
        let is_known =
            |secret: &&SecretName| !root.facts().is_unknown(secret) && !root.may_be_deployed_unseen;
        let needs = per_cluster::needs(root);

        for secret in root.facts().users.referenced().into_iter().filter(is_known) {
            let mut lenders = Vec::new();
            if root.facts().own_makers(secret).is_empty() {
                let out_of_reach;
                (lenders, out_of_reach) = self.creators(root, secret);
                foreign
                    .extend(self.foreign_maker(root, &lenders, out_of_reach).map(|it| (secret.clone(), it)));
            }
            self.add_merging(root, secret, &mut lenders);

            if !lenders.is_empty() {
                let others = self.borrowers.get(secret).map(Vec::as_slice).unwrap_or_default();
                let demand = Demand { user: root, index, others, roots: self.roots, rivals: &self.rivals };
                let mut borrowed = per_cluster::borrow(self, &demand, secret, needs.get(secret), &lenders);
                borrowed.is_partial = foreign.get(secret).is_some_and(|it| it.unserved.is_some());
                all.insert(secret.clone(), borrowed);
            }
        }
        (all, foreign)
    }

    /// Returns the other roots that create `secret` for `root`, and the nearest one that creates it elsewhere.
    fn creators(&self, root: &Root, secret: &SecretName) -> (Vec<Lender<'a>>, Option<Lender<'a>>) {
        let creator = |(index, holder): (usize, &'a Root)| {
            let makers = holder.facts().own_makers(secret);
            (!makers.is_empty()).then(|| Lender::new(index, holder, makers))
        };
        let holders =
            self.holders(&self.creating, secret).filter(|(_, it)| root.shares_name_with(it, secret));
        let (in_reach, mut others): (Vec<_>, Vec<_>) = holders.partition(|(_, it)| root.borrows_from(it));
        let mut lenders: Vec<_> = in_reach.into_iter().filter_map(creator).collect();

        // A declared Secret is applied by a script. A plain Secret in its folder is an example, but a SealedSecret is real.
        if lenders.is_empty() && root.facts().is_declared(secret) {
            let undeployed = others.iter().copied().filter(|(_, it)| root.may_share_cluster_with(it));
            lenders.extend(undeployed.filter_map(creator));
            lenders.retain(|lender| lender.makers.iter().all(|it| it.object.kind == "SealedSecret"));
        }

        if lenders.is_empty() {
            others.sort_by_cached_key(|(_, holder)| std::cmp::Reverse(root.nearness(holder)));
        }
        (lenders, others.into_iter().find_map(creator))
    }

    /// Adds the other roots that only merge keys into `secret` for `root`.
    fn add_merging(&self, root: &Root, secret: &SecretName, lenders: &mut Vec<Lender<'a>>) {
        for (index, holder) in self.holders(&self.merging, secret).filter(|(_, it)| root.borrows_from(it)) {
            let mut makers = holder.facts().makers.of_secret(&secret.namespace, &secret.name);
            makers.retain(|maker| maker.role == Role::Merges);
            if !makers.is_empty() && lenders.iter().all(|lender| lender.index != index) {
                lenders.push(Lender::new(index, holder, makers));
            }
        }
    }

    /// Names an object that creates a Secret for `root`, or else the one that creates it elsewhere.
    fn foreign_maker(
        &self,
        root: &Root,
        creators: &[Lender<'_>],
        elsewhere: Option<Lender<'_>>,
    ) -> Option<ForeignMaker> {
        let lender = creators.first().or(elsewhere.as_ref())?;
        let may_be_unread =
            |it: &&Environment| it.destination != Destination::Local && self.unread.contains(&it.destination);
        let environments = root.environments_of_users().iter();
        let unserved = environments.filter(|cluster| !creators.iter().any(|it| cluster.admits(it.root)));
        let unserved = unserved.min_by_key(may_be_unread);

        // Without any maker, only a named cluster is worth a mention: its name may be misspelt.
        let is_telling = |it: &&Environment| !creators.is_empty() || it.destination.name().is_some();
        Some(ForeignMaker {
            root: lender.index,
            object: lender.makers.first()?.object.clone(),
            unserved: unserved.filter(is_telling).map(Environment::describe),
            may_be_unread: unserved.as_ref().is_some_and(may_be_unread),
        })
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
