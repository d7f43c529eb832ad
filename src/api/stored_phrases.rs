//! The phrases that the controller and the CLI look for in the messages of a stored status.
//!
//! They are a stored format: a status outlives the controller that wrote it, and the CLI may be of another version. To reword
//! a phrase, keep recognizing its old text too.

use super::conditions::AccessReason;

/// Introduces each note after a message. `covenant status` starts a new line there.
pub(crate) const NOTE_SEPARATOR: &str = " Note: ";

/// Opens the note about a login that was under way during a revocation.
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
    "may survive",
];

/// Opens every message and Event about a pending drop, for as long as the database may still exist. Read it with
/// [`after_drop_warning`].
pub(crate) const DROP_PENDING: &str = "The data will be dropped; if the deletion was a mistake, follow \
    docs/databases/undo-a-deletion.md at once.";
/// Is in the Ready message of a Database that a drop has marked. Controllers before 0.1.2 ignore the mark, so only this phrase
/// shows that the data is closed. The manual's drop with `kubectl` looks for it too.
pub(crate) const DROP_UNFINISHED: &str = "No tenant can bind the database, because its drop is unfinished.";
/// Opens the message of an Available Database whose annotations admit no Tenant. Changing them changes no generation, so only
/// this phrase shows that the controller has not seen the change.
pub(crate) const ADMITS_NOBODY: &str = "The database was verified. No tenant can bind it, because";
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

/// Opens the message of an import that is a duplicate. The other Database's name and a quote follow.
pub(crate) const NOT_IMPORTED: &str = "It is not imported: PostgreSQLDatabase \"";

/// What follows [`DROP_PENDING`], if `message` opens with that warning. Any page counts, because controllers before 0.2.0 named
/// another.
pub(crate) fn after_drop_warning(message: &str) -> Option<&str> {
    let page = message.strip_prefix("The data will be dropped; if the deletion was a mistake, follow ")?;
    Some(page.split_once(" at once.")?.1)
}

/// Whether `message` opens with the warning of a pending drop.
pub(crate) fn has_drop_warning(message: &str) -> bool {
    after_drop_warning(message).is_some()
}

/// The Database that the message of a refused import names. A controller before 0.2.0 wrote no `status.duplicateOf`, and an
/// outage can hide the duplicate from this one.
pub(crate) fn duplicate_in(message: &str) -> Option<&str> {
    Some(message.strip_prefix(NOT_IMPORTED)?.split_once('"')?.0)
}

/// What a note says about who else can connect. A controller before 0.2.0 wrote no condition for that, and an outage keeps
/// this one from finding it out again.
pub(crate) fn access_in(note: &str) -> Option<AccessReason> {
    let openings = [
        (LOGIN_MAY_SURVIVE, AccessReason::LoginNotEnded),
        (OTHER_ROLES, AccessReason::RolesAdmitted),
        (OTHER_ROLES_UNKNOWN, AccessReason::AccessNotChecked),
        (OPEN_TO_ALL, AccessReason::OpenToAll),
    ];
    openings.into_iter().find(|(opening, _)| note.starts_with(opening)).map(|(_, reason)| reason)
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
        assert_eq!(LOGIN_MAY_SURVIVE, "A login could not be ended, and may survive");
        assert_eq!(after_drop_warning(DROP_PENDING), Some(""));
        // In two parts, because a test demands that each page named in the source exists.
        let earlier = concat!(
            "The data will be dropped; if the deletion was a mistake, follow docs/",
            "postgresql-change.md#undo-a-deletion at once. Tell the platform team at once."
        );
        assert_eq!(after_drop_warning(earlier), Some(" Tell the platform team at once."));
        assert_eq!(DROP_UNFINISHED, "No tenant can bind the database, because its drop is unfinished.");
        assert_eq!(ADMITS_NOBODY, "The database was verified. No tenant can bind it, because");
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
        let refusal = "It is not imported: PostgreSQLDatabase \"orders\" already manages the role \"a\"";
        assert_eq!(duplicate_in(refusal), Some("orders"));
        assert_eq!(
            unbindable_for_now("main"),
            "no tenant can bind it while PostgreSQLInstance \"main\" is not Ready; that object's message says why."
        );
    }
}
