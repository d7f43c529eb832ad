//! Says which database a Database or Tenant stands for, and whose it is.

use serde_json::Value;

use crate::api::{Kind, raw};
use crate::cluster::events;

/// Where a Database records its Tenant, the present one first.
const TENANT_RECORDS: [&str; 4] =
    ["/spec/tenantRef", "/status/tenantRef", "/status/release/tenantRef", "/status/lastRelease/tenantRef"];
/// The longest name of a Kubernetes object.
const MAX_NAME_BYTES: usize = 253;

/// The names behind a Database or Tenant. An unknown one is empty.
#[derive(Debug)]
pub(super) struct Subject {
    /// The database's name on the server.
    database: String,
    instance: String,
    tenant_namespace: String,
    tenant: String,
    tenant_uid: String,
    /// Whether the Tenant is the one in a Database's `spec.tenantRef`, and not only a former one.
    is_tenant_in_spec: bool,
}

impl Subject {
    pub(super) fn of(kind: Kind, object: &Value) -> Option<Self> {
        let (database, instance, tenant) = match kind {
            Kind::PostgreSQLDatabase => (
                "/spec/database",
                "/spec/instanceRef/name",
                TENANT_RECORDS.into_iter().find_map(|pointer| object.pointer(pointer)),
            ),
            Kind::PostgreSQLTenant => {
                ("/status/database", "/spec/provision/instanceRef/name", object.get("metadata"))
            }
            Kind::PostgreSQLInstance | Kind::SecretContract => return None,
        };
        Some(Self {
            database: name(object.pointer(database)),
            instance: name(object.pointer(instance)),
            tenant_namespace: name(raw::field(tenant, "namespace")),
            tenant: name(raw::field(tenant, "name")),
            tenant_uid: name(raw::field(tenant, "uid")),
            is_tenant_in_spec: object.pointer("/spec/tenantRef").is_some(),
        })
    }

    /// The Tenant as the object of an Event, unless the Database has been re-opened and is no longer that team's.
    pub(super) fn last_tenant(&self) -> Option<Value> {
        if !self.is_tenant_in_spec {
            return None;
        }
        Some(events::reference(
            Kind::PostgreSQLTenant,
            &self.tenant_namespace,
            &self.tenant,
            &self.tenant_uid,
        ))
    }

    pub(super) fn labels(&self) -> [(&'static str, String); 5] {
        [
            ("database", self.database.clone()),
            // Prometheus uses `instance` for the address of the scraped Pod.
            ("instance_name", self.instance.clone()),
            ("tenant_namespace", self.tenant_namespace.clone()),
            ("tenant", self.tenant.clone()),
            // The alerts pair a Database with its Tenant by this, because a new Tenant can have the name of a former one.
            ("tenant_uid", self.tenant_uid.clone()),
        ]
    }
}

/// A status can hold any text, so only a name becomes a label.
fn name(value: Option<&Value>) -> String {
    let text = value.and_then(Value::as_str).unwrap_or_default();
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    if text.len() <= MAX_NAME_BYTES && text.bytes().all(is_allowed) { text.to_owned() } else { String::new() }
}
