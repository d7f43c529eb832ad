//! The live reads that a reconcile makes before a write, and when they expire.

use super::claims::{ClaimState, Claims};
use super::graph::{Graph, Object};
use super::index::Link;
use super::objects::{Database, ObjectKey, Resource, Tenant};
use super::step::{StepName, Write};
use crate::controller::ObjectName;

/// One live read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Read {
    /// An object.
    Object(ObjectKey),
    /// All objects of a kind whose selectable field has this value.
    List(Resource, &'static str, String),
    /// Whether a namespace is being deleted.
    Namespace(String),
}

/// Tracks the live reads of one reconcile. Their responses go into the [`Graph`].
///
/// The order matters, because a later read is newer. A Tenant's reconcile reads the Tenant first, so it completes a binding only
/// on a Database that was read after it. A Database's reconcile reads the Database first, so a Tenant that it finds still existed
/// after that read.
#[derive(Debug)]
pub struct LiveReads {
    key: ObjectKey,
    done: Vec<Read>,
    /// The object's resourceVersion when the reads began, or after this reconcile's last write to it.
    version: Option<String>,
    /// Whether a write has failed, which suggests that the graph is stale.
    is_invalidated: bool,
}

impl LiveReads {
    /// Starts with no reads done.
    pub const fn new(key: ObjectKey) -> Self {
        Self { key, done: Vec::new(), version: None, is_invalidated: false }
    }

    /// The next read before a write; `None` once all are done.
    pub fn next(&mut self, graph: &Graph) -> Option<Read> {
        if self.done.is_empty() || self.version != version(graph, &self.key) {
            self.done.clear();
            return Some(Read::Object(self.key.clone()));
        }
        let mut reads = Vec::new();
        match graph.get(&self.key) {
            Some(Object::Tenant(tenant)) => self.of_tenant(graph, tenant, &mut reads),
            Some(Object::Database(database)) => self.of_database(graph, database, &mut reads),
            Some(Object::Instance(instance)) if instance.metadata.is_deleting => {
                let name = &instance.metadata.name;
                reads.push(list(Resource::Database, "spec.instanceRef.name", name));
                reads.push(list(Resource::Tenant, "spec.provision.instanceRef.name", name));
            }
            Some(Object::Instance(_) | Object::Lease(_)) | None => {}
        }
        reads.into_iter().find(|read| !self.done.contains(read))
    }

    /// Marks a read as done. Its response must already be in the graph.
    pub fn done(&mut self, read: Read, graph: &Graph) {
        if self.done.is_empty() {
            self.version = version(graph, &self.key);
        }
        self.done.push(read);
    }

    /// Call after a write, once its response is in the graph. The writes of a binding keep the earlier reads valid, because each
    /// has the version that it was planned from as a precondition. Any other write expires all reads.
    pub fn written(&mut self, write: &Write, graph: &Graph) {
        let goes_on = match (graph.get(&self.key), write.name) {
            // A Database that already carries the Tenant may have recorded a release before this write.
            (Some(Object::Tenant(tenant)), StepName::AddTenantFinalizer | StepName::BeginBinding) => {
                graph.carrying(&tenant.metadata.uid).next().is_none()
            }
            (
                Some(Object::Tenant(_)),
                StepName::CreateDatabase | StepName::BindDatabase | StepName::AddDatabaseFinalizer,
            )
            | (_, StepName::TakeClaim) => true,
            _ => false,
        };
        if goes_on {
            self.version = version(graph, &self.key);
        } else {
            self.done.clear();
        }
    }

    /// Forgets all reads, after an action that may have taken long.
    pub fn expire(&mut self) {
        self.done.clear();
    }

    /// Forgets all reads after a failed write. Claims that the graph shows as free are read too.
    pub fn invalidate(&mut self) {
        self.expire();
        self.is_invalidated = true;
    }

    fn of_tenant(&self, graph: &Graph, tenant: &Tenant, reads: &mut Vec<Read>) {
        let Tenant { metadata, .. } = tenant;
        if metadata.is_deleting {
            reads.push(list(Resource::Database, "spec.tenantRef.uid", &metadata.uid));
        }
        let mut databases: Vec<String> = tenant.named_database().into_iter().collect();
        databases.extend(tenant.recorded_database().map(str::to_owned));
        databases.extend(graph.carrying(&metadata.uid).map(|database| database.metadata.name.clone()));
        for name in databases {
            reads.push(Read::Object(Resource::Database.key(&name)));
            if let Some(database) = graph.database(&name).filter(|database| database.may_change_hands()) {
                reads.push(list(Resource::Tenant, "status.databaseRef.uid", &database.metadata.uid));
            }
        }
        if metadata.is_deleting {
            return;
        }
        self.of_claims(graph, graph.tenant_claims(tenant), reads);
        if tenant.recorded_database().is_none() {
            reads.push(Read::Namespace(metadata.namespace.clone()));
        }
    }

    fn of_database(&self, graph: &Graph, database: &Database, reads: &mut Vec<Read>) {
        let Database { metadata, .. } = database;
        let mut tenants: Vec<ObjectName> = Vec::new();
        if database.may_change_hands() {
            reads.push(list(Resource::Tenant, "status.databaseRef.uid", &metadata.uid));
        }
        tenants.extend(graph.referrers(database).map(|tenant| tenant.metadata.key().1));
        let record = database.named_tenant();
        tenants.extend(record.map(|(namespace, name)| ObjectName::new(namespace, name)));
        if database.becomes_free() {
            reads.push(list(Resource::Tenant, "spec.databaseRef.name", &metadata.name));
            let made_for = graph
                .tenants_by(Link::Database(metadata.name.clone()))
                .filter(|tenant| database.is_made_for(&tenant.metadata.uid));
            tenants.extend(made_for.map(|tenant| tenant.metadata.key().1));
        }
        reads.extend(tenants.into_iter().map(|tenant| Read::Object((Resource::Tenant, tenant))));
        // While its Tenant lives, other Databases that carry it are enqueued when it changes. A release needs a live list.
        if let Some(bound) = &database.tenant_ref {
            let lives = |tenant: &Tenant| tenant.metadata.uid == bound.uid && !tenant.metadata.is_deleting;
            if !graph.tenant_of(database).is_some_and(lives) {
                reads.push(list(Resource::Database, "spec.tenantRef.uid", &bound.uid));
                let siblings = graph.carrying(&bound.uid).map(|sibling| &sibling.metadata.name);
                reads.extend(siblings.map(|name| Read::Object(Resource::Database.key(name))));
            }
        }
        if let Some(tenant) = graph.tenant_of(database).filter(|_| database.wants_hand_back) {
            reads.push(list(Resource::Database, "spec.tenantRef.uid", &tenant.metadata.uid));
        }
        self.of_claims(graph, graph.database_claims(database), reads);
    }

    /// Reads the claims that other Databases hold, and those Databases. A free claim needs no read: creating its Lease fails if
    /// another Database was faster.
    fn of_claims(&self, graph: &Graph, claims: Option<Claims<'_>>, reads: &mut Vec<Read>) {
        for claim in claims.into_iter().flatten() {
            let foreign = graph.lease(&claim.lease).filter(|_| claim.state != ClaimState::Held);
            if self.is_invalidated || foreign.is_some() {
                reads.push(Read::Object(Resource::Lease.key(&claim.lease)));
            }
            if let Some(holder) = foreign.and_then(|lease| lease.database.as_deref()) {
                reads.push(Read::Object(Resource::Database.key(holder)));
            }
        }
    }
}

fn version(graph: &Graph, key: &ObjectKey) -> Option<String> {
    graph.get(key).map(|object| object.metadata().resource_version.clone())
}

fn list(resource: Resource, field: &'static str, value: &str) -> Read {
    Read::List(resource, field, value.to_owned())
}
