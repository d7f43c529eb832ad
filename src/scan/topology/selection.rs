//! The clusters that an ApplicationSet selects without naming them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::scan::{items_at, word_at};

/// What an ApplicationSet says about clusters that it does not name. The default is all clusters.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Selection {
    /// The parameters that were taken from the names of folders, such as `prod` for the path `apps/{{name}}`.
    pub(crate) folders: Vec<String>,
    /// What is required of each label.
    labels: BTreeMap<String, BTreeSet<Requirement>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Requirement {
    In(BTreeSet<String>),
    NotIn(BTreeSet<String>),
    Exists,
    DoesNotExist,
    /// Something that cannot be evaluated, as it is written.
    Unknown(String),
}

impl Requirement {
    fn new(operator: &str, values: BTreeSet<String>) -> Self {
        let is_known = values.iter().all(|value| !value.contains(['{', '$']));
        match operator {
            "In" if is_known && !values.is_empty() => Self::In(values),
            "NotIn" if is_known => Self::NotIn(values),
            "Exists" => Self::Exists,
            "DoesNotExist" => Self::DoesNotExist,
            _ => Self::Unknown(format!("{operator} {values:?}")),
        }
    }

    /// Whether a cluster may be selected if its label has `value`.
    fn may_accept(&self, value: Option<&str>) -> bool {
        match self {
            Self::In(values) => value.is_some_and(|value| values.contains(value)),
            Self::NotIn(values) => value.is_none_or(|value| !values.contains(value)),
            Self::Exists => value.is_some(),
            Self::DoesNotExist => value.is_none(),
            Self::Unknown(_) => true,
        }
    }
}

impl Selection {
    /// Reads a generator that was not run. Only `clusters` says which clusters it selects.
    pub(crate) fn of_generator(kind: &str, generator: &Value) -> Self {
        let mut selection = Self::default();
        let mut require = |label: &str, it| selection.labels.entry(label.to_owned()).or_default().insert(it);
        if kind != "clusters" {
            require("", Requirement::Unknown(format!("{kind} {generator}")));
            return selection;
        }

        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let labels = generator.pointer("/selector/matchLabels").and_then(Value::as_object);
        for (label, value) in labels.into_iter().flatten() {
            require(label, Requirement::new("In", [text(value)].into()));
        }
        for expression in items_at(generator, "/selector/matchExpressions") {
            let [label, operator] =
                ["/key", "/operator"].map(|it| word_at(expression, it).unwrap_or_default());
            require(label, Requirement::new(operator, items_at(expression, "/values").map(text).collect()));
        }
        selection
    }

    /// Adds the requirements of `stronger`. They replace those for the same label.
    pub(crate) fn override_with(&mut self, stronger: &Self) {
        self.labels.extend(stronger.labels.clone());
    }

    pub(super) fn without_folders(&self) -> Self {
        Self { folders: Vec::new(), labels: self.labels.clone() }
    }

    /// Whether one cluster can have the labels that both ask for.
    pub(super) fn may_overlap(&self, other: &Self) -> bool {
        self == other
            || self.labels.keys().all(|label| {
                let mut values = self.telling_values(other, label);
                values.any(|value| self.may_accept(label, value) && other.may_accept(label, value))
            })
    }

    /// Whether this asks for no more labels than `other` does.
    pub(super) fn includes(&self, other: &Self) -> bool {
        self.labels.keys().all(|label| {
            let mut unknown = self.requirements(label).filter(|it| matches!(it, Requirement::Unknown(_)));
            let mut selected = self.telling_values(other, label).filter(|it| other.may_accept(label, *it));
            unknown.all(|own| other.requirements(label).any(|it| it == own))
                && selected.all(|value| self.may_accept(label, value))
        })
    }

    fn requirements<'a>(&'a self, label: &str) -> impl Iterator<Item = &'a Requirement> + use<'a> {
        self.labels.get(label).into_iter().flatten()
    }

    fn may_accept(&self, label: &str, value: Option<&str>) -> bool {
        self.requirements(label).all(|requirement| requirement.may_accept(value))
    }

    /// The values of `label` that either selection lists, one that stands for all others, and none.
    fn telling_values<'a>(
        &'a self,
        other: &'a Self,
        label: &str,
    ) -> impl Iterator<Item = Option<&'a str>> + use<'a> {
        let listed = self.requirements(label).chain(other.requirements(label)).filter_map(|it| match it {
            Requirement::In(values) | Requirement::NotIn(values) => Some(values),
            _ => None,
        });
        listed.flatten().map(|value| Some(value.as_str())).chain([Some("any other"), None])
    }
}
