//! Decides whether a request can apply, and whether it is complete. These decisions use only the objects that were read.

pub(super) mod drop;
pub(super) mod end_hold;
pub(super) mod hand_back;
#[cfg(test)]
mod hand_back_tests;
pub(super) mod objects;
pub(super) mod password;
mod proof;
pub(super) mod reopen;
mod reopen_checks;
pub(super) mod request;
#[cfg(test)]
mod tests;
pub(super) mod waiting;
