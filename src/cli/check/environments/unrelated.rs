//! Turns the problems of a repository that cannot affect the check into notes, such as a template among the test data.

use std::cell::LazyCell;
use std::collections::HashSet;
use std::path::{Path, PathBuf};

use crate::api::Kind;
use crate::cli::gaps::{Effect, Gaps};
use crate::cli::input::source;
use crate::cli::repository::{Problem, ProblemKind, Repository, Root};

/// Moves those problems from `repository` to `gaps`, and drops their files. `required` has the canonical paths of the folders
/// on the command line, and of the plain files that are deployed.
pub(super) fn set_aside(repository: &mut Repository, required: &HashSet<PathBuf>, gaps: &mut Gaps) {
    let is_required = |path: &str| Path::new(path).canonicalize().is_ok_and(|it| required.contains(&it));
    let mut skipped = HashSet::new();

    for root in repository.roots.iter_mut().filter(|root| root.deployers.is_empty()) {
        // The files of a loose folder are not built together, so each stands for itself.
        let is_built = !root.is_loose();
        if root.problems.is_empty() || is_built && is_required(&root.folder) {
            continue;
        }
        if is_built && may_build_our_object(root, &repository.left_out) {
            continue;
        }

        let problems = std::mem::take(&mut root.problems);
        for of_file in problems.chunk_by(|left, right| left.place.file == right.place.file) {
            let Some(file) = of_file.first().map(|it| &it.place.file) else { continue };
            let matters = LazyCell::new(|| is_required(file) || may_hold_our_object(Path::new(&**file)));
            for problem in of_file {
                if fails_anyway(problem, root) || *matters {
                    root.problems.push(problem.clone());
                } else if is_built {
                    gaps.insert(Effect::of(problem, Some(root), false), problem, Some(&root.name));
                } else {
                    gaps.insert(Effect::Skipped, problem, None);
                    skipped.insert(PathBuf::from(&**file));
                }
            }
        }
    }
    repository.plain_files.retain(|file| !skipped.contains(file));

    // A syntax error outside any root may be in a contract that has lost its first lines.
    let is_unrelated = |problem: &mut Problem| {
        problem.kind != ProblemKind::Syntax
            && Effect::of(problem, None, false) == Effect::Skipped
            && !may_hold_our_object(Path::new(&*problem.place.file))
    };
    for problem in repository.problems.extract_if(.., is_unrelated) {
        gaps.insert(Effect::Skipped, &problem, None);
    }
}

/// Whether `problem` keeps its effect, whatever its file holds. What is missing may have been a Covenant object.
fn fails_anyway(problem: &Problem, root: &Root) -> bool {
    matches!(Effect::of(problem, Some(root), false), Effect::Unreadable | Effect::NeededBroken)
        || problem.kind == ProblemKind::Missing && root.is_in_use()
        || problem.kind.is_of_chart()
}

/// A kustomization that cannot be parsed lists nothing, so the files that are `left_out` in its folder count too.
fn may_build_our_object(root: &Root, left_out: &[PathBuf]) -> bool {
    root.files_read().iter().any(|file| may_hold_our_object(Path::new(&**file)))
        || left_out.iter().any(|file| file.starts_with(&root.folder) && may_hold_our_object(file))
}

/// Whether `file` mentions one of Covenant's kinds or groups, or cannot be searched for them.
fn may_hold_our_object(file: &Path) -> bool {
    let Ok(text) = source::read(file) else { return true };
    Kind::ALL.iter().any(|kind| text.contains(kind.group()) || text.contains(kind.as_str()))
}
