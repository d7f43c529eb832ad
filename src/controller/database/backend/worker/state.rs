//! What one backend call has read and found out about a database.

use super::Worker;
use super::stop::Stop;
use crate::controller::database::binding::Verification;
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::duties::{ActionResults, Namesake, ServerView, StoredLogin};
use crate::controller::database::grants::GuestList;
use crate::controller::database::ownership::{Evidence, Ownership, Predecessor, decide};
use crate::controller::database::server::{Catalog, ServerStart};

/// What one backend call knows about a database.
pub(in super::super) struct RunState {
    pub(in super::super) catalog: Catalog,
    /// The stored credential, or why the store cannot be read.
    pub(in super::super) stored: Result<Option<Stored>, String>,
    /// The evidence that was gathered about earlier Databases.
    pub(in super::super) predecessors: Vec<Predecessor>,
    /// The UID of a predecessor whose credential is deleted once the Database's own works.
    pub(in super::super) former_uid: Option<String>,
    /// The newest list of guests that this call has seen.
    pub(in super::super) guests: GuestList,
    pub(in super::super) results: ActionResults,
    /// The result of the last login with the stored credential.
    pub(in super::super) verification: Option<Verification>,
    /// An unfinished comparison with the servers of namesakes.
    pub(in super::super) readings: Option<Readings>,
}

/// The first half of a comparison with the servers of namesakes.
pub(in super::super) struct Readings {
    pub(in super::super) own: Option<ServerStart>,
    pub(in super::super) namesakes: Vec<Namesake>,
}

impl RunState {
    pub(in super::super) fn stored(&self) -> Option<&Stored> {
        self.stored.as_ref().ok()?.as_ref()
    }

    pub(in super::super) fn credential(&self) -> Option<&Credential> {
        self.stored().map(|stored| &stored.credential)
    }

    /// Returns the stored credential for an action that needs one. Without it, fails so that the action is decided again.
    pub(in super::super) fn require_stored(&self) -> Result<&Stored, Stop> {
        self.stored().ok_or(Stop::Outdated)
    }

    /// The stored credential without its passwords, as input for deciding what is due.
    pub(in super::super) fn login(&self) -> Option<StoredLogin<'_>> {
        self.credential().map(|credential| StoredLogin {
            username: &credential.username,
            has_next: credential.next.is_some(),
            rotation: &credential.rotation,
            evidence: credential.evidence.as_ref(),
            changed_at: credential.changed_at,
        })
    }

    /// Everything that this call has read and found out, as input for `duties::list`.
    pub(in super::super) fn server<'a>(&'a self, ownership: &'a Ownership) -> ServerView<'a> {
        let stored = self.stored.as_ref().map(|_| self.login()).map_err(String::as_str);
        ServerView { ownership, stored, guests: &self.guests, results: &self.results }
    }

    /// Replaces this call's copy of the stored credential. If the user or password differs, discards the results of earlier
    /// actions.
    pub(in super::super) fn replace_stored(&mut self, stored: Result<Option<Stored>, String>) {
        let before = std::mem::replace(&mut self.stored, stored).ok().flatten();
        let is_same = match (before, self.credential()) {
            (Some(Stored { credential: before, .. }), Some(now)) => {
                before.username == now.username && before.password == now.password
            }
            (before, now) => before.is_none() && now.is_none(),
        };
        if !is_same {
            self.reset_results();
        }
    }

    /// Discards the results of earlier actions, so that they are repeated. Keeps the failures, which are not retried in this
    /// call, and the fact that the unused owner role's password was removed.
    pub(in super::super) fn reset_results(&mut self) {
        let ActionResults { failures, is_owner_cleared, .. } = std::mem::take(&mut self.results);
        self.results = ActionResults { failures, is_owner_cleared, ..ActionResults::default() };
    }

    /// Keeps a credential that was just written to the credential store.
    pub(in super::super) fn set_stored(&mut self, stored: Stored) {
        self.replace_stored(Ok(Some(stored)));
    }
}

impl Worker<'_> {
    /// Decides whether the database and its roles on the server belong to this Database, from everything that this call has
    /// read.
    pub(in super::super) fn ownership(&self, state: &RunState) -> Ownership {
        let claimant = self.cluster().claimant(state.login());
        decide(&Evidence { claimant, catalog: &state.catalog, predecessors: &state.predecessors })
    }

    /// Decides whether the database and roles in `catalog` belong to this Database, without consulting stored credentials.
    pub(in super::super) fn ownership_in(&self, catalog: &Catalog) -> Ownership {
        decide(&Evidence { claimant: self.cluster().claimant(None), catalog, predecessors: &[] })
    }
}
