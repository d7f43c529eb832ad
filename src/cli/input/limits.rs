//! The limits at which a file, or a part of it, is left unread.

use super::yaml::Unreadable;
use crate::api::Message;

pub(crate) const TOO_MUCH_INPUT: Message =
    Message::new("all manifests together are larger than 100 MiB", "check them in parts");

const MAX_ERRORS: usize = 1_000;
const TOO_MANY_ERRORS: Message = Message::new(
    "the file has more than 1,000 errors, so the rest of it is not read",
    "fix the errors before this line, or leave the file out",
);

/// The number of errors in one file. A report's entry is far larger than a broken document.
#[derive(Default)]
pub(crate) struct Errors(pub usize);

impl Errors {
    /// Counts an error, and returns what to report for it.
    pub(crate) fn add(&mut self, error: Unreadable) -> Unreadable {
        self.0 += 1;
        if self.are_too_many() { Unreadable::limit(error.line, TOO_MANY_ERRORS) } else { error }
    }

    pub(crate) const fn are_too_many(&self) -> bool {
        self.0 > MAX_ERRORS
    }
}
