//! Decides whether to warn that a deletion will drop the data, from both sides of the binding.
//!
//! While the controller is down, a Tenant's status shows neither a new policy of its Database nor the annotation `abandon`, and
//! a Database's status does not show that its Tenant is being deleted.

use serde_json::Value;

use super::advice::{self, Problem};
use super::alarm::Alarm;
use super::related::Related;
use crate::api::conditions::{Condition, DatabaseCondition};
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::stored_phrases::DROP_PENDING;
use crate::api::{Kind, raw};
use crate::cli::json::conditions;
use crate::cli::view::{DatabaseView, TenantView};
use crate::objects::Effect;
use crate::rules::reported;

const UNCONFIRMED_POLICY: &str = "the Database cannot be read, so the reclaim policy may be outdated; if it has become \
    Delete, this deletion drops the data. If you need the data, ask the platform team to check the policy before the \
    controller continues the deletion";

pub(super) enum DropWarning {
    /// The message of Ready has the warning.
    Reported,
    /// It has, but the Database shows that the data is kept.
    Outdated,
    /// The controller has not seen the deletion yet.
    Unreported(Alarm, Problem),
}

/// `is_current` says whether Ready is about the object's present generation.
pub(super) fn of(kind: Kind, object: &Value, is_current: bool, related: &Related) -> Option<DropWarning> {
    let is_reported = reported::qualifier(&conditions(object)) == Some(DatabaseCondition::DropPending);
    let is_unseen = !is_current && advice::waiting_deletion(object).is_some();
    match kind {
        Kind::PostgreSQLTenant => of_tenant(object, is_reported, is_unseen, related),
        Kind::PostgreSQLDatabase if is_reported => Some(DropWarning::Reported),
        Kind::PostgreSQLDatabase if may_drop(object) && is_unseen => {
            Some(unreported(Alarm::Drop, DROP_PENDING))
        }
        Kind::PostgreSQLDatabase if may_drop(object) => of_deleted_tenant(&DatabaseView::of(object), related),
        _ => None,
    }
}

fn of_tenant(tenant: &Value, is_reported: bool, is_unseen: bool, related: &Related) -> Option<DropWarning> {
    let database = related.database_of(&TenantView::of(tenant));
    // Once the drop has begun, the annotation `abandon` may come too late.
    let has_started =
        |it| Condition::find(&conditions(it), DatabaseCondition::DropStarted.as_str()).is_some();
    let drops = database
        .as_ref()
        .ok()
        .and_then(Option::as_ref)
        .map(|it| may_drop(it.object) || has_started(it.object));

    if is_reported {
        Some(if drops == Some(false) { DropWarning::Outdated } else { DropWarning::Reported })
    } else if is_unseen && drops.unwrap_or_else(|| has_copy_of_delete(tenant)) {
        Some(unreported(Alarm::Drop, DROP_PENDING))
    } else {
        (is_unseen && database.is_err()).then(|| unreported(Alarm::PossibleDrop, UNCONFIRMED_POLICY))
    }
}

/// The Tenant's finalizers do not matter: the controller also drops the data if only a foreign one holds the Tenant.
fn of_deleted_tenant(database: &DatabaseView<'_>, related: &Related) -> Option<DropWarning> {
    let tenant = related.tenant_of(database).ok()?.filter(|tenant| tenant.metadata.is_deleting)?;
    // If the binding is unfinished or in doubt, the controller may keep the data.
    let (alarm, verdict) = if database.is_bound_to(&tenant) {
        (Alarm::Drop, DROP_PENDING)
    } else {
        (Alarm::PossibleDrop, "The data may be dropped.")
    };
    Some(unreported(alarm, &format!("{verdict} Its Tenant is being deleted.")))
}

fn unreported(alarm: Alarm, warning: &str) -> DropWarning {
    DropWarning::Unreported(alarm, advice::pending(warning.to_owned()))
}

/// Whether a deletion may drop the data. An unreadable Database counts, because a controller of another version may read it.
fn may_drop(database: &Value) -> bool {
    matches!(Effect::of_object(database), None | Some(Effect::Drops))
}

/// Whether the Tenant's copy of its Database's policy is Delete, or cannot be read.
fn has_copy_of_delete(tenant: &Value) -> bool {
    let Some(status) = raw::field(Some(tenant), "status") else { return false };
    let policy = raw::field(Some(status), "reclaimPolicy");
    !status.is_object() || policy.is_some_and(|policy| policy != ReclaimPolicy::Retain.as_str())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::api::names;

    #[test]
    fn a_malformed_object_warns_of_a_drop_once_it_is_deleted() {
        for (kind, finalizer) in [
            (Kind::PostgreSQLDatabase, names::DATABASE_FINALIZER),
            (Kind::PostgreSQLTenant, names::TENANT_FINALIZER),
        ] {
            for status in [json!(3), json!({"reclaimPolicy": 3, "release": 3})] {
                let warning = |object: &Value| of(kind, object, false, &Related::default());
                let mut object =
                    json!({"metadata": {"finalizers": [finalizer]}, "spec": {}, "status": status});
                assert!(warning(&object).is_none(), "{object}");

                object["metadata"]["deletionTimestamp"] = json!("then");

                assert!(
                    matches!(warning(&object), Some(DropWarning::Unreported(Alarm::Drop, _))),
                    "{object}"
                );
            }
        }
    }
}
