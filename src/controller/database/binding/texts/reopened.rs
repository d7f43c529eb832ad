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

/// The message of a held Database, which opens with the cause.
pub(crate) fn held(database: &Database, cause: &FormerAccess) -> String {
    const UNBINDABLE: &str = "no tenant can bind the database";
    const OTHERWISE: &str =
        "Covenant then continues within a minute. If it is meant to stay, and no former team has that access";
    let (cause, action, condition) = match cause {
        FormerAccess::ImportedPassword => (
            "The former team may know the password, and Covenant cannot change an imported password"
                .to_owned(),
            "change it, end the role's sessions, and check who else can connect",
            "Once that is done, and spec.credentialRef has the new password",
        ),
        FormerAccess::OtherRoles(roles) => {
            let roles = text::cut(roles.clone(), 150);
            (format!("{roles} can still connect to {:?}", database.database), "revoke that", OTHERWISE)
        }
        FormerAccess::Sessions(roles) => {
            let names = text::first_of(roles.iter().map(|role| format!("{role:?}")), NAMES);
            (format!("{} can still use open sessions", text::cut(names, 150)), "end them", OTHERWISE)
        }
        FormerAccess::Reach(roles) => (
            format!(
                "The next team would get more than this database: it could act as {}",
                text::cut(roles.clone(), 200)
            ),
            "take those rights away",
            "If they are meant to stay, and no former team has access",
        ),
        FormerAccess::Unknown => {
            ("Covenant cannot read who else has access".to_owned(), "check that", "If no former team has any")
        }
    };

    // Without `--for`, the command would also remove the reservation.
    let (effect, recipient) = match (database.tenant_name(), &database.reservation) {
        (Some(tenant), _) => ("the tenant gets no Secret", format!(" --for {tenant}")),
        (None, Reservation::Only(tenant)) => (UNBINDABLE, format!(" --for {tenant}")),
        (None, _) => (UNBINDABLE, String::new()),
    };
    format!(
        "{cause}, so {effect}. Ask an administrator of the PostgreSQL server to {action}. {condition}, a resource \
         administrator can end the hold: covenant reopen pgdb/{} --access-checked{recipient}",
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
