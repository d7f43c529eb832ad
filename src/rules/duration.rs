//! Validates the fields that are Go durations.

use crate::go::duration;
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;
use crate::rules::limits;
use crate::rules::text::is_longer;

/// Whether a duration may be zero.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Zero {
    Allowed,
    Refused,
}

/// Validates a duration field, and adds any error to `findings`. Empty and overlong values are skipped, because the schema
/// check already reports them.
pub(super) fn validate(
    text: &str,
    zero: Zero,
    rule: RuleId,
    field: impl Fn() -> FieldPath,
    findings: &mut Findings,
) {
    if text.is_empty() || is_longer(text, limits::MAX_AGE_CHARACTERS as u64) {
        return;
    }
    let refuse = |detail: &str| Finding::invalid(rule, field(), Shown::text(text), detail);
    findings.push(match duration::parse(text).map(duration::GoDuration::nanoseconds) {
        Err(error) => {
            refuse(&format!("must be a Go duration (e.g. '{}h')", example_hours(text))).found(error)
        }
        Ok(..=0) if zero == Zero::Refused => refuse("must be greater than 0"),
        Ok(..0) => refuse("must be greater than or equal to 0"),
        Ok(nanoseconds) if nanoseconds > limits::MAX_AGE_NANOSECONDS => {
            refuse("must be less than or equal to 87600h (10 years)")
        }
        Ok(_) => return,
    });
}

/// The hours to show as an example. Go has no unit for days, so a number of days is converted if the result is allowed.
fn example_hours(text: &str) -> u32 {
    match text.strip_suffix('d').and_then(|days| days.parse::<u32>().ok()) {
        Some(days @ 1..=3650) => days * 24,
        _ => 720,
    }
}
