//! Parses an object of a review, within a limit on memory.
//!
//! The limit on a request's size is not enough, because parsed JSON can take over a hundred times the size of its text.

use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use crate::api::names;

/// The memory that one parsed object may take, in MiB. A review has at most two objects.
pub(super) const OBJECT_MIB: usize = 24;

/// The memory that any value takes besides its text. It includes the unused room in the list or map that holds the value.
const VALUE_BYTES: usize = 128;

/// The further memory that a map takes. Its first allocation has room for eleven entries.
const MAP_BYTES: usize = 512;

/// The memory that a byte of text takes. The rules copy texts, and split them into much larger parts.
const TEXT_BYTES: usize = 8;

/// The `object` or the `oldObject` of a review. It lacks `metadata.managedFields`, which is half of a typical object and which
/// no rule reads.
#[derive(Debug, Default, PartialEq)]
pub(crate) enum Object {
    /// The review has no such object.
    #[default]
    Absent,
    /// The object is within the limit.
    Whole(Value),
    /// The object exceeds the limit. The value has its name and what says whether a Pod asks for injection, but may lack any
    /// other field.
    TooLarge(Value),
}

impl Object {
    /// The object, if it was read completely.
    pub(super) const fn whole(&self) -> Option<&Value> {
        if let Self::Whole(object) = self { Some(object) } else { None }
    }

    /// As much of the object as was read.
    pub(super) const fn partial(&self) -> Option<&Value> {
        if let Self::Whole(object) | Self::TooLarge(object) = self { Some(object) } else { None }
    }

    pub(super) const fn is_too_large(&self) -> bool {
        matches!(self, Self::TooLarge(_))
    }
}

impl<'de> Deserialize<'de> for Object {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut budget = Budget::default();
        match (Reader { part: Part::Object, budget: &mut budget }).deserialize(deserializer)? {
            Value::Null => Ok(Self::Absent),
            value if !value.is_object() => Err(D::Error::custom("expected an object or null")),
            value if budget.is_exceeded() => Ok(Self::TooLarge(value)),
            value => Ok(Self::Whole(value)),
        }
    }
}

/// The estimated memory of what has been read of an object.
#[derive(Default)]
struct Budget {
    spent: usize,
}

impl Budget {
    const fn is_exceeded(&self) -> bool {
        self.spent > OBJECT_MIB << 20
    }
}

/// Where in the object a value is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Object,
    Metadata,
    Labels,
    Other,
}

impl Part {
    fn below(self, name: &str) -> Self {
        match (self, name) {
            (Self::Object, "metadata") => Self::Metadata,
            (Self::Metadata, "labels") => Self::Labels,
            _ => Self::Other,
        }
    }

    /// Whether the field `name` is read even beyond the limit.
    fn is_essential(self, name: &str) -> bool {
        matches!(
            (self, name),
            (Self::Object, "metadata")
                | (Self::Metadata, "name" | "generateName" | "labels" | "ownerReferences")
                | (Self::Labels, names::INJECT_LABEL | names::RESTORED_LABEL)
        )
    }
}

/// Builds a value. Beyond the limit it keeps only the essential fields, and the first item of their lists.
struct Reader<'a> {
    part: Part,
    budget: &'a mut Budget,
}

impl<'de> DeserializeSeed<'de> for Reader<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        self.budget.spent += VALUE_BYTES;
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Reader<'_> {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<Value, E> {
        self.budget.spent += TEXT_BYTES * value.len();
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut source: A) -> Result<Value, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = source.next_element_seed(Reader { part: Part::Other, budget: self.budget })? {
            items.push(item);
            if self.budget.is_exceeded() {
                IgnoredAny.visit_seq(source)?;
                break;
            }
        }
        Ok(Value::Array(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut source: A) -> Result<Value, A::Error> {
        let Self { part, budget } = self;
        budget.spent += MAP_BYTES;

        let mut fields = Map::new();
        while let Some(name) = source.next_key::<String>()? {
            let is_unused = part == Part::Metadata && name == "managedFields";
            if is_unused || (budget.is_exceeded() && !part.is_essential(&name)) {
                source.next_value::<IgnoredAny>()?;
                continue;
            }
            budget.spent += TEXT_BYTES * name.len();
            let value = source.next_value_seed(Reader { part: part.below(&name), budget })?;
            fields.insert(name, value);
        }
        Ok(Value::Object(fields))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read(text: &str) -> Object {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn only_metadata_managed_fields_are_skipped() {
        let spec = json!({"managedFields": [1, -1, 0.5, true, null, "é\n", {}, []]});
        let object = json!({"metadata": {"name": "a", "managedFields": [{"f:a": 1}]}, "spec": spec});
        assert_eq!(
            read(&object.to_string()),
            Object::Whole(json!({"metadata": {"name": "a"}, "spec": spec}))
        );
    }

    #[test]
    fn every_kind_of_value_counts() {
        for (item, count) in [("0", 200_000), ("[]", 200_000), ("\"\"", 200_000), (r#"{"":0}"#, 33_000)] {
            let list = |count| read(&format!(r#"{{"spec":[{}]}}"#, vec![item; count].join(",")));
            assert!(!list(count / 10).is_too_large(), "{item}");
            assert!(list(count).is_too_large(), "{item}");
        }
    }

    #[test]
    fn texts_and_names_count() {
        let long = "a".repeat(3 << 20);
        assert!(read(&json!({"spec": long}).to_string()).is_too_large());
        assert!(read(&json!({long: 0}).to_string()).is_too_large());
    }

    #[test]
    fn beyond_the_limit_only_the_essential_fields_are_read() {
        let labels = json!({"app": "web", names::INJECT_LABEL: "true", names::RESTORED_LABEL: "r"});
        let metadata = json!({"name": "a", "uid": "u", "labels": labels, "ownerReferences": [{"a": 1}, {}]});
        let filler = vec!["0"; 200_000].join(",");

        let mut object = read(&format!(r#"{{"a":[{filler}],"metadata":{metadata},"spec":{{}}}}"#));

        let Object::TooLarge(Value::Object(fields)) = &mut object else { panic!("within the limit") };
        fields.remove("a");
        let labels = json!({names::INJECT_LABEL: "true", names::RESTORED_LABEL: "r"});
        assert_eq!(
            json!(fields),
            json!({"metadata": {"name": "a", "labels": labels, "ownerReferences": [{}]}})
        );
    }
}
