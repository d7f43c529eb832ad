//! Tells which namespaces get a Secret that an operator copies or hands out.

use std::collections::BTreeSet;
use std::rc::Rc;

use serde_json::Value;

use crate::format::is_dns_label;
use crate::scan::items_at;

/// The namespaces that get a Secret. The default is all of them. A maker is copied for each namespace that uses it, so
/// the copies share the list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Audience {
    #[default]
    All,
    Only(Rc<BTreeSet<String>>),
    /// These, and those that a pattern or a selector may match.
    AtLeast(Rc<BTreeSet<String>>),
}

impl Audience {
    /// No namespace is known to be included, as with a selector.
    pub(super) fn selected() -> Self {
        Self::AtLeast(Rc::default())
    }

    /// Reads names and regular expressions, separated by commas. An empty list means all namespaces.
    pub(super) fn of_list(list: &str) -> Self {
        let entries: Vec<_> = list.split(',').map(str::trim).filter(|entry| !entry.is_empty()).collect();
        if entries.is_empty() || entries.contains(&".*") {
            return Self::All;
        }
        Self::of_names(&entries)
    }

    fn of_names(entries: &[&str]) -> Self {
        let names =
            Rc::new(entries.iter().filter(|it| is_dns_label(it)).map(|name| (*name).to_owned()).collect());
        if entries.iter().all(|it| is_dns_label(it)) { Self::Only(names) } else { Self::AtLeast(names) }
    }

    /// The namespaces that a ClusterExternalSecret lists or selects.
    pub(super) fn of_cluster_external_secret(object: &Value) -> Self {
        let selectors = object.pointer("/spec/namespaceSelector").filter(|it| it.is_object()).into_iter();
        let selected = selectors.chain(items_at(object, "/spec/namespaceSelectors")).map(|selector| {
            let is_empty =
                ["/matchLabels", "/matchExpressions"].iter().all(|field| match selector.pointer(field) {
                    Some(Value::Object(labels)) => labels.is_empty(),
                    Some(Value::Array(expressions)) => expressions.is_empty(),
                    _ => true,
                });
            if is_empty { Self::All } else { Self::selected() }
        });

        let names: Vec<_> = items_at(object, "/spec/namespaces").filter_map(Value::as_str).collect();
        let listed = (!names.is_empty()).then(|| Self::of_names(&names));
        selected.chain(listed).reduce(Self::or).unwrap_or_else(Self::selected)
    }

    /// The namespaces that are in either.
    pub(super) fn or(self, other: Self) -> Self {
        match (self, other) {
            (Self::All, _) | (_, Self::All) => Self::All,
            (Self::Only(one), Self::Only(other)) => Self::Only(Rc::new(&*one | &*other)),
            (Self::Only(one) | Self::AtLeast(one), Self::Only(other) | Self::AtLeast(other)) => {
                Self::AtLeast(Rc::new(&*one | &*other))
            }
        }
    }

    /// The namespaces that are in both.
    pub(super) fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::All, other) | (other, Self::All) => other,
            (Self::Only(one), Self::Only(other)) => Self::Only(Rc::new(&*one & &*other)),
            (Self::Only(one) | Self::AtLeast(one), Self::Only(other) | Self::AtLeast(other)) => {
                Self::AtLeast(Rc::new(&*one & &*other))
            }
        }
    }

    pub(crate) fn includes(&self, namespace: &str) -> bool {
        match self {
            Self::All => true,
            Self::Only(names) | Self::AtLeast(names) => names.contains(namespace),
        }
    }

    pub(crate) fn may_include(&self, namespace: &str) -> bool {
        matches!(self, Self::AtLeast(_)) || self.includes(namespace)
    }
}
