//! Builds the notes about files: changed files that no root read, untracked files that a root read, and a sparse checkout.

use std::collections::{BTreeSet, HashSet};
use std::fmt::Write as _;
use std::path::Path;

use crate::cli::gaps::{Effect, Gaps};
use crate::cli::input::object::Place;
use crate::cli::report::{Finding, Part};
use crate::cli::scan::changes::Content;
use crate::cli::scan::report::Gap;
use crate::cli::scan::side::Side;
use crate::rules::finding::Severity;
use crate::rules::text::{counted, first_of};
use crate::scan::ScanReason;

/// The maximum number of files that a note lists without `--all`.
const NAMED: usize = 50;

/// The maximum number of paths that the note about a sparse checkout names.
const SPARSE_PATHS: usize = 3;

/// Finds the changed files that may hold manifests or values, and that no scanned root read. A deleted file counts as read
/// if a root read it at the `--base` revision.
pub(crate) fn not_read(side: &Side, base: &Side, gaps: &Gaps) -> Vec<Gap> {
    let read_now = files_of_roots(side, true);
    let read_before = files_of_roots(base, true);
    let in_broken_root = files_of_roots(side, false);
    let failing = failing_files(side, gaps);

    let mut seen = HashSet::new();
    let mut not_read = Vec::new();
    for file in &base.changes.files {
        let path = file.path.as_str();
        let read = if file.is_deleted { &read_before } else { &read_now };
        if read.contains(path) || failing.contains(path) || !seen.insert(path) {
            continue;
        }
        let is_in_broken_root = in_broken_root.contains(path);
        if file.content == Content::Other && !is_in_broken_root {
            continue;
        }

        let message = if is_in_broken_root {
            "its root cannot be built"
        } else if file.is_deleted {
            "it is deleted, and was not scanned before"
        } else if file.content == Content::Chart {
            "no Helm release was rendered with it"
        } else {
            "it is not part of any root"
        };
        not_read.push(Gap { file: path.to_owned(), line: 1, message: message.to_owned(), roots: Vec::new() });
    }
    not_read
}

/// The files of the roots that were scanned, or else of those that were not.
fn files_of_roots(side: &Side, is_scanned: bool) -> HashSet<&str> {
    let roots = side.roots.iter().filter(|root| root.is_scanned == is_scanned);
    roots.flat_map(|root| &root.files).map(|file| &**file).collect()
}

/// The files that need no note, because an error already says that they or their root cannot be read.
fn failing_files<'a>(side: &'a Side, gaps: &'a Gaps) -> HashSet<&'a str> {
    let mut files = HashSet::new();
    let mut names = HashSet::new();
    for (effect, problem, roots) in gaps.iter() {
        if matches!(effect, Effect::Unreadable | Effect::NewlyBroken | Effect::NeededBroken) {
            files.insert(&*problem.place.file);
            names.extend(roots);
        }
    }
    let roots = side.roots.iter().filter(|root| names.contains(&root.name));
    files.extend(roots.flat_map(|root| &root.files).map(|file| &**file));
    files
}

/// The note that names the files from [`not_read`].
pub(crate) fn not_read_note(files: &[Gap], names_all: bool) -> Option<Finding> {
    let headline = format!("the scan did not read {}", counted(files.len(), "changed file"));
    let files: Vec<_> = files.iter().map(|gap| (gap.file.as_str(), gap.message.as_str())).collect();
    listing(&headline, &files, names_all)
}

/// The note for the files that the scan read, but that a commit would not contain.
pub(crate) fn untracked_note(side: &Side, base: &Side, names_all: bool) -> Option<Finding> {
    let read = files_of_roots(side, true).into_iter();
    let untracked: BTreeSet<_> = read.filter(|file| base.changes.is_untracked(Path::new(file))).collect();
    let headline = format!("the scan read {} that Git does not track", counted(untracked.len(), "file"));
    let files: Vec<_> =
        untracked.into_iter().map(|file| (file, "use git add to include it in a commit")).collect();
    listing(&headline, &files, names_all)
}

/// The note for the paths that a sparse checkout leaves out.
pub(crate) fn sparse_note(left_out: &BTreeSet<String>) -> Option<Finding> {
    left_out.first()?;
    let paths = first_of(left_out.iter().cloned(), SPARSE_PATHS);
    let summary = format!("the checkout is sparse, so the scan does not see {paths}");
    let remedy = "use git sparse-checkout add to include a folder";
    Some(Finding::new(Severity::Note, ScanReason::FileSkipped.as_str(), &summary, remedy))
}

/// The note for the submodules that are not checked out.
pub(crate) fn submodule_note(submodules: &BTreeSet<String>) -> Option<Finding> {
    submodules.first()?;
    let paths = first_of(submodules.iter().cloned(), SPARSE_PATHS);
    let summary = format!("the scan does not see submodules that are not checked out: {paths}");
    let remedy = "run git submodule update --init, or exclude them";
    Some(Finding::new(Severity::Note, ScanReason::FileSkipped.as_str(), &summary, remedy))
}

/// Builds a note that lists `files`, each with a remark. Returns `None` if there are none.
fn listing(headline: &str, files: &[(&str, &str)], names_all: bool) -> Option<Finding> {
    files.first()?;
    let shown = if names_all { files.len() } else { NAMED };
    let more = if shown < files.len() { format!("; the first {shown} follow") } else { String::new() };
    let mut note =
        Finding::new(Severity::Note, ScanReason::FileSkipped.as_str(), &format!("{headline}{more}"), "");
    for (file, remark) in files.iter().take(shown) {
        let _ = write!(note.message, ". {file}: {remark}");
        note.parts.push(Part::at(&Place { file: (*file).into(), document: 1, line: 1 }, remark, ""));
    }
    Some(note)
}
