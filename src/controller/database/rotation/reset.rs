//! Plans a *reset*, which replaces the owner role's password immediately. A reset may also terminate sessions and restore
//! LOGIN.

use super::{Method, Rotation, RotationPlanner};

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
#[derive(Clone, Copy, Debug)]
pub struct ResetPlanner<'a> {
    /// The `rotate` and `revoke` requests, and the stored rotation state.
    pub rotation: RotationPlanner<'a>,
    /// The UID of the Database's last Tenant that was deleted. If none is recorded and `spec.tenantRef` is unset, the
    /// Database's own UID is used instead.
    pub former_tenant: Option<&'a str>,
    /// Whether the twin (second login role) exists on the server, enabled or not.
    pub has_twin: bool,
    /// Whether the owner or the second login role has LOGIN.
    pub is_open: bool,
    /// The Database's `status.loginWasOpen`. It is set just before a revocation disables the logins while the credential
    /// store is down, so that the reset can enable the owner role again.
    pub was_open: bool,
}

impl ResetPlanner<'_> {
    /// Returns whether an immediate password reset is needed or in progress. It takes priority over a rotation that
    /// alternates between two login roles.
    pub fn reset(&self) -> Reset {
        match self.rotation.pending() {
            // If the `revoke` annotation has a new value, restart any password reset in progress: a session with the leaked
            // password may be blocking that reset.
            _ if self.rotation.wants_revocation() => Reset::Requested,
            Some(Method::Reset { .. }) => Reset::Begun,
            _ if self.rotation.wants_reset() || self.is_left_closed() || self.is_reopened() => {
                Reset::Requested
            }
            _ => Reset::NotRequested,
        }
    }

    /// Returns the rotation state to store with the new password when a password reset begins.
    pub fn begin(&self) -> Rotation {
        let rotation = &self.rotation;
        let is_opening = matches!(rotation.pending(), Some(Method::Reset { opens_owner: true, .. }));
        let is_ending = matches!(rotation.pending(), Some(Method::Reset { ends_sessions: true, .. }));
        let method = Method::Reset {
            // If there is no Tenant, terminate sessions too. Any session belongs to the former Tenant's team, which could
            // use it to restore the old password.
            ends_sessions: rotation.wants_revocation()
                || self.was_open
                || is_ending
                || rotation.tenant.is_none(),
            opens_owner: self.is_open || self.was_open || is_opening,
        };
        // Record that the former Tenant has lost access. Skip this if the Database has a second login role and
        // `spec.tenantRef` is still set, so that removing `spec.tenantRef` triggers another reset.
        let locked_out = self.former_tenant.filter(|_| !(self.has_twin && rotation.is_taken));
        let answered = rotation.answered();
        Rotation { method, locked_out: locked_out.map(str::to_owned).or(answered.locked_out), ..answered }
    }

    /// Whether a revocation disabled the logins while the credential store was unavailable. If so, a reset must restore
    /// access, even if the `revoke` annotation is already marked as handled.
    const fn is_left_closed(&self) -> bool {
        self.was_open && !self.is_open
    }

    /// Whether `spec.tenantRef` has been removed from the Database, but the former Tenant may still have access through the
    /// twin (second login role).
    fn is_reopened(&self) -> bool {
        let has_access = self.has_twin && self.rotation.stored.locked_out.as_deref() != self.former_tenant;
        !self.rotation.is_taken && (has_access || self.rotation.has_two_logins())
    }
}

#[cfg(test)]
mod tests;
