//! Says who may have a Database, for the webhook, the controller and the command-line tool alike.
//!
//! A *hold* keeps a database from its next Tenant while the former team may still reach the data. A Database without a Tenant
//! then cannot be bound, and a bound Tenant gets no first Secret.

use super::{Database, ObjectName, REVOKED, Reservation, Tenant};
use crate::api::conditions::{Condition, DatabaseCondition, DatabaseReason};
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::Release;

/// Ends a value of `access-checked` that also accepts the rights of the role beyond its database.
pub(crate) const ACCEPTS_RIGHTS: &str = "/rights";

/// The Tenants that can bind a Database now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Availability<'a> {
    Open,
    Reserved(&'a ObjectName),
    Closed(Closure),
}

/// Why no Tenant can bind a Database. If there are several causes, the first one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Closure {
    /// It has `spec.tenantRef`, although that Tenant may be gone.
    Assigned,
    MarkedForDrop,
    MalformedReservation,
    /// Its data was taken over, and nobody has said who may have it.
    TakenOver,
    Deleting,
    /// Its status shows that the former team may still reach the data.
    Held,
    /// The controller does not report it as Available.
    Unverified,
}

/// Access to a database that a new password does not end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FormerAccess {
    /// The database is imported, so Covenant cannot change its password.
    ImportedPassword,
    /// These roles can connect, as the subject of a sentence.
    OtherRoles(String),
    /// These roles cannot connect any more, but still have sessions.
    Sessions(Vec<String>),
    /// The next team could act as these roles, which have rights beyond the database. No Tenant may show the text.
    Reach(String),
    /// The catalog could not be read.
    Unknown,
}

impl Availability<'_> {
    pub(crate) fn admits(self, tenant: &ObjectName) -> bool {
        self == Availability::Open || self == Availability::Reserved(tenant)
    }
}

impl Database {
    /// Who can bind the Database, as far as the object shows. A status can be stale or forged, so the controller also
    /// requires a verification of its own.
    pub(crate) fn availability(&self) -> Availability<'_> {
        let is_available = self.phase() == Some(DatabasePhase::Available)
            && self.status.release.is_none()
            && self.recorded_tenant().is_none();
        Availability::Closed(match &self.reservation {
            _ if self.tenant_ref.is_some() => Closure::Assigned,
            _ if self.is_marked_for_drop => Closure::MarkedForDrop,
            Reservation::Malformed => Closure::MalformedReservation,
            Reservation::TakenOver => Closure::TakenOver,
            _ if self.metadata.is_deleting => Closure::Deleting,
            _ if self.is_held() || self.shows_former_access() => Closure::Held,
            _ if !is_available => Closure::Unverified,
            Reservation::Only(tenant) => return Availability::Reserved(tenant),
            Reservation::Anyone => return Availability::Open,
        })
    }

    /// Whether the annotations keep every Tenant away.
    pub(crate) fn admits_nobody(&self) -> bool {
        use Closure::{MalformedReservation, MarkedForDrop, TakenOver};
        matches!(self.availability(), Availability::Closed(MarkedForDrop | MalformedReservation | TakenOver))
    }

    /// Whether the former team's password has ended. If the server refuses the new one, a restore may have brought it back.
    pub(crate) fn is_revoked(&self) -> bool {
        let is_refused = |it: &Condition| it.reason == DatabaseReason::CredentialRefused.as_str();
        self.status.former_password.as_deref() == Some(REVOKED)
            && !self.status.conditions.iter().any(is_refused)
    }

    /// The Tenants whose teams may know a password that works, as `namespace/name`, the latest first. `tenant` is the bound one.
    pub(crate) fn password_holders(&self, tenant: Option<&Tenant>) -> Vec<String> {
        let is_revoked = self.release_of_holder().is_some() && self.is_revoked();
        let mut holders = Vec::from_iter(self.tenant_name().filter(|_| !is_revoked && !self.is_held()));

        let former = if self.is_import() {
            let last = self.last_tenant.as_ref().map(ObjectName::of_tenant).or(self.released_tenant());
            self.hold(tenant, None).and(last)
        } else {
            // Until a re-opening is recorded, the last release is still in `status.release`.
            let release = self.status.release.as_ref().filter(|_| self.tenant_ref.is_none());
            let is_open = release.is_some() && !self.is_revoked();
            let last = release.or(self.status.last_release.as_ref()).and_then(|it| it.tenant_ref.as_ref());
            // A Tenant's release records an inherited password, and erases the record of a revoked one.
            let is_erased = self.release_of_holder().is_some() && self.status.former_password.is_none();
            last.filter(|_| is_open || (!is_erased && self.needs_revocation(tenant)))
                .map(|it| ObjectName::new(&it.namespace, &it.name))
        };
        holders.extend(former.map(|name| name.to_string()));
        holders.dedup();
        holders
    }

    /// Whether the controller reports a hold.
    pub(crate) fn is_held(&self) -> bool {
        self.reason() == Some(DatabaseReason::FormerAccessRemains)
    }

    /// The cause of a hold. `found` is what a check has found on the server after the former team's password had ended.
    pub(crate) fn hold(&self, tenant: Option<&Tenant>, found: Option<&FormerAccess>) -> Option<FormerAccess> {
        let is_accepted = match self.access_checked.as_deref().and_then(|it| it.strip_prefix(self.hold_id()))
        {
            Some(ACCEPTS_RIGHTS) => true,
            // Only a hold names the role's rights elsewhere, so a confirmation from before it says nothing about them.
            Some("") => !matches!(found, Some(FormerAccess::Reach(_))),
            _ => false,
        };
        if is_accepted || tenant.is_some_and(Tenant::has_secret) {
            return None;
        }
        if self.is_import() {
            return self.changes_teams().then_some(FormerAccess::ImportedPassword);
        }
        found.cloned()
    }

    /// The UID of the last Tenant, or else that of the Database whose data this one has taken over.
    pub(crate) fn former_team(&self) -> Option<&str> {
        let annotated = self.last_tenant.as_ref().map(|tenant| tenant.uid.as_str());
        self.latest_release().and_then(Release::tenant_uid).or(annotated).or(self.former_uid.as_deref())
    }

    /// The UID in a value of `access-checked` that ends a hold. It is another one for each team that leaves.
    pub(crate) fn hold_id(&self) -> &str {
        self.former_team().unwrap_or(&self.metadata.uid)
    }

    /// The phase Available can be older than a hold, because annotations change no generation.
    fn shows_former_access(&self) -> bool {
        let has_other_roles = self.status.former_password.as_deref() == Some(REVOKED)
            && Condition::find(&self.status.conditions, DatabaseCondition::OtherRolesCanConnect.as_str())
                .is_some();
        let has_old_password = !self.is_import() && self.needs_revocation(None);
        let found = has_other_roles.then(|| FormerAccess::OtherRoles(String::new()));
        has_old_password || self.hold(None, found.as_ref()).is_some()
    }

    /// Whether a team has had this import, and it is free or has a Tenant that may be another team's.
    fn changes_teams(&self) -> bool {
        let Some(next) = &self.tenant_ref else { return self.former_team().is_some() };
        if self.last_tenant.as_ref() == Some(next) {
            return false;
        }

        // The annotation is missing or behind if an earlier release has delivered the password, so the status must agree.
        let annotated = self.last_tenant.as_ref().map(ObjectName::of_tenant);
        let names: Vec<ObjectName> = annotated.into_iter().chain(self.released_tenant()).collect();
        if names.is_empty() {
            return self.former_uid.is_some();
        }
        names.iter().any(|name| *name != ObjectName::of_tenant(next))
    }
}
