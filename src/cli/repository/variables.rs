//! Substitutes the variables of a Flux Kustomization's `spec.postBuild` into the objects of a build.

use std::collections::BTreeMap;

use super::kustomize::{Build, MAX_OBJECT_WEIGHT, OBJECT_TOO_LARGE, Stop, check_size};
use super::resource::Resource;
use crate::cli::input::yaml::Node;

const SUBSTITUTE: &str = "kustomize.toolkit.fluxcd.io/substitute";

/// The variables that a Flux Kustomization substitutes, from its `spec.postBuild`.
pub struct Variables {
    values: BTreeMap<String, String>,
    /// Whether all `substituteFrom` sources were read. False if one is a Secret or a missing `ConfigMap`. In that case,
    /// `${name:=default}` does not fall back to its default, because the unread source may set the variable.
    is_complete: bool,
}

impl Variables {
    /// Collects the variables from `substitute`, and from the `ConfigMap` objects in `substituteFrom`.
    ///
    /// Secrets in `substituteFrom` are never read. A secret value could become part of an object's name, and would then be
    /// printed in the report.
    pub fn new(post_build: &Node, owner: &Resource, siblings: &[Resource]) -> Self {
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
                    // Strip the quotes around the value if the string is just `${name}`. Flux substitutes before it parses
                    // the YAML, so its parser would remove those quotes.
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
