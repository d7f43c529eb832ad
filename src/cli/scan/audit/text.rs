//! The words and cells of the audit, for the text and Markdown reports.

use std::fmt::Write as _;

use jiff::Timestamp;

use super::report::{Audited, OtherSecret};
use crate::cli::exit::printable;
use crate::cli::layout::{Paint, Style};
use crate::cli::scan::report::{ScanReport, ScanSummary};
use crate::cli::scan::widths::widths;
use crate::cli::status::age;
use crate::rules::text::counted;

/// The columns that the audit adds to the table of the Secrets in use.
pub(crate) const COLUMNS: [&str; 2] = ["CONTRACT", "AGE"];

/// The columns of the tables of the other Secrets.
pub(crate) const OTHER_COLUMNS: [&str; 4] = ["NAMESPACE", "SECRET", "CONTRACT", "AGE"];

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

/// A table of Secrets that are not among those in use.
pub(crate) struct Table {
    /// The sentences above it.
    pub(crate) heading: String,
    /// The cells for [`OTHER_COLUMNS`].
    pub(crate) rows: Vec<Vec<String>>,
}

/// The tables of the Secrets that may be in use, and of those without a reference. Empty ones are left out.
pub(crate) fn tables(report: &ScanReport) -> Vec<Table> {
    let Some(now) = report.audited_at else { return Vec::new() };
    let Audited::Known(maybe_used) = &report.maybe_used else {
        let heading = "Ages, and the Secrets without a reference, are unknown, because Secrets could not be listed. If you lack \
                       the permission, ask a cluster administrator for it.";
        return vec![Table { heading: heading.to_owned(), rows: Vec::new() }];
    };

    let (cause, unreferenced) = match &report.unreferenced {
        Audited::Known(secrets) => (
            "a finished object such as a Job or an old ReplicaSet, a Pod's optional reference, or a reference without a \
             namespace has the name",
            secrets.as_slice(),
        ),
        Audited::NotAsked | Audited::Unknown => {
            ("some kinds could not be listed, so their references are unknown", &[][..])
        }
    };
    let table = |secrets: &[OtherSecret], heading: String| Table {
        heading,
        rows: secrets.iter().map(|secret| row(secret, now)).collect(),
    };
    let tables = [
        table(maybe_used, format!("{} may be in use: {cause}.", counted(maybe_used.len(), "other Secret"))),
        table(
            unreferenced,
            format!(
                "No reference was found to {}. That does not mean unused: an operator can read a Secret without one.",
                counted(unreferenced.len(), "Secret")
            ),
        ),
    ];
    tables.into_iter().filter(|table| !table.rows.is_empty()).collect()
}

fn row(secret: &OtherSecret, now: Timestamp) -> Vec<String> {
    let [contracts, age] = cells(&secret.contracts, &secret.rotated_at, now);
    vec![printable(&secret.namespace), printable(&secret.name), contracts, age]
}

/// Renders a table as text. Like kubectl's, the rows are never wrapped.
pub(crate) fn render(Table { heading, rows }: &Table, style: Style) -> String {
    let mut text = style.line(heading);
    if rows.is_empty() {
        return text;
    }

    let widths = widths(&OTHER_COLUMNS, rows);
    let line = |cells: &[String]| {
        let mut line = String::new();
        for (cell, width) in cells.iter().zip(&widths) {
            let _ = write!(line, "{cell:width$}  ");
        }
        line.trim_end().to_owned()
    };
    let _ = writeln!(text, "{}", style.paint(Paint::Bold, &line(&OTHER_COLUMNS.map(str::to_owned))));
    text.extend(rows.iter().map(|row| line(row) + "\n"));
    text
}
