//! Reads a Flux Kustomization: which folder it applies, which fields it adds to that folder's kustomization, and which
//! `postBuild` variables it substitutes.

use std::collections::BTreeMap;

use super::FileKind;
use super::deployment::{Deployment, Tool, describe, edits};
use super::kustomize::{Build, MAX_OBJECT_WEIGHT, OBJECT_TOO_LARGE, Stop, check_size};
use super::paths::{Paths, Unresolved};
use super::resource::Resource;
use crate::cli::input::yaml::Node;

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
const SUBSTITUTE: &str = "kustomize.toolkit.fluxcd.io/substitute";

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
        // Every repository has a top-level folder, so a path to it may refer to a different repository. Follow such a path
        // only if its source is the one that `flux bootstrap` creates for this repository.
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

/// The variables that a Flux Kustomization substitutes, from its `spec.postBuild`.
pub struct Variables {
    values: BTreeMap<String, String>,
    /// False if `substituteFrom` names a Secret or a missing `ConfigMap`. The default in `${name:=default}` is then not
    /// used, because the variable may have a value in the cluster.
    is_complete: bool,
}

impl Variables {
    /// Collects the variables from `substitute` and from `ConfigMap` objects. Secrets are never read: their values could end
    /// up in object names, which reports print.
    fn new(post_build: &Node, owner: &Resource, siblings: &[Resource]) -> Self {
        let (mut entries, mut is_complete) = (Vec::new(), true);
        for source in post_build.items_at(&["substituteFrom"]) {
            let wanted = ("ConfigMap", owner.namespace(), source.text_at(&["name"]));
            let found =
                siblings.iter().find(|other| (other.kind(), other.namespace(), other.name()) == wanted);
            match found.filter(|_| source.text_at(&["kind"]) == "ConfigMap") {
                Some(config_map) => entries.extend(config_map.node.entries_at(&["data"])),
                None => is_complete = false,
            }
        }
        entries.extend(post_build.entries_at(&["substitute"]));
        let values =
            entries.into_iter().filter_map(|(name, value)| Some((name.to_string(), value.scalar()?)));
        Self { values: values.collect(), is_complete }
    }

    pub fn key(&self) -> String {
        format!("{:?} {}", self.values, self.is_complete)
    }

    pub fn substitute(&self, build: &mut Build, cause: &Node) -> Result<(), Stop> {
        let is_enabled = |object: &&mut Resource| {
            ["labels", "annotations"]
                .iter()
                .all(|map| object.node.text_at(&["metadata", map, SUBSTITUTE]) != "disabled")
        };
        let mut growth = 0;
        for object in build.resources.iter_mut().filter(is_enabled) {
            let changed = self.in_node(&object.node, &mut growth);
            if growth > MAX_OBJECT_WEIGHT {
                return Err(Stop::at(cause, OBJECT_TOO_LARGE));
            }
            if let Some(node) = changed {
                check_size(&node, cause)?;
                object.node = node;
            }
        }
        Ok(())
    }

    /// Substitutes variables in every string below `node`, and adds the inserted bytes to `growth`. Returns `None` if no
    /// string contains `${`.
    fn in_node(&self, node: &Node, growth: &mut usize) -> Option<Node> {
        match node.text() {
            Some(text) => text.contains("${").then(|| node.with_text(&self.in_text(text, growth))),
            None => node.with_children(|child| self.in_node(child, growth)),
        }
    }

    /// Substitutes the variables in `text`. A variable without a known value is left unchanged.
    fn in_text(&self, text: &str, growth: &mut usize) -> String {
        let (mut result, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once("${") {
            let Some((expression, after)) = after.split_once('}') else { break };
            // `$${name}` is an escape for `${name}`.
            let escaped = before.strip_suffix('$');
            result.push_str(escaped.unwrap_or(before));
            match self.value(expression).filter(|_| escaped.is_none() && *growth <= MAX_OBJECT_WEIGHT) {
                Some(value) => {
                    *growth += value.len();
                    // Flux substitutes variables before it parses the YAML. If the variable is the whole string, quotes
                    // around its value are therefore YAML syntax. Remove them.
                    let is_whole = text.len() == expression.len() + "${}".len();
                    let unquoted = value.strip_prefix('"').and_then(|value| value.strip_suffix('"'));
                    result.push_str(unquoted.filter(|_| is_whole).unwrap_or(value));
                }
                None => result.extend(["${", expression, "}"]),
            }
            rest = after;
        }
        result + rest
    }

    /// Evaluates the inside of `${…}`: `name`, `name:=default` or `name:-default`. Returns `None` if the result is unknown.
    fn value<'a>(&'a self, expression: &'a str) -> Option<&'a str> {
        let end = expression.find(|character: char| !character.is_ascii_alphanumeric() && character != '_');
        let (name, operation) = expression.split_at_checked(end.unwrap_or(expression.len()))?;
        let value = self.values.get(name).map(String::as_str);
        if operation.is_empty() {
            return value;
        }
        let default = [":=", ":-", "="].iter().find_map(|operator| operation.strip_prefix(operator))?;
        match value {
            _ if default.contains("${") => None,
            Some("") => Some(default),
            None => self.is_complete.then_some(default),
            value => value,
        }
    }
}
