//! The values of `status.phase` for the three PostgreSQL kinds. A phase is a short summary for users.
//!
//! The status structs store the phase as a plain string, so that they can parse a phase added by a later version.

use super::words::closed_words;

closed_words! {
    /// The phases of a `PostgreSQLInstance`.
    pub enum InstancePhase {
        /// The controller has not inspected the server yet, or cannot reach it now.
        Pending,
        /// The connection, the server's identity and the admin role's privileges are being verified.
        Validating,
        /// The server can be used.
        Ready,
        /// The Instance is being deleted. The deletion finishes when no Database or Tenant refers to it.
        Deleting,
    }
}

closed_words! {
    /// The phases of a `PostgreSQLDatabase`.
    pub enum DatabasePhase {
        /// The controller has not inspected the database yet.
        Pending,
        /// The database is being created or verified.
        Validating,
        /// The database was verified and is not bound to a Tenant, so a Tenant can request it.
        Available,
        /// The database belongs to the Tenant in `spec.tenantRef`.
        Bound,
        /// The Tenant is being deleted, and Covenant has begun to release the database from it.
        Releasing,
        /// The Tenant was deleted and the database was retained. A resource administrator can re-open the database, which
        /// lets another Tenant request it.
        Released,
        /// The Database is being deleted.
        Deleting,
    }
}

closed_words! {
    /// The phases of a `PostgreSQLTenant`.
    pub enum TenantPhase {
        /// Covenant has not begun to bind the Tenant to a Database. The whole spec can still be edited.
        Pending,
        /// Covenant has begun to bind the Tenant to a Database. From now on, only spec.extensions, spec.delivery,
        /// spec.rotation and spec.grants can be changed.
        Binding,
        /// The Tenant is bound to its Database: each object refers to the other.
        Bound,
        /// The Secret is delivered, but an extension of spec.extensions is not installed yet, or the Tenant's role cannot
        /// connect to spec.delivery.database.
        Provisioning,
        /// The credential was verified and written to the Tenant's Secret.
        Ready,
        /// The Tenant is being deleted. Covenant releases its database before the deletion finishes.
        Releasing,
        /// The Database that the Tenant was bound to no longer exists. Covenant does not bind the Tenant to a new Database
        /// of the same name.
        Lost,
    }
}
