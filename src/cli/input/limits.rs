//! The limits at which a file, or a part of it, is left unread.

use super::{source, yaml};
use crate::api::Message;

pub(crate) const TOO_MUCH_INPUT: Message =
    Message::new("all manifests together are larger than 100 MiB", "check them in parts");

const MAX_ERRORS: usize = 1_000;
const TOO_MANY_ERRORS: Message = Message::new(
    "the file has more than 1,000 errors, so the rest of it is not read",
    "fix the errors before this line, or leave the file out",
);

/// Whether `message` says that input was not read because of a limit, and not because it is wrong.
pub(crate) fn is_limit(message: &Message) -> bool {
    [source::TOO_LARGE, yaml::ALIASES, yaml::DEPTH, TOO_MANY_ERRORS].contains(message)
}

/// The number of errors in one file. A report's entry is far larger than a broken document.
#[derive(Default)]
pub(crate) struct Errors(pub usize);

impl Errors {
    /// Counts an error, and returns what to report for it.
    pub(crate) fn add(&mut self, message: Message) -> Message {
        self.0 += 1;
        if self.are_too_many() { TOO_MANY_ERRORS } else { message }
    }

    pub(crate) const fn are_too_many(&self) -> bool {
        self.0 > MAX_ERRORS
    }
}
