//! `PostgreSQLTenant`: a team's claim for a database, delivered as a Secret in its namespace.

pub mod delivery;
pub mod effective;
pub(crate) mod requests;
pub mod rotation;

use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use effective::EffectiveTenant;

use self::delivery::DeliverySpec;
use self::rotation::{LoginStatus, Requests, RotationSpec};
use super::cel;
use super::cel::tenant as rules;
use super::conditions::Condition;
use super::postgresql_database::ENCODINGS;
use super::refs::{DatabaseIdentity, DatabaseRef, InstanceRef};

/// Most entries in `spec.extensions`.
const EXTENSIONS: usize = 64;

/// Which database the team asks for and how it is delivered.
#[derive(Clone, CustomResource, Debug, Default, Deserialize, KubeSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[kube(
    group = "database.ayatori.ddupan.top",
    version = "v1alpha1",
    kind = "PostgreSQLTenant",
    plural = "postgresqltenants",
    singular = "postgresqltenant",
    shortname = "pgt",
    category = "covenant-databases",
    namespaced,
    status = "PostgreSQLTenantStatus",
    selectable = ".spec.databaseRef.name",
    selectable = ".spec.provision.instanceRef.name",
    selectable = ".status.databaseRef.uid",
    doc = "A team's claim for a PostgreSQL database, either a new one on a PostgreSQLInstance or an existing \
           PostgreSQLDatabase. Once bound, its credential is delivered as a Secret in the claim's namespace. \
           Deleting the claim releases the database; the Database's reclaim policy decides whether it is dropped.",
    validation = rules::default_database_fits(),
    validation = rules::default_login_role_fits(),
    validation = rules::delivery_name_fits(),
    validation = rules::provision_is_frozen(),
    validation = rules::database_ref_is_frozen(),
    validation = rules::secret_name_is_frozen(),
    validation = rules::installed_extensions_stay(),
    printcolumn(name = "Phase", type_ = "string", json_path = ".status.phase"),
    printcolumn(name = "Database", type_ = "string", json_path = ".status.database"),
    printcolumn(name = "Secret", type_ = "string", json_path = ".status.secretName"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type==\"Ready\")].status"),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    printcolumn(
        name = "Reason",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason",
        priority = 1
    )
)]
#[x_kube(validation = rules::not_both_sources(), validation = rules::one_source())]
pub struct PostgreSQLTenantSpec {
    /// Asks for a new database. Exactly one of provision and databaseRef must be set; immutable once binding has begun.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provision: Option<Provision>,
    /// Asks for an existing PostgreSQLDatabase that is Available; the Instance is that of the Database. Exactly one of
    /// provision and databaseRef must be set; immutable once binding has begun.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub database_ref: Option<DatabaseRef>,
    /// The extensions to install in the database, as PostgreSQL names them; at most 64, each once. Omitted: none. More
    /// may be added at any time; one that was installed cannot be removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = EXTENSIONS),
        inner(length(min = 1, max = 63)),
        extend("x-kubernetes-list-type" = "set"),
        transform = rules::extensions_are_names
    )]
    pub extensions: Vec<String>,
    /// Name of the Secret to deliver in the Tenant's namespace; a DNS subdomain of at most 253 characters, unique among the
    /// Tenants of the namespace. Omitted: `<instance>-<tenant>-postgresql`. Immutable once binding has begun.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    #[x_kube(validation = cel::dns_subdomain("Secret"))]
    pub secret_name: Option<String>,
    /// Adapts the delivered Secret to the application. Can be changed at any time; the standard keys stay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivery: Option<DeliverySpec>,
    /// Rotates the password without failed logins: two logins take turns, so the user name in the Secret changes too. `{}`
    /// is valid. Can be added, changed and removed at any time. Omitted: there is one login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rotation: Option<RotationSpec>,
}

/// A database to create for the Tenant.
#[derive(Clone, Debug, Default, Deserialize, KubeSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Provision {
    /// The Instance to create the database on. Required. Its name and the Tenant's may have 241 characters together.
    pub instance_ref: InstanceRef,
    /// Name of the database on the server; a lower-case letter, then up to 62 lower-case letters, digits and `_`; not
    /// postgres, template0 or template1. Omitted: the Tenant's name, unchanged, which must then meet these rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    #[x_kube(validation = cel::identifier(), validation = cel::database_not_reserved())]
    pub database: Option<String>,
    /// Name on the server of the role that owns the database and logs in to it; a lower-case letter, then up to 62
    /// lower-case letters, digits and `_`; not reserved by PostgreSQL. Omitted: the Tenant's name, unchanged, which must
    /// then meet these rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    #[x_kube(validation = cel::identifier(), validation = cel::role_not_reserved())]
    pub login_role: Option<String>,
    /// Locale of the database (LC_COLLATE and LC_CTYPE), such as C or en_US.UTF-8; the server must have it. With locale
    /// or encoding, the database is copied from template0 instead of template1. Omitted: the server's default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    #[x_kube(validation = cel::locale())]
    pub locale: Option<String>,
    /// Encoding of the database, such as UTF8; it must match the locale. Omitted: the server's default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = ENCODINGS))]
    pub encoding: Option<String>,
}

/// Observed state of the binding and the delivered Secret. Only Covenant writes it.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PostgreSQLTenantStatus {
    /// The generation of the Tenant that this status describes. A deletion increments metadata.generation too.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub observed_generation: Option<i64>,
    /// Current phase: Pending, Binding, Bound, Provisioning, Ready, Releasing or Lost. From Binding on, only
    /// spec.extensions, spec.delivery and spec.rotation can be changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63))]
    pub phase: Option<String>,
    /// Name of the database on the server, recorded when binding began.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63))]
    pub database: Option<String>,
    /// Name of the login role on the server, recorded when binding began.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63))]
    pub login_role: Option<String>,
    /// The PostgreSQLDatabase that the Tenant is bound to, written once that Database has recorded the Tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub database_ref: Option<DatabaseIdentity>,
    /// Name of the delivered Secret in the Tenant's namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253))]
    pub secret_name: Option<String>,
    /// The delivered Secret in the form of the Service Binding specification, so that a ServiceBinding can name the Tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub binding: Option<DeliveredSecret>,
    /// The URL of the credential in the credential store. It contains no password and no token.
    #[serde(rename = "credentialURL", skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 2048))]
    pub credential_url: Option<String>,
    /// The `status.rotation` of the PostgreSQLDatabase that the password in the delivered Secret belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 256))]
    pub rotation: Option<String>,
    /// The `status.revocation` of the PostgreSQLDatabase that the password in the delivered Secret belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 256))]
    pub revocation: Option<String>,
    /// The delivered login and its rotation. Present with `spec.rotation`, and after the Tenant has asked for a new password.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub login: Option<LoginStatus>,
    /// Requests from the Tenant's annotations whose new password is not in the Secret yet. Covenant completes them even
    /// if the annotation is changed or removed.
    #[serde(skip_serializing_if = "Requests::is_empty")]
    pub pending_requests: Requests,
    /// The extensions that were installed for the Tenant; at most 256, each once.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub installed_extensions: Vec<String>,
    /// Ready says whether the credential was verified and delivered.
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"])
    )]
    pub conditions: Vec<Condition>,
}

/// The Secret to bind a workload to.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DeliveredSecret {
    /// Name of the Secret in the Tenant's namespace.
    #[schemars(length(max = 253))]
    pub name: String,
}
