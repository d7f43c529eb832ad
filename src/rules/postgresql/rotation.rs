//! Validates `spec.rotation` of a PostgreSQLTenant.

use serde_json::Value;

use super::invalid;
use crate::api::postgresql_tenant::rotation::{DEFAULT_MIN_OVERLAP, SHORTEST_PERIOD, duration_in};
use crate::api::raw;
use crate::rules::duration::{self, Zero};
use crate::rules::field::FieldPath;
use crate::rules::finding::Findings;
use crate::rules::id::RuleId;

const RULE: RuleId = RuleId::TenantRotation;
const EVERY: &str = "spec.rotation.every";
const MIN_OVERLAP: &str = "spec.rotation.minOverlap";
const MAX_OVERLAP: &str = "spec.rotation.maxOverlap";

pub(super) fn validate(tenant: &Value, findings: &mut Findings) {
    let Some(spec) = raw::object(tenant.get("spec"), "rotation") else { return };
    let text = |name| raw::text(Some(spec), name);
    for (name, field, zero) in [
        ("every", EVERY, Zero::Refused),
        ("minOverlap", MIN_OVERLAP, Zero::Allowed),
        ("maxOverlap", MAX_OVERLAP, Zero::Allowed),
    ] {
        duration::validate(text(name).unwrap_or_default(), zero, RULE, || FieldPath::dotted(field), findings);
    }

    if duration_in(spec, "every").is_some_and(|every| every.is_positive() && every < SHORTEST_PERIOD) {
        let detail = "must be greater than or equal to 1h";
        findings.push(invalid(RULE, EVERY, text("every").unwrap_or_default(), detail));
    }

    let (min, detail) = match text("minOverlap") {
        Some(_) => (duration_in(spec, "minOverlap"), "must be greater than or equal to minOverlap"),
        None => {
            (Some(DEFAULT_MIN_OVERLAP), "must be greater than or equal to minOverlap, which is 1h by default")
        }
    };
    if duration_in(spec, "maxOverlap").zip(min).is_some_and(|(max, min)| !max.is_negative() && max < min) {
        findings.push(invalid(RULE, MAX_OVERLAP, text("maxOverlap").unwrap_or_default(), detail));
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::rules::finding::Finding;

    #[test]
    fn each_mistake_is_named_once() {
        for (rotation, expected) in [
            (json!({}), None),
            (json!({"every": "1h", "minOverlap": "0s", "maxOverlap": "0"}), None),
            (json!({"every": "90d"}), Some("must be a Go duration (e.g. '2160h')")),
            (json!({"every": "3650d"}), Some("(e.g. '87600h')")),
            (json!({"every": "3651d"}), Some("(e.g. '720h')")),
            (json!({"every": "0d"}), Some("(e.g. '720h')")),
            (json!({"every": "0 3 * * *"}), Some("must be a Go duration")),
            (json!({"every": "0s"}), Some("greater than 0")),
            (json!({"every": "59m"}), Some("equal to 1h")),
            (json!({"minOverlap": "-1s"}), Some("equal to 0")),
            (json!({"maxOverlap": "-1s"}), Some("equal to 0")),
            (json!({"maxOverlap": "30m"}), Some("1h by default")),
            (json!({"minOverlap": "2h", "maxOverlap": "1h"}), Some("equal to minOverlap")),
            (json!({"minOverlap": "soon", "maxOverlap": "1m"}), Some("spec.rotation.minOverlap")),
        ] {
            let mut findings = Findings::new();
            validate(&json!({"spec": {"rotation": rotation}}), &mut findings);

            let lines: Vec<String> = findings.errors().map(Finding::line).collect();
            assert_eq!(lines.len(), usize::from(expected.is_some()), "{lines:?}");
            assert!(lines.iter().zip(expected).all(|(line, part)| line.contains(part)), "{lines:?}");
        }
    }
}
