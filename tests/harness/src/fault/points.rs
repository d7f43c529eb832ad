//! Names the controller's requests, so that a test can inject a fault at a specific step of binding a Tenant to a Database.

use std::fmt;

use serde_json::Value;

/// A request that the proxy received.
#[derive(Clone, Debug)]
pub struct Request {
    /// The HTTP method.
    pub method: String,
    /// The request's path and query string.
    pub target: String,
    /// The JSON body, or null if there is none.
    pub body: Value,
}

impl Request {
    /// Returns the path's segments after the API version and namespace, for example `["postgresqltenants", "orders",
    /// "status"]`.
    pub fn resource(&self) -> Vec<&str> {
        let path = self.target.split('?').next().unwrap_or_default();
        let parts: Vec<&str> = path.trim_start_matches('/').split('/').collect();
        // Skip the prefix `api/v1` or `apis/GROUP/VERSION`, and then `namespaces/NAME` if present.
        let rest = if parts.first() == Some(&"api") { 2 } else { 3 };
        let rest = parts.get(rest..).unwrap_or_default();
        match rest {
            ["namespaces", _, below @ ..] if !below.is_empty() => below.to_vec(),
            other => other.to_vec(),
        }
    }

    /// Whether this is a watch request.
    pub fn is_watch(&self) -> bool {
        self.target.contains("watch=true") || self.target.contains("watch=1")
    }

    /// Whether this is the list with which a watch begins. Only that comes from `kube`, which begins each query with `&`.
    pub fn is_list_of_watch(&self) -> bool {
        self.target.contains("?&") && !self.is_watch()
    }

    fn finalizers(&self) -> usize {
        let list = self.body.pointer("/metadata/finalizers").and_then(Value::as_array);
        list.into_iter()
            .flatten()
            .filter(|one| one.as_str().is_some_and(|one| one.starts_with("database.ayatori")))
            .count()
    }
}

impl fmt::Display for Request {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {} {}", point(self), self.method, self.target)
    }
}

/// Names the controller step that sent `write`. Covers the steps that bind a Database to a Tenant, and the steps that follow
/// a Tenant's deletion. Returns `other` for unrelated requests.
///
/// CamelCase names match the step names in the controller's metrics, except that `BindDatabase` also covers
/// `CreateDatabase`. The steps `claim-database` and `claim-role` each create a Lease to reserve a name.
pub fn point(write: &Request) -> &'static str {
    let phase = write.body.pointer("/status/phase").and_then(Value::as_str);
    let bound = write.body.pointer("/spec/tenantRef").is_some_and(|reference| !reference.is_null());
    match (write.method.as_str(), write.resource().as_slice()) {
        ("PUT", ["postgresqltenants", _]) if write.finalizers() > 0 => "AddTenantFinalizer",
        ("PUT", ["postgresqltenants", _]) => "RemoveTenantFinalizer",
        ("PUT", ["postgresqltenants", _, "status"]) => match phase {
            Some("Binding") => "BeginBinding",
            Some("Bound") => "CompleteBinding",
            _ => "tenant-status",
        },
        ("POST", ["postgresqldatabases"]) | ("PUT", ["postgresqldatabases", _])
            if write.target.contains("dryRun") =>
        {
            "BindDatabase-dry"
        }
        ("POST", ["postgresqldatabases"]) => "BindDatabase",
        ("PUT", ["postgresqldatabases", _]) if write.finalizers() == 0 => "database-finalizer-off",
        ("PUT", ["postgresqldatabases", _]) if bound => "BindDatabase",
        ("PUT", ["postgresqldatabases", _]) => "database-finalizer",
        ("PUT", ["postgresqldatabases", _, "status"]) => match phase {
            Some("Bound") => "RecordBinding",
            Some("Releasing") => "RecordRelease",
            Some("Released") => "released",
            _ => "database-status",
        },
        ("DELETE", ["externalsecrets", _]) => "RemoveDelivery",
        ("DELETE", ["postgresqldatabases", _]) => "DeleteDatabase",
        ("POST", ["leases"]) => {
            match write
                .body
                .pointer("/metadata/labels/database.ayatori.ddupan.top~1claim")
                .and_then(Value::as_str)
            {
                Some("database") => "claim-database",
                Some("role") => "claim-role",
                _ => "other",
            }
        }
        _ => "other",
    }
}
