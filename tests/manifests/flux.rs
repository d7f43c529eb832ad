//! Checks that Flux can install the manifests from a Kustomization with `postBuild`.

use crate::support::{documents_of, files_below, manifests, text};

/// Flux takes every `${…}` for one of its variables, even in the description of a CRD's field.
#[test]
fn objects_with_placeholders_turn_substitution_off() {
    let mut files = files_below(&manifests());
    files.retain(|file| file.extension().is_some_and(|extension| extension == "yaml"));
    // The chart is made from the other folders, and the recipes configure other tools.
    files
        .retain(|file| ["chart", "recipes"].iter().all(|folder| !file.starts_with(manifests().join(folder))));
    let mut documents: Vec<_> = files.iter().flat_map(|file| documents_of(file)).collect();
    documents.retain(|document| document.value.to_string().contains("${"));
    assert!(!documents.is_empty());
    for document in documents {
        let substitute =
            text(&document.value, "/metadata/annotations/kustomize.toolkit.fluxcd.io~1substitute");
        assert_eq!(substitute, "disabled", "{} {}", document.kind(), document.name());
    }
}
