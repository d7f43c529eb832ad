//! The `Condition` struct that all four kinds share, and enums of all condition types and reasons.
//!
//! The doc comments on the enums' variants are shown to users: `covenant explain` prints them. The code that merges and
//! compares conditions is in `rules::conditions`.

mod access;
mod contract;
mod database;
mod health;
mod pods;

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use access::AccessReason;
pub use contract::{
    ContractCondition, ContractReason, ViolationReason, ViolationRule, WorkloadFindingReason,
};
pub use database::{
    DatabaseCondition, DatabaseReason, InstanceReason, PasswordChangeReason, ReachabilityReason,
    RotationReason, TenantReason,
};
pub use health::Health;
pub use pods::{PodsCondition, PodsReason};

/// The name of the summary condition that every kind has.
pub const READY: &str = "Ready";
/// The maximum length of a message in `status`, in bytes.
pub const MAX_MESSAGE_BYTES: usize = 1024;
/// The maximum number of conditions that the schema allows in one object.
pub const MAX_CONDITIONS: usize = 16;

/// The status of a condition. Any value other than True and False is read as Unknown.
#[derive(
    Clone, Copy, Debug, Default, Deserialize, Eq, Hash, JsonSchema, Ord, PartialEq, PartialOrd, Serialize,
)]
pub enum ConditionStatus {
    /// The condition is met.
    True,
    /// The condition is not met.
    False,
    /// Covenant could not determine whether the condition is met.
    #[default]
    #[serde(other)]
    Unknown,
}

impl ConditionStatus {
    /// The value of `status.conditions[].status`.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::True => "True",
            Self::False => "False",
            Self::Unknown => "Unknown",
        }
    }
}

impl fmt::Display for ConditionStatus {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.as_str())
    }
}

/// A standard Kubernetes status condition: one observation about the object.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("required" = ["lastTransitionTime", "message", "reason", "status", "type"]))]
pub struct Condition {
    /// What the condition is about, for example Ready. At most one condition of each type.
    #[serde(rename = "type", default)]
    #[schemars(length(min = 1, max = 63))]
    pub type_: String,
    /// True, False, or Unknown if it could not be determined. Rely on it only if observedGeneration equals the object's
    /// metadata.generation.
    #[serde(default)]
    pub status: ConditionStatus,
    /// The generation of the object that this condition was evaluated for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub observed_generation: Option<i64>,
    /// When the condition's status last changed. A change of only the reason or message does not update this time.
    #[serde(default)]
    #[schemars(extend("format" = "date-time"))]
    pub last_transition_time: String,
    /// Machine-readable reason, from a fixed list. `covenant explain` describes each reason.
    #[serde(default)]
    #[schemars(length(min = 1, max = 64))]
    pub reason: String,
    /// Human-readable details, with the next step if there is one. At most 1 KiB.
    #[serde(default)]
    #[schemars(length(min = 1, max = 1024))]
    pub message: String,
}

impl Condition {
    pub(crate) fn find<'a>(conditions: &'a [Self], type_: &str) -> Option<&'a Self> {
        conditions.iter().find(|condition| condition.type_ == type_)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_condition_of_a_later_version_still_parses() {
        let read: Condition = serde_json::from_value(json!({
            "type": "Novel", "status": "Perhaps", "reason": "Unheard", "extra": {"a": 1}
        }))
        .unwrap();
        assert_eq!(read.status, ConditionStatus::Unknown);
        assert_eq!(read.reason, "Unheard");
        assert_eq!(read.message, "");
    }

    #[test]
    fn reasons_round_trip_and_have_descriptions() {
        for reason in ContractReason::ALL {
            assert_eq!(ContractReason::from_word(reason.as_str()), Some(*reason));
            assert!(reason.explain().trim().len() > 20, "{reason} is not explained");
            assert!(reason.as_str().len() <= 64);
        }
        assert_eq!(ViolationRule::NonEmpty.as_str(), "nonEmpty");
        assert_eq!(ContractReason::from_word("Nonsense"), None);
    }
}
