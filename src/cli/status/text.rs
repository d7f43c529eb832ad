//! The text output of `covenant status` below an object's first line: each problem, and its remedy.

use std::fmt::Write as _;

use jiff::Timestamp;

use super::advice::{Remedy, wait_for_controller};
use super::details::Details;
use super::headline;
use super::report::Report;
use super::table::table;
use crate::api::conditions::{DatabaseCondition, READY};
use crate::api::stored_phrases::{NOTE_SEPARATOR, without_drop_warning};
use crate::cli::exit::printable;
use crate::cli::layout::{Style, fault, remedy};
use crate::rules::secret_contract::state::has_note;

/// The indentation of a condition's line, and of the errors and the remedy below it.
const CONDITION_INDENT: usize = 2;
const ERROR_INDENT: usize = 4;

/// Formats what follows the first line of an object, up to its notes. `details` are the lines that describe it.
pub(super) fn body(report: &Report, details: &str, style: Style) -> String {
    let mut text = String::new();
    if report.alarm().is_some() {
        let _ = writeln!(text, "  It {}", headline::readiness(report, style));
    }

    if report.reason.is_none() {
        // The problems of such an object are about its deletion or a revocation, and may warn of a drop.
        let faults = report.problems.iter().flat_map(|problem| &problem.faults);
        text.extend(faults.map(|found| message_lines(found, CONDITION_INDENT, style)));
        return text + &remedy_lines(&wait_for_controller(&report.target), CONDITION_INDENT, style);
    }

    if report.is_deleted {
        text.push_str("  It is being deleted.\n");
    } else if report.is_outdated {
        let note = "This status describes an older version of the spec; the controller has not evaluated the new one yet.";
        text.push_str(&fault(note, CONDITION_INDENT, style.width));
    }
    if let Some(phase) = &report.phase {
        let _ = writeln!(text, "  Phase: {}", printable(phase));
    }
    text + details + &problem_lines(report, style)
}

/// Formats each problem with its remedy.
fn problem_lines(report: &Report, style: Style) -> String {
    let mut text = String::new();
    for problem in &report.problems {
        let mut indentation = CONDITION_INDENT;
        // Print no heading for the Ready condition: the start of the report already shows it.
        if problem.condition != READY {
            let beside = if problem.counts_for_ready { "" } else { "; it does not affect Ready" };
            let condition = printable(&problem.condition);
            let reason = printable(&problem.reason);
            let heading = format!("{condition} is {} ({reason}){beside}", problem.status);
            text.push_str(&fault(&heading, CONDITION_INDENT, style.width));
            indentation = ERROR_INDENT;
        }

        for found in &problem.faults {
            // DropStarted repeats the warning of Ready.
            let found = if problem.condition == READY {
                without_pending_note(found, report)
            } else {
                without_drop_warning(found)
            };
            text.push_str(&message_lines(found, indentation, style));
        }
        text.extend(problem.remedy.iter().map(|step| remedy_lines(step, indentation, style)));
    }
    text
}

/// Formats the notes, except for those that a problem shows already.
pub(super) fn notes(report: &Report, style: Style) -> Vec<String> {
    let mut notes = Vec::new();
    for note in &report.notes {
        let rest = without_pending_note(note, report);
        let is_shown = rest.len() < note.len() && !has_note(rest);
        if !is_shown && !pending_changes(report).any(|fault| fault == note) {
            notes.push(message_lines(rest, CONDITION_INDENT, style));
        }
    }
    notes
}

/// Removes the last note from `message` if it repeats the condition PasswordChangePending, as that of Ready does.
fn without_pending_note<'a>(message: &'a str, report: &Report) -> &'a str {
    let mut stripped = pending_changes(report)
        .filter_map(|fault| message.strip_suffix(fault.as_str())?.strip_suffix(NOTE_SEPARATOR.trim_start()));
    stripped.next().map_or(message, str::trim_end)
}

fn pending_changes(report: &Report) -> impl Iterator<Item = &String> {
    let condition = DatabaseCondition::PasswordChangePending.as_str();
    report
        .problems
        .iter()
        .filter(move |problem| problem.condition == condition)
        .flat_map(|problem| &problem.faults)
}

/// Formats Databases as a table. TENANT has the teams that may know a password, or else the Tenant in the spec.
pub(super) fn inventory(databases: &[&Report], now: Timestamp) -> String {
    let mut rows = Vec::new();
    for report in databases {
        let Some(details @ Details { audit: Some(audit), .. }) = &report.details else { continue };
        let holders = Some(audit.password_holders.join(",")).filter(|holders| !holders.is_empty());
        let cells = [
            details.database.clone(),
            details.instance.clone(),
            holders.or(details.tenant.clone()),
            Some(headline::word(report).to_owned()),
            Some(audit.password_age(now)),
            Some(report.name.clone()),
        ];
        rows.push(cells.map(|cell| cell.unwrap_or_else(|| "-".to_owned())));
    }

    rows.sort();
    table(["DATABASE", "SERVER", "TENANT", "STATUS", "PASSWORD-AGE", "NAME"], rows, 0)
}

fn message_lines(message: &str, indentation: usize, style: Style) -> String {
    fault(&printable(message), indentation, style.width)
}

/// Formats the remedy. Its command goes on a separate line and is never wrapped, so that it can be copied.
fn remedy_lines(
    Remedy { step, command, is_in_messages }: &Remedy,
    indentation: usize,
    style: Style,
) -> String {
    if *is_in_messages {
        return command
            .as_ref()
            .map_or_else(String::new, |command| remedy(&printable(command), indentation, usize::MAX));
    }
    let Some(command) = command else { return remedy(step, indentation, style.width) };
    let words = remedy(&format!("{step}:"), indentation, style.width);
    format!("{words}{:indentation$}  {}\n", "", printable(command))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::api::conditions::ContractCondition;
    use crate::api::{Kind, names};
    use crate::rules::finding::Finding;
    use crate::rules::secret_contract::state;
    use crate::rules::{Installation, shape};

    fn of(report: &Report, style: Style) -> String {
        headline::of(report, style) + &body(report, "", style) + &notes(report, style).concat()
    }

    fn contract(conditions: &Value, rest: &Value) -> Value {
        let mut status = json!({"observedGeneration": 2, "conditions": conditions});
        status.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
        json!({"metadata": {"name": "web", "namespace": "shop", "generation": 2},
            "spec": {"secretRef": {"name": "web-secret"}, "policy": {}}, "status": status})
    }

    fn condition(type_: &str, status: &str, reason: &str, message: &str) -> Value {
        json!({"type": type_, "status": status, "reason": reason, "message": message, "observedGeneration": 2})
    }

    /// Returns the text output for a contract, and whether the contract is Ready.
    fn of_contract(object: &Value, width: usize) -> (String, bool) {
        let report = Report::of(Kind::SecretContract, object);
        (of(&report, Style { colour: false, width }), report.is_ready())
    }

    #[test]
    fn a_deleted_database_with_an_unreadable_status_warns_of_a_drop() {
        let object = json!({"spec": {}, "status": 3, "metadata":
            {"name": "orders", "deletionTimestamp": "then", "finalizers": [names::DATABASE_FINALIZER]}});
        let report = Report::of(Kind::PostgreSQLDatabase, &object);
        let text = of(&report, Style { colour: false, width: 100 });
        assert!(text.contains("The data will be dropped"), "{text}");
    }

    #[test]
    fn a_contract_says_what_is_wrong_and_what_to_do() {
        let object = contract(
            &json!([
                condition("WorkloadsConfigured", "False", "ReferenceMissing", "one container lacks a key."),
                condition("KeysValid", "False", "KeysInvalid", "1 required key is missing: \"token\"."),
                condition("Ready", "False", "KeysInvalid", "KeysValid is False."),
            ]),
            &json!({"missingKeys": ["token"], "missingKeyCount": 1,
                "violations": [{"key": "url", "rule": "minLength", "reason": "TooShort", "message": "\"url\" is too short"}],
                "violationCount": 1}),
        );

        let (text, ready) = of_contract(&object, 100);

        assert!(!ready);
        assert_eq!(
            text,
            "SecretContract shop/web is not Ready: KeysInvalid
  KeysValid is False (KeysInvalid)
    \"token\" is missing
    \"url\" is too short
    → correct the Secret at its source, or change the contract's rules:
      kubectl --namespace shop edit secret web-secret
  WorkloadsConfigured is False (ReferenceMissing); it does not affect Ready
    one container lacks a key.
    → reference the keys in the pod template, or list only the containers that need the Secret in
      spec.workloadRefs[].containers
"
        );
    }

    #[test]
    fn remedy_in_the_message_is_not_repeated() {
        let message = "It does not exist; any wording of the next step.";
        let conditions =
            ["SecretExists", "Ready"].map(|type_| condition(type_, "False", "SecretNotFound", message));
        let object = contract(&json!(conditions), &json!({}));
        let (text, _) = of_contract(&object, 100);
        assert!(
            text.ends_with(&format!("    {message}\n    → kubectl --namespace shop get secrets\n")),
            "{text}"
        );
        let json = json!(Report::of(Kind::SecretContract, &object));
        assert!(json["problems"][0]["remedy"].as_str().unwrap().starts_with("check spec.secretRef.name"));
    }

    #[test]
    fn a_message_with_a_note_is_shown_whole() {
        let message = "The keys are valid. Note: a line break ends the value of \"Note: a\".";
        let conditions = json!([
            condition("SecretExists", "True", "SecretFound", "The Secret exists."),
            condition("KeysValid", "True", "RulesSatisfied", message),
            condition("Ready", "True", "ContractSatisfied", "All passed."),
        ]);
        let (text, _) = of_contract(&contract(&conditions, &json!({})), 100);
        assert_eq!(text, format!("SecretContract shop/web is Ready\n  {message}\n"));
    }

    #[test]
    fn a_note_after_a_statement_starts_a_new_line() {
        let style = Style { colour: false, width: 100 };
        let lines = message_lines("Bound. Note: run REVOKE x FROM PUBLIC Note: more.", 2, style);
        assert_eq!(lines, "  Bound. Note: run\n    REVOKE x FROM PUBLIC\n    Note: more.\n");
    }

    #[test]
    fn long_message_fits_80_columns_except_for_its_commands() {
        let message = "The database cannot be dropped. Objects remain in the database \"reports\". There, an administrator of \
            the server runs: REASSIGN OWNED BY \"orders\", \"_orders\" TO \"reports\"; DROP OWNED BY \"orders\", \"_orders\"; \
            To give up the drop: kubectl annotate pgdb shop-orders database.ayatori.ddupan.top/abandon=true (needs the verb \
            reopen).";
        let status = json!({"conditions": [condition("Ready", "False", "DropBlocked", message)]});
        let object = json!({"metadata": {"name": "shop-orders"}, "status": status});

        let report = Report::of(Kind::PostgreSQLDatabase, &object);

        assert_eq!(
            of(&report, Style { colour: false, width: 80 }),
            r#"PostgreSQLDatabase shop-orders is not Ready: DropBlocked
  The database cannot be dropped. Objects remain in the database "reports".
    There, an administrator of the server runs:
    REASSIGN OWNED BY "orders", "_orders" TO "reports"; DROP OWNED BY "orders", "_orders";
    To give up the drop:
    kubectl annotate pgdb shop-orders database.ayatori.ddupan.top/abandon=true
    (needs the verb reopen).
"#
        );
    }

    #[test]
    fn ready_for_an_older_generation_is_not_ready() {
        let ready = json!([condition("Ready", "True", "ContractSatisfied", "all passed")]);
        let mut object = contract(&ready, &json!({}));
        assert_eq!(of_contract(&object, 100), ("SecretContract shop/web is Ready\n".to_owned(), true));
        object["metadata"]["generation"] = json!(3);
        let (text, ready) = of_contract(&object, 100);
        assert!(!ready, "{text}");
        assert!(text.contains("older version of the spec"), "{text}");
        assert!(text.starts_with("SecretContract shop/web was Ready before its last change\n"), "{text}");
        object["status"] = json!({});
        let (text, ready) = of_contract(&object, 100);
        assert!(!ready, "{text}");
        assert!(text.ends_with("covenant status sctr/web --namespace shop --wait 1m\n"), "{text}");
    }

    #[test]
    fn each_spec_error_has_its_own_line() {
        let mut object = contract(&json!([]), &json!({}));
        object["spec"]["requiredKeys"] =
            json!([{"name": "a", "envName": "9; A"}, {"name": "b", "envName": "8"}]);
        object["status"] = Value::Null;
        let findings = shape(Kind::SecretContract, &object, &Installation::default());
        let faults: Vec<String> = findings.errors().map(Finding::line).collect();
        let evaluated = state::Report::of_invalid_spec(&findings).unwrap();
        let message = evaluated.verdict(ContractCondition::Ready).unwrap().message();
        object["status"]["conditions"] = json!([condition("Ready", "False", "InvalidSpec", &message)]);
        let (text, _) = of_contract(&object, usize::MAX);
        assert_eq!(faults.len(), 2);
        assert!(faults.iter().all(|fault| text.lines().any(|line| line.trim() == fault)), "{text}");
    }

    #[test]
    fn control_characters_are_escaped() {
        let ready = json!([condition("Ready", "False", "SecretNotFound", "\u{1b}[31m no\u{202e}")]);
        let (text, _) = of_contract(&contract(&ready, &json!({})), 100);
        assert!(text.contains(r"\x1b[31m no\u202e"), "{text}");
        assert!(!text.contains('\u{1b}'), "{text}");
    }
}
