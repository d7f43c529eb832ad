//! Decides in which order the workloads of one contract restart, and which of them holds back which.
//!
//! A workload that is trying the Secret's new content holds back those listed after it, so that a wrong value stops there.
//!
//! 1. A restart holds them until it finishes. A stuck one lets them go once a new Pod has proven the content.
//!    One that was undone holds them until the workload runs with that content after all.
//! 2. Someone else's rollout holds them until its progress deadline, or for an hour while its Pods do not stay ready.
//! 3. After a revocation, a workload waits only for an earlier running restart that has no ready Pod yet.
//! 4. A restart that cannot begin holds them too, so that a temporary error cannot change the order. That includes
//!    a workload whose new Pods could not start.
//! 5. So does a workload that cannot be read for now, because it may be in any of these states.
//!
//! A workload holds back earlier ones only while its restart is running.

use jiff::Timestamp;

use super::plan::{Entry, Workload};
use super::proof::LONGEST_DOUBT;
use super::{after, min_ready, progress};
use crate::api::secret_contract::{Content, RestartState};
use crate::rules::facts::Rollout;

/// Why a workload holds back another.
#[derive(Clone, Copy, Debug)]
pub(super) enum Hold {
    /// It is listed earlier, and its restart by any contract is unfinished. The hold ends at the time, if one is known.
    EarlierRestart(Option<Timestamp>),
    /// It is listed earlier, and someone else rolls it out. The hold ends at the time.
    EarlierRelease(Timestamp),
    /// It is listed earlier, and its restart was undone.
    Undone,
    /// It is listed earlier, and its new Pods could not start.
    CannotStart,
    /// It is listed earlier, and waits until the time after a repair.
    Repaired(Timestamp),
    /// It is listed later, and its restart is running.
    LaterRestart,
    /// It has the next turn.
    GoesFirst,
    /// It is listed earlier, and a read of it or of its Pods has failed for now.
    Unread,
}

impl Hold {
    /// When the hold ends, unless the Pods change.
    pub(super) const fn end(self) -> Option<Timestamp> {
        match self {
            Self::EarlierRestart(end) => end,
            Self::EarlierRelease(end) | Self::Repaired(end) => Some(end),
            Self::Undone | Self::CannotStart | Self::LaterRestart | Self::GoesFirst | Self::Unread => None,
        }
    }
}

/// The workloads of one contract, in the order of `workloadRefs`, and whose turn it is.
pub(super) struct Order<'a> {
    entries: &'a [Entry<'a>],
    content: &'a Content,
    now: Timestamp,
    /// The workload that restarts now.
    due: Option<&'a Workload<'a>>,
    /// The workload that restarts next, once a later workload's running restart has ended.
    next: Option<&'a Workload<'a>>,
}

impl<'a> Order<'a> {
    pub(super) const fn new(entries: &'a [Entry<'a>], content: &'a Content, now: Timestamp) -> Self {
        Self { entries, content, now, due: None, next: None }
    }

    /// The workloads with their indexes, in the order in which they may ask for the turn. Equal ones keep the order of
    /// `workloadRefs`.
    ///
    /// The longest wait ends first, or frequent changes would only ever reach one workload. After that, an unfinished restart
    /// goes first, because it may need the new content to finish.
    pub(super) fn ranked(&self) -> Vec<(usize, &'a Entry<'a>)> {
        let rank = |workload: &Workload<'_>| -> Option<(Option<Timestamp>, bool)> {
            if workload.replaces_revoked(self.content) {
                return None;
            }
            Some((workload.waiting_since, !workload.has_unfinished_restart()))
        };
        let mut ranked: Vec<_> = self.entries.iter().enumerate().collect();
        ranked.sort_by_key(|(_, entry)| rank(&entry.workload));
        ranked
    }

    /// The first workload before `workload`, which is at `index`, that holds it back.
    pub(super) fn earlier_holder(
        &self,
        index: usize,
        workload: &Workload<'_>,
    ) -> Option<(&'a Entry<'a>, Hold)> {
        let mut earlier = self.entries.iter().take(index);
        earlier.find_map(|entry| Some((entry, self.hold(entry, workload)?)))
    }

    /// Gives the turn to `workload`, which is at `index` and has no earlier holder. If it must wait, returns for whom.
    pub(super) fn take_turn(
        &mut self,
        index: usize,
        workload: &'a Workload<'a>,
    ) -> Result<(), (&'a Workload<'a>, Hold)> {
        let mut first = self.due;
        if !workload.replaces_revoked(self.content) {
            if let Some(later) = self.later_restart(index) {
                // Keep the turn, or retries of the later workload could follow each other without end.
                self.next.get_or_insert(workload);
                return Err((later, Hold::LaterRestart));
            }
            first = first.or(self.next);
        }

        if let Some(first) = first {
            return Err((first, Hold::GoesFirst));
        }
        self.due = Some(workload);
        Ok(())
    }

    /// Whether a person can restart the workload at `index` now without breaking the order: all earlier workloads are known
    /// to run with the current content, and no later one is restarting.
    pub(super) fn may_restart_by_hand(&self, index: usize) -> bool {
        let is_finished = |Entry { workload, .. }: &Entry<'_>| {
            workload.count.as_ref().is_ok_and(|count| count.outdated == 0)
                && workload.unproven_since.is_none()
                && workload.rollout.is_some_and(|rollout| rollout.is_complete)
        };
        self.entries.iter().take(index).all(is_finished) && self.later_restart(index).is_none()
    }

    /// The first workload whose restart is running, if it is listed after the one at `index`.
    fn later_restart(&self, index: usize) -> Option<&'a Workload<'a>> {
        let (place, entry) = self.entries.iter().enumerate().find(|(_, it)| it.workload.is_restarting())?;
        (place > index).then_some(&entry.workload)
    }

    fn hold(&self, earlier: &Entry<'_>, later: &Workload<'_>) -> Option<Hold> {
        if later.replaces_revoked(self.content) {
            return self.revocation_hold(earlier);
        }
        if earlier.is_unread {
            return Some(Hold::Unread);
        }
        if earlier.refusal.is_some() {
            return Some(Hold::GoesFirst);
        }
        self.restart_hold(earlier)
            .or_else(|| self.turn_hold(&earlier.workload))
            .or_else(|| self.release_hold(earlier, later))
    }

    /// The workload is to try the content first, as soon as its other Secrets allow that.
    fn turn_hold(&self, workload: &Workload<'_>) -> Option<Hold> {
        workload.waiting_since?;
        if workload.restarts_off.is_some() || workload.rollout?.obstacle.is_some() {
            return None;
        }

        if workload.cannot_start() {
            return Some(Hold::CannotStart);
        }
        if workload.unread_secret.is_some() {
            return Some(Hold::GoesFirst);
        }
        workload.repair_end().filter(|end| self.now < *end).map(Hold::Repaired)
    }

    /// The later workload's Pods fail already, so one sign that the new password works is enough.
    fn revocation_hold(&self, earlier: &Entry<'_>) -> Option<Hold> {
        let Entry { workload, pods, is_unread, .. } = earlier;
        let restart = workload.restart?;
        let has_new_password = Some(restart.for_change) >= self.content.last_revocation();
        if !workload.is_restarting() || (*is_unread && !has_new_password) {
            return None;
        }
        let Some(rollout) = workload.rollout else {
            // Without the workload, its restart is never found to be stuck.
            let end = after(restart.progress_time, progress::PROGRESS_DEADLINE);
            return (self.now < end).then_some(Hold::EarlierRestart(Some(end)));
        };
        pods.restart_ready_since(rollout).is_none().then_some(Hold::EarlierRestart(None))
    }

    fn restart_hold(&self, earlier: &Entry<'_>) -> Option<Hold> {
        let workload = &earlier.workload;
        if workload.is_restarting() {
            return Some(Hold::EarlierRestart(None));
        }
        let undone = workload.restart.filter(|restart| restart.state == RestartState::Reverted);
        let undone = undone.map(|restart| restart.for_change);
        // A correction replaces the undone restart, unless the workload cannot be restarted, as when it is paused.
        let is_passed_over = undone != self.content.changed_time
            && workload.rollout.is_some_and(|rollout| rollout.obstacle.is_some());
        if !is_passed_over && workload.count.as_ref().is_ok_and(|count| count.lacks(undone)) {
            return Some(Hold::Undone);
        }

        // Each of these signs can be stale, so the workload itself must show that the rollout is not over. An undo that has no old Pod
        // to return to only creates more Pods with the new content.
        let is_over = workload.rollout.is_none_or(|rollout| {
            rollout.is_complete && earlier.has_proven(rollout.restarted_for.unwrap_or_default(), self.now)
        });
        let is_undone = undone.is_some() && undone == self.content.changed_time;
        let is_trying = (workload.is_restarted_by_peer && !is_over)
            || incomplete_rollout(workload).is_some_and(|rollout| is_undone || min_ready::is_set(rollout));
        if !workload.has_unfinished_restart() && !is_trying {
            return None;
        }
        match long_proof_time(earlier) {
            Some(proven) if proven <= self.now => None,
            end => Some(Hold::EarlierRestart(end)),
        }
    }

    /// Someone else's rollout is trying the new content, as a restart would.
    fn release_hold(&self, earlier: &Entry<'_>, later: &Workload<'_>) -> Option<Hold> {
        let Entry { workload, pods, .. } = earlier;
        let rollout = workload.rollout?;
        let changed = later.waiting_since?;

        let count = workload.count.as_ref().ok()?;
        let is_unproven = workload.unproven_since.is_some_and(|since| !count.lacks(Some(since)));
        // A workload that was down before the change says nothing about it.
        let has_gone_down = !rollout.is_complete && pods.is_down() && !pods.has_pod_before(changed);
        let wants_restart = true;
        let end = if is_unproven || has_gone_down {
            let from = later.unblocked_since(changed);
            if pods.has_started { after(from, LONGEST_DOUBT) } else { progress::deadline(rollout, from) }
        } else if workload.why_blocked(self.content, rollout, wants_restart).is_none() {
            workload.release_deadline(workload.waiting_since?, pods)?
        } else {
            // The wait of a workload that cannot be restarted never begins.
            return None;
        };
        (self.now < end).then_some(Hold::EarlierRelease(end))
    }
}

fn incomplete_rollout<'a>(workload: &Workload<'a>) -> Option<&'a Rollout> {
    workload.rollout.filter(|rollout| !rollout.is_complete)
}

/// When a restart that cannot finish has proven the content: one of its Pods has stayed ready, and no Pod was created, for a
/// progress deadline.
fn long_proof_time(Entry { workload, pods, .. }: &Entry<'_>) -> Option<Timestamp> {
    let rollout = incomplete_rollout(workload)?;
    let ready_since = pods.restart_ready_since(rollout)?;
    Some(progress::deadline(rollout, ready_since.max(pods.last_created?)))
}
