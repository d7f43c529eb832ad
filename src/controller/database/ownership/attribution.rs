//! The answer to whose a database and its roles are.

use super::Inquiry;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_tenant::grants::Access;
use crate::controller::database::server::{CatalogDatabase, CatalogRole, is_prepared};

/// Whose a role or a database is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Attribution {
    /// It belongs to this Database. Only this attribution allows closing, changing or dropping it.
    Ours,
    /// It is ours once the take-over that an administrator has asked for is done.
    AfterTakeOver,
    /// It belongs to someone else: to the existing PostgreSQLDatabase of this name, if there is one.
    Foreign(Option<String>),
    /// Nothing on the server has its name.
    Absent,
    /// The evidence is missing, or contradicts itself.
    Undecided(UndecidedReason),
}

/// Why the evidence does not decide.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum UndecidedReason {
    /// More evidence must be gathered first.
    NeedsLookup(Inquiry),
    /// The role is recorded as ours, but has no marker.
    MarkerLost,
    /// It has our name, but its OID is not the recorded one.
    Recreated,
    /// The marker has another UID, and nobody has asked to take that one over.
    NotRequested { uid: String, oids: Comparison },
    /// The credential of the marked UID was stored for the Database `name`.
    StoredForAnother { uid: String, name: String },
    /// The marker has another UID, and the server records a `tenant` that is not this Database's.
    ChangedHands { uid: String, tenant: String },
    /// A hand-back has no proof for the marked UID. If the OIDs are the same, the password was refused.
    Unproven { uid: String, oids: Comparison },
}

/// How the recorded system identifier and OIDs compare with the server's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Comparison {
    Same,
    Different,
    NotRecorded,
    /// A system identifier is empty. OIDs alone prove nothing, because all servers count from the same number.
    UnknownServer,
}

/// One name on the server, what the catalog has under it, and whose that is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry<T> {
    pub(crate) name: String,
    pub(crate) found: Option<T>,
    pub(crate) attribution: Attribution,
}

pub(crate) type Role = Entry<CatalogRole>;

impl<T> Entry<T> {
    /// The role or database, if it is ours.
    pub(crate) fn ours(&self) -> Option<&T> {
        if self.is_ours() { self.found.as_ref() } else { None }
    }

    pub(crate) fn is_ours(&self) -> bool {
        self.attribution == Attribution::Ours
    }
}

impl Role {
    /// Whether Covenant may have delivered a password of this role, but may not change the role.
    pub(crate) const fn is_disputed(&self) -> bool {
        matches!(
            self.attribution,
            Attribution::AfterTakeOver | Attribution::Undecided(_) | Attribution::Foreign(Some(_))
        )
    }

    pub(crate) fn can_login(&self) -> bool {
        self.found.as_ref().is_some_and(|role| role.can_login)
    }

    pub(crate) fn is_member_of_owner(&self) -> bool {
        self.found.as_ref().is_some_and(|role| role.is_member_of_owner)
    }
}

/// The attributions of everything that has one of a Database's names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Ownership {
    pub(crate) database: Entry<CatalogDatabase>,
    pub(crate) owner: Role,
    pub(crate) twin: Role,
    /// The groups for guests.
    pub(crate) readers: Role,
    pub(crate) writers: Role,
    /// Whether the owner may be a member of another Database's group.
    pub(crate) is_guest: bool,
    /// The database under the name that it gets during a drop.
    pub(crate) renamed_database: Entry<CatalogDatabase>,
    /// The owner under the name that it gets during a drop.
    pub(crate) renamed_owner: Role,
    /// The name that someone has given to the recorded database, if the server, its OID and its owner are the same.
    pub(crate) moved_to: Option<String>,
    /// The system identifier and the OIDs that the server has now.
    pub(crate) identity: ServerIdentity,
    /// Whether Covenant has logged in to this very database before. False right after a creation or a reload.
    pub(crate) is_recorded_database: bool,
    /// The UID of the predecessor whose credential the Database gets, because it has none of its own.
    pub(crate) inherits_from: Option<String>,
    /// The evidence to gather before deciding again.
    pub(crate) inquiry: Option<Inquiry>,
}

impl Ownership {
    /// All login roles, the owner first.
    pub(crate) fn roles(&self) -> impl Iterator<Item = &Role> {
        [&self.owner, &self.renamed_owner, &self.twin].into_iter()
    }

    pub(crate) fn groups(&self) -> impl Iterator<Item = &Role> {
        [&self.readers, &self.writers].into_iter()
    }

    pub(crate) const fn group(&self, access: Access) -> &Role {
        match access {
            Access::ReadOnly => &self.readers,
            Access::ReadWrite => &self.writers,
        }
    }

    /// How many groups are ours, and have a comment which says that they have been given their privileges.
    pub(crate) fn prepared_groups(&self) -> usize {
        let comments = self.groups().filter_map(|group| group.ours()?.comment.as_deref());
        comments.filter(|comment| is_prepared(comment)).count()
    }

    pub(crate) fn our_roles(&self) -> impl Iterator<Item = &Role> {
        self.roles().filter(|role| role.is_ours())
    }

    /// The role of this name, if it is ours.
    pub(crate) fn our_role(&self, name: &str) -> Option<&CatalogRole> {
        self.roles().find(|role| role.name == name)?.ours()
    }

    /// Whether the owner or the twin has become ours.
    pub(crate) fn has_gained_role_since(&self, before: &Self) -> bool {
        (self.owner.is_ours() && !before.owner.is_ours()) || (self.twin.is_ours() && !before.twin.is_ours())
    }

    /// The Tenant that the database's comment names, if that is not this Database's Tenant and so prevents a take-over.
    pub(crate) fn other_tenant(&self) -> Option<&str> {
        match &self.owner.attribution {
            Attribution::Undecided(UndecidedReason::ChangedHands { tenant, .. }) if !tenant.is_empty() => {
                Some(tenant)
            }
            _ => None,
        }
    }

    /// Whether one of our roles has LOGIN.
    pub(crate) fn has_open_login(&self) -> bool {
        self.our_roles().any(Role::can_login)
    }

    /// The [disputed](Role::is_disputed) roles that have LOGIN.
    pub(crate) fn disputed_logins(&self) -> impl Iterator<Item = &Role> {
        self.roles().filter(|role| role.is_disputed() && role.can_login())
    }

    pub(crate) fn roles_to_take_over(&self) -> impl Iterator<Item = &Role> {
        self.roles().chain(self.groups()).filter(|role| role.attribution == Attribution::AfterTakeOver)
    }

    /// Whether the database or one of its logins has a connection limit.
    pub(crate) fn has_connection_limit(&self) -> bool {
        self.database.found.as_ref().is_some_and(|database| database.has_connection_limit)
            || self.owner.found.iter().chain(self.twin.ours()).any(|role| role.connection_limit.is_some())
    }
}
