//! What was found on a server, as plain data.
#![expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_instance::AvailableExtension;

/// What every [`marker`] begins with.
const MARK: &str = "covenant:";

/// The comment on a role that Covenant has made for the PostgreSQLDatabase with this UID. Only an administrator can write
/// it, so that a team cannot give a role away or take one over.
pub fn marker(uid: &str) -> String {
    format!("{MARK}{uid}")
}

/// The UID in a [`marker`].
pub fn marked_uid(comment: &str) -> Option<&str> {
    comment.strip_prefix(MARK)
}

/// The name that a database and its role get before they are dropped. It is unique to the Database, so a drop under this name
/// never hits a successor.
pub fn drop_name(uid: &str) -> String {
    format!("covenant-drop-{uid}")
}

/// A role as the server's catalogue has it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FoundRole {
    /// Its OID.
    pub oid: i64,
    /// Its comment.
    pub comment: Option<String>,
    /// Whether it may log in.
    pub can_login: bool,
    /// Whether `VALID UNTIL` is past.
    pub is_expired: bool,
    /// Whether it has one of the attributes that reach beyond a database: SUPERUSER, REPLICATION, BYPASSRLS.
    pub is_privileged: bool,
    /// Its connection limit.
    pub connection_limit: Option<i32>,
    /// Whether it is a member of the database's login role, as the twin must be.
    pub is_member_of_owner: bool,
}

/// A database as the server's catalogue has it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FoundDatabase {
    /// Its OID.
    pub oid: i64,
    /// The name of its owner.
    pub owner: String,
    /// The comment on its owner.
    pub owner_comment: Option<String>,
    /// Whether it takes connections.
    pub allows_connections: bool,
    /// Whether every role of the server may connect to it.
    pub is_public: bool,
    /// Whether it is a template.
    pub is_template: bool,
    /// Whether a drop was interrupted. Such a database can only be dropped.
    pub is_half_dropped: bool,
    /// Whether it has a connection limit.
    pub has_connection_limit: bool,
}

/// What one inspection of a server has found under the names of one PostgreSQLDatabase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// The server's system identifier; empty if it cannot be read.
    pub server: String,
    /// The role of that name.
    pub role: Option<FoundRole>,
    /// The role that has the name of its twin.
    pub twin: Option<FoundRole>,
    /// The database of that name.
    pub database: Option<FoundDatabase>,
    /// The role under its [`drop_name`].
    pub renamed_role: Option<FoundRole>,
    /// The database under its [`drop_name`].
    pub renamed_database: Option<FoundDatabase>,
}

impl Found {
    /// The twin, if it has the same marker as the owner.
    pub fn own_twin(&self) -> Option<&FoundRole> {
        let marker = self.role.as_ref()?.comment.as_ref()?;
        self.twin.as_ref().filter(|twin| twin.comment.as_ref() == Some(marker))
    }

    /// Whether the team is not locked out. Either login counts, because after a restore the open one need not be the current one.
    pub fn is_open(&self, uses_twin: bool) -> bool {
        let is_owner_open = self.role.as_ref().is_some_and(|role| role.can_login);
        // If the twin in use was dropped, the owner was closed by Covenant, not by an administrator.
        is_owner_open || self.own_twin().map_or(uses_twin, |twin| twin.can_login)
    }

    /// Whether the database or one of its logins has a connection limit.
    pub fn has_connection_limit(&self) -> bool {
        self.database.as_ref().is_some_and(|database| database.has_connection_limit)
            || self.role.iter().chain(self.own_twin()).any(|role| role.connection_limit.is_some())
    }

    /// What identifies the database and its role; the OID of one that is missing is 0.
    pub fn identity(&self) -> ServerIdentity {
        ServerIdentity {
            system_identifier: self.server.clone(),
            database_oid: self.database.as_ref().map_or(0, |database| database.oid),
            role_oid: self.role.as_ref().map_or(0, |role| role.oid),
        }
    }
}

/// A whole server, as its administrator sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerInfo {
    /// The server's system identifier; empty if it cannot be read.
    pub server: String,
    /// The version, such as `18.6`.
    pub version: String,
    /// The version as a number, such as 180006.
    pub version_number: i32,
    /// When the server was started, as an opaque text.
    pub started_at: String,
    /// Whether it follows another server, and takes no writes.
    pub is_standby: bool,
    /// Whether it takes no writes, for that or any other reason.
    pub is_read_only: bool,
    /// The role that is connected: the administrator.
    pub user: String,
    /// Whether the administrator is a superuser.
    pub is_superuser: bool,
    /// Whether the administrator has CREATEDB.
    pub may_create_databases: bool,
    /// Whether the administrator has CREATEROLE.
    pub may_create_roles: bool,
    /// Whether the administrator has INHERIT: without it, it cannot use the permissions of the roles that it creates.
    pub inherits: bool,
    /// The encoding of `template1`.
    pub default_encoding: Option<String>,
    /// The roles that are connected to `template1`. It cannot be copied meanwhile.
    pub template_users: Vec<String>,
    /// Whether `template1` was created with another version of its collation, so that it cannot be copied.
    pub has_outdated_template: bool,
    /// Whether the session's startup options were dropped on the way, as a pooler does.
    pub is_behind_pooler: bool,
    /// When the CA that the server was verified with expires.
    pub ca_expiry: Option<Timestamp>,
    /// The extensions on offer, by name.
    pub extensions: Vec<AvailableExtension>,
    /// The OID of every database, by its name.
    pub databases: BTreeMap<String, i64>,
    /// The OID of every database's owner, by the OID of the database.
    pub database_owners: BTreeMap<i64, i64>,
    /// Every role with a [`marker`].
    pub roles: Vec<MarkedRole>,
}

/// A role in a [`ServerInfo`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MarkedRole {
    /// Its name.
    pub name: String,
    /// Its comment: a [`marker`].
    pub comment: String,
    /// Whether the administrator may act for it, change it and drop it.
    pub is_manageable: bool,
    /// Whether the administrator is a member without the ADMIN OPTION.
    pub lacks_admin_option: bool,
}
