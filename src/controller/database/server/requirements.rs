//! The requirements that a server must meet to host databases.

use super::ServerInfo;
use crate::api::conditions::InstanceReason;
use crate::format::sql::identifier;

/// `OLDEST` and `NEWEST` are the range of PostgreSQL major versions that Covenant is tested with.
const OLDEST: i32 = 14;
pub(crate) const NEWEST: i32 = 18;

/// A reason and a message for each problem that makes the server unusable.
pub fn server_faults(server: &ServerInfo) -> Vec<(InstanceReason, String)> {
    let mut errors = Vec::new();
    if server.version_number < OLDEST * 10_000 {
        let text = format!("PostgreSQL {} is too old: {OLDEST} to {NEWEST} are supported", server.version);
        errors.push((InstanceReason::VersionNotSupported, text));
    }
    if server.is_standby {
        let text = "the server is a standby: spec.endpoint must name the primary".to_owned();
        errors.push((InstanceReason::ServerReadOnly, text));
    } else if server.is_read_only {
        let text = "the server is read-only (default_transaction_read_only is on)".to_owned();
        errors.push((InstanceReason::ServerReadOnly, text));
    }
    let attributes = [
        (server.may_create_databases, "CREATEDB"),
        (server.may_create_roles, "CREATEROLE"),
        (server.inherits, "INHERIT"),
    ];
    let missing: Vec<&str> = attributes
        .iter()
        .filter(|(has, _)| !has && !server.is_superuser)
        .map(|(_, attribute)| *attribute)
        .collect();
    if !missing.is_empty() {
        let (user, missing) = (identifier(&server.user), missing.join(" "));
        let text =
            format!("the role {user} lacks permissions. A superuser runs: ALTER ROLE {user} {missing}");
        errors.push((InstanceReason::RightsMissing, text));
    }
    errors
}
