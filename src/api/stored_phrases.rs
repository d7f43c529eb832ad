//! The phrases that earlier releases look for in the messages of a stored status, and that `rules::reported` converts.
//!
//! They are a stored format: a status outlives the controller that wrote it, and the CLI may be of another version.

/// Introduces each note after a message. `covenant status` starts a new line there.
pub(crate) const NOTE_SEPARATOR: &str = " Note: ";

/// Opens the note about a login that was under way during a revocation.
pub(crate) const LOGIN_MAY_SURVIVE: &str = "A login could not be ended, and may survive";
/// Opens every message and Event about a pending drop, for as long as the database may still exist.
pub(crate) const DROP_PENDING: &str = "The data will be dropped; if the deletion was a mistake, follow \
    docs/databases/undo-a-deletion.md at once.";
/// Is in the Ready message of a Database that a drop has marked. The manual's drop with `kubectl` looks for it.
pub(crate) const DROP_UNFINISHED: &str = "No tenant can bind the database, because its drop is unfinished.";
/// Opens the message of an Available Database whose annotations admit no Tenant.
pub(crate) const ADMITS_NOBODY: &str = "The database was verified. No tenant can bind it, because";
/// Opens the message of an unbound Database that only waits for its first check.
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

/// `message` without [`DROP_PENDING`], for showing it below that warning. Controllers before 0.2.0 named another page.
pub(crate) fn without_drop_warning(message: &str) -> &str {
    let page = message.strip_prefix("The data will be dropped; if the deletion was a mistake, follow ");
    page.and_then(|page| page.split_once(" at once.")).map_or(message, |(_, rest)| rest.trim_start())
}

/// The note on an Available Database whose Instance is not Ready.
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
        assert_eq!(without_drop_warning(DROP_PENDING), "");
        // In two parts, because a test demands that each page named in the source exists.
        let earlier = concat!(
            "The data will be dropped; if the deletion was a mistake, follow docs/",
            "postgresql-change.md#undo-a-deletion at once. Tell the platform team at once."
        );
        assert_eq!(without_drop_warning(earlier), "Tell the platform team at once.");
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
        assert_eq!(NOT_IMPORTED, "It is not imported: PostgreSQLDatabase \"");
        assert_eq!(
            unbindable_for_now("main"),
            "no tenant can bind it while PostgreSQLInstance \"main\" is not Ready; that object's message says why."
        );
    }
}
