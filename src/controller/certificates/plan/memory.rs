//! What a process remembers of the configuration between two reconciles. A restart forgets all of it.

use jiff::SignedDuration;

use super::entries::Configuration;

/// What the process has seen of the configuration with one UID. One that is deleted and created again has another.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Memory {
    /// The configuration as it was last read.
    pub(super) seen: Option<Configuration>,
    /// The uptime at which its `caBundle`s were first seen.
    pub(super) since: SignedDuration,
    /// For how long they have been as they are.
    pub(super) held_for: SignedDuration,
    /// For how long they had been so when the last canary that came back was planned.
    pub(super) canary_after: Option<SignedDuration>,
    /// It has had `failurePolicy` Fail, or a canary has come back through it, whatever was edited since.
    pub(super) is_proven: bool,
    /// The configuration when it last needed no repair.
    pub(super) last_right: Option<Configuration>,
}

impl Memory {
    /// Records the configuration that was read just now. `uptime` is from a monotonic clock: a wall clock may jump.
    pub fn observe(&mut self, found: &Configuration, uptime: SignedDuration) {
        match self.seen.take().filter(|seen| seen.version.uid == found.version.uid) {
            Some(seen) if seen.bundles().eq(found.bundles()) => {}
            Some(_) => (self.since, self.canary_after) = (uptime, None),
            None => *self = Self { since: uptime, ..Self::default() },
        }
        self.seen = Some(found.clone());
        self.held_for = uptime - self.since;
        self.is_proven |= found.is_strict();
    }

    /// The configuration for injection is about to get the bundle, so the wait until API servers know it begins again.
    pub fn restart_wait(&mut self, uptime: SignedDuration) {
        (self.since, self.held_for) = (uptime, SignedDuration::ZERO);
    }

    /// A canary has come back through the configuration that was observed last.
    pub fn canary_came_back(&mut self) {
        self.canary_after = Some(self.held_for);
        self.is_proven = true;
    }

    /// The configuration that was observed last needs no repair.
    pub fn found_right(&mut self) {
        self.last_right.clone_from(&self.seen);
    }
}
