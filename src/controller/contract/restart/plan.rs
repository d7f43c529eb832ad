//! Computes the status of each workload of a contract, and chooses the workload to restart next.

use std::collections::BTreeMap;
use std::fmt;

use jiff::{SignedDuration, Timestamp};

use super::count::Count;
use super::progress;
use crate::api::Message;
use crate::api::conditions::{MAX_MESSAGE_BYTES, PodsCondition, PodsReason};
use crate::api::secret_contract::{Block, Content, Restart, RestartState, WorkloadStatus};
use crate::rules::conditions::Wanted;
use crate::rules::facts::{Obstacle, Rollout};
use crate::rules::text;

/// The controller-wide settings for restarts.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// The maximum number of concurrent restarts in the cluster. Zero disables restarts.
    pub at_once: usize,
    /// How long a changed Secret must stay unchanged before its workloads are restarted.
    pub delay: SignedDuration,
    /// The shortest time between two restarts of a workload by one contract.
    pub interval: SignedDuration,
}

/// The reason and the message for a workload's entry in `status.workloads`.
pub type Verdict = (PodsReason, String);

/// Why `restartOnChange` has no effect on a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartsOff {
    /// The controller runs with `--restarts-at-once=0`.
    ByFlag,
    /// The controller may not patch the workload.
    NoPermission,
}

impl fmt::Display for RestartsOff {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("restartOnChange has no effect, because the controller ")?;
        match self {
            Self::ByFlag => formatter.write_str("runs with --restarts-at-once=0"),
            Self::NoPermission => write!(formatter, "may not patch the workload; {ALLOW_RESTARTS}"),
        }
    }
}

/// The planner's input for one workload.
#[derive(Clone, Debug)]
pub struct Workload<'a> {
    /// The workload's kind, such as `Deployment`.
    pub kind: &'a str,
    /// The workload's name.
    pub name: &'a str,
    /// The state of the workload's rollout. `None` if the workload is missing, is being deleted, or could not be read.
    pub rollout: Option<&'a Rollout>,
    /// The counts of the workload's Pods, or the reason why they could not be counted.
    pub count: Result<Count, Verdict>,
    /// Whether the Secret satisfies the contract and has every key that the Pods need to start.
    pub is_secret_usable: bool,
    /// The unlisted keys that the workload takes and that have become empty.
    pub emptied_keys: Vec<&'a str>,
    /// This contract's block of the workload.
    pub block: Option<Block>,
    /// The blocks of other contracts, each with the contract's name.
    pub other_blocks: Vec<(String, Block)>,
    /// The workload's last restart, from the contract's status.
    pub restart: Option<Restart>,
    /// The time of the first change whose restart had not begun, from the contract's status.
    pub waiting_since: Option<Timestamp>,
    /// Set if the contract has `restartOnChange`, but the controller cannot restart this workload.
    pub restarts_off: Option<RestartsOff>,
}

/// The planner's result for all workloads of one contract.
#[derive(Debug, Default)]
pub struct Plan {
    /// The new value of `status.workloads`.
    pub workloads: Vec<WorkloadStatus>,
    /// The restart to start as soon as the limit on concurrent restarts allows: the workload's index, and the status to
    /// record.
    pub due: Option<(usize, Restart)>,
    /// When to plan again even if no object changes, because a delay or deadline ends.
    pub next_change: Option<Timestamp>,
    /// The workloads whose message has a note, by index: the message before the note, and the note.
    notes: BTreeMap<usize, (String, RestartsOff)>,
}

pub(super) const KEYS_IN_MESSAGE: usize = 5;
const NO_PODS: &str = "it has no Pods";
const REPLACING: &str = "its Pods are being replaced";
const ALLOW_RESTARTS: &str =
    "an administrator allows restarts with manifests/restarts or the Helm value restarts.enabled";
/// The separator between a message and its note.
const NOTE: &str = ". Note: ";

/// Plans the status and the next restart for a contract's workloads. They restart one at a time, in the order given
/// unless one is more urgent.
pub fn plan(mut workloads: Vec<Workload<'_>>, content: &Content, settings: Settings, now: Timestamp) -> Plan {
    for workload in &mut workloads {
        if let Some(rollout) = workload.rollout {
            workload.restart = workload.restart.and_then(|recorded| progress::follow(recorded, rollout, now));
        }
        workload.waiting_since = workload.first_waiting_change(content);
    }
    let is_under_way = |restart: Restart| match restart.state {
        RestartState::Running => true,
        // The Secret's current content may be why the rollout is stuck, so hold back the other workloads until the Secret
        // changes again.
        RestartState::Stuck => Some(restart.for_change) == content.changed_time,
        RestartState::Done | RestartState::Reverted => false,
    };
    let busy = workloads.iter().position(|workload| workload.restart.is_some_and(is_under_way));
    let mut planner = Planner { content, settings, now, busy, plan: Plan::default() };
    let mut ranked: Vec<_> = workloads.into_iter().enumerate().collect();
    ranked.sort_by_key(|(_, workload)| workload.rank(content));
    let mut statuses = BTreeMap::new();
    for (index, workload) in ranked {
        let (reason, mut message) = planner.evaluate(index, &workload);
        if let (Some(off), PodsReason::AllPodsCurrent | PodsReason::NoRecord | PodsReason::PodsOutdated) =
            (workload.restarts_off, reason)
        {
            planner.plan.notes.insert(index, (message.clone(), off));
            message = format!("{message}{NOTE}{off}");
        }
        let status = WorkloadStatus {
            kind: workload.kind.to_owned(),
            name: workload.name.to_owned(),
            outdated_pods: workload
                .rollout
                .and(workload.count.as_ref().ok())
                .map(|count| count.outdated.max(count.uninjected)),
            reason: reason.as_str().to_owned(),
            message: text::cut(message, MAX_MESSAGE_BYTES),
            restart: workload.restart,
            waiting_since: workload.waiting_since,
            block: workload.block,
        };
        statuses.insert(index, status);
    }
    planner.plan.workloads = statuses.into_values().collect();
    planner.requeue_at(progress::slot_until(&planner.plan.workloads, now));
    planner.plan
}

struct Planner<'a> {
    content: &'a Content,
    settings: Settings,
    now: Timestamp,
    /// The index of the workload whose restart is under way.
    busy: Option<usize>,
    plan: Plan,
}

impl Planner<'_> {
    fn requeue_at(&mut self, time: Option<Timestamp>) {
        self.plan.next_change = self.plan.next_change.into_iter().chain(time).min();
    }

    fn evaluate(&mut self, index: usize, workload: &Workload<'_>) -> Verdict {
        let (count, rollout) = match (&workload.count, workload.rollout) {
            (Ok(count), Some(rollout)) => (count, rollout),
            (Err(verdict), _) => return verdict.clone(),
            (_, None) => return (PodsReason::NotEvaluated, "it is missing or cannot be read".to_owned()),
        };
        self.requeue_at(count.expires);
        let running = workload.restart.filter(|restart| restart.state == RestartState::Running);
        self.requeue_at(running.map(|restart| progress::deadline(rollout, restart.progress_time)));
        let Count { pods, outdated, unknown, uninjected, .. } = *count;
        if let Some(changed) = self.content.changed_time.filter(|_| outdated > 0) {
            let (reason, more) = self.evaluate_outdated(index, workload, rollout, count, changed);
            let found = format!("{outdated} of {pods} Pods started before the Secret changed at {changed}");
            return (reason, Message { summary: found.into(), remedy: more.into() }.to_string());
        }
        match workload.restart {
            Some(restart) if restart.state == RestartState::Stuck => {
                (PodsReason::RolloutStuck, stuck(restart))
            }
            _ if running.is_some() => {
                (PodsReason::RestartRunning, "the new Pods are not all available yet".to_owned())
            }
            _ if uninjected > 0 => {
                let reason =
                    if rollout.is_running { PodsReason::RestartRunning } else { PodsReason::PodsOutdated };
                (reason, format!("{uninjected} of {pods} Pods lack variables that the contract injects now"))
            }
            _ if unknown > 0 => {
                let since = self.content.known_since;
                (
                    PodsReason::NoRecord,
                    format!("{unknown} of {pods} Pods started before the Secret was written at {since}"),
                )
            }
            _ if rollout.wants_no_pods => (PodsReason::AllPodsCurrent, NO_PODS.to_owned()),
            _ => (PodsReason::AllPodsCurrent, "no Pod runs with replaced content".to_owned()),
        }
    }

    fn evaluate_outdated(
        &mut self,
        index: usize,
        workload: &Workload<'_>,
        rollout: &Rollout,
        count: &Count,
        changed: Timestamp,
    ) -> Verdict {
        use PodsReason as R;
        let of_change = workload.restart.filter(|restart| restart.for_change == changed);
        let restarts = self.content.restarts
            && self.settings.at_once > 0
            && of_change.is_none()
            && rollout.restarted_for < Some(changed);
        // A block cannot stop a rollout that is already replacing the Pods.
        let blocked = if restarts || !rollout.is_running { workload.blocked_by(self.content) } else { None };
        let (reason, message) = match (of_change, rollout.obstacle) {
            (Some(restart), _) if restart.state == RestartState::Stuck => {
                return (R::RolloutStuck, with_rollout_advice(workload.kind, &stuck(restart)));
            }
            _ if count.outdated == count.terminating => (R::RestartRunning, "they are shutting down"),
            _ if !workload.is_secret_usable => {
                (R::RestartBlocked, "new Pods would get a faulty Secret: correct that first")
            }
            _ if blocked.is_some() => return (R::RestartBlocked, blocked.unwrap_or_default()),
            _ if !workload.emptied_keys.is_empty() => {
                return (R::RestartBlocked, emptied(&workload.emptied_keys));
            }
            (_, Some(obstacle)) => (R::RestartBlocked, advice(obstacle)),
            _ if restarts => return self.schedule(index, workload, rollout, changed),
            _ if rollout.is_running => {
                return (R::RestartRunning, with_rollout_advice(workload.kind, REPLACING));
            }
            (Some(restart), _) if restart.state == RestartState::Reverted => {
                (R::RestartReverted, "the restart was undone")
            }
            _ => (R::PodsOutdated, ""),
        };
        (reason, message.to_owned())
    }

    fn schedule(
        &mut self,
        index: usize,
        workload: &Workload<'_>,
        rollout: &Rollout,
        changed: Timestamp,
    ) -> Verdict {
        if let Some(off) = workload.restarts_off {
            return (PodsReason::RestartBlocked, off.to_string());
        }
        // Skip all waits if the old credential was revoked: the Pods already fail to log in, so waiting prolongs the outage.
        let wait = if workload.replaces_revoked(self.content) {
            None
        } else {
            workload.wait(rollout, changed, self.settings)
        };
        let message = match wait.filter(|(until, _)| self.now < *until) {
            Some((until, why)) => {
                self.requeue_at(Some(until));
                format!("the restart waits until {until} {why}")
            }
            None if self.busy.is_some_and(|busy| busy != index) || self.plan.due.is_some() => {
                "the restart waits for an earlier one of this contract".to_owned()
            }
            None => {
                let restart = Restart {
                    state: RestartState::Running,
                    for_change: changed,
                    generation: rollout.generation,
                    start_time: self.now,
                    updated_pods: 0,
                    progress_time: self.now,
                };
                self.plan.due = Some((index, restart));
                format!(
                    "the restart waits for its turn: {} run at a time in the cluster",
                    self.settings.at_once
                )
            }
        };
        (PodsReason::RestartPending, message)
    }
}

pub(super) fn emptied(keys: &[&str]) -> String {
    format!(
        "new Pods would get an empty value for {}: correct the Secret, or allow that with nonEmpty: false in requiredKeys",
        text::listed(keys.iter().copied(), KEYS_IN_MESSAGE)
    )
}

fn stuck(restart: Restart) -> String {
    format!("the rollout has made no progress since {}", restart.progress_time)
}

/// Adds advice to `message` for a StatefulSet. Its rollout waits indefinitely for an old Pod that is not ready, so the user
/// has to delete that Pod.
fn with_rollout_advice(kind: &str, message: &str) -> String {
    if kind == "StatefulSet" {
        format!("{message}; delete the old Pods that stay unready, because a StatefulSet waits for them")
    } else {
        message.to_owned()
    }
}

const fn advice(blocker: Obstacle) -> &'static str {
    match blocker {
        Obstacle::Owned => "another controller owns the workload: restart it through its owner",
        Obstacle::Paused => "the workload is paused: resume it",
        Obstacle::OnDelete => "the update strategy is OnDelete: delete the Pods one by one",
        Obstacle::Partition => {
            "the update strategy has a partition: set it to 0, or delete the Pods one by one"
        }
    }
}

impl Plan {
    /// Marks the restart in `self.due` as running in its workload's status.
    pub fn start(&mut self) {
        let Some((index, restart)) = self.due else { return };
        let Some(workload) = self.workloads.get_mut(index) else { return };
        workload.restart = Some(restart);
        PodsReason::RestartRunning.as_str().clone_into(&mut workload.reason);
        workload.message = with_rollout_advice(&workload.kind, REPLACING);
    }

    /// Reports that the restart in `self.due` waits for the other contracts of its workload.
    #[cfg(feature = "controller")]
    pub(super) fn wait_for_peers(&mut self) {
        if let Some(workload) = self.due.and_then(|(index, _)| self.workloads.get_mut(index)) {
            "the restart waits until all contracts of the workload are evaluated"
                .clone_into(&mut workload.message);
        }
    }

    /// Reports that the API server rejected the dry run of the restart in `self.due`, and removes that restart from the
    /// plan.
    pub fn refuse(&mut self, answer: &str, is_forbidden: bool) {
        let Some(workload) = self.due.take().and_then(|(index, _)| self.workloads.get_mut(index)) else {
            return;
        };
        let advice = if is_forbidden { format!("; {ALLOW_RESTARTS}") } else { String::new() };
        PodsReason::RestartBlocked.as_str().clone_into(&mut workload.reason);
        workload.message =
            text::cut(format!("the restart was not accepted: {answer}{advice}"), MAX_MESSAGE_BYTES);
    }
}

/// The `PodsCurrent` condition, which reports the workload that most needs attention. `None` without
/// workloads.
pub fn condition(plan: &Plan) -> Option<Wanted<'static>> {
    let reasons = plan.workloads.iter().enumerate().filter_map(|(index, workload)| {
        Some((PodsReason::from_word(&workload.reason)?, workload, plan.notes.get(&index)))
    });
    let (reason, workload, note) = reasons.min_by_key(|(reason, _, note)| (*reason, note.is_none()))?;
    let summary = match (reason, note) {
        (PodsReason::AllPodsCurrent, _) => {
            let empty = plan.workloads.iter().filter(|workload| workload.message.starts_with(NO_PODS));
            let empty = empty.map(|workload| format!("{} \"{}\" has no Pods", workload.kind, workload.name));
            let current = "No Pod of the declared workloads runs with replaced content".to_owned();
            [current].into_iter().chain(empty).collect::<Vec<_>>().join("; ")
        }
        (_, Some((message, _))) => {
            WorkloadStatus { message: message.clone(), ..workload.clone() }.to_string()
        }
        (_, None) => workload.to_string(),
    };
    let message = Message { summary: summary.into(), remedy: reason.next_step().into() };
    Some(Wanted {
        type_: PodsCondition::PodsCurrent.as_str(),
        status: reason.status(),
        reason: reason.as_str(),
        message: match note {
            Some((_, note)) => format!("{message}{NOTE}for {} \"{}\", {note}.", workload.kind, workload.name),
            None => message.sentence(),
        },
    })
}
