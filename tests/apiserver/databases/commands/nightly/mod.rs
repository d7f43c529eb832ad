//! Long tests of the commands.

mod outputs;
mod slow_admission;
mod versions;
