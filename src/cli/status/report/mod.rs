//! The status report for one object: whether it is Ready, each problem, and the next step.

mod remedies;

use serde::Serialize;
use serde_json::Value;

use self::remedies::remedy;
use super::advice::{self, Problem};
use super::alarm::Alarm;
use super::details::Details;
use super::drop_warnings::{self, DropWarning};
use super::related::Related;
use super::{notes, revocation};
use crate::api::conditions::{
    Condition, ConditionStatus, ContractCondition, ContractReason, DatabaseCondition, PodsCondition, READY,
    TenantReason,
};
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::api::stored_phrases::without_drop_warning;
use crate::api::{Kind, raw};
use crate::cli::json::{conditions, generation, is_deleting, name_of};
use crate::cli::view::{Target, status_of};
use crate::rules::commands::spec_errors;
use crate::rules::secret_contract::state::{counts, has_note, message_of_findings};

/// The maximum number of errors to list under one condition.
const SHOWN: usize = 20;

/// The conditions that are True when something is wrong, most urgent first.
const TRUE_WHEN_WRONG: [DatabaseCondition; 3] = [
    DatabaseCondition::PasswordChangePending,
    DatabaseCondition::DropStarted,
    DatabaseCondition::GrantsEnding,
];

/// The status report for one object. `covenant status -o json` prints it with these field names.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Report {
    pub(super) kind: &'static str,
    pub(super) namespace: Option<String>,
    pub(super) name: String,
    /// The status of the Ready condition, or Unknown if that condition is about an older generation.
    pub(super) ready: ConditionStatus,
    /// The reason of Ready, or `None` if the controller has not reconciled the object yet.
    pub(super) reason: Option<String>,
    pub(super) phase: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) details: Option<Details>,
    pub(super) problems: Vec<Problem>,
    /// Informational messages. They come from True conditions, or are about annotations such as `rotate`.
    pub(super) notes: Vec<String>,
    /// The status of the Ready condition as the controller wrote it, even if it is about an older generation.
    #[serde(skip)]
    pub(super) stored: ConditionStatus,
    #[serde(skip)]
    pub(super) is_outdated: bool,
    #[serde(skip)]
    pub(super) is_deleted: bool,
    #[serde(skip)]
    pub(super) target: Target,
    #[serde(skip)]
    pub(super) alarms: Vec<Alarm>,
    /// What the first line of a Ready object says about a note that needs attention.
    #[serde(skip)]
    pub(super) caveat: Option<&'static str>,
}

impl Report {
    /// Builds the report from the object alone.
    pub(super) fn of(kind: Kind, object: &Value) -> Self {
        Self::new(kind, object, false, &Related::default())
    }

    /// A Database has its details in a list too, and any other object only if it `is_named`.
    pub(super) fn new(kind: Kind, object: &Value, is_named: bool, related: &Related) -> Self {
        let conditions = conditions(object);
        let ready = Condition::find(&conditions, READY);
        let stored = ready.map_or(ConditionStatus::Unknown, |ready| ready.status);
        let is_outdated = ready.is_some_and(|ready| generation(object) > ready.observed_generation);
        let mut readiness = if is_outdated { ConditionStatus::Unknown } else { stored };

        let mut problems = ready.map_or_else(Vec::new, |ready| problems(kind, object, &conditions, ready));
        let mut alarms = Alarm::of_status(kind, object);
        alarms.extend(revocation::reported(kind, object));
        match (
            drop_warnings::of(kind, object, ready.is_some() && !is_outdated, related),
            problems.first_mut(),
        ) {
            (Some(DropWarning::Reported), _) => alarms.push(Alarm::Drop),
            (Some(DropWarning::Outdated), Some(problem)) => {
                problem.faults =
                    problem.faults.iter().map(|fault| without_drop_warning(fault).to_owned()).collect();
                // The remedy was to stop the drop.
                problem.remedy = None;
            }
            (Some(DropWarning::Unreported(alarm, problem)), _) => {
                problems.insert(0, problem);
                alarms.push(alarm);
                if readiness == ConditionStatus::True {
                    readiness = ConditionStatus::Unknown;
                }
            }
            _ => {}
        }
        // If the object is being deleted, report which finalizer it waits for. Usually an up-to-date Ready condition already
        // explains the delay, so this is needed only if Ready is missing, outdated or has the reason Releasing.
        if ready.is_none_or(|ready| is_outdated || ready.reason == TenantReason::Releasing.as_str()) {
            problems.extend(advice::waiting_deletion(object));
        }

        let (remarks, caveat) = notes::of(kind, object, related);
        let mut notes = [stored_notes(&conditions), remarks].concat();
        for warning in revocation::unreported(kind, object, readiness == ConditionStatus::True, related) {
            alarms.push(Alarm::NotRevoked);
            notes.push(format!("Note: {warning}"));
            problems.push(revocation::problem(warning));
        }

        Self {
            kind: kind.as_str(),
            namespace: raw::text(object.get("metadata"), "namespace").map(str::to_owned),
            name: name_of(object).to_owned(),
            ready: readiness,
            reason: ready.map(|ready| ready.reason.clone()),
            phase: raw::text(object.get("status"), "phase").map(str::to_owned),
            details: Details::of(kind, object, is_named, related),
            problems,
            notes,
            stored,
            is_outdated,
            is_deleted: is_deleting(object),
            target: Target::of(kind, object),
            alarms,
            caveat,
        }
    }

    /// The worst thing about the object that matters more than whether it is Ready.
    pub(super) fn alarm(&self) -> Option<Alarm> {
        self.alarms.iter().copied().min()
    }

    /// Formats the object's kind, namespace and name, as in `SecretContract shop/web`.
    pub(super) fn title(&self) -> String {
        self.target.to_string()
    }

    /// Whether the object is Ready and the report has nothing else to say.
    pub(super) fn is_fine(&self) -> bool {
        self.is_ready()
            && !self.is_deleted
            && self.problems.is_empty()
            && self.notes.is_empty()
            && self.alarms.is_empty()
    }

    pub(super) fn is_ready(&self) -> bool {
        self.ready == ConditionStatus::True
    }
}

/// The messages of the True conditions that have a note, and the warning of LoginMaySurvive if Ready does not repeat it.
fn stored_notes(conditions: &[Condition]) -> Vec<String> {
    // Ready repeats as much of this condition as the reader needs.
    let others = conditions.iter().filter(|it| it.type_ != DatabaseCondition::OtherRolesCanConnect.as_str());
    let mut notes: Vec<String> = others
        .filter(|condition| condition.status == ConditionStatus::True && has_note(&condition.message))
        .map(|condition| condition.message.clone())
        .collect();

    if let Some(survivor) = Condition::find_true(conditions, DatabaseCondition::LoginMaySurvive)
        && !Condition::find(conditions, READY).is_some_and(|ready| ready.message.contains(&survivor.message))
    {
        notes.push(format!("Note: {}", survivor.message));
    }
    notes
}

/// Returns a problem for each failing condition, followed by those about outdated Pods.
fn problems(kind: Kind, object: &Value, conditions: &[Condition], ready: &Condition) -> Vec<Problem> {
    let status: SecretContractStatus = status_of(object);
    let mut problems = Vec::new();
    for (condition, counts_for_ready) in failing(kind, object, conditions, ready) {
        problems.push(Problem {
            condition: condition.type_.clone(),
            status: condition.status,
            reason: condition.reason.clone(),
            counts_for_ready,
            faults: error_lines(condition, &status),
            remedy: remedy(kind, object, condition, &status),
        });
    }

    let namespace = object.pointer("/metadata/namespace").and_then(Value::as_str).unwrap_or("default");
    for type_ in TRUE_WHEN_WRONG {
        if let Some(condition) = Condition::find_true(conditions, type_) {
            problems.push(Problem {
                condition: condition.type_.clone(),
                status: condition.status,
                reason: condition.reason.clone(),
                counts_for_ready: false,
                faults: vec![condition.message.clone()],
                remedy: revocation::remedy(condition),
            });
        }
    }

    problems.extend(advice::of_pods(namespace, &status.workloads));
    problems
}

/// Returns one line for each error behind `condition`, or its whole message if the errors cannot be told apart.
fn error_lines(condition: &Condition, status: &SecretContractStatus) -> Vec<String> {
    if matches!(condition.reason.as_str(), "InvalidSpec" | "NotSupported") {
        return spec_errors(&condition.message).into_iter().map(str::to_owned).collect();
    }
    listed(condition, status).unwrap_or_else(|| vec![condition.message.clone()])
}

/// Selects the conditions to report as problems, without duplicates. Each `bool` is true if the condition affects Ready.
/// Such conditions come first.
fn failing<'a>(
    kind: Kind,
    object: &Value,
    conditions: &'a [Condition],
    ready: &'a Condition,
) -> Vec<(&'a Condition, bool)> {
    if kind != Kind::SecretContract || matches!(ready.reason.as_str(), "InvalidSpec" | "NotSupported") {
        if ready.status != ConditionStatus::True {
            // This reason leaves its cause to another condition.
            let is_silent = ready.reason == TenantReason::ServerNotAnswering.as_str();
            let cause = Condition::find(conditions, DatabaseCondition::ServerReachable.as_str())
                .filter(|server| is_silent && server.status == ConditionStatus::False);
            return [(ready, true)].into_iter().chain(cause.map(|server| (server, false))).collect();
        }
        // The object is Ready, but another condition, such as ServerReachable, can still be False.
        let others = conditions.iter().filter(|condition| {
            condition.status == ConditionStatus::False
                && !TRUE_WHEN_WRONG.iter().any(|type_| condition.type_ == type_.as_str())
        });
        return others.map(|condition| (condition, false)).collect();
    }

    let policy = EffectiveContract::of_object(object).policy;
    let counted = |condition: &Condition| {
        ContractCondition::from_word(&condition.type_).is_none_or(|check| counts(check, policy))
    };
    let mut failing: Vec<(&Condition, bool)> = conditions
        .iter()
        .filter(|condition| condition.type_ != READY && condition.status != ConditionStatus::True)
        .filter(|condition| condition.type_ != PodsCondition::PodsCurrent.as_str())
        .map(|condition| (condition, counted(condition)))
        .collect();
    failing.sort_by_key(|(condition, counts)| (!counts, condition.status == ConditionStatus::Unknown));

    let mut selected: Vec<(&Condition, bool)> = Vec::new();
    for (condition, counts) in failing {
        let repeats = |(before, _): &(&Condition, bool)| {
            before.reason == condition.reason
                && (before.message == condition.message || condition.reason == "SecretNotFound")
        };
        if !selected.iter().any(repeats) {
            selected.push((condition, counts));
        }
    }

    if selected.is_empty() && ready.status != ConditionStatus::True {
        selected.push((ready, true));
    }
    selected
}

/// Returns one line for each error behind a contract's condition. The lines come from status fields such as `missingKeys`.
/// Returns `None` if the caller should show the condition's message instead.
fn listed(condition: &Condition, status: &SecretContractStatus) -> Option<Vec<String>> {
    let (mut faults, count): (Vec<String>, _) = match ContractCondition::from_word(&condition.type_)? {
        ContractCondition::KeysValid if condition.reason != ContractReason::TypeMismatch.as_str() => {
            let missing = status.missing_keys.iter().map(|key| format!("\"{key}\" is missing"));
            let broken = status.violations.iter().map(|found| found.message.clone());
            (missing.chain(broken).collect(), status.missing_key_count + status.violation_count)
        }
        ContractCondition::WorkloadsConfigured => {
            let count = status.workload_finding_count;
            let messages: Vec<String> =
                status.workload_findings.iter().map(|one| one.message.clone()).collect();
            let alone = message_of_findings(messages.clone(), usize::try_from(count).unwrap_or_default());
            if condition.message != alone {
                return None;
            }
            (messages, count)
        }
        _ => return None,
    };
    if faults.is_empty() {
        return None;
    }

    let all = usize::try_from(count).unwrap_or_default().max(faults.len());
    faults.truncate(SHOWN);
    if all > faults.len() {
        faults.push(format!("… and {} more", all - faults.len()));
    }
    Some(faults)
}

#[cfg(test)]
mod tests;
