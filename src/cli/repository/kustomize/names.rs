//! The last steps of a kustomize build: adds the hash suffix to the names of generated objects, and updates references to
//! renamed objects.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use serde_json::json;
use sha2::{Digest, Sha256};

use super::build::{Build, Stop};
use super::fields::{self, Content};
use crate::cli::input::yaml::{Entry, Node};
use crate::cli::repository::resource::{History, Resource};

/// The references in a Pod spec that kustomize updates after a rename, as (referenced kind, field path).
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

/// The other references to a Secret that kustomize updates after a rename, as (referring kind, field path).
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
        "PodTemplate" => Some("template/spec"),
        "Deployment" | "ReplicaSet" | "DaemonSet" | "StatefulSet" | "Job" => Some("spec/template/spec"),
        "CronJob" => Some("spec/jobTemplate/spec/template/spec"),
        _ => None,
    }
}

/// Runs the last steps of a kustomize build: adds hash suffixes to generated names, updates references, and drops
/// `local-config` objects.
///
/// For each suffix, adds an entry to `hashed`, such as `db-5g7h2k9m4b` → `db`.
pub(crate) fn finish(build: &mut Build, hashed: &mut BTreeMap<String, String>) -> Result<(), Stop> {
    for resource in build.resources.iter_mut().filter(|resource| resource.needs_hash) {
        let name = format!("{}-{}", resource.name(), hash(&resource.node));
        hashed.insert(name.clone(), resource.name().to_owned());
        resource.rename(&name);
    }
    update_references(build)?;
    number_releases(build);
    build.resources.iter_mut().for_each(Resource::quote_annotations);
    build.resources.retain(|resource| {
        let local = resource.node.field(&["metadata", "annotations", "config.kubernetes.io/local-config"]);
        local.and_then(Node::scalar).is_none_or(|value| value == "false")
    });
    Ok(())
}

/// Computes the hash suffix that kustomize adds to the name of a generated Secret or `ConfigMap`.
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

    // Escape the same characters as Go's JSON encoder, or the hash would differ from kustomize's.
    let text = ['<', '>', '&', '\u{2028}', '\u{2029}']
        .into_iter()
        .fold(json!(content).to_string(), |text, character| {
            text.replace(character, &format!("\\u{:04x}", u32::from(character)))
        });

    // Kustomize's alphabet: hexadecimal with some digits replaced, so that a suffix cannot spell a word.
    let digit = |nibble: u8| "gh2k456789mbcdtf".chars().nth(nibble.into());
    Sha256::digest(text).iter().take(5).flat_map(|byte| [byte >> 4, byte & 15]).filter_map(digit).collect()
}

/// Finds objects by a name that they had before a rename. The key is (kind, former name, current namespace).
///
/// A cluster-scoped object can refer to any namespace. So each object has a second entry, with an empty namespace.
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

        if referrer.api_version() == "builtin"
            && let Some(values) = referrer.node.get("valuesInline")
        {
            build.steps.spend(values.weight() / 64, values)?;
            if let Some(values) = renamed_in_values(values, &index, referrer) {
                updated.node = updated.node.with("valuesInline", values);
            }
        }
    }
    Ok(())
}

/// Updates the names of renamed Secrets in a chart's values. Kustomize updates them in the workloads that the chart renders
/// from these values. Returns `None` if nothing changes.
fn renamed_in_values(node: &Node, index: &ByEarlierName<'_>, chart: &Resource) -> Option<Node> {
    if let Some(old) = node.text() {
        let candidates = index.get(&("Secret", old, chart.id().namespace))?;
        return Some(node.with_text(referent(candidates, chart)?));
    }
    let renamed = node.with_children(|child| renamed_in_values(child, index, chart))?;
    // A key may be spelled like its Secret's name, and is not renamed with it.
    let is_key = |(field, value): &&Entry| value.text().is_some() && field.to_lowercase().ends_with("key");
    Some(node.entries().iter().filter(is_key).fold(renamed, |all, (field, key)| all.with(field, key.clone())))
}

/// Returns the current name of the object that `referrer` refers to, or `None` if that is ambiguous. `candidates` are the
/// objects that once had the referenced name.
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

/// Guesses whether two objects were renamed by the same overlays. Compares the ends of their lists of name prefixes and
/// suffixes. With `allow_empty`, an empty list matches any list.
fn has_same_affixes(left: &History, right: &History, allow_empty: bool) -> bool {
    let same = |left: &[Rc<str>], right: &[Rc<str>]| {
        if left.is_empty() != right.is_empty() {
            return allow_empty;
        }
        left.ends_with(right) || right.ends_with(left)
    };
    same(&left.prefixes, &right.prefixes) && same(&left.suffixes, &right.suffixes)
}

/// Returns `reference` with a new name, keeping its file and line. If `reference` is a map without a namespace, this also
/// adds `namespace`, as kustomize does.
fn renamed(reference: &Node, name: &str, namespace: &str) -> Node {
    let Some(old) = reference.get("name") else { return reference.with_text(name) };
    let renamed = reference.with("name", old.with_text(name));
    let lacks_namespace = reference.get("namespace").is_none() && !namespace.is_empty();
    if lacks_namespace { renamed.with("namespace", old.with_text(namespace)) } else { renamed }
}

/// Several charts may share a release name. Numbers their objects, so that a later one does not replace an earlier one.
fn number_releases(build: &mut Build) {
    let mut counts = HashMap::new();
    for release in build.resources.iter_mut().filter(|resource| resource.api_version() == "builtin") {
        let count = counts.entry((release.id().namespace.to_owned(), release.name().to_owned())).or_insert(0);
        *count += 1;
        if *count > 1 {
            release.rename(&format!("{}-{count}", release.name()));
        }
    }
}
