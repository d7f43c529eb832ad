//! Decides whether a Database on another Instance means the same database or role.
//!
//! Leases keep names apart on one Instance, and markers keep provisioned Databases apart on one server. Neither covers an
//! import through a second Instance of that server.
//!
//! Servers are compared by their start times, which are read for each decision. System identifiers are equal for clones, and
//! a cached start time would make a restart look like a clone.

use crate::api::stored_phrases::NOT_IMPORTED;
use crate::controller::database::server::ServerStart;
use crate::objects::{Database, Instance};

impl Database {
    /// Whether the two would share a database or a role if their Instances led to one server. Two imports may have one owner,
    /// because Covenant never changes an import's role.
    pub(crate) fn is_namesake_of(&self, other: &Self) -> bool {
        if self.instance == other.instance || !(self.is_import() || other.is_import()) {
            return false;
        }
        let is_one_provisioned = self.is_import() != other.is_import();
        self.database == other.database || (self.login_role == other.login_role && is_one_provisioned)
    }

    /// Whether this is an import that Covenant has never accepted.
    pub(crate) fn is_new_import(&self) -> bool {
        self.is_import()
            && self.status.identity.is_none()
            && self.tenant_ref.is_none()
            && self.last_tenant.is_none()
    }

    /// Whether this Database is the duplicate, and `other` the original, if they are on one server. Of two accepted ones, the
    /// original is the provisioned one, else the only one with a Tenant, else the older one.
    pub(crate) fn yields_to(&self, other: &Self) -> bool {
        let [own_rank, other_rank] = [self, other]
            .map(|it| (it.is_import(), it.tenant_ref.is_none(), &it.metadata.created_at, &it.metadata.name));
        let is_later = other.status.identity.is_some() && own_rank > other_rank;
        self.is_namesake_of(other) && (self.is_new_import() || is_later)
    }

    /// Whether the status says that this import was refused as a duplicate. The refusal remains until the servers are shown
    /// to differ. Otherwise, an outage or an edit would offer the database to a second team.
    pub(crate) fn is_refused_duplicate(&self) -> bool {
        self.tenant_ref.is_none() && self.status.duplicate_of.is_some()
    }
}

/// Why a Database is compared with its namesakes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Import,
    Drop,
}

/// Another Database that may mean the same database or role.
#[derive(Clone, Debug)]
pub(crate) struct Namesake {
    pub(crate) database: Database,
    /// `None` if its Instance does not exist.
    pub(crate) instance: Option<Instance>,
    /// Whether it awaits its own drop, and no Tenant uses it any more.
    pub(crate) is_unwanted: bool,
    /// What a new session through its Instance has read. `None` if there was no answer.
    pub(crate) server: Option<ServerStart>,
}

/// What is known about the server of the Database that is imported or dropped.
#[derive(Clone, Debug, Default)]
pub(crate) struct OwnServer {
    /// The system identifier, or an empty string if it is unknown.
    pub(crate) identifier: String,
    /// What new sessions have read before and after the namesakes' servers. The two differ after a restart in between.
    pub(crate) readings: [Option<ServerStart>; 2],
}

/// Whether a Database has a duplicate: a namesake on its own server.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Duplicate<'a> {
    Absent,
    Found(&'a Namesake),
    /// This namesake's server may or may not be the same.
    Unknown(&'a Namesake),
}

/// What the search for a duplicate means for a drop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DropVerdict {
    Allowed,
    Spared(Spared),
}

/// A drop that does not happen, because another Database means its database or role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Spared {
    /// The name of the other Database. Teams must not learn it.
    pub(crate) other: String,
    /// The name of the other Database's Instance.
    pub(crate) instance: String,
    /// Whether the other is an import of the role that was not found to have its current password.
    pub(crate) import_needs_password: bool,
    /// Whether the database refuses connections, as an earlier attempt to drop it can leave it.
    pub(crate) is_database_closed: bool,
}

/// Looks among `namesakes`, which use the same names through other Instances, for a Database on the same server as `own`. A
/// duplicate that was found earlier still counts until there is evidence that it is on another server. Without a duplicate,
/// the result is `Unknown` if any relevant namesake lacks such evidence.
pub(crate) fn find_duplicate<'a>(
    own: &Database,
    purpose: Purpose,
    server: &OwnServer,
    namesakes: &'a [Namesake],
) -> Duplicate<'a> {
    let mut relevant = namesakes.iter().filter(|other| other.matters_to(own, purpose));
    let duplicates = relevant.clone().filter(|other| {
        other.is_on(server) || (other.is_recorded_duplicate_of(own) && !other.is_elsewhere(server))
    });
    // The status remembers only one duplicate. Prefer the original to another new import (false sorts first).
    if let Some(other) = duplicates.min_by_key(|other| other.database.is_new_import()) {
        return Duplicate::Found(other);
    }
    relevant.find(|other| !other.is_elsewhere(server)).map_or(Duplicate::Absent, Duplicate::Unknown)
}

impl Namesake {
    /// Whether `self`, a Database on another Instance, would prevent the import or the drop of `own` if both Instances
    /// pointed to one server.
    pub(crate) fn matters_to(&self, own: &Database, purpose: Purpose) -> bool {
        if !own.is_namesake_of(&self.database) {
            return false;
        }
        match purpose {
            Purpose::Import => own.yields_to(&self.database),
            // They share the database, which must stay unless this Database is waiting to drop it too. Even a refused
            // import keeps it, because a team may import the database and delete the old Tenant in one commit.
            Purpose::Drop if self.database.database == own.database => !self.is_unwanted,
            // They share only the role, which the drop of an import leaves alone.
            Purpose::Drop => !own.is_import(),
        }
    }

    /// Whether an earlier comparison has found `own` to be a duplicate of this Database.
    pub(crate) fn is_recorded_duplicate_of(&self, own: &Database) -> bool {
        own.status.duplicate_of.as_ref() == Some(&self.database.metadata.name)
    }

    /// Whether this Database is on the server `own`, judging by equal server start times.
    fn is_on(&self, own: &OwnServer) -> bool {
        let Some(other) = &self.server else { return false };
        own.readings.iter().flatten().any(|reading| reading.started_at == other.started_at)
    }

    /// Whether there is evidence that this Database's data is on another server than `own`: a primary with another start
    /// time, or another system identifier. Call this only if [`Self::is_on`] has found no equal start time.
    fn is_elsewhere(&self, own: &OwnServer) -> bool {
        let Some(instance) = &self.instance else { return false };
        // An Instance that was just edited, or was recreated, may point to the wrong server and so proves nothing.
        let is_inspected = instance.status.observed_generation == Some(instance.metadata.generation);
        if !is_inspected || !self.database.is_on(instance) {
            return false;
        }

        let is_other_primary = self.is_other_primary(own);
        let identifier = instance.status.system_identifier.as_deref().unwrap_or_default();
        let has_other_identifier =
            !identifier.is_empty() && !own.identifier.is_empty() && identifier != own.identifier;
        // The Instance now reaches another server than the recorded one, and the data may be on either. Both must differ
        // from ours: the start time rules out the new server, and the identifier rules out the recorded one.
        if instance.is_another_server() {
            is_other_primary && has_other_identifier
        } else {
            is_other_primary || has_other_identifier
        }
    }

    /// Given that this Database's server has another start time than `own`, whether that proves it a separate primary.
    fn is_other_primary(&self, own: &OwnServer) -> bool {
        // Our server's start time was read before and after the other's. A restart in between could explain the difference.
        let has_not_restarted = matches!(&own.readings, [Some(before), Some(after)] if before == after);
        // A standby has another start time, but the same data.
        has_not_restarted && self.server.as_ref().is_some_and(|other| other.is_writable)
    }

    /// The status message for the import `own`, which is refused because `self` already manages its database or role. It
    /// may name the other Database, because a refused import has no Tenant whose team would see the message.
    pub(crate) fn import_conflict(&self, own: &Database) -> String {
        let instance = &self.database.instance;
        format!(
            "{NOT_IMPORTED}{}\" already manages {} through PostgreSQLInstance \"{instance}\". Both Instances pointed to the same server \
             when they last answered. Check which of the two PostgreSQLDatabases you want. If this one is a mistake, make \
             sure that its reclaimPolicy is Retain, and delete it. To move the database, see \
             docs/databases/move.md#move-it-to-another-instance",
            self.database.metadata.name,
            self.shared_name(own)
        )
    }

    /// The status message for a drop of `own` that must wait: `self` uses the same database or role name through another
    /// Instance, which may point to the same server. The team of `own` sees the message, and must not learn the other
    /// Database's name.
    pub(crate) fn drop_conflict(&self, own: &Database) -> String {
        let remedy = match self.instance {
            Some(_) => "Repair that Instance: both must be Ready and accept a new connection.",
            None => "That Instance is missing: create it, unless its name is a mistake.",
        };
        format!(
            "A PostgreSQLDatabase on PostgreSQLInstance \"{}\" also names {}, and Covenant cannot tell whether that is \
             the same server. {remedy} The data is then dropped, unless it is the same server. Deleting that other \
             PostgreSQLDatabase also lets the drop run, even with reclaimPolicy Retain.",
            self.database.instance,
            self.shared_name(own)
        )
    }

    /// The status message for `own`, whose take-over would end the password of the import `self`. It may name the other
    /// Database, because `own` has no Tenant.
    pub(crate) fn take_over_conflict(&self, own: &Database) -> String {
        format!(
            "The take-over would replace the password of the role \"{}\", which PostgreSQLDatabase \"{}\" imports through \
             PostgreSQLInstance \"{}\". If that is another server, make that Instance Ready. Otherwise ask a resource \
             administrator to delete the PostgreSQLDatabase that is not needed, with reclaimPolicy Retain",
            own.login_role, self.database.metadata.name, self.database.instance
        )
    }

    fn shared_name(&self, own: &Database) -> String {
        if self.database.database == own.database {
            format!("the database \"{}\"", own.database)
        } else {
            format!("the role \"{}\"", own.login_role)
        }
    }
}
