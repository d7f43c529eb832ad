//! The report for people: grouped by file and object, each fault on a line of its own with the line that it is about, what to
//! do below it, and one line of counts at the end. A check that finds several faults is one error, as it is for programs: its
//! faults stand below it.

use std::collections::HashSet;
use std::fmt::Write as _;

use crate::api::conditions::ConditionStatus;
use crate::cli::check::report::{CheckReason, Entry, Finding, Part, Report, Summary, Verdict};
use crate::cli::exit::printable;
use crate::cli::input::source;
use crate::cli::layout::{Paint, Style, remedy, wrapped};
use crate::rules::finding::Severity;
use crate::rules::text::counted;

/// What stands before a finding, and before what to do about it.
const FINDING: usize = 4;
/// How much further in the faults of one finding stand, where it has several; and what to do about a fault.
const STEP: usize = 2;

/// The report without its counts.
pub fn render(report: &Report, style: Style) -> String {
    let mut notes = HashSet::new();
    let mut text = String::new();
    let (mut last_file, mut last_heading) = (None, String::new());
    for entry in report.results.iter().filter(|entry| !entry.on_stderr) {
        let mut lines = Vec::new();
        for finding in &entry.findings {
            // A note that applies to many objects is shown once.
            if finding.severity != Severity::Note || notes.insert(&finding.message) {
                lines.extend(finding_lines(finding, style));
            }
        }
        lines.extend(entry.doubts.iter().map(|part| ReportLine::single(None, None, part, "", style)));
        if lines.is_empty() {
            continue;
        }
        if last_file.replace(&entry.file) != Some(&entry.file) {
            let gap = if text.is_empty() { "" } else { "\n" };
            let file = printable(source::display_name(&entry.file));
            let _ = writeln!(text, "{gap}{}", style.paint(Paint::Bold, &file));
            last_heading.clear();
        }
        // Broken items of one list all have the heading of its document.
        if last_heading != heading(entry) {
            last_heading = heading(entry);
            let _ = writeln!(text, "  {last_heading}");
        }
        text += &with_remedies(&lines, style);
    }
    if text.is_empty() { text } else { text + "\n" }
}

/// What an object is called, and what would become of it.
fn heading(entry: &Entry) -> String {
    let title = match entry.kind.as_deref() {
        Some("") => format!("{} (line {})", entry.title(), entry.line),
        Some(kind) => format!("{kind} {} (line {})", entry.title(), entry.line),
        None => format!("document {}", entry.document),
    };
    format!("{}{}", printable(&title), outcome(entry))
}

fn outcome(entry: &Entry) -> &'static str {
    match (entry.verdict, entry.ready) {
        (Some(Verdict::Invalid), _) => ": would be refused",
        (Some(Verdict::Valid), None) => ": would be admitted",
        (Some(Verdict::Valid), Some(ConditionStatus::True)) => ": would be Ready",
        (Some(Verdict::Valid), Some(ConditionStatus::False)) => ": would be admitted, and not Ready",
        (Some(Verdict::Valid), Some(ConditionStatus::Unknown)) => ": would be admitted; Ready is Unknown",
        (None, _) if entry.is_unreadable() => ": cannot be read",
        (None, _) => "",
    }
}

/// One fault, laid out, and what to do about it.
struct ReportLine<'a> {
    text: String,
    /// Of the remedies.
    indentation: usize,
    /// The remedy and the hint; either may be empty.
    remedies: [&'a str; 2],
}

impl<'a> ReportLine<'a> {
    /// A finding with a single fault, or without a severity something that is unknown.
    fn single(
        severity: Option<Severity>,
        subject: Option<&str>,
        part: &'a Part,
        hint: &'a str,
        style: Style,
    ) -> Self {
        let taken = label(severity, Style { colour: false, ..style }).len();
        let text = label(severity, style) + &wrapped(&fault(part, subject), taken, taken, style.width);
        Self { text, indentation: FINDING + STEP, remedies: [&part.remedy, hint] }
    }
}

fn finding_lines(finding: &Finding, style: Style) -> Vec<ReportLine<'_>> {
    let reason = Some(finding.reason).filter(|reason| *reason != CheckReason::InputUnreadable.as_str());
    let subject = finding.field.as_deref().or(reason);
    let hint = finding.hint.as_deref().unwrap_or_default();
    if let [part] = finding.parts.as_slice() {
        return vec![ReportLine::single(Some(finding.severity), subject, part, hint, style)];
    }
    let text = label(Some(finding.severity), style) + &printable(subject.unwrap_or_default());
    let (taken, indentation) = (FINDING + STEP, FINDING + 2 * STEP);
    let mut lines = vec![ReportLine { text, indentation, remedies: ["", ""] }];
    for part in &finding.parts {
        let text = format!("{:taken$}{}", "", wrapped(&fault(part, None), taken, indentation, style.width));
        lines.push(ReportLine { text, indentation, remedies: [&part.remedy, hint] });
    }
    lines
}

/// The start of a finding's line: its indentation and `error: `.
fn label(severity: Option<Severity>, style: Style) -> String {
    let word = severity.map_or("unknown", Severity::as_str);
    let painted = match severity {
        Some(Severity::Error) => style.paint(Paint::Red, word),
        Some(Severity::Warning) => style.paint(Paint::Yellow, word),
        _ => word.to_owned(),
    };
    format!("{:FINDING$}{painted}: ", "")
}

/// `line 7: SUBJECT: MESSAGE`. The subject is a field, or the reason of a condition.
fn fault(part: &Part, subject: Option<&str>) -> String {
    let line = part.line.map(|line| format!("line {line}"));
    let words: Vec<_> = [line.as_deref(), subject, Some(&part.message)].into_iter().flatten().collect();
    printable(&words.join(": "))
}

/// Adjacent faults with the same remedy get it once, below the last of them.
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

/// `3 objects: 2 admitted, 1 refused; contracts: 1 Ready, 1 not Ready, 0 Unknown; 5 errors, 1 warning`.
pub fn counts(summary: &Summary) -> String {
    let objects = match summary.objects {
        0 => "no object of Covenant's kinds".to_owned(),
        objects => {
            format!("{}: {} admitted, {} refused", counted(objects, "object"), summary.valid, summary.invalid)
        }
    };
    let faults = format!("{}, {}", counted(summary.errors, "error"), counted(summary.warnings, "warning"));
    let (holds, broken) = (summary.ready, summary.not_ready);
    let contracts = format!("contracts: {holds} Ready, {broken} not Ready, {} Unknown", summary.unknown);
    let parts = [
        (true, objects),
        (holds + broken + summary.unknown > 0, contracts),
        (summary.errors + summary.warnings > 0, faults),
        (summary.unreadable > 0, format!("{} unreadable", summary.unreadable)),
        (summary.skipped > 0, format!("{} skipped", counted(summary.skipped, "other object"))),
    ];
    let said: Vec<_> = parts.into_iter().filter(|(say, _)| *say).map(|(_, part)| part).collect();
    said.join("; ")
}
