//! Retry delays: exponential backoff by failure class, with jitter.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::Duration;

use crate::cluster::backoff::doubled;
use crate::cluster::request::FailureClass;

/// The delay after `failures` consecutive failures (at least 1). `seed` identifies the object, for jitter.
/// `None` if a retry cannot help.
pub(crate) fn pause(class: FailureClass, failures: u32, seed: &str) -> Option<Duration> {
    let (first, longest) = match class {
        // Our copy is stale, and the watch will deliver the newer one shortly.
        FailureClass::Conflict => (Duration::from_millis(200), Duration::from_secs(10)),
        // The object was deleted, and the watch will report that.
        FailureClass::NotFound => return None,
        FailureClass::Server | FailureClass::Transport => (Duration::from_secs(1), Duration::from_mins(1)),
        // An administrator has to act.
        FailureClass::AccessDenied => (Duration::from_mins(1), Duration::from_mins(10)),
        FailureClass::Refused | FailureClass::Internal => (Duration::from_mins(1), Duration::from_mins(30)),
    };
    Some(spread(doubled(first, longest, failures), 0.2, &format!("{seed}/{failures}")))
}

/// Adds a jitter of up to `share` of `duration`, derived from `seed`.
pub(crate) fn spread(duration: Duration, share: f64, seed: &str) -> Duration {
    let mut hasher = DefaultHasher::new();
    seed.hash(&mut hasher);
    let part = u32::try_from(hasher.finish() % 1000).unwrap_or_default();
    duration.mul_f64(1.0 + share * f64::from(part) / 1000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_by_class_and_are_bounded() {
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
