//! The records in a Database's status: the start of provisioning, the identity on the server, and a release.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::api::refs::TenantIdentity;

/// Records that provisioning has started.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Attempt {
    /// When provisioning started.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub started_at: Option<String>,
}

/// The numbers that identify a database and its role on a server. Unlike the names, they change if the database or role is
/// recreated.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ServerIdentity {
    /// The system identifier of the server; empty if the server does not report it.
    #[schemars(length(max = 64))]
    pub system_identifier: String,
    /// The OID of the database.
    #[serde(rename = "databaseOID")]
    #[schemars(range(min = 0))]
    pub database_oid: i64,
    /// The OID of the login role.
    #[serde(rename = "roleOID")]
    #[schemars(range(min = 0))]
    pub role_oid: i64,
}

/// Records the release of a database from its Tenant: which Tenant it was, and which reclaim policy applied.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Release {
    /// The reclaim policy that Covenant applies now that the Tenant is deleted. Normally this is the value that
    /// `spec.reclaimPolicy` had when the release began. Later changes to the spec have no effect on it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63))]
    pub policy: Option<String>,
    /// The Tenant that the database was bound to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tenant_ref: Option<TenantIdentity>,
    /// When the release began.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub released_at: Option<String>,
    /// Whether binding had finished when the Tenant was deleted. Binding is finished when the Tenant and the Database refer
    /// to each other. Absent if unknown. If false, Covenant deletes the Database, provided that it was created for this
    /// Tenant and provisioning never started.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub completed: Option<bool>,
}

impl Release {
    pub(crate) fn tenant_uid(&self) -> Option<&str> {
        Some(&self.tenant_ref.as_ref()?.uid)
    }
}
