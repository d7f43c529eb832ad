//! Checks workloads with `consumption: ImagePull`, where the Secret holds registry credentials and no container needs it.

use super::{Declared, Finding};
use crate::api::conditions::WorkloadFindingReason::{self, NotAPullSecret, ReferenceMissing};
use crate::go::quote::quote_bounded;
use crate::rules::facts::{PodTemplate, SecretFacts};

const LIST_IT: &str = "add it there; if the Pods get it from their ServiceAccount, which Covenant does not read, remove this workload from \
     spec.workloadRefs";
const DECLARE_IT: &str = "the Pod pulls its images with this Secret: if no container needs it, set spec.workloadRefs[].consumption to ImagePull";

/// Checks that the Pod lists the Secret in `imagePullSecrets`, and that its type is usable there. Returns each finding with
/// its remedy.
pub(super) fn evaluate(pod: &PodTemplate, declared: &Declared<'_>) -> Vec<(Finding, &'static str)> {
    let secret = declared.secret;
    let mut findings = Vec::new();
    if !is_listed(pod, secret) {
        let error = format!("does not list Secret \"{secret}\" in imagePullSecrets");
        findings.push(((None, ReferenceMissing, error), LIST_IT));
    }

    if let Some(type_) = declared.type_.filter(|type_| !SecretFacts::PULL_TYPES.contains(type_)) {
        let type_ = quote_bounded(type_);
        let error = format!(
            "cannot pull images with Secret \"{secret}\": the kubelet ignores pull Secrets of the type {type_}"
        );
        findings.push(((None, NotAPullSecret, error), NotAPullSecret.next_step()));
    }
    findings
}

/// Chooses the advice for a container's finding. For a missing reference, the usual advice is to give the container the key.
/// That is wrong for an image pull Secret, because it would expose the registry credentials. Such a Secret gets different
/// advice.
pub(super) fn remedy(
    reason: WorkloadFindingReason,
    pod: &PodTemplate,
    declared: &Declared<'_>,
) -> &'static str {
    if reason == ReferenceMissing && is_listed(pod, declared.secret) {
        DECLARE_IT
    } else {
        reason.next_step()
    }
}

fn is_listed(pod: &PodTemplate, secret: &str) -> bool {
    pod.image_pull_secrets.iter().any(|name| name == secret)
}
