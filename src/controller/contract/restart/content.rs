//! Detects changes in a Secret's data by comparing its *fingerprint*, an HMAC of the counted keys and their values, with
//! the one in the contract's `status.content`. If the two cannot be compared, for example because the HMAC key was lost,
//! tracking starts again and no change is reported.

use jiff::{SignedDuration, Timestamp};

use super::after;
use super::keys::Keys;
use crate::api::names::REVOKED_AT_ANNOTATION;
use crate::api::secret_contract::{Content, EffectiveContract, SecretContractStatus};
use crate::format::rfc3339;
use crate::rules::facts::{Lookup, SecretFacts, WorkloadFacts};

/// Computes a keyed message authentication code (MAC) for fingerprints. With a plain hash, anyone who can read a contract's
/// status could test password guesses against it.
pub trait Mac {
    /// Computes the MAC of `parts`. The boundaries between parts count: `["ab", "c"]` and `["a", "bc"]` give different
    /// results.
    fn of(&self, parts: &[&[u8]]) -> String;
}

/// A contract and its Secret, as one reconcile read them.
pub struct Reading<'a> {
    /// The contract that refers to the Secret.
    pub contract: &'a EffectiveContract<'a>,
    /// The contract's UID.
    pub uid: &'a str,
    /// The Secret's metadata and data.
    pub secret: &'a SecretFacts,
    /// The entries of `spec.workloadRefs`, with their injected variables.
    pub workloads: &'a [Lookup<WorkloadFacts>],
    /// When the Secret was last written, according to the API server.
    pub written: Option<Timestamp>,
    /// The current time, taken after the Secret was read.
    pub now: Timestamp,
}

impl Reading<'_> {
    /// Computes the new `status.content` by comparing an HMAC of the Secret's data with the one in the `stored` status.
    pub fn record(&self, stored: &SecretContractStatus, mac: &impl Mac) -> Content {
        // A fingerprint is a prefix plus an HMAC of the Secret's data. The prefix identifies the HMAC key, the contract and
        // the Secret's name. Only fingerprints with the same prefix can be compared.
        let prefix = mac.of(&[self.uid.as_bytes(), self.secret.name.as_bytes()]);
        let fingerprint = |content: &Content| format!("{prefix}:{}", self.code(content, mac));
        let written = self.written.map_or(self.now, |written| written.min(self.now));
        let revoked = self.revoked_time();
        let last = stored.content.as_ref().filter(|last| last.fingerprint.starts_with(&prefix));
        let mut content = match last {
            None => Content { known_since: written, ..Content::default() },
            Some(last) if last.fingerprint == fingerprint(last) => last.clone(),
            Some(last) => {
                // Use the Secret's write time only if it is after the last check. Removing a key does not update the times
                // in `managedFields`, so `written` may belong to an earlier write.
                let checked = stored.last_checked_time.as_ref().and_then(|time| time.parse().ok());
                let time = if Some(written) > checked { written } else { self.now };
                // Restarts identify a change by its time, so make it at least a second later than the previous one.
                let time = time.max(after(last.known_since, SignedDuration::from_secs(1)));
                Content {
                    known_since: time,
                    changed_time: Some(time),
                    restarts: true,
                    replaced_immutable: last.immutable,
                    replaced_revoked: revoked.is_some() && revoked != last.revoked_time,
                    ..last.clone()
                }
            }
        };
        // The comparison above used the keys of the last record, so another selection of keys is never a change.
        let keys = Keys::counted(self.contract, self.workloads, last);
        if !Keys::recorded(&content).covers(&keys) {
            content.known_since = content.known_since.max(written);
        }
        content.empty_keys = keys.harmlessly_empty(self.secret, last);
        content.keys = keys.into_status();
        content.restarts &= self.contract.restart_on_change;
        content.immutable = self.secret.immutable;
        content.revoked_time = revoked.or(content.revoked_time);
        content.fingerprint = fingerprint(&content);
        content
    }

    /// The time in the Secret's `revoked-at` annotation, or `None` if it is before 1970. The time is copied to the
    /// contract's status, and this bound keeps out negative years, which the API server would reject.
    fn revoked_time(&self) -> Option<Timestamp> {
        let annotation = self.secret.annotations.get(REVOKED_AT_ANNOTATION)?;
        rfc3339::parse(str::from_utf8(annotation.expose()).ok()?)
            .filter(|time| *time >= Timestamp::UNIX_EPOCH)
    }

    /// The MAC of the Secret's tracked keys and values. The contract's UID and `known_since` are mixed in, so that equal
    /// values give different MACs in another contract or after another change.
    fn code(&self, content: &Content, mac: &impl Mac) -> String {
        let since = content.known_since.as_second().to_be_bytes();
        let mut parts = vec![self.uid.as_bytes(), self.secret.name.as_bytes(), &since];
        let keys = Keys::recorded(content);
        for (key, value) in &self.secret.data {
            if keys.contains(key) {
                parts.extend([key.as_bytes(), value.expose()]);
            }
        }
        mac.of(&parts)
    }
}
