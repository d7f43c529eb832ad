//! Checks that an ExternalSecret's status is for its current generation and is not overdue.

use jiff::{SignedDuration, Timestamp};

use super::Verdict;
use crate::api::conditions::ContractReason;
use crate::format::rfc3339;
use crate::go::duration;
use crate::rules::facts::ExternalSecretFacts;

/// The operator's default refresh interval.
const DEFAULT_INTERVAL: SignedDuration = SignedDuration::from_hours(1);
/// The minimum grace period for a late refresh. A tenth of the interval is used if that is longer.
const LEAST_GRACE: SignedDuration = SignedDuration::from_mins(5);

/// Returns why the status is stale, or else when it will become stale, if ever.
pub(super) fn evaluate(
    name: &str,
    facts: &ExternalSecretFacts,
    now: Timestamp,
) -> Result<Option<Timestamp>, Verdict> {
    let stale = |summary: String| Verdict::unknown(ContractReason::ExternalSecretStale, summary);
    let report = |fault: &str| stale(format!("The report of ExternalSecret \"{name}\" {fault}"));
    // Treat an unknown policy as Periodic, the strictest.
    let is_periodic = !matches!(facts.refresh_policy.as_deref(), Some("CreatedOnce" | "OnChange"));
    let interval = interval(facts);
    // The operator syncs these once, and ignores later generations.
    let is_made_once = facts.refresh_policy.as_deref() == Some("CreatedOnce")
        || is_periodic && interval.is_some_and(|interval| !interval.is_positive());
    if !is_made_once && !is_synced(facts) {
        return Err(report(if facts.generation.and(synced_generation(facts)).is_some() {
            "is about an earlier version of it"
        } else {
            "does not say which version of it was synced: metadata.generation or \
             status.syncedResourceVersion is missing or malformed"
        }));
    }
    // Required under every policy: the operator sets it on each sync, so without it no sync has happened.
    let Some(refreshed) = facts.refresh_time.as_deref().and_then(rfc3339::parse) else {
        return Err(report("does not say when it was refreshed: status.refreshTime is missing or malformed"));
    };
    if !is_periodic {
        return Ok(None);
    }
    let Some(interval) = interval else {
        let summary = format!(
            "When the next refresh of ExternalSecret \"{name}\" is due is not known: its spec.refreshInterval is no \
             Go duration such as 1h"
        );
        return Err(stale(summary).advising("correct it"));
    };
    // Sync windows can delay a refresh for days, so skip the overdue check.
    if is_made_once || facts.sync_windows {
        return Ok(None);
    }
    let grace = LEAST_GRACE.max(interval / 10);
    match refreshed.checked_add(interval.saturating_add(grace)) {
        Ok(latest) if now > latest => Err(stale(format!(
            "The last refresh of ExternalSecret \"{name}\" is longer ago than its refreshInterval allows"
        ))),
        // The deadline itself is still on time.
        Ok(latest) => Ok(latest.checked_add(SignedDuration::from_nanos(1)).ok()),
        // The deadline overflows the timestamp, so it is never reached.
        Err(_) => Ok(None),
    }
}

fn interval(facts: &ExternalSecretFacts) -> Option<SignedDuration> {
    let Some(text) = &facts.refresh_interval else { return Some(DEFAULT_INTERVAL) };
    Some(SignedDuration::from_nanos(duration::parse(text).ok()?.nanoseconds()))
}

/// Whether the last sync was for the current generation.
pub(super) fn is_synced(facts: &ExternalSecretFacts) -> bool {
    facts.generation.is_some() && facts.generation == synced_generation(facts)
}

/// The number before the first dash of `status.syncedResourceVersion`.
fn synced_generation(facts: &ExternalSecretFacts) -> Option<i64> {
    let (number, _) = facts.synced_resource_version.as_deref()?.split_once('-')?;
    let digits = number.bytes().all(|byte| byte.is_ascii_digit());
    digits.then(|| number.parse().ok()).flatten()
}
