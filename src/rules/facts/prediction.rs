//! What manifests tell about a Secret before it exists. Only `scan` and `check` predict; the controller reads the Secret.

use std::collections::BTreeSet;

use crate::api::Message;

/// What a Secret will hold. The default knows nothing.
#[derive(Debug, Default)]
pub struct Prediction {
    /// The keys that its makers list.
    pub keys: BTreeSet<String>,
    /// Whether the Secret has no other keys.
    pub is_complete: bool,
    /// The keys that a maker lists, but may leave out, such as the `ca.crt` of a Certificate.
    pub optional_keys: BTreeSet<String>,
    /// The Secret's `type`, if its makers determine it.
    pub type_: Option<String>,
    /// Whether the manifests have the Secret in encrypted form, as a SealedSecret or with SOPS.
    pub is_encrypted: bool,
    /// What will write the values, formatted for messages, such as `Certificate "web"`.
    pub made_by: Option<String>,
    /// Why the Secret may be another than the one that is predicted.
    pub doubt: Option<Doubt>,
}

/// Why a [`Prediction`] may not hold.
#[derive(Debug)]
pub enum Doubt {
    /// The Secret will not exist, for this reason.
    Missing(Message),
    /// The manifests do not tell which Secret the contract gets, for this reason.
    Unknown(Message),
    /// The new contract may let a sync through that the sync guard refuses in the cluster.
    AwaitsSync,
    /// The issuer of the Certificate has returned no CA certificate so far.
    MayLackCa,
    /// The maker may never write the Secret again.
    MayKeepOldKeys,
}

impl Prediction {
    /// All keys of the Secret, if those are known.
    pub fn exact_keys(&self) -> Option<&BTreeSet<String>> {
        self.is_complete.then_some(&self.keys)
    }

    /// Whether the Secret is certain to get `key`.
    pub fn has(&self, key: &str) -> bool {
        self.keys.contains(key) && !self.optional_keys.contains(key)
    }

    /// Whether an encrypted manifest shows all keys.
    pub const fn is_sealed(&self) -> bool {
        self.is_encrypted && self.is_complete
    }
}
