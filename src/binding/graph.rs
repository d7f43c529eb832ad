//! The objects of the protocol and how they refer to one another: what the watches have shown, what was read live, and what the
//! API server has answered to our own writes. Of each object the newest version counts.
//!
//! It may be behind. A plan made from it that writes nothing is right until the next change, which wakes whoever it concerns;
//! before a write, [`LiveReads`](super::LiveReads) says what is to be read.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde_json::Value;

use super::claims::{Claim, ClaimKind, Holder, Lease, Standing, lease_name};
use super::observed::{
    Database, Instance, Metadata, NamespacedName, ObjectKey, ObservedDatabase, Resource, Target, Tenant,
};
use super::world::{DatabaseWorld, TenantWorld};
use crate::api::phases::TenantPhase;
use crate::rules::{Installation, shape, spec_of};

/// An object of the protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Object {
    /// A Tenant.
    Tenant(Box<Tenant>),
    /// A Database.
    Database(Box<Database>),
    /// An Instance.
    Instance(Box<Instance>),
    /// The Lease of a claim.
    Lease(Box<Lease>),
}

impl Object {
    /// Reads a stored object; none where its metadata is not whole.
    pub fn of_stored(resource: Resource, object: &Value, installation: &Installation) -> Option<Self> {
        let findings = resource.kind().map(|kind| shape(kind, &spec_of(object), installation));
        Some(match resource {
            Resource::Tenant => Self::Tenant(Tenant::of_object(object, &findings?)?.into()),
            Resource::Database => Self::Database(Database::of_object(object, &findings?)?.into()),
            Resource::Instance => Self::Instance(Instance::of_object(object, &findings?)?.into()),
            Resource::Lease => Self::Lease(Lease::of_object(object)?.into()),
        })
    }

    /// Its metadata.
    pub fn metadata(&self) -> &Metadata {
        match self {
            Self::Tenant(tenant) => &tenant.metadata,
            Self::Database(database) => &database.metadata,
            Self::Instance(instance) => &instance.metadata,
            Self::Lease(lease) => &lease.metadata,
        }
    }

    /// Whether the plan for one of the two may look at the other.
    fn concerns(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Tenant(tenant), Self::Database(database))
            | (Self::Database(database), Self::Tenant(tenant)) => {
                let metadata = &database.metadata;
                let record = tenant.status.database_ref.as_ref();
                tenant.names(&metadata.name)
                    || record.is_some_and(|record| record.name == metadata.name || record.uid == metadata.uid)
                    || database.carries(&tenant.metadata.uid)
                    || database.named_tenant().is_some_and(|(namespace, name)| {
                        tenant.metadata.namespace == namespace && tenant.metadata.name == name
                    })
                    || matches!(&tenant.target, Target::Provision { instance, database: name, login_role }
                        if database.shares_names(instance, name, login_role))
            }
            (Self::Database(one), Self::Database(other)) => {
                one.shares_names(&other.instance, &other.database, &other.login_role)
                    || one.tenant_ref.as_ref().is_some_and(|tenant| other.carries(&tenant.uid))
            }
            (Self::Instance(instance), Self::Database(database))
            | (Self::Database(database), Self::Instance(instance)) => {
                database.instance == instance.metadata.name
            }
            (Self::Instance(instance), Self::Tenant(tenant))
            | (Self::Tenant(tenant), Self::Instance(instance)) => {
                tenant.instance() == Some(&instance.metadata.name)
            }
            _ => false,
        }
    }
}

impl Tenant {
    /// The Instance that it asks for a new database on.
    fn instance(&self) -> Option<&String> {
        match &self.target {
            Target::Provision { instance, .. } => Some(instance),
            Target::Existing { .. } | Target::Invalid => None,
        }
    }

    /// Whether it needs an Instance for a Database that it does not have yet. Who has lost one gets no other.
    pub(super) fn waits_for(&self, instance: &str) -> bool {
        self.instance().is_some_and(|name| name == instance)
            && !self.metadata.is_deleting
            && self.recorded_database().is_none()
            && self.phase() != Some(TenantPhase::Lost)
    }
}

impl Database {
    /// Whether it has one of these names on the server.
    fn shares_names(&self, instance: &str, database: &str, login_role: &str) -> bool {
        self.instance == instance && (self.database == database || self.login_role == login_role)
    }

    fn carries(&self, tenant_uid: &str) -> bool {
        self.tenant_ref.as_ref().is_some_and(|bound| bound.uid == tenant_uid)
    }
}

/// How many of those that are gone are remembered: more than answers can be under way.
const GONE: usize = 256;

/// Everything that is known.
#[derive(Clone, Debug, Default)]
pub struct Graph {
    objects: BTreeMap<ObjectKey, Object>,
    /// The UIDs of the last that are gone. The answer to a read or a write may come after that was seen.
    gone: VecDeque<String>,
}

impl Graph {
    /// Takes in a version of an object, unless a newer one is known. Gives the others whose plans may change by it.
    pub fn put(&mut self, object: Object) -> BTreeSet<ObjectKey> {
        let key = object.metadata().key();
        let before = self.objects.get(&key);
        let is_old = before.is_some_and(|before| !object.metadata().is_newer_than(before.metadata()));
        if is_old || self.gone.contains(&object.metadata().uid) {
            return BTreeSet::new();
        }
        let concerned = match (&object, before) {
            // The name of a Lease is a hash, which does not tell who needs it.
            (Object::Lease(lease), Some(Object::Lease(before))) if lease.holder != before.holder => {
                self.keys()
            }
            (Object::Lease(_), _) => BTreeSet::new(),
            _ => [&object].into_iter().chain(before).flat_map(|version| self.concerned(version)).collect(),
        };
        self.objects.insert(key, object);
        concerned
    }

    /// The object with this UID is gone, and a UID does not come back. Gives the others whose plans may change by it.
    pub fn remove(&mut self, key: &ObjectKey, uid: &str) -> BTreeSet<ObjectKey> {
        self.gone.push_front(uid.to_owned());
        self.gone.truncate(GONE);
        if self.objects.get(key).is_none_or(|known| known.metadata().uid != uid) {
            return BTreeSet::new();
        }
        match self.objects.remove(key) {
            // Where its holder is gone too, they have heard of that already.
            Some(Object::Lease(lease)) if lease.database.is_none() || self.holder(&lease).is_some() => {
                self.keys()
            }
            Some(Object::Lease(_)) | None => BTreeSet::new(),
            Some(gone) => self.concerned(&gone),
        }
    }

    /// All but the Leases, which come last.
    fn planned(&self) -> impl Iterator<Item = (&ObjectKey, &Object)> {
        self.objects.range(..Resource::Lease.key(""))
    }

    fn concerned(&self, object: &Object) -> BTreeSet<ObjectKey> {
        self.planned().filter(|(_, other)| object.concerns(other)).map(|(key, _)| key.clone()).collect()
    }

    /// Every object that has a plan.
    pub fn keys(&self) -> BTreeSet<ObjectKey> {
        self.planned().map(|(key, _)| key.clone()).collect()
    }

    /// Every object of one kind.
    pub fn objects(&self, resource: Resource) -> impl Iterator<Item = &Object> {
        let from_first = self.objects.range(resource.key("")..);
        from_first.take_while(move |(key, _)| key.0 == resource).map(|(_, object)| object)
    }

    /// The object of this key.
    pub fn get(&self, key: &ObjectKey) -> Option<&Object> {
        self.objects.get(key)
    }

    pub(super) fn tenants(&self) -> impl Iterator<Item = &Tenant> {
        self.objects(Resource::Tenant).filter_map(|object| match object {
            Object::Tenant(tenant) => Some(tenant.as_ref()),
            _ => None,
        })
    }

    pub(super) fn databases(&self) -> impl Iterator<Item = &Database> {
        self.objects(Resource::Database).filter_map(|object| match object {
            Object::Database(database) => Some(database.as_ref()),
            _ => None,
        })
    }

    pub(super) fn tenant(&self, name: &NamespacedName) -> Option<&Tenant> {
        match self.objects.get(&(Resource::Tenant, name.clone())) {
            Some(Object::Tenant(tenant)) => Some(tenant),
            _ => None,
        }
    }

    pub(super) fn database(&self, name: &str) -> Option<&Database> {
        match self.objects.get(&Resource::Database.key(name)) {
            Some(Object::Database(database)) => Some(database),
            _ => None,
        }
    }

    pub(super) fn lease(&self, name: &str) -> Option<&Lease> {
        match self.objects.get(&Resource::Lease.key(name)) {
            Some(Object::Lease(lease)) => Some(lease),
            _ => None,
        }
    }

    /// The Instance of this name.
    pub fn instance(&self, name: &str) -> Option<&Instance> {
        match self.objects.get(&Resource::Instance.key(name)) {
            Some(Object::Instance(instance)) => Some(instance),
            _ => None,
        }
    }

    /// The Databases whose `spec.tenantRef` has this UID.
    pub(super) fn carrying(&self, tenant_uid: &str) -> impl Iterator<Item = &Database> {
        self.databases().filter(move |database| database.carries(tenant_uid))
    }

    /// The Tenants whose `status.databaseRef` names this Database.
    pub(super) fn referring(&self, database: &Database) -> impl Iterator<Item = &Tenant> {
        self.tenants().filter(move |tenant| tenant.records(database))
    }

    fn observed(&self, database: &Database) -> ObservedDatabase {
        let referrers = self.referring(database).map(Tenant::identity).collect();
        ObservedDatabase { database: database.clone(), referrers }
    }

    /// The Database that holds a Lease, unless it is gone or the Lease names none.
    fn holder(&self, lease: &Lease) -> Option<&Database> {
        self.database(lease.database.as_ref()?).filter(|found| found.metadata.uid == lease.holder)
    }

    /// The claims that a Database on this Instance needs. `own` is that Database, if it was made already.
    fn claims(
        &self,
        instance: &Instance,
        database: &str,
        login_role: &str,
        own: Option<&Database>,
    ) -> [Claim; 2] {
        let names = [(ClaimKind::Database, database), (ClaimKind::Role, login_role)];
        names.map(|(kind, name)| {
            let lease = lease_name(kind, &instance.metadata.uid, name);
            let needs_it =
                |other: &Database| other.instance == instance.metadata.name && kind.name_of(other) == name;
            let standing = match self.lease(&lease) {
                Some(lease) if own.is_some_and(|own| own.metadata.uid == lease.holder) => Standing::Held,
                Some(lease) => match self.holder(lease) {
                    None if lease.database.is_none() => Standing::Taken(Holder::Nameless),
                    None => Standing::Stale(lease.metadata.clone()),
                    Some(holder) if needs_it(holder) => {
                        Standing::Taken(Holder::Rival(holder.metadata.name.clone()))
                    }
                    Some(holder) => Standing::Taken(Holder::Stranger(holder.metadata.name.clone())),
                },
                // Claims that were lost go back to whose they were, not to who comes first.
                None if own.is_some_and(Database::keeps_its_names) => Standing::Free,
                None => match self.databases().find(|other| other.keeps_its_names() && needs_it(other)) {
                    Some(keeper) => Standing::Taken(Holder::Rival(keeper.metadata.name.clone())),
                    None => Standing::Free,
                },
            };
            Claim { kind, lease, standing }
        })
    }

    /// What the plan for a Tenant looks at, by what is known here.
    pub fn tenant_world(&self, name: &NamespacedName) -> TenantWorld {
        let Some(tenant) = self.tenant(name) else { return TenantWorld::default() };
        let at = |name: Option<&str>| self.database(name?).map(|database| self.observed(database));
        let named = at(tenant.named_database().as_deref());
        let own = named.as_ref().map(|seen| &seen.database);
        let instance = tenant.instance().or_else(|| own.map(|own| &own.instance));
        let instance = instance.and_then(|name| self.instance(name));
        let claims = instance.and_then(|instance| match &tenant.target {
            Target::Provision { database, login_role, .. } => {
                Some(self.claims(instance, database, login_role, own))
            }
            Target::Existing { .. } => Some(self.claims(instance, &own?.database, &own?.login_role, own)),
            Target::Invalid => None,
        });
        TenantWorld {
            carrying: self.carrying(&tenant.metadata.uid).map(|database| self.observed(database)).collect(),
            recorded: at(tenant.recorded_database()),
            instance: instance.cloned(),
            claims,
            named,
            tenant: Some(tenant.clone()),
            delivered: Some(Vec::new()),
            ..TenantWorld::default()
        }
    }

    /// What the plan for a Database looks at, by what is known here.
    pub fn database_world(&self, name: &str) -> DatabaseWorld {
        let Some(database) = self.database(name) else { return DatabaseWorld::default() };
        let instance = self.instance(&database.instance);
        let record = database.named_tenant();
        let record = record.map(|(namespace, name)| (namespace.to_owned(), name.to_owned()));
        let bound = database.tenant_ref.as_ref().map(|bound| bound.uid.as_str());
        let siblings = bound.into_iter().flat_map(|uid| self.carrying(uid));
        let siblings = siblings.map(|sibling| &sibling.metadata.name).filter(|sibling| *sibling != name);
        let asking = self.tenants().filter(|tenant| database.becomes_free() && tenant.names(name));
        let owned = self
            .objects(Resource::Lease)
            .filter(|object| matches!(object, Object::Lease(lease) if lease.holder == database.metadata.uid));
        DatabaseWorld {
            database: Some(self.observed(database)),
            tenant: record.and_then(|name| self.tenant(&name)).cloned(),
            siblings: siblings.cloned().collect(),
            asking: asking.cloned().collect(),
            claims: instance.map(|instance| {
                self.claims(instance, &database.database, &database.login_role, Some(database))
            }),
            instance: instance.cloned(),
            owned_claims: owned.map(|lease| lease.metadata().name.clone()).collect(),
            ..DatabaseWorld::default()
        }
    }
}
