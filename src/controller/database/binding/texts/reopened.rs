//! Messages about a verified Database that not every Tenant may bind.

use super::{AVAILABLE, NAMES};
use crate::api::stored_phrases::ADMITS_NOBODY;
use crate::objects::{Database, FormerAccess, Reservation};
use crate::rules::text;

/// The message of an Available Database, without its notes. Like that of an unfinished drop, it only names the command.
pub(crate) fn available(database: &Database) -> String {
    match &database.reservation {
        Reservation::Anyone => AVAILABLE.to_owned(),
        Reservation::Only(tenant) => {
            format!("The database was verified, and is reserved for PostgreSQLTenant {tenant}.")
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
    const UNBINDABLE: &str = "No tenant can bind it";
    const OTHERWISE: &str = "Covenant then continues within a minute. If no former team has that access";
    let danger = match cause {
        FormerAccess::Reach(_) => "the next team would get more than this database",
        _ => "the former team may still reach the database",
    };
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
        FormerAccess::Reach(roles) => (
            format!("it could act as {}. {ASK} take those rights away.", text::cut(roles.clone(), 200)),
            "If they are meant to stay, and no former team has access",
        ),
        FormerAccess::Unknown => (
            format!("Covenant cannot read who else has access. {ASK} check that."),
            "If no former team has any",
        ),
    };

    // Without `--for`, the command would also remove the reservation.
    let (effect, recipient) = match (database.tenant_name(), &database.reservation) {
        (Some(tenant), _) => ("The tenant gets no Secret", format!(" --for {tenant}")),
        (None, Reservation::Only(tenant)) => (UNBINDABLE, format!(" --for {tenant}")),
        (None, _) => (UNBINDABLE, String::new()),
    };
    format!(
        "{effect}, because {danger}: {cause} {condition}, a resource administrator can end the hold: covenant reopen pgdb/{} \
         --access-checked{recipient}",
        database.metadata.name
    )
}

/// The message of a bound Tenant during a hold. It names neither the former team nor its roles.
pub(crate) fn first_secret_is_held(database: &str) -> String {
    format!(
        "The tenant gets no Secret yet: the database is changing teams, and not all earlier access is known to have ended. \
         Ask a resource administrator to find the cause, and to end the hold: covenant status pgdb/{database}"
    )
}
