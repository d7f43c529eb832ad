//! Messages about a verified Database that not every Tenant may bind.

use super::{AVAILABLE, NAMES};
use crate::api::postgresql_database::reservation::Reservation;
use crate::api::stored_phrases::ADMITS_NOBODY;
use crate::controller::database::binding::observation::FormerAccess;
use crate::objects::Database;
use crate::rules::text;

/// The message of an Available Database, without its notes. Like that of an unfinished drop, it only names the command.
pub(crate) fn available(database: &Database) -> String {
    match &database.reservation {
        Reservation::Anyone => AVAILABLE.to_owned(),
        Reservation::Only { namespace, name } => {
            format!("The database was verified, and is reserved for PostgreSQLTenant {namespace}/{name}.")
        }
        Reservation::Malformed => format!(
            "{ADMITS_NOBODY} the annotation reserved-for has a misspelt key, or its value is not NAMESPACE/NAME. Ask a \
             resource administrator to correct it."
        ),
        Reservation::TakenOver => format!(
            "{ADMITS_NOBODY} its data was taken over by former-uid. To give it to a tenant, a resource administrator must \
             use covenant reopen --for."
        ),
    }
}

/// The message of a held Database. Its notes name the roles that can connect.
pub(crate) fn held(database: &Database, cause: &FormerAccess) -> String {
    const ASK: &str = "Ask an administrator of the PostgreSQL server to";
    const OTHERWISE: &str = "Covenant then continues within a minute. If no former team has that access";
    let (cause, condition) = match cause {
        FormerAccess::ImportedPassword => (
            format!(
                "Covenant cannot change an imported password. {ASK} change it, end the role's sessions, and check who \
                 else can connect."
            ),
            "Once that is done, and spec.credentialRef has the new password",
        ),
        FormerAccess::OtherRoles => (format!("other roles can connect. {ASK} revoke that."), OTHERWISE),
        FormerAccess::Sessions(roles) => {
            let names = text::first_of(roles.iter().map(|role| format!("{role:?}")), NAMES);
            (format!("{} can still use open sessions. {ASK} end them.", text::cut(names, 150)), OTHERWISE)
        }
        FormerAccess::Unknown => (
            format!("Covenant cannot read who else has access. {ASK} check that."),
            "If no former team has any",
        ),
    };

    // Without `--for`, the command would also remove the reservation.
    let recipient = match &database.reservation {
        Reservation::Only { namespace, name } => format!(" --for {namespace}/{name}"),
        _ => String::new(),
    };
    format!(
        "No tenant can bind the database, because its former team may still reach it: {cause} {condition}, a resource \
         administrator can end the hold: covenant reopen pgdb/{} --access-checked{recipient}",
        database.metadata.name
    )
}
