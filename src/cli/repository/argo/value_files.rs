//! Expands the patterns in an Application's `valueFiles`, as Argo CD does since version 3.4.

use std::collections::HashSet;

use crate::cli::repository::chart::Values;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::glob;
use crate::cli::repository::paths::{Paths, Unresolved};
use crate::cli::repository::segments::{join, joined_lexically};

/// Replaces each pattern with the files that it matches. A file counts once, and one that is also named keeps that place.
pub(super) fn expand(paths: &mut Paths<'_>, entries: Vec<Values>) -> Vec<Values> {
    let mut seen = HashSet::new();
    for entry in &entries {
        if let Values::File { folder, path, .. } = entry {
            seen.extend(joined_lexically(folder, path.text_at(&[])));
        }
    }

    let mut expanded = Vec::new();
    for entry in entries {
        let (folder, path, is_optional) = match &entry {
            Values::File { folder, path, is_optional } if is_pattern(path.text_at(&[])) => {
                (folder, path, *is_optional)
            }
            _ => {
                expanded.push(entry);
                continue;
            }
        };

        match matches(paths, folder, path.text_at(&[])) {
            None => expanded.push(Values::Unknown(path.clone())),
            // The pattern stays, as a file that is missing.
            Some(files) if files.is_empty() && !is_optional => expanded.push(entry),
            Some(files) => {
                let is_new = |file: &&String| joined_lexically(folder, file).is_none_or(|it| seen.insert(it));
                let values = |file: &String| Values::File {
                    folder: folder.clone(),
                    path: path.with_text(file),
                    is_optional,
                };
                expanded.extend(files.iter().filter(is_new).map(values));
            }
        }
    }
    expanded
}

fn is_pattern(path: &str) -> bool {
    path.contains(['*', '?', '[']) && !path.contains("://")
}

/// The files that `pattern` matches, as paths from `folder`. They are sorted by name, and those of a folder come before those of
/// its subfolders. `None` if the pattern is invalid, or leads to a folder that cannot be seen.
fn matches(paths: &mut Paths<'_>, folder: &str, pattern: &str) -> Option<Vec<String>> {
    let mut steps: Vec<_> = pattern.split('/').filter(|step| !step.is_empty()).collect();
    if steps.last() == Some(&"**") {
        steps.push("*");
    }

    let mut found = vec![String::new()];
    for step in steps {
        let mut next = Vec::new();
        if step == "**" {
            next = with_subfolders(paths, folder, found)?;
        } else if is_pattern(step) {
            let pattern = glob::compile(step)?;
            for parent in &found {
                let names = list(paths, folder, parent)?.into_iter().map(|(name, _)| name);
                next.extend(names.filter(|name| pattern.is_match(name)).map(|name| join(parent, &name)));
            }
        } else {
            next.extend(found.iter().map(|parent| join(parent, step)));
        }

        // With `..`, many paths lead to one place.
        let mut seen = HashSet::new();
        next.retain(|path| joined_lexically(folder, path).is_none_or(|place| seen.insert(place)));
        found = next;
    }

    found.retain(|path| {
        !matches!(paths.resolve(folder, path), Ok((_, FileKind::Folder)) | Err(Unresolved::Missing))
    });
    Some(found)
}

/// Each of `parents`, followed by all folders below it. Links are not entered, so there is no cycle.
fn with_subfolders(paths: &mut Paths<'_>, folder: &str, mut parents: Vec<String>) -> Option<Vec<String>> {
    let mut all = Vec::new();
    let mut seen = HashSet::new();
    parents.reverse();
    while let Some(parent) = parents.pop() {
        if seen.insert(parent.clone()) {
            let folders =
                list(paths, folder, &parent)?.into_iter().filter(|(_, kind)| *kind == FileKind::Folder);
            parents.extend(folders.rev().map(|(name, _)| join(&parent, &name)));
            all.push(parent);
        }
    }
    Some(all)
}

/// The entries of `path`, which is relative to `folder`. `None` if they may exist, but cannot be seen.
fn list(paths: &mut Paths<'_>, folder: &str, path: &str) -> Option<Vec<(String, FileKind)>> {
    match paths.resolve(folder, path) {
        Ok((real, FileKind::Folder)) => Some(paths.list(&real)),
        Ok((_, FileKind::File)) => Some(Vec::new()),
        Err(Unresolved::Missing) if !paths.files.is_outside_checkout(&joined_lexically(folder, path)?) => {
            Some(Vec::new())
        }
        _ => None,
    }
}
