//! The backend's results, as the planners see them. A status can be stale or forged, so the planners rely on what this process
//! has observed itself.

use jiff::Timestamp;

use super::objects::{Database, Instance};
use crate::api::conditions::{DatabaseReason, InstanceReason, MAX_MESSAGE_BYTES, TenantReason};
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_instance::AvailableExtension;
use crate::api::postgresql_tenant::rotation::{LoginStatus, Requests};
use crate::controller::database::rotation::Waiting;

/// The observed state of a database on its server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "nearly every database is verified")]
pub enum Observation {
    /// No server has been asked.
    #[default]
    NotObserved,
    /// This process has not checked the database yet, so the stored status is kept.
    NotYet,
    /// Its server can be used, and the database is to be inspected now.
    Due,
    /// The names are free on the server. Provisioning starts once `status.attempt` is recorded.
    Clear,
    /// A revocation cannot use the credential store, and a login is open. Once the status records that, the logins are closed.
    LoginOpen,
    /// Its server cannot be used now.
    Unreachable {
        /// The cause.
        message: String,
    },
    /// It was verified.
    Verified {
        /// The generation of the Database that was verified.
        generation: i64,
        /// The Instance that it was verified on.
        instance_uid: String,
        /// The details.
        verification: Verification,
    },
    /// It was inspected and has a problem. The message may quote the server.
    Failed {
        /// The reason for the Ready condition.
        reason: DatabaseReason,
        /// The message for the Ready condition.
        message: String,
    },
    /// The drop is complete.
    Dropped {
        /// The role that was kept, because Covenant did not create it.
        kept_role: Option<String>,
        /// Whether a database of that name was kept, because it was recreated or has another owner.
        kept_database: bool,
    },
}

impl Observation {
    /// A message followed by the note of the last verification, if there is one.
    pub(super) fn with_note(&self, message: &str) -> String {
        match self {
            Self::Verified { verification: Verification { note: Some(note), .. }, .. } => {
                format!("{message} Note: {note}")
            }
            _ => message.to_owned(),
        }
    }

    /// Whether the database was verified in its present generation and on this Instance.
    pub(super) fn verifies(&self, database: &Database, instance: &Instance) -> bool {
        matches!(self, Self::Verified { generation, instance_uid, .. }
            if *generation == database.metadata.generation && *instance_uid == instance.metadata.uid)
    }
}

/// The result of verifying a database.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verification {
    /// The identity to record: the server's system identifier and the OIDs.
    pub identity: Option<ServerIdentity>,
    /// The Database's `rotate` and `revoke` requests that were completed by setting the current password.
    pub answered: Requests,
    /// The Tenant's last revocation that the current password fulfils.
    pub tenant_revocation: Option<String>,
    /// Whether the password is still the one that a former Tenant got.
    pub is_password_inherited: bool,
    /// The name of the twin, if there is one.
    pub twin_role: Option<String>,
    /// What a rotation with overlap waits for.
    pub rotation_waits: Option<Waiting>,
    /// When a rotation needs the next check.
    pub recheck_at: Option<Timestamp>,
    /// Where the credential is, if it is in OpenBao.
    pub credential_url: Option<String>,
    /// The extensions that its Tenant asks for and that are installed.
    pub extensions: Vec<String>,
    /// A message about the requested extensions that are not installed.
    pub missing_extensions: Option<String>,
    /// The connection limit that Covenant has set on its role.
    pub connection_limit: Option<i32>,
    /// A warning for the Ready condition.
    pub note: Option<String>,
}

impl Verification {
    /// Adds a note. Notes end in statements that must not be cut, so a further note waits until there is room for all of it.
    #[must_use]
    pub fn with_note(self, note: Option<String>) -> Self {
        /// Leaves room for the message that the notes follow.
        const MAX_BYTES: usize = MAX_MESSAGE_BYTES - 128;
        let note = match (self.note, note) {
            (Some(first), Some(next)) => {
                let both = format!("{first} Note: {next}");
                Some(if both.len() <= MAX_BYTES { both } else { first })
            }
            (first, next) => first.or(next),
        };
        Self { note, ..self }
    }
}

/// The observed state of an Instance's server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum InstanceObservation {
    /// It was not inspected.
    #[default]
    NotObserved,
    /// It is to be inspected now.
    Due,
    /// The server was reached and identified, and the administrator has the required permissions.
    Ready {
        /// The generation of the Instance that was inspected.
        generation: i64,
        /// The server's version as it reports it.
        version: String,
        /// The server's system identifier.
        system_identifier: String,
        /// The extensions that it offers.
        extensions: Vec<AvailableExtension>,
        /// A warning for the Ready condition.
        note: Option<String>,
    },
    /// It cannot be used; the text may come from a server.
    Failed {
        /// The reason for the Ready condition.
        reason: InstanceReason,
        /// The message for the Ready condition.
        message: String,
    },
}

/// The state of a Tenant's Secret.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Delivery {
    /// The Secret must be compared with its desired content.
    Due,
    /// A request failed, so the state is unknown. It will be retried.
    Unknown,
    /// The database has no verified credential yet.
    #[default]
    NotYet,
    /// The Secret is up to date.
    Delivered {
        /// The name of the Secret.
        secret: String,
        /// Where the credential is, if it is in OpenBao.
        credential_url: Option<String>,
        /// The Database's requests that the delivered password fulfils.
        answered: Requests,
        /// The Tenant's `status.login`.
        login: Option<Box<LoginStatus>>,
    },
    /// It cannot be delivered.
    Failed {
        /// The reason for the Ready condition.
        reason: TenantReason,
        /// The message for the Ready condition.
        message: String,
    },
}

/// The progress of deleting a terminating Tenant's ExternalSecrets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Withdrawal {
    /// They are to be listed and deleted.
    #[default]
    Due,
    /// The API server did not answer: a later reconcile tries again.
    Unknown,
    /// They are gone, or their deletion was refused. Then they are garbage collected with the Tenant, which owns them.
    Done,
}

/// The state of the three CRDs, read after an object was seen being deleted.
///
/// Deleting a CRD deletes all its objects. That is never a request to drop their data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Crds {
    /// They were not read in this reconcile.
    #[default]
    NotRead,
    /// The read failed. Only deletions that would drop data wait for it.
    Unreadable,
    /// All exist, and none is being deleted.
    Installed,
    /// At least one is being deleted or is gone.
    Deleted,
}
