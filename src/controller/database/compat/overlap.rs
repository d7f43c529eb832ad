//! The former planner of a rotation with overlap.

use jiff::Timestamp;

use crate::controller::database::rotation::{Method, Overlap, RotationPlanner};
use crate::controller::database::server::Catalog;

/// The next step of a rotation with overlap, which alternates between two login roles.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum OverlapStep {
    /// Nothing is due.
    Done,
    /// Enable the unused login role with a new password, verify it, and make it the current login.
    Switch,
    /// Cancel a switch of logins that was started but is no longer requested.
    Abandon,
    /// Wait until the Tenant's Secret has the new login, and record that time.
    AwaitDelivery,
    /// Disable the old login role once nothing uses it.
    Retire {
        /// The name of the old login role.
        previous: String,
        /// When the Tenant's Secret received the new login.
        delivered_at: Timestamp,
    },
}

impl RotationPlanner<'_> {
    pub(super) fn pending(&self) -> Option<Method> {
        self.has_next.then_some(self.stored.method)
    }

    /// Whether rotation alternates between two login roles: the Tenant has opted in, or a second login is still in use.
    #[doc(hidden)]
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub const fn is_rotating(&self) -> bool {
        self.policy.is_some() || self.has_two_logins()
    }

    /// Whether to give the owner role LOGIN again, without a password, after a rotation has switched to the second login
    /// role.
    ///
    /// The owner needs LOGIN because schedulers such as pg_cron run the team's jobs as the owner. Without LOGIN, it is also
    /// missing from `pg_user`.
    ///
    /// Returns false if the second login role is disabled too, because the team has then been locked out.
    #[doc(hidden)]
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn owner_needs_login(&self, found: &Catalog) -> bool {
        // Do not restore LOGIN while a new password is pending, because restoring LOGIN also clears the owner's password.
        // Around a leader change, another controller process may be setting the new password on the owner.
        let is_settled = self.uses_twin && self.stored.overlap.is_none() && !self.has_next;
        is_settled
            && found.own_twin().is_some_and(|twin| twin.can_login)
            && found.role.as_ref().is_some_and(|owner| !owner.can_login)
    }

    /// Decides the next step of a rotation that alternates between two login roles. New values of the `rotate` annotation
    /// are deferred until the old login is disabled, and then cause a single rotation.
    #[doc(hidden)]
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn overlap_step(&self, changed_at: Timestamp, now: Timestamp) -> OverlapStep {
        let Some(tenant) = self.tenant else { return OverlapStep::Done };
        let is_due = match self.policy {
            Some(_) => {
                tenant.wants_rotation(&self.stored.tenant)
                    || self.due_time(changed_at).is_some_and(|due| due <= now)
            }
            // `spec.rotation` was removed, so go back from the second role (twin) to the owner.
            None => self.uses_twin,
        };
        match self.stored.overlap.clone() {
            Some(Overlap { delivered_at: None, .. }) => OverlapStep::AwaitDelivery,
            Some(Overlap { previous, delivered_at: Some(delivered_at) }) => {
                OverlapStep::Retire { previous, delivered_at }
            }
            None if is_due => OverlapStep::Switch,
            // A new password is stored for a rotation that is no longer wanted.
            None if self.has_next => OverlapStep::Abandon,
            None => OverlapStep::Done,
        }
    }
}
