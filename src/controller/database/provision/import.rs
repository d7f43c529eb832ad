//! The requirements for importing a database. An import changes nothing on the server.

use crate::controller::database::server::Catalog;
use crate::format::sql::identifier;

/// Returns an error message for each problem that prevents importing `database` with its owner `role`.
pub fn import_faults(database: &str, role: &str, administrator: &str, found: &Catalog) -> Vec<String> {
    let mut errors = Vec::new();
    match &found.database {
        None => errors.push(format!("the database {database:?} does not exist")),
        Some(found) => {
            if found.is_half_dropped {
                errors.push(format!(
                    "a DROP DATABASE of {database:?} was interrupted, and the database is no longer usable"
                ));
            } else if !found.allows_connections {
                errors.push(format!("the database {database:?} refuses connections"));
            }
            if found.is_template {
                errors.push(format!("the database {database:?} is a template"));
            }
            if found.owner != role {
                errors.push(format!(
                    "the database {database:?} belongs to {:?} and not to {role:?}",
                    found.owner
                ));
            }
        }
    }
    match &found.role {
        None => errors.push(format!("the role {role:?} does not exist")),
        Some(found) => {
            if !found.can_login {
                errors.push(format!("the role {role:?} may not log in"));
            }
            if found.is_expired {
                errors.push(format!("the password of the role {role:?} has expired (VALID UNTIL)"));
            }
            if found.is_privileged {
                errors.push(format!("the role {role:?} has SUPERUSER, REPLICATION or BYPASSRLS"));
            }
            if role == administrator {
                errors.push(format!("the role {role:?} is the one that manages the server"));
            }
        }
    }
    errors
}

/// Returns a warning if every role on the server, including other teams' roles, may connect to the imported database.
pub fn import_note(database: &str, found: &Catalog) -> Option<String> {
    found.database.as_ref().filter(|found| found.is_public).map(|_| {
        format!(
            "Every role of the server may connect to the database. To keep other teams out, its owner runs: REVOKE CONNECT, \
             TEMPORARY ON DATABASE {} FROM PUBLIC", identifier(database)
        )
    })
}
