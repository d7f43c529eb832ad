//! The key of the fingerprints in contracts. It is random, and kept in a Secret of the controller's namespace.

use aws_lc_rs::{hmac, rand};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kube::Client;
use zeroize::Zeroizing;

use crate::api::names::FINGERPRINT_SECRET;
use crate::cluster::stored_secret;
use crate::controller::contract::restart::content::Mac;
use crate::rules::facts::{Lookup, ReadFailure};

const ENTRY: &str = "key";
const KEY_BYTES: usize = 32;
const CODE_BYTES: usize = 16;

pub(super) struct FingerprintKey(hmac::Key);

impl FingerprintKey {
    /// Reads the key, or stores a new one if the Secret has none.
    pub(super) async fn load(client: &Client, namespace: &str) -> Result<Self, ReadFailure> {
        match Self::try_load(client, namespace).await {
            // A controller for other namespaces was faster.
            Err(ReadFailure::Status(409)) => Self::try_load(client, namespace).await,
            loaded => loaded,
        }
    }

    async fn try_load(client: &Client, namespace: &str) -> Result<Self, ReadFailure> {
        let secret = match stored_secret::read(client, namespace, FINGERPRINT_SECRET).await {
            Lookup::Found(secret) => secret,
            Lookup::Failed(failure) => return Err(failure),
            Lookup::Forbidden => return Err(ReadFailure::Status(403)),
            _ => return Err(ReadFailure::Status(404)),
        };
        if let Some(key) = secret.value(ENTRY).filter(|key| key.len() >= KEY_BYTES) {
            return Ok(Self::new(key));
        }
        let mut key = Zeroizing::new([0; KEY_BYTES]);
        rand::fill(key.as_mut_slice()).map_err(|_| ReadFailure::Internal)?;
        // The text of a refusal could quote the key.
        stored_secret::replace(client, &secret, &[(ENTRY, Some(key.as_slice()))])
            .await
            .map_err(|error| error.failure)?;
        Ok(Self::new(key.as_slice()))
    }

    fn new(key: &[u8]) -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, key))
    }
}

impl Mac for FingerprintKey {
    fn of(&self, parts: &[&[u8]]) -> String {
        let mut context = hmac::Context::with_key(&self.0);
        for part in parts {
            context.update(&(part.len() as u64).to_be_bytes());
            context.update(part);
        }
        URL_SAFE_NO_PAD.encode(context.sign().as_ref().get(..CODE_BYTES).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Stored fingerprints must stay comparable. The value is from Python's `hmac`.
    #[test]
    fn the_code_is_an_hmac_of_the_parts_with_their_lengths() {
        let key = FingerprintKey::new(&[1; KEY_BYTES]);
        assert_eq!(key.of(&[b"ab", b"c"]), "APfaOKl72v3aslGaPuAnLg");
        assert_ne!(key.of(&[b"ab", b"c"]), key.of(&[b"a", b"bc"]));
    }
}
