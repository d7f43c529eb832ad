//! The former planner of a *reset*, which replaces the owner role's password immediately.

use crate::controller::database::rotation::{Method, Rotation, RotationPlanner};

/// The progress of a reset, which replaces the owner role's password immediately.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Reset {
    /// No password reset is needed.
    #[default]
    NotRequested,
    /// A password reset is needed, and has not started.
    Requested,
    /// The new password is stored, but is not the current password yet.
    Begun,
}

/// The inputs for deciding whether to replace the owner role's password immediately.
#[doc(hidden)]
#[deprecated(note = "the controller lists a Database's duties instead")]
#[derive(Clone, Copy, Debug)]
pub struct ResetPlanner<'a> {
    /// The `rotate` and `revoke` requests, and the stored rotation state.
    pub rotation: RotationPlanner<'a>,
    /// The UID of the deleted Tenant that last used this Database.
    ///
    /// A Database without `spec.tenantRef` may have had a Tenant that its status does not show. The Database's own UID is
    /// then used as a placeholder.
    pub former_tenant: Option<&'a str>,
    /// Whether the twin (second login role) exists on the server, enabled or not.
    pub has_twin: bool,
    /// Whether the owner or the second login role has LOGIN.
    pub is_open: bool,
    /// Whether the team could log in before Covenant revoked access during an outage of the credential store. If so, the
    /// password reset enables the owner role again. This is the Database's `status.loginWasOpen`.
    pub was_open: bool,
}

impl ResetPlanner<'_> {
    /// Returns whether an immediate password reset is needed or in progress. It takes priority over a rotation that
    /// alternates between two login roles.
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn reset(&self) -> Reset {
        // A new `revoke` request takes priority, even over a password reset in progress. That reset may be blocked by a
        // session that uses the leaked password, and a revocation terminates such sessions.
        if self.rotation.wants_revocation() {
            return Reset::Requested;
        }
        if matches!(self.rotation.pending(), Some(Method::Reset { .. })) {
            return Reset::Begun;
        }
        if self.rotation.wants_reset()
            || self.is_still_disabled_by_revocation()
            || self.must_lock_out_former_tenant()
        {
            return Reset::Requested;
        }
        Reset::NotRequested
    }

    /// Returns the rotation state to store with the new password when a password reset begins. It marks all current
    /// `rotate` and `revoke` requests as answered.
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn begin(&self) -> Rotation {
        let rotation = &self.rotation;
        let method = self.method_of_new_reset();
        // `locked_out` names the deleted Tenant whose passwords no longer work. A Database with a second login role (twin)
        // needs another reset after `spec.tenantRef` is removed, and naming the Tenant now would suppress that reset.
        let needs_later_reset = self.has_twin && rotation.is_taken;
        let locked_out = if needs_later_reset { None } else { self.former_tenant };
        let answered = rotation.answered();
        Rotation { method, locked_out: locked_out.map(str::to_owned).or(answered.locked_out), ..answered }
    }

    /// Decides whether a new password reset also terminates sessions, and whether it gives the owner role LOGIN.
    fn method_of_new_reset(&self) -> Method {
        let rotation = &self.rotation;
        // This reset may replace an unfinished one, and must then do what that one had left to do.
        let pending_restores_login =
            matches!(rotation.pending(), Some(Method::Reset { opens_owner: true, .. }));
        let pending_ends_sessions =
            matches!(rotation.pending(), Some(Method::Reset { ends_sessions: true, .. }));

        // `was_open` means that a revocation disabled the logins, but could not store a new password. This reset finishes it.
        Method::Reset {
            // Also terminate sessions if the Database has no Tenant. The former Tenant's team could otherwise use an open
            // session to set the old password again.
            ends_sessions: rotation.wants_revocation()
                || self.was_open
                || pending_ends_sessions
                || rotation.tenant.is_none(),
            // The owner gets LOGIN if the team can log in now, or could before Covenant disabled its roles.
            opens_owner: self.is_open || self.was_open || pending_restores_login,
        }
    }

    /// Whether the logins are still disabled after a revocation that ran while the credential store was down. A password
    /// reset is then needed to restore access, even without a new `revoke` request.
    const fn is_still_disabled_by_revocation(&self) -> bool {
        self.was_open && !self.is_open
    }

    /// Whether a password reset is needed to lock out the former Tenant. This is the case if `spec.tenantRef` has been
    /// removed, and the former Tenant may still be able to use the second login role.
    fn must_lock_out_former_tenant(&self) -> bool {
        let has_access = self.has_twin && self.rotation.stored.locked_out.as_deref() != self.former_tenant;
        !self.rotation.is_taken && (has_access || self.rotation.has_two_logins())
    }
}
