//! The work queue of one kind: each object once, in the order in which they are due.
//!
//! kube's scheduler hands out overdue objects in the order of their hashes, so under load some wait for as long as it lasts.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

use super::engine::Key;

/// A change goes before scheduled passes, which come by the thousand, unless they are overdue by more than this.
const HEAD_START: Duration = Duration::from_mins(1);

#[derive(Default)]
pub(super) struct Queue {
    in_order: BTreeSet<(Instant, Key)>,
    due: HashMap<Key, Instant>,
    running: HashSet<Key>,
}

impl Queue {
    /// Makes an object due at that time, unless it is due earlier.
    pub(super) fn add(&mut self, object: Key, at: Instant) {
        let due = self.due.entry(object.clone()).or_insert(at);
        self.in_order.remove(&(*due, object.clone()));
        *due = at.min(*due);
        self.in_order.insert((*due, object));
    }

    /// Makes an object due at once, because it or something that it depends on has changed.
    pub(super) fn changed(&mut self, object: Key, now: Instant) {
        self.add(object, now.checked_sub(HEAD_START).unwrap_or(now));
    }

    /// Waits for the first object that is due and not running. It is running until [`done`](Self::done). Cancel safe.
    pub(super) async fn next(&mut self) -> Key {
        let first = self.in_order.iter().find(|(_, object)| !self.running.contains(object));
        let Some((due, object)) = first.cloned() else { return std::future::pending().await };
        tokio::time::sleep_until(due).await;
        self.in_order.remove(&(due, object.clone()));
        self.due.remove(&object);
        self.running.insert(object.clone());
        object
    }

    /// The pass over an object has ended.
    pub(super) fn done(&mut self, object: &Key) {
        self.running.remove(object);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    fn key(name: impl ToString) -> Key {
        (String::new(), name.to_string())
    }

    #[tokio::test]
    async fn objects_come_once_and_at_their_earliest_time() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        for number in (0..100).rev() {
            queue.add(key(number), now + Duration::from_hours(1));
            queue.add(key(number), now + Duration::from_micros(number));
            queue.add(key(number), now + Duration::from_hours(2));
        }
        for number in 0..100 {
            assert_eq!(queue.next().await, key(number));
        }
        assert!(queue.in_order.is_empty() && queue.due.is_empty());
    }

    #[tokio::test]
    async fn a_change_overtakes_scheduled_passes_but_does_not_starve_them() {
        let (mut queue, due) = (Queue::default(), Instant::now());
        queue.add(key("scheduled"), due);
        queue.changed(key("soon"), due + HEAD_START / 2);
        queue.changed(key("late"), due + HEAD_START + Duration::from_millis(1));
        for name in ["soon", "scheduled", "late"] {
            assert_eq!(queue.next().await, key(name));
        }
    }

    #[tokio::test]
    async fn a_change_during_a_pass_waits_for_its_end_and_holds_up_no_other() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key("a"), now);
        assert_eq!(queue.next().await, key("a"));
        queue.add(key("a"), now);
        queue.add(key("b"), now);
        queue.add(key("later"), now + Duration::from_hours(1));
        assert_eq!(queue.next().await, key("b"));
        assert_eq!(queue.next().now_or_never(), None);
        queue.done(&key("a"));
        assert_eq!(queue.next().await, key("a"));
    }
}
