//! `spec.delivery` of a Tenant: the keys of the delivered Secret, and the placeholders in the keys that a team adds.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The keys that Covenant writes itself. A Secret has `hostaddr` only if the Instance has one, and the last three only if the
/// Instance has a CA.
pub const STANDARD_KEYS: [&str; 14] = [
    "type",
    "provider",
    "host",
    "port",
    "database",
    "username",
    "password",
    "uri",
    "jdbc-url",
    "sslmode",
    "hostaddr",
    "ca.crt",
    "root.crt",
    "sslrootcert",
];

/// The placeholder for the percent-encoded user name.
pub const ENCODED_USERNAME: &str = "username-encoded";
/// The placeholder for the percent-encoded password.
pub const ENCODED_PASSWORD: &str = "password-encoded";
/// The placeholder for the role that owns the database. Unlike `username`, it does not change in a rotation.
pub const OWNER: &str = "owner";

/// Customises the delivered Secret.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DeliverySpec {
    /// Absolute path of the file `ca.crt` in the application's container, such as `/bindings/db/ca.crt`. If the Instance
    /// has a CA, the path is added to `uri` and `jdbc-url` as sslrootcert. At most 1024 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub ca_path: Option<String>,
    /// Additional keys, at most 32. In a value, `${uri}`, `${password}` and so on are replaced by the standard key of
    /// that name, `${username-encoded}` and `${password-encoded}` by the percent-encoded forms, and `${owner}` by the
    /// role that owns the database. All other text is copied. A value has at most 4096 characters.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32, "additionalProperties" = {"type": "string", "maxLength": 4096}))]
    pub keys: BTreeMap<String, String>,
    /// Labels for the Secret, at most 32. Setting them needs the permissions get and patch on the Secret. The prefixes
    /// of Kubernetes and Covenant are reserved.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32, "additionalProperties" = {"type": "string", "maxLength": 63}))]
    pub labels: BTreeMap<String, String>,
    /// Annotations for the Secret, at most 32, each of at most 4096 characters. Setting them needs the permissions get
    /// and patch on the Secret. The prefixes of Kubernetes and Covenant are reserved.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32, "additionalProperties" = {"type": "string", "maxLength": 4096}))]
    pub annotations: BTreeMap<String, String>,
}

/// A part of a value in `delivery.keys`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Segment<'a> {
    /// Text that is copied.
    Text(&'a str),
    /// The name in `${name}`.
    Placeholder(&'a str),
    /// A `${` without a closing `}`.
    Unclosed,
}

/// Splits a value of `delivery.keys` into text and placeholders.
pub fn segments(mut value: &str) -> Vec<Segment<'_>> {
    let mut segments = Vec::new();
    while let Some((text, rest)) = value.split_once("${") {
        segments.push(Segment::Text(text));
        let Some((name, rest)) = rest.split_once('}') else {
            segments.push(Segment::Unclosed);
            return segments;
        };
        segments.push(Segment::Placeholder(name));
        value = rest;
    }
    segments.push(Segment::Text(value));
    segments
}

/// Every name that a placeholder may have.
pub fn placeholders() -> impl Iterator<Item = &'static str> {
    STANDARD_KEYS.into_iter().chain([ENCODED_USERNAME, ENCODED_PASSWORD, OWNER])
}
