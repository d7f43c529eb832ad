//! Finds the fields for which the API server refuses an object. Flux tries all objects first, and then applies none.
//!
//! This is no schema validation. It covers the fields that a variable or a decryption often breaks.

use crate::cli::input::yaml::Node;
use crate::cli::repository::problem::{Problem, ProblemKind, message};
use crate::cli::repository::resource::Resource;
use crate::format::name::label_value;
use crate::format::{is_dns_label, is_dns_subdomain, is_secret_key};
use crate::rules::facts::WorkloadFacts;
use crate::scan::sops::is_ciphertext;
use crate::scan::unknown::is_unknown;

/// What is wrong with a field, and its remedy.
type Flaw = (&'static str, &'static str);
const NAME: Flaw = ("this name is not valid", "use only lower-case letters, digits and dashes");
const LABEL: Flaw = ("this label is not valid", "use up to 63 letters, digits, -, _ and .");
const NO_NUMBER: Flaw = ("replicas is not a number", "remove the quotes");
const NO_STRING: Flaw = (
    "this value is not a string",
    "quote it. Flux drops the quotes around a variable, so put those into the variable's value",
);
const ENCRYPTED_NUMBER: Flaw = ("this value is no string once it is decrypted", "quote it with sops edit");
const NO_API_VERSION: Flaw = ("it has no apiVersion", "add one");
const VARIABLE: Flaw = ("no postBuild in the input substitutes this variable", "define it there");

/// `written` is the object before the substitution.
pub(super) fn refusals(object: &Resource, written: &Node, common_metadata: &Node) -> Vec<Problem> {
    if object.is_replaceable || object.is_skipped_by_flux() || is_unknown(object.kind()) {
        return Vec::new();
    }

    let problem = |(field, flaw): (&Node, Flaw)| {
        let text = field.text_at(&[]);
        let (kind, (flaw, remedy)) = match flaw {
            // A parent's patch or an admission webhook may give the Kustomization a `postBuild`.
            _ if text.contains("${") && object.substitution.is_none() => (ProblemKind::MayFail, VARIABLE),
            _ if is_unknown(text) && flaw != ENCRYPTED_NUMBER => return None,
            _ => (ProblemKind::Invalid, flaw),
        };
        let summary = format!("Flux cannot apply a {}, because {flaw}", object.kind());
        Some(Problem::at(kind, field, message(summary, remedy)))
    };
    let flaws =
        [of_metadata(object, written, common_metadata), of_data(object, written), of_workload(object)];
    flaws.into_iter().flatten().filter_map(problem).collect()
}

fn of_metadata<'a>(object: &'a Resource, written: &Node, common_metadata: &Node) -> Vec<(&'a Node, Flaw)> {
    let mut flaws = Vec::new();
    let metadata = object.node.nearest(["metadata"]);
    if object.api_version().is_empty() && !object.kind().is_empty() {
        flaws.push((&object.node, NO_API_VERSION));
    }

    let name = object.name();
    let is_checked = match object.kind() {
        // `SecretRefused` reports the other names of a Secret.
        "Secret" => !is_secret_key(name),
        "ConfigMap" => true,
        kind if object.is_built_in()
            && object.node.field(WorkloadFacts::pod_spec_path(kind)).is_some_and(has_containers) =>
        {
            true
        }
        // Some other kinds allow more names, as those of RBAC do.
        _ => {
            written.text_at(&["metadata", "name"]).contains("${")
                && !object.api_version().starts_with("rbac.")
        }
    };
    if is_checked && !name.is_empty() && !is_dns_subdomain(name) {
        flaws.push((metadata.nearest(["name"]), NAME));
    }
    if !object.namespace().is_empty() && !object.is_cluster_scoped() && !is_dns_label(object.namespace()) {
        flaws.push((metadata.nearest(["namespace"]), NAME));
    }

    // Where Flux adds its own entries to a map with another value than a string, it drops the whole map instead of failing.
    if non_strings(metadata.get("labels")).next().is_none() {
        flaws.extend(invalid_labels(metadata));
    }
    if common_metadata.entries_at(&["annotations"]).is_empty() {
        flaws.extend(non_strings(metadata.get("annotations")));
    }
    flaws
}

fn of_data<'a>(object: &'a Resource, written: &Node) -> Vec<(&'a Node, Flaw)> {
    match (object.api_version(), object.kind()) {
        ("v1", "ConfigMap") => return non_strings(object.node.get("data")).collect(),
        ("v1", "Secret") => {}
        _ => return Vec::new(),
    }

    let mut flaws = Vec::new();
    for map in ["data", "stringData"] {
        for (key, value) in object.node.entries_at(&[map]) {
            // The reader of Secrets reports a value that is wrong as it is written.
            let was_string = written.field(&[map, key]).is_some_and(|it| it.text().is_some());
            let flaw = match value.text() {
                None if was_string && !value.is_null() => NO_STRING,
                Some(text) if is_ciphertext(text) && !text.contains(",type:str]") => ENCRYPTED_NUMBER,
                Some(text) if map == "data" && text.contains("${") => VARIABLE,
                _ => continue,
            };
            flaws.push((value, flaw));
        }
    }
    flaws
}

fn of_workload(object: &Resource) -> Vec<(&Node, Flaw)> {
    let path = WorkloadFacts::pod_spec_path(object.kind());
    let Some(spec) = object.node.field(path).filter(|_| object.is_built_in()) else { return Vec::new() };

    let containers = spec.items_at(&["containers"]).iter().chain(spec.items_at(&["initContainers"]));
    let values = containers.flat_map(|it| it.items_at(&["env"])).filter_map(|it| it.get("value"));
    let mut flaws: Vec<_> = values.filter(|it| !is_string(it)).map(|it| (it, NO_STRING)).collect();

    let replicas = object.node.field(&["spec", "replicas"]);
    flaws.extend(replicas.filter(|it| it.text().is_some()).map(|it| (it, NO_NUMBER)));

    if let [template @ .., _] = path
        && !template.is_empty()
        && let Some(metadata) = object.node.nearest(template).get("metadata")
    {
        flaws.extend(non_strings(metadata.get("labels")).chain(non_strings(metadata.get("annotations"))));
        flaws.extend(invalid_labels(metadata));
    }
    flaws
}

fn has_containers(spec: &Node) -> bool {
    spec.get("containers").is_some()
}

/// The API server takes null for an empty string.
fn is_string(value: &Node) -> bool {
    value.text().is_some() || value.is_null()
}

fn non_strings(map: Option<&Node>) -> impl Iterator<Item = (&Node, Flaw)> {
    map.into_iter().flat_map(Node::entries).filter(|(_, it)| !is_string(it)).map(|(_, it)| (it, NO_STRING))
}

fn invalid_labels(metadata: &Node) -> impl Iterator<Item = (&Node, Flaw)> {
    let labels = metadata.entries_at(&["labels"]).iter().map(|(_, value)| value);
    labels.filter(|it| !label_value(it.text_at(&[])).is_empty()).map(|it| (it, LABEL))
}
