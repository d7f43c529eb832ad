//! The work queue for the objects of one kind. An object is queued at most once. Urgent reconciles run before routine ones,
//! and within each priority the earliest due time goes first.
//!
//! kube's scheduler is not used, because it has no priorities.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

use crate::objects::ObjectName;

/// How long a routine reconcile can be postponed in favour of urgent ones.
pub(crate) const LONGEST_DELAY: Duration = Duration::from_mins(5);

/// The priority of a reconcile. It is urgent if a user may be waiting for the result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Priority {
    /// The reconcile was triggered by a change, a retry or a deadline.
    Urgent,
    /// A periodic check, or a resync after a watch restarted. There can be thousands at once, and they rarely change
    /// anything.
    Routine,
}

/// An object that was taken from the queue to be reconciled now.
pub(super) struct Dequeued {
    pub(super) object: ObjectName,
    /// How long the object waited after its due time. `None` for a routine reconcile.
    pub(super) waited: Option<Duration>,
}

#[derive(Default)]
pub(super) struct Queue {
    urgent: BTreeSet<(Instant, ObjectName)>,
    routine: BTreeSet<(Instant, ObjectName)>,
    due: HashMap<ObjectName, (Instant, Priority)>,
    running: HashSet<ObjectName>,
}

impl Queue {
    /// Enqueues an object. If it is already queued, the earlier time and the higher priority win.
    pub(super) fn add(&mut self, object: ObjectName, mut at: Instant, mut priority: Priority) {
        if let Some(before) = self.remove(&object) {
            at = at.min(before.0);
            priority = priority.min(before.1);
        }
        self.due.insert(object.clone(), (at, priority));
        // If the object is being reconciled right now, `done` queues it when that reconcile ends.
        if !self.running.contains(&object) {
            self.of(priority).insert((at, object));
        }
    }

    /// Waits until an object is due, and returns it. The same object is not returned again until [`done`](Self::done) is
    /// called for it. This method is cancel safe.
    ///
    /// Routine reconciles are postponed if an urgent one is due or `is_busy` is true. [`LONGEST_DELAY`] limits that delay.
    pub(super) async fn next(&mut self, is_busy: bool) -> Dequeued {
        let [urgent, routine] = [&self.urgent, &self.routine].map(|objects| objects.first().cloned());
        let is_delayed = is_busy || urgent.as_ref().is_some_and(|(at, _)| *at <= Instant::now());
        let routine = routine.map(|(at, object)| (if is_delayed { at + LONGEST_DELAY } else { at }, object));
        let Some((at, object)) = urgent.into_iter().chain(routine).min() else {
            return std::future::pending().await;
        };
        tokio::time::sleep_until(at).await;
        let waited =
            self.remove(&object).filter(|(_, priority)| *priority == Priority::Urgent).map(|_| at.elapsed());
        self.running.insert(object.clone());
        Dequeued { object, waited }
    }

    /// Marks an object's reconcile as finished. If the object was enqueued in the meantime, it can now be dequeued again.
    pub(super) fn done(&mut self, object: &ObjectName) {
        self.running.remove(object);
        if let Some(&(at, priority)) = self.due.get(object) {
            self.of(priority).insert((at, object.clone()));
        }
    }

    fn remove(&mut self, object: &ObjectName) -> Option<(Instant, Priority)> {
        let (at, priority) = self.due.remove(object)?;
        self.of(priority).remove(&(at, object.clone()));
        Some((at, priority))
    }

    const fn of(&mut self, priority: Priority) -> &mut BTreeSet<(Instant, ObjectName)> {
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

    fn key(name: impl ToString) -> ObjectName {
        ObjectName::new("", name.to_string())
    }

    #[tokio::test]
    async fn object_is_dequeued_once_at_its_earliest_due_time() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        for number in (0..100).rev() {
            queue.add(key(number), now + Duration::from_hours(1), Routine);
            queue.add(key(number), now + Duration::from_micros(number), Urgent);
            queue.add(key(number), now + Duration::from_hours(2), Routine);
        }
        for number in 0..100 {
            assert_eq!(queue.next(true).await.object, key(number));
        }
        assert!(queue.urgent.is_empty());
        assert!(queue.routine.is_empty());
        assert!(queue.due.is_empty());
    }

    #[tokio::test]
    async fn urgent_reconciles_overtake_routine_ones_but_do_not_starve_them() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("routine"), now - LONGEST_DELAY / 2, Routine);
        queue.add(key("overdue"), now - LONGEST_DELAY * 2, Routine);
        queue.add(key("urgent"), now, Urgent);
        queue.add(key("later"), now + Duration::from_hours(1), Urgent);
        for name in ["overdue", "urgent", "routine"] {
            assert_eq!(queue.next(false).await.object, key(name));
        }
    }

    #[tokio::test]
    async fn a_busy_caller_gets_routine_reconciles_only_once_they_are_long_overdue() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("routine"), now, Routine);
        queue.add(key("overdue"), now - LONGEST_DELAY * 2, Routine);
        assert_eq!(queue.next(true).await.object, key("overdue"));
        assert!(queue.next(true).now_or_never().is_none());
        assert_eq!(queue.next(false).await.object, key("routine"));
    }

    #[tokio::test]
    async fn running_object_is_requeued_after_done_without_blocking_others() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("a"), now, Urgent);
        assert_eq!(queue.next(false).await.object, key("a"));
        queue.add(key("a"), now, Urgent);
        queue.add(key("b"), now, Urgent);
        queue.add(key("later"), now + Duration::from_hours(1), Urgent);
        assert_eq!(queue.next(false).await.object, key("b"));
        assert!(queue.next(false).now_or_never().is_none());
        queue.done(&key("a"));
        assert_eq!(queue.next(false).await.object, key("a"));
    }
}
