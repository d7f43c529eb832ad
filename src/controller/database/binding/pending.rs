//! Reports an unfinished password change, in the conditions PasswordChangePending and OldPasswordEnded, and in a note after
//! the Ready message.
//!
//! Planners keep the stored Ready message while they have no news from the server. The condition records what was appended
//! to that message, so the note can be replaced whatever its wording is.

use jiff::Timestamp;

use super::access::AccessConditions;
use super::notes::end_sentence;
use crate::api::conditions::{
    AccessReason, Condition, ConditionStatus, DatabaseCondition, MAX_MESSAGE_BYTES, PasswordChangeReason,
    READY,
};
use crate::api::stored_phrases::NOTE_SEPARATOR;
use crate::controller::database::duties::login_advice::LOGINS_CLOSED;
use crate::controller::database::server::AccessWarning;
use crate::rules::commands;
use crate::rules::conditions::{Wanted, merged};

const TYPE: &str = DatabaseCondition::PasswordChangePending.as_str();
const ENDED: DatabaseCondition = DatabaseCondition::OldPasswordEnded;
/// The size limit for a note. It leaves room for the start of the Ready message.
const NOTE_BYTES: usize = MAX_MESSAGE_BYTES - 192;

/// An unfinished password change.
pub(super) struct PendingChange {
    reason: PasswordChangeReason,
    note: String,
    /// The condition OldPasswordEnded, if the server already refuses the old password.
    ended: Option<AccessWarning>,
}

impl PendingChange {
    pub(super) fn new(reason: PasswordChangeReason, note: String) -> Self {
        Self { reason, note: commands::cut(note, NOTE_BYTES), ended: None }
    }

    /// A revocation that the server has confirmed, and whose password is not in the Tenant's Secret.
    pub(super) fn undelivered() -> Self {
        let note = "the revocation is complete once the new password is delivered.";
        let message = "The server refuses the old password, and the new one is not in the Secret yet.";
        let ended = Some(AccessWarning::new(AccessReason::AwaitingDelivery, message));
        Self { ended, ..Self::new(PasswordChangeReason::NewPasswordPending, note.to_owned()) }
    }

    /// Records that the revocation has disabled the roles and ended their sessions.
    pub(super) fn with_closed_logins(self) -> Self {
        Self { ended: Some(AccessWarning::new(AccessReason::LoginsClosed, LOGINS_CLOSED)), ..self }
    }

    /// Appends the note of `other`, a less urgent password change, to this one's. Leaves it out if the Ready `message` and
    /// both notes would exceed the size limit.
    pub(super) fn and(self, other: &Self, message: &str) -> Self {
        // A message should have only one shell command, so `other` loses its command if this note has one.
        let other_note = commands::yield_to(other.note.clone(), &self.note);
        let note = format!("{}{NOTE_SEPARATOR}{other_note}", end_sentence(&self.note));
        if message.len() + NOTE_SEPARATOR.len() + note.len() <= MAX_MESSAGE_BYTES {
            Self { note, ..self }
        } else {
            self
        }
    }

    /// Appends the note to `message`. The note is more urgent, so `message` is truncated if both do not fit. If both have a
    /// shell command, only the note's is kept. A missing full stop is added, and remains after the note is removed.
    pub(super) fn append_to(&self, message: &mut String) {
        let room = MAX_MESSAGE_BYTES.saturating_sub(NOTE_SEPARATOR.len() + self.note.len());
        *message = commands::cut(commands::yield_to(std::mem::take(message), &self.note), room);
        if message.len() < room {
            *message = end_sentence(message);
        }
        message.extend([NOTE_SEPARATOR, &self.note]);
    }

    /// Adds the conditions of this change to `conditions`, with their transition times from `stored`. Ready stays the first
    /// condition.
    pub(super) fn record(
        self,
        conditions: &mut Vec<Condition>,
        stored: &[Condition],
        generation: i64,
        now: Timestamp,
    ) {
        conditions.extend(find(stored).into_iter().chain(Condition::find_ended_password(stored)).cloned());
        AccessConditions { conditions, generation, now }.set(ENDED, self.ended);

        let wanted = Wanted {
            type_: TYPE,
            status: ConditionStatus::True,
            reason: self.reason.as_str(),
            message: self.note,
        };
        *conditions = merged(conditions, [wanted], generation, now);
        conditions.sort_by_key(|condition| condition.type_ != READY);
    }
}

/// The condition PasswordChangePending, if it is set.
pub(super) fn find(conditions: &[Condition]) -> Option<&Condition> {
    Condition::find(conditions, TYPE)
}

/// The Ready message without the note about a pending change.
pub(super) fn plain_message(conditions: &[Condition]) -> String {
    let message = Condition::find(conditions, READY).map_or("", |ready| &ready.message);
    let plain = find(conditions)
        .and_then(|pending| message.strip_suffix(&pending.message)?.strip_suffix(NOTE_SEPARATOR));
    plain.unwrap_or(message).to_owned()
}

/// Whether [`remove`] would change `conditions`.
pub(super) fn is_reported(conditions: &[Condition]) -> bool {
    find(conditions).is_some() || Condition::find(conditions, ENDED.as_str()).is_some()
}

/// Removes the conditions of a pending change, and its note from the Ready message.
pub(super) fn remove(conditions: &mut Vec<Condition>) {
    let plain = plain_message(conditions);
    conditions.retain(|condition| condition.type_ != TYPE && condition.type_ != ENDED.as_str());
    if let Some(ready) = conditions.iter_mut().find(|condition| condition.type_ == READY) {
        ready.message = plain;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ready(message: String) -> Vec<Condition> {
        let wanted = Wanted { type_: READY, status: ConditionStatus::True, reason: "Bound", message };
        merged(&[], [wanted], 1, Timestamp::UNIX_EPOCH)
    }

    #[test]
    fn a_note_of_any_wording_and_length_is_removed_and_other_notes_stay() {
        let plain = ready("Bound. Note: the revocation is not done.".to_owned());
        for note in ["anything".to_owned(), "ü".repeat(2000)] {
            let change = PendingChange::new(PasswordChangeReason::RevocationPending, note);
            let mut message = plain[0].message.clone();
            change.append_to(&mut message);
            let mut conditions = ready(message);
            change.record(&mut conditions, &[], 1, Timestamp::UNIX_EPOCH);
            assert!(conditions[0].message.ends_with(&conditions[1].message));
            remove(&mut conditions);
            assert_eq!(conditions, plain);
        }
    }

    #[test]
    fn a_full_stop_precedes_each_note_unless_it_would_be_copied_or_not_fit() {
        let change =
            |note: &str| PendingChange::new(PasswordChangeReason::RevocationPending, note.to_owned());
        let both = change("first").and(&change("second"), "");
        let longest = "a".repeat(MAX_MESSAGE_BYTES - " Note: first. Note: second".len());
        for (plain, stop) in [("Down", "."), ("Down.", ""), ("Run: kubectl get a", ""), (&longest, "")] {
            let mut message = plain.to_owned();
            both.append_to(&mut message);
            assert_eq!(message, format!("{plain}{stop} Note: first. Note: second"));
        }
    }
}
