//! Computes the `RotationPolicySatisfied` condition. The Secret's age is taken only from its rotation timestamp annotation.

use jiff::{SignedDuration, Timestamp};

use super::secret::content;
use super::{Settings, Timed, Verdict};
use crate::api::conditions::ContractReason;
use crate::api::secret_contract::EffectiveContract;
use crate::format::rfc3339;
use crate::go::duration;
use crate::rules::facts::ContractFacts;

/// Checks that the time in the Secret's rotation annotation is no older than `spec.rotation.maxAge`.
pub(super) fn evaluate(
    contract: &EffectiveContract<'_>,
    facts: &ContractFacts,
    settings: &Settings,
    now: Timestamp,
) -> Timed {
    let Some(text) = contract.max_age else {
        return Verdict::yes(ContractReason::NotConfigured, "The contract sets no spec.rotation.maxAge")
            .into();
    };
    let Ok(max_age) = duration::parse(text) else {
        // Not expected: spec validation has already rejected a `maxAge` that does not parse.
        return Verdict::unknown(ContractReason::InvalidSpec, "spec.rotation.maxAge is not a duration")
            .into();
    };
    let secret = match content(contract, facts) {
        Ok(secret) => secret,
        Err(verdict) => return verdict.into(),
    };

    let annotation = contract.rotated_at();
    let Some(declared) = secret.annotations.get(annotation) else {
        let remedy = format!("annotate it with {annotation}, an RFC 3339 time such as 2026-10-10T08:30:00Z");
        let verdict =
            Verdict::no(ContractReason::RotationTimeMissing, "The Secret declares no rotation time");
        return verdict.advising(remedy).into();
    };

    let rotated = std::str::from_utf8(declared.expose()).ok().and_then(rfc3339::parse);
    let Some(rotated) = rotated else {
        let message =
            format!("The rotation time declared in the annotation {annotation} is not an RFC 3339 time");
        return Verdict::no(ContractReason::RotationTimeInvalid, message).into();
    };

    let max_age = SignedDuration::from_nanos(max_age.nanoseconds());
    let age = now.duration_since(rotated);
    if age < -settings.clock_skew {
        let message = format!(
            "The rotation time declared in the annotation {annotation} is in the future, beyond the clock skew that \
             this installation allows"
        );
        let verdict = Verdict::no(ContractReason::RotationTimeInFuture, message);
        return Timed { verdict, next_change: rotated.checked_sub(settings.clock_skew).ok() };
    }

    if age > max_age {
        let message = format!(
            "The Secret was last rotated, as declared in the annotation {annotation}, longer ago than \
             spec.rotation.maxAge ({text})"
        );
        return Verdict::no(ContractReason::MaxAgeExceeded, message).into();
    }

    let message = format!(
        "The rotation time declared in the annotation {annotation} is within spec.rotation.maxAge ({text})"
    );
    // Add one nanosecond, because a Secret that is exactly `maxAge` old still satisfies the policy.
    let too_old = max_age.saturating_add(SignedDuration::from_nanos(1));
    let verdict = Verdict::yes(ContractReason::WithinMaxAge, message);
    Timed { verdict, next_change: rotated.checked_add(too_old).ok() }
}
