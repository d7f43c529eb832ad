//! The state of a database's rotations. It is stored with the credential, so its serialized form must stay readable.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::api::postgresql_tenant::rotation::{OverlapLimits, Requests};

/// What is stored with a credential about its rotations. It holds no password.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Rotation {
    /// The Database's requests that were answered last, or that a reset is answering.
    pub database: Requests,
    /// The same for its Tenant.
    pub tenant: Requests,
    /// The UID of the Tenant that made those requests. Earlier releases did not store it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tenant_uid: Option<String>,
    /// The UID of the former Tenant whose password a reset has replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub locked_out: Option<String>,
    /// How the next password comes into use, if there is one.
    pub method: Method,
    /// The old login, as long as it is open.
    pub overlap: Option<Overlap>,
    /// The limits at the last switch of logins. They still apply after `spec.rotation` was removed.
    pub limits: OverlapLimits,
    /// Whether the current password came from a reset, so that the one before it stopped working at once.
    pub is_reset: bool,
}

/// How a next password comes into use.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Method {
    /// It replaces the owner's password, and the twin is closed.
    Reset {
        /// Whether all sessions are ended first.
        ends_sessions: bool,
        /// Whether the owner gets LOGIN. It does not if an administrator of the server had closed the logins.
        opens_owner: bool,
    },
    /// It is for the login that is not in use.
    Overlap,
}

impl Default for Method {
    /// The method of a next password that was stored without one.
    fn default() -> Self {
        Self::Reset { ends_sessions: false, opens_owner: false }
    }
}

/// The time in which both logins are open.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Overlap {
    /// The old login.
    pub previous: String,
    /// When the Tenant's Secret got the new one, by the API server's clock.
    pub delivered_at: Option<Timestamp>,
}

impl Rotation {
    /// The state with these answered requests of a Tenant.
    #[must_use]
    pub fn with_answers(&self, tenant_uid: Option<&str>, tenant: Requests) -> Self {
        let tenant_uid = tenant_uid.filter(|_| !tenant.is_empty()).map(str::to_owned);
        Self { tenant, tenant_uid, ..self.clone() }
    }

    /// The state for the Tenant with this UID, without the answers that another Tenant got.
    ///
    /// During a hand-back, `handed_back` has the new Tenant's requests. It comes from the manifest of the former one, so the
    /// values that both have are no new requests.
    #[must_use]
    pub fn for_tenant(&self, uid: &str, handed_back: Option<&Requests>) -> Self {
        let Requests { rotate, revoke } = self.tenant.clone();
        let answers = match (self.tenant_uid.as_deref(), handed_back) {
            (Some(asker), _) if asker == uid => return self.clone(),
            (_, Some(requests)) => Requests {
                rotate: rotate.filter(|value| requests.rotate.as_ref() == Some(value)),
                revoke: revoke.filter(|value| requests.revoke.as_ref() == Some(value)),
            },
            (None, None) => Requests { rotate, revoke },
            (Some(_), None) => Requests::default(),
        };
        self.with_answers(Some(uid), answers)
    }

    /// The state once the password of a reset is in use.
    #[must_use]
    pub fn after_reset(&self) -> Self {
        Self { method: Method::default(), overlap: None, is_reset: true, ..self.clone() }
    }

    /// The state after a switch to the login `unused` was given up. It may be open, and is closed like an old login. It was
    /// never delivered, so no Pod is old enough to have it.
    #[must_use]
    pub fn abandoned(&self, unused: &str) -> Self {
        let overlap = Overlap { previous: unused.to_owned(), delivered_at: Some(Timestamp::UNIX_EPOCH) };
        Self { method: Method::default(), overlap: Some(overlap), ..self.clone() }
    }
}
