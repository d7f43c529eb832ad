//! What an imported database must be. Nothing is ever changed on the server for it.

use super::Found;
use crate::api::postgresql_database::ServerIdentity;

/// Everything that keeps a database from being imported, for a person; nothing if it can be.
pub fn import_faults(database: &str, role: &str, administrator: &str, found: &Found) -> Vec<String> {
    let mut faults = Vec::new();
    match &found.database {
        None => faults.push(format!("the database {database:?} does not exist")),
        Some(found) => {
            if found.is_half_dropped {
                faults.push(format!(
                    "a DROP DATABASE of {database:?} broke off, and nobody can use it any more"
                ));
            } else if !found.allows_connections {
                faults.push(format!("the database {database:?} takes no connections"));
            }
            if found.is_template {
                faults.push(format!("the database {database:?} is a template"));
            }
            if found.owner != role {
                faults.push(format!(
                    "the database {database:?} belongs to {:?} and not to {role:?}",
                    found.owner
                ));
            }
        }
    }
    match &found.role {
        None => faults.push(format!("the role {role:?} does not exist")),
        Some(found) => {
            if !found.can_login {
                faults.push(format!("the role {role:?} may not log in"));
            }
            if found.is_expired {
                faults.push(format!("the password of the role {role:?} has expired (VALID UNTIL)"));
            }
            if found.is_privileged {
                faults.push(format!("the role {role:?} has SUPERUSER, REPLICATION or BYPASSRLS"));
            }
            if role == administrator {
                faults.push(format!("the role {role:?} is the one that manages the server"));
            }
        }
    }
    faults
}

/// Whether an import is still what was seen first. On another server, which an administrator has confirmed by then, the numbers
/// may differ.
pub fn is_still_imported(evidence: &ServerIdentity, found: &Found) -> bool {
    let is_other_server = !evidence.system_identifier.is_empty()
        && !found.server.is_empty()
        && evidence.system_identifier != found.server;
    is_other_server || found.database.as_ref().is_some_and(|database| database.oid == evidence.database_oid)
}
