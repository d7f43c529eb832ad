//! Quotes the Ready condition that a PostgreSQL Instance, Database or Tenant has in the cluster, for `check --server`. The
//! CLI cannot compute this condition, because it depends on the controller's actions.

use serde_json::Value;

use super::report::{CheckReason, Finding};
use crate::api::Kind;
use crate::api::conditions::READY;
use crate::cli::json::{conditions, generation};
use crate::cli::words;
use crate::rules::finding::Severity;

/// Returns a note that quotes the Ready condition of `stored`, the cluster's version of `object`.
pub(crate) fn note(kind: Kind, object: &Value, stored: Option<&Value>) -> Finding {
    let unknown = CheckReason::ReadyNotJudged.as_str();
    let new_note = |reason, text: &str, remedy| Finding::new(Severity::Note, reason, text, remedy);

    let Some(stored) = stored else {
        let text = "Ready cannot be known in advance: it depends on what the controller does";
        return new_note(unknown, text, "apply the object, then run covenant status");
    };
    let Some(ready) = conditions(stored).into_iter().find(|condition| condition.type_ == READY) else {
        return new_note(
            unknown,
            "the object exists in the cluster, but the controller has not evaluated it yet",
            "run covenant status to see what the controller reports",
        );
    };

    let text = format!(
        "in the cluster Ready is {} since {}: {}",
        ready.status, ready.last_transition_time, ready.message
    );
    let limit = if !contains_fields(stored.get("spec"), object.get("spec")) {
        "that status describes the spec in the cluster, which differs from this manifest"
    } else if ready.observed_generation < generation(stored) {
        "that status describes an older spec; the controller has not evaluated the current spec yet"
    } else {
        ""
    };

    new_note(words::reason(kind, &ready.reason).map_or(unknown, |(reason, _)| reason), &text, limit)
}

/// Whether every field of `given` has the same value in `stored`. Extra fields in `stored`, such as defaults, are ignored.
fn contains_fields(stored: Option<&Value>, given: Option<&Value>) -> bool {
    match (stored, given) {
        (_, None | Some(Value::Null)) => true,
        (Some(Value::Object(stored)), Some(Value::Object(given))) => {
            given.iter().all(|(field, value)| contains_fields(stored.get(field), Some(value)))
        }
        (stored, given) => stored == given,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn message(object: &Value, stored: Option<&Value>) -> (String, &'static str) {
        let finding = note(Kind::PostgreSQLTenant, object, stored);
        assert_eq!(finding.severity, Severity::Note);
        (finding.message, finding.reason)
    }

    #[test]
    fn stored_ready_is_quoted_and_flagged_if_stale() {
        let given = json!({"spec": {"a": {"b": 1}, "c": null}});
        let mut stored = json!({"metadata": {"generation": 2}, "spec": {"a": {"b": 1, "added": true}},
            "status": {"conditions": [{"type": "Ready", "status": "False", "reason": "Conflict", "observedGeneration": 2,
                "lastTransitionTime": "2026-10-10T08:30:00Z", "message": "taken."}]}});

        let quoted = "in the cluster Ready is False since 2026-10-10T08:30:00Z: taken.";
        assert_eq!(message(&given, Some(&stored)), (quoted.to_owned(), "Conflict"));

        stored["metadata"]["generation"] = json!(3);
        assert!(
            message(&given, Some(&stored))
                .0
                .starts_with(&format!("{quoted}; that status describes an older spec"))
        );

        stored["spec"]["a"]["b"] = json!(2);
        assert!(message(&given, Some(&stored)).0.ends_with("which differs from this manifest"));

        stored["status"]["conditions"][0]["reason"] = json!("OfALaterVersion");
        assert_eq!(message(&given, Some(&stored)).1, "ReadyNotJudged");

        stored["status"] = json!({});
        assert!(message(&given, Some(&stored)).0.contains("has not evaluated"));
        assert!(message(&given, None).0.contains("cannot be known in advance"));
    }
}
