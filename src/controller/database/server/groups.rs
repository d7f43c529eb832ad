//! The two *groups* of a shared database, and their members, as plain data.
//!
//! The groups are roles without LOGIN that hold the privileges on the tables: one for readers and one for writers. CONNECT
//! goes to each guest instead, because revoking a membership that another role has granted only warns.

use sha2::{Digest as _, Sha256};

use crate::api::postgresql_tenant::grants::Access;

/// The longest name of an owner that leaves room for a group's suffix within PostgreSQL's 63 bytes.
const LONGEST_OWNER: usize = 55;
/// How much of a longer name is kept before its hash.
const KEPT_BYTES: usize = 38;

/// The name of the group role that gives guests `access` to the database of `owner`. A long `owner` is truncated and gets a
/// hash, to fit in 63 bytes. No Tenant can take this name, because their roles have no dashes.
pub(crate) fn group_name(owner: &str, access: Access) -> String {
    let suffix = match access {
        Access::ReadOnly => "readers",
        Access::ReadWrite => "writers",
    };
    if owner.len() <= LONGEST_OWNER {
        return format!("{owner}-{suffix}");
    }
    let hash = Sha256::digest(owner).iter().take(8).fold(0, |hash, byte| hash << 8 | u64::from(*byte));
    let (start, _) = owner.split_at(owner.floor_char_boundary(KEPT_BYTES));
    format!("{start}-{hash:016x}-{suffix}")
}

/// What the server's shared catalogs say about the grants from and to one Database.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GrantCatalog {
    /// The direct members of the groups except the administrator, and the roles that the objects name as guests.
    pub(crate) roles: Vec<GuestRole>,
    /// Whether a group has any privilege on an object in the database, or any default privilege there.
    pub(crate) has_privileges: bool,
    /// Whether the database has any default privilege for a group.
    pub(crate) has_default_privileges: bool,
    /// Where the Database's own role is a guest.
    pub(crate) elsewhere: Vec<Membership>,
}

impl GrantCatalog {
    pub(crate) fn role(&self, name: &str) -> Option<&GuestRole> {
        self.roles.iter().find(|role| role.name == name)
    }
}

/// What one role, together with its twin, has in a shared database.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub(crate) struct GuestRole {
    pub(crate) name: String,
    pub(crate) comment: Option<String>,
    /// The groups of which it is a direct member.
    pub(crate) groups: Vec<Access>,
    /// The role that has granted each of these memberships. Since PostgreSQL 16, there can be several for one group.
    pub(crate) grantors: Vec<(Access, String)>,
    /// Whether the owner has granted CONNECT to this very role.
    pub(crate) has_connect: bool,
    /// Whether anything lets it connect.
    pub(crate) can_connect: bool,
    /// Another role from which it inherits CONNECT.
    pub(crate) connects_through: Option<String>,
    pub(crate) has_sessions: bool,
    /// Whether it has privileges in the database besides those of the groups, or owns large objects there.
    pub(crate) has_own_privileges: bool,
}

/// A guest's membership in the groups of one owner.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Membership {
    /// The guest's role.
    pub(crate) role: String,
    /// The comment that this role had when the decision was made.
    pub(crate) marker: String,
    pub(crate) groups: Vec<String>,
    /// `None` if the owner no longer has a database.
    pub(crate) host: Option<Host>,
}

/// A shared database, and the role that owns it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Host {
    pub(crate) database: String,
    pub(crate) owner: String,
}

/// What only a session in the shared database can see.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DatabasePrivileges {
    /// The schemas in which PUBLIC may create objects.
    pub(crate) open_schemas: Vec<String>,
    pub(crate) readers: Unshared,
    pub(crate) writers: Unshared,
    /// Whether the groups have no privileges left except on the schema `public`, and the owner can revoke those.
    pub(crate) has_only_public_schema: bool,
}

/// What one group lacks in the database.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Unshared {
    /// The first table, view or sequence that the group cannot use as its access allows.
    pub(crate) relation: Option<Relation>,
    /// The kinds of object that the group does not get when the owner creates them: `SCHEMAS`, `SEQUENCES` or `TABLES`.
    pub(crate) future_kinds: Vec<String>,
}

/// A table, view or sequence that a group cannot use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Relation {
    pub(crate) schema: String,
    pub(crate) name: String,
    pub(crate) is_sequence: bool,
    /// Whether the group may use the schema.
    pub(crate) is_schema_shared: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_owners_get_distinct_groups_that_the_server_does_not_truncate() {
        assert_eq!(group_name("orders", Access::ReadOnly), "orders-readers");
        let names = [55, 56, 63].map(|length| group_name(&"a".repeat(length), Access::ReadWrite));
        assert!(names.iter().all(|name| name.len() == 63 && name.ends_with("-writers")), "{names:?}");
        assert_ne!(names[0], names[1]);
        assert_ne!(names[1], names[2]);
    }
}
