//! Who uses a Secret, what makes it, and what is wrong between the two. No contract is needed.

mod content;
mod contracts;
mod declaration;
mod definition;
mod estate;
mod evaluate;
mod finding;
mod injection;
pub mod makers;
mod missing;
mod paths;
pub(crate) mod references;
pub(crate) mod roots;
mod row;
mod similar;
mod stale;
mod supply;
mod template;
mod users;
mod values;

use std::fmt;

use serde_json::Value;

use self::content::Content;
pub use self::contracts::Contract;
pub use self::declaration::Declaration;
pub use self::estate::{Estate, Settings};
pub use self::finding::{Finding, ScanReason};
pub use self::row::{Evaluation, Presence, Row, Tally};
pub(crate) use self::similar::without_hash;
pub use self::users::{Use, User, Way};
use crate::api::raw;
use crate::go::quote::{quote_bounded, visible};

/// Namespace and name of a Secret.
#[derive(Clone, Debug, serde::Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct SecretName {
    /// Its namespace.
    pub namespace: String,
    /// Its name.
    pub name: String,
}

impl SecretName {
    /// The namespace of a Secret that an operator reads from its own namespace, which the reference does not name.
    pub const ANY_NAMESPACE: &'static str = "*";

    /// Whether its namespace is not known.
    pub fn is_anywhere(&self) -> bool {
        self.namespace == Self::ANY_NAMESPACE
    }

    /// The Secret `name` in `namespace`.
    pub fn new(namespace: &str, name: &str) -> Self {
        Self { namespace: namespace.to_owned(), name: name.to_owned() }
    }
}

/// `Secret "web"`.
impl fmt::Display for SecretName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Secret {}", quote_bounded(&self.name))
    }
}

/// An object of the input or of the cluster.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct ObjectRef {
    /// Its namespace.
    pub namespace: String,
    /// Its kind.
    pub kind: String,
    /// Its name, or else its `generateName`.
    pub name: String,
    /// Its `apiVersion`.
    pub api_version: String,
    /// The caller's number for it, by which the caller finds file and line.
    pub id: usize,
}

impl ObjectRef {
    /// The reference to `object`, which is in `namespace` unless it names another.
    pub fn new(object: &Value, namespace: &str, id: usize) -> Self {
        let metadata = raw::object(Some(object), "metadata");
        let own = |parent, field| word(parent, field).unwrap_or_default().to_owned();
        Self {
            namespace: word(metadata, "namespace").unwrap_or(namespace).to_owned(),
            kind: own(Some(object), "kind"),
            name: word(metadata, "name").map_or_else(|| own(metadata, "generateName"), str::to_owned),
            api_version: own(Some(object), "apiVersion"),
            id,
        }
    }

    /// Its API group; empty for the core group.
    pub fn group(&self) -> &str {
        self.api_version.split_once('/').map_or("", |(group, _)| group)
    }

    /// What two definitions of one object have in common.
    fn identity(&self) -> Identity {
        [self.group(), &self.kind, &self.namespace, &self.name].map(str::to_owned)
    }
}

/// Group, kind, namespace and name.
type Identity = [String; 4];

/// `Deployment "web"`.
impl fmt::Display for ObjectRef {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", visible(&self.kind), quote_bounded(&self.name))
    }
}

/// A text field that is not empty.
fn word<'a>(parent: Option<&'a Value>, name: &str) -> Option<&'a str> {
    raw::text(parent, name).filter(|text| !text.is_empty())
}

/// A text that is not empty, at a JSON pointer.
fn word_at<'a>(value: &'a Value, pointer: &str) -> Option<&'a str> {
    value.pointer(pointer)?.as_str().filter(|text| !text.is_empty())
}

/// The items of the list at a JSON pointer.
fn items_at<'a>(value: &'a Value, pointer: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    value.pointer(pointer).and_then(Value::as_array).into_iter().flatten()
}

/// The keys of the map at a JSON pointer.
fn keys_at<'a>(value: &'a Value, pointer: &str) -> impl Iterator<Item = &'a String> + use<'a> {
    value.pointer(pointer).and_then(Value::as_object).into_iter().flat_map(serde_json::Map::keys)
}
