//! The report as the comment of a pull request. All text from the input is in code spans, where it cannot be markup, a link
//! or a mention.

use std::fmt::Write as _;

use super::report::{Report, position};
use super::text::{COLUMNS, counts, references, rest, rows};
use crate::cli::exit::printable;

/// The report in GitHub Flavored Markdown.
pub fn render(report: &Report, all: bool) -> String {
    let mut text = format!("### covenant scan\n\n{}\n", counts(&report.summary));
    text.extend(references(report.summary.references).map(|line| format!("\n{line}\n")));
    let rows = rows(report, all);
    if !rows.is_empty() {
        let _ = writeln!(text, "\n| {} |\n|---|---|---|---|---|", COLUMNS.join(" | "));
    }
    for [cells @ .., result] in &rows {
        // In a table a bar ends the cell, also inside a code span.
        let cells = cells.each_ref().map(|cell| code(cell).replace('|', "\\x7c"));
        let _ = writeln!(text, "| {} | {result} |", cells.join(" | "));
    }
    text.extend(rest(report, all).map(|rest| format!("\n{rest}\n")));
    for (entry, finding) in report.by_severity() {
        let _ = write!(text, "\n- **{}**", finding.severity.as_str());
        if let Some(position) = position(entry, finding).strip_suffix(": ") {
            let _ = write!(text, " {}", code(position));
        }
        for part in &finding.parts {
            let lines = [Some(&part.message), Some(&part.remedy), finding.hint.as_ref()];
            for line in lines.into_iter().flatten().filter(|line| !line.is_empty()) {
                let _ = write!(text, "<br>{}", code(line));
            }
        }
    }
    text.trim_end().to_owned() + "\n"
}

/// A code span that nothing in the text can end.
fn code(text: &str) -> String {
    format!("`{}`", printable(text).replace('`', "\\x60"))
}
