//! The last steps of a root: generated objects get the hash in their name, and references follow renamed objects.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use serde_json::json;
use sha2::{Digest, Sha256};

use super::build::{Build, Stop};
use super::fields::{self, Content};
use crate::cli::input::yaml::Node;
use crate::cli::repository::resource::{History, Resource};

/// Fields of a Pod's spec that kustomize updates, with the kind that they name. Lists on the way are entered.
const IN_POD: [(&str, &str); 14] = [
    ("Secret", "volumes/secret/secretName"),
    ("Secret", "volumes/projected/sources/secret/name"),
    ("Secret", "containers/env/valueFrom/secretKeyRef/name"),
    ("Secret", "containers/envFrom/secretRef/name"),
    ("Secret", "initContainers/env/valueFrom/secretKeyRef/name"),
    ("Secret", "initContainers/envFrom/secretRef/name"),
    ("Secret", "imagePullSecrets/name"),
    ("ConfigMap", "volumes/configMap/name"),
    ("ConfigMap", "volumes/projected/sources/configMap/name"),
    ("ConfigMap", "containers/env/valueFrom/configMapKeyRef/name"),
    ("ConfigMap", "containers/envFrom/configMapRef/name"),
    ("ConfigMap", "initContainers/env/valueFrom/configMapKeyRef/name"),
    ("ConfigMap", "initContainers/envFrom/configMapRef/name"),
    ("ServiceAccount", "serviceAccountName"),
];

/// Other fields in which kustomize updates the name of a Secret, by the kind that has them.
const ELSEWHERE: [(&str, &str); 12] = [
    ("Ingress", "spec/tls/secretName"),
    ("Ingress", r"metadata/annotations/ingress.kubernetes.io\/auth-secret"),
    ("Ingress", r"metadata/annotations/nginx.ingress.kubernetes.io\/auth-secret"),
    ("Ingress", r"metadata/annotations/nginx.ingress.kubernetes.io\/auth-tls-secret"),
    ("ServiceAccount", "imagePullSecrets/name"),
    ("StorageClass", "parameters/secretName"),
    ("StorageClass", "parameters/adminSecretName"),
    ("StorageClass", "parameters/userSecretName"),
    ("StorageClass", "parameters/secretRef"),
    ("PersistentVolume", "spec/azureFile/secretName"),
    ("Service", "spec/template/spec/containers/env/valueFrom/secretKeyRef/name"),
    ("Role", "rules/resourceNames"),
];

fn pod_spec(kind: &str) -> Option<&'static str> {
    match kind {
        "Pod" => Some("spec"),
        "Deployment" | "ReplicaSet" | "DaemonSet" | "StatefulSet" | "Job" => Some("spec/template/spec"),
        "CronJob" => Some("spec/jobTemplate/spec/template/spec"),
        _ => None,
    }
}

/// Completes a root. `hashed` gets the names with a hash, each with the name that it had before.
pub fn finish(build: &mut Build, hashed: &mut BTreeMap<String, String>) -> Result<(), Stop> {
    for resource in build.resources.iter_mut().filter(|resource| resource.needs_hash) {
        let name = format!("{}-{}", resource.name(), hash(&resource.node));
        hashed.insert(name.clone(), resource.name().to_owned());
        resource.rename(&name);
    }
    update_references(build)?;
    build.resources.retain(|resource| {
        let local = resource.node.field(&["metadata", "annotations", "config.kubernetes.io/local-config"]);
        local.and_then(Node::scalar).is_none_or(|value| value == "false")
    });
    Ok(())
}

/// Kustomize's hash of a Secret or a `ConfigMap`.
fn hash(object: &Node) -> String {
    let field = |name| object.get(name).map_or(json!(""), Node::to_value);
    let mut content = BTreeMap::from([("kind", field("kind")), ("name", json!("")), ("data", field("data"))]);
    let is_secret = object.text_at(&["kind"]) == "Secret";
    if is_secret {
        content.insert("type", field("type"));
    }
    let more = if is_secret { "stringData" } else { "binaryData" };
    if object.get(more).is_some_and(Node::is_map) {
        content.insert(more, field(more));
    }
    // Go's JSON encoder escapes these.
    let text = ['<', '>', '&', '\u{2028}', '\u{2029}']
        .into_iter()
        .fold(json!(content).to_string(), |text, character| {
            text.replace(character, &format!("\\u{:04x}", u32::from(character)))
        });
    // Hexadecimal, with some digits replaced so that no words form.
    let digit = |nibble: u8| "gh2k456789mbcdtf".chars().nth(nibble.into());
    Sha256::digest(text).iter().take(5).flat_map(|byte| [byte >> 4, byte & 15]).filter_map(digit).collect()
}

/// Objects by their kind, an earlier name and their present namespace. Each is also listed under no namespace.
type ByEarlierName<'a> = HashMap<(&'a str, &'a str, &'a str), Vec<&'a Resource>>;

fn by_earlier_name(resources: &[Resource]) -> ByEarlierName<'_> {
    let mut index = ByEarlierName::new();
    for resource in resources {
        for (id, namespace) in resource.earlier_ids().flat_map(|id| [(id, resource.id().namespace), (id, "")])
        {
            let named = index.entry((id.kind, id.name, namespace)).or_default();
            if !named.last().is_some_and(|last| std::ptr::eq(*last, resource)) {
                named.push(resource);
            }
        }
    }
    index
}

fn update_references(build: &mut Build) -> Result<(), Stop> {
    if build.resources.iter().all(|resource| resource.earlier_ids().all(|id| id.name == resource.name())) {
        return Ok(());
    }
    let resources = build.resources.clone();
    let index = by_earlier_name(&resources);
    for (updated, referrer) in build.resources.iter_mut().zip(&resources) {
        let kind = referrer.kind();
        let in_pod = pod_spec(kind)
            .into_iter()
            .flat_map(|spec| IN_POD.map(|(named, path)| (named, format!("{spec}/{path}"))));
        let elsewhere =
            ELSEWHERE.iter().filter(|(own, _)| *own == kind).map(|(_, path)| ("Secret", (*path).to_owned()));
        let configured = build.fields.iter().filter_map(|field| match &field.content {
            Content::NameOf(named) if field.applies_to(referrer) => {
                Some((named.as_str(), field.path.clone()))
            }
            _ => None,
        });
        for (named, path) in in_pod.chain(elsewhere).chain(configured) {
            let mut compared = 0;
            let mut change = |reference: &Node| {
                let old = reference.get("name").unwrap_or(reference).text()?;
                let candidates = index.get(&(named, old, referrer.id().namespace))?;
                compared += candidates.len();
                let name = referent(candidates, referrer).filter(|name| *name != old)?;
                Some(renamed(reference, name, referrer.namespace()))
            };
            if let Some(node) = fields::update(&updated.node, &path, false, &mut change) {
                updated.node = node;
            }
            build.steps.spend(1 + compared, &referrer.node)?;
        }
    }
    Ok(())
}

/// The present name of the object that `referrer` means, among those that once had the name it uses.
fn referent<'a>(candidates: &[&'a Resource], referrer: &Resource) -> Option<&'a str> {
    let mut candidates = candidates.to_vec();
    for allow_empty in [true, false] {
        if candidates.len() > 1 {
            candidates
                .retain(|candidate| has_same_affixes(&candidate.history, &referrer.history, allow_empty));
        }
    }
    let name = candidates.first()?.name();
    candidates.iter().all(|candidate| candidate.name() == name).then_some(name)
}

/// Whether two objects came through the same overlays, as far as their outermost prefixes and suffixes show.
fn has_same_affixes(left: &History, right: &History, allow_empty: bool) -> bool {
    let same = |left: &[Rc<str>], right: &[Rc<str>]| match (left.is_empty(), right.is_empty()) {
        (false, false) => left.ends_with(right) || right.ends_with(left),
        (left, right) => allow_empty || left == right,
    };
    same(&left.prefixes, &right.prefixes) && same(&left.suffixes, &right.suffixes)
}

/// A reference with a new name, which keeps its position. If the reference is a map, kustomize also adds the namespace.
fn renamed(reference: &Node, name: &str, namespace: &str) -> Node {
    let Some(old) = reference.get("name") else { return reference.with_text(name) };
    let renamed = reference.with("name", old.with_text(name));
    let lacks_namespace = reference.get("namespace").is_none() && !namespace.is_empty();
    if lacks_namespace { renamed.with("namespace", old.with_text(namespace)) } else { renamed }
}
