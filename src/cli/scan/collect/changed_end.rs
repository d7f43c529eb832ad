//! Finds the changed line behind each finding of `--base`. A change to a Secret breaks a reference on a line that it did
//! not touch, and a pull request would not show a finding there.

use std::collections::HashMap;

use crate::cli::input::object::Place;
use crate::cli::report::{Entry, Finding};
use crate::cli::scan::changes::Changes;
use crate::cli::scan::diff::Diff;
use crate::cli::scan::side::Built;

/// Sets [`Finding::changed_at`].
pub(crate) fn locate(entries: &mut [Entry], changes: &Changes, roots: &[Built]) {
    let diffs: HashMap<_, _> = changes.files.iter().map(|file| (file.path.as_str(), &file.diff)).collect();
    for entry in entries.iter_mut().filter(|entry| entry.has_position()) {
        let places: Vec<_> = entry.findings.iter().map(|it| changed_line(entry, it, &diffs, roots)).collect();
        for (finding, place) in entry.findings.iter_mut().zip(places) {
            finding.changed_at = place;
        }
    }
}

/// Tries the object at the other end, the finding's own object, and then the only changed file of its roots.
fn changed_line(
    entry: &Entry,
    finding: &Finding,
    diffs: &HashMap<&str, &Diff>,
    roots: &[Built],
) -> Option<Place> {
    let near = |file: &str, line| {
        Some(Place { file: file.into(), document: 1, line: diffs.get(file)?.nearest(line)? })
    };
    let own = near(entry.file_of(finding), entry.line_of(finding));
    if own.as_ref().is_some_and(|own| own.line == entry.line_of(finding)) {
        return None;
    }

    finding.other_end.as_ref().and_then(|other| near(&other.file, other.line)).or(own).or_else(|| {
        let files = roots.iter().filter(|root| entry.roots.contains(&root.name)).flat_map(|root| &root.files);
        let mut changed = files.filter_map(|file| Some((file, diffs.get(&**file)?.first()?)));
        let (file, line) = changed.next()?;
        if changed.any(|(other, _)| other != file) {
            return None;
        }
        Some(Place { file: file.clone(), document: 1, line })
    })
}
