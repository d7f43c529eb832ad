//! Selects the objects of the pool with which an alternative is evaluated in one cluster.
//!
//! Those are the objects that its own need, the shared objects whose results depend on its own, and what those need in turn.
//! So the work for a root depends on what it is linked with, and not on the size of its namespace or its cluster.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::links::{Scope, ScopeId, Wanted};
use super::manifests::{Contents, Manifest};
use super::pool::{Cluster, Lent, Pool};
use crate::api::Kind;
use crate::cli::check::facts::{Key, SHORTEST};
use crate::cli::check::names::Names;

/// An alternative.
pub(super) struct Borrower<'a> {
    index: usize,
    own: &'a Contents,
    identities: HashSet<&'a Key>,
    offers: HashSet<ScopeId>,
    fact_kinds: BTreeSet<&'a str>,
    /// The keys that each of its makers writes, by the maker's scope.
    made_keys: HashMap<ScopeId, Vec<&'a BTreeSet<String>>>,
    /// Its namespaces that have a contract of its own or a shared one. Elsewhere, only the PostgreSQL kinds matter.
    namespaces: BTreeSet<&'a str>,
}

impl<'a> Borrower<'a> {
    /// `own` is what the root with this `index` has.
    pub(super) fn new(index: usize, own: &'a Contents, pool: &Pool) -> Self {
        let manifests = || own.manifests.iter();
        let contracts = manifests().filter(|it| it.kind == Some(Kind::SecretContract));
        let with_shared = own.namespaces.iter().map(String::as_str).filter(|it| pool.has_shared_contract(it));
        let offers = manifests().flat_map(|it| it.links.offers.iter().chain(&it.links.offers_if_shared));
        let mut made_keys = HashMap::<_, Vec<_>>::new();
        for (scope, keys) in manifests().flat_map(|it| &it.links.made_keys) {
            made_keys.entry(*scope).or_default().push(keys);
        }

        Self {
            index,
            own,
            identities: manifests().map(|it| &it.identity).collect(),
            offers: offers.copied().collect(),
            fact_kinds: manifests().filter(|it| it.is_fact).map(|it| it.identity.0.as_str()).collect(),
            made_keys,
            namespaces: contracts.map(|it| it.namespace()).chain(with_shared).collect(),
        }
    }

    fn may_borrow(&self, Lent { lender, manifest, .. }: &Lent) -> bool {
        // Another root in the cluster may have an equal copy of an object.
        let is_own = lender.root() == Some(self.index)
            || lender.is_alternative() && self.identities.contains(&manifest.identity);
        let crosses_namespaces = manifest.is_postgresql() || manifest.is_copier;
        !is_own && (crosses_namespaces || self.namespaces.contains(manifest.namespace()))
    }
}

/// The objects that an alternative gets in one cluster.
pub(super) struct Loan {
    /// Their positions in the pool.
    pub(super) positions: BTreeSet<usize>,
    /// False if shared objects near the alternative's were left out, because they go to another cluster.
    pub(super) has_all_shared: bool,
}

/// What holds for one namespace of a cluster, whichever alternative is evaluated there.
#[derive(Default)]
struct Surroundings {
    /// Whether some of its shared objects go only to other clusters.
    is_partial: bool,
    /// The shared objects that need something that only other clusters get, and so have another result here.
    deprived: Vec<usize>,
    /// The shared contracts that name a missing object, by its kind. Any object of that kind may be the one that is meant.
    incomplete: HashMap<String, Vec<usize>>,
}

/// Tells clusters apart. Those with the same roots share one list.
type ClusterId = Option<*const usize>;

pub(super) struct Loans<'a> {
    pool: &'a Pool,
    surroundings: HashMap<(ClusterId, ScopeId), Surroundings>,
    lacks_servers: HashMap<ClusterId, bool>,
    /// The names of the facts of a kind and namespace.
    names: HashMap<(ClusterId, ScopeId), Names>,
}

impl<'a> Loans<'a> {
    pub(super) fn new(pool: &'a Pool) -> Self {
        Self { pool, surroundings: HashMap::new(), lacks_servers: HashMap::new(), names: HashMap::new() }
    }

    /// `cluster` must stay alive as long as `self`. The objects that are `left_out` are not lent.
    pub(super) fn select(
        &mut self,
        borrower: &Borrower<'_>,
        cluster: Cluster<'_>,
        left_out: &dyn Fn(&Lent) -> bool,
    ) -> Loan {
        let pool = self.pool;
        let id = cluster.map(<[usize]>::as_ptr);
        let lacks_servers = || pool.is_offered_elsewhere(Scope::Servers.id(), cluster);
        let mut search = Search {
            pool,
            borrower,
            cluster,
            left_out,
            names: &mut self.names,
            loan: Loan {
                positions: BTreeSet::new(),
                has_all_shared: !*self.lacks_servers.entry(id).or_insert_with(lacks_servers),
            },
            pending: Vec::new(),
            warned: Vec::new(),
            seen: HashSet::new(),
        };

        search.lend_dependents();
        for namespace in &borrower.namespaces {
            let scope = Scope::Namespace(namespace).id();
            let around = self.surroundings.entry((id, scope)).or_insert_with(|| survey(pool, scope, cluster));
            search.loan.has_all_shared &= !around.is_partial;

            let incomplete = borrower.fact_kinds.iter().filter_map(|kind| around.incomplete.get(*kind));
            for position in incomplete.flatten().chain(&around.deprived) {
                search.lend(*position);
            }
        }

        search.lend_needs();
        search.loan
    }
}

/// Looks at the shared objects in `scope`, which is a namespace.
fn survey(pool: &Pool, scope: ScopeId, cluster: Cluster<'_>) -> Surroundings {
    let is_partial = pool.is_offered_elsewhere(scope, cluster);
    let mut around = Surroundings { is_partial, ..Surroundings::default() };
    for position in pool.offering(scope, cluster) {
        let Some(Lent { manifest, unconfirmed, .. }) = pool.get(position) else { continue };
        if manifest.links.all_needs().any(|it| pool.is_offered_elsewhere(it, cluster)) {
            around.deprived.push(position);
            continue;
        }

        // The message about a Secret that another root makes suggests no other.
        let wanted = manifest.links.wanted.iter().filter(|it| it.kind != "Secret" || unconfirmed.is_none());
        for missing in wanted.filter(|it| is_missing(pool, it, cluster)) {
            if missing.scopes.iter().any(|scope| pool.is_offered(*scope)) {
                around.deprived.push(position);
            } else {
                around.incomplete.entry(missing.kind.clone()).or_default().push(position);
            }
        }
    }
    around
}

fn is_missing(pool: &Pool, wanted: &Wanted, cluster: Cluster<'_>) -> bool {
    wanted.scopes.iter().all(|scope| pool.offering(*scope, cluster).next().is_none())
}

struct Search<'a> {
    pool: &'a Pool,
    borrower: &'a Borrower<'a>,
    cluster: Cluster<'a>,
    left_out: &'a dyn Fn(&Lent) -> bool,
    names: &'a mut HashMap<(ClusterId, ScopeId), Names>,
    loan: Loan,
    /// The objects of the loan whose needs were not looked at yet.
    pending: Vec<&'a Lent>,
    /// Those that may get a warning, and so need as much as an object with a result.
    warned: Vec<&'a Lent>,
    /// The scopes whose objects are all in the loan.
    seen: HashSet<ScopeId>,
}

impl Search<'_> {
    /// Returns whether the object is in the loan.
    fn lend(&mut self, position: usize) -> bool {
        let lent = self.pool.get(position).filter(|it| self.borrower.may_borrow(it) && !(self.left_out)(it));
        if lent.is_some() && self.loan.positions.insert(position) {
            self.pending.extend(lent);
        }
        lent.is_some()
    }

    fn lend_all(&mut self, scope: ScopeId) {
        if self.seen.insert(scope) {
            let pool = self.pool;
            for position in pool.offering(scope, self.cluster) {
                self.lend(position);
            }
        }
    }

    /// For a scope of which a result shows only that it is not empty. Returns whether that is so.
    fn lend_one(&mut self, scope: Scope<'_>) -> bool {
        let (pool, scope) = (self.pool, scope.id());
        self.borrower.offers.contains(&scope) || pool.offering(scope, self.cluster).any(|it| self.lend(it))
    }

    /// Lends the shared objects whose results depend on the borrower's objects, directly or through each other.
    fn lend_dependents(&mut self) {
        let pool = self.pool;
        let mut seen = self.borrower.offers.clone();
        let mut scopes: Vec<_> = seen.iter().copied().collect();
        while let Some(scope) = scopes.pop() {
            for position in pool.needing(scope, self.cluster) {
                if let Some(Lent { manifest, .. }) = pool.get(position)
                    && self.lend(position)
                {
                    scopes.extend(manifest.links.offers.iter().filter(|it| seen.insert(**it)));
                }
            }
        }
    }

    /// Lends what the borrower's objects need, and then what those of the loan need.
    fn lend_needs(&mut self) {
        let borrower = self.borrower;
        for own in &borrower.own.manifests {
            if own.is_postgresql() || borrower.namespaces.contains(own.namespace()) {
                self.lend_for_result(own);
                self.lend_referrer(own);
            }
        }

        loop {
            if let Some(Lent { manifest, .. }) = self.warned.pop() {
                self.lend_for_result(manifest);
                continue;
            }

            let Some(Lent { lender, manifest, .. }) = self.pending.pop() else { return };
            if lender.is_alternative() {
                manifest.links.context.iter().for_each(|scope| self.lend_all(*scope));
            } else {
                self.lend_for_result(manifest);
            }
        }
    }

    fn lend_for_result(&mut self, manifest: &Manifest) {
        for scope in manifest.links.all_needs() {
            self.lend_all(scope);
            if self.pool.is_offered_elsewhere(scope, self.cluster) {
                self.loan.has_all_shared = false;
            }
        }

        for wanted in &manifest.links.wanted {
            let is_own = wanted.scopes.iter().any(|scope| self.borrower.offers.contains(scope));
            if !is_own && is_missing(self.pool, wanted, self.cluster) {
                self.lend_suggestions(wanted, manifest.namespace());
            } else if wanted.kind == "Secret" {
                self.lend_users(wanted, manifest.namespace());
            }
        }
    }

    /// Lends the workloads that take a key which a contract's `secret` may lack. They are warned even if they are borrowed.
    fn lend_users(&mut self, secret: &Wanted, namespace: &str) {
        let (pool, cluster, borrower) = (self.pool, self.cluster, self.borrower);
        let Some(used) = pool.used_keys(namespace, &secret.name) else { return };
        if !self.seen.insert(Scope::Users(namespace, &secret.name, "").id()) {
            return;
        }

        let mut made: Vec<&BTreeSet<String>> = Vec::new();
        for scope in &secret.scopes {
            made.extend(borrower.made_keys.get(scope).into_iter().flatten().copied());
            let makers = pool.offering(*scope, cluster).filter_map(|position| pool.get(position));
            let written = makers.flat_map(|it| &it.manifest.links.made_keys);
            made.extend(written.filter(|it| it.0 == *scope).map(|it| &it.1));
        }

        for key in used.iter().filter(|key| made.iter().any(|keys| !keys.contains(*key))) {
            for position in pool.offering(Scope::Users(namespace, &secret.name, key).id(), cluster) {
                if let Some(user) = pool.get(position)
                    && self.lend(position)
                {
                    self.warned.push(user);
                }
            }
        }
    }

    /// A fact that a contract refers to is reported if it is given twice, and is not suggested for another namespace.
    fn lend_referrer(&mut self, manifest: &Manifest) {
        if manifest.is_fact {
            let (kind, name, namespace) = &manifest.identity;
            self.lend_one(Scope::Referrers(kind, namespace, name));
        }
    }

    /// Lends the objects that a contract in `namespace` may mean by a missing one.
    fn lend_suggestions(&mut self, Wanted { kind, name, .. }: &Wanted, namespace: &str) {
        let (pool, cluster, borrower) = (self.pool, self.cluster, self.borrower);
        let of_kind = Scope::Kind(kind, namespace).id();
        let names = self.names.entry((cluster.map(<[usize]>::as_ptr), of_kind)).or_insert_with(|| {
            let mut names = Names::default();
            let facts = pool.offering(of_kind, cluster).filter_map(|position| pool.get(position));
            facts.for_each(|it| names.insert(&it.manifest.identity.1));
            names
        });
        if name.len() >= SHORTEST
            && let Some(similar) = names.nearest(name)
        {
            self.lend_all(Scope::Object(kind, namespace, &similar).id());
        }

        if borrower.namespaces.len() > 1 {
            for position in pool.offering(Scope::Namesakes(kind, name).id(), cluster) {
                if let Some(Lent { manifest, .. }) = pool.get(position)
                    && self.lend(position)
                {
                    self.lend_referrer(manifest);
                }
            }
        }

        // The advice depends on whether there is any object of the kind.
        if !borrower.fact_kinds.contains(kind.as_str()) && self.seen.insert(Scope::Kind(kind, "").id()) {
            for namespace in &borrower.namespaces {
                if self.lend_one(Scope::Kind(kind, namespace)) {
                    break;
                }
            }
        }
    }
}
