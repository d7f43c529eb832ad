//! Bounds the memory and the work of one run of `scan` or `check`.
//!
//! Memory is measured, not estimated. So a node that many roots share counts once, and each copy that a rule keeps counts
//! too. Work is counted in *steps*, so that a slow machine gives the same result. A step is about one visit to a YAML value.
//!
//! Whatever can multiply the input calls [`spend`] or [`make_room`], and gives up when that fails. From then on every call
//! fails, and [`within`] discards the partial result. The budget belongs to the thread, because even the YAML parser uses it.

use std::cell::RefCell;

use super::exit::Failure;
use crate::api::Message;

/// The bytes of YAML, as `Node::weight` estimates them, that one step stands for.
const STEP_BYTES: usize = 64;
/// The steps for finding out what an object is, and for keeping track of it.
const OBJECT_STEPS: usize = 100;
/// The steps for following one Application or Flux Kustomization, and again for the root that it makes.
pub(crate) const DEPLOYMENT_STEPS: usize = 1_000;
/// No cluster stores a larger object.
const STORABLE_BYTES: usize = 3 << 19;
/// How many times a step counts if real repositories need few of its kind. A small hostile input then ends within seconds,
/// although a large fleet may take minutes.
const SURCHARGE: usize = 32;
/// How many bytes may be allocated, by estimate, before the memory is measured again.
const MEASURE_EVERY: usize = 2 << 20;

const IN_PARTS: &str = "run the command on one cluster's folder at a time, or leave folders out with --exclude. If the \
    input is small, look for aliases, patches, variables, generators or loops that multiply it";
const OUT_OF_MEMORY: Message =
    Message::new("the input needs more than 1,792 MiB of memory, the limit for one run", IN_PARTS);
const OUT_OF_STEPS: Message =
    Message::new("the input takes more than 1 billion steps, the limit for one run", IN_PARTS);

/// What is left for a run.
pub(crate) struct Budget {
    steps: usize,
    /// The most that `held` may return.
    memory: usize,
    held: fn() -> usize,
    unmeasured: usize,
    exceeded: Option<Message>,
}

impl Default for Budget {
    /// Leaves room for the program and for the last allocation within 2 GiB.
    fn default() -> Self {
        Self::new(1_000_000_000, 1_792 << 20, allocated_bytes)
    }
}

impl Budget {
    pub(crate) const fn new(steps: usize, memory: usize, held: fn() -> usize) -> Self {
        Self { steps, memory, held, unmeasured: 0, exceeded: None }
    }

    fn charge(&mut self, steps: usize, upcoming: usize) -> Result<(), Message> {
        if self.exceeded.is_none() {
            self.exceeded = self.first_exceeded(steps, upcoming);
        }
        self.exceeded.clone().map_or(Ok(()), Err)
    }

    fn first_exceeded(&mut self, steps: usize, upcoming: usize) -> Option<Message> {
        let Some(left) = self.steps.checked_sub(steps) else { return Some(OUT_OF_STEPS) };
        self.steps = left;

        self.unmeasured = self.unmeasured.saturating_add(steps.saturating_mul(STEP_BYTES).max(upcoming));
        if self.unmeasured < MEASURE_EVERY {
            return None;
        }
        self.unmeasured = 0;
        ((self.held)().saturating_add(upcoming) > self.memory).then_some(OUT_OF_MEMORY)
    }
}

thread_local! {
    static CURRENT: RefCell<Option<Budget>> = const { RefCell::new(None) };
}

/// Runs `work` on `budget`. If that runs out, the result lacks input, so this fails whatever `work` returns.
pub(crate) fn within<T>(budget: Budget, work: impl FnOnce() -> Result<T, Failure>) -> Result<T, Failure> {
    CURRENT.set(Some(budget));
    let result = work();
    let enough = require();
    CURRENT.set(None);
    enough.and(result)
}

/// Fails if the budget has run out.
pub(crate) fn require() -> Result<(), Failure> {
    charge(0, 0).map_err(Failure::unusable)
}

pub(crate) fn is_exhausted() -> bool {
    charge(0, 0).is_err()
}

pub(crate) fn spend(steps: usize) -> Result<(), Message> {
    charge(steps, 0)
}

/// Pays for reading or copying `bytes` of text or YAML.
pub(crate) fn spend_on_bytes(bytes: usize) -> Result<(), Message> {
    spend(1 + bytes / STEP_BYTES)
}

/// Like [`spend_on_bytes`], for what real repositories have little of, such as the expansion of aliases.
pub(crate) fn spend_on_excess(bytes: usize) -> Result<(), Message> {
    spend((bytes / STEP_BYTES).saturating_mul(SURCHARGE))
}

/// Pays in advance for applying the rules to an object of this weight.
pub(crate) fn spend_on_object(weight: usize) -> Result<(), Message> {
    spend(OBJECT_STEPS + weight.min(STORABLE_BYTES) / STEP_BYTES)?;
    spend_on_excess(weight.saturating_sub(STORABLE_BYTES))
}

/// Fails unless about `bytes` more fit into the memory.
pub(crate) fn make_room(bytes: usize) -> Result<(), Message> {
    charge(0, bytes)
}

fn charge(steps: usize, upcoming: usize) -> Result<(), Message> {
    CURRENT.with_borrow_mut(|budget| budget.as_mut().map_or(Ok(()), |budget| budget.charge(steps, upcoming)))
}

/// The memory that the process has allocated. 0 on systems other than Linux.
fn allocated_bytes() -> usize {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmData:"));
    let kibibytes = line.and_then(|line| line.trim().trim_end_matches(" kB").parse::<usize>().ok());
    kibibytes.unwrap_or_default().saturating_mul(1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_that_ignores_its_exhausted_budget_still_fails() {
        let result = within(Budget::new(10, usize::MAX, || 0), || {
            assert_eq!(spend(10), Ok(()));
            assert_eq!(spend(1), Err(OUT_OF_STEPS));
            assert_eq!(make_room(0), Err(OUT_OF_STEPS));
            Ok("nothing found")
        });

        assert_eq!(result, Err(Failure::unusable(OUT_OF_STEPS)));
        assert!(!is_exhausted(), "the next run starts anew");
    }

    #[test]
    fn only_the_memory_that_is_held_at_once_counts() {
        let mut budget = Budget::new(usize::MAX, 100 << 20, || 90 << 20);
        for _ in 0..100 {
            assert_eq!(budget.charge(1 << 30, 10 << 20), Ok(()));
        }
        assert_eq!(budget.charge(0, 11 << 20), Err(OUT_OF_MEMORY));
    }

    #[test]
    fn small_steps_lead_to_a_measurement() {
        let mut budget = Budget::new(usize::MAX, 1, || 2);
        assert_eq!((0..MEASURE_EVERY / STEP_BYTES).try_for_each(|_| budget.charge(1, 0)), Err(OUT_OF_MEMORY));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn the_measurement_sees_an_allocation() {
        let held = std::hint::black_box(Vec::<u8>::with_capacity(64 << 20));
        assert!(allocated_bytes() >= held.capacity());
    }
}
