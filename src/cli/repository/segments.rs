//! Joins and splits repository paths as plain strings with `/` separators. The empty string is the top-level folder.

pub(crate) fn join(folder: &str, name: &str) -> String {
    if folder.is_empty() { name.to_owned() } else { [folder, name].join("/") }
}

/// Resolves the relative path `written` from `folder` without looking at the files, so that it need not exist. Returns `None`
/// if it leads above the top-level folder.
pub(crate) fn joined_lexically(folder: &str, written: &str) -> Option<String> {
    let mut path = folder.to_owned();
    for step in written.split('/').filter(|step| !matches!(*step, "" | ".")) {
        path = if step == ".." { parent(&path)?.to_owned() } else { join(&path, step) };
    }
    Some(path)
}

pub(crate) fn parent(path: &str) -> Option<&str> {
    if path.is_empty() {
        return None;
    }
    Some(path.rsplit_once('/').map_or("", |(parent, _)| parent))
}

pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// Yields `path`, and then each of its parent folders.
pub(crate) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(path), |path| parent(path))
}

/// Returns `path` relative to `folder`, or `None` if it is outside `folder`.
pub(crate) fn below<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(folder)?;
    if folder.is_empty() || rest.is_empty() { Some(rest) } else { rest.strip_prefix('/') }
}
