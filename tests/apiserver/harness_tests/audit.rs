//! Tests of the audit log parser that other tests use.

use harness::audit::{AuditEvent, START, events};

fn event(verb: &str, uri: &str, group: &str, subresource: &str, code: u16) -> AuditEvent {
    let value = serde_json::json!({
        "kind": "Event", "apiVersion": "audit.k8s.io/v1", "level": "Metadata", "auditID": "1",
        "stage": "ResponseComplete", "requestURI": uri, "verb": verb,
        "user": {"username": "u", "groups": ["g"]}, "sourceIPs": ["127.0.0.1"],
        "objectRef": {"resource": "secrets", "apiGroup": group, "subresource": subresource},
        "responseStatus": {"metadata": {}, "code": code},
        "requestReceivedTimestamp": "2026-01-01T00:00:00.000000Z",
        "stageTimestamp": "2026-01-01T00:00:00.000000Z",
    });
    serde_json::from_value(value).unwrap()
}

#[test]
fn truncated_event_is_skipped_and_malformed_line_is_reported() {
    let whole = format!(
        "{START},\"auditID\":\"1\",\"stage\":\"\",\"verb\":\"get\",\"requestURI\":\"/\",\
         \"requestReceivedTimestamp\":\"\",\"stageTimestamp\":\"\"}}\n"
    );
    let half = format!("{START},\"audit");
    assert_eq!(events(&format!("{whole}{half}{whole}{half}")).unwrap().len(), 2);
    assert!(events(&format!("{whole}{half}\n")).unwrap_err().starts_with("line 2: "));
}

#[test]
fn only_a_stored_change_is_a_write() {
    assert!(event("create", "/x", "", "", 201).is_write());
    assert!(event("patch", "/x?fieldManager=a", "", "status", 200).is_write());
    assert!(!event("patch", "/x?dryRun=All", "", "", 200).is_write());
    assert!(!event("update", "/x", "", "", 409).is_write());
    assert!(!event("get", "/x", "", "", 200).is_write());
    assert!(!event("create", "/x", "authorization.k8s.io", "", 201).is_write());
    assert!(!event("create", "/x", "", "token", 201).is_write());
}
