//! Finds out from the objects alone which role each grant is for, or why it has to wait.

use std::collections::BTreeSet;

use crate::api::postgresql_tenant::grants::{Access, GrantReason};
use crate::objects::{Database, ObjectName, REVOKED, Tenant};

/// All that the objects say about the guests of one Database. A decision holds as long as this stays the same.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GuestList {
    /// The UID and generation of the owner, so that a grant that was added and removed again makes another list.
    owner: Option<(String, i64)>,
    pub(crate) guests: Vec<Guest>,
    /// The roles that may have been admitted. A status names them, so they are only looked at and reported.
    pub(crate) recorded: BTreeSet<String>,
}

/// One entry of `spec.grants`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Guest {
    pub(crate) name: ObjectName,
    pub(crate) access: Access,
    /// The role that is entitled to the access, or why there is none.
    pub(crate) login: Result<Login, GrantReason>,
    /// The roles of the Databases that a hand-back would give to this guest.
    pub(crate) kept: Vec<Login>,
    /// The names of the Databases that were considered.
    pub(crate) databases: BTreeSet<String>,
}

/// The login role of a Database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Login {
    pub(crate) role: String,
    /// The UID of the Database. A role of that name with another marker belongs to someone else.
    pub(crate) uid: String,
    /// Whether the role is known to have been created. It is looked for again when this changes.
    is_verified: bool,
}

impl Login {
    fn of(database: &Database) -> Self {
        Self {
            role: database.login_role.clone(),
            uid: database.metadata.uid.clone(),
            is_verified: database.status.identity.is_some(),
        }
    }
}

impl GuestList {
    /// Builds the list of guests from `spec.grants` of `owner`, the Tenant that `database` is bound to. `find` looks up a
    /// Tenant, and the Databases that refer to it.
    ///
    /// The owner's status records the roles that may have access already. If the owner is gone or being deleted, there are
    /// no guests, and those roles come from the copy in the Database's status.
    pub(crate) fn new<'a>(
        database: &Database,
        owner: Option<&Tenant>,
        find: impl Fn(&ObjectName) -> (Option<&'a Tenant>, Vec<&'a Database>),
    ) -> Self {
        let Some(owner) = owner.filter(|owner| !owner.metadata.is_deleting) else {
            return Self {
                recorded: database.status.guest_roles.iter().cloned().collect(),
                ..Self::default()
            };
        };
        if owner.grants.is_empty() && owner.status.grants.is_empty() {
            return Self::default();
        }

        let guest = |(name, access): (&ObjectName, &Access)| {
            let (tenant, mut databases) = find(name);
            databases.retain(|own| own.named_tenant() == Some((&name.namespace, &name.name)));
            Guest {
                name: name.clone(),
                access: *access,
                login: guest_login(database, tenant, &databases),
                kept: logins_awaiting_hand_back(database, tenant, &databases),
                databases: databases.iter().map(|own| own.metadata.name.clone()).collect(),
            }
        };
        Self {
            owner: Some((owner.metadata.uid.clone(), owner.metadata.generation)),
            guests: owner.grants.iter().map(guest).collect(),
            recorded: owner.status.grants.iter().filter_map(|entry| entry.role.clone()).collect(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether there is an owner, and its status names a guest's role.
    pub(super) fn owner_records_guests(&self) -> bool {
        self.owner.is_some() && !self.recorded.is_empty()
    }

    pub(crate) fn guest(&self, name: &ObjectName) -> Option<&Guest> {
        self.guests.iter().find(|guest| guest.name == *name)
    }

    /// The roles to look up on the server, besides the members of the groups.
    pub(crate) fn roles(&self) -> Vec<&str> {
        self.guests.iter().filter_map(Guest::role).chain(self.recorded.iter().map(String::as_str)).collect()
    }
}

impl Guest {
    pub(crate) fn role(&self) -> Option<&str> {
        Some(&self.login.as_ref().ok()?.role)
    }
}

/// The logins of the guest's `databases` that are on the Instance of `shared`, and still have to be handed back (bound
/// again) to `guest`. That is needed after a restore from backup, which gives the guest Tenant a new UID.
fn logins_awaiting_hand_back(
    shared: &Database,
    guest: Option<&Tenant>,
    databases: &[&Database],
) -> Vec<Login> {
    let mut logins = Vec::new();
    for own in databases {
        let is_bound = guest.is_some_and(|guest| own.is_assigned_to(&guest.metadata.uid));
        let awaits_hand_back = !is_bound || own.is_being_handed_back();
        if own.instance == shared.instance && awaits_hand_back {
            logins.push(Login::of(own));
        }
    }
    logins
}

/// The login with which `guest` may use the database `shared`. Consent is checked before anything else about the guest, so
/// that an owner cannot use grants to find out which Tenants exist.
fn guest_login(
    shared: &Database,
    guest: Option<&Tenant>,
    databases: &[&Database],
) -> Result<Login, GrantReason> {
    if shared.is_import() {
        return Err(GrantReason::ImportNotSupported);
    }

    let consents = |guest: &&Tenant| {
        guest.delivery.database.as_ref() == Some(&shared.database)
            && !guest.metadata.is_deleting
            && !shared.is_assigned_to(&guest.metadata.uid)
    };
    let guest = guest.filter(consents).ok_or(GrantReason::NoConsent)?;

    // A status can be forged, so it only chooses among the Databases whose spec names the guest.
    let bound: Vec<&Database> =
        databases.iter().copied().filter(|own| own.is_assigned_to(&guest.metadata.uid)).collect();
    // If several Databases name the guest, take the one that the guest's status records.
    let own =
        bound.iter().find(|own| bound.len() == 1 || guest.records(own)).ok_or(GrantReason::GuestNotReady)?;

    if own.instance != shared.instance {
        Err(GrantReason::OtherInstance)
    } else if own.is_import() {
        Err(GrantReason::ImportNotSupported)
    } else if !guest.has_secret() && own.status.former_password.as_deref() == Some(REVOKED) {
        // The role is changing teams and may be held, because a former team's login can still act as it.
        Err(GrantReason::GuestNotReady)
    } else if own.needs_revocation(Some(guest)) {
        // A former team may still know the password of the guest's role.
        Err(GrantReason::RevocationRequired)
    } else {
        Ok(Login::of(own))
    }
}
