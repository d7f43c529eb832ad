//! Denies the deletion of a Database or Instance that is in use. Finalizers provide the real protection. This check gives
//! the user an error before the object is marked for deletion, which cannot be undone.

use serde_json::Value;

use super::stored;
use crate::api::Kind;
use crate::api::phases::TenantPhase;
use crate::rules::id::RuleId;
use crate::rules::text::counted;
use crate::rules::world::{Key, World};

/// The maximum number of Database names listed in an error message.
const MAX_NAMES_SHOWN: usize = 3;

/// The field selector that lists the Tenants bound to a Database.
const RECORD: &str = "status.databaseRef.uid";

/// Precedes each advice to delete something else first.
const CHECK_POLICY: &str = "Check reclaimPolicy first: Retain keeps the data, and Delete drops it";

/// The reason why a deletion is denied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The rule that denies the deletion.
    pub rule: RuleId,
    /// Says what blocks the deletion and what to do first. It never reveals a Tenant's name.
    pub message: String,
}

/// Validates deleting the stored `object`. `None` means that it is allowed.
pub fn protect(kind: Kind, object: &Value, world: &dyn World) -> Option<Refusal> {
    if stored::is_deleting(object) {
        return None;
    }
    match kind {
        Kind::PostgreSQLDatabase => database(object, world),
        Kind::PostgreSQLInstance => instance(object, world),
        Kind::PostgreSQLTenant | Kind::SecretContract => None,
    }
}

fn database(object: &Value, world: &dyn World) -> Option<Refusal> {
    let uid = stored::uid(object);
    if uid.is_empty() || stored::release(object).is_some() {
        return None;
    }
    let users: Vec<&str> = world
        .having(Kind::PostgreSQLTenant, &Key::RecordedDatabase(uid.to_owned()))
        .filter(|&tenant| !stored::is_deleting(tenant))
        .map(stored::uid)
        .collect();
    if users.is_empty() {
        return None;
    }
    // Tell the user which Tenants to delete first. Normally that is only the Tenant in `spec.tenantRef`. If other Tenants
    // also refer to this Database, show a kubectl command that lists them all.
    let is_named = users.iter().all(|user| *user == stored::tenant_uid(object));
    let whom = if is_named {
        "the PostgreSQLTenant that spec.tenantRef names".to_owned()
    } else {
        format!(
            "every PostgreSQLTenant that is bound to it (kubectl get {} -A --field-selector {RECORD}={uid})",
            Kind::PostgreSQLTenant.resource()
        )
    };
    Some(Refusal {
        rule: RuleId::DatabaseDeletion,
        message: format!(
            "PostgreSQLDatabase {:?} is bound and in use. {CHECK_POLICY}. Then delete {whom}, and this Database if it remains",
            stored::name(object)
        ),
    })
}

fn instance(object: &Value, world: &dyn World) -> Option<Refusal> {
    let name = stored::name(object);
    let on_instance = Key::Instance(name.to_owned());
    let databases: Vec<&str> =
        world.having(Kind::PostgreSQLDatabase, &on_instance).map(stored::name).collect();
    let tenants =
        world.having(Kind::PostgreSQLTenant, &on_instance).filter(|tenant| is_waiting(tenant, world)).count();
    if databases.is_empty() && tenants == 0 {
        return None;
    }
    let mut references = Vec::new();
    if !databases.is_empty() {
        let shown: Vec<String> =
            databases.iter().take(MAX_NAMES_SHOWN).map(|name| format!("{name:?}")).collect();
        let more = if databases.len() > MAX_NAMES_SHOWN { ", …" } else { "" };
        references.push(format!(
            "{} ({}{more})",
            counted(databases.len(), "PostgreSQLDatabase"),
            shown.join(", ")
        ));
    }
    if tenants > 0 {
        references.push(format!("{} without a database yet", counted(tenants, "PostgreSQLTenant")));
    }
    let message = format!(
        "PostgreSQLInstance {name:?} is still referred to by {}. {CHECK_POLICY}. Then delete them",
        references.join(" and ")
    );
    Some(Refusal { rule: RuleId::InstanceDeletion, message })
}

/// Whether a Tenant is still waiting for its Database.
fn is_waiting(tenant: &Value, world: &dyn World) -> bool {
    !stored::is_deleting(tenant)
        && stored::phase(tenant) != TenantPhase::Lost.as_str()
        && stored::recorded_uid(tenant, "databaseRef").is_empty()
        && stored::database_of(tenant, world).is_none()
}
