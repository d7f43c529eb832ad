//! The parsed Tenants, Databases and Instances that the planners work with. Their specs may be invalid.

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

/// The kinds of object that the database controller watches and writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Resource {
    /// PostgreSQLInstance.
    Instance,
    /// PostgreSQLDatabase.
    Database,
    /// PostgreSQLTenant.
    Tenant,
    /// A Lease in the controller's namespace that reserves a database or role name.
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

    /// The key of the object of this kind named `name`. Not for Tenants, whose keys need a namespace.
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

/// The part of an object's metadata that the planners need. Writes use its UID and resourceVersion as preconditions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metadata {
    /// The object's kind.
    pub resource: Resource,
    /// The namespace of a Tenant. Empty for all other kinds.
    pub namespace: String,
    /// The name. A recreated object has the same name, so compare UIDs to identify one.
    pub name: String,
    /// `metadata.uid`.
    pub uid: String,
    /// The resourceVersion, which writes use as a precondition.
    pub resource_version: String,
    /// `metadata.generation`. The API server also increments it when deletion begins.
    pub generation: i64,
    /// Whether the object has a deletionTimestamp.
    pub is_deleting: bool,
    /// All finalizers, including those of other controllers, in their stored order.
    pub finalizers: Vec<String>,
}

impl Metadata {
    /// Whether the object has this finalizer.
    pub fn has_finalizer(&self, finalizer: &str) -> bool {
        self.finalizers.iter().any(|present| present == finalizer)
    }

    /// The object's kind, namespace and name.
    pub fn key(&self) -> ObjectKey {
        (self.resource, ObjectName::new(&self.namespace, &self.name))
    }

    /// Whether `self` was written after `other`. Compares resourceVersions as numbers, assuming that they grow with every
    /// write to the cluster. So this works even if the object was deleted and recreated in between.
    pub(super) fn is_newer_than(&self, other: &Self) -> bool {
        match (self.resource_version.parse::<u64>(), other.resource_version.parse::<u64>()) {
            (Ok(version), Ok(other)) => version > other,
            _ => self.resource_version != other.resource_version,
        }
    }
}

/// The database that a Tenant's spec asks for, with defaults applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// A new database (`spec.provision`).
    Provision {
        /// The name of the Instance to create the database on.
        instance: String,
        /// The database's name on the server.
        database: String,
        /// The role's name on the server.
        login_role: String,
    },
    /// An existing Database (`spec.databaseRef`).
    Existing {
        /// The name of the Database object.
        name: String,
    },
    /// The spec asks for neither a valid new database nor an existing one. [`Tenant::fault`] has the error.
    Invalid,
}

/// A parsed PostgreSQLTenant: a team's request for a database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tenant {
    /// The Tenant's metadata.
    pub metadata: Metadata,
    /// The new or existing database that the Tenant asks for.
    pub target: Target,
    /// The PostgreSQL extensions that the Tenant asks for.
    pub extensions: Vec<String>,
    /// `spec.secretName`.
    pub secret_name: Option<String>,
    /// `spec.provision.locale` and `spec.provision.encoding`.
    pub locale: Locale,
    /// `spec.delivery`.
    pub delivery: DeliverySpec,
    /// `spec.rotation`.
    pub rotation: Option<RotationPolicy>,
    /// The current `rotate` and `revoke` requests, from annotations or `status.pendingRequests`.
    pub requests: Requests,
    /// Pending `rotate` and `revoke` requests that are not in the status yet. The cache remembers them across updates of the
    /// Tenant, so that a request is not lost if someone reverts its annotation.
    pub unrecorded: Requests,
    /// The spec's validation errors, joined into one message.
    pub fault: Option<String>,
    /// The stored status; empty if it cannot be parsed.
    pub status: PostgreSQLTenantStatus,
}

/// A parsed PostgreSQLDatabase: one database and its login role on a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Database {
    /// The Database's metadata.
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
    /// `spec.tenantRef`. A missing namespace, name or UID is read as an empty string.
    pub tenant_ref: Option<TenantRef>,
    /// The spec's validation errors, joined into one message.
    pub fault: Option<String>,
    /// The value of the `confirmed-instance-uid` annotation, with which an administrator accepts a recreated Instance.
    pub confirmed_instance: Option<String>,
    /// The current `rotate` and `revoke` requests, from annotations or `status.pendingRequests`.
    pub requests: Requests,
    /// Pending `rotate` and `revoke` requests that are not in the status yet. The cache remembers them across updates of the
    /// Database, so that a request is not lost if someone reverts its annotation.
    pub unrecorded: Requests,
    /// The value of the `former-uid` annotation: the UID that this Database had before it was restored from a backup.
    pub former_uid: Option<String>,
    /// The value of the `credential-uid` annotation. After a restore from backup, it is the UID that this Database had then.
    pub credential_uid: Option<String>,
    /// Whether the `abandon` annotation is set, which lets a deletion finish without dropping the database.
    pub is_abandoned: bool,
    /// Whether the `hand-back` annotation is set, which gives a retained database to a recreated Tenant of the same name.
    pub wants_hand_back: bool,
    /// The value of the `confirm-database` annotation: the new OID of an imported database that was recreated on the server.
    pub confirmed_database: Option<String>,
    /// The stored status; empty if it cannot be parsed.
    pub status: PostgreSQLDatabaseStatus,
}

/// A parsed PostgreSQLInstance: one PostgreSQL server. Tenants can be bound to its Databases before it is Ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Instance {
    /// The Instance's metadata.
    pub metadata: Metadata,
    /// The spec's validation errors, joined into one message.
    pub fault: Option<String>,
    /// The validation warning about an insecure connection to the server, if any.
    pub note: Option<String>,
    /// The Instance's spec, or the default value if it cannot be parsed.
    pub spec: PostgreSQLInstanceSpec,
    /// The database that Covenant's admin connection uses. No Tenant or Database may use this name.
    pub own_database: String,
    /// The value of the `confirmed-system-identifier` annotation, with which an administrator accepts a different server.
    pub confirmed_server: Option<String>,
    /// The stored status; empty if it cannot be parsed.
    pub status: PostgreSQLInstanceStatus,
}

impl Tenant {
    /// The name of the Database that the Tenant asks for: `spec.databaseRef.name`, or `tenant-<UID>` for a new one.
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

    /// Whether the Tenant is waiting for a new Database on this Instance. A Lost Tenant never gets one, so it is not
    /// waiting.
    pub(super) fn waits_for(&self, instance: &str) -> bool {
        self.instance() == Some(instance)
            && !self.metadata.is_deleting
            && self.recorded_database().is_none()
            && self.phase() != Some(TenantPhase::Lost)
    }

    /// Whether [`Self::named_database`] would return `database`.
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

    /// Whether the Tenant may have been bound to a Database, even if `status.databaseRef` was cleared. That is the case if
    /// it has Covenant's finalizer and its phase is neither Pending nor Binding.
    pub fn may_be_bound(&self) -> bool {
        self.metadata.has_finalizer(names::TENANT_FINALIZER)
            && !matches!(self.phase(), Some(TenantPhase::Pending | TenantPhase::Binding))
    }

    /// Whether the phase shows that the Tenant was bound to a Database, but `status.databaseRef` was cleared.
    pub fn has_lost_its_record(&self) -> bool {
        self.may_be_bound() && self.is_frozen() && self.recorded_database().is_none()
    }

    /// A reference to this Tenant: its namespace, name and UID.
    pub fn identity(&self) -> TenantRef {
        TenantRef {
            namespace: self.metadata.namespace.clone(),
            name: self.metadata.name.clone(),
            uid: self.metadata.uid.clone(),
        }
    }
}

impl Database {
    /// Whether the database was imported instead of created by Covenant.
    pub fn is_import(&self) -> bool {
        self.source == Source::Import.as_str()
    }

    /// The namespace in `spec.tenantRef`, or an empty string if the Database is not bound.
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

    /// The namespace and name of the Database's Tenant, from `spec.tenantRef`, else `status.release`, else
    /// `status.tenantRef`.
    pub(super) fn named_tenant(&self) -> Option<(&str, &str)> {
        if let Some(bound) = &self.tenant_ref {
            return Some((&bound.namespace, &bound.name));
        }
        let released = self.status.release.as_ref().and_then(|release| release.tenant_ref.as_ref());
        let record = released.or(self.status.tenant_ref.as_ref())?;
        Some((&record.namespace, &record.name))
    }

    /// Whether this Database belongs on `instance`, judging by the Instance's UID. The UID must match `status.instanceUID`,
    /// if that is set. An administrator can also accept a different UID with an annotation.
    pub fn is_on(&self, instance: &Instance) -> bool {
        let uid = Some(instance.metadata.uid.as_str());
        let recorded = self.status.instance_uid.as_deref().filter(|uid| !uid.is_empty());
        recorded.is_none() || recorded == uid || self.confirmed_instance.as_deref() == uid
    }

    /// Whether the Database could next be given to a Tenant or lose its finalizer.
    ///
    /// Both steps are unsafe if a Tenant still refers to the Database, and a stale cache could miss that Tenant. So the
    /// caller must first list such Tenants from the API server.
    pub(super) const fn may_change_hands(&self) -> bool {
        self.tenant_ref.is_none() || self.metadata.is_deleting
    }

    /// Whether the Database has no `spec.tenantRef`, but is not reported as Available yet.
    pub fn becomes_free(&self) -> bool {
        self.tenant_ref.is_none() && !self.is_currently(DatabasePhase::Available)
    }

    /// Whether the Database's database name and role name stay reserved even without their Leases. True if `spec.tenantRef`
    /// or `status.instanceUID` is set, because the names may then be in use on the server.
    pub const fn keeps_its_names(&self) -> bool {
        self.tenant_ref.is_some() || self.status.instance_uid.is_some()
    }

    /// Whether Covenant created this Database for a Tenant with `spec.provision`. That Tenant need not be the current one.
    pub(super) fn is_dynamic(&self) -> bool {
        self.metadata.name.starts_with(names::TENANT_DATABASE_PREFIX)
    }

    /// Whether a `hand-back` annotation was accepted and the database has not been verified on its server since.
    pub fn is_being_handed_back(&self) -> bool {
        self.status.hand_back_pending == Some(true)
    }

    /// Whether an administrator could give this Database to `tenant` with the `hand-back` annotation.
    ///
    /// `tenant` must be a recreation of the Tenant in `spec.tenantRef`: same namespace and name, but a new UID. Its spec
    /// must also ask for this database.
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

    /// The UID of the Database's previous Tenant, if that Tenant had the same namespace and name as the current one.
    pub fn former_tenant_uid(&self) -> Option<&str> {
        let (current, former) =
            (self.tenant_ref.as_ref()?, self.status.last_release.as_ref()?.tenant_ref.as_ref()?);
        (former.namespace == current.namespace && former.name == current.name).then_some(&former.uid)
    }

    /// Whether Covenant created this Database for the Tenant with this UID, judging by its name.
    pub fn is_made_for(&self, tenant_uid: &str) -> bool {
        self.metadata.name.strip_prefix(names::TENANT_DATABASE_PREFIX) == Some(tenant_uid)
    }
}

/// The name of the Database that is created for a Tenant.
pub(super) fn tenant_database(tenant_uid: &str) -> String {
    format!("{}{tenant_uid}", names::TENANT_DATABASE_PREFIX)
}
