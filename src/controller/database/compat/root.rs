//! The modules that were at the root of the crate, with the names that their items had there.

#[doc(hidden)]
pub mod binding {
    pub use crate::controller::ObjectName as NamespacedName;
    pub use crate::controller::database::binding::{Verification as Proof, *};
}

#[doc(hidden)]
pub mod provision {
    pub use crate::controller::database::provision::{
        Blocker as Obstacle, DropAction as Leaving, ServerInfo as Survey, StoredState as Kept,
        drop_name as parked_name, next_drop_action as leave, *,
    };
}

#[cfg(feature = "controller")]
#[doc(hidden)]
pub mod postgres {
    pub use crate::controller::database::postgres::{PgError as Fault, PgErrorKind as FaultKind, *};
}

#[cfg(feature = "controller")]
#[doc(hidden)]
pub mod credentials {
    pub use crate::controller::database::credentials::{
        CredentialStore as Store, StoreError as StoreFault, StoreKind as Backend, *,
    };
    pub use crate::controller::database::delivery::{DeliveryError as DeliveryFault, *};
}
