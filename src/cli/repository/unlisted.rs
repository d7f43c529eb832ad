//! Finds manifests that someone may have forgotten to list in a kustomization. Each manifest is attached to the builds that
//! have files in the same folder.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::Path;

use super::resource::Resource;
use super::root::Root;

/// Tells each kustomize build which objects it may have left out by mistake, by filling in `Root::unlisted`.
///
/// `left_out` holds the objects that no kustomization includes. A build gets such an object if the object's file is in the
/// build's folder, or next to one of the build's manifests. A subfolder of which no build has a file, such as a new
/// `secrets`, counts as part of its parent.
pub(crate) fn assign(roots: &mut [Root], left_out: &[Resource]) {
    if left_out.is_empty() {
        return;
    }

    // Skip files that are part of a build after all. A file that only a KSOPS generator loads is in `left_out`, because no
    // kustomization lists it directly.
    let built: HashSet<_> = roots.iter().flat_map(|root| &root.resources).filter_map(file_of).collect();
    let of_roots = roots.iter().map(|root| Path::new(&root.folder));
    let in_use: HashSet<_> = built.iter().copied().filter_map(folder_of).chain(of_roots).collect();

    let mut by_folder: HashMap<&Path, Vec<&Resource>> = HashMap::new();
    for object in left_out {
        if let Some(folder) = file_of(object).filter(|file| !built.contains(file)).and_then(folder_of) {
            let folder = if in_use.contains(folder) { folder } else { folder.parent().unwrap_or(folder) };
            by_folder.entry(folder).or_default().push(object);
        }
    }

    for root in roots.iter_mut().filter(|root| root.is_kustomized) {
        let files: HashSet<_> = root.resources.iter().filter_map(file_of).collect();
        let folders: BTreeSet<_> =
            files.into_iter().filter_map(folder_of).chain([Path::new(&root.folder)]).collect();
        let objects = folders.into_iter().filter_map(|folder| by_folder.get(folder)).flatten();
        root.unlisted = objects.copied().cloned().collect();
    }
}

fn file_of(object: &Resource) -> Option<&str> {
    Some(&object.node.origin()?.file)
}

fn folder_of(file: &str) -> Option<&Path> {
    Path::new(file).parent()
}
