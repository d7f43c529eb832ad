//! The phrases that the controller and the CLI look for in the messages of a stored status.
//!
//! They are a stored format: a status outlives the controller that wrote it, and the CLI may be of another version. To reword
//! a phrase, keep recognizing its old text too.

/// Introduces each note after a message. `covenant status` starts a new line there.
pub(crate) const NOTE_SEPARATOR: &str = " Note: ";

/// The start of the message for a revocation that has ended all access, but could not set a new password.
pub(crate) const LOGINS_CLOSED: &str = "The revocation has closed the logins and ended their sessions.";
/// Ends the first clause of a note about a revocation that the server has not confirmed.
pub(crate) const MAY_STILL_WORK: &str = "the old password may still work";
/// The message of PasswordChangePending on a Tenant whose revocation the server has confirmed.
pub(crate) const AWAITS_DELIVERY: &str = "the revocation is complete once the new password is delivered.";
/// Says that closed roles wait for logins that are under way. That passes by itself, whatever the reason beside it suggests.
pub(crate) const AWAITS_LOGINS: &str = "Covenant waits for the logins that began earlier, which may be any client's. That takes \
    up to the server's authentication_timeout, one minute by default.";
/// Opens the note about a login that was under way during a revocation. `covenant revoke` repeats that note.
pub(crate) const LOGIN_MAY_SURVIVE: &str = "A login could not be ended, and may survive";
/// The ways in which a message of Ready says that a password may still work. `covenant status` keeps such a clause when it
/// leaves out the rest of an old Event.
pub(crate) const PASSWORD_WARNINGS: [&str; 7] = [
    "password may still work",
    "password may work",
    "password still works",
    "password stays valid",
    "can still log in",
    "both roles can log in",
    LOGIN_MAY_SURVIVE,
];

/// Opens every message and Event about a pending drop, for as long as the database may still exist. Stored messages
/// link to this heading of the manual, so the heading must keep its name and its page.
pub(crate) const DROP_PENDING: &str = "The data will be dropped; if the deletion was a mistake, follow \
    docs/postgresql-change.md#undo-a-deletion at once.";
/// Is in the Ready message of a Database that a drop has marked. Controllers before 0.1.2 ignore the mark, so only this phrase
/// shows that the data is closed. The manual's drop with `kubectl` looks for it too.
pub(crate) const DROP_UNFINISHED: &str = "No tenant can bind the database, because its drop is unfinished.";
/// Opens the message of an unbound Database that only waits for its first check. Other messages of that reason name an obstacle.
pub(crate) const UNVERIFIED: &str = "The database has not been verified and cannot be bound: its server has not been \
    contacted yet. Covenant connects automatically.";
/// Follows the Tenant's name in the message of a Released Database that has never been ready.
pub(crate) const NEVER_READY: &str =
    "was deleted before its database was ready, so it cannot be handed back.";
/// Opens the message of a Tenant whose fault may have been repaired, because a later check could not look.
pub(crate) const LAST_SEEN: &str = "When last seen,";

/// Opens the note about roles that were let into a database by hand.
pub(crate) const OTHER_ROLES: &str = "At the last check, other roles could connect:";
/// Replaces that note if the catalog could not be read.
pub(crate) const OTHER_ROLES_UNKNOWN: &str = "Covenant could not check for access that was given by hand.";
/// Opens the note about a database to which PUBLIC may connect.
pub(crate) const OPEN_TO_ALL: &str = "Every role of the server may connect to the database.";

/// Opens the message of an import that is a duplicate.
pub(crate) const NOT_IMPORTED: &str = "It is not imported:";

/// Opens the message of an import that duplicates the Database `name`. The refusal outlasts an outage through this text.
pub(crate) fn duplicate_of(name: &str) -> String {
    format!("{NOT_IMPORTED} PostgreSQLDatabase \"{name}\"")
}

/// The note on an Available Database whose Instance is not Ready. The controller removes it by its text.
pub(crate) fn unbindable_for_now(instance: &str) -> String {
    format!(
        "no tenant can bind it while PostgreSQLInstance \"{instance}\" is not Ready; that object's message says why."
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Clusters have these texts in their statuses. Do not edit them to make this test pass.
    #[test]
    fn phrases_keep_their_stored_text() {
        assert_eq!(NOTE_SEPARATOR, " Note: ");
        assert_eq!(LOGINS_CLOSED, "The revocation has closed the logins and ended their sessions.");
        assert_eq!(MAY_STILL_WORK, "the old password may still work");
        assert_eq!(AWAITS_DELIVERY, "the revocation is complete once the new password is delivered.");
        assert_eq!(
            AWAITS_LOGINS,
            "Covenant waits for the logins that began earlier, which may be any client's. That takes \
             up to the server's authentication_timeout, one minute by default."
        );
        assert_eq!(LOGIN_MAY_SURVIVE, "A login could not be ended, and may survive");
        assert_eq!(
            DROP_PENDING,
            "The data will be dropped; if the deletion was a mistake, follow \
             docs/postgresql-change.md#undo-a-deletion at once."
        );
        assert_eq!(DROP_UNFINISHED, "No tenant can bind the database, because its drop is unfinished.");
        assert_eq!(
            UNVERIFIED,
            "The database has not been verified and cannot be bound: its server has not been contacted yet. Covenant \
             connects automatically."
        );
        assert_eq!(NEVER_READY, "was deleted before its database was ready, so it cannot be handed back.");
        assert_eq!(LAST_SEEN, "When last seen,");
        assert_eq!(OTHER_ROLES, "At the last check, other roles could connect:");
        assert_eq!(OTHER_ROLES_UNKNOWN, "Covenant could not check for access that was given by hand.");
        assert_eq!(OPEN_TO_ALL, "Every role of the server may connect to the database.");
        assert_eq!(NOT_IMPORTED, "It is not imported:");
        assert_eq!(duplicate_of("orders"), "It is not imported: PostgreSQLDatabase \"orders\"");
        assert_eq!(
            unbindable_for_now("main"),
            "no tenant can bind it while PostgreSQLInstance \"main\" is not Ready; that object's message says why."
        );
    }
}
