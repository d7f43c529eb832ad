//! The way out for an unused Database whose database is lost. It does not become Available, so no drop can finish.

use crate::api::conditions::{Condition, DatabaseReason, READY};
use crate::cli::view::DatabaseView;
use crate::format::shell::quote;
use crate::objects::{Database, Effect};

/// The Ready condition of a Database without a Tenant, if it reports `DatabaseLost`.
pub(crate) fn loss(database: &Database) -> Option<&Condition> {
    if database.tenant_ref.is_some() || database.status.tenant_ref.is_some() {
        return None;
    }

    let ready = Condition::find(&database.status.conditions, READY)?;
    (ready.reason == DatabaseReason::DatabaseLost.as_str()).then_some(ready)
}

/// Says how to get rid of the Database, and ends with a command. That command must drop nothing, because a database
/// also counts as lost if it has been renamed or given to someone else.
pub(crate) fn way_out(database: &DatabaseView<'_>) -> String {
    let name = quote(&database.target.name);
    let step = match Effect::of_object(database.object) {
        Some(Effect::Keeps | Effect::KeepsByRelease) => {
            format!("delete the object: kubectl delete pgdb {name}")
        }
        Some(Effect::Drops) | None => format!(
            "set the policy Retain before you delete the object: kubectl patch pgdb {name} --type merge -p \
             '{{\"spec\":{{\"reclaimPolicy\":\"Retain\"}}}}'"
        ),
    };
    format!(
        "Covenant cannot drop a lost database. If it only has another name or owner now, its data is intact and may be in \
         use. To give it up, and leave its roles and any data on the server, {step}"
    )
}
