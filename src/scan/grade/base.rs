//! Applies `--base`: sets aside the findings that are not new.

use std::collections::BTreeSet;

use super::Graded;
use crate::rules::finding::Severity;
use crate::scan::base::Change;
use crate::scan::checks::Scope;
use crate::scan::collect::row::row_of;
use crate::scan::{Finding, Row};

pub(super) fn compare(
    &Scope { rows, root, .. }: &Scope<'_>,
    change: &Change<'_>,
    mut findings: Vec<Finding>,
) -> Graded {
    let base = change.base_of(root);
    let mut notes: Vec<_> = findings.extract_if(.., |it| it.is_about_unknown_maker()).collect();
    let older: Vec<_> = findings.extract_if(.., |it| base.had(root, it, rows)).collect();

    for finding in findings.iter_mut().filter(|it| it.severity != Severity::Note) {
        let row = finding.secret.as_ref().and_then(|secret| row_of(rows, secret));
        if change.unknowns.may_be_older(root, base, finding, row) {
            finding.severity = Severity::Note;
            finding.text.summary +=
                " (this finding may not be new: the base revision could not be evaluated for it)";
        }
    }

    let (unsure, new): (Vec<_>, Vec<_>) = findings.iter().partition(|it| it.severity == Severity::Note);
    let reported: BTreeSet<_> = new.into_iter().filter_map(|it| it.secret.as_ref()).collect();
    let known: BTreeSet<_> = older.iter().chain(unsure).filter_map(|it| it.secret.as_ref()).collect();
    let is_unchanged = |row: &&Row<'_>| {
        !reported.contains(row.secret) && (known.contains(row.secret) || !change.is_newly_required(root, row))
    };
    let unchanged = rows.iter().filter(is_unchanged).map(|row| row.secret.clone()).collect();

    // Any other finding about a Secret says more than the note that its maker is unknown.
    notes.retain(|note| note.secret.as_ref().is_none_or(|it| !reported.contains(it) && !known.contains(it)));
    findings.append(&mut notes);
    Graded { findings, older, unchanged, ignored: Vec::new() }
}
