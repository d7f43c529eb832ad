//! Reads the API server's audit log: who asked for what, when, and what came of it.

use std::collections::BTreeMap;

use covenant::controlplane::ControlPlane;
use serde::Deserialize;

/// The flags with which kube-apiserver writes the log.
pub const FLAGS: [&str; 4] = [
    concat!("--audit-policy-file=", env!("CARGO_MANIFEST_DIR"), "/tests/support/audit-policy.yaml"),
    "--audit-log-path=audit.log",
    // Log each event before the client gets its response. Log rotation would hide the earliest events.
    "--audit-log-mode=blocking",
    "--audit-log-maxsize=1000",
];

/// How every event begins.
pub const START: &str = r#"{"kind":"Event","apiVersion":"audit.k8s.io/v1""#;

/// One finished request, as kube-apiserver logs it (`audit.k8s.io/v1`, `Event`).
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct AuditEvent {
    /// `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`, or an HTTP method.
    pub verb: String,
    /// Path and query.
    #[serde(rename = "requestURI")]
    pub request_uri: String,
    /// Who asked.
    #[serde(default)]
    pub user: AuditUser,
    /// The client's name for itself.
    #[serde(default)]
    pub user_agent: String,
    /// The target object; `None` for non-resource paths.
    pub object_ref: Option<AuditObject>,
    /// How it was answered.
    pub response_status: Option<AuditStatus>,
    /// When it came, RFC 3339.
    pub request_received_timestamp: String,
    /// When it was answered, RFC 3339.
    pub stage_timestamp: String,
    /// What admission and authorization noted.
    #[serde(default)]
    pub annotations: BTreeMap<String, String>,
    /// The answer's body, for writes to Covenant's own kinds.
    pub response_object: Option<serde_json::Value>,
}

/// The requesting user; empty if authentication failed.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct AuditUser {
    /// The user, for example `system:serviceaccount:covenant-system:covenant-webhook`.
    pub username: String,
    /// The groups.
    pub groups: Vec<String>,
}

/// What a request was about.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct AuditObject {
    /// The plural resource.
    pub resource: String,
    /// The namespace; empty for cluster-scoped resources.
    pub namespace: String,
    /// The name; empty for lists and for creations under a generated name.
    pub name: String,
    /// The API group; empty for the core group.
    pub api_group: String,
    /// The version.
    pub api_version: String,
    /// `status`, `token` and so on; empty for the object itself.
    pub subresource: String,
}

/// How a request was answered.
#[derive(Clone, Debug, Deserialize)]
pub struct AuditStatus {
    /// The HTTP status code.
    pub code: u16,
}

impl AuditEvent {
    /// Whether the request was sent with dry run.
    pub fn is_dry_run(&self) -> bool {
        self.request_uri.contains("dryRun=All")
    }

    /// Whether the request was answered with success and may have changed something in the store. Reviews and token
    /// requests are created without being stored, so they do not count.
    pub fn is_write(&self) -> bool {
        let verb =
            matches!(self.verb.as_str(), "create" | "update" | "patch" | "delete" | "deletecollection");
        let stored = self.object_ref.as_ref().is_some_and(|object| {
            !matches!(object.api_group.as_str(), "authentication.k8s.io" | "authorization.k8s.io")
                && object.subresource != "token"
        });
        let success = self.response_status.as_ref().is_some_and(|status| (200..300).contains(&status.code));
        verb && stored && success && !self.is_dry_run()
    }
}

/// Every request that the API server has answered so far, in the order they were finished.
pub fn audit(plane: &ControlPlane) -> Vec<AuditEvent> {
    let bytes = std::fs::read(plane.folder().join("audit.log")).expect("the audit log");
    // The last line may be half-written, even in the middle of a character.
    events(&String::from_utf8_lossy(&bytes)).expect("audit events")
}

/// The complete events in a log.
pub fn events(log: &str) -> Result<Vec<AuditEvent>, String> {
    let complete = log.rsplit_once('\n').map_or("", |(complete, _)| complete);
    let parse = |(index, line): (usize, &str)| {
        // An API server that is killed can leave half an event, and its successor goes on in the same line.
        let (_, event) = line.split_at(line.rfind(START).unwrap_or(0));
        serde_json::from_str(event).map_err(|error| format!("line {}: {error}", index + 1))
    };
    complete.lines().enumerate().map(parse).collect()
}
