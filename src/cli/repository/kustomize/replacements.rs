//! Records what a kustomization's `replacements` leave unknown. They are not applied.

use std::collections::BTreeMap;

use super::build::Build;
use super::{Builder, Kustomization};
use crate::api::Message;
use crate::cli::input::yaml::Node;
use crate::cli::repository::problem::ProblemKind;

const NOT_APPLIED: Message = Message::new("replacements are not applied", "");

/// The kinds that neither use nor make a Secret, and deploy nothing.
#[rustfmt::skip]
pub(super) const INERT_KINDS: [&str; 16] = [
    "APIService", "ClusterRole", "ClusterRoleBinding", "CustomResourceDefinition", "HTTPRoute", "HorizontalPodAutoscaler",
    "MutatingWebhookConfiguration", "Namespace", "NetworkPolicy", "PersistentVolumeClaim", "PodDisruptionBudget", "Role",
    "RoleBinding", "Service", "ValidatingAdmissionPolicy", "ValidatingWebhookConfiguration",
];

/// The ends of the field paths that change no Secret and no reference. `*` stands for any one field.
#[rustfmt::skip]
const INERT_FIELDS: [&[&str]; 22] = [
    &["args"], &["command"], &["commonName"], &["dnsNames"], &["env", "value"], &["host"], &["hostname"], &["hostnames"],
    &["hosts"], &["image"], &["image", "repository"], &["image", "tag"], &["labels", "*"], &["limits", "*"],
    &["matchLabels", "*"], &["remoteRef", "*"], &["replicas"], &["requests", "*"], &["schedule"], &["secretStoreRef", "*"],
    &["service", "name"], &["serviceAccountName"],
];

/// The fields that hold keys or variables, which may have any name.
const OPEN_FIELDS: [&str; 4] = ["data", "encryptedData", "stringData", "substitute"];

impl Builder<'_> {
    pub(super) fn skip_replacements(&mut self, build: &mut Build, kustomization: &Kustomization) {
        // For each selected kind, the worst that may happen to it. The empty kind selects all objects.
        let mut effects: BTreeMap<String, (ProblemKind, &Node)> = BTreeMap::new();
        for entry in kustomization.list("replacements") {
            let parsed = entry.get("path").and_then(|path| self.parse_if_file(&kustomization.folder, path));
            let written = match parsed.as_ref().map(|parsed| parsed.documents.as_slice()) {
                Some([only]) => &only.node,
                _ => entry,
            };
            if let Some(origin) = written.origin() {
                build.mark_read(&*origin.file);
            }

            for (kind, effect) in effects_of(written) {
                let worst = effects.entry(kind.to_owned()).or_insert((effect, entry));
                if effect < worst.0 {
                    *worst = (effect, entry);
                }
            }
        }

        let mut first_entries = BTreeMap::new();
        for (effect, entry) in effects.values() {
            first_entries.entry(*effect).or_insert(*entry);
        }
        for (effect, entry) in first_entries {
            build.report(effect, entry, NOT_APPLIED);
        }
        let selects_all = effects.contains_key("");
        for resource in &mut build.resources {
            resource.is_replaceable |= selects_all || effects.contains_key(resource.kind());
        }
    }
}

/// Each kind that may be changed in a way that matters. `node` is one replacement, or a list of them.
fn effects_of(node: &Node) -> Vec<(&str, ProblemKind)> {
    let replacements = if node.is_map() { std::slice::from_ref(node) } else { node.items() };
    let targets: Vec<_> = replacements.iter().flat_map(|it| it.items_at(&["targets"])).collect();
    if targets.is_empty() {
        return vec![("", ProblemKind::Replacements)];
    }

    let mut effects = Vec::new();
    for target in targets {
        // Anything but a plain name is a regular expression.
        let kind =
            Some(target.text_at(&["select", "kind"])).filter(|it| it.chars().all(char::is_alphanumeric));
        let kind = kind.unwrap_or_default();
        let paths = target.items_at(&["fieldPaths"]).iter().map(|path| path.text_at(&[]));
        // Without `fieldPaths`, kustomize replaces the name.
        let name = target.items_at(&["fieldPaths"]).is_empty().then_some("metadata.name");
        effects.extend(paths.chain(name).filter_map(|path| Some((kind, effect(kind, path)?))));
    }
    effects
}

/// What it leaves unknown that the field at `path` is replaced in objects of this kind.
fn effect(kind: &str, path: &str) -> Option<ProblemKind> {
    let fields = fields_of(path);
    let ends_with = |end: &&[&str]| {
        let mut pairs = end.iter().rev().zip(fields.iter().rev());
        end.len() <= fields.len() && pairs.all(|(wanted, field)| *wanted == "*" || wanted == field)
    };
    let is_key = fields.iter().rev().nth(1).is_some_and(|parent| OPEN_FIELDS.contains(parent));
    if INERT_KINDS.contains(&kind) || !is_key && INERT_FIELDS.iter().any(ends_with) {
        return None;
    }

    Some(match (kind, path) {
        ("Ingress", "metadata.name") => return None,
        // Moving only some kinds could part a Secret from its users.
        ("" | "Application" | "HelmRelease" | "Kustomization", "metadata.namespace")
        | (_, "spec.targetNamespace" | "spec.destination.namespace") => ProblemKind::ReplacedNamespaces,
        ("ConfigMap", _) if is_key => ProblemKind::ReplacedSettings,
        _ => ProblemKind::Replacements,
    })
}

/// The names of the fields in a path such as `spec.containers.[name=app].image`, without what selects the items of a list.
fn fields_of(mut path: &str) -> Vec<&str> {
    let mut fields = Vec::new();
    while !path.is_empty() {
        let bracketed = path.strip_prefix('[').and_then(|rest| rest.split_once(']'));
        let (field, rest) = bracketed.or_else(|| split_at_dot(path)).unwrap_or((path, ""));
        if !field.contains('=') && field != "*" && field.parse::<usize>().is_err() {
            fields.push(field);
        }
        path = rest.trim_start_matches('.');
    }
    fields
}

/// Splits before the first dot that no backslash escapes.
fn split_at_dot(path: &str) -> Option<(&str, &str)> {
    let mut splits = path.match_indices('.').filter_map(|(index, _)| path.split_at_checked(index));
    splits.find(|(field, _)| !field.ends_with('\\'))
}
