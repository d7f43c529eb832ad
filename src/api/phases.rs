//! The phases of the database kinds: informational only.
//!
//! In `status` a phase is a plain string, so that an object of a later version still parses.

use super::words::closed_words;

closed_words! {
    /// The phases of a `PostgreSQLInstance`.
    pub enum InstancePhase {
        /// The controller has not inspected it yet.
        Pending,
        /// The connection, the server's identity and the administrator's privileges are being verified.
        Validating,
        /// The server can be used.
        Ready,
        /// The Instance is being deleted and waits until nothing refers to it.
        Deleting,
    }
}

closed_words! {
    /// The phases of a `PostgreSQLDatabase`.
    pub enum DatabasePhase {
        /// The controller has not inspected it yet.
        Pending,
        /// The database is being created or verified.
        Validating,
        /// The database was verified and is free to be bound.
        Available,
        /// The database belongs to the Tenant in `spec.tenantRef`.
        Bound,
        /// The Tenant is being deleted and the release is recorded.
        Releasing,
        /// The Tenant is gone and the database was retained; an administrator may re-open it.
        Released,
        /// The Database is being deleted.
        Deleting,
    }
}

closed_words! {
    /// The phases of a `PostgreSQLTenant`.
    pub enum TenantPhase {
        /// Binding has not begun: the spec can still be edited.
        Pending,
        /// Binding has begun: only spec.extensions, spec.delivery and spec.rotation can be changed.
        Binding,
        /// Tenant and Database have recorded each other.
        Bound,
        /// The Secret is delivered, but an extension of spec.extensions is not installed yet.
        Provisioning,
        /// The credential was verified and delivered.
        Ready,
        /// The Tenant is being deleted and releases its database first.
        Releasing,
        /// The bound Database is gone. A new Database of the same name does not replace it.
        Lost,
    }
}
