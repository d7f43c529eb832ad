//! Manages the HMAC key for the fingerprints with which contracts detect a changed Secret. The key is random, and is stored
//! in a Secret in the controller's namespace.

use std::time::Duration;

use aws_lc_rs::{hmac, rand};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures::StreamExt as _;
use k8s_openapi::api::core::v1::Secret;
use kube::core::ApiResource;
use kube::{Api, Client};
use tokio::sync::{Notify, OnceCell};
use zeroize::Zeroizing;

use crate::api::names::FINGERPRINT_SECRET;
use crate::cluster::{stored_secret, watch};
use crate::controller::contract::restart::content::Mac;
use crate::rules::facts::{Lookup, ReadFailure};

const ENTRY: &str = "key";
const KEY_BYTES: usize = 32;
const CODE_BYTES: usize = 16;
/// The pause after a failed attempt to restore the Secret that stores the HMAC key.
const RETRY: Duration = Duration::from_secs(10);

/// Holds the HMAC key, and loads it when the first contract needs it.
pub(crate) struct KeyStore {
    client: Client,
    /// The controller's own namespace.
    namespace: String,
    key: OnceCell<FingerprintKey>,
    loaded: Notify,
}

impl KeyStore {
    pub(super) fn new(client: Client, namespace: String) -> Self {
        Self { client, namespace, key: OnceCell::new(), loaded: Notify::new() }
    }

    /// Returns the HMAC key. The first call reads it from its Secret, or generates and stores one if the Secret has none.
    pub(super) async fn get(&self) -> Result<&FingerprintKey, ReadFailure> {
        let load = async || {
            let mut random = Zeroizing::new([0; KEY_BYTES]);
            rand::fill(random.as_mut_slice()).map_err(|_| ReadFailure::Internal)?;
            self.read_or_store(random.as_slice()).await
        };
        let key = self.key.get_or_try_init(load).await?;
        self.loaded.notify_one();
        Ok(key)
    }

    /// Watches the key's Secret, and writes the key back if it is removed, as by `kubectl replace` or Argo CD's
    /// `Replace=true`. Never returns.
    ///
    /// Otherwise the next controller process would generate a new key. It could not compare the stored fingerprints, and
    /// would miss Secrets that changed while no controller was running.
    pub(crate) async fn restore_when_emptied(&self) {
        self.loaded.notified().await;
        let secrets = ApiResource::erase::<Secret>(&());
        let api = Api::namespaced_with(self.client.clone(), &self.namespace, &secrets);
        let mut changes = watch::changes_of(api, FINGERPRINT_SECRET, "the fingerprint key");

        while changes.next().await.is_some()
            && let Some(key) = self.key.get()
        {
            loop {
                match self.read_or_store(&key.bytes).await {
                    // No need to retry if the Secret is missing: the watch fires when it is recreated.
                    Ok(_) | Err(ReadFailure::Status(404)) => break,
                    Err(failure) => {
                        tracing::warn!(
                            "cannot check or restore the key in Secret {FINGERPRINT_SECRET}: {failure}"
                        );
                        tokio::time::sleep(RETRY).await;
                    }
                }
            }
        }
    }

    /// Returns the HMAC key from its Secret. If the Secret has no key, stores `fallback` there and returns that.
    async fn read_or_store(&self, fallback: &[u8]) -> Result<FingerprintKey, ReadFailure> {
        match self.try_read_or_store(fallback).await {
            // Another controller, which serves other namespaces, stored a key first. Try again to read that key.
            Err(ReadFailure::Status(409)) => self.try_read_or_store(fallback).await,
            result => result,
        }
    }

    async fn try_read_or_store(&self, fallback: &[u8]) -> Result<FingerprintKey, ReadFailure> {
        let secret = match stored_secret::read(&self.client, &self.namespace, FINGERPRINT_SECRET).await {
            Lookup::Found(secret) => secret,
            Lookup::Failed(failure) => return Err(failure),
            Lookup::Forbidden => return Err(ReadFailure::Status(403)),
            _ => return Err(ReadFailure::Status(404)),
        };
        if let Some(key) = secret.value(ENTRY).filter(|key| key.len() >= KEY_BYTES) {
            return Ok(FingerprintKey::new(key));
        }

        // Drop the error message, which could quote the key.
        stored_secret::replace(&self.client, &secret, &[(ENTRY, Some(fallback))])
            .await
            .map_err(|error| error.failure)?;
        Ok(FingerprintKey::new(fallback))
    }
}

pub(super) struct FingerprintKey {
    hmac: hmac::Key,
    bytes: Zeroizing<Vec<u8>>,
}

impl FingerprintKey {
    fn new(key: &[u8]) -> Self {
        Self { hmac: hmac::Key::new(hmac::HMAC_SHA256, key), bytes: Zeroizing::new(key.to_vec()) }
    }
}

impl Mac for FingerprintKey {
    fn of(&self, parts: &[&[u8]]) -> String {
        let mut context = hmac::Context::with_key(&self.hmac);
        for part in parts {
            context.update(&(part.len() as u64).to_be_bytes());
            context.update(part);
        }
        URL_SAFE_NO_PAD.encode(context.sign().as_ref().get(..CODE_BYTES).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
    use crate::cluster::fake_api::{self, FAILURES, FakeApi};
    use crate::controller::contract::restart::content::Reading;

    /// Pins the algorithm, because stored fingerprints must stay comparable after an upgrade. The expected value was
    /// computed with Python's `hmac`.
    #[test]
    fn the_code_is_an_hmac_of_the_parts_with_their_lengths() {
        let key = FingerprintKey::new(&[1; KEY_BYTES]);
        assert_eq!(key.of(&[b"ab", b"c"]), "APfaOKl72v3aslGaPuAnLg");
        assert_ne!(key.of(&[b"ab", b"c"]), key.of(&[b"a", b"bc"]));
    }

    #[tokio::test]
    async fn a_key_that_cannot_be_read_is_not_replaced() {
        let api = FakeApi::with(&format!("secrets/{FINGERPRINT_SECRET}"), &json!({}));
        let store = KeyStore::new(api.client(), "own".to_owned());
        for code in FAILURES {
            api.fail("secrets", code);
            assert_eq!(store.get().await.err(), Some(ReadFailure::Status(code)));
        }
        assert!(api.writes().is_empty());
    }

    #[test]
    fn only_fingerprints_of_the_same_contract_and_secret_name_are_compared() {
        let record = |stored: &SecretContractStatus, uid: &str, name: &str, password: &str| {
            let secret = fake_api::stored(&json!({"stringData": {"password": password}})).to_string();
            let secret =
                &stored_secret::StoredSecret::of_json(secret.as_bytes(), "team", name).unwrap().into_facts();
            let contract = &EffectiveContract::of_spec(None);
            let now = jiff::Timestamp::UNIX_EPOCH;
            Reading { contract, uid, secret, workloads: &[], written: None, now }
                .record(stored, &FingerprintKey::new(&[1; KEY_BYTES]))
        };
        let empty = SecretContractStatus::default();
        let stored = SecretContractStatus { content: Some(record(&empty, "c1", "db", "one")), ..empty };
        for (uid, name, is_change) in [("c1", "db", true), ("c2", "db", false), ("c1", "other", false)] {
            assert_eq!(record(&stored, uid, name, "two").changed_time.is_some(), is_change, "{uid}, {name}");
        }
    }
}
