//! Substitutes the variables of a Flux Kustomization's `spec.postBuild` into the objects of a build.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use super::envsubst::{self, Variable};
use super::lookup::{describe, sibling};
use super::written::Written;
use crate::api::{Kind, Message};
use crate::cli::input::yaml::{self, Node};
use crate::cli::repository::kustomize::{Build, MAX_OBJECT_WEIGHT, Stop};
use crate::cli::repository::problem::{Problem, ProblemKind, reclassify};
use crate::cli::repository::resource::Resource;
use crate::format::env_name;
use crate::go::quote::visible;
use crate::rules::plausibility::is_sops_ciphertext;
use crate::scan::handling::{Sources, Substitution, has_exposed_placeholder};
use crate::scan::step;
use crate::scan::unknown::is_unknown;

const SUBSTITUTE: &str = "kustomize.toolkit.fluxcd.io/substitute";
const TOO_MUCH_TEXT: Message = Message::new(
    "the variables add more than 16 MiB of text to the objects, or nest one over 200 levels",
    "shorten the variables, or split the Flux Kustomization",
);
const INVALID_NAME: Message = Message::new(
    "Flux substitutes nothing, because the key on this line is no valid name for a variable",
    "use only letters, digits and underscores, with no digit first",
);
const NO_STRING: Message = Message::new("the value of a Flux variable must be a string", "quote it");
const MALFORMED: Message =
    Message::new("Flux cannot parse a ${…} in this value", "if it is not meant for Flux, escape its $ as $$");
const NO_YAML: Message = Message::new(
    "this is no valid YAML once Flux has substituted its variables",
    "Flux drops the quotes around a variable, so put those into the variable's value",
);
/// The maximum number of undefined variables that are reported for one object.
const MAX_UNDEFINED: usize = 256;
/// The maximum [weight](Node::weight) of a value in [`Scalars`], and the maximum length of its text.
const MAX_KEPT: usize = 512;

/// Substituted values by their text. Most repeat in each root of an environment.
pub(super) type Scalars = HashMap<String, Node>;

/// The variables that a Flux Kustomization substitutes, from its `spec.postBuild`.
pub(crate) struct Variables {
    /// The value is `None` for a variable that is set, but unknown.
    values: BTreeMap<String, Option<String>>,
    sources: Rc<Sources>,
    /// The entries of the sources that Flux refuses.
    failures: BTreeSet<Problem>,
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
        let mut variables =
            Self { values: BTreeMap::new(), sources: Rc::default(), failures: BTreeSet::new() };
        let mut sources = Sources { owner: visible(&describe(owner)), ..Sources::default() };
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
            entries.for_each(|(name, value)| variables.insert(name, None, value));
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
            if value.text().is_none() && !value.is_null() {
                self.failures.insert(Problem::at(ProblemKind::Invalid, value, NO_STRING));
            }
            // Flux removes the line breaks, and gets an encrypted value only after its decryption.
            let text = value.scalar().map(|text| text.replace('\n', ""));
            self.insert(name, text.filter(|text| !is_sops_ciphertext(text)), value);
        }
    }

    fn insert(&mut self, name: &str, text: Option<String>, entry: &Node) {
        if !env_name::is_portable(name) && !is_unknown(name) {
            self.failures.insert(Problem::at(ProblemKind::Invalid, entry, INVALID_NAME));
        }
        self.values.insert(name.to_owned(), text);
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
        format!("{:?} {} {}", self.values, self.is_complete(), self.failures.len())
    }

    /// Substitutes in each object that does not opt out. Returns what makes Flux fail.
    pub(super) fn substitute(
        &self,
        build: &mut Build,
        cause: &Node,
        scalars: &mut Scalars,
    ) -> BTreeSet<Problem> {
        let is_enabled = |object: &&mut Resource| {
            ["labels", "annotations"]
                .iter()
                .all(|map| object.node.text_at(&["metadata", map, SUBSTITUTE]) != "disabled")
        };

        let mut walk =
            Walk { failures: self.failures.clone(), scalars: std::mem::take(scalars), ..Walk::default() };
        for object in build.resources.iter_mut().filter(is_enabled) {
            object.handling.loses_placeholders = has_placeholders_of_tenant(object);
            let changed = walk.node(self, &object.node, false);
            object.node = changed.unwrap_or_else(|| object.node.clone());
            if walk.growth > MAX_OBJECT_WEIGHT || object.node.depth() > yaml::MAX_DEPTH {
                build.stop(Stop::at(cause, TOO_MUCH_TEXT));
                break;
            }

            let mut undefined = BTreeMap::<_, Vec<_>>::new();
            for (name, field) in walk.undefined.drain(..) {
                undefined.entry(name).or_default().push(field);
            }
            object.substitution =
                Some(Rc::new(Substitution { undefined, sources: Rc::clone(&self.sources) }));
            object.unknown_variables = std::mem::take(&mut walk.unknown);
        }

        *scalars = walk.scalars;

        // If the unread sources are missing or empty, Flux substitutes nothing.
        if self.values.is_empty() && !self.is_complete() {
            reclassify(&mut walk.failures, ProblemKind::Invalid, ProblemKind::MayFail);
        }
        walk.failures
    }
}

/// What the substitution finds on its way through the objects.
#[derive(Default)]
struct Walk {
    /// The variables without a default that no known source defines, each with a JSON pointer to its field.
    undefined: Vec<(String, String)>,
    unknown: BTreeSet<String>,
    failures: BTreeSet<Problem>,
    /// By how much the objects have grown, as by [`Node::weight`].
    growth: usize,
    scalars: Scalars,
}

impl Walk {
    /// Returns `None` if nothing changes in `node`.
    fn node(&mut self, variables: &Variables, node: &Node, is_item: bool) -> Option<Node> {
        if let Some(text) = node.text() {
            return self.string(variables, node, text, is_item);
        }

        let mut index = 0;
        let mut new_keys = BTreeMap::new();
        let changed = node.with_children(|child| {
            let known = self.undefined.len();
            let key = node.entries().get(index).map(|(key, _)| key);
            new_keys.extend(key.and_then(|key| Some((key, self.text(variables, child, key)?))));
            let changed = self.node(variables, child, key.is_none());
            for (_, field) in self.undefined.iter_mut().skip(known) {
                field.insert_str(0, &key.map_or_else(|| format!("/{index}"), |key| step(key)));
            }
            index += 1;
            changed
        });
        if new_keys.is_empty() {
            return changed;
        }

        let entries = changed.as_ref().unwrap_or(node).entries().iter().cloned();
        Some(
            node.with_entries(
                entries.map(|(old, value)| (new_keys.remove(&old).map_or(old, Into::into), value)),
            ),
        )
    }

    /// Flux writes the object as YAML, substitutes in that text, and parses it again. So a value can lose the quotes of its
    /// variable, get another type, or break the YAML.
    fn string(&mut self, variables: &Variables, node: &Node, text: &str, is_item: bool) -> Option<Node> {
        if !text.contains('$') {
            return None;
        }
        // Such a text is written as a block or in double quotes, where few values change the syntax.
        if text.contains(|letter: char| letter.is_control() || letter.len_utf16() > 1) {
            return self.text(variables, node, text).map(|text| node.with_text(&text));
        }

        let scalar = self.text(variables, node, &as_yaml(text))?;
        let document = format!("{} {scalar}\n", if is_item { "-" } else { "key:" });
        let Some(value) = self.parse(document) else {
            // The value of an unknown variable may mend the syntax.
            if !scalar.contains("${") {
                self.failures.insert(Problem::at(ProblemKind::Invalid, node, NO_YAML));
            }
            return None;
        };

        // A short value with aliases can be large once it is parsed.
        self.growth += value.weight().saturating_sub(node.weight() + scalar.len());
        (self.growth <= MAX_OBJECT_WEIGHT).then(|| node.with_value(value.to_value()))
    }

    /// The only value in `document`.
    fn parse(&mut self, document: String) -> Option<Node> {
        if let Some(known) = self.scalars.get(&document) {
            return Some(known.clone());
        }
        let value = yaml::trees(&document, None).next()?.1.ok()?.node.children().next()?.clone();
        if document.len().max(value.weight()) <= MAX_KEPT {
            self.scalars.insert(document, value.clone());
        }
        Some(value)
    }

    /// Substitutes in `text`, which is the key or the value of `node`. Returns `None` if it stays as it is.
    fn text(&mut self, variables: &Variables, node: &Node, text: &str) -> Option<String> {
        if self.growth > MAX_OBJECT_WEIGHT || !text.contains('$') {
            return None;
        }

        let mut undefined = BTreeSet::new();
        let result = envsubst::substitute(text, &mut |name, has_default| {
            if !has_default && !variables.values.contains_key(name) {
                undefined.insert(name.to_owned());
            }
            if matches!(variables.get(name), Variable::Unknown) {
                self.unknown.insert(name.to_owned());
            }
            variables.get(name)
        });
        let room = MAX_UNDEFINED.saturating_sub(self.undefined.len());
        self.undefined.extend(undefined.into_iter().take(room).map(|name| (name, String::new())));

        let Ok(result) = result else {
            self.failures.insert(Problem::at(ProblemKind::Invalid, node, MALFORMED));
            return None;
        };
        self.growth += result.len().saturating_sub(text.len());
        (result != text).then_some(result)
    }
}

/// Writes one line of text as Go's YAML library does, which quotes only where the syntax demands it.
fn as_yaml(text: &str) -> String {
    let needs_quotes = text.starts_with(|first| " #,[]{}&*!|>'\"%@`".contains(first))
        || ["- ", "? ", "---", "..."].iter().any(|start| text.starts_with(start))
        || text.contains(": ")
        || text.contains(" #")
        || text.ends_with([' ', ':']);
    if needs_quotes { format!("'{}'", text.replace('\'', "''")) } else { text.to_owned() }
}

fn has_placeholders_of_tenant(object: &Resource) -> bool {
    let mut templates = object.node.entries_at(&["spec", "delivery", "keys"]).iter();
    Kind::of(object.api_version(), object.kind()) == Some(Kind::PostgreSQLTenant)
        && templates.any(|(_, template)| template.text().is_some_and(has_exposed_placeholder))
}
