//! Tells how far a revocation has come. The old password counts as working until the status shows that the server has ended it.

use serde_json::Value;

use super::advice::{self, Problem, Remedy};
use super::alarm::Alarm;
use super::related::Related;
use crate::api::Kind;
use crate::api::conditions::{AccessReason, Condition, DatabaseCondition, PasswordChangeReason};
use crate::api::texts::MAY_STILL_WORK;
use crate::cli::json::{conditions, name_of};
use crate::cli::view::{DatabaseView, TenantView};

/// A new or restored Tenant has no password to revoke yet, and its annotation may be long done.
fn lacks_password(kind: Kind, object: &Value) -> bool {
    // An unreadable record counts, because its password may work.
    kind == Kind::PostgreSQLTenant && object.pointer("/status/binding").is_none()
}

/// The alarm for the stage that the conditions report, which may be that of an earlier request.
pub(super) fn reported(kind: Kind, object: &Value) -> Option<Alarm> {
    if lacks_password(kind, object) {
        return None;
    }

    let conditions = conditions(object);
    let pending = Condition::find_true(&conditions, DatabaseCondition::PasswordChangePending)?;
    let ended = Condition::find_ended_password(&conditions);
    match ended.and_then(|ended| AccessReason::from_word(&ended.reason)) {
        Some(AccessReason::AwaitingDelivery) => Some(Alarm::Undelivered),
        Some(AccessReason::LoginsClosed) => Some(Alarm::LoginsClosed),
        _ => {
            (pending.reason == PasswordChangeReason::RevocationPending.as_str()).then_some(Alarm::NotRevoked)
        }
    }
}

/// The warning for the object's own `revoke` request, until the server has confirmed it.
pub(super) fn warning(kind: Kind, object: &Value) -> Option<String> {
    if lacks_password(kind, object) {
        return None;
    }

    let (requested, recorded, place) = match kind {
        Kind::PostgreSQLTenant => {
            let status = TenantView::of(object).parsed.status;
            (status.requests(object).unanswered(&status.answered()), status.pending_requests, String::new())
        }
        Kind::PostgreSQLDatabase => {
            let status = DatabaseView::of(object).parsed.status;
            let place = format!(" on {kind} {}", name_of(object));
            (status.requests(object).unanswered(&status.answered()), status.pending_requests, place)
        }
        Kind::SecretContract | Kind::PostgreSQLInstance => return None,
    };

    let value = requested.revoke?;
    // The conditions are about this request only if the controller has recorded it.
    let is_recorded = recorded.revoke.as_ref() == Some(&value);
    if is_recorded && matches!(reported(kind, object), Some(Alarm::LoginsClosed | Alarm::Undelivered)) {
        return None;
    }
    Some(format!("the revocation {value:?}{place} is not done, and {MAY_STILL_WORK}."))
}

/// The warnings that no condition of the object gives. A Tenant also gets that for a request on its Database.
pub(super) fn unreported(kind: Kind, object: &Value, is_ready: bool, related: &Related) -> Vec<String> {
    let own = warning(kind, object).filter(|_| reported(kind, object) != Some(Alarm::NotRevoked));

    let tenant = TenantView::of(object);
    let of_database = match related.get(tenant.database_target()) {
        Ok(Some(database)) => warning(Kind::PostgreSQLDatabase, database),
        // Once the server has ended the old password, the Tenant is not Ready, and says so itself.
        _ => tenant.parsed.status.database_requests.and_then(|it| it.revoke).filter(|_| is_ready).map(
            |value| {
                format!(
                    "the revocation {value:?} on its PostgreSQLDatabase is not done, and {MAY_STILL_WORK}."
                )
            },
        ),
    };
    own.into_iter().chain(of_database).collect()
}

/// What to do about `condition`, if it reports an unfinished revocation.
pub(super) fn remedy(condition: &Condition) -> Option<Remedy> {
    let step = "Covenant keeps trying, so you need not ask again. If this lasts, give the message to the platform team";
    let is_revocation = condition.reason == PasswordChangeReason::RevocationPending.as_str();
    is_revocation.then_some(Remedy { step, command: None, is_in_messages: false })
}

/// The problem for a `warning` that no condition gives.
pub(super) fn problem(warning: String) -> Problem {
    Problem {
        condition: DatabaseCondition::PasswordChangePending.as_str().to_owned(),
        reason: PasswordChangeReason::RevocationPending.to_string(),
        counts_for_ready: false,
        ..advice::pending(warning)
    }
}
