//! Decides from a kind's OpenAPI schema whether its objects can refer to a Secret. A cluster scan lists only such kinds.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::grammar::{Field, Meaning, Shape, normalize};

/// The parts of an OpenAPI v3 schema that say which fields exist. Descriptions, which are most of its size, are not kept.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Schema {
    #[serde(rename = "type")]
    type_: String,
    properties: BTreeMap<String, Self>,
    items: Option<Box<Self>>,
    additional_properties: Option<Value>,
    all_of: Vec<Self>,
    #[serde(rename = "$ref")]
    reference: String,
    #[serde(rename = "enum")]
    choices: Vec<Value>,
    #[serde(rename = "x-kubernetes-preserve-unknown-fields")]
    is_free_form: bool,
    #[serde(rename = "x-kubernetes-group-version-kind")]
    kinds: Vec<GroupVersionKind>,
}

#[derive(Debug, Deserialize)]
struct GroupVersionKind {
    kind: String,
}

/// The schemas of one API group and version, by name.
type Components = BTreeMap<String, Schema>;

impl Schema {
    /// Whether objects of `kind` can refer to a Secret. Returns true if in doubt, for example if the kind has no schema.
    pub(crate) fn can_refer(components: &Components, kind: &str) -> bool {
        let schema = components.values().find(|schema| schema.kinds.iter().any(|it| it.kind == kind));
        let root = Field { parent: "", name: "" };
        schema.is_none_or(|schema| schema.holds_reference(root, components, &mut BTreeSet::new()))
    }

    fn holds_reference(
        &self,
        field: Field<'_>,
        components: &Components,
        seen: &mut BTreeSet<String>,
    ) -> bool {
        if let Some(name) = self.reference.strip_prefix("#/components/schemas/") {
            // Schemas may be recursive, so follow each `$ref` only once per field.
            let is_new = seen.insert(format!("{}>{} {name}", field.parent, field.name));
            return is_new
                && components.get(name).is_none_or(|it| it.holds_reference(field, components, seen));
        }

        let rule = field.rule(|shape| self.allows(shape));
        if self.has_unnamed_fields(field) || rule.is_some_and(|(meaning, _)| meaning != Meaning::Output) {
            return true;
        }

        let mut parts = self.items.as_deref().into_iter().chain(&self.all_of);
        parts.any(|part| part.holds_reference(field, components, seen))
            || self.properties.iter().any(|(name, schema)| {
                let name = normalize(name);
                let field = Field { parent: field.name, name: &name };
                !field.is_skipped() && schema.holds_reference(field, components, seen)
            })
    }

    /// Whether the schema allows arbitrary field names, any of which could be a reference. Maps of scalars, such as labels,
    /// do not count, except for a StorageClass's `parameters`.
    fn has_unnamed_fields(&self, field: Field<'_>) -> bool {
        let is_nested = |values: &Value| {
            matches!(values.get("type").and_then(Value::as_str), Some("object" | "array"))
                || values.get("x-kubernetes-preserve-unknown-fields").is_some()
                || values.is_boolean()
        };
        self.is_free_form
            || self
                .additional_properties
                .as_ref()
                .is_some_and(|it| field.name == "parameters" || is_nested(it))
    }

    fn allows(&self, shape: Shape) -> bool {
        let has = |field| self.properties.contains_key(field);
        let may_say_secret = |field| {
            let choices = self.properties.get(field).map(|schema| &schema.choices);
            choices.is_some_and(|it| it.is_empty() || it.iter().any(|it| it == "Secret" || it == "secret"))
        };
        match shape {
            Shape::Text => self.type_ == "string",
            Shape::Map => false,
            Shape::Named | Shape::NameOnly => has("name"),
            Shape::OfKind => has("name") && may_say_secret("kind"),
            Shape::OfType => has("name") && may_say_secret("type"),
            Shape::Selector => has("name") && has("key"),
        }
    }
}
