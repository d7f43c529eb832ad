//! Decides what may replace the login and the endpoint in the Tenant's Secret.
//!
//! The stored credential may come from a backup, or may not have reached the server yet. So it replaces a delivered password
//! only if Covenant has logged in with it since the last delivery, or has just set it. Likewise, an Instance's endpoint may
//! have a typo, so the Secret gets the last endpoint at which its login has worked.

use std::sync::Arc;

use jiff::Timestamp;
use sha2::{Digest as _, Sha256};

use crate::controller::database::server::Endpoint;

/// Identifies a user name and password, so that the password itself need not stay in memory.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct LoginDigest([u8; 32]);

impl LoginDigest {
    pub(crate) fn of(username: &str, password: &str) -> Self {
        Self(Sha256::new().chain_update(username).chain_update([0]).chain_update(password).finalize().into())
    }
}

/// What this process knows about the logins of one database.
#[derive(Clone, Default)]
pub(crate) struct TestedLogins {
    /// The login that has worked, or was set, since the last delivery.
    tested: Option<LoginDigest>,
    /// The login that the Secret was last seen to hold.
    delivered: Option<LoginDigest>,
    /// When that login was first seen there.
    seen_at: Option<Timestamp>,
    /// Where a login to the delivered database has last worked.
    pub(crate) endpoint: Option<Arc<Endpoint>>,
    /// Whether a login has worked since the last failed attempt to end one, which may have taken effect all the same. It is
    /// false in a new process, because its predecessor may have made such an attempt.
    pub(crate) is_confirmed: bool,
}

impl TestedLogins {
    /// Records that the server has accepted `login`, which may therefore be written to the Tenant's Secret.
    pub(crate) const fn record_test(&mut self, login: LoginDigest) {
        self.tested = Some(login);
        self.is_confirmed = true;
    }

    /// Records that the Tenant's Secret now holds `login`. It must be tested again before it may overwrite the Secret once
    /// more: if someone changes the password in the Secret, they may have changed it on the server too.
    pub(crate) fn record_delivery(&mut self, login: LoginDigest, now: Timestamp) {
        self.tested.take_if(|tested| *tested == login);
        if self.delivered.replace(login) != Some(login) {
            self.seen_at = Some(now);
        }
    }

    /// When a delivery first found `login` in the Secret, or finished writing it.
    pub(crate) fn first_seen(&self, login: LoginDigest) -> Option<Timestamp> {
        if self.delivered == Some(login) { self.seen_at } else { None }
    }

    /// Whether `stored` may overwrite another login in the Secret.
    pub(crate) fn may_replace(&self, stored: LoginDigest) -> bool {
        self.tested == Some(stored)
    }

    /// Whether someone else has changed the stored login. It must then be tested even if the Secret has it too, because
    /// both may have been restored.
    pub(crate) fn is_unknown(&self, stored: LoginDigest) -> bool {
        !self.may_replace(stored) && self.delivered.is_some_and(|delivered| delivered != stored)
    }
}
