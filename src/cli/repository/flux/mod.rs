//! Reads what a Flux Kustomization, a HelmRelease or a FluxInstance of the Flux Operator deploys.

mod release;
mod source_path;

use self::source_path::within_source;
use super::deployment::{
    BOOTSTRAP, Flux, Method, Origin, Origins, Packing, Reader, Source, Variables, fields,
};
use super::resource::Resource;
use crate::cli::input::yaml::Node;
use crate::scan::handling::Handling;

const SPEC: &[&str] = &[
    "commonMetadata",
    "components",
    "decryption",
    "force",
    "ignoreMissingComponents",
    "namePrefix",
    "nameSuffix",
    "patches",
    "path",
    "postBuild",
    "sourceRef",
    "targetNamespace",
    // These do not change the objects that use or make Secrets.
    "buildMetadata",
    "deletionPolicy",
    "dependsOn",
    "healthCheckExprs",
    "healthChecks",
    "ignore",
    "images",
    "interval",
    "kubeConfig",
    "prune",
    "retryInterval",
    "serviceAccountName",
    "suspend",
    "timeout",
    "validation",
    "wait",
];
const POST_BUILD: &[&str] = &["substitute", "substituteFrom", "substituteStrategy"];
/// Maps each field of a Flux Kustomization's spec to the field of `kustomization.yaml` that it sets.
const EDITS: [(&str, &str); 5] = [
    ("targetNamespace", "namespace"),
    ("namePrefix", "namePrefix"),
    ("nameSuffix", "nameSuffix"),
    ("components", "components"),
    ("patches", "patches"),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Kustomization,
    HelmRelease,
    FluxInstance,
    ResourceSet,
}

impl Kind {
    fn of(object: &Resource) -> Option<Self> {
        match (object.group_and_version().0, object.kind()) {
            ("kustomize.toolkit.fluxcd.io", "Kustomization") => Some(Self::Kustomization),
            ("helm.toolkit.fluxcd.io", "HelmRelease") => Some(Self::HelmRelease),
            ("fluxcd.controlplane.io", "FluxInstance") => Some(Self::FluxInstance),
            ("fluxcd.controlplane.io", "ResourceSet") => Some(Self::ResourceSet),
            _ => None,
        }
    }
}

pub(crate) fn is_deployer(object: &Resource) -> bool {
    Kind::of(object).is_some()
}

/// Whether `object` deploys a folder, and is of a kind that people often apply by hand to bootstrap a cluster.
pub(crate) fn may_bootstrap(object: &Resource) -> bool {
    matches!(Kind::of(object), Some(Kind::Kustomization | Kind::FluxInstance))
}

/// Returns the path that `object` names, with its repository. `None` for a remote chart, or for a patch without a source.
pub(crate) fn path(object: &Resource, origins: &Origins) -> Option<(Origin, String)> {
    let spec = object.node.get("spec")?;
    let path_in = |settings: &Node| settings.get("path").map_or_default(within_source);
    match Kind::of(object)? {
        Kind::Kustomization => Some((origins.of_reference(spec.get("sourceRef")?), path_in(spec))),
        Kind::HelmRelease => {
            let (reference, path) = release::chart_in_git(spec)?;
            Some((origins.of_reference(reference), within_source(path)))
        }
        Kind::FluxInstance => Some((Origin::Bootstrap, path_in(spec.get("sync")?))),
        Kind::ResourceSet => None,
    }
}

/// Returns a HelmRelease with the values that the scan rules should see, if they differ.
pub(crate) fn read(reader: &mut Reader<'_, '_>, object: &Resource) -> Option<Node> {
    let spec = object.node.get("spec")?;
    match Kind::of(object)? {
        Kind::Kustomization => read_kustomization(reader, object, spec),
        Kind::HelmRelease => return release::read(reader, object, spec),
        Kind::FluxInstance => {
            // The operator creates a Kustomization that has only this path.
            let settings = spec.with_entries([("path".into(), spec.nearest(["sync", "path"]).clone())]);
            read_kustomization(reader, object, &settings);
        }
        Kind::ResourceSet => {
            reader.deployment.unfollowed.insert(fields::not_followed(&object.node, "a ResourceSet"));
        }
    }
    None
}

fn read_kustomization(reader: &mut Reader<'_, '_>, object: &Resource, settings: &Node) {
    let Some((origin, written)) = path(object, reader.origins) else { return };
    let path = settings.nearest(["path"]);
    let Some(folder) = reader.folder(&origin, &written, path) else { return };
    reader.skip_unknown(Some(settings), "spec", SPEC);
    reader.skip_unknown(settings.get("postBuild"), "spec.postBuild", POST_BUILD);

    let source = settings.get("sourceRef");
    let sync = object.node.field(&["spec", "sync"]);
    let is_from_git = source.or(sync).is_some_and(|it| it.text_at(&["kind"]) == "GitRepository");
    let name = source.map_or(BOOTSTRAP, |it| it.text_at(&["name"]));
    let packing = reader.origins.packing_of(name).filter(|_| is_from_git).cloned();
    let method = Method::Flux(Flux {
        edits: reader.edits(settings, &EDITS, &folder),
        variables: settings.get("postBuild").and_then(|post_build| {
            Variables::new(post_build, object, &reader.holder.resources, reader.written)
        }),
        packing: Packing {
            is_from_git,
            is_known: packing.is_some(),
            ignore: packing.and_then(|spec| spec.get("ignore").cloned()),
        },
    });

    let common_metadata = settings.get("commonMetadata").cloned().unwrap_or_default();
    let handling = Handling {
        is_forced: settings.get("force").is_some_and(Node::is_true),
        // A FluxInstance can add decryption with a patch, which is not followed.
        lacks_decryption: Kind::of(object) == Some(Kind::Kustomization)
            && settings.get("decryption").is_none(),
        ..Handling::default()
    };
    reader.deployment.sources.push(Source { common_metadata, handling, ..Source::new(path, folder, method) });
}
