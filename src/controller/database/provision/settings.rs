//! The settings of a database and its role, and when they have to be applied.

use super::{FoundRole, ServerInfo};

/// The locale and encoding of a new database. `None` selects the server's default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Locale {
    /// The name of the locale.
    pub name: Option<String>,
    /// The name of the encoding.
    pub encoding: Option<String>,
}

impl Locale {
    /// Whether both the locale and the encoding are left to the server's default.
    pub const fn is_default(&self) -> bool {
        self.name.is_none() && self.encoding.is_none()
    }
}

/// Whether the role's connection limit must be set to `wanted`. `applied` is the limit that Covenant last set. If both are
/// `None`, a limit that an administrator set by hand is kept.
pub fn needs_connection_limit(wanted: Option<i32>, applied: Option<i32>, role: &FoundRole) -> bool {
    role.connection_limit != wanted && (wanted.is_some() || applied.is_some())
}

/// Lists the roles on which Covenant's admin role should grant itself the ADMIN OPTION, before an upgrade to PostgreSQL 16.
/// From that version on, a role needs the option to manage another role, and can no longer grant it to itself.
pub fn roles_without_admin_option(server: &ServerInfo) -> impl Iterator<Item = &str> {
    let roles = server.roles.iter().filter(|role| server.version_number < 160_000 && role.lacks_admin_option);
    roles.map(|role| role.name.as_str())
}
