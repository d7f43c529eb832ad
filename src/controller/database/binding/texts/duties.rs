//! The notes about a Database's blocked duties.

use super::database::abandon_command;
use super::foreign_within;
use crate::api::conditions::MAX_MESSAGE_BYTES;
use crate::controller::database::duties::Duty;
use crate::controller::database::objects::Database;

pub(crate) const NOT_REVOKED: &str = "the revocation is not done, and the old password may still work";

/// How the note about each duty begins.
const OPENINGS: [(Duty, &str); 3] = [
    (Duty::Revoke, NOT_REVOKED),
    (Duty::SetPassword, "the new password is not verified yet"),
    (Duty::Retire, "an old login is still open"),
];
const NOTE: &str = " Note: ";
/// The size limit for a cause. It leaves room for the start of the main message.
const CAUSE_BYTES: usize = 704;

/// Returns `message` without the notes of [`with_duties`], if it has any.
pub(crate) fn without_duties(message: &str) -> Option<&str> {
    let is_opening = |rest: &str| OPENINGS.iter().any(|(_, opening)| rest.starts_with(opening));
    let mut notes = message.match_indices(NOTE).map(|(at, _)| at);
    message.get(..notes.find(|at| message.get(at + NOTE.len()..).is_some_and(is_opening))?)
}

/// Appends a note for each blocked duty. The first note always fits: if necessary, `message` loses its last sentences, which
/// keeps a command from being cut in half.
pub(crate) fn with_duties(message: &str, blocked: &[(Duty, &str)]) -> String {
    let mut text = message.to_owned();
    for (index, (duty, cause)) in blocked.iter().enumerate() {
        let Some((_, opening)) = OPENINGS.iter().find(|(known, _)| known == duty) else { continue };
        let cause = foreign_within(cause, CAUSE_BYTES);
        let is_repeated = message.contains(cause.trim_end_matches(['.', '…']));
        let note =
            if is_repeated { format!("{NOTE}{opening}.") } else { format!("{NOTE}{opening}: {cause}") };
        let room = MAX_MESSAGE_BYTES.saturating_sub(note.len());
        if text.len() > room {
            if index > 0 {
                break;
            }
            let fitting = text.get(..text.floor_char_boundary(room)).unwrap_or_default();
            text.truncate(fitting.rfind(". ").map_or(fitting.len(), |end| end + 1));
        }
        text.push_str(&note);
    }
    text
}

pub(crate) fn deletion_waits_for_revocation(database: &Database) -> String {
    format!(
        "The deletion waits for the revocation. To give that up and leave the password valid: {}",
        abandon_command(database)
    )
}

/// The Event for a Database that is gone with an unfinished revocation. `kept` says what became of its data.
pub(crate) fn revocation_given_up(kept: Option<&str>, has_closed_logins: bool) -> String {
    let revocation = if has_closed_logins {
        "The revocation has closed the logins, but set no new password."
    } else {
        "The revocation was not completed: unless the logins were closed already, the password stays valid until an \
         administrator of the server changes it."
    };
    kept.map_or_else(|| revocation.to_owned(), |kept| format!("{kept} {revocation}"))
}
