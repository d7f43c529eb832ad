//! Decides which files Helm may see. A template can write any of them into the name of an object, and so into a report.

use crate::cli::repository::files::FileKind;
use crate::cli::repository::paths::{Paths, Unresolved};
use crate::cli::repository::segments::below;

/// Resolves a path like [`Paths::resolve`], but only to content of the repository. `.git` and the files that Git ignores
/// count as outside, because they may hold credentials.
pub(crate) fn resolve(
    paths: &mut Paths<'_>,
    folder: &str,
    written: &str,
) -> Result<(String, FileKind), Unresolved> {
    let (path, kind) = paths.resolve(folder, written)?;
    // Some file systems ignore case.
    let is_in_git = path.split('/').any(|step| step.eq_ignore_ascii_case(".git"));
    if is_in_git || below(&path, paths.location.boundary()).is_none() || paths.files.is_ignored(&path) {
        return Err(Unresolved::Outside);
    }
    Ok((path, kind))
}
