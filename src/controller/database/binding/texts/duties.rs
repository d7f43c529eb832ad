//! The notes about a Database's blocked duties.

use super::deletion::with_abandon_command;
use crate::api::conditions::PasswordChangeReason;
use crate::controller::database::binding::pending::PendingChange;
use crate::objects::Database;
use crate::rules::commands;

pub(crate) const NOT_REVOKED: &str = "the revocation is not done, and the old password may still work";

/// The size limit for a cause. It leaves room for the start of the main message.
const CAUSE_BYTES: usize = 704;

/// Builds the note about a blocked password change, to be appended to the Ready `message`. It gives the `cause`, unless
/// `message` already contains it. `has_closed_logins` says that a revocation has disabled the roles and ended their sessions.
pub(in super::super) fn blocked_duty(
    reason: PasswordChangeReason,
    cause: &str,
    message: &str,
    has_closed_logins: bool,
) -> PendingChange {
    let opening = match reason {
        PasswordChangeReason::RevocationPending if has_closed_logins => {
            "the revocation is not done until there is a new password"
        }
        PasswordChangeReason::RevocationPending => NOT_REVOKED,
        // The password may not even be generated yet.
        PasswordChangeReason::NewPasswordPending => "the new password is not ready yet",
        PasswordChangeReason::RetirementPending => "an old role stays enabled",
    };

    let cause = commands::bounded(cause, CAUSE_BYTES);
    let is_repeated = message.contains(cause.trim_end_matches(['.', '…']));
    let note = if is_repeated { format!("{opening}.") } else { format!("{opening}: {cause}") };
    let change = PendingChange::new(reason, note);
    if has_closed_logins { change.with_closed_logins() } else { change }
}

pub(crate) fn deletion_waits_for_revocation(database: &Database) -> String {
    with_abandon_command(
        "The deletion waits until Covenant revokes the password. To skip that, risking a valid old password or a \
         disabled role, set the annotation abandon.",
        database,
    )
}

pub(crate) fn deletion_waits_for_grants(database: &Database) -> String {
    with_abandon_command(
        "The deletion waits until the grants have ended; see GrantsEnding. To skip that and let this or another team \
         keep its access, set the annotation abandon.",
        database,
    )
}

/// The Event for a Database that is gone with an unfinished revocation. `kept` says what became of its data.
///
/// `has_closed_logins` says that the revocation got as far as disabling the roles.
pub(crate) fn revocation_given_up(kept: Option<&str>, has_closed_logins: bool) -> String {
    let revocation = if has_closed_logins {
        "The revocation disabled the roles, but set no new password."
    } else {
        "The revocation did not finish: unless login was disabled, the password stays valid until an administrator of \
         the PostgreSQL server changes it."
    };
    kept.map_or_else(|| revocation.to_owned(), |kept| format!("{kept} {revocation}"))
}

/// The Event for a Database that is gone while its former team was being locked out. `kept` says what became of its data.
pub(crate) fn lock_out_given_up(kept: Option<&str>) -> String {
    let warning = "A password change for a rotation or for a new team may be unfinished, so the owner role may be \
        disabled, or may still have its old password. Before you use the database again, ask an administrator of the \
        PostgreSQL server to give that role a new password and LOGIN.";
    kept.map_or_else(|| warning.to_owned(), |kept| format!("{kept} {warning}"))
}

/// The Event for a Database that is gone although its grants have not ended. `kept` says what else was left.
pub(crate) fn grants_given_up(kept: Option<&str>) -> String {
    let grants = "This team may keep access to another tenant's database, or other tenants to this one, until an \
        administrator of the PostgreSQL server revokes it.";
    kept.map_or_else(|| grants.to_owned(), |kept| format!("{kept} {grants}"))
}
