//! What makes `covenant status` exit with code 1, and the last line, which says so.

use std::collections::BTreeMap;

use super::alarm::Alarm;
use super::subject::Subject;
use crate::api::conditions::{ConditionStatus, PodsReason, RotationReason};
use crate::api::secret_contract::{Block, SecretContractStatus, WorkloadStatus};
use crate::cli::view::status_of;
use crate::rules::text::counted;

/// Something that has stopped, and how, as in `restart` and `blocked`.
type Stoppage = (&'static str, &'static str);

pub(super) fn fails(subject: &Subject) -> bool {
    subject.counts && (!subject.report.is_ready() || !stoppages(subject).is_empty())
}

/// What fails the command even if the object is Ready. Outdated Pods and a restart in progress do not, because
/// `covenant status && deploy` would then hold up their cure. Neither does an obstacle to a restart that nobody has asked for,
/// unless it is an error in the Secret.
fn stoppages(Subject { object, report, .. }: &Subject) -> Vec<Stoppage> {
    let SecretContractStatus { content, workloads, .. } = status_of(object);
    let wants_restart = content.is_none_or(|content| content.restarts);
    let is_unrepaired = |block: &Block| block.end_time.is_none();
    let of_workload = |workload: &WorkloadStatus| match PodsReason::from_word(&workload.reason)? {
        PodsReason::RestartBlocked if wants_restart || workload.block.as_ref().is_some_and(is_unrepaired) => {
            Some(("restart", "blocked"))
        }
        PodsReason::RolloutStuck => Some(("rollout", "stuck")),
        PodsReason::RestartReverted => Some(("restart", "reverted")),
        _ => None,
    };

    let is_revoking = |it: &Alarm| matches!(it, Alarm::NotRevoked | Alarm::LoginsClosed | Alarm::Undelivered);
    let revocation =
        report.alarms.iter().any(is_revoking).then_some(("object", "with an unfinished revocation"));
    workloads.iter().filter_map(of_workload).chain(revocation).collect()
}

/// Formats the last line, such as `58 objects: all Ready; 4 restarts blocked`. `doubts` fail the command whatever the objects say.
pub(super) fn line(subjects: &[Subject], doubts: &[String]) -> String {
    let states = [
        (ConditionStatus::True, "Ready"),
        (ConditionStatus::False, "not Ready"),
        (ConditionStatus::Unknown, "Unknown"),
    ];
    let readiness = states.into_iter().filter_map(|(status, word)| {
        match subjects.iter().filter(|subject| subject.report.ready == status).count() {
            0 => None,
            1 if subjects.len() == 1 => Some(word.to_owned()),
            count if count == subjects.len() && status == ConditionStatus::True => {
                Some("all Ready".to_owned())
            }
            count => Some(format!("{count} {word}")),
        }
    });
    let readiness = readiness.collect::<Vec<_>>().join(", ");

    let mut counts = BTreeMap::<Stoppage, usize>::new();
    for subject in subjects.iter().filter(|subject| subject.counts) {
        let is_blocked =
            subject.report.problems.iter().any(|it| it.reason == RotationReason::RotationBlocked.as_str());
        for stoppage in stoppages(subject).into_iter().chain(is_blocked.then_some(("rotation", "blocked"))) {
            *counts.entry(stoppage).or_default() += 1;
        }
    }
    let stopped: Vec<_> =
        counts.iter().map(|((noun, how), count)| format!("{} {how}", counted(*count, noun))).collect();

    let mut parts = vec![format!("{}: {readiness}", counted(subjects.len(), "object"))];
    parts.extend((!stopped.is_empty()).then(|| stopped.join(", ")));
    parts.extend_from_slice(doubts);
    parts.join("; ")
}
