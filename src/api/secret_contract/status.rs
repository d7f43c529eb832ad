//! The `status` of a `SecretContract`. Readers must allow for any field to be missing.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Content, WorkloadStatus, limits};
use crate::api::conditions::Condition;

/// The last evaluation of the contract, written only by Covenant.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SecretContractStatus {
    /// The generation of the contract that was evaluated. If it is lower than metadata.generation, the rest of the status
    /// describes an earlier spec.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub observed_generation: Option<i64>,
    /// The name, UID and resource version of the Secret that was evaluated. Absent if there is no Secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_secret: Option<ObservedSecret>,
    /// The time of the last periodic check or the last change of the result, whichever is later.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub last_checked_time: Option<String>,
    /// The required keys that the Secret does not have, sorted; at most 64 of them.
    #[schemars(length(max = limits::STATUS_FINDINGS), inner(length(max = 253)), extend("x-kubernetes-list-type" = "atomic"))]
    pub missing_keys: Vec<String>,
    /// How many required keys are missing, including those not listed.
    #[schemars(range(min = 0))]
    pub missing_key_count: i64,
    /// The values that break a rule, with one entry for each key and rule. Sorted; at most 64 entries.
    #[schemars(length(max = limits::STATUS_FINDINGS), extend("x-kubernetes-list-type" = "atomic"))]
    pub violations: Vec<Violation>,
    /// How many violations there are, including those not listed.
    #[schemars(range(min = 0))]
    pub violation_count: i64,
    /// The containers that cannot start, or do not consume the Secret as the contract requires. Sorted; at most 64 entries.
    #[schemars(length(max = limits::STATUS_FINDINGS), extend("x-kubernetes-list-type" = "atomic"))]
    pub workload_findings: Vec<WorkloadFinding>,
    /// How many workload findings there are, including those not listed.
    #[schemars(range(min = 0))]
    pub workload_finding_count: i64,
    /// Whether missingKeys, violations or workloadFindings was truncated to 64 entries.
    pub truncated: bool,
    /// The controller's record of the Secret's content, which it uses to detect changes. Present only if the contract names
    /// workloads.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<Content>,
    /// For each entry of `spec.workloadRefs`, whether its Pods run with the Secret's current content. CronJobs, Jobs and
    /// workloads with `consumption: ImagePull` are left out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = limits::WORKLOADS), extend("x-kubernetes-list-type" = "atomic"))]
    pub workloads: Vec<WorkloadStatus>,
    /// The conditions SecretExists, KeysValid, ExternalSecretReady, WorkloadsConfigured and RotationPolicySatisfied, and
    /// Ready, which summarises them. A contract with workloads also has PodsCurrent. Each condition applies only to the
    /// generation in its observedGeneration.
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"])
    )]
    pub conditions: Vec<Condition>,
}

/// Identifies the version of the Secret that was evaluated.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ObservedSecret {
    /// Name of the Secret.
    #[schemars(length(max = 253))]
    pub name: String,
    /// UID of the Secret; it changes when the Secret is replaced.
    #[schemars(length(max = 128))]
    pub uid: String,
    /// The resource version whose content was evaluated.
    #[schemars(length(max = 128))]
    pub resource_version: String,
}

/// A key whose value breaks one rule of the contract.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Violation {
    /// The key in the Secret's data.
    #[schemars(length(max = 253))]
    pub key: String,
    /// The rule that the value breaks: nonEmpty, minLength, maxLength, pattern, forbiddenPattern, format, minValidity,
    /// representation or plausibility. `representation` means that the value cannot be put into an environment variable.
    /// `plausibility` means that the value looks like a mistake; see `policy.requirePlausibleValues`.
    #[schemars(length(max = 63))]
    pub rule: String,
    /// Machine-readable reason; `covenant explain` describes it.
    #[schemars(length(max = 64))]
    pub reason: String,
    /// Human-readable details. They never contain any part of the value.
    #[schemars(length(max = 1024))]
    pub message: String,
}

/// A container that does not consume the Secret as the contract requires.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct WorkloadFinding {
    /// Kind of the workload.
    #[schemars(length(max = 63))]
    pub kind: String,
    /// Name of the workload.
    #[schemars(length(max = 253))]
    pub name: String,
    /// Name of the container; empty if the finding is about the whole pod template.
    #[schemars(length(max = 63))]
    pub container: String,
    /// The key that the finding is about; absent when it is about the container itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253))]
    pub key: Option<String>,
    /// Machine-readable reason; `covenant explain` describes it.
    #[schemars(length(max = 64))]
    pub reason: String,
    /// Human-readable details, with the next step if there is one.
    #[schemars(length(max = 1024))]
    pub message: String,
}
