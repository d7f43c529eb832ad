//! Reads the API server's audit log, so that tests can check which requests were made.

use std::collections::BTreeMap;

use covenant::controlplane::ControlPlane;
use serde::Deserialize;

/// The kube-apiserver flags that enable the audit log.
pub const FLAGS: [&str; 4] = [
    concat!("--audit-policy-file=", env!("CARGO_MANIFEST_DIR"), "/audit-policy.yaml"),
    "--audit-log-path=audit.log",
    // Log each event before the client gets its response. The large maximum size prevents log rotation, which would hide the
    // earliest events.
    "--audit-log-mode=blocking",
    "--audit-log-maxsize=1000",
];

/// The prefix of every event in the audit log.
pub const START: &str = r#"{"kind":"Event","apiVersion":"audit.k8s.io/v1""#;

/// One finished request, as kube-apiserver logs it (`audit.k8s.io/v1`, `Event`).
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct AuditEvent {
    /// `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`, or an HTTP method.
    pub verb: String,
    /// The request's path and query string.
    #[serde(rename = "requestURI")]
    pub request_uri: String,
    /// The user who sent the request.
    #[serde(default)]
    pub user: AuditUser,
    /// The request's `User-Agent` header.
    #[serde(default)]
    pub user_agent: String,
    /// The target object; `None` for non-resource paths.
    pub object_ref: Option<AuditObject>,
    /// The status of the response.
    pub response_status: Option<AuditStatus>,
    /// When the API server received the request, in RFC 3339 format.
    pub request_received_timestamp: String,
    /// When the API server responded, in RFC 3339 format.
    pub stage_timestamp: String,
    /// The audit annotations that admission and authorization added.
    #[serde(default)]
    pub annotations: BTreeMap<String, String>,
    /// The response body. It is logged only for writes to Covenant's kinds.
    pub response_object: Option<serde_json::Value>,
}

/// The requesting user; empty if authentication failed.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct AuditUser {
    /// The user name, for example `system:serviceaccount:covenant-system:covenant-webhook`.
    pub username: String,
    /// The groups that the user belongs to.
    pub groups: Vec<String>,
}

/// The object or collection that a request targets.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct AuditObject {
    /// The plural resource name, such as `secrets`.
    pub resource: String,
    /// The namespace; empty for cluster-scoped resources.
    pub namespace: String,
    /// The object's name. Empty for a list, and for a create with `generateName`.
    pub name: String,
    /// The API group; empty for the core group.
    pub api_group: String,
    /// The API version, such as `v1`.
    pub api_version: String,
    /// The subresource, such as `status` or `token`. Empty for the object itself.
    pub subresource: String,
}

/// The status of the response to an audited request.
#[derive(Clone, Debug, Deserialize)]
pub struct AuditStatus {
    /// The HTTP status code.
    pub code: u16,
}

impl AuditEvent {
    /// Whether the request was a dry run.
    pub fn is_dry_run(&self) -> bool {
        self.request_uri.contains("dryRun=All")
    }

    /// Whether the request succeeded and may have changed a stored object.
    pub fn is_write(&self) -> bool {
        self.is_write_attempt()
            && self.response_status.as_ref().is_some_and(|status| (200..300).contains(&status.code))
    }

    /// Whether the request asked to change a stored object. False for requests that store nothing: a dry run, a
    /// TokenRequest, a TokenReview or a SubjectAccessReview.
    pub fn is_write_attempt(&self) -> bool {
        let verb =
            matches!(self.verb.as_str(), "create" | "update" | "patch" | "delete" | "deletecollection");
        let stored = self.object_ref.as_ref().is_some_and(|object| {
            !matches!(object.api_group.as_str(), "authentication.k8s.io" | "authorization.k8s.io")
                && object.subresource != "token"
        });
        verb && stored && !self.is_dry_run()
    }
}

/// Returns every request that the API server has completed during this test, in order of completion.
pub fn audit(cluster: &ControlPlane) -> Vec<AuditEvent> {
    let bytes = std::fs::read(cluster.folder().join("audit.log")).expect("the audit log");
    // Decode lossily, because the last line may be half-written and end in the middle of a character.
    events(&String::from_utf8_lossy(&bytes)).expect("audit events")
}

/// Parses an audit log, ignoring an incomplete last line.
pub fn events(log: &str) -> Result<Vec<AuditEvent>, String> {
    let complete = log.rsplit_once('\n').map_or("", |(complete, _)| complete);
    let parse = |(index, line): (usize, &str)| {
        // Parse only the last event in the line. A killed API server can leave a partial event, and after a restart the next
        // event is appended to the same line.
        let (_, event) = line.split_at(line.rfind(START).unwrap_or(0));
        serde_json::from_str(event).map_err(|error| format!("line {}: {error}", index + 1))
    };
    complete.lines().enumerate().map(parse).collect()
}
