//! Divides a tree of folders into the largest subtrees that define nothing twice, such as `live` and `test`.

use std::collections::{HashMap, HashSet};
use std::path::{Component, Path, PathBuf};

use crate::cli::check::manifest::Identity;

/// Groups the `members` of each subtree. `folders` are absolute paths, each with what it defines.
pub(super) fn subtrees<'a, T>(
    folders: impl Iterator<Item = (&'a Path, &'a HashSet<Identity>)>,
    members: impl Iterator<Item = (&'a Path, T)>,
) -> Vec<Vec<(&'a Path, T)>> {
    let mut definitions = HashSet::new();
    // The folders that have two definitions of one object in or below them. Such a folder is in no group.
    let mut divided = HashSet::<&Path>::new();
    for (folder, keys) in folders {
        for key in keys {
            let first_with_both = folder.ancestors().find(|it| !definitions.insert((*it, key)));
            divided.extend(first_with_both.into_iter().flat_map(Path::ancestors));
        }
    }

    let mut groups = HashMap::<_, Vec<_>>::new();
    for (folder, item) in members {
        if let Some(top) = folder.ancestors().take_while(|it| !divided.contains(it)).last() {
            groups.entry(top).or_default().push((folder, item));
        }
    }
    groups.into_values().collect()
}

/// Names the nearest folder that holds `first` and all `others`. `written` is how the user would write `first`.
pub(super) fn common_folder(written: &str, first: &Path, others: &[&Path]) -> String {
    let mut folder = PathBuf::from(written);
    for _ in first.ancestors().take_while(|above| !others.iter().all(|it| it.starts_with(above))) {
        if matches!(folder.components().next_back(), Some(Component::Normal(_))) {
            folder.pop();
        } else {
            folder.push("..");
        }
    }
    if folder.as_os_str().is_empty() { ".".to_owned() } else { folder.to_string_lossy().into_owned() }
}
