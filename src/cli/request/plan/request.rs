//! What all requests have in common.

use serde_json::Value;

use super::objects::Objects;

/// A request that can apply to its object.
pub(crate) trait Plan {
    /// What the request will do, for the confirmation and for a dry run.
    fn effect(&self, objects: &Objects) -> String;

    /// Whether the request ends a working password or hands data on.
    fn needs_confirmation(&self) -> bool {
        true
    }

    /// The JSON merge patch that makes the request.
    fn patch(&self) -> Value;

    /// Returns how far the request is. Call it with every version that is read or written, in order.
    fn observe(&mut self, objects: &Objects) -> Progress;
}

/// How far a request is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The request has to be written, for the first time or again.
    Missing,
    /// The request is not complete. The text continues "waits for".
    Pending(String),
    /// The password is replaced, but the Secret is not known to work yet. The text continues "waits for".
    Settling(String),
    /// `result` says what is true now, and `notes` what to do next.
    Complete { result: String, notes: Vec<String> },
    /// Waiting cannot help, for this reason.
    Failed(String),
}
