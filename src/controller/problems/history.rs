//! Follows one condition of one object over time, and decides when a change is announced.

use jiff::{SignedDuration, Timestamp};

use super::classify::{Finding, Urgency};
use crate::api::events::{ProblemEvent, Reason};

/// How long a new object may wait for the objects that are applied with it.
const GRACE: SignedDuration = SignedDuration::from_secs(30);
/// A problem *flaps* if it was announced this often within [`WINDOW`].
const FLAPS: usize = 3;
const WINDOW: SignedDuration = SignedDuration::from_mins(10);
/// How long the return or the end of a flapping problem must last to be announced.
const SETTLED: SignedDuration = SignedDuration::from_mins(1);

#[derive(Debug)]
pub(super) struct History {
    pub(super) finding: Finding,
    /// When the present reason began. Successive steps count as one.
    pub(super) since: Timestamp,
    created: Timestamp,
    /// The problem that was announced last, until its end is announced.
    announced: Option<Reason>,
    /// The problems that were announced within [`WINDOW`].
    recent: Vec<(Reason, Timestamp)>,
}

/// The content of one log line and its Event.
pub(super) struct Announcement {
    pub(super) condition: &'static str,
    pub(super) is_problem: bool,
    pub(super) reason: Reason,
    pub(super) message: String,
}

impl History {
    pub(super) const fn new(finding: Finding, created: Timestamp, since: Timestamp) -> Self {
        Self { finding, since, created, announced: None, recent: Vec::new() }
    }

    pub(super) fn update(&mut self, finding: Finding, now: Timestamp) {
        let continues = match (self.finding.urgency, finding.urgency) {
            // The time of a long step must not make the short step after it overdue.
            (Urgency::Step(before), Urgency::Step(after)) => before == after,
            (before, after) => before == after && self.finding.reason == finding.reason,
        };
        if !continues {
            self.since = finding.start(now);
        }
        self.finding = finding;
    }

    /// Records that the status no longer has a known reason for the condition.
    pub(super) fn clear(&mut self, has_ended: bool, now: Timestamp) {
        let finding = Finding {
            condition: self.finding.condition,
            urgency: if has_ended { Urgency::Healthy } else { Urgency::Silent },
            reason: ProblemEvent::ProblemEnded.into(),
            message: format!("The status no longer reports {}.", self.announced.map_or("", Reason::as_str)),
            since: None,
        };
        self.update(finding, now);
    }

    pub(super) fn is_problem(&self, now: Timestamp) -> bool {
        match self.finding.urgency {
            Urgency::Problem => true,
            Urgency::Missing => self.announced.is_some() || now.duration_since(self.created) >= GRACE,
            Urgency::Step(limit) => now.duration_since(self.since) >= limit,
            Urgency::Silent | Urgency::Healthy => false,
        }
    }

    /// Returns what has changed since the last announcement, and counts it as announced.
    pub(super) fn announce(&mut self, now: Timestamp) -> Option<Announcement> {
        self.recent.retain(|(_, at)| now.duration_since(*at) < WINDOW);
        let Finding { condition, reason, urgency, .. } = self.finding;
        let is_problem = self.is_problem(now);
        let problem = if is_problem && self.announced != Some(reason) {
            reason
        } else if urgency == Urgency::Healthy {
            self.announced?
        } else {
            return None;
        };

        let flaps = self.recent.iter().filter(|(earlier, _)| *earlier == problem).count() >= FLAPS;
        if flaps && now.duration_since(self.since) < SETTLED {
            return None;
        }

        self.announced = is_problem.then_some(reason);
        if is_problem {
            self.recent.push((reason, now));
        }
        Some(Announcement {
            condition,
            is_problem,
            reason,
            message: std::mem::take(&mut self.finding.message),
        })
    }

    /// Whether there is nothing left to remember.
    pub(super) fn is_over(&self) -> bool {
        self.finding.urgency >= Urgency::Silent && self.announced.is_none() && self.recent.is_empty()
    }
}
