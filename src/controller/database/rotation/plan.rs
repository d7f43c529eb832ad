//! Decides whether and how to change a database's password. A *request* is the value of a `rotate` or `revoke` annotation.
//! It is *answered* once that value is stored with a new password.

use jiff::Timestamp;

use super::{Method, Overlap, Rotation};
use crate::api::postgresql_tenant::rotation::{OverlapLimits, Requests, RotationPolicy};
use crate::controller::database::provision::Found;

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

/// The inputs for deciding whether to change a database's password.
#[derive(Clone, Copy, Debug)]
pub struct RotationPlanner<'a> {
    /// The `rotate` and `revoke` requests on the Database.
    pub database: &'a Requests,
    /// The `rotate` and `revoke` requests on the Tenant. `None` if the Database has no existing Tenant.
    pub tenant: Option<&'a Requests>,
    /// The Tenant's UID.
    pub tenant_uid: Option<&'a str>,
    /// The Tenant's `spec.rotation`.
    pub policy: Option<RotationPolicy>,
    /// Whether the Database has a `spec.tenantRef`.
    pub is_taken: bool,
    /// The rotation state that is stored with the credential.
    pub stored: &'a Rotation,
    /// Whether a new password is stored but not in use yet.
    pub has_next: bool,
    /// Whether the current login is the twin (second login role) rather than the owner.
    pub uses_twin: bool,
}

impl RotationPlanner<'_> {
    /// Whether the Database or the Tenant has a `revoke` request that has not been handled yet.
    pub fn wants_revocation(&self) -> bool {
        self.database.wants_revocation(&self.stored.database)
            || self.tenant.is_some_and(|tenant| tenant.wants_revocation(&self.stored.tenant))
    }

    /// Whether an annotation requests an immediate password change: `revoke` on the Tenant or the Database, or `rotate` on
    /// the Database.
    pub fn wants_reset(&self) -> bool {
        self.wants_revocation() || self.database.wants_rotation(&self.stored.database)
    }

    pub(super) fn pending(&self) -> Option<Method> {
        self.has_next.then_some(self.stored.method)
    }

    /// Returns the stored state with all current `rotate` and `revoke` requests marked as handled.
    pub fn answered(&self) -> Rotation {
        let stored = match self.tenant {
            Some(requests) => self.stored.with_answers(self.tenant_uid, requests.or(&self.stored.tenant)),
            None => self.stored.clone(),
        };
        Rotation { database: self.database.or(&self.stored.database), ..stored }
    }

    /// Whether rotation alternates between two login roles: the Tenant has opted in, or a second login is still in use.
    pub const fn is_rotating(&self) -> bool {
        self.policy.is_some() || self.has_two_logins()
    }

    pub(super) const fn has_two_logins(&self) -> bool {
        self.uses_twin || self.stored.overlap.is_some() || self.has_next
    }

    /// Whether to give the owner role LOGIN again, without a password, after a rotation has switched to the second login
    /// role.
    ///
    /// The owner needs LOGIN because schedulers such as pg_cron run the team's jobs as the owner. Without LOGIN, it is also
    /// missing from `pg_user`.
    ///
    /// Returns false if the second login role is disabled too, because the team has then been locked out.
    pub fn owner_needs_login(&self, found: &Found) -> bool {
        // Do not restore LOGIN while a new password is pending, because restoring LOGIN also clears the owner's password.
        // Around a leader change, another controller process may be setting the new password on the owner.
        let is_settled = self.uses_twin && self.stored.overlap.is_none() && !self.has_next;
        is_settled
            && found.own_twin().is_some_and(|twin| twin.can_login)
            && found.role.as_ref().is_some_and(|owner| !owner.can_login)
    }

    /// Returns the minimum and maximum time for which the old and new logins both work. The limits come from
    /// `spec.rotation`, or from the stored state if that field was removed.
    pub fn limits(&self) -> OverlapLimits {
        self.policy.map_or(self.stored.limits, |policy| policy.overlap)
    }

    /// When the password set at `changed_at` is due for a scheduled rotation. `None` if the Tenant has no schedule.
    pub fn due_time(&self, changed_at: Timestamp) -> Option<Timestamp> {
        self.policy?.due_time(changed_at)
    }

    /// Decides the next step of a rotation that alternates between two login roles. New values of the `rotate` annotation
    /// are deferred until the old login is disabled, and then cause a single rotation.
    pub fn overlap_step(&self, changed_at: Timestamp, now: Timestamp) -> OverlapStep {
        let Some(tenant) = self.tenant else { return OverlapStep::Done };
        let is_due = match self.policy {
            Some(_) => {
                tenant.wants_rotation(&self.stored.tenant)
                    || self.due_time(changed_at).is_some_and(|due| due <= now)
            }
            None => self.uses_twin,
        };
        match self.stored.overlap.clone() {
            Some(Overlap { delivered_at: None, .. }) => OverlapStep::AwaitDelivery,
            Some(Overlap { previous, delivered_at: Some(delivered_at) }) => {
                OverlapStep::Retire { previous, delivered_at }
            }
            None if is_due => OverlapStep::Switch,
            None if self.has_next => OverlapStep::Abandon,
            None => OverlapStep::Done,
        }
    }

    /// Returns the state to store after switching from the role `previous` to the other login role.
    pub fn switched(&self, previous: &str) -> Rotation {
        let Rotation { tenant, .. } = self.stored;
        let rotate =
            self.tenant.and_then(|requests| requests.rotate.clone()).or_else(|| tenant.rotate.clone());
        Rotation {
            method: Method::default(),
            overlap: Some(Overlap { previous: previous.to_owned(), delivered_at: None }),
            limits: self.limits(),
            is_reset: false,
            ..self.stored.with_answers(self.tenant_uid, Requests { rotate, ..tenant.clone() })
        }
    }
}

#[cfg(test)]
mod tests;
