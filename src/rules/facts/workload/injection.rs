//! Reads the label and the annotation with which a Pod requests *injection*: the webhook then adds the keys of the named
//! contracts to the Pod as environment variables.

use serde_json::Value;

use crate::api::secret_contract::limits;
use crate::api::{names, raw};

/// The label that Velero adds to every object that it restores.
const RESTORED_LABEL: &str = "velero.io/restore-name";

/// The label and the annotation with which a pod template asks the webhook to inject environment variables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InjectionRequest {
    /// The label `secrets.codepop.tech/inject`.
    pub label: InjectLabel,
    /// The contract names in the annotation `secrets.codepop.tech/contracts`, without duplicates. An overlong list is cut to
    /// `CONTRACTS_PER_POD + 1` names, so that validation still sees the excess.
    pub contracts: Vec<String>,
}

/// The value of the label `secrets.codepop.tech/inject`. The webhook's `objectSelector` matches every value except
/// `"false"`, so that a Pod with a mistyped value is rejected instead of silently ignored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum InjectLabel {
    /// The label is absent or `"false"`. Also used for a Pod that Velero has restored, which already has its variables.
    #[default]
    Off,
    /// The label is `"true"`.
    On,
    /// The label has any other value.
    Invalid,
}

impl InjectionRequest {
    /// Reads the label and the annotation from `metadata`, which belongs to a Pod or to the pod template of a workload of
    /// this `kind`.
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

    /// Whether the label is `On` or `Invalid`. In both cases the webhook handles the Pod: it injects variables or rejects
    /// the Pod.
    pub fn is_labelled(&self) -> bool {
        self.label != InjectLabel::Off
    }
}

/// Whether Velero restored this Pod from a backup. Such a Pod already has its variables, so it is admitted unchanged.
///
/// Velero creates the Pod without `ownerReferences`, and before the contracts exist. Rejecting the Pod would keep Velero
/// from restoring its volumes. Forging Velero's label is harmless, because nothing is injected.
fn is_restored(metadata: Option<&Value>) -> bool {
    raw::text(raw::object(metadata, "labels"), RESTORED_LABEL).is_some()
        && raw::items(metadata, "ownerReferences").next().is_none()
}
