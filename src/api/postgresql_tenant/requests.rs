//! Tracks requests for a new password on Tenants and Databases.
//!
//! A user makes a *request* by setting the `rotate` or `revoke` annotation to a new value. The controller *records* that
//! value in `status.pendingRequests`. The request is *answered* when the new password is set and the status reports the
//! value as completed.

use serde_json::Value;

use super::rotation::Requests;
use crate::api::names;
use crate::format::shell::quote;

/// The kind of request for a new password: the `rotate` or the `revoke` annotation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Request {
    Rotate,
    Revoke,
}

impl Request {
    pub(crate) const fn annotation(self) -> &'static str {
        match self {
            Self::Rotate => names::ROTATE_ANNOTATION,
            Self::Revoke => names::REVOKE_ANNOTATION,
        }
    }

    /// The shell command that makes this request on a Tenant and waits until it is complete.
    pub(crate) fn on_tenant(self, namespace: &str, name: &str) -> String {
        format!("covenant {} pgt/{} --namespace {}", self.command(), quote(name), quote(namespace))
    }

    /// The shell command that makes this request on a Database and waits until it is complete.
    pub(crate) fn on_database(self, name: &str) -> String {
        format!("covenant {} pgdb/{}", self.command(), quote(name))
    }

    /// The name of the `covenant` command that makes this request.
    pub(crate) const fn command(self) -> &'static str {
        match self {
            Self::Rotate => "rotate",
            Self::Revoke => "revoke",
        }
    }
}

impl Requests {
    /// Whether neither `rotate` nor `revoke` is set.
    pub(crate) const fn is_empty(&self) -> bool {
        self.rotate.is_none() && self.revoke.is_none()
    }

    /// Returns the requests that are still pending. `answered` holds the last completed requests.
    pub(crate) fn unanswered(&self, answered: &Self) -> Self {
        Self {
            rotate: if self.wants_rotation(answered) { self.rotate.clone() } else { None },
            revoke: if self.wants_revocation(answered) { self.revoke.clone() } else { None },
        }
    }

    /// Returns the object's current requests for a new password. For each of `rotate` and `revoke`, the first match wins:
    ///
    /// 1. The annotation, if it differs from the last completed request in `answered`. One new password also satisfies any
    ///    older request.
    /// 2. The unfinished request in `recorded`, which is `status.pendingRequests`. So removing or reverting the annotation
    ///    does not cancel a request.
    /// 3. The annotation, although its request is already complete.
    pub(crate) fn in_force(object: &Value, recorded: &Self, answered: &Self) -> Self {
        let annotated = Self::of_object(object);
        annotated.unanswered(answered).or(&recorded.unanswered(answered)).or(&annotated)
    }
}

impl super::PostgreSQLTenantStatus {
    /// Returns the Tenant's current requests for a new password, from its `rotate` and `revoke` annotations and
    /// `status.pendingRequests`. A pending `rotate` in the status is ignored if the Tenant no longer has `spec.rotation`.
    pub(crate) fn requests(&self, tenant: &Value) -> Requests {
        let mut recorded = self.pending_requests.clone();
        if tenant.pointer("/spec/rotation").is_none() {
            recorded.rotate = None;
        }
        Requests::in_force(tenant, &recorded, &self.answered())
    }
}

impl crate::api::postgresql_database::PostgreSQLDatabaseStatus {
    /// Returns the Database's current requests for a new password, from its `rotate` and `revoke` annotations and
    /// `status.pendingRequests`.
    pub(crate) fn requests(&self, database: &Value) -> Requests {
        Requests::in_force(database, &self.pending_requests, &self.answered())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pending_request_survives_removing_its_annotation() {
        let revoke = |value: Option<&str>| Requests { rotate: None, revoke: value.map(str::to_owned) };
        for (annotated, recorded, answered, in_force) in [
            (None, Some("leak"), None, Some("leak")),
            (Some("git"), Some("leak"), Some("git"), Some("leak")),
            (Some("next"), Some("leak"), Some("git"), Some("next")),
            (Some("git"), Some("leak"), Some("leak"), Some("git")),
            (Some("git"), None, Some("git"), Some("git")),
            (None, Some("leak"), Some("leak"), None),
        ] {
            let object = json!({"metadata": {"annotations": {names::REVOKE_ANNOTATION: annotated}}});
            assert_eq!(Requests::in_force(&object, &revoke(recorded), &revoke(answered)), revoke(in_force));
        }
    }
}
