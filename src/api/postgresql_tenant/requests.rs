//! Tracks requests for a new password, from the annotation to the status field that acknowledges them. Shared by Tenants
//! and Databases.

use serde_json::Value;

use super::rotation::Requests;
use crate::api::names;
use crate::format::shell::quote;

/// Flux removes what a field manager named `kubectl…` has added, so suggested commands use a name of their own.
const FIELD_MANAGER: &str = "covenant-request";

/// One of the two annotations.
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
        let answer = match self {
            Self::Rotate => "login.request",
            Self::Revoke => "login.revoked",
        };
        self.command(&format!("pgt {} --namespace {}", quote(name), quote(namespace)), answer)
    }

    /// The same on a Database.
    pub(crate) fn on_database(self, name: &str) -> String {
        let answer = match self {
            Self::Rotate => "rotation",
            Self::Revoke => "revocation",
        };
        self.command(&format!("pgdb {}", quote(name)), answer)
    }

    fn command(self, object: &str, answer: &str) -> String {
        format!(
            "request=$(date +%s) && kubectl annotate --overwrite {object} {}=$request --field-manager={FIELD_MANAGER} && \
             kubectl wait {object} --for=jsonpath='{{.status.{answer}}}'=$request --timeout=2m",
            self.annotation()
        )
    }
}

impl Requests {
    /// Whether there is no value.
    pub(crate) const fn is_empty(&self) -> bool {
        self.rotate.is_none() && self.revoke.is_none()
    }

    /// The values that differ from the completed requests in `answered`.
    pub(crate) fn unanswered(&self, answered: &Self) -> Self {
        Self {
            rotate: self.rotate.clone().filter(|_| self.wants_rotation(answered)),
            revoke: self.revoke.clone().filter(|_| self.wants_revocation(answered)),
        }
    }

    /// The object's effective requests. A new annotation value replaces the recorded one, because one new password
    /// satisfies both. A recorded request survives if its annotation is removed or reset to the completed value.
    pub(crate) fn in_force(object: &Value, recorded: &Self, answered: &Self) -> Self {
        let annotated = Self::of_object(object);
        annotated.unanswered(answered).or(&recorded.unanswered(answered)).or(&annotated)
    }
}

impl super::PostgreSQLTenantStatus {
    /// The Tenant's effective requests. A recorded `rotate` is dropped if `spec.rotation` is removed.
    pub(crate) fn requests(&self, tenant: &Value) -> Requests {
        let mut recorded = self.pending_requests.clone();
        recorded.rotate.take_if(|_| tenant.pointer("/spec/rotation").is_none());
        Requests::in_force(tenant, &recorded, &self.answered())
    }
}

impl crate::api::postgresql_database::PostgreSQLDatabaseStatus {
    /// The Database's effective requests.
    pub(crate) fn requests(&self, database: &Value) -> Requests {
        Requests::in_force(database, &self.pending_requests, &self.answered())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_recorded_request_outlives_its_annotation() {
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
