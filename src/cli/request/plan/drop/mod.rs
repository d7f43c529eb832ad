//! Plans `covenant drop`, which marks and re-opens a Database, sets its policy to Delete, and deletes it.
//!
//! `checks` says why it must not, `question` what will be lost, `steps` which write is next, and `outcome` what became of
//! the data.

#[cfg(test)]
mod cancellation_tests;
pub(crate) mod checks;
#[cfg(test)]
mod loss_tests;
pub(crate) mod outcome;
pub(crate) mod question;
pub(crate) mod steps;
#[cfg(test)]
mod tests;
