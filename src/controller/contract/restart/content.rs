//! Detects changes of a Secret. Only two differing readings of the same keys count as a change; readings that
//! cannot be compared start a new record.

use jiff::{SignedDuration, Timestamp};

use super::after;
use crate::api::names::REVOKED_AT_ANNOTATION;
use crate::api::secret_contract::{Content, EffectiveContract, SecretContractStatus};
use crate::format::rfc3339;
use crate::rules::facts::SecretFacts;

/// A message authentication code under a secret key. A plain hash would let readers of the status test guesses of a password.
pub trait Mac {
    /// The code of a list of byte strings. Different lists have different codes.
    fn of(&self, parts: &[&[u8]]) -> String;
}

/// One reading of a contract's Secret.
pub struct Reading<'a> {
    /// The contract.
    pub contract: &'a EffectiveContract<'a>,
    /// The contract's UID.
    pub uid: &'a str,
    /// The Secret.
    pub secret: &'a SecretFacts,
    /// The last write to the Secret that the API server noted.
    pub written: Option<Timestamp>,
    /// A time after the reading.
    pub now: Timestamp,
}

impl Reading<'_> {
    /// Computes the new content record from the previous one in `stored`.
    pub fn record(&self, stored: &SecretContractStatus, mac: &impl Mac) -> Content {
        // Only fingerprints with the same prefix can be compared: same key, same contract, same name of the Secret.
        let prefix = mac.of(&[self.uid.as_bytes(), self.secret.name.as_bytes()]);
        let fingerprint = |content: &Content| format!("{prefix}:{}", self.code(content, mac));
        let written = self.written.map_or(self.now, |written| written.min(self.now));
        let revoked = self.revoked_time();
        let mut content = match stored.content.as_ref().filter(|last| last.fingerprint.starts_with(&prefix)) {
            None => Content { known_since: written, ..Content::default() },
            Some(last) if last.fingerprint == fingerprint(last) => last.clone(),
            Some(last) => {
                // Removing a key updates no time in `managedFields`, so `written` may be from an earlier
                // write.
                let checked = stored.last_checked_time.as_ref().and_then(|time| time.parse().ok());
                let time = if Some(written) > checked { written } else { self.now };
                // The time identifies the change.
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
        let mut keys: Vec<String> =
            self.contract.keys.iter().filter_map(|key| key.name).map(str::to_owned).collect();
        keys.sort_unstable();
        if !covers(&content.keys, &keys) {
            content.known_since = content.known_since.max(written);
        }
        content.keys = keys;
        content.restarts &= self.contract.restart_on_change;
        content.immutable = self.secret.immutable;
        content.revoked_time = revoked.or(content.revoked_time);
        content.fingerprint = fingerprint(&content);
        content
    }

    /// When the Secret's previous credential was revoked. A year before 0 could not be stored in the status.
    fn revoked_time(&self) -> Option<Timestamp> {
        let annotation = self.secret.annotations.get(REVOKED_AT_ANNOTATION)?;
        rfc3339::parse(str::from_utf8(annotation.expose()).ok()?)
            .filter(|time| *time >= Timestamp::UNIX_EPOCH)
    }

    /// Includes the UID and the time, so that the result cannot be compared with the MAC of a known value.
    fn code(&self, content: &Content, mac: &impl Mac) -> String {
        let since = content.known_since.as_second().to_be_bytes();
        let mut parts = vec![self.uid.as_bytes(), self.secret.name.as_bytes(), &since];
        for (key, value) in &self.secret.data {
            if covers(&content.keys, std::slice::from_ref(key)) {
                parts.extend([key.as_bytes(), value.expose()]);
            }
        }
        mac.of(&parts)
    }
}

/// Whether the sorted `keys` include `others`. An empty list stands for all keys.
fn covers(keys: &[String], others: &[String]) -> bool {
    keys.is_empty() || (!others.is_empty() && others.iter().all(|key| keys.binary_search(key).is_ok()))
}
