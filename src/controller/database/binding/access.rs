//! Records in a status what the checks have found out about access, so that no decision depends on a message.

use jiff::Timestamp;

use super::context::Context;
use crate::api::conditions::{AccessReason, Condition, DatabaseCondition, READY};
use crate::api::postgresql_database::access::AccessList;
use crate::api::texts::AWAITS_LOGINS;
use crate::controller::database::server::AccessWarning;
use crate::rules::conditions::{Wanted, merged};

/// What one check of a database has found out, beside its [`Observation`](super::Observation).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AccessFacts {
    /// Whether an unfinished revocation has disabled every role, and has ended their sessions.
    pub(crate) has_closed_logins: bool,
    /// Whether the check waits for the login attempts that began before the roles were disabled.
    pub(crate) awaits_logins: bool,
    pub(crate) comparison: Comparison,
    /// Who can log in. `None` if the check has not got that far.
    pub(crate) list: Option<AccessList>,
}

/// The result of comparing an import with the Databases that it may duplicate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Comparison {
    #[default]
    NotMade,
    NoDuplicate,
    /// The Database of this name has the same database or role.
    DuplicateOf(String),
}

impl Context {
    pub(super) fn has_closed_logins(&self) -> bool {
        self.access.as_ref().is_some_and(|access| access.has_closed_logins)
    }

    pub(super) fn comparison(&self) -> &Comparison {
        self.access.as_ref().map_or(&Comparison::NotMade, |access| &access.comparison)
    }
}

/// The conditions of a status that is about to be written.
pub(super) struct AccessConditions<'a> {
    pub(super) conditions: &'a mut Vec<Condition>,
    pub(super) generation: i64,
    pub(super) now: Timestamp,
}

impl AccessConditions<'_> {
    /// Sets the condition `type_`, or removes it if there is no `warning`. Ready stays the first condition.
    pub(super) fn set(&mut self, type_: DatabaseCondition, warning: Option<AccessWarning>) {
        let type_ = type_.as_str();
        let Some(AccessWarning { status, reason, message }) = warning else {
            self.conditions.retain(|condition| condition.type_ != type_);
            return;
        };
        let wanted = Wanted { type_, status, reason: reason.as_str(), message };
        *self.conditions = merged(self.conditions, [wanted], self.generation, self.now);
        self.conditions.sort_by_key(|condition| condition.type_ != READY);
    }

    /// Updates AwaitingLogins. Until the first check it stays, like the Ready condition that it qualifies.
    pub(super) fn set_awaiting_logins(&mut self, context: &Context) {
        let Some(access) = &context.access else { return };
        let warning = || AccessWarning::new(AccessReason::LoginsInProgress, AWAITS_LOGINS);
        self.set(DatabaseCondition::AwaitingLogins, access.awaits_logins.then(warning));
    }
}
