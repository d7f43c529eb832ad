//! The paths that the controllers' modules had in earlier versions. The crate root re-exports them, hidden from the docs.

pub use super::database::compat::root::*;

#[doc(hidden)]
pub mod authority {
    pub use crate::controller::certificates::plan::{CaSecret as AuthoritySecret, Decision as Pass, *};
}

#[doc(hidden)]
pub mod pods {
    pub use crate::controller::contract::restart::{content, count, plan, progress as restart};
}
