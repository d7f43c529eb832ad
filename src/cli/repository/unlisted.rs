//! Finds manifests that may have been left out of a kustomization by mistake. Assigns each to the builds that use its
//! folder.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::Path;

use super::resource::Resource;
use super::root::Root;

/// Fills in `Root::unlisted` for each kustomize build. `left_out` holds the objects that no kustomization includes. Each
/// object is assigned to the builds that use its folder.
pub fn assign(roots: &mut [Root], left_out: &[Resource]) {
    if left_out.is_empty() {
        return;
    }
    // Skip files that a build already includes. `left_out` can contain such files, because a KSOPS generator can load a file
    // that no kustomization lists.
    let built: HashSet<_> = roots.iter().flat_map(|root| &root.resources).filter_map(file_of).collect();
    let mut by_folder: HashMap<&Path, Vec<&Resource>> = HashMap::new();
    for object in left_out {
        if let Some(folder) = file_of(object).filter(|file| !built.contains(file)).and_then(folder_of) {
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
