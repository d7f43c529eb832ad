//! Says what helps when the server refuses the stored password, and warns of role attributes that would defeat a new one.

use jiff::Timestamp;

use crate::api::postgresql_tenant::requests::Request;
use crate::api::texts::AWAITS_LOGINS;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::server::CatalogRole;
use crate::format::sql::identifier;
use crate::objects::Database;
use crate::rules::conditions::time;

/// The start of the message for a revocation that has ended all access, but could not set a new password.
pub(crate) const LOGINS_CLOSED: &str = "The revocation has closed the logins and ended their sessions.";

/// The warning to show before advising a new password for a Database that is being returned to its recreated Tenant. The
/// old password may fail because another team was given the database after the backup was taken.
pub(crate) fn hand_back_warning(database: &Database) -> Option<&'static str> {
    database
        .is_being_handed_back()
        .then_some("First check whether the database went to another team after the backup.")
}

/// The cause while a revocation keeps the roles disabled for earlier login attempts. With long names, a longer text would
/// push the advice about PUBLIC out of a Released Database's message.
pub(crate) fn revocation_awaits_logins() -> String {
    format!("{LOGINS_CLOSED} {AWAITS_LOGINS}")
}

/// The cause and the remedy for the refused password of `database`. `overlap_end` is when `maxOverlap` closes the old login.
pub(crate) fn refusal(database: &Database, ownership: &Ownership, overlap_end: Option<Timestamp>) -> String {
    let advice = refusal_advice(database, ownership);
    match overlap_end {
        Some(end) => {
            format!("maxOverlap disables the old role at {}, even if the new role fails. {advice}", time(end))
        }
        None => advice,
    }
}

/// The advice for the first cause that applies: no role has LOGIN, a role has expired, or the server has another password.
fn refusal_advice(database: &Database, ownership: &Ownership) -> String {
    if !ownership.has_open_login() {
        return format!(
            "No role has LOGIN, so a new password would not help. Unless this is intended, ask an administrator of the \
             PostgreSQL server to run: ALTER ROLE {} LOGIN;",
            identifier(&ownership.owner.name)
        );
    }
    if let Some(advice) = expiry(ownership) {
        return advice;
    }

    let cause = match hand_back_warning(database) {
        Some(warning) => format!("{warning} If the server was restored, an earlier password may work."),
        None => "The password was changed on the server, or a failover or restore has undone a change, so an earlier \
                 password may work."
            .to_owned(),
    };
    // Advise `revoke`, not `rotate`. If a failover has undone the revocation of a leaked password, an intruder may have
    // logged in with it again, and `rotate` would leave that session open.
    let command = Request::Revoke.on_database(&database.metadata.name);
    format!("{cause} To set a new one and end all sessions: {command}")
}

/// The advice for roles whose `VALID UNTIL` has passed.
pub(crate) fn expiry(ownership: &Ownership) -> Option<String> {
    let statements = alter_role_statements(ownership, |role| role.is_expired, "VALID UNTIL 'infinity'")?;
    Some(format!(
        "A role has expired, so a new password would not help. Ask an administrator of the PostgreSQL server \
         to run: {statements}"
    ))
}

/// The advice for roles that Covenant may not alter.
pub(crate) fn privileges(ownership: &Ownership) -> Option<String> {
    let statements =
        alter_role_statements(ownership, |role| role.needs_superuser, "NOSUPERUSER NOREPLICATION")?;
    Some(format!(
        "A role has SUPERUSER or REPLICATION: its password cannot be revoked or rotated. Ask a superuser to run: \
         {statements}"
    ))
}

/// An `ALTER ROLE` with `options` for each of the Database's roles that `is_affected`. `None` if there is no such role.
fn alter_role_statements(
    ownership: &Ownership,
    is_affected: fn(&CatalogRole) -> bool,
    options: &str,
) -> Option<String> {
    let affected = ownership.roles().filter(|role| role.ours().is_some_and(is_affected));
    let statements: Vec<_> =
        affected.map(|role| format!("ALTER ROLE {} {options};", identifier(&role.name))).collect();
    if statements.is_empty() { None } else { Some(statements.join(" ")) }
}
