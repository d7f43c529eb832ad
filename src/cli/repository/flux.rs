//! Reads a Flux Kustomization: which folder it applies, and which fields it adds to that folder's kustomization.

use super::deployment::{Deployment, Tool, describe, edits};
use super::files::FileKind;
use super::paths::{Paths, Unresolved};
use super::resource::Resource;
use super::variables::Variables;

/// Maps each field of a Flux Kustomization's spec to the field of `kustomization.yaml` that it sets.
const EDITS: [(&str, &str); 5] = [
    ("targetNamespace", "namespace"),
    ("namePrefix", "namePrefix"),
    ("nameSuffix", "nameSuffix"),
    ("components", "components"),
    ("patches", "patches"),
];
/// The source that `flux bootstrap` creates for the repository that it is run on.
const BOOTSTRAP_SOURCE: &str = "GitRepository flux-system";

pub fn is_kustomization(object: &Resource) -> bool {
    object.kind() == "Kustomization" && object.group_and_version().0 == "kustomize.toolkit.fluxcd.io"
}

/// Reads which folder a Flux Kustomization deploys, and with which settings. `siblings` are the objects that are applied
/// together with `object`. Returns `None` if `object` has no `sourceRef`, as in a patch.
pub fn deployment(paths: &mut Paths<'_>, object: &Resource, siblings: &[Resource]) -> Option<Deployment> {
    let spec = object.node.get("spec").filter(|spec| spec.get("sourceRef").is_some())?;
    let source = format!("{} {}", spec.text_at(&["sourceRef", "kind"]), spec.text_at(&["sourceRef", "name"]));
    let top = paths.location.source_root();
    let folder = match paths.resolve(top, spec.text_at(&["path"]).trim_start_matches('/')) {
        // Follow a path to the top-level folder only if the source is the one that `flux bootstrap` creates. Any other
        // source may be a different repository, and a path such as `./` exists in all of them.
        Ok((folder, FileKind::Folder)) if folder != top || source == BOOTSTRAP_SOURCE => Ok(folder),
        Ok((_, FileKind::Folder)) => Err(Unresolved::Outside),
        Ok(_) => Err(Unresolved::Missing),
        Err(unresolved) => Err(unresolved),
    };
    let variables = spec.get("postBuild").map(|post_build| Variables::new(post_build, object, siblings));
    Some(Deployment {
        by: describe(object),
        source,
        path: spec.nearest(["path"]).clone(),
        folder,
        edits: edits(spec, &EDITS),
        tool: Tool::Flux { variables },
    })
}
