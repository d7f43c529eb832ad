//! Decides from the requests and the stored state whether a password changes, and how.

use jiff::Timestamp;

use super::{Method, Overlap, Rotation};
use crate::api::postgresql_tenant::rotation::{OverlapLimits, Requests, RotationPolicy};
use crate::controller::database::provision::Found;

/// The next step of a rotation with overlap.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum OverlapStep {
    /// Nothing is due.
    Done,
    /// Open the other login, verify it, and make it the current one.
    Switch,
    /// Give up a switch that is no longer wanted.
    Abandon,
    /// Record when the Tenant's Secret got the new login.
    AwaitDelivery,
    /// Close the old login if nothing uses it.
    Retire {
        /// The old login.
        previous: String,
        /// When the new one was delivered.
        delivered_at: Timestamp,
    },
}

/// The requests and the stored state, which together decide whether a password changes.
#[derive(Clone, Copy, Debug)]
pub struct RotationPlanner<'a> {
    /// The requests on the Database.
    pub database: &'a Requests,
    /// Those of its Tenant, if it has one that exists.
    pub tenant: Option<&'a Requests>,
    /// The UID of that Tenant.
    pub tenant_uid: Option<&'a str>,
    /// The Tenant's `spec.rotation`.
    pub policy: Option<RotationPolicy>,
    /// Whether the Database has a `spec.tenantRef`.
    pub is_taken: bool,
    /// The stored state.
    pub stored: &'a Rotation,
    /// Whether a next password is stored.
    pub has_next: bool,
    /// Whether the current login is the twin.
    pub uses_twin: bool,
}

impl RotationPlanner<'_> {
    /// Whether `revoke` has a new value on either object.
    pub fn wants_revocation(&self) -> bool {
        self.database.wants_revocation(&self.stored.database)
            || self.tenant.is_some_and(|tenant| tenant.wants_revocation(&self.stored.tenant))
    }

    /// Whether a reset is asked for by an annotation.
    pub fn wants_reset(&self) -> bool {
        self.wants_revocation() || self.database.wants_rotation(&self.stored.database)
    }

    pub(super) fn pending(&self) -> Option<Method> {
        self.has_next.then_some(self.stored.method)
    }

    /// The stored state with every request answered.
    pub fn answered(&self) -> Rotation {
        let stored = match self.tenant {
            Some(requests) => self.stored.with_answers(self.tenant_uid, requests.or(&self.stored.tenant)),
            None => self.stored.clone(),
        };
        Rotation { database: self.database.or(&self.stored.database), ..stored }
    }

    /// Whether rotation with overlap applies: the Tenant has opted in, or a second login is still in use.
    pub const fn is_rotating(&self) -> bool {
        self.policy.is_some() || self.has_two_logins()
    }

    pub(super) const fn has_two_logins(&self) -> bool {
        self.uses_twin || self.stored.overlap.is_some() || self.has_next
    }

    /// Whether the retired owner is to get LOGIN back, without a password. Schedulers such as pg_cron run the team's jobs as the
    /// owner, and `pg_user` lists only roles with LOGIN. While the twin is closed too, the team is locked out and stays so.
    pub fn owner_needs_login(&self, found: &Found) -> bool {
        // With a next password, another leader may be about to open the owner with it.
        let is_settled = self.uses_twin && self.stored.overlap.is_none() && !self.has_next;
        is_settled
            && found.own_twin().is_some_and(|twin| twin.can_login)
            && found.role.as_ref().is_some_and(|owner| !owner.can_login)
    }

    /// The overlap limits that apply.
    pub fn limits(&self) -> OverlapLimits {
        self.policy.map_or(self.stored.limits, |policy| policy.overlap)
    }

    /// [`RotationPolicy::due_time`], if the Tenant has a policy.
    pub fn due_time(&self, changed_at: Timestamp) -> Option<Timestamp> {
        self.policy?.due_time(changed_at)
    }

    /// The next step of a rotation with overlap. Requests that arrive while the old login is open wait, and are merged into one.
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

    /// The state after the switch away from the login `previous`.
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
