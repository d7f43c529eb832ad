//! Keeps the credentials of databases, and delivers them to their tenants.
//!
//! [`Store`] keeps one for each PostgreSQLDatabase, in a Secret in the namespace `covenant-credentials` or in [`OpenBao`].
//! [`Delivery`] says, without I/O, what belongs into the Secret that a PostgreSQLTenant's applications use. For a credential
//! in the cluster [`deliver`] writes that Secret, and [`check_guard`] finds out whether the API server holds the controller to
//! such Secrets. For one in OpenBao an [`ExternalSecret`] has it written.

mod credential;
mod deliver;
mod delivery;
mod external;
mod guard;
mod import;
mod metadata;
mod openbao;
mod record;
mod secrets;
mod store;

pub use credential::{Credential, Password};
pub use deliver::{DeliveryFault, deliver};
pub use delivery::Delivery;
pub use external::ExternalSecret;
pub use guard::check_guard;
pub use import::CLUSTER_MOUNT;
pub use openbao::{Entry, OpenBao, OpenBaoFlags};
pub use store::{Backend, Owner, Store, StoreFault, Stored};
