//! How much work a match may cost. One step is one instruction that a thread enters at one position of the value; every
//! instruction is entered at most once at a position, so a value costs at most instructions × (code points + 1) steps.
//! Steps are counted, never time: the same pattern and value end the same way on every machine.

/// The steps that one value may cost.
pub const STEPS_PER_VALUE: u64 = 20_000_000;
/// The steps that all values of one Secret may cost together.
pub const STEPS_PER_SECRET: u64 = 100_000_000;

/// The steps that are left for the values of one Secret.
#[derive(Debug, Clone)]
pub struct Budget {
    total: u64,
}

impl Budget {
    /// A budget of `total` steps of which one value may take [`STEPS_PER_VALUE`]. Only the total may differ between
    /// installations; the other limit is part of the API version.
    pub fn new(total: u64) -> Self {
        Self { total }
    }

    /// The steps that are left.
    pub fn left(&self) -> u64 {
        self.total
    }

    /// Runs `work` with a counter of the steps that one value may take, and deducts what it used.
    pub(super) fn spend<T>(&mut self, work: impl FnOnce(&mut u64) -> T) -> T {
        let granted = self.total.min(STEPS_PER_VALUE);
        let mut left = granted;
        let result = work(&mut left);
        self.total -= granted - left;
        result
    }
}

impl Default for Budget {
    /// [`STEPS_PER_SECRET`] steps in all.
    fn default() -> Self {
        Self::new(STEPS_PER_SECRET)
    }
}

/// The match ran out of steps, so its result is unknown.
///
/// Says nothing about the value, the pattern or how far the match had come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the evaluation limit was exceeded")]
pub struct StepsExceeded;
