//! Plans `covenant drop`, which re-opens a Database, sets its policy to Delete, and deletes it.
//!
//! `checks` says why it must not, `question` what will be lost, `steps` which write is next, and `outcome` what became of
//! the data.

pub(crate) mod checks;
pub(crate) mod outcome;
pub(crate) mod question;
pub(crate) mod steps;
#[cfg(test)]
mod tests;
