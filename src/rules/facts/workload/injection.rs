//! The label and the annotation by which a pod template asks for injection.

use serde_json::Value;

use crate::api::secret_contract::limits;
use crate::api::{names, raw};

/// The label that Velero adds to every object that it restores.
const RESTORED_LABEL: &str = "velero.io/restore-name";

/// A pod template's request for injection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InjectionRequest {
    /// The label `secrets.codepop.tech/inject`.
    pub label: InjectLabel,
    /// The distinct names in the annotation `secrets.codepop.tech/contracts`, truncated to one more than the limit.
    pub contracts: Vec<String>,
}

/// The value of the label. The webhook's `objectSelector` selects all but `Off`, so that a mistyped value is refused and not
/// overlooked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum InjectLabel {
    /// There is no label, or it is `"false"`, or Velero has restored the Pod with its variables.
    #[default]
    Off,
    /// It is `"true"`.
    On,
    /// It is anything else.
    Invalid,
}

impl InjectionRequest {
    /// The request in the `metadata` of a Pod, or of the pod template of another `kind`.
    pub(super) fn of_metadata(kind: &str, metadata: Option<&Value>) -> Self {
        if kind == "Pod" && is_restored(metadata) {
            return Self::default();
        }
        let label = match raw::field(raw::object(metadata, "labels"), names::INJECT_LABEL).map(Value::as_str)
        {
            None | Some(Some("false")) => InjectLabel::Off,
            Some(Some("true")) => InjectLabel::On,
            Some(_) => InjectLabel::Invalid,
        };
        let annotation = raw::text(raw::object(metadata, "annotations"), names::CONTRACTS_ANNOTATION);
        let mut contracts: Vec<String> = Vec::new();
        for name in annotation.unwrap_or_default().split(',').flat_map(str::split_whitespace) {
            if contracts.len() <= limits::CONTRACTS_PER_POD && contracts.iter().all(|known| known != name) {
                contracts.push(name.to_owned());
            }
        }
        Self { label, contracts }
    }

    /// Whether the webhook injects into its Pods, or refuses them.
    pub fn is_labelled(&self) -> bool {
        self.label != InjectLabel::Off
    }
}

/// Velero restores Pods without their owners and before the contracts, and needs them to restore their volumes. Such a Pod has
/// its variables already. Forging the label gains nothing: the Pod is admitted as its author wrote it.
fn is_restored(metadata: Option<&Value>) -> bool {
    raw::text(raw::object(metadata, "labels"), RESTORED_LABEL).is_some()
        && raw::items(metadata, "ownerReferences").next().is_none()
}
