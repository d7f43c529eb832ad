//! Where `check` has read a contract's Secret, and what that means for its advice.

use crate::api::secret_contract::EffectiveContract;
use crate::rules::suggestion;
use crate::scan::redact;

/// Where the values of a contract's Secret were read.
pub(crate) enum Origin {
    /// In the input, or nowhere.
    Input,
    /// In the cluster. `keys` are the keys that the Secret has, if it exists and stays as it is.
    Cluster { keys: Vec<String> },
    /// In the cluster, where the Secret's maker cannot update them. `keys` are the keys that the Secret has.
    Frozen { advice: String, keys: Vec<String> },
    /// Nowhere, and only older versions of its operator let the ExternalSecret `maker` write them.
    Orphaned { maker: String },
}

impl Origin {
    /// What to do about a Secret that is not updated. Empty for any other Secret.
    pub(crate) fn advice(&self) -> &str {
        match self {
            Self::Frozen { advice, .. } => advice,
            Self::Input | Self::Cluster { .. } | Self::Orphaned { .. } => "",
        }
    }

    /// The key of the Secret in the cluster for which `missing` may be a typo.
    pub(crate) fn similar_key(&self, missing: &str, contract: &EffectiveContract<'_>) -> Option<&str> {
        let (Self::Cluster { keys } | Self::Frozen { keys, .. }) = self else { return None };
        let is_undeclared = |key: &&str| contract.keys.iter().all(|rule| rule.name != Some(*key));
        suggestion::nearest(missing, keys.iter().map(String::as_str).filter(is_undeclared)).map(redact::key)
    }
}
