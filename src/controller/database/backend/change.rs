//! Describes the changes that the backend makes on a server or in a Tenant's namespace, for the log, the metrics and Events.

use crate::api::words::closed_words;

closed_words! {
    /// The kinds of change. Each is a label value of `covenant_database_changes_total`. Some are also used as Event reasons.
    pub enum ChangeKind {
        /// A login role was created.
        RoleCreated,
        /// A Database took over the role of an earlier Database. Also used when the second login role, which rotation needs,
        /// regains its membership in the owner role.
        RoleAdopted,
        /// A database was created.
        DatabaseCreated,
        /// A new database was set to accept connections from its owner.
        DatabaseOpened,
        /// The owner of a new database was allowed to create tables in the schema `public`.
        SchemaGranted,
        /// A role's connection limit was set or removed.
        ConnectionLimitSet,
        /// The administrator was granted the ADMIN OPTION on a role.
        AdminOptionGranted,
        /// An extension was installed.
        ExtensionCreated,
        /// A new password became the current one.
        PasswordRotated,
        /// A role was given LOGIN during a password rotation. Either the Tenant's next login role got a new password, or the
        /// owner role was re-enabled without a password so that its scheduled jobs can run.
        LoginOpened,
        /// A role's login was disabled, and its sessions were terminated.
        LoginClosed,
        /// A group for the guests of a database was created.
        GroupCreated,
        /// The groups were given their privileges on all tables of the database.
        GroupsPrepared,
        /// A guest was made a member of a group, and allowed to connect.
        GuestAdmitted,
        /// What a grant gave to a guest was revoked, and its sessions in that database were terminated.
        GuestRemoved,
        /// A group was renamed instead of dropped, because it has privileges in another database.
        GroupRetained,
        /// A role and its database were renamed in preparation for dropping them.
        RenamedForDrop,
        /// A database was dropped.
        DatabaseDropped,
        /// A role was dropped.
        RoleDropped,
        /// A Tenant's Secret was created or changed.
        SecretDelivered,
        /// Someone had edited the data of a Tenant's Secret, and it was put back.
        SecretEditUndone,
    }
}

impl ChangeKind {
    /// Whether this kind of change is recorded as a Kubernetes Event. Intermediate steps are only logged and counted.
    pub const fn has_event(self) -> bool {
        matches!(
            self,
            Self::DatabaseCreated
                | Self::PasswordRotated
                | Self::LoginClosed
                | Self::GroupRetained
                | Self::DatabaseDropped
                | Self::SecretDelivered
                | Self::SecretEditUndone
        )
    }

    /// Whether the Event's type is Warning instead of Normal.
    pub(crate) const fn is_warning(self) -> bool {
        matches!(self, Self::SecretEditUndone | Self::GroupRetained)
    }
}

/// One change that the backend made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The kind of change, for the metric and the Event's reason.
    pub kind: ChangeKind,
    /// What was changed, as a sentence. It never holds a password.
    pub message: String,
}

/// The result of a backend call, and the changes that it made. A failed call may have made changes too.
#[derive(Clone, Debug)]
pub struct Report<T> {
    /// The call's return value.
    pub result: T,
    /// The changes, in the order in which they were made.
    pub changes: Vec<Change>,
}
