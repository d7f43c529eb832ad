//! Says who can get into a database, and how old their passwords are.

use std::fmt::Write as _;

use jiff::Timestamp;
use serde::Serialize;

use super::events::age;
use super::related::Related;
use super::table::table;
use crate::api::conditions::{Condition, DatabaseCondition};
use crate::api::postgresql_database::access::{AccessKind, AccessList, RoleAccess};
use crate::cli::view::DatabaseView;

/// The access to one Database. It names other teams, so no report on a Tenant has it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Audit {
    pub(super) password_holders: Vec<String>,
    /// Whether the last team's password has ended, and no team has the new one.
    password_revoked: bool,
    /// When the oldest password of the database's own roles was set. `None` if that is unknown, or if it is revoked.
    oldest_password_time: Option<Timestamp>,
    access: Option<AccessList>,
}

impl Audit {
    pub(super) fn of(database: &DatabaseView<'_>, related: &Related) -> Self {
        let status = &database.status;
        let tenant = related.tenant_of(database).ok().flatten();
        let password_holders = database.password_holders(tenant.as_deref());
        let password_revoked = password_holders.is_empty() && database.is_revoked();

        // Without the list, a second role may have an older password, unless the Tenant says that its rotation is complete.
        let is_complete =
            |conditions| Condition::find_true(conditions, DatabaseCondition::RotationComplete).is_some();
        let is_known = status.access.is_some()
            || status.twin_role.is_none()
            || tenant.as_ref().is_some_and(|tenant| is_complete(&tenant.status.conditions));
        // An unknown time is the least.
        let oldest =
            logins(database).map(|login| login.password_time).fold(database.password_time(), Ord::min);

        Self {
            password_holders,
            password_revoked,
            oldest_password_time: oldest.filter(|_| is_known && !password_revoked),
            access: access(database, related),
        }
    }

    pub(super) fn password_age(&self, now: Timestamp) -> String {
        if self.password_revoked {
            "revoked".to_owned()
        } else {
            age_or_unknown(self.oldest_password_time, now)
        }
    }

    /// Formats the list of access, below the other details.
    pub(super) fn text(&self, now: Timestamp) -> String {
        let Some(AccessList { roles, count }) = &self.access else {
            return "  Access: unknown; covenant status pgi shows whether the server answers\n".to_owned();
        };

        let rows = roles.iter().map(|entry| {
            let (role, age) = match (&entry.role, AccessKind::from_word(&entry.kind)) {
                (Some(role), _) => (format!("{role:?}"), age_or_unknown(entry.password_time, now)),
                (None, Some(AccessKind::Public)) => ("every role".to_owned(), "-".to_owned()),
                (None, _) => ("-".to_owned(), "-".to_owned()),
            };
            [role, entry.kind.clone(), entry.tenant.as_deref().unwrap_or("-").to_owned(), age]
        });
        let mut text = format!("  Access:\n{}", table(["ROLE", "KIND", "TENANT", "PASSWORD-AGE"], rows, 4));
        if usize::try_from(*count).is_ok_and(|count| count > roles.len()) {
            let _ = writeln!(text, "    These are the first {} of {count}.", roles.len());
        }
        text
    }
}

pub(super) fn age_or_unknown(time: Option<Timestamp>, now: Timestamp) -> String {
    time.map_or_else(|| "unknown".to_owned(), |time| age(time, now))
}

/// The entries of the database's own roles, each with the time of its password.
fn logins(database: &DatabaseView<'_>) -> impl Iterator<Item = RoleAccess> {
    let roles = database.status.access.iter().flat_map(|list| &list.roles);
    roles.filter_map(|entry| match AccessKind::from_word(&entry.kind)? {
        AccessKind::Login => Some(RoleAccess { password_time: database.password_time(), ..entry.clone() }),
        AccessKind::FormerLogin => Some(entry.clone()),
        _ => None,
    })
}

/// The stored list, in which each guest is replaced by the logins that its own Database has now.
fn access(database: &DatabaseView<'_>, related: &Related) -> Option<AccessList> {
    let stored = database.status.access.as_ref()?;
    let mut roles: Vec<_> = logins(database).collect();
    for entry in stored.roles.iter().filter(|it| !it.is(AccessKind::Login) && !it.is(AccessKind::FormerLogin))
    {
        let role = entry.role.as_deref().filter(|_| entry.is(AccessKind::Guest));
        let guest = role.and_then(|role| related.database_with_role(&database.instance, role));
        let found: Vec<_> =
            guest.iter().flat_map(logins).map(|it| RoleAccess { kind: entry.kind.clone(), ..it }).collect();
        roles.extend(if found.is_empty() { vec![entry.clone()] } else { found });
    }

    let added = i64::try_from(roles.len() - stored.roles.len()).ok()?;
    Some(AccessList { roles, count: stored.count.saturating_add(added) })
}
