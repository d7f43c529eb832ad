//! Reads which Tenants a Database's annotations admit.

use serde_json::Value;

use super::ObjectName;
use crate::api::{names, raw};
use crate::format::{is_dns_label, is_dns_subdomain};

/// The Tenants that a Database's annotations admit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Reservation {
    #[default]
    Anyone,
    /// The Tenant in `reserved-for`.
    Only(ObjectName),
    /// Nobody, because `reserved-for` is misspelt, or cannot name a Tenant.
    Malformed,
    /// Nobody, because the data was taken over by `former-uid`, and nobody has said who may have it.
    TakenOver,
}

impl Reservation {
    pub(crate) fn of_object(database: &Value) -> Self {
        let annotation = |name| raw::text(database.pointer("/metadata/annotations"), name);
        if let Some(value) = annotation(names::RESERVED_FOR_ANNOTATION) {
            return match value.split_once('/') {
                Some((namespace, name)) if is_dns_label(namespace) && is_dns_subdomain(name) => {
                    Self::Only(ObjectName::new(namespace, name))
                }
                _ => Self::Malformed,
            };
        }
        let keys = database.pointer("/metadata/annotations").and_then(Value::as_object);
        if keys.is_some_and(|keys| keys.keys().any(|key| is_misspelt(key))) {
            return Self::Malformed;
        }

        // A re-opening counts for one take-over. After a later one, the data may be another team's.
        let former_uid = annotation(names::FORMER_UID_ANNOTATION);
        if former_uid.is_some() && former_uid != annotation(names::REOPENED_ANNOTATION) {
            return Self::TakenOver;
        }
        Self::Anyone
    }
}

/// Whether `key` was probably meant as `reserved-for`. A key with an unrelated prefix may belong to another tool.
fn is_misspelt(key: &str) -> bool {
    match key.split_once('/') {
        None | Some((names::DATABASE_GROUP | names::SECRETS_GROUP, _)) => {
            let word = key.rsplit('/').next().unwrap_or(key);
            strsim::osa_distance(&word.to_lowercase(), "reserved-for") <= 2
        }
        Some(_) => strsim::osa_distance(key, names::RESERVED_FOR_ANNOTATION) <= 2,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::api::names::{
        FORMER_UID_ANNOTATION as FORMER, REOPENED_ANNOTATION as REOPENED, RESERVED_FOR_ANNOTATION as RESERVED,
    };
    use crate::objects::Database;

    #[test]
    fn only_the_named_tenant_is_admitted_and_a_take_over_admits_nobody_by_itself() {
        for (annotations, expected) in [
            (json!({}), [true, true, true]),
            (json!({RESERVED: "shop/orders"}), [true, false, false]),
            (json!({RESERVED: ""}), [false; 3]),
            (json!({RESERVED: "orders"}), [false; 3]),
            (json!({RESERVED: "shop/orders "}), [false; 3]),
            (json!({"reserved-for": "shop/orders"}), [false; 3]),
            (json!({"database.ayatori.ddupan.top/reservedFor": "shop/orders"}), [false; 3]),
            (json!({"databases.ayatori.ddupan.top/reserved-for": "shop/orders"}), [false; 3]),
            (json!({"example.com/reserved-for": "billing"}), [true, true, true]),
            (json!({FORMER: "a"}), [false; 3]),
            (json!({FORMER: "a", RESERVED: "shop/orders"}), [true, false, false]),
            (json!({FORMER: "a", REOPENED: "a"}), [true, true, true]),
            (json!({FORMER: "b", REOPENED: "a"}), [false; 3]),
            (json!({FORMER: "a", REOPENED: "a", RESERVED: "shop/orders"}), [true, false, false]),
        ] {
            let object = json!({"metadata": {"annotations": annotations}, "status": {"phase": "Available"}});
            let database = Database::of_object(&object);

            let admitted = [("shop", "orders"), ("shop", "other"), ("other", "orders")]
                .map(|(namespace, name)| database.availability().admits(&ObjectName::new(namespace, name)));

            assert_eq!(admitted, expected, "{annotations}");
        }
    }
}
