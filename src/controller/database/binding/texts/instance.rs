//! Messages for Instances.

use super::NAMES;
use crate::api::names;
use crate::rules::text;

pub(crate) const SERVER_UNOBSERVED: &str = "The server has not been contacted.";

pub(crate) const SERVER_READY: &str =
    "The server is reachable and identified. The admin role has enough rights.";

pub(crate) fn instance_in_use(databases: &[String], tenants: &[String]) -> String {
    let mut parts = Vec::new();
    for (kind, names) in [("PostgreSQLDatabase", databases), ("unbound PostgreSQLTenant", tenants)] {
        if !names.is_empty() {
            let listed = text::listed(names.iter().map(String::as_str), NAMES);
            parts.push(format!("{} ({listed})", text::counted(names.len(), kind)));
        }
    }
    format!(
        "The Instance cannot be deleted while it is used by {}. Delete these first, including any that are Released. \
         Only reclaimPolicy Retain keeps their data on the server.",
        parts.join(" and ")
    )
}

/// The message for an Instance whose server reports the system identifier `found` instead of `known`. Both must already be
/// sanitized.
pub(crate) fn another_server(name: &str, known: &str, found: &str) -> String {
    format!(
        "The server at the endpoint has the system identifier \"{found}\", not \"{known}\" as recorded: it is another \
         server, or its data went through pg_upgrade or was restored. Covenant does not trust or change anything on it. \
         Check which server it is. If it is the right one, confirm it: kubectl annotate --overwrite pgi {name} {}={found}",
        names::CONFIRMED_SERVER_ANNOTATION
    )
}
