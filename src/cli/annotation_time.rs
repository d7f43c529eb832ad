//! Reads an annotation without keeping its text. `kubectl apply` copies a Secret's values into an annotation.

use std::fmt;

use jiff::Timestamp;
use serde::de::{Deserialize, Deserializer, Visitor};

use crate::format::rfc3339;

/// The value of an annotation if it is an RFC 3339 time.
#[derive(Clone)]
pub(super) struct AnnotationTime(pub(super) Option<Timestamp>);

impl<'de> Deserialize<'de> for AnnotationTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_str(TimeVisitor)
    }
}

struct TimeVisitor;

impl Visitor<'_> for TimeVisitor {
    type Value = AnnotationTime;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string")
    }

    fn visit_str<E>(self, text: &str) -> Result<Self::Value, E> {
        Ok(AnnotationTime(rfc3339::parse(text)))
    }
}
