//! Renders the scan report as Markdown for a pull request comment. All text from the input is put in code spans, so that it
//! cannot inject markup, links or mentions.

use std::fmt::Write as _;

use super::audit::text::{OTHER_COLUMNS, tables};
use super::report::{ScanReport, position};
use super::text::{columns, counts, references, rest, rows};
use crate::cli::exit::printable;
use crate::cli::report::{Entry, Finding};
use crate::rules::text::{counted, cut};

/// The maximum size in bytes of the findings and the table together. GitHub limits a comment to 65,536 characters; the rest
/// is reserved for the other lines and for text that a workflow adds.
const BUDGET: usize = 60_000;

/// The maximum size in bytes of a code span, so that a single finding cannot fill the comment.
const SPAN: usize = 2_000;

/// Renders the report as GitHub Flavored Markdown. If it is too long, table rows are dropped first, then the least severe
/// findings.
pub(crate) fn render(report: &ScanReport, all: bool) -> String {
    let mut budget = BUDGET;
    let findings = report.by_severity();
    let (findings, findings_left) = fit(findings.into_iter().map(|(entry, it)| item(entry, it)), &mut budget);
    let (rows, mut rows_left) = fit(rows(report, all).iter().map(|cells| row(cells)), &mut budget);

    let mut text = format!("### covenant scan\n\n{}\n", counts(&report.summary));
    text.extend(references(report.summary.references).map(|line| format!("\n{line}\n")));
    text += &table(&columns(report), &rows);
    text.extend(rest(report, all).map(|rest| format!("\n{rest}\n")));
    for others in tables(report) {
        let (rows, left) = fit(others.rows.iter().map(|cells| row(cells)), &mut budget);
        let _ = write!(text, "\n{}\n{}", others.heading, table(&OTHER_COLUMNS, &rows));
        rows_left += left;
    }
    text += &findings;

    let left_out =
        [(findings_left, "finding"), (rows_left, "table row")].into_iter().filter(|(count, _)| *count > 0);
    let left_out: Vec<_> = left_out.map(|(count, noun)| counted(count, noun)).collect();
    if !left_out.is_empty() {
        let left_out = left_out.join(" and ");
        let _ = write!(
            text,
            "\n\nLeft out to fit the size limit of a comment: {left_out}. `-o text` and `-o json` have everything."
        );
    }

    text.trim_end().to_owned() + "\n"
}

/// Concatenates `pieces` until `budget` bytes are used up. Returns the text and the number of pieces that did not fit.
fn fit(pieces: impl ExactSizeIterator<Item = String>, budget: &mut usize) -> (String, usize) {
    let mut text = String::new();
    let mut left = pieces.len();
    for piece in pieces {
        let Some(rest) = budget.checked_sub(piece.len()) else { break };
        *budget = rest;
        text += &piece;
        left -= 1;
    }
    (text, left)
}

fn table(columns: &[&str], rows: &str) -> String {
    if rows.is_empty() {
        return String::new();
    }
    format!("\n| {} |\n|{}\n{rows}", columns.join(" | "), "---|".repeat(columns.len()))
}

/// The last cell has only Covenant's own words.
fn row(cells: &[String]) -> String {
    let [cells @ .., result] = cells else { return String::new() };
    // Escape `|`, which ends a table cell even inside a code span.
    let cells: Vec<_> = cells.iter().map(|cell| code(cell).replace('|', "\\x7c")).collect();
    format!("| {} | {result} |\n", cells.join(" | "))
}

fn item(entry: &Entry, finding: &Finding) -> String {
    let mut text = format!("\n- **{}**", finding.severity.as_str());
    if let Some(position) = position(entry, finding).strip_suffix(": ") {
        let _ = write!(text, " {}", code(position));
    }
    let _ = write!(text, " ({})", finding.reason);
    let first =
        finding.parts.first().into_iter().flat_map(|part| [part.message.clone(), part.remedy.clone()]);
    let related = finding.related().iter().map(|part| entry.prefix(part) + &part.message);
    for line in first.chain(related).chain(entry.hints(finding)).filter(|line| !line.is_empty()) {
        let _ = write!(text, "<br>{}", code(&line));
    }
    text
}

/// Wraps `text` in a code span, truncating it and escaping its backticks.
fn code(text: &str) -> String {
    format!("`{}`", cut(printable(text).replace('`', "\\x60"), SPAN))
}
