//! Copies of the objects that an environment may need from other roots and files.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use crate::api::Kind;
use crate::cli::check::classify::kind_of;
use crate::cli::input::object::Object;

/// The objects that can affect each other: those of one namespace. Instances, Databases and Tenants are all in `None`,
/// because they can conflict across namespaces.
type Scope = Option<String>;

/// Where an object of the pool comes from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lender {
    /// A file that nothing deploys.
    File,
    /// The root with this index, which has no alternative.
    Shared(usize),
    /// The root with this index, which is an environment itself.
    Alternative(usize),
}

impl Lender {
    /// The index of the root, unless the lender is a file.
    pub const fn root(self) -> Option<usize> {
        match self {
            Self::File => None,
            Self::Shared(index) | Self::Alternative(index) => Some(index),
        }
    }
}

pub struct Lent {
    pub lender: Lender,
    pub object: Object,
    /// Whether the object comes from a chart that nothing deploys.
    pub is_sample: bool,
}

pub struct Pool {
    /// The default namespace.
    namespace: String,
    objects: BTreeMap<Scope, Vec<Lent>>,
    /// The namespaces that have a contract among the shared objects.
    with_shared_contract: HashSet<Scope>,
    /// The scopes that have any of Covenant's objects.
    evaluated: HashSet<Scope>,
}

impl Pool {
    pub fn new(namespace: &str) -> Self {
        Self {
            namespace: namespace.to_owned(),
            objects: BTreeMap::new(),
            with_shared_contract: HashSet::new(),
            evaluated: HashSet::new(),
        }
    }

    /// Records whether `object` needs the other objects of its scope.
    pub fn note_scope(&mut self, object: &Object) {
        if kind_of(object).is_some() {
            self.evaluated.insert(self.scope(object));
        }
    }

    /// Copies `object` if some environment may need it. First pass all objects to [`Self::note_scope`].
    pub fn insert(&mut self, lender: Lender, object: &Object, is_sample: bool) {
        let scope = self.scope(object);
        if !self.evaluated.contains(&scope) {
            return;
        }

        if kind_of(object) == Some(Kind::SecretContract) && !matches!(lender, Lender::Alternative(_)) {
            self.with_shared_contract.insert(scope.clone());
        }
        self.objects.entry(scope).or_default().push(Lent { lender, object: object.clone(), is_sample });
    }

    /// Selects the shared objects.
    pub fn shared(&self) -> Vec<&Lent> {
        self.objects.values().flatten().filter(|it| !matches!(it.lender, Lender::Alternative(_))).collect()
    }

    /// Selects the objects that may be needed to evaluate the root that has the objects `own`.
    pub fn relevant_to(&self, own: &[Object]) -> Vec<&Lent> {
        let mut scopes = BTreeSet::new();
        for object in own {
            let scope = self.scope(object);
            if kind_of(object).is_some() || self.with_shared_contract.contains(&scope) {
                scopes.insert(scope);
            }
        }

        // Always include the PostgreSQL kinds, because a contract may refer to the Secret of a PostgreSQLTenant.
        if !scopes.is_empty() {
            scopes.insert(None);
        }
        scopes.iter().filter_map(|scope| self.objects.get(scope)).flatten().collect()
    }

    fn scope(&self, object: &Object) -> Scope {
        let is_claim = kind_of(object).is_some_and(|kind| kind != Kind::SecretContract);
        if is_claim { None } else { Some(object.namespace().unwrap_or(&self.namespace).to_owned()) }
    }
}
