//! Builds the response: a complete v1 `AdmissionReview`, whose status the API server passes to the user
//! unchanged.

use std::collections::HashSet;

use serde::Serialize;

use super::admit::Decision;
use super::review::Review;
use crate::rules::finding::{Finding, Findings};

/// The maximum number of errors listed in a response's `status.details.causes`. The rest are only counted.
const CAUSES: usize = 100;

/// The combined size limit of a response's `status.message` and causes, in bytes of JSON.
const TEXT: usize = 16 * 1024;

/// The maximum number of warnings in a response.
const WARNINGS: usize = 10;

/// The maximum length of a warning, in characters. It stays below the 256 at which the API server truncates.
const WARNING: usize = 250;

/// The initial size of the response buffer, in bytes. Most denials fit.
const CAPACITY: usize = 4096;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Envelope<'a> {
    api_version: &'static str,
    kind: &'static str,
    response: Response<'a>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Response<'a> {
    uid: &'a str,
    allowed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<Status<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    audit_annotations: Option<AuditAnnotations<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    patch_type: Option<&'static str>,
    /// The JSON patch, base64-encoded.
    #[serde(skip_serializing_if = "Option::is_none")]
    patch: Option<&'a str>,
}

/// Annotations for the API server's audit event. They hold no user data.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct AuditAnnotations<'a> {
    version: &'static str,
    #[serde(skip_serializing_if = "str::is_empty")]
    rule_ids: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    ratcheted: Option<String>,
}

#[derive(Serialize)]
#[expect(clippy::struct_field_names, reason = "the field names of metav1.Status")]
struct Status<'a> {
    status: &'static str,
    code: u16,
    reason: &'static str,
    message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    details: Option<Details<'a>>,
}

#[derive(Serialize)]
struct Details<'a> {
    group: &'a str,
    kind: &'a str,
    name: &'a str,
    causes: Vec<Cause>,
}

impl Details<'_> {
    /// Joins all causes into one line, in the format that apimachinery uses for an invalid object.
    fn message(&self) -> String {
        let (open, close) = if self.causes.len() == 1 { ("", "") } else { ("[", "]") };
        let mut message = String::with_capacity(CAPACITY / 2);
        message.extend([self.kind, ".", self.group, " \"", self.name, "\" is invalid: ", open]);
        for (index, cause) in self.causes.iter().enumerate() {
            message.extend([if index == 0 { "" } else { ", " }, &cause.field, ": ", &cause.message]);
        }
        message + close
    }
}

#[derive(Serialize)]
struct Cause {
    reason: &'static str,
    message: String,
    field: String,
}

/// Serialises the `AdmissionReview` response for `decision` as JSON.
pub fn answer(review: &Review, decision: &Decision) -> Vec<u8> {
    let status = if let Some(refusal) = &decision.refusal {
        let message = refusal.message.clone();
        Some(Status { status: "Failure", code: 403, reason: "Forbidden", message, details: None })
    } else if decision.findings.has_errors() {
        // Use the same format as for invalid built-in objects. The message repeats all causes, because `kubectl` shows only
        // the message when it applies several objects.
        let group = &review.kind.group;
        let kind = &review.kind.kind;
        let name = review.shown_name();
        let details = Details { group, kind, name, causes: causes(&decision.findings) };
        let message = details.message();
        Some(Status { status: "Failure", code: 422, reason: "Invalid", message, details: Some(details) })
    } else {
        None
    };

    let patch = decision.patch.as_deref();
    let is_decided = decision.kind.is_some() || decision.refusal.is_some();
    let response = Response {
        patch_type: patch.map(|_| "JSONPatch"),
        patch,
        uid: &review.uid,
        allowed: decision.is_allowed(),
        status,
        warnings: warnings(&decision.findings),
        audit_annotations: is_decided.then(|| AuditAnnotations {
            version: env!("CARGO_PKG_VERSION"),
            rule_ids: &decision.rule_ids,
            ratcheted: (decision.ratcheted > 0).then(|| decision.ratcheted.to_string()),
        }),
    };

    let envelope = Envelope { api_version: "admission.k8s.io/v1", kind: "AdmissionReview", response };
    let mut json = Vec::with_capacity(CAPACITY + patch.map_or(0, str::len));
    // Ignoring the result is safe: these plain structs always serialise, and writing to a `Vec` cannot fail.
    let _ = serde_json::to_writer(&mut json, &envelope);
    json
}

/// Converts the errors to status causes, up to the limits on count and size. If any are left out, a final cause says how
/// many.
fn causes(findings: &Findings) -> Vec<Cause> {
    let mut causes = Vec::new();
    let mut length = 0;
    for finding in findings.errors() {
        if causes.len() >= CAUSES {
            break;
        }

        let field = finding.field.to_string();
        let message = finding.body();
        let line = json_len(&field) + ": ".len() + json_len(&message);
        if length + line <= TEXT / 2 {
            length += line;
            causes.push(Cause { reason: finding.fault.cause(), message, field });
        }
    }

    let left_out = findings.error_count() - causes.len();
    if left_out > 0 {
        let noun = if left_out == 1 { "violation" } else { "violations" };
        let message = format!("{left_out} more {noun} not shown");
        causes.push(Cause { reason: "FieldValueInvalid", message, field: "(policy)".to_owned() });
    }
    causes
}

/// Formats the warnings without duplicates. If there are more than [`WARNINGS`], the last line counts the rest.
fn warnings(findings: &Findings) -> Vec<String> {
    let mut seen = HashSet::new();
    let mut lines: Vec<String> =
        findings.warnings().map(warning).filter(|line| seen.insert(line.clone())).collect();
    if lines.len() > WARNINGS {
        let left_out = lines.len() - (WARNINGS - 1);
        lines.truncate(WARNINGS - 1);
        lines.push(format!("{left_out} more warnings not shown"));
    }
    lines
}

/// An upper bound on the length of `text` after JSON escaping, in bytes.
fn json_len(text: &str) -> usize {
    let quoted = text.bytes().filter(|byte| matches!(byte, b'"' | b'\\')).count();
    let controls = text.bytes().filter(|byte| *byte < b' ').count();
    text.len() + quoted + controls * "u0000".len()
}

/// Formats a finding as a warning. Replaces control characters and limits the length, because the API server would otherwise
/// drop or truncate it.
fn warning(finding: &Finding) -> String {
    let line: String =
        finding.line().chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
    if line.chars().count() <= WARNING {
        return line;
    }
    format!("{}…", line.chars().take(WARNING - 1).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{Message, texts};
    use crate::rules::field::FieldPath;
    use crate::rules::finding::Shown;
    use crate::rules::id::RuleId;

    fn duplicate(field: &'static str, value: &str, text: impl Into<Message>) -> Finding {
        let mut finding =
            Finding::duplicate(RuleId::TenantDuplicate, FieldPath::dotted(field), Shown::text(value));
        finding.detail = text.into();
        finding
    }

    #[test]
    fn a_warning_is_one_line_within_the_limit() {
        let of = |text: &str| warning(&duplicate("spec.a", "b", text));
        assert_eq!(of("two\nlines"), "spec.a: Duplicate value: \"b\": two lines");
        let cut = of(&"é".repeat(300));
        assert!(cut.ends_with("é…"), "{cut}");
        assert_eq!(cut.chars().count(), WARNING, "{cut}");
    }

    #[test]
    fn omitted_errors_are_counted() {
        let finding = |number: usize| duplicate("spec.a", &number.to_string(), "");
        for (errors, shown, last) in [
            (100, 100, None),
            (101, 100, Some("1 more violation not shown")),
            (9_000, 100, Some("8900 more violations not shown")),
        ] {
            let causes = causes(&(0..errors).map(finding).collect());
            assert_eq!(causes.get(shown).map(|cause| cause.message.as_str()), last);
        }
    }

    #[test]
    fn response_size_is_bounded() {
        let review: Review = serde_json::from_str(r#"{"uid": "u"}"#).unwrap();
        for letter in ["a", "\u{1}", "\"", "é"] {
            let finding = |number: usize| duplicate("spec.a", "b", letter.repeat(10 * number));
            let findings = (1..=200).map(finding).collect();
            let answer = answer(&review, &Decision { findings, ..Decision::default() });
            let most = TEXT + CAUSES * 64;
            assert!((TEXT / 2..most).contains(&answer.len()), "{letter:?}: {}", answer.len());
        }
    }

    /// Even with a 253-character object name, a warning about a conflict must still end with its full explanation.
    #[test]
    fn the_warnings_about_other_objects_are_not_cut() {
        for (field, text) in [
            ("spec.provision.database", texts::DATABASE_IS_TAKEN),
            ("spec.provision.loginRole", texts::ROLE_IS_TAKEN),
            ("spec.provision.database", texts::DATABASE_IS_STILL_HELD),
            ("spec.provision.loginRole", texts::ROLE_IS_STILL_HELD),
            ("spec.provision.loginRole", texts::KEPT_FROM_FORMER_TENANT),
            ("spec.credentialRef.path", texts::CREDENTIAL_IS_TAKEN),
            ("spec.secretName", texts::SECRET_IS_TAKEN),
            ("spec.provision.instanceRef.name", texts::DELIVERY_IS_TAKEN),
            ("spec.endpoint.database", texts::OWN_DATABASE_IS_TAKEN),
            ("spec.databaseRef.name", texts::CANNOT_BE_BOUND),
        ] {
            let line = warning(&duplicate(field, &"n".repeat(253), text.clone()));
            assert!(line.starts_with(field), "{line}");
            assert!(line.contains("nnn"), "{line}");
            assert!(line.ends_with(&text.to_string()), "{line}");
        }
    }
}
