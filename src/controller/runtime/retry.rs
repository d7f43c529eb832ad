//! Retry delays: exponential backoff by failure class, with jitter.

use std::time::Duration;

use crate::cluster::backoff::doubled;
use crate::cluster::request::FailureClass;
use crate::rules::hash_of;

/// Returns the delay before the next retry, or `None` if a retry cannot help. `failures` counts the consecutive failures,
/// and is at least 1. `seed` identifies the object, so that different objects get different jitter.
pub(crate) fn pause(class: FailureClass, failures: u32, seed: &str) -> Option<Duration> {
    let (first, longest) = match class {
        // Retry soon: the cached object is stale, and the watch is about to deliver the new version.
        FailureClass::Conflict => (Duration::from_millis(200), Duration::from_secs(10)),
        // Do not retry: the object was deleted, and the watch will report the deletion.
        FailureClass::NotFound => return None,
        FailureClass::Server | FailureClass::Transport => (Duration::from_secs(1), Duration::from_mins(1)),
        // Retry slowly: these errors usually last until an administrator fixes them.
        FailureClass::AccessDenied => (Duration::from_mins(1), Duration::from_mins(10)),
        FailureClass::Refused | FailureClass::Internal => (Duration::from_mins(1), Duration::from_mins(30)),
    };
    Some(spread(doubled(first, longest, failures), 0.2, &format!("{seed}/{failures}")))
}

/// Lengthens `duration` by a jitter of up to the fraction `share` (0.2 is 20%). The same `seed` gives the same jitter.
pub(crate) fn spread(duration: Duration, share: f64, seed: &str) -> Duration {
    let part = u32::try_from(hash_of(seed) % 1000).unwrap_or_default();
    duration.mul_f64(1.0 + share * f64::from(part) / 1000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_depends_on_failure_class_and_is_capped() {
        let within = |class, failures, low: u64, high: u64| {
            let pause = pause(class, failures, "uid").unwrap().as_millis();
            assert!(
                (u128::from(low)..=u128::from(high)).contains(&pause),
                "{class:?} {failures}: {pause} ms"
            );
        };

        within(FailureClass::Conflict, 1, 200, 240);
        within(FailureClass::Transport, 1, 1_000, 1_200);
        within(FailureClass::Transport, 3, 4_000, 4_800);
        within(FailureClass::Server, 1_000, 60_000, 72_000);
        within(FailureClass::AccessDenied, 1, 60_000, 72_000);
        within(FailureClass::AccessDenied, 99, 600_000, 720_000);

        assert_eq!(pause(FailureClass::NotFound, 1, "uid"), None);
        let differ = pause(FailureClass::Server, 1, "a") != pause(FailureClass::Server, 1, "b");
        assert!(differ, "objects do not all come back at once");
    }
}
