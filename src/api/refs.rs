//! References from one object to another, as they appear in `spec` and `status`.
//!
//! Names can be reused, so only a reference with a UID is unambiguous over time.

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::cel;

/// A reference to a PostgreSQLInstance.
#[derive(Clone, Debug, Default, Deserialize, Eq, KubeSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct InstanceRef {
    /// Name of the PostgreSQLInstance. Required; a DNS subdomain of at most 253 characters. You can name an Instance that
    /// does not exist yet: you get a warning, and Ready is False with reason InstanceNotFound until the Instance is created.
    #[schemars(length(min = 1, max = 253))]
    #[x_kube(validation = cel::dns_subdomain("PostgreSQLInstance"))]
    pub name: String,
}

/// The PostgreSQLDatabase that a tenant asks for.
#[derive(Clone, Debug, Default, Deserialize, Eq, KubeSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DatabaseRef {
    /// Name of the PostgreSQLDatabase. Required; a DNS subdomain of at most 253 characters. If that Database is bound to
    /// another Tenant, Ready is False with reason Conflict. If it cannot be bound for another reason, Ready is False with
    /// reason NotAvailable.
    #[schemars(length(min = 1, max = 253))]
    #[x_kube(validation = cel::dns_subdomain("PostgreSQLDatabase"))]
    pub name: String,
}

/// A reference to a PostgreSQLTenant by namespace, name and UID.
#[derive(Clone, Debug, Default, Deserialize, Eq, KubeSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TenantRef {
    /// Namespace of the PostgreSQLTenant. Required; a DNS label of at most 63 characters.
    #[schemars(length(min = 1, max = 63))]
    #[x_kube(validation = cel::namespace_name())]
    pub namespace: String,
    /// Name of the PostgreSQLTenant. Required; a DNS subdomain of at most 253 characters.
    #[schemars(length(min = 1, max = 253))]
    #[x_kube(validation = cel::dns_subdomain("PostgreSQLTenant"))]
    pub name: String,
    /// UID of the PostgreSQLTenant. Required; at most 128 characters. The UID keeps a new Tenant of the same name from
    /// inheriting the database.
    #[schemars(length(min = 1, max = 128))]
    pub uid: String,
}

/// A reference to a PostgreSQLTenant, as written in `status`. Every field is optional.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TenantIdentity {
    /// Namespace of the PostgreSQLTenant.
    #[schemars(length(max = 63))]
    pub namespace: String,
    /// Name of the PostgreSQLTenant.
    #[schemars(length(max = 253))]
    pub name: String,
    /// UID of the PostgreSQLTenant.
    #[schemars(length(max = 128))]
    pub uid: String,
}

/// A reference to a PostgreSQLDatabase, as written in `status`. Every field is optional.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DatabaseIdentity {
    /// Name of the PostgreSQLDatabase.
    #[schemars(length(max = 253))]
    pub name: String,
    /// UID of the PostgreSQLDatabase.
    #[schemars(length(max = 128))]
    pub uid: String,
}

impl From<&TenantRef> for TenantIdentity {
    fn from(reference: &TenantRef) -> Self {
        Self {
            namespace: reference.namespace.clone(),
            name: reference.name.clone(),
            uid: reference.uid.clone(),
        }
    }
}

impl From<&TenantIdentity> for TenantRef {
    fn from(record: &TenantIdentity) -> Self {
        Self { namespace: record.namespace.clone(), name: record.name.clone(), uid: record.uid.clone() }
    }
}
