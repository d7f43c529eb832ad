//! The status report for one object: whether it is Ready, each problem, and the next step.

use serde::Serialize;
use serde_json::Value;

use super::advice::{self, Problem, Remedy};
use super::alarm::Alarm;
use super::commands::command;
use super::details::Details;
use super::revocation;
use crate::api::conditions::{
    Condition, ConditionStatus, ContractCondition, ContractReason, DatabaseCondition, DatabaseReason,
    InstanceReason, PodsCondition, READY, TenantReason, WorkloadFindingReason,
};
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus, WorkloadFinding};
use crate::api::stored_phrases::has_drop_warning;
use crate::api::{Kind, raw};
use crate::cli::json::{conditions, generation, is_deleting, name_of};
use crate::cli::view::{DatabaseView, TenantView, status_of};
use crate::cli::words;
use crate::rules::finding::Finding;
use crate::rules::secret_contract::state::{counts, has_note, message_of_findings};
use crate::rules::{Installation, shape, spec_of};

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
    /// The alarms about access. Those about a drop follow from `problems`, which are corrected later.
    #[serde(skip)]
    pub(super) alarms: Vec<Alarm>,
    /// What the first line of a Ready object says about a note that needs attention.
    #[serde(skip)]
    pub(super) caveat: Option<&'static str>,
}

impl Report {
    /// Builds the report from an object's status.
    pub(super) fn of(kind: Kind, object: &Value) -> Self {
        let conditions = conditions(object);
        let ready = Condition::find(&conditions, READY);
        let stored = ready.map_or(ConditionStatus::Unknown, |ready| ready.status);
        let is_outdated = ready.is_some_and(|ready| generation(object) > ready.observed_generation);

        let mut problems = ready.map_or_else(Vec::new, |ready| problems(kind, object, &conditions, ready));
        let is_warned = ready.is_some_and(|ready| has_drop_warning(&ready.message));
        if (ready.is_none() || is_outdated) && !is_warned {
            problems = advice::unreported_drop(kind, object).into_iter().chain(problems).collect();
        }
        // If the object is being deleted, report which finalizer it waits for. Usually an up-to-date Ready condition already
        // explains the delay, so this is needed only if Ready is missing, outdated or has the reason Releasing.
        if ready.is_none_or(|ready| is_outdated || ready.reason == TenantReason::Releasing.as_str()) {
            problems.extend(advice::waiting_deletion(object));
        }

        let mut report = Self {
            kind: kind.as_str(),
            namespace: raw::text(object.get("metadata"), "namespace").map(str::to_owned),
            name: name_of(object).to_owned(),
            ready: if is_outdated { ConditionStatus::Unknown } else { stored },
            reason: ready.map(|ready| ready.reason.clone()),
            phase: raw::text(object.get("status"), "phase").map(str::to_owned),
            details: (kind == Kind::PostgreSQLDatabase)
                .then(|| Details::of_database(&DatabaseView::of(object))),
            problems,
            notes: notes(&conditions),
            stored,
            is_outdated,
            is_deleted: is_deleting(object),
            alarms: Alarm::of_status(kind, object),
            caveat: None,
        };

        if let Some(warning) = revocation::unreported(kind, object) {
            report.warn_of_revocation(warning);
        }
        report
    }

    /// Reports a revocation that the object's conditions do not show.
    pub(super) fn warn_of_revocation(&mut self, warning: String) {
        self.alarms.push(Alarm::NotRevoked);
        self.notes.push(format!("Note: {warning}"));
        self.problems.push(revocation::problem(warning));
    }

    /// The worst thing about the object that matters more than whether it is Ready.
    pub(super) fn alarm(&self) -> Option<Alarm> {
        self.problems.iter().filter_map(Alarm::of_drop).chain(self.alarms.iter().copied()).min()
    }

    /// Formats the object's kind, namespace and name, as in `SecretContract shop/web`.
    pub(super) fn title(&self) -> String {
        let place = self.namespace.as_ref().map_or_else(String::new, |namespace| format!("{namespace}/"));
        format!("{} {place}{}", self.kind, self.name)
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
fn notes(conditions: &[Condition]) -> Vec<String> {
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
            faults: error_lines(kind, object, condition, &status),
            remedy: remedy(kind, object, condition, &status),
        });
    }

    let namespace = object.pointer("/metadata/namespace").and_then(Value::as_str).unwrap_or("default");
    for type_ in TRUE_WHEN_WRONG {
        let Some(condition) = Condition::find(conditions, type_.as_str()) else {
            continue;
        };
        if condition.status == ConditionStatus::True {
            problems.push(Problem {
                condition: condition.type_.clone(),
                status: condition.status,
                reason: condition.reason.clone(),
                counts_for_ready: false,
                faults: vec![condition.message.clone()],
                remedy: None,
            });
        }
    }

    problems.extend(advice::of_pods(namespace, &status.workloads));
    problems
}

/// Returns one line for each error behind `condition`, or its whole message if the errors cannot be told apart.
fn error_lines(
    kind: Kind,
    object: &Value,
    condition: &Condition,
    status: &SecretContractStatus,
) -> Vec<String> {
    listed(condition, status)
        .or_else(|| of_spec(kind, object, &condition.message))
        .unwrap_or_else(|| vec![condition.message.clone()])
}

/// Returns what the user should do about `condition`, or `None` if there is no step to suggest.
fn remedy(
    kind: Kind,
    object: &Value,
    condition: &Condition,
    status: &SecretContractStatus,
) -> Option<Remedy> {
    let step = best_step(kind, object, condition, status);
    if step.is_empty() {
        return None;
    }
    if kind == Kind::SecretContract {
        let is_in_messages = lists_findings(condition, status) || message_has_remedy(&condition.reason);
        return Some(Remedy { step, command: command(&condition.reason, object), is_in_messages });
    }
    let is_step_of_message = advice::step_of_message(object, &condition.message).is_some();
    let is_in_messages = is_step_of_message || !step_adds_to_message(kind, &condition.reason);
    Some(Remedy { step, command: None, is_in_messages })
}

/// Chooses the most specific step for `condition`. It is empty if there is none.
fn best_step(
    kind: Kind,
    object: &Value,
    condition: &Condition,
    status: &SecretContractStatus,
) -> &'static str {
    let is_secret_missing = condition.reason == ContractReason::SecretNotFound.as_str();
    if is_secret_missing && EffectiveContract::of_object(object).external_secret.is_some() {
        return "check the ExternalSecret that should create it";
    }

    if lists_findings(condition, status)
        && let Some(step) = common_step(&status.workload_findings)
    {
        return step;
    }
    // On a PostgreSQL object, only Ready needs a step: the other conditions have the remedy in their message.
    if kind != Kind::SecretContract && condition.type_ != READY {
        return "";
    }

    if let Some(step) = advice::step_of_message(object, &condition.message) {
        return step;
    }
    let is_refused = condition.reason == TenantReason::CredentialRefused.as_str();
    if is_refused && TenantView::of(object).status.imported {
        return "give the message to the platform team; Covenant never changes the password of an imported database";
    }
    next_step(kind, &condition.reason)
}

/// Whether the report lists the workload findings in place of the message of `condition`. Each has its own remedy.
fn lists_findings(condition: &Condition, status: &SecretContractStatus) -> bool {
    condition.reason == ContractReason::ReferenceMissing.as_str() && listed(condition, status).is_some()
}

/// Looks up the remedy that is defined for `reason`.
fn next_step(kind: Kind, reason: &str) -> &'static str {
    let step = words::reason(kind, reason).map(|(_, step)| step);
    step.unwrap_or("this reason comes from a newer controller; use the matching version of the covenant tool")
}

/// Whether a contract's condition message for `reason` already includes the remedy. False for messages that list several
/// errors.
fn message_has_remedy(reason: &str) -> bool {
    use ContractReason as R;
    let lists_errors = [R::KeysInvalid, R::ReferenceMissing, R::InvalidSpec, R::NotSupported];
    R::from_word(reason).is_some_and(|reason| !lists_errors.contains(&reason))
}

/// Whether the remedy of a PostgreSQL object's `reason` tells more than its message. Most messages end with what to do.
fn step_adds_to_message(kind: Kind, reason: &str) -> bool {
    use {DatabaseReason as D, InstanceReason as I, TenantReason as T};
    match kind {
        Kind::PostgreSQLInstance => {
            matches!(I::from_word(reason), None | Some(I::ServerNotObserved | I::InvalidSpec))
        }
        Kind::PostgreSQLDatabase => matches!(
            D::from_word(reason),
            None | Some(D::ServerNotObserved | D::ServerUnreachable | D::Released | D::InvalidSpec)
        ),
        _ => matches!(
            T::from_word(reason),
            None | Some(
                T::Binding
                    | T::BindingComplete
                    | T::ExtensionPending
                    | T::CredentialRefused
                    | T::AdmissionDenied
                    | T::InvalidSpec
            )
        ),
    }
}

/// If all workload findings have the same reason, returns its remedy, which is more specific than the condition's.
fn common_step(findings: &[WorkloadFinding]) -> Option<&'static str> {
    let reason = WorkloadFindingReason::from_word(&findings.first()?.reason)?;
    // The remedy for a missing reference depends on whether the Pod pulls images with the Secret. Each finding has the right one.
    if findings.iter().any(|finding| finding.reason == WorkloadFindingReason::ReferenceMissing.as_str()) {
        return Some("do what each finding says");
    }
    findings.iter().all(|finding| finding.reason == reason.as_str()).then_some(reason.next_step())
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

/// Returns the separate spec errors that `message` lists, or `None` if it is not such a list.
///
/// Splitting `message` at `; ` would not work, because an error can itself contain `; `. So this validates the spec again to
/// get the errors.
fn of_spec(kind: Kind, object: &Value, message: &str) -> Option<Vec<String>> {
    let findings = shape(kind, &spec_of(object), &Installation::default());
    let faults: Vec<String> = findings.errors().map(Finding::line).collect();
    let all = faults.join("; ");
    let lists_all = message == all || message == all + ".";
    if faults.len() > 1 && lists_all { Some(faults) } else { None }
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
