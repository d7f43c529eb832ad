//! A Database's `status.access`: who can get in.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::api::words::closed_words;

/// The maximum number of entries in `status.access.roles`.
pub(crate) const MAX_ROLES: usize = 64;

/// Who could log in to the database at the last check.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct AccessList {
    /// At most 64 entries. If there are more, members of the connectRole are left out first, and then other roles.
    #[schemars(length(max = MAX_ROLES), extend("x-kubernetes-list-type" = "atomic"))]
    pub roles: Vec<RoleAccess>,
    /// How many entries there are, including those not listed.
    pub count: i64,
}

/// A role that has LOGIN and may connect, or a class of such roles.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RoleAccess {
    /// Login, FormerLogin, Guest, Other or ConnectRole for a role. Public, AdminRole or Superusers for a class.
    #[schemars(length(max = 63))]
    pub kind: String,
    /// Name of the role. Absent for a class. The entry of a guest stands for both of its login roles.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63))]
    pub role: Option<String>,
    /// The Tenant whose team has the role's password, as namespace/name. It may have been deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 317))]
    pub tenant: Option<String>,
    /// When the password of a FormerLogin was set, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>", extend("format" = "date-time"))]
    pub password_time: Option<Timestamp>,
}

closed_words! {
    /// What an entry of a Database's `status.access` is.
    pub(crate) enum AccessKind {
        /// The role whose password Covenant delivers to the Database's Tenant.
        Login,
        /// The role that a rotation has replaced, and whose password still works.
        FormerLogin,
        /// The role of a Tenant that a grant lets in.
        Guest,
        /// A role that Covenant has not let in.
        Other,
        /// The Instance's `connectRole`, or a member of it.
        ConnectRole,
        /// Every role of the server, because PUBLIC has CONNECT.
        Public,
        /// Covenant's admin role and its members, which have access or can give it to themselves.
        AdminRole,
        /// The server's superusers.
        Superusers,
    }
}

impl RoleAccess {
    pub(crate) fn is(&self, kind: AccessKind) -> bool {
        self.kind == kind.as_str()
    }
}
