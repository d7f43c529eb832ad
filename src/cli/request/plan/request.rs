//! What all requests have in common.

use serde_json::Value;

use super::objects::{Objects, awaits_logins, current_ready, with_cause};
use crate::api::conditions::{DatabaseReason, Health};

/// A request that can apply to its object.
pub(crate) trait Plan {
    /// What the request will do, for the confirmation and for a dry run.
    fn effect(&self, objects: &Objects) -> String;

    /// Whether the request ends a working password or hands data on.
    fn needs_confirmation(&self) -> bool {
        true
    }

    /// What a user who may not change the object can do instead.
    fn alternative(&self, _: &Objects) -> Option<String> {
        None
    }

    /// The JSON merge patch that makes the request.
    fn patch(&self) -> Value;

    /// Returns how far the request is. Call it with every version that is read or written, in order.
    fn observe(&mut self, objects: &Objects) -> Progress;

    /// What the user must learn about the last observed version, even if the request never completes. Returns it only once.
    fn take_news(&mut self) -> Option<String> {
        None
    }
}

/// How far a request is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The request has to be written, for the first time or again.
    Missing,
    /// The request is not complete. The text continues "waits for".
    Pending(String),
    /// The request cannot complete until a person acts. The text continues "it".
    Blocked(String),
    /// The password is replaced, but the Secret is not known to work yet. The text continues "waits for".
    Settling(String),
    /// `result` says what is true now, and `notes` what to do next.
    Complete { result: String, notes: Vec<String> },
    /// Waiting cannot help, for this reason.
    Failed(String),
}

impl Progress {
    /// Replaces this progress with `Blocked` if the Database reports a problem that does not pass by itself.
    pub(super) fn unless_blocked(self, database: &Value) -> Self {
        let Some(ready) = current_ready(database) else { return self };
        if awaits_logins(database) {
            return self;
        }
        match DatabaseReason::from_word(&ready.reason) {
            // Released is what the request is about to change, and a credential store may come back.
            Some(DatabaseReason::Released | DatabaseReason::CredentialStoreFailed) => self,
            Some(DatabaseReason::FormerAccessRemains) => Self::Blocked(format!("is held: {}", ready.message)),
            Some(reason) if reason.health() == Health::Degraded => {
                Self::Blocked(with_cause("needs help from the platform team", Some(ready)))
            }
            _ => self,
        }
    }
}
