//! The reasons of the conditions that say who can still log in to a database.

use super::{Condition, ConditionStatus, DatabaseCondition};
use crate::api::words::closed_words;

closed_words! {
    /// All reasons that the conditions OldPasswordEnded, AwaitingLogins, LoginMaySurvive and OtherRolesCanConnect can have.
    pub enum AccessReason {
        /// OldPasswordEnded: the roles are disabled and their sessions have ended, but there is no new password yet.
        LoginsClosed,
        /// OldPasswordEnded: the server has the new password, but the Tenant's Secret does not have it yet.
        AwaitingDelivery,
        /// AwaitingLogins: some client of the server began to log in before the roles were disabled.
        LoginsInProgress,
        /// LoginMaySurvive: Covenant could not terminate a login attempt. The message has its process ID.
        LoginNotEnded => "if the old password leaked, revoke again once that login attempt has finished",
        /// LoginMaySurvive: the admin role may not read `pg_locks`, so Covenant could not look for login attempts.
        LoginsNotListed
            => "if the old password leaked, ask a superuser to let the admin role read pg_locks, and revoke again",
        /// OtherRolesCanConnect: the roles that the message names were given access by hand.
        RolesAdmitted,
        /// OtherRolesCanConnect: PUBLIC has CONNECT, and no single role was given access by hand.
        OpenToAll,
        /// OtherRolesCanConnect: Covenant could not look for roles that were given access by hand.
        AccessNotChecked,
    }
}

impl Condition {
    /// The condition `type_`, if it is True.
    pub(crate) fn find_true(conditions: &[Self], type_: DatabaseCondition) -> Option<&Self> {
        Self::find(conditions, type_.as_str()).filter(|condition| condition.status == ConditionStatus::True)
    }

    /// The condition OldPasswordEnded, if it is about the password change that is pending. A controller that does not know
    /// the condition leaves it behind, so it can be older than that change.
    pub(crate) fn find_ended_password(conditions: &[Self]) -> Option<&Self> {
        let pending = Self::find_true(conditions, DatabaseCondition::PasswordChangePending)?;
        // Both times are in UTC and have whole seconds, so they sort as text.
        Self::find_true(conditions, DatabaseCondition::OldPasswordEnded)
            .filter(|ended| ended.last_transition_time >= pending.last_transition_time)
    }
}
