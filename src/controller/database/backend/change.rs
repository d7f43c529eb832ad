//! What the backend has changed on a server or in a Tenant's namespace, for the log, the metrics and Events.

use crate::api::words::closed_words;

closed_words! {
    /// The kinds of change. Each is a label of `covenant_database_changes_total`, and some are reasons of Events.
    pub enum ChangeKind {
        /// A login role was created.
        RoleCreated,
        /// A role that was created for a former UID got the marker of the present one, or a twin was given back to its
        /// owner.
        RoleAdopted,
        /// A database was created.
        DatabaseCreated,
        /// A new database was opened to its owner.
        DatabaseOpened,
        /// A new database's role was granted the schema `public`.
        SchemaGranted,
        /// A role's connection limit was set or removed.
        ConnectionLimitSet,
        /// The administrator was granted the ADMIN OPTION on a role.
        AdminOptionGranted,
        /// An extension was installed.
        ExtensionCreated,
        /// A new password came into use.
        PasswordRotated,
        /// The login that is not in use was opened: with a new password, or without any for scheduled jobs.
        LoginOpened,
        /// A login was closed, and its sessions were ended.
        LoginClosed,
        /// A role and its database were taken out of use and renamed, to be dropped.
        RenamedForDrop,
        /// A database was dropped.
        DatabaseDropped,
        /// A role was dropped.
        RoleDropped,
        /// A Tenant's Secret was created or changed.
        SecretDelivered,
    }
}

impl ChangeKind {
    /// Whether it gets an Event. The others are only steps on the way to one of these.
    pub const fn has_event(self) -> bool {
        matches!(
            self,
            Self::DatabaseCreated
                | Self::PasswordRotated
                | Self::LoginClosed
                | Self::DatabaseDropped
                | Self::SecretDelivered
        )
    }
}

/// One change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// Its kind.
    pub kind: ChangeKind,
    /// What was changed, as a sentence. It never holds a password.
    pub message: String,
}

/// An action's result and the changes that it made, even if it then failed.
#[derive(Clone, Debug)]
pub struct Report<T> {
    /// The result.
    pub result: T,
    /// The changes, in their order.
    pub changes: Vec<Change>,
}
