//! Decides whether the owner gets a new password at once, and what else that reset does.

use super::{Method, Rotation, RotationPlanner};

/// The progress of a reset.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Reset {
    /// None is asked for.
    #[default]
    NotRequested,
    /// One is asked for.
    Requested,
    /// Its password is stored.
    Begun,
}

/// The inputs of a reset.
#[derive(Clone, Copy, Debug)]
pub struct ResetPlanner<'a> {
    /// The requests and the stored state.
    pub rotation: RotationPlanner<'a>,
    /// The UID of the last Tenant that has released the Database.
    pub former_tenant: Option<&'a str>,
    /// Whether the server has the twin, open or not.
    pub has_twin: bool,
    /// Whether one of the logins is open on the server.
    pub is_open: bool,
    /// The Database's `status.loginWasOpen`.
    pub was_open: bool,
}

impl ResetPlanner<'_> {
    /// Whether a reset is asked for or under way. It goes before a rotation with overlap.
    pub fn reset(&self) -> Reset {
        match self.rotation.pending() {
            // A session with the leaked password may be what holds up the reset that has begun.
            _ if self.rotation.wants_revocation() => Reset::Requested,
            Some(Method::Reset { .. }) => Reset::Begun,
            _ if self.rotation.wants_reset() || self.is_left_closed() || self.is_reopened() => {
                Reset::Requested
            }
            _ => Reset::NotRequested,
        }
    }

    /// The state to store with the new password.
    pub fn begin(&self) -> Rotation {
        let rotation = &self.rotation;
        let is_opening = matches!(rotation.pending(), Some(Method::Reset { opens_owner: true, .. }));
        let is_ending = matches!(rotation.pending(), Some(Method::Reset { ends_sessions: true, .. }));
        let method = Method::Reset {
            // Without a Tenant, a session can only be the former team's, and it could set the old password again.
            ends_sessions: rotation.wants_revocation()
                || self.was_open
                || is_ending
                || rotation.tenant.is_none(),
            opens_owner: self.is_open || self.was_open || is_opening,
        };
        // With a twin, each re-opening gets a revocation of its own, so an earlier reset does not count.
        let locked_out = self.former_tenant.filter(|_| !(self.has_twin && rotation.is_taken));
        let answered = rotation.answered();
        Rotation { method, locked_out: locked_out.map(str::to_owned).or(answered.locked_out), ..answered }
    }

    /// Whether a revocation has closed the logins without the store. They need a new password even if the store then shows that
    /// the request was answered before.
    const fn is_left_closed(&self) -> bool {
        self.was_open && !self.is_open
    }

    /// Whether a Database with a twin was re-opened, and its former Tenant is not locked out yet.
    fn is_reopened(&self) -> bool {
        let has_access = self.has_twin && self.rotation.stored.locked_out.as_deref() != self.former_tenant;
        !self.rotation.is_taken && (has_access || self.rotation.has_two_logins())
    }
}

#[cfg(test)]
mod tests;
