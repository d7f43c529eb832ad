//! Decides from the requests and the stored state whether a password changes, and how.

use jiff::Timestamp;

use super::{Method, Overlap, Rotation};
use crate::api::postgresql_tenant::rotation::{OverlapLimits, Requests, RotationPolicy};

/// How far a reset is.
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

/// What is asked for and what is stored: all that decides whether a password changes.
#[derive(Clone, Copy, Debug)]
pub struct RotationPlanner<'a> {
    /// The annotations of the Database.
    pub database: &'a Requests,
    /// Those of its Tenant, if it has one that exists.
    pub tenant: Option<&'a Requests>,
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

    fn pending(&self) -> Option<Method> {
        self.has_next.then_some(self.stored.method)
    }

    /// Whether a reset is asked for or under way. It goes before a rotation with overlap.
    pub fn reset(&self) -> Reset {
        match self.pending() {
            // A session with the leaked password may be what holds up the reset that has begun.
            _ if self.wants_revocation() => Reset::Requested,
            Some(Method::Reset { .. }) => Reset::Begun,
            // The next Tenant may not be able to take a second user name.
            _ if self.wants_reset() || (!self.is_taken && self.has_two_logins()) => Reset::Requested,
            _ => Reset::NotRequested,
        }
    }

    /// The stored state with every request answered.
    pub fn answered(&self) -> Rotation {
        let Rotation { database, tenant, .. } = self.stored;
        Rotation {
            database: self.database.or(database),
            tenant: self.tenant.map_or_else(|| tenant.clone(), |requests| requests.or(tenant)),
            ..self.stored.clone()
        }
    }

    /// The state to store with the password of a reset. `is_open` says whether one of the logins may log in.
    pub fn begin_reset(&self, is_open: bool) -> Rotation {
        let method = Method::Reset {
            // Without a Tenant, a session can only be the former team's, and it could set the old password again.
            ends_sessions: self.wants_revocation() || self.tenant.is_none(),
            opens_owner: is_open || matches!(self.pending(), Some(Method::Reset { opens_owner: true, .. })),
        };
        Rotation { method, ..self.answered() }
    }

    /// Whether rotation with overlap applies: the Tenant has opted in, or a second login is still in use.
    pub const fn is_rotating(&self) -> bool {
        self.policy.is_some() || self.has_two_logins()
    }

    const fn has_two_logins(&self) -> bool {
        self.uses_twin || self.stored.overlap.is_some() || self.has_next
    }

    /// The overlap limits that apply.
    pub fn limits(&self) -> OverlapLimits {
        self.policy.map_or(self.stored.limits, |policy| policy.overlap)
    }

    /// [`RotationPolicy::due_time`], if the Tenant has a policy.
    pub fn due_time(&self, changed_at: Timestamp) -> Option<Timestamp> {
        self.policy?.due_time(changed_at)
    }

    /// The next step with overlap. Requests that come while the old login is open wait, and then become one.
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
            tenant: Requests { rotate, ..tenant.clone() },
            method: Method::default(),
            overlap: Some(Overlap { previous: previous.to_owned(), delivered_at: None }),
            limits: self.limits(),
            is_reset: false,
            ..self.stored.clone()
        }
    }
}

#[cfg(test)]
mod tests;
