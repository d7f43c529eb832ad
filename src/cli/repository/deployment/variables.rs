//! Substitutes the variables of a Flux Kustomization's `spec.postBuild` into the objects of a build.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::envsubst::{self, Variable};
use super::lookup::sibling;
use super::written::Written;
use crate::api::{Kind, Message};
use crate::cli::input::yaml::{self, Node};
use crate::cli::repository::kustomize::{Build, MAX_OBJECT_WEIGHT, OBJECT_TOO_LARGE, Stop, check_size};
use crate::cli::repository::resource::Resource;
use crate::rules::plausibility::is_sops_ciphertext;
use crate::scan::SecretName;
use crate::scan::handling::{Sources, Substitution, has_exposed_placeholder};

const SUBSTITUTE: &str = "kustomize.toolkit.fluxcd.io/substitute";
const TOO_MUCH_TEXT: Message = Message::new(
    "the variables add more than 16 MiB of text to the objects",
    "shorten the variables, or split the Flux Kustomization",
);

/// The variables that a Flux Kustomization substitutes, from its `spec.postBuild`.
pub(crate) struct Variables {
    /// The value is `None` for a variable that is set, but unknown.
    values: BTreeMap<String, Option<String>>,
    sources: Rc<Sources>,
}

impl Variables {
    /// Collects the variables from `substituteFrom` and `substitute`. A later source overrides an earlier one. Returns `None`
    /// if Flux substitutes nothing.
    ///
    /// The values of Secrets are never read. One could become part of an object's name, and would then be printed in the report.
    pub(crate) fn new(
        post_build: &Node,
        owner: &Resource,
        siblings: &[Resource],
        written: &Written,
    ) -> Option<Self> {
        let mut variables = Self { values: BTreeMap::new(), sources: Rc::default() };
        let mut sources = Sources::default();
        for reference in post_build.items_at(&["substituteFrom"]) {
            let source = sibling(reference, owner, siblings);
            if source.is_none_or(|source| written.may_add_keys(source)) {
                // This source may override any variable of the sources before it.
                variables.values.values_mut().for_each(|value| *value = None);
                sources.unread.insert(reference.text_at(&["name"]).to_owned());
            }

            let Some(source) = source else { continue };
            if source.kind() == "ConfigMap" && source.node.get("sops").is_none() {
                variables.set(source.node.entries_at(&["data"]));
                continue;
            }
            let entries = ["data", "stringData"].iter().flat_map(|map| source.node.entries_at(&[map]));
            if source.kind() == "Secret" {
                let secret = SecretName::new(source.namespace(), source.name());
                sources
                    .secret_keys
                    .extend(entries.clone().map(|(name, _)| (name.to_string(), secret.clone())));
            }
            variables.values.extend(entries.map(|(name, _)| (name.to_string(), None)));
        }
        variables.set(post_build.entries_at(&["substitute"]));
        variables.sources = Rc::new(sources);

        let has_none = variables.is_complete() && variables.values.is_empty();
        if has_none && post_build.text_at(&["substituteStrategy"]) != "Always" {
            return None;
        }
        Some(variables)
    }

    fn set(&mut self, entries: &[yaml::Entry]) {
        for (name, value) in entries {
            // Flux removes the line breaks, and gets an encrypted value only after its decryption.
            let text = value.scalar().map(|text| text.replace('\n', ""));
            self.values.insert(name.to_string(), text.filter(|text| !is_sops_ciphertext(text)));
        }
    }

    /// Whether the names of all variables are known. If not, `${name:=default}` does not fall back to its default.
    fn is_complete(&self) -> bool {
        self.sources.unread.is_empty()
    }

    fn get(&self, name: &str) -> Variable<'_> {
        match self.values.get(name) {
            Some(Some(value)) => Variable::Set(value),
            None if self.is_complete() => Variable::Unset,
            _ => Variable::Unknown,
        }
    }

    pub(crate) fn key(&self) -> String {
        format!("{:?} {}", self.values, self.is_complete())
    }

    pub(crate) fn substitute(&self, build: &mut Build, cause: &Node) -> Result<(), Stop> {
        let is_enabled = |object: &&mut Resource| {
            ["labels", "annotations"]
                .iter()
                .all(|map| object.node.text_at(&["metadata", map, SUBSTITUTE]) != "disabled")
        };

        let complete =
            Rc::new(Substitution { undefined: BTreeMap::new(), sources: Rc::clone(&self.sources) });
        for object in &mut build.resources {
            object.substitution = Some(Rc::clone(&complete));
        }

        let mut growth = 0;
        for object in build.resources.iter_mut().filter(is_enabled) {
            object.handling.loses_placeholders = has_placeholders_of_tenant(object);
            let undefined = RefCell::new(BTreeSet::new());
            let unknown = RefCell::new(BTreeSet::new());
            let lookup = |name: &str| {
                if matches!(self.get(name), Variable::Unknown) {
                    unknown.borrow_mut().insert(name.to_owned());
                }
                if !self.values.contains_key(name) {
                    undefined.borrow_mut().insert(name.to_owned());
                }
                self.get(name)
            };

            let mut substitute = |text: &str| {
                if growth > MAX_OBJECT_WEIGHT || !text.contains("${") {
                    return None;
                }
                let result = envsubst::substitute(text, &lookup);
                growth += result.len().saturating_sub(text.len());
                Some(result)
            };
            // A short value with aliases can be large once it is parsed.
            let added = Cell::new(0);
            let convert = |old: &Node, text: &str| {
                let new = if added.get() > MAX_OBJECT_WEIGHT { old.clone() } else { parsed_again(old, text) };
                added.set(added.get() + new.weight().saturating_sub(old.weight()));
                new
            };
            let changed = object.node.with_strings(&mut substitute, &convert);
            if growth > MAX_OBJECT_WEIGHT {
                return Err(Stop::at(cause, TOO_MUCH_TEXT));
            }
            if added.get() > MAX_OBJECT_WEIGHT {
                return Err(Stop::at(cause, OBJECT_TOO_LARGE));
            }

            object.unknown_variables = unknown.into_inner();
            let undefined = undefined.into_inner();
            if !undefined.is_empty() {
                let substitution =
                    Substitution::new(&object.node.to_value(), &undefined, Rc::clone(&self.sources));
                object.substitution = Some(Rc::new(substitution));
            }
            if let Some(node) = changed {
                check_size(&node, cause)?;
                object.node = node;
            }
        }
        Ok(())
    }
}

fn has_placeholders_of_tenant(object: &Resource) -> bool {
    let mut templates = object.node.entries_at(&["spec", "delivery", "keys"]).iter();
    Kind::of(object.api_version(), object.kind()) == Some(Kind::PostgreSQLTenant)
        && templates.any(|(_, template)| template.text().is_some_and(has_exposed_placeholder))
}

/// Returns the value that the string `node` has after it became `text`.
///
/// Flux substitutes in the object's YAML, and then parses it. So a value that is just `${name}` loses the quotes of the
/// variable, and may become a boolean, a list or a map. A number stays a string, which no rule tells apart.
fn parsed_again(node: &Node, text: &str) -> Node {
    let written = node.text().unwrap_or_default();
    let is_whole = written.starts_with("${") && written.ends_with('}') && !written.contains('\n');
    let has_type = text.starts_with(['"', '\'', '[', '{']) || matches!(text, "true" | "false");
    if is_whole
        && has_type
        && !text.contains("${")
        && let Some((_, Ok(tree))) = yaml::trees(text, None).next()
    {
        return node.with_value(tree.node.to_value());
    }
    node.with_text(text)
}
