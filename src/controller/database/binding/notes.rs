//! The parts of a Ready message, and [`render`], which joins them.
//!
//! The backend's warnings arrive already joined into one note. The module `pending` appends its note to the rendered text.

use crate::api::conditions::{DatabaseCondition, MAX_MESSAGE_BYTES};
use crate::api::stored_phrases::NOTE_SEPARATOR;
use crate::rules::commands;

/// What a Ready message says before its notes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Summary {
    pub(super) text: String,
    /// The condition that tells programs what the text's opening tells people.
    pub(super) qualifier: Option<DatabaseCondition>,
}

impl<Text: Into<String>> From<Text> for Summary {
    fn from(text: Text) -> Self {
        Self { text: text.into(), qualifier: None }
    }
}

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

/// Adds a missing full stop, if there is room for it. A message with a command gets none, because the reader
/// might copy it with the command.
pub(super) fn end_sentence(message: &str) -> String {
    let lacks_stop = message.ends_with(|last: char| last.is_alphanumeric() || matches!(last, '"' | ')'));
    if lacks_stop && message.len() < MAX_MESSAGE_BYTES && commands::split(message).is_none() {
        format!("{message}.")
    } else {
        message.to_owned()
    }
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
