//! Renders the text report of `covenant check`.
//!
//! Objects with errors come first. Each problem is printed as `file:line: message [Name]`, with its remedy below. A finding
//! with several problems, such as three missing keys, lists them all but counts as one error in the summary line.

use std::collections::HashSet;
use std::fmt::Write as _;

use crate::api::Kind;
use crate::api::conditions::ConditionStatus;
use crate::cli::check::report::{Entry, Finding, Part, Report, Summary, Verdict};
use crate::cli::exit::printable;
use crate::cli::layout::{Paint, Style, remedy, wrapped};
use crate::cli::report::painted;
use crate::rules::finding::Severity;
use crate::rules::text::counted;

/// The indentation of a finding.
const FINDING: usize = 2;
/// The extra indentation of the problems and remedies below a finding.
const STEP: usize = 2;

/// The maximum number of objects to show that have no errors or warnings, so that they do not bury the real problems.
const SHOWN: usize = 5;

/// Renders the report, except for the final summary line.
pub(crate) fn render(report: &Report, style: Style) -> String {
    let mut entries: Vec<_> = report.results.iter().filter(|entry| !entry.on_stderr).collect();
    let has = |entry: &Entry, severity| entry.with_severity(severity).next().is_some();
    entries.sort_by_key(|entry| (!has(entry, Severity::Error), !has(entry, Severity::Warning)));

    let mut notes = HashSet::new();
    let mut text = String::new();
    let mut last_document = None;
    let mut harmless = 0;
    for entry in entries {
        let mut lines = Vec::new();
        for finding in &entry.findings {
            // A note that applies to many objects is shown once.
            if finding.severity != Severity::Note || notes.insert(&finding.message) {
                lines.extend(finding_lines(entry, finding, style));
            }
        }
        lines.extend(entry.unknowns.iter().map(|part| ReportLine::single(entry, None, part, style)));

        if lines.is_empty() {
            continue;
        }
        if !has(entry, Severity::Error) && !has(entry, Severity::Warning) {
            harmless += 1;
            if harmless > SHOWN {
                continue;
            }
        }

        // Print one heading for consecutive unreadable items of the same YAML document.
        let document = entry.kind.is_none().then_some((&entry.file, entry.document));
        if std::mem::replace(&mut last_document, document) != document || document.is_none() {
            let gap = if text.is_empty() { "" } else { "\n" };
            let heading = wrapped(&heading(entry), 0, FINDING + 2 * STEP, style.width);
            let _ = writeln!(text, "{gap}{}", style.paint(Paint::Bold, &heading));
        }
        text += &with_remedies(&lines, style);
    }

    if harmless > SHOWN {
        let rest = counted(harmless - SHOWN, "more object");
        text.push('\n');
        text += &style.line(&format!("…and {rest} with only notes or unknown results (-o json lists them)"));
    }

    if text.is_empty() { text } else { text + "\n" }
}

/// Suggests `--exclude` for a folder that cannot be read, and `covenant scan` if the input has no contract. Without a contract,
/// `check` does not evaluate Secrets.
pub(crate) fn next_steps(report: &Report) -> &'static str {
    let is_contract = |entry: &Entry| entry.kind.as_deref() == Some(Kind::SecretContract.as_str());
    if report.suggests_exclude {
        "If what cannot be read is not in use, leave it out with --exclude PATTERN. To check references to Secrets without a \
         contract, run covenant scan.\n"
    } else if report.summary.unreadable > 0 || report.results.iter().any(is_contract) {
        ""
    } else if report.suggests_affected {
        "The input has no SecretContract; to check references to Secrets without a contract, run covenant scan.\n\
         With --server --affected, the input is checked against the contracts in your cluster.\n"
    } else {
        "The input has no SecretContract; to check references to Secrets without a contract, run covenant scan.\n"
    }
}

/// The heading above an object's findings, such as `web.yaml:1: SecretContract shop/web: would be Ready`.
fn heading(entry: &Entry) -> String {
    let title = match entry.kind.as_deref() {
        Some("") => entry.title(),
        Some(kind) => format!("{kind} {}", entry.title()),
        None => format!("document {}", entry.document),
    };
    let roots = entry.in_roots().map_or_default(|roots| format!(" ({})", printable(&roots)));
    format!("{}: {}{roots}{}", entry.position(entry.line), printable(&title), outcome(entry))
}

fn outcome(entry: &Entry) -> &'static str {
    match (entry.verdict, entry.ready) {
        (Some(Verdict::Invalid), _) => ": would be refused",
        (Some(Verdict::Valid), None) => ": would be admitted",
        (Some(Verdict::Valid), Some(ConditionStatus::True)) => ": would be Ready",
        (Some(Verdict::Valid), Some(ConditionStatus::False)) => ": would be admitted, and not Ready",
        (Some(Verdict::Valid), Some(ConditionStatus::Unknown)) => ": would be admitted; Ready is Unknown",
        (None, Some(ConditionStatus::True)) => ", in the cluster: would be Ready",
        (None, Some(ConditionStatus::False)) => ", in the cluster: would not be Ready",
        (None, Some(ConditionStatus::Unknown)) => ", in the cluster: Ready would be Unknown",
        (None, None) if entry.is_unreadable() => ": cannot be read",
        (None, None) => "",
    }
}

/// One formatted problem and its remedies.
struct ReportLine<'a> {
    text: String,
    /// The indentation of the remedies.
    indentation: usize,
    /// The remedy and the hint; either may be empty.
    remedies: [&'a str; 2],
}

impl<'a> ReportLine<'a> {
    /// Formats a finding that has a single problem. Without a `finding`, the line is labelled `unknown`.
    fn single(entry: &Entry, finding: Option<&'a Finding>, part: &'a Part, style: Style) -> Self {
        let label = label(finding.map(|finding| finding.severity), style);
        let problem = match finding {
            Some(finding @ Finding { field: Some(field), .. }) => {
                format!("{field}: {} [{}]", part.message, finding.identifier())
            }
            Some(finding) => format!("{} [{}]", part.message, finding.identifier()),
            None => part.message.clone(),
        };
        let line = format!("{}{label}{}", position(entry, part), printable(&problem));
        let text = format!("{:FINDING$}{}", "", wrapped(&line, FINDING, FINDING + 2 * STEP, style.width));
        let hint = finding.and_then(|finding| finding.hint.as_deref()).unwrap_or_default();
        Self { text, indentation: FINDING + STEP, remedies: [&part.remedy, hint] }
    }
}

fn finding_lines<'a>(entry: &Entry, finding: &'a Finding, style: Style) -> Vec<ReportLine<'a>> {
    if let [part] = finding.parts.as_slice() {
        return vec![ReportLine::single(entry, Some(finding), part, style)];
    }

    let hint = finding.hint.as_deref().unwrap_or_default();
    let label = label(Some(finding.severity), style);
    let field = finding.field.as_deref().map_or_default(|field| printable(field) + " ");
    let subject = format!("{field}[{}]", finding.identifier());
    let text = format!("{:FINDING$}{label}{subject}", "");
    let taken = FINDING + STEP;
    let indentation = FINDING + 2 * STEP;
    let mut lines = vec![ReportLine { text, indentation, remedies: ["", ""] }];

    for part in &finding.parts {
        let start = format!("{:taken$}{}", "", position(entry, part));
        let problem = wrapped(&printable(&part.message), start.chars().count(), indentation, style.width);
        let text = start + &problem;
        lines.push(ReportLine { text, indentation, remedies: [&part.remedy, hint] });
    }
    lines
}

/// The coloured severity prefix of a line, such as `error: `.
fn label(severity: Option<Severity>, style: Style) -> String {
    severity.map_or_else(|| "unknown".to_owned(), |severity| painted(severity.as_str(), severity, style))
        + ": "
}

/// The position prefix of a problem, such as `web.yaml:7: `. Empty if the problem is about the whole object.
fn position(entry: &Entry, part: &Part) -> String {
    part.line.map_or_default(|_| entry.prefix(part))
}

/// Joins the lines. A remedy that adjacent lines share is printed once, after the last of them.
fn with_remedies(lines: &[ReportLine<'_>], style: Style) -> String {
    let mut text = String::new();
    for group in
        lines.chunk_by(|line, next| line.remedies == next.remedies && line.indentation == next.indentation)
    {
        text.extend(group.iter().flat_map(|line| [&line.text, "\n"]));
        let Some(last) = group.last() else { continue };
        let mut prefix = if group.len() > 1 { format!("for these {}: ", group.len()) } else { String::new() };
        for step in last.remedies.iter().filter(|step| !step.is_empty()) {
            text += &remedy(&(std::mem::take(&mut prefix) + &printable(step)), last.indentation, style.width);
        }
    }
    text
}

/// The summary line, such as `3 objects: 2 admitted, 1 refused; contracts: 1 Ready, 1 not Ready, 0 Unknown; 5 errors, 1
/// warning`.
pub(crate) fn counts(summary: &Summary) -> String {
    let repeats = if summary.refusals > summary.invalid {
        format!(" ({} times across roots)", summary.refusals)
    } else {
        String::new()
    };
    let objects = match summary.objects {
        0 => "no object of Covenant's kinds".to_owned(),
        objects => {
            format!(
                "{}: {} admitted, {} refused{repeats}",
                counted(objects, "object"),
                summary.valid,
                summary.invalid
            )
        }
    };
    let findings = format!("{}, {}", counted(summary.errors, "error"), counted(summary.warnings, "warning"));
    let ready = summary.ready;
    let not_ready = summary.not_ready;
    let contracts = format!("contracts: {ready} Ready, {not_ready} not Ready, {} Unknown", summary.unknown);
    let has_contracts = ready + not_ready + summary.unknown > 0;

    let parts = [
        (summary.objects > 0 || !has_contracts, objects),
        (has_contracts, contracts),
        (summary.errors + summary.warnings > 0, findings),
        (summary.unreadable > 0, format!("{} unreadable", summary.unreadable)),
        (summary.skipped > 0, format!("{} skipped", counted(summary.skipped, "other object"))),
    ];
    let shown: Vec<_> = parts.into_iter().filter(|(is_shown, _)| *is_shown).map(|(_, part)| part).collect();
    shown.join("; ")
}
