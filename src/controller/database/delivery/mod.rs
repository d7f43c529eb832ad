//! Delivers a credential to its Tenant as a Secret.
//!
//! [`Delivery`] says, without I/O, what the Secret must hold. For a credential in the cluster, [`deliver`] writes the Secret,
//! after [`check_guard`] has found that the API server restricts the controller to such Secrets. For a credential in OpenBao,
//! the controller writes an [`ExternalSecret`].

mod content;
mod external;
mod guard;
mod secret;
mod withdraw;
mod write;

pub use external::ExternalSecret;
pub(super) use external::check_store;
pub use guard::check_guard;
pub use secret::Delivery;
pub use withdraw::{Withdrawn, withdraw};
pub(super) use write::sync;
pub use write::{DeliveryError, deliver};
