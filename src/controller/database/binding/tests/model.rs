//! An in-memory API server for the simulation. It models UIDs, resourceVersions, optimistic concurrency, finalizers,
//! deletion and the garbage collection of Leases. Integration tests cover the same behaviour on a real API server.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::build::instance;
use crate::controller::database::binding::{Graph, Lease, Object, Operation, Outcome, Read, Status};
use crate::objects::{Database, Instance, Metadata, ObjectKey, Resource, Target, Tenant};

/// The objects in the simulated API server. Tenants are keyed by `namespace/name`, all others by name.
#[derive(Clone, Debug, Default)]
pub(super) struct Server {
    pub(super) tenants: BTreeMap<String, Tenant>,
    pub(super) databases: BTreeMap<String, Database>,
    pub(super) instances: BTreeMap<String, Instance>,
    pub(super) leases: BTreeMap<String, Lease>,
    count: u64,
}

fn is_same_version(stored: &Metadata, read: &Metadata) -> bool {
    stored.uid == read.uid && stored.resource_version == read.resource_version
}

impl Server {
    fn next(&mut self) -> String {
        self.count += 1;
        self.count.to_string()
    }

    pub(super) fn key(metadata: &Metadata) -> String {
        format!("{}/{}", metadata.namespace, metadata.name)
    }

    fn fresh(&mut self, metadata: &mut Metadata) {
        metadata.uid = format!("u{}", self.next());
        metadata.resource_version = self.next();
        metadata.generation = 1;
    }

    pub(super) fn create_tenant(&mut self, mut tenant: Tenant) {
        self.fresh(&mut tenant.metadata);
        self.tenants.entry(Self::key(&tenant.metadata)).or_insert(tenant);
    }

    pub(super) fn create_database(&mut self, mut database: Database) -> bool {
        self.fresh(&mut database.metadata);
        let name = database.metadata.name.clone();
        if self.databases.contains_key(&name) {
            return false;
        }
        self.databases.insert(name, database);
        true
    }

    pub(super) fn create_instance(&mut self) {
        let mut instance = instance();
        self.fresh(&mut instance.metadata);
        self.instances.entry(instance.metadata.name.clone()).or_insert(instance);
    }

    /// Edits a Tenant and bumps its resourceVersion. A terminating Tenant disappears with its last finalizer.
    pub(super) fn edit_tenant(&mut self, key: &str, edit: impl FnOnce(&mut Tenant)) {
        let version = self.next();
        if let Some(tenant) = self.tenants.get_mut(key) {
            edit(tenant);
            tenant.metadata.resource_version = version;
        }
        self.tenants.retain(|_, tenant| is_kept(&tenant.metadata));
    }

    /// Edits a Database and bumps its resourceVersion. A terminating Database disappears with its last finalizer.
    pub(super) fn edit_database(&mut self, name: &str, edit: impl FnOnce(&mut Database)) {
        let version = self.next();
        if let Some(database) = self.databases.get_mut(name) {
            edit(database);
            database.metadata.resource_version = version;
        }
        self.databases.retain(|_, database| is_kept(&database.metadata));
    }

    pub(super) fn edit_instance(&mut self, name: &str, edit: impl FnOnce(&mut Instance)) {
        let version = self.next();
        if let Some(instance) = self.instances.get_mut(name) {
            edit(instance);
            instance.metadata.resource_version = version;
        }
        self.instances.retain(|_, instance| is_kept(&instance.metadata));
    }

    /// Deletes the Leases whose owner is gone.
    pub(super) fn collect_garbage(&mut self) {
        let lives = |uid: &str| self.databases.values().any(|database| database.metadata.uid == uid);
        let dead: Vec<String> = self
            .leases
            .iter()
            .filter(|(_, lease)| !lives(&lease.holder))
            .map(|(name, _)| name.clone())
            .collect();
        for name in dead {
            self.leases.remove(&name);
        }
    }

    /// A graph of all objects.
    pub(super) fn graph(&self) -> Graph {
        let mut graph = Graph::default();
        for object in self.objects() {
            graph.put(object);
        }
        graph
    }

    fn objects(&self) -> impl Iterator<Item = Object> {
        let tenants = self.tenants.values().cloned().map(|tenant| Object::Tenant(tenant.into()));
        let databases = self.databases.values().cloned().map(|database| Object::Database(database.into()));
        let instances = self.instances.values().cloned().map(|instance| Object::Instance(instance.into()));
        let leases = self.leases.values().cloned().map(|lease| Object::Lease(lease.into()));
        tenants.chain(databases).chain(instances).chain(leases)
    }

    pub(super) fn get(&self, key: &ObjectKey) -> Option<Object> {
        self.objects().find(|object| object.metadata().key() == *key)
    }

    /// Serves a read, and stores the response in `graph`.
    pub(super) fn answer(&self, read: &Read, graph: &mut Graph) {
        match read {
            Read::Object(key) => {
                let known = graph.get(key).map(|known| known.metadata().uid.clone());
                if let Some(object) = self.get(key) {
                    graph.put(object);
                } else if let Some(uid) = known {
                    graph.remove(key, &uid);
                }
            }
            Read::List(kind, field, value) => {
                for object in self
                    .objects()
                    .filter(|object| object.metadata().key().0 == *kind && has(object, field, value))
                {
                    graph.put(object);
                }
            }
            Read::Namespace(_) => {}
        }
    }

    /// Checks the preconditions of a write.
    pub(super) fn admit(&self, operation: &Operation) -> Result<(), Outcome> {
        match operation {
            Operation::Update { object, finalizers, .. } => {
                let stored = self.metadata(object)?;
                let adds = finalizers.iter().any(|new| !stored.has_finalizer(new));
                if stored.is_deleting && adds { Err(Outcome::Changed) } else { Ok(()) }
            }
            Operation::ReplaceStatus { object, .. }
            | Operation::HandBack { object, .. }
            | Operation::Delete { object } => self.metadata(object).map(drop),
            Operation::Create { resource: Resource::Database, body } => check_absent(&self.databases, body),
            Operation::Create { body, .. } => check_absent(&self.leases, body),
        }
    }

    /// Applies a write whose preconditions hold.
    pub(super) fn apply(&mut self, operation: &Operation) {
        match operation {
            Operation::Update { object, finalizers, tenant_ref: None } => {
                self.change(object, |metadata| metadata.finalizers.clone_from(finalizers));
            }
            Operation::Update { object, tenant_ref: Some(tenant_ref), finalizers } => {
                self.edit_database(&object.name, |database| {
                    assert_eq!(database.tenant_ref, None, "spec.tenantRef changes from absent to full only");
                    database.tenant_ref = Some(tenant_ref.clone());
                    database.metadata.finalizers.clone_from(finalizers);
                    database.metadata.generation += 1;
                });
            }
            Operation::HandBack { object, tenant_ref, keeps_annotation } => {
                self.edit_database(&object.name, |database| {
                    if database.tenant_ref != *tenant_ref {
                        assert!(
                            database.tenant_ref.is_none() || tenant_ref.is_none(),
                            "spec.tenantRef is replaced"
                        );
                        database.tenant_ref.clone_from(tenant_ref);
                        database.metadata.generation += 1;
                    }
                    database.wants_hand_back = *keeps_annotation;
                });
            }
            Operation::Create { resource: Resource::Database, body } => {
                let mut whole = body.clone();
                whole["metadata"]["uid"] = json!("new");
                whole["metadata"]["resourceVersion"] = json!("new");
                self.create_database(Database::of_object(&whole));
            }
            Operation::ReplaceStatus { object, status } => match status {
                Status::Tenant(status) => {
                    self.edit_tenant(&Self::key(object), |tenant| tenant.status = status.as_ref().clone());
                }
                Status::Database(status) => {
                    self.edit_database(&object.name, |database| database.status = status.as_ref().clone());
                }
                Status::Instance(status) => {
                    self.edit_instance(&object.name, |instance| instance.status = status.as_ref().clone());
                }
            },
            Operation::Delete { object } if object.resource == Resource::Lease => {
                self.leases.remove(&object.name);
            }
            Operation::Delete { object } => {
                self.edit_database(&object.name, |database| delete(&mut database.metadata));
            }
            Operation::Create { body, .. } => {
                let mut whole = body.clone();
                assert_eq!(whole["metadata"]["ownerReferences"][0]["uid"], whole["spec"]["holderIdentity"]);
                whole["metadata"]["uid"] = self.next().into();
                whole["metadata"]["resourceVersion"] = self.next().into();
                let lease = Lease::of_object(&whole).unwrap();
                self.leases.insert(lease.metadata.name.clone(), lease);
            }
        }
    }

    /// The stored object's metadata. Fails with a conflict unless its UID and resourceVersion match `object`.
    fn metadata(&self, object: &Metadata) -> Result<&Metadata, Outcome> {
        let stored = match object.resource {
            Resource::Tenant => self.tenants.get(&Self::key(object)).map(|found| &found.metadata),
            Resource::Database => self.databases.get(&object.name).map(|found| &found.metadata),
            Resource::Instance => self.instances.get(&object.name).map(|found| &found.metadata),
            Resource::Lease => self.leases.get(&object.name).map(|found| &found.metadata),
        };
        stored.filter(|stored| is_same_version(stored, object)).ok_or(Outcome::Changed)
    }

    fn change(&mut self, object: &Metadata, change: impl FnOnce(&mut Metadata)) {
        match object.resource {
            Resource::Tenant => {
                self.edit_tenant(&Self::key(object), |tenant| change(&mut tenant.metadata));
            }
            Resource::Database => {
                self.edit_database(&object.name, |database| change(&mut database.metadata));
            }
            Resource::Instance => {
                self.edit_instance(&object.name, |instance| change(&mut instance.metadata));
            }
            Resource::Lease => {}
        }
    }
}

/// Whether the object matches this field selector.
fn has(object: &Object, field: &str, value: &str) -> bool {
    let found = match (object, field) {
        (Object::Database(database), "spec.tenantRef.uid") => {
            database.tenant_ref.as_ref().map(|bound| &bound.uid)
        }
        (Object::Database(database), "spec.instanceRef.name") => Some(&database.instance),
        (Object::Tenant(tenant), "status.databaseRef.uid") => {
            tenant.status.database_ref.as_ref().map(|record| &record.uid)
        }
        (Object::Tenant(tenant), "spec.databaseRef.name") => match &tenant.target {
            Target::Existing { name } => Some(name),
            _ => None,
        },
        (Object::Tenant(tenant), "spec.provision.instanceRef.name") => match &tenant.target {
            Target::Provision { instance, .. } => Some(instance),
            _ => None,
        },
        _ => panic!("nothing can be selected by {field}"),
    };
    found.is_some_and(|found| found == value)
}

fn check_absent<T>(objects: &BTreeMap<String, T>, body: &Value) -> Result<(), Outcome> {
    let exists =
        body.pointer("/metadata/name").and_then(Value::as_str).is_some_and(|name| objects.contains_key(name));
    if exists { Err(Outcome::Changed) } else { Ok(()) }
}

/// Marks an object as terminating, as a DELETE request does.
pub(super) fn delete(metadata: &mut Metadata) {
    if !metadata.is_deleting {
        metadata.is_deleting = true;
        metadata.generation += 1;
    }
}

fn is_kept(metadata: &Metadata) -> bool {
    !metadata.is_deleting || !metadata.finalizers.is_empty()
}
