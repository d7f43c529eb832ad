//! Tenants, Databases and Instances as plain data. They may be invalid.

use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::postgresql_database::effective::{ReclaimPolicy, Source};
use crate::api::postgresql_database::{CredentialRef, PostgreSQLDatabaseStatus, Release};
use crate::api::postgresql_instance::{PostgreSQLInstanceSpec, PostgreSQLInstanceStatus};
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::delivery::DeliverySpec;
use crate::api::postgresql_tenant::rotation::{Requests, RotationPolicy};
use crate::api::refs::TenantRef;
use crate::api::{Kind, names};
use crate::controller::ObjectName;
use crate::controller::database::provision::Locale;

/// The kinds of object that the protocol reads and writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Resource {
    /// PostgreSQLInstance.
    Instance,
    /// PostgreSQLDatabase.
    Database,
    /// PostgreSQLTenant.
    Tenant,
    /// The Lease of a claim, in the controller's namespace.
    Lease,
}

impl Resource {
    /// The corresponding Covenant kind; `None` for a Lease.
    pub const fn kind(self) -> Option<Kind> {
        match self {
            Self::Instance => Some(Kind::PostgreSQLInstance),
            Self::Database => Some(Kind::PostgreSQLDatabase),
            Self::Tenant => Some(Kind::PostgreSQLTenant),
            Self::Lease => None,
        }
    }

    /// The key of an object other than a Tenant.
    pub fn key(self, name: &str) -> ObjectKey {
        (self, ObjectName::new("", name))
    }
}

/// An object's kind, namespace and name.
pub type ObjectKey = (Resource, ObjectName);

/// The key of the Tenant that a reference names.
pub fn tenant_key(tenant: &TenantRef) -> ObjectKey {
    (Resource::Tenant, ObjectName::new(&tenant.namespace, &tenant.name))
}

/// The metadata that the protocol needs. A write to the object carries its UID and resourceVersion as preconditions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metadata {
    /// The object's kind.
    pub resource: Resource,
    /// The namespace of a Tenant; else empty.
    pub namespace: String,
    /// The name. A recreated object has the same name, so compare UIDs to identify one.
    pub name: String,
    /// The UID.
    pub uid: String,
    /// The resourceVersion, which writes use as a precondition.
    pub resource_version: String,
    /// The generation of the spec; a deletion raises it.
    pub generation: i64,
    /// Whether it has a deletionTimestamp.
    pub is_deleting: bool,
    /// All finalizers, in their order.
    pub finalizers: Vec<String>,
}

impl Metadata {
    /// Whether the object has this finalizer.
    pub fn has_finalizer(&self, finalizer: &str) -> bool {
        self.finalizers.iter().any(|present| present == finalizer)
    }

    /// The object's key in the graph.
    pub fn key(&self) -> ObjectKey {
        (self.resource, ObjectName::new(&self.namespace, &self.name))
    }

    /// Whether this version was stored later than another one, which may be that of a former object of the same name.
    /// resourceVersions are numbers that grow with every write to the cluster.
    pub(super) fn is_newer_than(&self, other: &Self) -> bool {
        match (self.resource_version.parse::<u64>(), other.resource_version.parse::<u64>()) {
            (Ok(version), Ok(other)) => version > other,
            _ => self.resource_version != other.resource_version,
        }
    }
}

/// What a Tenant asks for, with every default filled in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// A new database.
    Provision {
        /// The Instance by name.
        instance: String,
        /// The database's name on the server.
        database: String,
        /// The role's name on the server.
        login_role: String,
    },
    /// An existing Database by name.
    Existing {
        /// Its name.
        name: String,
    },
    /// The spec names no valid target; [`Tenant::fault`] has the error.
    Invalid,
}

/// A Tenant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tenant {
    /// Its metadata.
    pub metadata: Metadata,
    /// What it asks for.
    pub target: Target,
    /// The extensions that it asks for.
    pub extensions: Vec<String>,
    /// `spec.secretName`.
    pub secret_name: Option<String>,
    /// `spec.provision.locale` and `spec.provision.encoding`.
    pub locale: Locale,
    /// `spec.delivery`.
    pub delivery: DeliverySpec,
    /// `spec.rotation`.
    pub rotation: Option<RotationPolicy>,
    /// The current requests for a new password, from annotations or `status.pendingRequests`.
    pub requests: Requests,
    /// The requests of earlier versions of the object that the status has not recorded yet.
    pub unrecorded: Requests,
    /// The spec's validation errors, joined into one message.
    pub fault: Option<String>,
    /// The stored status; empty if it cannot be parsed.
    pub status: PostgreSQLTenantStatus,
}

/// A Database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Database {
    /// Its metadata.
    pub metadata: Metadata,
    /// `spec.instanceRef.name`.
    pub instance: String,
    /// `spec.database`.
    pub database: String,
    /// `spec.loginRole`.
    pub login_role: String,
    /// `spec.source`.
    pub source: String,
    /// `spec.credentialRef`.
    pub credential: Option<CredentialRef>,
    /// `spec.locale` and `spec.encoding`.
    pub locale: Locale,
    /// `spec.connectionLimit`.
    pub connection_limit: Option<i32>,
    /// `spec.reclaimPolicy`; an unknown value is read as Retain.
    pub reclaim_policy: ReclaimPolicy<'static>,
    /// `spec.tenantRef`; a part that is missing is empty.
    pub tenant_ref: Option<TenantRef>,
    /// The spec's validation errors, joined into one message.
    pub fault: Option<String>,
    /// The Instance UID that an administrator has confirmed with an annotation.
    pub confirmed_instance: Option<String>,
    /// The current requests for a new password, from annotations or `status.pendingRequests`.
    pub requests: Requests,
    /// The requests of earlier versions of the object that the status has not recorded yet.
    pub unrecorded: Requests,
    /// Its UID before the cluster was restored, from an annotation.
    pub former_uid: Option<String>,
    /// Whether it has the abandon annotation, which leaves the database on its server.
    pub is_abandoned: bool,
    /// Whether it has the annotation that asks for a hand-back.
    pub wants_hand_back: bool,
    /// The OID of a recreated imported database that an administrator has confirmed with an annotation.
    pub confirmed_database: Option<String>,
    /// The stored status; empty if it cannot be parsed.
    pub status: PostgreSQLDatabaseStatus,
}

/// An Instance. Binding needs no server, so it does not wait for the Instance to be Ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Instance {
    /// Its metadata.
    pub metadata: Metadata,
    /// The spec's validation errors, joined into one message.
    pub fault: Option<String>,
    /// The warning about an insecure connection, if there is one.
    pub note: Option<String>,
    /// How to reach the server; the default if the spec cannot be parsed.
    pub spec: PostgreSQLInstanceSpec,
    /// The database that the administrator connects to. No Tenant or Database may use its name.
    pub own_database: String,
    /// The system identifier that an administrator has confirmed with an annotation.
    pub confirmed_server: Option<String>,
    /// The stored status; empty if it cannot be parsed.
    pub status: PostgreSQLInstanceStatus,
}

impl Tenant {
    /// The name of its Database: from the spec, or derived from the Tenant's UID.
    pub(super) fn named_database(&self) -> Option<String> {
        match &self.target {
            Target::Provision { .. } => Some(tenant_database(&self.metadata.uid)),
            Target::Existing { name } => Some(name.clone()),
            Target::Invalid => None,
        }
    }

    /// The Instance in `spec.provision`.
    pub(super) fn instance(&self) -> Option<&str> {
        match &self.target {
            Target::Provision { instance, .. } => Some(instance),
            Target::Existing { .. } | Target::Invalid => None,
        }
    }

    /// Whether it is waiting for a new Database on this Instance. A Lost Tenant is not: it never gets another.
    pub(super) fn waits_for(&self, instance: &str) -> bool {
        self.instance() == Some(instance)
            && !self.metadata.is_deleting
            && self.recorded_database().is_none()
            && self.phase() != Some(TenantPhase::Lost)
    }

    /// Whether `database` is its [`Self::named_database`].
    pub(super) fn names(&self, database: &str) -> bool {
        match &self.target {
            Target::Provision { .. } => {
                database.strip_prefix(names::TENANT_DATABASE_PREFIX) == Some(&self.metadata.uid)
            }
            Target::Existing { name } => name == database,
            Target::Invalid => false,
        }
    }

    /// The name in `status.databaseRef`.
    pub fn recorded_database(&self) -> Option<&str> {
        let record = self.status.database_ref.as_ref().filter(|record| !record.uid.is_empty())?;
        Some(&record.name)
    }

    /// Whether `status.databaseRef` has this Database's UID.
    pub(super) fn records(&self, database: &Database) -> bool {
        self.status.database_ref.as_ref().is_some_and(|record| record.uid == database.metadata.uid)
    }

    /// Whether the Tenant may have been bound, even if `status.databaseRef` was cleared: it has the finalizer, and its phase is
    /// neither Pending nor Binding.
    pub fn may_be_bound(&self) -> bool {
        self.metadata.has_finalizer(names::TENANT_FINALIZER)
            && !matches!(self.phase(), Some(TenantPhase::Pending | TenantPhase::Binding))
    }

    /// Whether the phase shows that the Tenant was bound, but `status.databaseRef` was cleared.
    pub fn has_lost_its_record(&self) -> bool {
        self.may_be_bound() && self.is_frozen() && self.recorded_database().is_none()
    }

    /// The Tenant's full identity.
    pub fn identity(&self) -> TenantRef {
        TenantRef {
            namespace: self.metadata.namespace.clone(),
            name: self.metadata.name.clone(),
            uid: self.metadata.uid.clone(),
        }
    }
}

impl Database {
    /// Whether its source is Import.
    pub fn is_import(&self) -> bool {
        self.source == Source::Import.as_str()
    }

    /// The namespace in `spec.tenantRef`; empty if it is not bound.
    pub fn tenant_namespace(&self) -> &str {
        self.tenant_ref.as_ref().map_or("", |tenant| &tenant.namespace)
    }

    /// Whether `spec.tenantRef` has this UID.
    pub(super) fn carries(&self, tenant_uid: &str) -> bool {
        self.tenant_ref.as_ref().is_some_and(|bound| bound.uid == tenant_uid)
    }

    /// The Tenant in `status.tenantRef`.
    pub(super) fn recorded_tenant(&self) -> Option<TenantRef> {
        self.status.tenant_ref.as_ref().filter(|record| !record.uid.is_empty()).map(TenantRef::from)
    }

    /// `status.release`, if it names the Tenant with this UID.
    pub(super) fn release_of(&self, uid: &str) -> Option<&Release> {
        let release = self.status.release.as_ref()?;
        release.tenant_ref.as_ref().filter(|tenant| tenant.uid == uid).map(|_| release)
    }

    /// Whether the status has this phase for the current generation.
    pub(super) fn is_currently(&self, phase: DatabasePhase) -> bool {
        self.phase() == Some(phase) && self.status.observed_generation == Some(self.metadata.generation)
    }

    /// Namespace and name of the Tenant to look for: the bound one, else the released one, else the recorded one.
    pub(super) fn named_tenant(&self) -> Option<(&str, &str)> {
        if let Some(bound) = &self.tenant_ref {
            return Some((&bound.namespace, &bound.name));
        }
        let released = self.status.release.as_ref().and_then(|release| release.tenant_ref.as_ref());
        let record = released.or(self.status.tenant_ref.as_ref())?;
        Some((&record.namespace, &record.name))
    }

    /// Whether this is the recorded Instance, or one that an administrator has confirmed. True if no Instance is recorded yet.
    pub fn is_on(&self, instance: &Instance) -> bool {
        let uid = Some(instance.metadata.uid.as_str());
        let recorded = self.status.instance_uid.as_deref().filter(|uid| !uid.is_empty());
        recorded.is_none() || recorded == uid || self.confirmed_instance.as_deref() == uid
    }

    /// Whether a reconcile may bind the Database or finish deleting it. That needs a live list of the Tenants that record it,
    /// because the watch may lag. A bound Database that is not being deleted gets a new Tenant only after its own is gone.
    pub(super) const fn may_change_hands(&self) -> bool {
        self.tenant_ref.is_none() || self.metadata.is_deleting
    }

    /// Whether it has no `spec.tenantRef`, but is not reported as Available yet.
    pub fn becomes_free(&self) -> bool {
        self.tenant_ref.is_none() && !self.is_currently(DatabasePhase::Available)
    }

    /// Whether it is entitled to its claims even if their Leases are missing: it is or was bound, or was verified.
    pub const fn keeps_its_names(&self) -> bool {
        self.tenant_ref.is_some() || self.status.instance_uid.is_some()
    }

    /// Whether it was created for a Tenant with `spec.provision`. After a hand-back, its name has the former Tenant's UID.
    pub(super) fn is_dynamic(&self) -> bool {
        self.metadata.name.starts_with(names::TENANT_DATABASE_PREFIX)
    }

    /// Whether a hand-back was accepted, and the database was not verified since.
    pub fn is_being_handed_back(&self) -> bool {
        self.status.hand_back_pending == Some(true)
    }

    /// Whether it is bound to a former Tenant with the same namespace and name, and matches this Tenant's spec.
    pub(super) fn is_kept_for(&self, tenant: &Tenant) -> bool {
        let Metadata { namespace, name, uid, .. } = &tenant.metadata;
        let is_former =
            |former: &TenantRef| former.namespace == *namespace && former.name == *name && former.uid != *uid;
        let is_asked_for = match &tenant.target {
            Target::Provision { instance, database, login_role } => {
                self.is_dynamic()
                    && self.source == Source::Provision.as_str()
                    && (&self.instance, &self.database, &self.login_role) == (instance, database, login_role)
                    && (tenant.locale.is_default() || tenant.locale == self.locale)
            }
            Target::Existing { name } => self.metadata.name == *name,
            Target::Invalid => false,
        };
        is_asked_for && !self.metadata.is_deleting && self.tenant_ref.as_ref().is_some_and(is_former)
    }

    /// The UID of the Tenant that had the database before, if it had the namespace and name of the current one.
    pub fn former_tenant_uid(&self) -> Option<&str> {
        let (current, former) =
            (self.tenant_ref.as_ref()?, self.status.last_release.as_ref()?.tenant_ref.as_ref()?);
        (former.namespace == current.namespace && former.name == current.name).then_some(&former.uid)
    }

    /// Whether it was created for the Tenant with this UID.
    pub fn is_made_for(&self, tenant_uid: &str) -> bool {
        self.metadata.name.strip_prefix(names::TENANT_DATABASE_PREFIX) == Some(tenant_uid)
    }
}

/// The name of the Database that is created for a Tenant.
pub(super) fn tenant_database(tenant_uid: &str) -> String {
    format!("{}{tenant_uid}", names::TENANT_DATABASE_PREFIX)
}
