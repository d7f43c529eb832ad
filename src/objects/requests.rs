//! Finds the *requests* for a new password (the `rotate` and `revoke` annotations) that have not been carried out yet.

use super::{Database, Tenant};
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::rotation::Requests;

/// Picks the newest pending value for each of the `rotate` and `revoke` annotations. Values in `answered` have already been
/// carried out, and are skipped. The order of preference is:
///
/// 1. A new annotation value, which is not in `status.pendingRequests` (`recorded`) yet.
///
/// 2. A value that was reverted before the controller could save it in the status (`unrecorded`).
///
/// 3. The value that is already saved in the status.
fn pending(current: &Requests, unrecorded: &Requests, recorded: &Requests, answered: &Requests) -> Requests {
    let current = current.unanswered(answered);
    current.unanswered(recorded).or(&unrecorded.unanswered(answered)).or(&current)
}

impl Tenant {
    /// The `rotate` and `revoke` requests that have not been carried out yet. `rotate` is ignored without `spec.rotation`.
    pub(crate) fn pending_requests(&self) -> Requests {
        let status = &self.status;
        let mut pending =
            pending(&self.requests, &self.unrecorded, &status.pending_requests, &status.answered());
        if self.rotation.is_none() {
            pending.rotate = None;
        }
        pending
    }

    /// Whether the Tenant is waiting for the controller to revoke its password, as requested with the `revoke` annotation.
    ///
    /// False until the Tenant's status shows a delivered Secret. A new or restored Tenant has an empty status, so its
    /// annotation may be an old request that was already carried out.
    pub(crate) fn awaits_revocation(&self) -> bool {
        self.status.binding.is_some() && self.pending_requests().revoke.is_some()
    }
}

impl Database {
    /// The `rotate` and `revoke` requests that have not been carried out yet. Empty for an imported database, whose password
    /// Covenant never changes.
    pub(crate) fn pending_requests(&self) -> Requests {
        if self.is_import() {
            return Requests::default();
        }
        pending(&self.requests, &self.unrecorded, &self.status.pending_requests, &self.status.answered())
    }

    /// The requests whose new password is not in the Secret that the `tenant`'s status describes.
    pub(crate) fn undelivered_requests(&self, tenant: &PostgreSQLTenantStatus) -> Requests {
        self.pending_requests().or(&self.status.answered().unanswered(&tenant.answered_of_database()))
    }

    /// Whether `tenant` is being deleted, and this Database has recorded its release.
    pub(crate) fn has_released(&self, tenant: &Tenant) -> bool {
        tenant.metadata.is_deleting && self.release_of(&tenant.metadata.uid).is_some()
    }

    /// Whether a `revoke` request is pending and the status shows a verified database. See [`Tenant::awaits_revocation`].
    pub(crate) fn awaits_revocation(&self) -> bool {
        self.status.identity.is_some() && self.pending_requests().revoke.is_some()
    }
}
