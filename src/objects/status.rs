//! Reads the phase and the Ready condition from a stored status.

use super::{Database, Instance, Tenant};
use crate::api::conditions::{Condition, DatabaseReason, InstanceReason, READY, TenantReason};
use crate::api::phases::{DatabasePhase, InstancePhase, TenantPhase};

impl Tenant {
    /// The parsed `status.phase`, or `None` if it is missing or unknown to this version of Covenant.
    pub(crate) fn phase(&self) -> Option<TenantPhase> {
        TenantPhase::from_word(self.status.phase.as_deref()?)
    }

    /// Whether admission now stops the Tenant from asking for a different database. This applies once binding has begun: in
    /// every phase except Pending. False if no phase is set.
    pub(crate) fn is_frozen(&self) -> bool {
        !matches!(self.status.phase.as_deref(), None | Some("" | "Pending"))
    }

    /// The reason of the Ready condition in the stored status.
    pub(crate) fn reason(&self) -> Option<TenantReason> {
        TenantReason::from_word(&Condition::find(&self.status.conditions, READY)?.reason)
    }
}

impl Database {
    /// The parsed `status.phase`, or `None` if it is missing or unknown to this version of Covenant.
    pub(crate) fn phase(&self) -> Option<DatabasePhase> {
        DatabasePhase::from_word(self.status.phase.as_deref()?)
    }

    /// The reason of the Ready condition in the stored status.
    pub(crate) fn reason(&self) -> Option<DatabaseReason> {
        DatabaseReason::from_word(&Condition::find(&self.status.conditions, READY)?.reason)
    }

    /// The message of the Ready condition in the stored status.
    pub(crate) fn message(&self) -> Option<&str> {
        Some(&Condition::find(&self.status.conditions, READY)?.message)
    }
}

impl Instance {
    /// The reason of the Ready condition in the stored status.
    pub(crate) fn reason(&self) -> Option<InstanceReason> {
        InstanceReason::from_word(&Condition::find(&self.status.conditions, READY)?.reason)
    }

    /// The message of the Ready condition in the stored status.
    pub(crate) fn message(&self) -> Option<&str> {
        Some(&Condition::find(&self.status.conditions, READY)?.message)
    }

    /// Whether the status has the phase Deleting.
    pub(crate) fn reports_deletion(&self) -> bool {
        self.status.phase.as_deref() == Some(InstancePhase::Deleting.as_str())
    }

    /// Whether the status reports that a different, unconfirmed server answers at the Instance's endpoint. It is safe to
    /// trust the status here: a forged value can block work, but cannot grant access.
    pub(crate) fn is_another_server(&self) -> bool {
        self.reason() == Some(InstanceReason::InstanceIdentityChanged)
    }
}
