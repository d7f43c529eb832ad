//! What is known of servers and of delivery: the results of the backend. The status of an object is no proof, so this is what a
//! process has seen itself.

use jiff::Timestamp;

use super::objects::{Database, Instance};
use crate::api::conditions::{DatabaseReason, InstanceReason, MAX_MESSAGE_BYTES, TenantReason};
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_instance::AvailableExtension;
use crate::api::postgresql_tenant::rotation::{LoginStatus, Requests};
use crate::controller::database::rotation::Waiting;

/// What is known of a database on its server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "nearly every database is verified")]
pub enum Observation {
    /// No server has been asked.
    #[default]
    NotObserved,
    /// Something does, but has not come to this object since the process began: what is stored stays.
    NotYet,
    /// Its server can be used, and the database is to be inspected now.
    Due,
    /// Nothing on the server stands in the way, and nothing was begun there: once that beginning is recorded, it is made.
    Clear,
    /// A revocation cannot use the credential store, and a login is open. Once the status records that, the logins are closed.
    LoginOpen,
    /// Its server cannot be used now.
    Unreachable {
        /// Why, for a person.
        message: String,
    },
    /// It was verified.
    Verified {
        /// The generation of the Database that was verified.
        generation: i64,
        /// The Instance that it was verified on.
        instance_uid: String,
        /// What was seen.
        verification: Verification,
    },
    /// It was inspected and is not as it should be; the text may come from a server.
    Failed {
        /// Why, in one word.
        reason: DatabaseReason,
        /// Why, for a person.
        message: String,
    },
    /// Nothing is left of it on its server that is to be dropped.
    Dropped {
        /// The role that stays there, as it was not made for the database.
        kept_role: Option<String>,
        /// Whether a database of its name stays there, because it was recreated or has another owner.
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

/// What was seen of a database that is as it should be.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verification {
    /// What identifies it from now on.
    pub identity: Option<ServerIdentity>,
    /// The Database's requests for a new password that the present one answers.
    pub answered: Requests,
    /// The Tenant's last revocation that the present password answers.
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
    /// Why others are not, for a person.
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

/// What is known of an Instance's server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum InstanceObservation {
    /// It was not inspected.
    #[default]
    NotObserved,
    /// It is to be inspected now.
    Due,
    /// The server was reached, identified, and grants what is needed.
    Ready {
        /// The generation of the Instance that this is about.
        generation: i64,
        /// The server's version as it reports it.
        version: String,
        /// The identity of the server's data.
        system_identifier: String,
        /// The extensions that it offers.
        extensions: Vec<AvailableExtension>,
        /// What an administrator should know besides.
        note: Option<String>,
    },
    /// It cannot be used; the text may come from a server.
    Failed {
        /// Why, in one word.
        reason: InstanceReason,
        /// Why, for a person.
        message: String,
    },
}

/// What is known of the Secret that a Tenant gets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Delivery {
    /// It is to be compared with what should be there.
    Due,
    /// The API server did not say: it is tried again.
    Unknown,
    /// The database has no credential yet that was tried.
    #[default]
    NotYet,
    /// It is there, whole, under this name.
    Delivered {
        /// The name of the Secret.
        secret: String,
        /// Where the credential is, if it is in OpenBao.
        credential_url: Option<String>,
        /// The Database's requests for a new password that its password answers.
        answered: Requests,
        /// The Tenant's `status.login`.
        login: Option<Box<LoginStatus>>,
    },
    /// It cannot be delivered.
    Failed {
        /// Why, in one word.
        reason: TenantReason,
        /// Why, for a person.
        message: String,
    },
}

/// How far a reconcile has come with removing the ExternalSecrets of a Tenant that is being deleted.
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
