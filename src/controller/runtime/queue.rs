//! The work queue of one kind: each object once, urgent ones first, then in the order in which they are due.
//!
//! kube's scheduler hands out overdue objects in the order of their hashes, so under load some wait for as long as it lasts.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

use super::engine::Key;

/// How long a routine pass lets others go first.
pub(crate) const LONGEST_DELAY: Duration = Duration::from_mins(5);

/// Whether somebody waits for a pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Priority {
    /// A change, a retry, or a deadline.
    Urgent,
    /// A periodic check, or a resync after a watch began anew. These come by the thousand, and rarely find anything.
    Routine,
}

#[derive(Default)]
pub(super) struct Queue {
    urgent: BTreeSet<(Instant, Key)>,
    routine: BTreeSet<(Instant, Key)>,
    due: HashMap<Key, (Instant, Priority)>,
    running: HashSet<Key>,
}

impl Queue {
    /// Makes an object due. If it is due already, the earlier time and the higher priority count.
    pub(super) fn add(&mut self, object: Key, mut at: Instant, mut priority: Priority) {
        if let Some(before) = self.remove(&object) {
            (at, priority) = (at.min(before.0), priority.min(before.1));
        }
        self.due.insert(object.clone(), (at, priority));
        self.of(priority).insert((at, object));
    }

    /// Waits for the first object that is due and not running. It is running until [`done`](Self::done). Cancel safe.
    ///
    /// Routine passes are delayed while an urgent one is due, and while the caller `is_busy`.
    pub(super) async fn next(&mut self, is_busy: bool) -> Key {
        let [urgent, routine] = [&self.urgent, &self.routine]
            .map(|objects| objects.iter().find(|(_, object)| !self.running.contains(object)).cloned());
        let is_delayed = is_busy || urgent.as_ref().is_some_and(|(at, _)| *at <= Instant::now());
        let routine = routine.map(|(at, object)| (if is_delayed { at + LONGEST_DELAY } else { at }, object));
        let Some((at, object)) = urgent.into_iter().chain(routine).min() else {
            return std::future::pending().await;
        };
        tokio::time::sleep_until(at).await;
        self.remove(&object);
        self.running.insert(object.clone());
        object
    }

    /// The pass over an object has ended.
    pub(super) fn done(&mut self, object: &Key) {
        self.running.remove(object);
    }

    fn remove(&mut self, object: &Key) -> Option<(Instant, Priority)> {
        let (at, priority) = self.due.remove(object)?;
        self.of(priority).remove(&(at, object.clone()));
        Some((at, priority))
    }

    const fn of(&mut self, priority: Priority) -> &mut BTreeSet<(Instant, Key)> {
        match priority {
            Priority::Urgent => &mut self.urgent,
            Priority::Routine => &mut self.routine,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::Priority::{Routine, Urgent};
    use super::*;

    fn key(name: impl ToString) -> Key {
        (String::new(), name.to_string())
    }

    #[tokio::test]
    async fn objects_come_once_and_at_their_earliest_time() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        for number in (0..100).rev() {
            queue.add(key(number), now + Duration::from_hours(1), Routine);
            queue.add(key(number), now + Duration::from_micros(number), Urgent);
            queue.add(key(number), now + Duration::from_hours(2), Routine);
        }
        for number in 0..100 {
            assert_eq!(queue.next(true).await, key(number));
        }
        assert!(queue.urgent.is_empty() && queue.routine.is_empty() && queue.due.is_empty());
    }

    #[tokio::test]
    async fn urgent_passes_overtake_routine_ones_but_do_not_starve_them() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("routine"), now - LONGEST_DELAY / 2, Routine);
        queue.add(key("overdue"), now - LONGEST_DELAY * 2, Routine);
        queue.add(key("urgent"), now, Urgent);
        queue.add(key("later"), now + Duration::from_hours(1), Urgent);
        for name in ["overdue", "urgent", "routine"] {
            assert_eq!(queue.next(false).await, key(name));
        }
    }

    #[tokio::test]
    async fn a_busy_caller_gets_routine_passes_only_once_they_are_long_overdue() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("routine"), now, Routine);
        queue.add(key("overdue"), now - LONGEST_DELAY * 2, Routine);
        assert_eq!(queue.next(true).await, key("overdue"));
        assert_eq!(queue.next(true).now_or_never(), None);
        assert_eq!(queue.next(false).await, key("routine"));
    }

    #[tokio::test]
    async fn a_change_during_a_pass_waits_for_its_end_and_holds_up_no_other() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("a"), now, Urgent);
        assert_eq!(queue.next(false).await, key("a"));
        queue.add(key("a"), now, Urgent);
        queue.add(key("b"), now, Urgent);
        queue.add(key("later"), now + Duration::from_hours(1), Urgent);
        assert_eq!(queue.next(false).await, key("b"));
        assert_eq!(queue.next(false).now_or_never(), None);
        queue.done(&key("a"));
        assert_eq!(queue.next(false).await, key("a"));
    }
}
