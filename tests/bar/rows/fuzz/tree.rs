//! A JSON tree for the fuzzer that keeps field order and can represent invalid JSON. Scalars and field names are stored as
//! raw text, so an object can have duplicate fields and a number can be malformed.

use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

/// A JSON value, which may be malformed.
#[derive(Clone)]
pub(super) enum Node {
    /// The raw JSON text of a string, number, boolean or null.
    Scalar(String),
    List(Vec<Node>),
    /// A JSON object. The field names are raw JSON text, including their quotes.
    Fields(Vec<(String, Node)>),
}

impl Node {
    /// The number of values in the tree, including its root.
    pub(super) fn count(&self) -> usize {
        1 + match self {
            Self::Scalar(_) => 0,
            Self::List(items) => items.iter().map(Self::count).sum(),
            Self::Fields(fields) => fields.iter().map(|(_, value)| value.count()).sum(),
        }
    }

    /// Returns the value at pre-order index `place`, where 0 is the root. Counts `place` down while it walks the tree.
    pub(super) fn at(&self, place: &mut usize) -> Option<&Self> {
        if *place == 0 {
            return Some(self);
        }
        *place -= 1;
        match self {
            Self::Scalar(_) => None,
            Self::List(items) => items.iter().find_map(|item| item.at(place)),
            Self::Fields(fields) => fields.iter().find_map(|(_, value)| value.at(place)),
        }
    }

    /// The mutable version of [`Node::at`].
    pub(super) fn at_mut(&mut self, place: &mut usize) -> Option<&mut Self> {
        if *place == 0 {
            return Some(self);
        }
        *place -= 1;
        match self {
            Self::Scalar(_) => None,
            Self::List(items) => items.iter_mut().find_map(|item| item.at_mut(place)),
            Self::Fields(fields) => fields.iter_mut().find_map(|(_, value)| value.at_mut(place)),
        }
    }

    /// Serializes the tree to JSON text. Also returns `request.uid`, unless it is missing, duplicated or not a plain string.
    pub(super) fn write(&self) -> (String, Option<Uid>) {
        let (mut text, mut uid) = (String::new(), None);
        self.append(&mut text, &[], &mut uid);
        let stands_once = self.only("\"request\"").is_some_and(|request| request.only("\"uid\"").is_some());
        (text, uid.filter(|_| stands_once))
    }

    fn append(&self, text: &mut String, path: &[&str], uid: &mut Option<Uid>) {
        match self {
            Self::Scalar(scalar) => {
                text.push_str(scalar);
                if path == ["\"request\"", "\"uid\""] {
                    *uid = Uid::of(scalar, text.len());
                }
            }
            Self::List(items) => {
                text.push('[');
                for (place, item) in items.iter().enumerate() {
                    text.push_str(if place > 0 { "," } else { "" });
                    item.append(text, &[path, &["[]"]].concat(), uid);
                }
                text.push(']');
            }
            Self::Fields(fields) => {
                text.push('{');
                for (place, (name, value)) in fields.iter().enumerate() {
                    text.push_str(if place > 0 { "," } else { "" });
                    text.push_str(name);
                    text.push(':');
                    value.append(text, &[path, &[name.as_str()]].concat(), uid);
                }
                text.push('}');
            }
        }
    }

    /// Returns the value of the field `name`, if the object has exactly one such field.
    fn only(&self, name: &str) -> Option<&Self> {
        let Self::Fields(fields) = self else { return None };
        let mut found = fields.iter().filter(|(other, _)| other == name);
        let (_, value) = found.next()?;
        found.next().is_none().then_some(value)
    }
}

/// A review's uid, and the byte offset at which it ends in the serialized review.
#[derive(Clone)]
pub(super) struct Uid {
    pub(super) value: String,
    pub(super) end: usize,
}

impl Uid {
    /// Returns `None` unless `scalar` looks like a real uid: a printable ASCII string without escapes.
    fn of(scalar: &str, end: usize) -> Option<Self> {
        let value = scalar.strip_prefix('"')?.strip_suffix('"')?;
        let is_plain = (1..=253).contains(&value.len())
            && value.bytes().all(|byte| byte.is_ascii_graphic() && !b"\\\"".contains(&byte));
        is_plain.then(|| Self { value: value.to_owned(), end })
    }
}

impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Reader)
    }
}

struct Reader;

impl<'de> Visitor<'de> for Reader {
    type Value = Node;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<Node, E> {
        Ok(Node::Scalar("null".to_owned()))
    }

    fn visit_bool<E>(self, value: bool) -> Result<Node, E> {
        Ok(Node::Scalar(value.to_string()))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Node, E> {
        Ok(Node::Scalar(value.to_string()))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Node, E> {
        Ok(Node::Scalar(value.to_string()))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Node, E> {
        Ok(Node::Scalar(value.to_string()))
    }

    fn visit_str<E>(self, value: &str) -> Result<Node, E> {
        Ok(Node::Scalar(quoted(value)))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Node, A::Error> {
        let mut list = Vec::new();
        while let Some(item) = items.next_element()? {
            list.push(item);
        }
        Ok(Node::List(list))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Node, A::Error> {
        let mut list = Vec::new();
        while let Some((name, value)) = fields.next_entry::<String, Node>()? {
            list.push((quoted(&name), value));
        }
        Ok(Node::Fields(list))
    }
}

/// Encodes a JSON string.
pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
