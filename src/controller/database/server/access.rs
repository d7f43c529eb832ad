//! Sorts the roles that can log in to a database, for its `status.access`.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::{RelatedRole, twin_name};
use crate::api::postgresql_database::access::{AccessKind, AccessList, MAX_ROLES, RoleAccess};

/// What Covenant knows of the roles that it lets in.
#[derive(Default)]
pub(crate) struct KnownRoles<'a> {
    /// The owner, and its twin if that is Covenant's.
    pub(crate) own: &'a [&'a str],
    /// The role of the stored credential.
    pub(crate) login: &'a str,
    pub(crate) former_password_time: Option<Timestamp>,
    /// The owner, if a rotation has left it LOGIN but no password. The catalog does not show that.
    pub(crate) cleared: Option<&'a str>,
    pub(crate) guests: &'a [String],
    pub(crate) connect_role: Option<&'a str>,
    pub(crate) is_public: bool,
}

impl KnownRoles<'_> {
    /// Lists `logins`, which has a role once for each way in. The planner adds the Tenants.
    pub(crate) fn list(&self, logins: &[RelatedRole]) -> AccessList {
        let mut kinds = BTreeMap::new();
        for (role, kind) in logins.iter().filter_map(|login| self.classify(login)) {
            kinds.entry(role).and_modify(|known| *known = kind.min(*known)).or_insert(kind);
        }
        let mut roles: Vec<_> = kinds.into_iter().map(|(role, kind)| (kind, Some(role))).collect();
        roles.sort_unstable();

        let mut classes = Vec::from_iter(self.is_public.then_some(AccessKind::Public));
        classes.extend([AccessKind::AdminRole, AccessKind::Superusers]);
        let count = i64::try_from(roles.len() + classes.len()).unwrap_or(i64::MAX);
        roles.truncate(MAX_ROLES - classes.len());
        roles.extend(classes.into_iter().map(|class| (class, None)));

        let entries = roles.into_iter().map(|(kind, role)| RoleAccess {
            kind: kind.to_string(),
            role: role.map(str::to_owned),
            tenant: None,
            password_time: self.former_password_time.filter(|_| kind == AccessKind::FormerLogin),
        });
        AccessList { roles: entries.collect(), count }
    }

    /// The name under which `login` is listed, and its kind. `None` if a class covers it, or if it has no password.
    fn classify<'a>(&self, login: &'a RelatedRole) -> Option<(&'a str, AccessKind)> {
        let (name, grantee) = (login.name.as_str(), login.grantee.as_ref()?);
        Some(if name == self.login {
            (name, AccessKind::Login)
        } else if login.is_admin_role || login.is_superuser || self.cleared == Some(name) {
            return None;
        } else if self.own.contains(&name) {
            (name, AccessKind::FormerLogin)
        } else if self.guests.contains(grantee) && (name == grantee || name == twin_name(grantee)) {
            // One entry for both roles stays true when the guest rotates.
            (grantee, AccessKind::Guest)
        } else if self.connect_role == Some(grantee) {
            (name, AccessKind::ConnectRole)
        } else {
            (name, AccessKind::Other)
        })
    }
}
