//! The notes that follow a Ready message, and [`render`], which joins them to it.
//!
//! The backend's warnings arrive already joined into one note. The module `pending` appends its note to the rendered text.

use crate::api::stored_phrases::NOTE_SEPARATOR;
use crate::rules::commands;

/// A warning that does not decide the condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Note {
    pub(super) text: String,
    pub(super) advice: Option<Advice>,
}

/// A shell command that removes the cause of a note.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Advice {
    /// The words before the command, such as "To replace it".
    pub(super) purpose: &'static str,
    pub(super) command: String,
}

impl From<String> for Note {
    fn from(text: String) -> Self {
        Self { text, advice: None }
    }
}

/// Adds a missing full stop to a message that a note will follow. A message with a command gets none, because the reader
/// might copy it with the command.
pub(super) fn end_sentence(message: &str) -> String {
    let lacks_stop = message.ends_with(|last: char| last.is_alphanumeric() || matches!(last, '"' | ')'));
    if lacks_stop && commands::split(message).is_none() { format!("{message}.") } else { message.to_owned() }
}

/// Joins `message` and its notes. A reader should have one thing to run, so advice is left out after another command.
pub(super) fn render(message: &str, notes: &[Note]) -> String {
    let mut rendered = message.to_owned();
    for Note { text, advice } in notes {
        let has_command = commands::has_shell_command(&rendered);
        rendered.extend([NOTE_SEPARATOR, text]);
        if !has_command && let Some(Advice { purpose, command }) = advice {
            rendered.extend([" ", purpose, ": ", command]);
        }
    }
    rendered
}
