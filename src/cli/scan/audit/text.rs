//! The words and cells of the audit, for the text and Markdown reports.

use std::fmt::Write as _;

use jiff::Timestamp;

use super::report::Audited;
use crate::cli::exit::printable;
use crate::cli::layout::{Paint, Style};
use crate::cli::scan::report::{ScanReport, ScanSummary};
use crate::cli::scan::widths::widths;
use crate::cli::status::age;
use crate::rules::text::counted;

/// The columns that the audit adds to the table of the Secrets in use.
pub(crate) const COLUMNS: [&str; 2] = ["CONTRACT", "AGE"];

/// The columns of the table of the other Secrets.
pub(crate) const UNREFERENCED_COLUMNS: [&str; 4] = ["NAMESPACE", "SECRET", "CONTRACT", "AGE"];

const UNKNOWN: &str = "unknown";

/// The cells for [`COLUMNS`].
pub(crate) fn cells(
    contracts: &Audited<Vec<String>>,
    rotated_at: &Audited<Timestamp>,
    now: Timestamp,
) -> [String; 2] {
    let contracts = match contracts {
        Audited::Known(names) if names.is_empty() => "none".to_owned(),
        Audited::Known(names) => printable(&names.join(", ")),
        Audited::NotAsked | Audited::Unknown => UNKNOWN.to_owned(),
    };
    let age = if let Audited::Known(time) = rotated_at { age(*time, now) } else { UNKNOWN.to_owned() };
    [contracts, age]
}

/// What the summary line says after the number of Secrets in use.
pub(crate) fn without_contract(summary: &ScanSummary) -> String {
    match summary.without_contract {
        Audited::NotAsked => String::new(),
        Audited::Unknown => " (unknown how many have no contract)".to_owned(),
        Audited::Known(count) => format!(" ({count} without a contract)"),
    }
}

/// The sentences above the table of the Secrets without a reference.
pub(crate) fn heading(report: &ScanReport) -> Option<String> {
    match &report.unreferenced {
        Audited::NotAsked => None,
        Audited::Unknown => Some(
            "Ages, and the Secrets without a reference, are unknown, because Secrets could not be listed. If you lack the \
             permission, ask a cluster administrator for it."
                .to_owned(),
        ),
        Audited::Known(secrets) if secrets.is_empty() => None,
        Audited::Known(secrets) => Some(format!(
            "No reference was found to {}. That does not mean unused: an operator can read a Secret without one.",
            counted(secrets.len(), "Secret")
        )),
    }
}

/// The cells for [`UNREFERENCED_COLUMNS`].
pub(crate) fn unreferenced_rows(report: &ScanReport) -> Vec<Vec<String>> {
    let (Audited::Known(secrets), Some(now)) = (&report.unreferenced, report.audited_at) else {
        return Vec::new();
    };
    let rows = secrets.iter().map(|secret| {
        let [contracts, age] = cells(&secret.contracts, &secret.rotated_at, now);
        vec![printable(&secret.namespace), printable(&secret.name), contracts, age]
    });
    rows.collect()
}

/// Renders the Secrets without a reference. Like kubectl's, the rows are never wrapped.
pub(crate) fn unreferenced(report: &ScanReport, style: Style) -> String {
    let Some(heading) = heading(report) else { return String::new() };
    let mut text = style.line(&heading);
    let rows = unreferenced_rows(report);
    if rows.is_empty() {
        return text;
    }

    let widths = widths(&UNREFERENCED_COLUMNS, &rows);
    let line = |cells: &[String]| {
        let mut line = String::new();
        for (cell, width) in cells.iter().zip(&widths) {
            let _ = write!(line, "{cell:width$}  ");
        }
        line.trim_end().to_owned()
    };
    let _ = writeln!(text, "{}", style.paint(Paint::Bold, &line(&UNREFERENCED_COLUMNS.map(str::to_owned))));
    text.extend(rows.iter().map(|row| line(row) + "\n"));
    text
}
