//! A cache of recently validated patterns. Many contracts use the same few patterns, and a lookup is cheaper than parsing.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Mutex;

/// The number of cache slots.
const SLOTS: usize = 256;

/// A fixed-size cache of valid patterns. Each slot holds one pattern, chosen by hash, so a collision evicts the older
/// pattern. Slots start as the empty string. That is safe, because the empty string is a valid pattern.
pub(super) struct Validated([Mutex<String>; SLOTS]);

/// The process-wide cache.
pub(super) static VALIDATED: Validated = Validated::new();

impl Validated {
    const fn new() -> Self {
        Self([const { Mutex::new(String::new()) }; SLOTS])
    }

    /// Validates `pattern` with `check`, unless the cache already has it. Never waits for a lock: if another thread has
    /// locked the pattern's cache slot, the pattern is validated again.
    pub(super) fn check<E>(&self, pattern: &str, check: impl FnOnce(&str) -> Result<(), E>) -> Result<(), E> {
        let slot = self.slot(pattern);
        if slot.and_then(|slot| slot.try_lock().ok()).is_some_and(|known| *known == pattern) {
            return Ok(());
        }
        check(pattern)?;
        if let Some(mut known) = slot.and_then(|slot| slot.try_lock().ok()) {
            pattern.clone_into(&mut known);
        }
        Ok(())
    }

    fn slot(&self, pattern: &str) -> Option<&Mutex<String>> {
        let mut hasher = DefaultHasher::new();
        pattern.hash(&mut hasher);
        self.0.get(usize::try_from(hasher.finish() % SLOTS as u64).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_patterns_are_cached() {
        let validated = Validated::new();
        let checks = |pattern, verdict: Result<(), ()>| {
            let mut times = 0;
            for _ in 0..3 {
                let result = validated.check(pattern, |_| {
                    times += 1;
                    verdict
                });
                assert_eq!(result, verdict);
            }
            times
        };
        assert_eq!([checks("a+", Ok(())), checks("a(", Err(())), checks("", Ok(()))], [1, 3, 0]);
    }

    #[test]
    fn cache_is_bounded() {
        let validated = Validated::new();
        for number in 0..10_000 {
            assert_eq!(validated.check(&format!("a{{{number}}}"), |_| Ok::<_, ()>(())), Ok(()));
        }
        assert!(validated.0.iter().all(|slot| slot.lock().unwrap().len() < 10));
    }
}
