//! The facts that a status reports beside the reason of Ready. A *qualifier* is a condition that holds one of them:
//! DropPending or LastCheckFailed.

use jiff::Timestamp;

use super::commands;
use super::conditions::{Wanted, merged};
use crate::api::conditions::{AccessReason, Condition, ConditionStatus, DatabaseCondition, READY};
use crate::api::stored_phrases::{self as phrases, DROP_PENDING, without_drop_warning};
use crate::objects::Database;

const QUALIFIERS: [(DatabaseCondition, &str); 2] = [
    (DatabaseCondition::DropPending, DROP_PENDING),
    (
        DatabaseCondition::LastCheckFailed,
        "The problem that Ready reports was found earlier, and may be over.",
    ),
];

/// The facts that earlier releases have put only into the message of Ready.
pub(crate) struct Earlier<'a> {
    qualifier: Option<DatabaseCondition>,
    admits_nobody: bool,
    pub(crate) duplicate_of: Option<&'a str>,
    /// The notes that say who else can connect.
    pub(crate) access: Vec<(AccessReason, &'a str)>,
}

/// Converts the status of an earlier release. No other code decides by the text of a message.
pub(crate) fn convert(conditions: &[Condition]) -> Earlier<'_> {
    let message = Condition::find(conditions, READY).map_or("", |ready| &ready.message);
    let qualifier = if without_drop_warning(message) == message {
        message.starts_with(phrases::LAST_SEEN).then_some(DatabaseCondition::LastCheckFailed)
    } else {
        Some(DatabaseCondition::DropPending)
    };

    let openings = [
        (phrases::LOGIN_MAY_SURVIVE, AccessReason::LoginNotEnded),
        (phrases::OTHER_ROLES, AccessReason::RolesAdmitted),
        (phrases::OTHER_ROLES_UNKNOWN, AccessReason::AccessNotChecked),
        (phrases::OPEN_TO_ALL, AccessReason::OpenToAll),
    ];
    let access = commands::notes(message).into_iter().filter_map(|note| {
        openings.iter().find(|(opening, _)| note.starts_with(opening)).map(|(_, reason)| (*reason, note))
    });

    let duplicate = message.strip_prefix(phrases::NOT_IMPORTED).and_then(|rest| rest.split_once('"'));
    Earlier {
        qualifier,
        admits_nobody: message.contains(phrases::DROP_UNFINISHED) || message.contains(phrases::ADMITS_NOBODY),
        duplicate_of: duplicate.map(|(name, _)| name),
        access: access.collect(),
    }
}

/// The qualifier of the Ready condition. After a rollback, the controller leaves the condition behind, so it counts only
/// beside the Ready condition that it was written for.
pub(crate) fn qualifier(conditions: &[Condition]) -> Option<DatabaseCondition> {
    let ready = Condition::find(conditions, READY)?;
    let is_current =
        |it: &Condition| it.reason == ready.reason && it.last_transition_time >= ready.last_transition_time;
    let mut types = QUALIFIERS.into_iter().map(|(type_, _)| type_);
    types
        .find(|type_| Condition::find_true(conditions, *type_).is_some_and(is_current))
        .or_else(|| convert(conditions).qualifier)
}

/// Makes `wanted` the only qualifier of the Ready condition, which stays the first one.
pub(crate) fn qualify(conditions: &mut Vec<Condition>, wanted: Option<DatabaseCondition>, now: Timestamp) {
    let Some(ready) = Condition::find(conditions, READY).cloned() else { return };
    for (type_, message) in QUALIFIERS {
        if wanted != Some(type_) {
            conditions.retain(|condition| condition.type_ != type_.as_str());
            continue;
        }
        let wanted = Wanted {
            type_: type_.as_str(),
            status: ConditionStatus::True,
            reason: &ready.reason,
            message: message.to_owned(),
        };
        *conditions = merged(conditions, [wanted], ready.observed_generation.unwrap_or_default(), now);
        conditions.sort_by_key(|condition| condition.type_ != READY);
    }
}

impl Database {
    /// Whether the controller warns that the data will be dropped. It stops once the data is gone.
    pub(crate) fn reports_pending_drop(&self) -> bool {
        qualifier(&self.status.conditions) == Some(DatabaseCondition::DropPending)
    }

    /// Whether the controller has seen annotations that keep every Tenant away. They change no generation.
    pub(crate) fn reports_closure(&self) -> bool {
        self.status.admits_nobody || convert(&self.status.conditions).admits_nobody
    }
}
