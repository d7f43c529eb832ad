//! Checks that an ExternalSecret's status is up to date: it describes the current generation, and no refresh is overdue.

use jiff::{SignedDuration, Timestamp};

use super::Verdict;
use crate::api::conditions::ContractReason;
use crate::format::rfc3339;
use crate::go::duration;
use crate::rules::facts::ExternalSecretFacts;

/// The External Secrets Operator's default for `spec.refreshInterval`.
const DEFAULT_INTERVAL: SignedDuration = SignedDuration::from_hours(1);
/// A refresh counts as overdue when it is late by this much or by a tenth of the refresh interval, whichever is longer.
const MIN_GRACE: SignedDuration = SignedDuration::from_mins(5);

/// Returns `Err` if the ExternalSecret's status is stale. Otherwise returns the time when it will become stale, if ever.
pub(super) fn evaluate(
    name: &str,
    facts: &ExternalSecretFacts,
    now: Timestamp,
) -> Result<Option<Timestamp>, Verdict> {
    let stale = |summary: String| Verdict::unknown(ContractReason::ExternalSecretStale, summary);
    let report = |problem: &str| stale(format!("The status of ExternalSecret \"{name}\" {problem}"));
    // Treat an unknown `refreshPolicy` as Periodic, which has the strictest checks.
    let is_periodic = !matches!(facts.refresh_policy.as_deref(), Some("CreatedOnce" | "OnChange"));
    let interval = interval(facts);

    // With CreatedOnce or a zero interval, the operator syncs only once and ignores later spec changes. So skip the check
    // that it has synced the current generation.
    let syncs_once = facts.single_sync_setting().is_some();
    if !syncs_once && !is_synced(facts) {
        return Err(report(if facts.generation.and(synced_generation(facts)).is_some() {
            "describes an earlier version of its spec"
        } else {
            "does not say which version of it was synced: metadata.generation or \
             status.syncedResourceVersion is missing or malformed"
        }));
    }

    // `refreshTime` is required under every refresh policy, because the operator sets it on each sync.
    let Some(refreshed) = facts.refresh_time.as_deref().and_then(rfc3339::parse) else {
        return Err(report("does not say when it was refreshed: status.refreshTime is missing or malformed"));
    };

    if !is_periodic {
        return Ok(None);
    }
    let Some(interval) = interval else {
        let summary = format!(
            "Covenant cannot tell when ExternalSecret \"{name}\" should next refresh: its spec.refreshInterval is not a \
             Go duration such as 1h"
        );
        return Err(stale(summary).advising("correct it"));
    };
    // Skip the overdue check if there is no periodic refresh, or if sync windows may delay it for days.
    if syncs_once || facts.sync_windows {
        return Ok(None);
    }

    let grace = MIN_GRACE.max(interval / 10);
    match refreshed.checked_add(interval.saturating_add(grace)) {
        Ok(latest) if now > latest => Err(stale(format!(
            "The last refresh of ExternalSecret \"{name}\" is older than its refreshInterval allows"
        ))),
        // The status is still fresh at the deadline, and becomes stale one nanosecond later.
        Ok(latest) => Ok(latest.checked_add(SignedDuration::from_nanos(1)).ok()),
        // The deadline is too far in the future to represent, so the status never becomes stale.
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

/// The generation that was last synced. It is the number before the first dash in `status.syncedResourceVersion`.
fn synced_generation(facts: &ExternalSecretFacts) -> Option<i64> {
    let (number, _) = facts.synced_resource_version.as_deref()?.split_once('-')?;
    if !number.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    number.parse().ok()
}
