//! The paths that the controllers' modules had in earlier versions. The crate root re-exports them, hidden from the docs.

#[doc(hidden)]
pub mod authority {
    pub use crate::controller::certificates::plan::{CaSecret as AuthoritySecret, Decision as Pass, *};
}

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

#[doc(hidden)]
pub mod pods {
    pub use crate::controller::contract::restart::{content, count, plan, progress as restart};
}

#[cfg(feature = "controller")]
#[doc(hidden)]
pub mod credentials {
    pub use crate::controller::database::credentials::{
        CredentialStore as Store, StoreError as StoreFault, StoreKind as Backend, *,
    };
    pub use crate::controller::database::delivery::{DeliveryError as DeliveryFault, *};
}
