//! Records what a kustomization's `replacements` leave unknown. They are not applied.

use super::build::Build;
use super::{Builder, Kustomization};
use crate::api::Message;
use crate::cli::input::yaml::Node;
use crate::cli::repository::problem::ProblemKind;

const NOT_APPLIED: Message = Message::new("replacements are not applied", "");

/// The fields that choose the namespace of an object, or of what Flux or Argo CD deploys.
const NAMESPACE_FIELDS: [&str; 3] =
    ["metadata.namespace", "spec.targetNamespace", "spec.destination.namespace"];

impl Builder<'_> {
    pub(super) fn skip_replacements(&mut self, build: &mut Build, kustomization: &Kustomization) {
        let entries = kustomization.list("replacements");
        let Some(first) = entries.first() else { return };
        let keeps_names = entries.iter().all(|entry| {
            let Some(path) = entry.get("path") else { return sets_only_namespaces(entry) };
            let parsed = self.parse_if_file(&kustomization.folder, path).unwrap_or_default();
            matches!(parsed.documents.as_slice(), [only] if sets_only_namespaces(&only.node))
        });
        let kind = if keeps_names { ProblemKind::ReplacedNamespaces } else { ProblemKind::Replacements };
        build.report(kind, first, NOT_APPLIED);
        for resource in &mut build.resources {
            resource.is_replaceable = true;
        }
    }
}

/// `node` is one replacement, or a list of them.
fn sets_only_namespaces(node: &Node) -> bool {
    let replacements = if node.is_map() { std::slice::from_ref(node) } else { node.items() };
    let targets: Vec<_> = replacements.iter().flat_map(|it| it.items_at(&["targets"])).collect();
    !targets.is_empty()
        && targets.iter().all(|target| {
            // Without `fieldPaths`, kustomize replaces the name.
            let fields = target.items_at(&["fieldPaths"]);
            !fields.is_empty() && fields.iter().all(|field| NAMESPACE_FIELDS.contains(&field.text_at(&[])))
        })
}
