//! Says through which names an object can affect the result of another.
//!
//! An object *offers* the scopes in which others may look for it, and *needs* those in which its own evaluation looks. A scope
//! that is too wide only costs time. Whatever `evaluate` looks up must have a scope here.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::api::Kind;
use crate::api::names::DELIVERY_SUFFIX;
use crate::api::postgresql_database::effective::EffectiveDatabase;
use crate::api::postgresql_instance::effective::EffectiveInstance;
use crate::api::postgresql_tenant::effective::EffectiveTenant;
use crate::api::secret_contract::EffectiveContract;
use crate::api::secret_contract::effective::WorkloadKind;
use crate::cli::check::classify::{is_fact, kind_of};
use crate::cli::check::facts::referred;
use crate::cli::input::object::Object;
use crate::rules::facts::WorkloadFacts;
use crate::rules::hash_of;
use crate::rules::world::Key;
use crate::scan::makers::{Maker, Reach};
use crate::scan::{ObjectRef, User, without_hash};

/// A group of objects that an evaluation may look up.
#[derive(Clone, Copy, Hash)]
pub(super) enum Scope<'a> {
    /// The definitions of an object, by its kind, namespace and name.
    Object(&'a str, &'a str, &'a str),
    /// The contracts that refer to an object, by its kind, namespace and name.
    Referrers(&'a str, &'a str, &'a str),
    /// The facts of a kind in a namespace.
    Kind(&'a str, &'a str),
    /// The facts of a kind that have a name, in any namespace.
    Namesakes(&'a str, &'a str),
    /// The makers of a Secret, by its namespace and name.
    Makers(&'a str, &'a str),
    /// The makers in a namespace that tell only the end of their Secret's name.
    MakersByEnding(&'a str, &'a str),
    /// The makers that put a Secret of this name into several namespaces.
    Copiers(&'a str),
    /// The shared contracts of a Secret, by its namespace and name.
    Contracts(&'a str, &'a str),
    /// The facts that take a key of a Secret, by the Secret's namespace and name, and the key.
    Users(&'a str, &'a str, &'a str),
    /// The objects that have or need one name of a database, a role or a Tenant's Secret.
    Claim(&'a Key),
    /// The objects that have or name a UID.
    Uid(&'a str),
    /// The Tenants in a namespace whose Secret may have the default name of another Tenant's, by the name of that one.
    Lookalikes(&'a str, &'a str),
    /// The shared contracts of a namespace, and the shared objects that they can refer to.
    Namespace(&'a str),
    /// The shared Instances and Databases, and the shared Tenants that refer to a Database.
    Servers,
}

/// The hash of a [`Scope`].
pub(super) type ScopeId = u64;

impl Scope<'_> {
    pub(super) fn id(self) -> ScopeId {
        hash_of(self)
    }
}

/// An object that a contract names. If it is missing, the message suggests another.
pub(super) struct Wanted {
    pub(super) kind: String,
    pub(super) name: String,
    /// The scopes of which one has the object, or its maker.
    pub(super) scopes: Vec<ScopeId>,
}

#[derive(Default)]
pub(super) struct Links {
    pub(super) offers: Vec<ScopeId>,
    /// What the object offers only if it is shared. A borrowed contract is not evaluated, and so warns no workload.
    pub(super) offers_if_shared: Vec<ScopeId>,
    /// What decides how the object affects others. It is needed even if the object gets no result.
    pub(super) context: Vec<ScopeId>,
    /// What else the object's result depends on.
    pub(super) needs: Vec<ScopeId>,
    pub(super) wanted: Vec<Wanted>,
    /// The keys that the object takes, each after the name of its Secret.
    pub(super) used_keys: BTreeSet<(String, String)>,
    /// For each Secret that the object may leave without some key, the scope of its makers and the keys that it writes.
    pub(super) made_keys: Vec<(ScopeId, BTreeSet<String>)>,
}

impl Links {
    /// `namespace` is that of `object`, and `makers` are those that it defines.
    pub(super) fn of(object: &Object, namespace: &str, makers: &[Maker]) -> Self {
        let mut links = Self::default();
        let kind = kind_of(object);
        let name = object.name().unwrap_or_default();

        // The last definition wins.
        let own_namespace = if kind.is_none_or(Kind::namespaced) { namespace } else { "" };
        let own = Scope::Object(object.kind(), own_namespace, name).id();
        links.offers.push(own);
        links.context.push(own);
        for maker in makers {
            let scope = scope_of_maker(maker);
            links.offers.push(scope);
            if maker.keys.is_some() || maker.is_plain() {
                links.made_keys.push((scope, maker.keys.clone().unwrap_or_default()));
            }
        }

        match kind {
            Some(Kind::SecretContract) => links.add_contract(&object.value, namespace),
            Some(Kind::PostgreSQLTenant) => links.add_tenant(&object.value, namespace),
            Some(Kind::PostgreSQLDatabase) => {
                links.need_instance(EffectiveDatabase::of_object(&object.value).instance);
            }
            Some(Kind::PostgreSQLInstance) => {
                let database = EffectiveInstance::of_object(&object.value).database;
                links.needs.push(Scope::Claim(&Key::Database(name.to_owned(), database.to_owned())).id());
            }
            None if is_fact(object.api_version(), object.kind()) => links.add_fact(object, namespace),
            None => {}
        }

        match kind {
            None | Some(Kind::SecretContract) => {
                links.offers_if_shared.push(Scope::Namespace(namespace).id());
            }
            Some(kind) => {
                links.share(claims(kind, &object.value));
                links.offers_if_shared.extend((!kind.namespaced()).then(|| Scope::Servers.id()));
            }
        }
        links
    }

    /// Links the object with the others in `scopes`, in both directions.
    pub(super) fn share(&mut self, scopes: impl IntoIterator<Item = ScopeId>) {
        for scope in scopes {
            self.offers.push(scope);
            self.needs.push(scope);
        }
    }

    /// All scopes that the object's result depends on.
    pub(super) fn all_needs(&self) -> impl Iterator<Item = ScopeId> {
        self.context.iter().chain(&self.needs).copied()
    }

    fn add_contract(&mut self, object: &Value, namespace: &str) {
        let contract = EffectiveContract::of_object(object);
        for (kind, name, _) in referred(&contract, namespace) {
            self.offers.push(Scope::Referrers(&kind, namespace, &name).id());
            self.needs.push(Scope::Object(&kind, namespace, &name).id());
        }

        if let Some(name) = contract.secret_name {
            let scopes = scopes_of_secret(namespace, name);
            self.needs.extend(&scopes);
            self.wanted.push(Wanted { kind: "Secret".to_owned(), name: name.to_owned(), scopes });
            self.offers_if_shared.push(Scope::Contracts(namespace, name).id());
        }

        let external = contract.external_secret.map(|it| (Some("ExternalSecret"), it.name));
        let workloads = contract.workloads.iter().map(|it| (it.kind.map(WorkloadKind::as_str), it.name));
        for (kind, name) in external.into_iter().chain(workloads).filter_map(|(kind, name)| kind.zip(name)) {
            let scopes = vec![Scope::Object(kind, namespace, name).id()];
            self.wanted.push(Wanted { kind: kind.to_owned(), name: name.to_owned(), scopes });
        }
    }

    fn add_fact(&mut self, object: &Object, namespace: &str) {
        let (kind, name) = (object.kind(), object.name().unwrap_or_default());
        self.offers.extend([Scope::Kind(kind, namespace).id(), Scope::Namesakes(kind, name).id()]);
        if kind == "Secret" {
            self.offers.extend(without_hash(name).map(|name| Scope::Makers(namespace, name).id()));
            return;
        }

        let injecting = WorkloadFacts::of_object(&object.value).pod.injection.contracts;
        let contract = |name: &String| Scope::Object(Kind::SecretContract.as_str(), namespace, name).id();
        self.context.extend(injecting.iter().map(contract));

        // A workload is warned about the missing keys of any Secret that has a contract.
        let user = User::of_object(&object.value, &ObjectRef::new(&object.value, namespace, 0));
        for used in user.iter().flat_map(|user| &user.uses) {
            self.used_keys.extend(used.key.as_deref().map(|key| (used.secret.name.clone(), key.to_owned())));
        }
        self.offers
            .extend(self.used_keys.iter().map(|(secret, key)| Scope::Users(namespace, secret, key).id()));

        let secrets: BTreeSet<_> = self.used_keys.iter().map(|(secret, _)| secret.as_str()).collect();
        for secret in secrets {
            self.needs.push(Scope::Contracts(namespace, secret).id());
            self.needs.extend(scopes_of_secret(namespace, secret));
        }
    }

    fn add_tenant(&mut self, object: &Value, namespace: &str) {
        let tenant = EffectiveTenant::of_object(object);
        self.need_instance(tenant.instance());

        // The Database names the Instance, which is part of the Secret's name.
        let database = tenant.source.database_ref();
        self.context.extend(database.map(|it| Scope::Object(Kind::PostgreSQLDatabase.as_str(), "", it).id()));

        self.offers_if_shared.extend(database.map(|_| Scope::Servers.id()));

        let declared = tenant.declared_secret_name;
        self.share(declared.map(|it| Scope::Claim(&Key::Secret(namespace.to_owned(), it.to_owned())).id()));

        // Whatever the Instances are called, `<instance>-<tenant>` is the same for two Tenants only if one's name ends the other's.
        let name = tenant.name.unwrap_or_default();
        self.needs.push(Scope::Lookalikes(namespace, name).id());
        let stem = declared.and_then(|it| it.strip_suffix(DELIVERY_SUFFIX)?.strip_suffix('-'));
        for other in endings(name).chain(endings(stem.unwrap_or_default())) {
            self.offers.push(Scope::Lookalikes(namespace, other).id());
            self.needs.push(Scope::Object(Kind::PostgreSQLTenant.as_str(), namespace, other).id());
        }
    }

    /// An Instance is context, because a Tenant reaches it through a Database that may get no result.
    fn need_instance(&mut self, name: Option<&str>) {
        self.context.extend(name.map(|name| Scope::Object(Kind::PostgreSQLInstance.as_str(), "", name).id()));
    }
}

/// The scopes of the names and UIDs that an Instance, Database or Tenant has or refers to.
fn claims(kind: Kind, object: &Value) -> Vec<ScopeId> {
    let names = Key::all(kind, object).into_iter();
    let names =
        names.filter(|key| matches!(key, Key::Database(..) | Key::LoginRole(..) | Key::Credential(..)));
    names.map(|key| Scope::Claim(&key).id()).chain(uids(kind, object)).collect()
}

/// The scopes of the UIDs by which a Database and its Tenant find each other.
pub(super) fn uids(kind: Kind, object: &Value) -> impl Iterator<Item = ScopeId> + use<> {
    Key::all(kind, object).into_iter().filter_map(|key| match key {
        Key::Uid(uid) | Key::BoundTenant(uid) | Key::RecordedDatabase(uid) => Some(Scope::Uid(&uid).id()),
        _ => None,
    })
}

/// The scopes of everything that decides what a Secret holds.
fn scopes_of_secret(namespace: &str, name: &str) -> Vec<ScopeId> {
    let exact =
        [Scope::Object("Secret", namespace, name), Scope::Makers(namespace, name), Scope::Copiers(name)];
    let by_ending = endings(name).chain([""]).map(|ending| Scope::MakersByEnding(namespace, ending));
    exact.into_iter().chain(by_ending).map(Scope::id).collect()
}

fn scope_of_maker(maker: &Maker) -> ScopeId {
    let target = maker.target();
    match maker.reach {
        Reach::Namespace => Scope::Makers(&target.namespace, &target.name).id(),
        Reach::Pattern => {
            let known = target.name.rsplit('*').next().unwrap_or_default();
            Scope::MakersByEnding(&target.namespace, endings(known).next().unwrap_or_default()).id()
        }
        Reach::OtherNamespaces | Reach::Cluster => Scope::Copiers(&target.name).id(),
    }
}

/// What follows each hyphen of `name`, longest first. No valid name has more parts than this looks at.
fn endings(name: &str) -> impl Iterator<Item = &str> {
    const MAX_PARTS: usize = 253;

    name.match_indices('-').take(MAX_PARTS).filter_map(|(at, _)| name.get(at + 1..))
}
