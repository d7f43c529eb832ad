//! Computes the RotationComplete condition of a Tenant whose Secret has been delivered, and warnings about `rotate` and
//! `revoke` annotations that have had no effect.

use super::Planner;
use crate::api::conditions::{Condition, ConditionStatus, DatabaseCondition, RotationReason};
use crate::api::names::{REVOKE_ANNOTATION, ROTATE_ANNOTATION};
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::requests::Request;
use crate::controller::database::binding::objects::Database;
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::binding::texts;
use crate::controller::database::rotation::Waiting;
use crate::rules::conditions::{Wanted, merged};

const TYPE: &str = DatabaseCondition::RotationComplete.as_str();

const IMPORT: &str = "Covenant never changes the password of an imported database. Ask the platform team to set it on \
    the server and where the PostgreSQLDatabase points.";

const NOT_REVOKED: &str = "the revocation is not done, and the old password may still work";

/// Returns the conditions of `status` with RotationComplete updated.
///
/// RotationComplete is removed once `spec.rotation` is unset and the Tenant uses only its original login role. (Rotation
/// alternates between that role and a second one.)
pub(super) fn conditions(
    planner: &Planner<'_>,
    database: &Database,
    status: &PostgreSQLTenantStatus,
) -> Vec<Condition> {
    let (tenant, login) = (planner.tenant, status.login.as_ref());
    let has_overlap = login.is_some_and(|login| login.previous_username.is_some());
    let uses_twin = login.is_some_and(|login| login.username != database.login_role);
    if tenant.rotation.is_none() && !has_overlap && !uses_twin {
        return status.conditions.iter().filter(|condition| condition.type_ != TYPE).cloned().collect();
    }
    // Use the Tenant's status to decide whether the rotation is finished, because the status describes the Secret that
    // applications read. The latest check of the PostgreSQL server may be older or newer than that Secret.
    let is_unfinished =
        has_overlap || tenant.rotation.is_none() || tenant.requests.is_pending(&status.answered());
    let was_unfinished = status
        .conditions
        .iter()
        .any(|stored| stored.type_ == TYPE && stored.status == ConditionStatus::False);
    let begun = || {
        if has_overlap && !tenant.requests.wants_rotation(&status.answered()) {
            (
                RotationReason::OverlapRunning,
                "The new login is delivered. The old one is still open.".to_owned(),
            )
        } else {
            (RotationReason::DeliveryPending, Waiting::UNDELIVERED.to_owned())
        }
    };
    let (reason, message) = match &planner.context.observation {
        _ if database.is_import() => {
            (RotationReason::RotationBlocked, format!("{IMPORT} Remove spec.rotation."))
        }
        Observation::Verified { verification, .. } if let Some(waiting) = &verification.rotation_waits => {
            match waiting.reason {
                RotationReason::DeliveryPending => begun(),
                reason => (reason, texts::from_server(&waiting.message)),
            }
        }
        Observation::Verified { .. } if !is_unfinished => {
            (RotationReason::Complete, "Only the delivered login is open.".to_owned())
        }
        Observation::Unreachable { message } | Observation::Failed { message, .. } if is_unfinished => {
            (RotationReason::RotationBlocked, format!("The rotation waits: {}", texts::foreign(message)))
        }
        _ if is_unfinished && !was_unfinished => begun(),
        _ => return status.conditions.clone(),
    };
    let holds =
        if reason == RotationReason::Complete { ConditionStatus::True } else { ConditionStatus::False };
    let wanted = Wanted { type_: TYPE, status: holds, reason: reason.as_str(), message };
    merged(&status.conditions, [wanted], tenant.metadata.generation, planner.now)
}

/// A warning for the Ready message if a `rotate` or `revoke` annotation has had no effect. The webhook cannot give this
/// warning, because it is not called for annotation changes.
pub(super) fn note(
    planner: &Planner<'_>,
    database: &Database,
    status: &PostgreSQLTenantStatus,
) -> Option<String> {
    let (tenant, answered) = (planner.tenant, status.answered());
    if database.is_import() {
        let is_asked = tenant.requests.is_pending(&answered);
        return is_asked
            .then(|| format!("{ROTATE_ANNOTATION} and {REVOKE_ANNOTATION} have no effect here. {IMPORT}"));
    }
    if tenant.requests.wants_revocation(&answered) {
        return Some(match &planner.context.observation {
            Observation::Unreachable { message } | Observation::Failed { message, .. } => {
                format!("{NOT_REVOKED}: {}", texts::foreign(message))
            }
            _ => format!("{NOT_REVOKED}. If this persists, the status of the PostgreSQLDatabase says why."),
        });
    }
    (tenant.rotation.is_none() && tenant.requests.wants_rotation(&answered)).then(|| {
        format!(
            "the annotation {ROTATE_ANNOTATION} has no effect on a tenant without spec.rotation. Add spec.rotation: {{}} for a \
             rotation without failed logins, or an administrator replaces the password at once: {}",
            Request::Rotate.on_database(&database.metadata.name)
        )
    })
}
