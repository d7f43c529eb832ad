//! The parsed Tenants, Databases and Instances that all three programs work with. Their specs may be invalid.

mod availability;
mod database;
mod deletion;
mod grants;
mod name;
mod read;
mod requests;
mod reservation;
mod status;
mod tenant;

use std::collections::BTreeMap;

pub(crate) use self::availability::{ACCEPTS_RIGHTS, Availability, Closure, FormerAccess};
pub(crate) use self::deletion::Effect;
pub(crate) use self::grants::{INHERITED, REVOKED};
pub use self::name::ObjectName;
pub(crate) use self::read::{annotation, stored};
pub(crate) use self::reservation::Reservation;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::postgresql_database::{CredentialRef, PostgreSQLDatabaseStatus};
use crate::api::postgresql_instance::{PostgreSQLInstanceSpec, PostgreSQLInstanceStatus};
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::delivery::DeliverySpec;
use crate::api::postgresql_tenant::grants::Access;
use crate::api::postgresql_tenant::rotation::{Requests, RotationPolicy};
use crate::api::refs::TenantRef;
use crate::api::{Kind, names};

/// Identifies one version of a Tenant's Secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretVersion {
    pub(crate) uid: String,
    pub(crate) resource_version: String,
}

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
pub(crate) fn tenant_key(tenant: &TenantRef) -> ObjectKey {
    (Resource::Tenant, ObjectName::of_tenant(tenant))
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
    /// `metadata.creationTimestamp`, whose texts sort by time.
    pub(crate) created_at: String,
    /// Whether the object has a deletionTimestamp.
    pub(crate) is_deleting: bool,
    /// All finalizers, including those of other controllers, in their stored order.
    pub(crate) finalizers: Vec<String>,
}

impl Metadata {
    /// Whether the object has this finalizer.
    pub(crate) fn has_finalizer(&self, finalizer: &str) -> bool {
        self.finalizers.iter().any(|present| present == finalizer)
    }

    /// The object's kind, namespace and name.
    pub fn key(&self) -> ObjectKey {
        (self.resource, ObjectName::new(&self.namespace, &self.name))
    }

    /// Whether `self` was written after `other`. Compares resourceVersions as numbers, assuming that they grow with every
    /// write to the cluster. So this works even if the object was deleted and recreated in between.
    pub(crate) fn is_newer_than(&self, other: &Self) -> bool {
        match (self.resource_version.parse::<u64>(), other.resource_version.parse::<u64>()) {
            (Ok(version), Ok(other)) => version > other,
            _ => self.resource_version != other.resource_version,
        }
    }
}

/// The locale and encoding of a new database. `None` selects the server's default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Locale {
    /// The name of the locale.
    pub name: Option<String>,
    /// The name of the encoding.
    pub encoding: Option<String>,
}

impl Locale {
    /// Whether both the locale and the encoding are left to the server's default.
    pub(crate) const fn is_default(&self) -> bool {
        self.name.is_none() && self.encoding.is_none()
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
    pub(crate) locale: Locale,
    /// `spec.delivery`.
    pub(crate) delivery: DeliverySpec,
    /// `spec.rotation`.
    pub rotation: Option<RotationPolicy>,
    /// `spec.grants`, by guest.
    pub(crate) grants: BTreeMap<ObjectName, Access>,
    /// The current `rotate` and `revoke` requests, from annotations or `status.pendingRequests`.
    pub requests: Requests,
    /// Pending `rotate` and `revoke` requests that are not in the status yet. The cache remembers them across updates of the
    /// Tenant, so that a request is not lost if someone reverts its annotation.
    pub(crate) unrecorded: Requests,
    /// The spec's validation errors, joined into one message.
    pub spec_errors: Option<String>,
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
    pub spec_errors: Option<String>,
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
    /// Whether a drop has marked the Database, so that no Tenant may bind it.
    pub(crate) is_marked_for_drop: bool,
    /// The Tenants that may bind the Database.
    pub(crate) reservation: Reservation,
    /// The value of the `access-checked` annotation: the former holder whose access an administrator has checked.
    pub(crate) access_checked: Option<String>,
    /// The annotation `last-tenant`: the Tenant that got an import's password last.
    pub(crate) last_tenant: Option<TenantRef>,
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
    pub spec_errors: Option<String>,
    /// The validation warning about an insecure connection to the server, if any.
    pub(crate) note: Option<String>,
    /// The Instance's spec, or the default value if it cannot be parsed.
    pub spec: PostgreSQLInstanceSpec,
    /// The database that Covenant's admin connection uses. No Tenant or Database may use this name.
    pub(crate) own_database: String,
    /// The value of the `confirmed-system-identifier` annotation, with which an administrator accepts a different server.
    pub(crate) confirmed_server: Option<String>,
    /// The stored status; empty if it cannot be parsed.
    pub status: PostgreSQLInstanceStatus,
}

impl Instance {
    /// The key of the admin Secret that holds the trusted CAs.
    pub(crate) fn ca_key(&self) -> &str {
        use crate::api::postgresql_instance::effective::DEFAULT_CA_KEY;
        self.spec.admin_credential_ref.ca_key.as_deref().unwrap_or(DEFAULT_CA_KEY)
    }
}

/// The name of the Database that is created for a Tenant.
pub(crate) fn tenant_database(tenant_uid: &str) -> String {
    format!("{}{tenant_uid}", names::TENANT_DATABASE_PREFIX)
}
