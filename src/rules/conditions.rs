//! Merges and compares conditions by type. Shared by all code that computes a status.

use jiff::Timestamp;

use super::text;
use crate::api::conditions::{Condition, ConditionStatus, MAX_CONDITIONS, MAX_MESSAGE_BYTES};

/// Formats a status timestamp: RFC 3339 in UTC, whole seconds.
pub fn time(now: Timestamp) -> String {
    // Truncating a valid timestamp cannot fail, so the fallback is never used.
    Timestamp::from_second(now.as_second()).unwrap_or(now).to_string()
}

/// The desired state of a condition.
pub struct Wanted<'a> {
    /// Its type.
    pub type_: &'a str,
    /// Whether it holds.
    pub status: ConditionStatus,
    /// Why, in one word.
    pub reason: &'a str,
    /// The message; truncated to the limit for conditions.
    pub message: String,
}

/// Returns the wanted conditions in order, followed by the stored conditions of other types.
///
/// `lastTransitionTime` changes only with the status. Foreign conditions are kept only up to the schema's limit;
/// otherwise a client that adds many could block our status writes for good.
pub fn merged<'a>(
    stored: &[Condition],
    wanted: impl IntoIterator<Item = Wanted<'a>>,
    generation: i64,
    now: Timestamp,
) -> Vec<Condition> {
    let mut conditions: Vec<Condition> = wanted
        .into_iter()
        .map(|wanted| {
            let before = stored.iter().find(|condition| condition.type_ == wanted.type_);
            let since = before
                .filter(|before| {
                    before.status == wanted.status && before.last_transition_time.parse::<Timestamp>().is_ok()
                })
                .map(|before| before.last_transition_time.clone());
            Condition {
                type_: wanted.type_.to_owned(),
                status: wanted.status,
                observed_generation: Some(generation),
                last_transition_time: since.unwrap_or_else(|| time(now)),
                reason: wanted.reason.to_owned(),
                message: text::cut(wanted.message, MAX_MESSAGE_BYTES),
            }
        })
        .collect();
    for condition in stored {
        if conditions.len() < MAX_CONDITIONS && conditions.iter().all(|ours| ours.type_ != condition.type_) {
            conditions.push(condition.clone());
        }
    }
    conditions
}

/// Whether two sets of conditions are equal, ignoring order and transition times.
pub fn same_ignoring_time(left: &[Condition], right: &[Condition]) -> bool {
    let timeless = |conditions: &[Condition]| {
        let mut conditions: Vec<Condition> = conditions
            .iter()
            .map(|condition| Condition { last_transition_time: String::new(), ..condition.clone() })
            .collect();
        conditions.sort_by(|left, right| left.type_.cmp(&right.type_));
        conditions
    };
    timeless(left) == timeless(right)
}
