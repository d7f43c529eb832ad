//! The status fields that track a Secret change until it reaches the Pods. The controller resumes from them after a
//! crash.

use std::fmt;

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::limits;

/// What the controller knows of the Secret's content.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
#[expect(clippy::struct_excessive_bools, reason = "independent fields of a stored status")]
pub struct Content {
    /// The keys that the fingerprint covers. Absent: all keys of the Secret.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = limits::KEYS), inner(length(max = 253)), extend("x-kubernetes-list-type" = "atomic"))]
    pub keys: Vec<String>,
    /// An HMAC of the content, with a key that the controller holds. Without that key it reveals nothing about the
    /// values, not even whether they are equal across contracts or changes.
    #[schemars(length(max = 128))]
    pub fingerprint: String,
    /// The time since which the content is known to be unchanged.
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub known_since: Timestamp,
    /// When the content last changed. Absent until the controller sees a change.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>", extend("format" = "date-time"))]
    pub changed_time: Option<Timestamp>,
    /// Whether the last change triggers restarts: `rotation.restartOnChange` has been true since that change.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub restarts: bool,
    /// Whether the Secret is immutable.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub immutable: bool,
    /// Whether that change replaced an immutable Secret.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub replaced_immutable: bool,
    /// Whether that change replaced a revoked credential: it came with a new `revokedTime`. Its restart is not delayed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub replaced_revoked: bool,
    /// The Secret's annotation `secrets.codepop.tech/revoked-at`, as it was last seen.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>", extend("format" = "date-time"))]
    pub revoked_time: Option<Timestamp>,
}

/// Whether the Pods of one workload have the Secret's content.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct WorkloadStatus {
    /// Kind of the workload.
    #[schemars(length(max = 63))]
    pub kind: String,
    /// Name of the workload.
    #[schemars(length(max = 253))]
    pub name: String,
    /// How many Pods started before the content changed and still run. Absent if they were not counted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub outdated_pods: Option<i64>,
    /// One of the reasons of the condition PodsCurrent.
    #[schemars(length(max = 64))]
    pub reason: String,
    /// Human-readable details.
    #[schemars(length(max = 1024))]
    pub message: String,
    /// The last restart that Covenant started for this contract.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart: Option<Restart>,
}

impl fmt::Display for WorkloadStatus {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} \"{}\": {}", self.kind, self.name, self.message)
    }
}

/// One restart of a workload. It is recorded before the workload is patched.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Restart {
    /// Running, Done, Stuck or Reverted.
    #[schemars(with = "String", length(max = 64))]
    pub state: RestartState,
    /// The `content.changedTime` that it is for.
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub for_change: Timestamp,
    /// The generation of the workload before the patch.
    #[schemars(range(min = 0))]
    pub generation: i64,
    /// When the controller started the restart.
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub start_time: Timestamp,
    /// How many Pods the rollout has created.
    #[schemars(range(min = 0))]
    pub updated_pods: i64,
    /// When the number of updated Pods last grew.
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub progress_time: Timestamp,
}

/// The progress of a restart.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub enum RestartState {
    /// Pods are being replaced.
    Running,
    /// The rollout has missed its progress deadline. It can still finish.
    Stuck,
    /// The annotation was removed before the rollout finished.
    Reverted,
    /// All Pods are new and available. Unknown states are also read as Done, which triggers no action.
    #[default]
    #[serde(other)]
    Done,
}

impl RestartState {
    /// Whether the rollout can still finish.
    pub const fn is_unfinished(self) -> bool {
        matches!(self, Self::Running | Self::Stuck)
    }

    /// The word in the status.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Running => "Running",
            Self::Stuck => "Stuck",
            Self::Reverted => "Reverted",
            Self::Done => "Done",
        }
    }
}
