//! Decides what holds back the restart of one workload: a block, or a wait that ends by itself.

use jiff::Timestamp;

use super::plan::{Settings, Workload};
use super::{after, progress};
use crate::api::secret_contract::{Block, Content, RestartState};
use crate::rules::facts::Rollout;

impl Workload<'_> {
    /// Whether Pods lack the change at `time`, and no restart has begun since. `None` if the Pods were not counted.
    fn awaits(&self, time: Timestamp) -> Option<bool> {
        let (count, rollout) = (self.count.as_ref().ok()?, self.rollout?);
        Some(count.lacks(Some(time)) && rollout.restarted_for < Some(time))
    }

    /// The time of the first change whose restart has not begun.
    pub(super) fn first_waiting_change(&self, content: &Content) -> Option<Timestamp> {
        if !content.restarts {
            return None;
        }
        if self.waiting_since.is_some_and(|since| self.awaits(since) != Some(false)) {
            return self.waiting_since;
        }
        content.changed_time.filter(|changed| self.awaits(*changed) == Some(true))
    }

    /// Whether the next restart replaces a revoked password.
    pub(super) fn replaces_revoked(&self, content: &Content) -> bool {
        content.last_revocation().is_some_and(|time| self.awaits(time) == Some(true))
    }

    /// Orders the workloads of a contract; equal ones keep the order of `workloadRefs`. An unfinished restart may need the
    /// new content to finish. Otherwise the longest wait ends first, or frequent changes would only ever reach the first
    /// workload.
    pub(super) fn rank(&self, content: &Content) -> (u8, Option<Timestamp>) {
        if self.replaces_revoked(content) {
            (0, None)
        } else if self.has_unfinished_restart() {
            (1, None)
        } else {
            (2, self.waiting_since)
        }
    }

    fn has_unfinished_restart(&self) -> bool {
        self.restart.is_some_and(|restart| restart.state.is_unfinished())
    }

    /// All blocks, each with the name of its contract. The planned contract's own block has no name.
    fn blocks(&self) -> impl Iterator<Item = (Option<&str>, &Block)> {
        let others = self.other_blocks.iter().map(|(contract, block)| (Some(contract.as_str()), block));
        self.block.iter().map(|block| (None, block)).chain(others)
    }

    /// Describes the unrepaired faults that block the restart. Pods with a revoked password already fail, so only Pods that
    /// cannot start would be worse.
    pub(super) fn blocked_by(&self, content: &Content) -> Option<String> {
        let is_revoked = self.replaces_revoked(content);
        let holding = self
            .blocks()
            .filter(|(_, block)| block.end_time.is_none() && (block.prevents_start || !is_revoked));
        let messages: Vec<String> = holding
            .map(|(contract, Block { message, .. })| match contract {
                Some(contract) => {
                    format!("SecretContract \"{contract}\" blocks the restart, because {message}")
                }
                None => message.clone(),
            })
            .collect();
        (!messages.is_empty()).then(|| messages.join("; "))
    }

    /// The end of the longest wait before the restart for the change at `changed`, and what that wait is for.
    pub(super) fn wait(
        &self,
        rollout: &Rollout,
        changed: Timestamp,
        settings: Settings,
    ) -> Option<(Timestamp, String)> {
        const ROLLOUT: &str = "for a rollout to end";
        let since = self.waiting_since.unwrap_or(changed);
        let latest = after(since, settings.delay.max(settings.interval));
        let mut waits = vec![(after(changed, settings.delay).min(latest), "for further changes".to_owned())];
        if let Some(last) = self.restart {
            waits.push((
                after(last.start_time, settings.interval),
                "because the last one was recent".to_owned(),
            ));
            // An unfinished restart is normally superseded, because the previous content may be why it is stuck. But if it
            // still replaces Pods, let it finish. Otherwise frequent changes would keep it from reaching the last Pod.
            if last.state == RestartState::Running && last.updated_pods > 1 && last.progress_time > since {
                waits.push((progress::deadline(rollout, last.progress_time), ROLLOUT.to_owned()));
            }
        }
        // Wait for a rollout that someone else started, because it may replace the Pods anyway. Wait only until its
        // progress deadline, because the Secret's old content may be blocking it.
        if rollout.is_running && !self.has_unfinished_restart() {
            waits.push((progress::deadline(rollout, since), ROLLOUT.to_owned()));
        }
        for (contract, block) in self.blocks() {
            let Some(end) = block.end_time else { continue };
            let repaired = contract.map(|name| format!(" of SecretContract \"{name}\"")).unwrap_or_default();
            waits.push((end, format!("for further changes after the repair{repaired}")));
        }
        waits.into_iter().max()
    }
}
