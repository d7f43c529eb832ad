//! Recognizes an ExternalSecret whose changes do not reach its Secret for as long as that Secret exists.

use serde_json::Value;

use crate::rules::facts::{ExternalSecretFacts, SecretFacts};
use crate::rules::scan::ObjectRef;

/// What the manifest of an ExternalSecret says about updates of its Secret.
pub(super) struct UpdatePolicy {
    /// The setting that rules out further updates.
    setting: Option<&'static str>,
    /// Whether the operator would create the whole Secret again after a deletion.
    is_sole_writer: bool,
}

impl UpdatePolicy {
    /// Reads the policy of `manifest`. `stored` is its version in the cluster.
    pub(super) fn new(manifest: &Value, stored: &Value) -> Self {
        let facts = ExternalSecretFacts::of_object(manifest);
        let has_synced = ExternalSecretFacts::of_object(stored).synced_resource_version.is_some();
        let setting = if manifest.pointer("/spec/target/immutable") == Some(&Value::Bool(true)) {
            Some("target.immutable")
        } else if has_synced {
            facts.single_sync_setting()
        } else {
            None
        };
        let is_sole_writer = matches!(facts.creation_policy.as_deref(), None | Some("Owner" | "Orphan"));
        Self { setting, is_sole_writer }
    }

    /// Whether the manifest alone rules out updates, whatever the Secret is like.
    pub(super) fn rules_out_updates(&self) -> bool {
        self.setting.is_some()
    }

    /// If `maker` cannot update `secret`, says why.
    pub(super) fn freezes(&self, maker: &ObjectRef, secret: &SecretFacts) -> Option<Frozen> {
        if secret.terminating {
            return None;
        }
        let cause = match self.setting {
            Some(setting) => format!("{maker} has {setting}"),
            None if secret.immutable => "it is immutable".to_owned(),
            None => return None,
        };
        Some(Frozen { cause, is_sole_writer: self.is_sole_writer })
    }
}

/// Why a Secret in the cluster is not updated.
pub(super) struct Frozen {
    cause: String,
    /// Whether the operator would create the whole Secret again after a deletion.
    is_sole_writer: bool,
}

impl Frozen {
    /// Says how a change gets into the Secret.
    pub(super) fn advice(&self, manifest_lacks_required_key: bool) -> String {
        let steps = if manifest_lacks_required_key {
            "Do not delete it, because the ExternalSecret would create it without a required key. First give the \
             ExternalSecret and the contract the same keys"
        } else if self.is_sole_writer {
            "First apply the changed ExternalSecret without this rule. Then save the Secret's values and delete it, so \
             that all of them are fetched or generated again. Add the rule last"
        } else {
            "It may have keys of others, so do not delete it. Set refreshPolicy: OnChange, with a Secret that is not \
             immutable"
        };
        format!("the Secret in the cluster is not updated, because {}. {steps}", self.cause)
    }
}

/// Whether `manifest` makes an ExternalSecret sync again that has stopped. Changes that were held back then arrive.
pub(super) fn resumes(manifest: &Value, stored: &Value) -> bool {
    let syncs_once = |object| ExternalSecretFacts::of_object(object).single_sync_setting().is_some();
    syncs_once(stored) && !syncs_once(manifest)
}
