//! Decides what holds back the restart of one workload: a block, or a wait that ends by itself.

use std::fmt;

use jiff::Timestamp;

use super::count::{Evidence, REPORT_DELAY};
use super::plan::{Settings, Workload};
use super::{after, messages, progress};
use crate::api::secret_contract::{Block, Content, RestartState};
use crate::rules::facts::Rollout;

/// What a restart waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wait<'a> {
    /// `--restart-interval` since the last restart.
    Interval,
    /// The end of a rollout.
    Rollout,
    /// The kubelet's report on Pods that are outdated only if they have started.
    Report,
    /// `--restart-delay` since the last change.
    Delay,
    /// `--restart-delay` since a repair. The planned contract's own repair has no name.
    Repair(Option<&'a str>),
}

impl fmt::Display for Wait<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Interval => formatter.write_str("because the last one was recent"),
            Self::Rollout => formatter.write_str("for a rollout to end"),
            Self::Report => formatter.write_str("in case the Pods have not started yet"),
            Self::Delay => formatter.write_str("in case the Secret changes again"),
            Self::Repair(None) => formatter.write_str("in case more changes follow the repair of the Secret"),
            Self::Repair(Some(contract)) => {
                write!(formatter, "in case more changes follow the repair of SecretContract \"{contract}\"")
            }
        }
    }
}

impl Workload<'_> {
    /// Whether Pods lack the change at `time`, and no restart has begun since. `None` if the Pods were not counted.
    fn awaits(&self, time: Timestamp) -> Option<bool> {
        let count = self.count.as_ref().ok()?;
        let rollout = self.rollout?;
        Some(count.lacks(Some(time)) && rollout.restarted_for < Some(time))
    }

    /// The time of the first change whose restart has not begun.
    pub(super) fn first_waiting_change(&self, content: &Content, is_unread: bool) -> Option<Timestamp> {
        if !content.restarts {
            return None;
        }
        if self.waiting_since.is_some_and(|since| self.awaits(since) != Some(false)) {
            return self.waiting_since;
        }
        if is_unread {
            // Assume that it waits. Otherwise a further change would put it behind the workloads that were read.
            return content.changed_time;
        }
        content.changed_time.filter(|changed| self.awaits(*changed) == Some(true))
    }

    /// Whether the next restart replaces a revoked password.
    pub(super) fn replaces_revoked(&self, content: &Content) -> bool {
        content.last_revocation().is_some_and(|time| self.awaits(time) == Some(true))
    }

    pub(super) fn has_unfinished_restart(&self) -> bool {
        self.restart.is_some_and(|restart| restart.state.is_unfinished())
    }

    pub(super) fn is_restarting(&self) -> bool {
        self.restart.is_some_and(|restart| restart.state == RestartState::Running)
    }

    /// `since`, or the end of the last block if that is later. A repair often comes with a release, so the time of a block does
    /// not count for a wait on one.
    pub(super) fn unblocked_since(&self, since: Timestamp) -> Timestamp {
        self.unblocked_time.map_or(since, |unblocked| unblocked.max(since))
    }

    /// All blocks, each with the name of its contract. The planned contract's own block has no name.
    fn blocks(&self) -> impl Iterator<Item = (Option<&str>, &Block)> {
        let others = self.other_blocks.iter().map(|(contract, block)| (Some(contract.as_str()), block));
        self.block.iter().map(|block| (None, block)).chain(others)
    }

    /// Whether new Pods could not start.
    pub(super) fn cannot_start(&self) -> bool {
        self.blocks().any(|(_, block)| block.prevents_start)
    }

    /// The end of the last wait that follows a repair.
    pub(super) fn repair_end(&self) -> Option<Timestamp> {
        self.blocks().filter_map(|(_, block)| block.end_time).max()
    }

    /// Describes the unrepaired faults that block the restart. Pods with a revoked password already fail, so only Pods that
    /// cannot start would be worse.
    pub(super) fn blocked_by(&self, content: &Content) -> Option<String> {
        let is_revoked = self.replaces_revoked(content);
        let holding = self
            .blocks()
            .filter(|(_, block)| block.end_time.is_none() && (block.prevents_start || !is_revoked));
        // Every contract of the workload reports a missing Secret.
        let is_repeated = |block: &Block| block.prevents_start && self.block.as_ref() == Some(block);
        let messages: Vec<String> = holding
            .filter(|(contract, block)| contract.is_none() || !is_repeated(block))
            .map(|(contract, Block { message, .. })| match contract {
                Some(contract) => {
                    format!("SecretContract \"{contract}\" blocks the restart, because {message}")
                }
                None => message.clone(),
            })
            .collect();
        if messages.is_empty() { None } else { Some(messages.join("; ")) }
    }

    /// Says why a person must act before the outdated Pods can be replaced. `wants_restart` is whether Covenant itself is to
    /// restart the workload.
    pub(super) fn why_blocked(
        &self,
        content: &Content,
        rollout: &Rollout,
        wants_restart: bool,
    ) -> Option<String> {
        if !self.is_secret_usable {
            let message = "new Pods would get an invalid Secret: correct the Secret first".to_owned();
            return Some(messages::with_immutable_advice(message, content.immutable));
        }
        // A block cannot stop a rollout that is already replacing the Pods.
        if (wants_restart || !rollout.is_running)
            && let Some(message) = self.blocked_by(content)
        {
            return Some(messages::with_manager_of_block(self, message));
        }

        if !self.emptied_keys.is_empty() {
            let message = messages::emptied(&self.emptied_keys);
            return Some(messages::with_immutable_advice(message, content.immutable));
        }
        if let Some(message) = messages::obstacle(self, rollout) {
            return Some(message);
        }
        if wants_restart && let Some(off) = self.restarts_off {
            return Some(off.to_string());
        }
        None
    }

    /// When the last block of the waiting restart has ended, or will end.
    pub(super) fn last_block_end(&self) -> Option<Timestamp> {
        self.waiting_since?;
        self.repair_end().max(self.unblocked_time)
    }

    /// Until when a restart that has waited `since` then waits for a rollout that someone else started, which may replace the
    /// Pods anyway. The wait ends at the progress deadline, because the Secret's old content may be blocking that rollout. If
    /// the rollout is going to replace every outdated Pod, each new Pod renews the deadline.
    pub(super) fn release_deadline(&self, since: Timestamp, pods: &Evidence) -> Option<Timestamp> {
        let rollout = self.rollout?;
        if !rollout.is_running || self.has_unfinished_restart() {
            return None;
        }
        let from = self.unblocked_since(since).max(pods.progress_time().unwrap_or(since));
        Some(progress::deadline(rollout, from))
    }

    /// The waits before the restart for the change at `changed`, each with its end. Some may be over.
    pub(super) fn waits(
        &self,
        rollout: &Rollout,
        changed: Timestamp,
        settings: Settings,
        pods: &Evidence,
    ) -> Vec<(Timestamp, Wait<'_>)> {
        let since = self.waiting_since.unwrap_or(changed);
        let latest = after(since, settings.delay.max(settings.interval));
        let mut waits = vec![(after(changed, settings.delay).min(latest), Wait::Delay)];
        // A Pod that is still pulling its image reads the new content by itself. This matters only with a short delay.
        if pods.are_outdated_pods_pending() && !self.has_unfinished_restart() {
            waits.push((after(changed, REPORT_DELAY), Wait::Report));
        }

        if let Some(last) = self.restart {
            waits.push((after(last.start_time, settings.interval), Wait::Interval));
            // An unfinished restart is normally superseded, because the previous content may be why it is stuck. But if it
            // still replaces Pods, let it finish. Otherwise frequent changes would keep it from reaching the last Pod.
            if last.state == RestartState::Running && last.updated_pods > 1 && last.progress_time > since {
                waits.push((progress::deadline(rollout, last.progress_time), Wait::Rollout));
            }
        }

        waits.extend(self.release_deadline(since, pods).map(|deadline| (deadline, Wait::Rollout)));
        for (contract, block) in self.blocks() {
            waits.extend(block.end_time.map(|end| (end, Wait::Repair(contract))));
        }
        waits
    }
}
