//! The first line of an object, which has the worst thing about it, and the order in which objects need attention.

use super::advice::Problem;
use super::alarm::Alarm;
use super::report::Report;
use super::unfinished_drop;
use crate::api::Kind;
use crate::api::conditions::{
    ConditionStatus, DatabaseCondition, DatabaseReason, PasswordChangeReason, RotationReason,
};
use crate::cli::exit::printable;
use crate::cli::layout::{Paint, Style};

/// How soon an object needs attention, most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    Alarm(Alarm),
    DatabaseLost,
    /// An Instance that is not Ready holds up all its databases.
    InstanceNotReady,
    NotReady,
    Unknown,
    Caveat,
    /// A Released Database is not Ready, but keeping its data is the purpose of Retain.
    Released,
    Ready,
}

pub(super) fn urgency(report: &Report) -> Urgency {
    if let Some(alarm) = report.alarm() {
        return Urgency::Alarm(alarm);
    }
    match report.ready {
        ConditionStatus::True if caveat(report).is_some() => Urgency::Caveat,
        ConditionStatus::True => Urgency::Ready,
        ConditionStatus::Unknown => Urgency::Unknown,
        ConditionStatus::False if report.kind == Kind::PostgreSQLInstance.as_str() => {
            Urgency::InstanceNotReady
        }
        ConditionStatus::False => match report.reason.as_deref().and_then(DatabaseReason::from_word) {
            Some(DatabaseReason::DatabaseLost) => Urgency::DatabaseLost,
            Some(DatabaseReason::Released) => Urgency::Released,
            _ => Urgency::NotReady,
        },
    }
}

/// Formats the first line. It is never wrapped, so that a long name cannot push the news out of it.
pub(super) fn of(report: &Report, style: Style) -> String {
    let title = style.paint(Paint::Bold, &printable(&report.title()));
    if let Some(alarm) = report.alarm() {
        return format!("{title}: {}\n", style.paint(Paint::Red, alarm.text()));
    }
    if report.stored == ConditionStatus::Unknown
        && let Some(reason) = &report.reason
    {
        return format!("{title}: Ready is Unknown: {}\n", printable(reason));
    }

    let readiness = readiness(report, style);
    match caveat(report) {
        Some(caveat) => {
            format!("{title} {readiness}, but {}\n", style.paint(Paint::Yellow, &printable(&caveat)))
        }
        None => format!("{title} {readiness}\n"),
    }
}

/// Says whether the object is Ready, as in `is not Ready: Conflict`.
pub(super) fn readiness(report: &Report, style: Style) -> String {
    let Some(reason) = report.reason.as_deref().map(printable) else {
        return "has not been evaluated yet".to_owned();
    };
    match report.stored {
        ConditionStatus::True if report.is_outdated => "was Ready before its last change".to_owned(),
        ConditionStatus::True => "is Ready".to_owned(),
        ConditionStatus::False => format!("is {}: {reason}", style.paint(Paint::Red, "not Ready")),
        ConditionStatus::Unknown => format!("is not known to be Ready: {reason}"),
    }
}

/// The worst thing about a Database in one word, for a table.
pub(super) fn word(report: &Report) -> &str {
    let beside_ready =
        |type_: DatabaseCondition| report.problems.iter().find(|it| it.condition == type_.as_str());
    let worst = match report.alarm() {
        Some(Alarm::NotRevoked) => return PasswordChangeReason::RevocationPending.as_str(),
        Some(Alarm::RemainingAccess) => return DatabaseCondition::GrantsEnding.as_str(),
        Some(Alarm::Drop | Alarm::PossibleDrop) => report.problems.first(),
        Some(Alarm::LoginsClosed | Alarm::Undelivered) => {
            beside_ready(DatabaseCondition::PasswordChangePending)
        }
        Some(Alarm::SurvivingLogin) | None => worst_problem(report),
    };
    match worst {
        Some(problem) => &problem.reason,
        None if report.is_outdated => "Unknown",
        None if report.is_ready() && report.caveat == Some(unfinished_drop::CAVEAT) => "DropUnfinished",
        None => report.reason.as_deref().unwrap_or("Unknown"),
    }
}

/// What is wrong with an object that is Ready.
fn caveat(report: &Report) -> Option<String> {
    if !report.is_ready() {
        return None;
    }
    if report.is_deleted {
        return Some("is being deleted".to_owned());
    }
    match worst_problem(report) {
        Some(Problem { condition, status, reason, .. }) => {
            Some(format!("{condition} is {status} ({reason})"))
        }
        None => report.caveat.map(str::to_owned),
    }
}

/// The worst problem of an object that is Ready. The overlap of a rotation is none, because it is meant to last.
fn worst_problem(report: &Report) -> Option<&Problem> {
    if !report.is_ready() {
        return None;
    }
    let problems =
        report.problems.iter().filter(|problem| problem.reason != RotationReason::OverlapRunning.as_str());
    // An outage is the cause of whatever else waits.
    problems.min_by_key(|problem| {
        (
            problem.condition != DatabaseCondition::ServerReachable.as_str(),
            problem.status == ConditionStatus::Unknown,
        )
    })
}
