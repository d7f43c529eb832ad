//! Copies the result of a contract's evaluation into its report entry.

use super::contract_source::ContractSource;
use super::origin::Origin;
use super::report::{Condition, Entry, Finding, Part, Violation, WorkloadFinding};
use crate::api::Message;
use crate::api::conditions::{ConditionStatus, ContractCondition, ContractReason};
use crate::cli::input::object::Object;
use crate::rules::finding::Severity;
use crate::rules::secret_contract::state::{self, Report};
use crate::scan::ScanReason;

/// Copies a contract's conditions and findings from `report` into `entry`. Unlike in the contract's status, long lists are
/// not truncated.
pub(crate) fn describe(entry: &mut Entry, report: &Report, source: ContractSource<'_, '_>, strict: bool) {
    entry.ready = report.verdict(ContractCondition::Ready).map(|ready| ready.status);
    for (condition, verdict) in &report.conditions {
        let status = verdict.status;
        let reason = verdict.reason.as_str();
        let message = verdict.message();

        if *condition != ContractCondition::Ready && status == ConditionStatus::False {
            let counts = state::counts(*condition, source.contract.policy);
            let severity = if counts { Severity::Error } else { Severity::Warning };
            let parts = source.problems(*condition, verdict, report);
            let finding = match (condition, source.origin) {
                (ContractCondition::KeysValid, Origin::Frozen { advice, .. }) => {
                    Finding::new(severity, reason, &verdict.text.summary, advice)
                }
                _ => Finding::new(severity, reason, &message, ""),
            };
            entry.findings.push(finding.with_parts(parts));
        }

        entry.conditions.push(Condition { type_: condition.as_str(), status, reason, message });
    }

    entry.missing_keys.clone_from(&report.missing_keys);
    entry.missing_keys.sort_unstable();
    entry.violations = report.violations.iter().map(violation).collect();
    entry.violations.sort_by(|left, right| (&left.key, left.rule).cmp(&(&right.key, right.rule)));
    entry.workload_findings = report.workload_findings.iter().map(workload_finding).collect();
    entry.findings.extend(notes(report, source));
    unknown(entry, report, source, strict);
}

/// Fails a contract whose Secret another manifest takes from its maker. The values may pass, but are not the intended ones.
pub(crate) fn add_conflict(entry: &mut Entry, conflict: &Message, contract: &Object) {
    let reason = ScanReason::MakerConflict.as_str();
    let finding = Finding::new(Severity::Error, reason, &conflict.summary, &conflict.remedy);
    entry.findings.push(finding.in_place(&contract.place_of(["spec", "secretRef", "name"])));

    let status = ConditionStatus::False;
    entry.ready = Some(status);
    let is_open = |it: &&mut Condition| it.type_ == ContractCondition::Ready.as_str() && it.status != status;
    if let Some(ready) = entry.conditions.iter_mut().find(is_open) {
        *ready = Condition { status, reason, message: conflict.to_string(), ..*ready };
    }
}

fn violation(found: &state::Violation) -> Violation {
    Violation {
        key: found.key.clone(),
        rule: found.rule.as_str(),
        reason: found.rule.reason().as_str(),
        message: found.text.to_string(),
    }
}

fn workload_finding(found: &state::WorkloadFinding) -> WorkloadFinding {
    WorkloadFinding {
        kind: found.kind.clone(),
        name: found.name.clone(),
        container: found.container.clone(),
        key: found.key.clone(),
        reason: found.reason.as_str(),
        message: found.message(),
    }
}

/// Converts the informational notes in `report` to findings.
fn notes(report: &Report, source: ContractSource<'_, '_>) -> Vec<Finding> {
    let note = |(condition, note): &(ContractCondition, String)| {
        let verdict = report.verdict(*condition)?;
        let part =
            Part { message: note.clone(), remedy: String::new(), ..source.condition(*condition, verdict) };
        Some(Finding::new(Severity::Note, verdict.reason.as_str(), note, "").with_parts(vec![part]))
    };
    report.notes.iter().filter_map(note).collect()
}

/// Records in `entry.unknowns` which of the contract's checks could not be evaluated. The list stays empty if the spec is
/// invalid or unsupported, because other findings report that.
///
/// If `strict` is set and Ready is Unknown, adds an error to `entry.findings` instead.
fn unknown(entry: &mut Entry, report: &Report, source: ContractSource<'_, '_>, strict: bool) {
    let Some(ready) = report.verdict(ContractCondition::Ready) else { return };
    let is_evaluated = !matches!(ready.reason, ContractReason::NotSupported | ContractReason::InvalidSpec);
    let unknowns = if is_evaluated { source.unknowns(report) } else { Vec::new() };
    if strict && ready.status == ConditionStatus::Unknown {
        let parts =
            if is_evaluated { unknowns } else { vec![source.condition(ContractCondition::Ready, ready)] };
        let finding = Finding::new(Severity::Error, ready.reason.as_str(), &ready.message(), "");
        entry.findings.push(finding.with_parts(parts));
    } else {
        entry.unknowns = unknowns;
    }
}
