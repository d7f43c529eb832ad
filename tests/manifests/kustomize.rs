//! Checks that the kustomizations list every manifest file, so that `kubectl apply -k` misses none.

use std::collections::BTreeSet;
use std::path::Path;

use crate::support::{files_below, installed, kustomization, manifests, strings, text};

/// Folders that are applied separately, so the top-level kustomization does not list them.
const APPLIED_SEPARATELY: &[&str] = &[
    "gitops",
    "host-network",
    "injection",
    "monitoring",
    "openbao",
    "overlays/cert-manager",
    "overlays/files",
    "overlays/openbao",
    "overlays/self-managed",
    "rbac/certificates",
    "restarts",
    "samples",
    "sync-guard",
    "use-policy",
    "warnings",
    "webhook-ports",
];

/// The overlays, one for each way to provide the webhook's certificate.
const OVERLAYS: [&str; 3] = ["overlays/cert-manager", "overlays/files", "overlays/self-managed"];

fn relative(path: &Path) -> String {
    path.strip_prefix(manifests()).unwrap().display().to_string()
}

fn folders() -> BTreeSet<String> {
    files_below(&manifests())
        .iter()
        .filter(|path| path.extension().is_some_and(|extension| extension == "yaml"))
        .map(|path| relative(path.parent().unwrap()))
        .filter(|folder| !["chart", "recipes", "samples"].iter().any(|other| folder.starts_with(other)))
        .collect()
}

#[test]
fn every_folder_lists_every_file_it_holds() {
    for folder in folders() {
        let path = manifests().join(&folder);
        let kustomization = kustomization(&path);
        let mut listed: BTreeSet<String> = strings(&kustomization, "/resources").into_iter().collect();
        listed.extend(
            kustomization
                .pointer("/patches")
                .and_then(|patches| patches.as_array())
                .into_iter()
                .flatten()
                .filter_map(|patch| Some(patch.get("path")?.as_str()?.to_owned())),
        );

        let present: BTreeSet<String> = std::fs::read_dir(&path)
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .filter(|entry| entry.extension().is_some_and(|extension| extension == "yaml"))
            .map(|entry| entry.file_name().unwrap().to_string_lossy().into_owned())
            .filter(|name| name != "kustomization.yaml")
            .collect();

        let files: BTreeSet<String> =
            listed.iter().filter(|name| !path.join(name).is_dir()).cloned().collect();
        assert_eq!(files, present, "manifests/{folder}/kustomization.yaml against its folder");
    }
}

#[test]
fn every_folder_is_installed_or_listed_as_separate() {
    let installed: BTreeSet<String> =
        strings(&kustomization(&manifests()), "/resources").into_iter().collect();
    for folder in folders().into_iter().filter(|folder| !folder.is_empty()) {
        assert!(
            installed.contains(&folder) || APPLIED_SEPARATELY.contains(&folder.as_str()),
            "add manifests/{folder} to kustomization.yaml or to APPLIED_SEPARATELY"
        );
    }
}

#[test]
fn an_overlay_installs_the_same_parts() {
    let parts: BTreeSet<String> = strings(&kustomization(&manifests()), "/resources")
        .iter()
        .map(|part| format!("../../{part}"))
        .collect();

    for overlay in OVERLAYS {
        let kustomization = kustomization(&manifests().join(overlay));
        let resources: BTreeSet<String> = strings(&kustomization, "/resources").into_iter().collect();
        let missing: Vec<_> = parts.difference(&resources).collect();
        assert!(missing.is_empty(), "{overlay} leaves out {missing:?}");
        assert_eq!(
            kustomization["images"],
            crate::support::kustomization(&manifests())["images"],
            "{overlay}"
        );
    }
}

#[test]
fn no_object_is_installed_twice() {
    for folder in OVERLAYS.into_iter().chain([""]) {
        let mut seen = BTreeSet::new();
        for document in installed(folder) {
            // Only these two kinds may have the same name in several namespaces.
            let is_role = matches!(document.kind(), "Role" | "RoleBinding");
            let namespace = if is_role { text(&document.value, "/metadata/namespace") } else { "" };
            let key = format!("{} {namespace}/{}", document.kind(), document.name());
            assert!(seen.insert(key.clone()), "{key:?} of {} comes twice", document.file);
        }
    }
}
