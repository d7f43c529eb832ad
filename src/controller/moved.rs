//! The paths that the controllers' modules had in earlier releases. The crate root re-exports them, hidden from the docs.

pub use super::certificates::plan as authority;
#[cfg(feature = "controller")]
pub use super::database::postgres;
pub use super::database::{binding, provision};

#[doc(hidden)]
pub mod pods {
    pub use crate::controller::contract::restart::{content, count, plan, progress as restart};
}

#[cfg(feature = "controller")]
#[doc(hidden)]
pub mod credentials {
    pub use crate::controller::database::credentials::*;
    pub use crate::controller::database::delivery::*;
}
