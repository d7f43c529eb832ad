//! Long tests of the commands.

mod bad_day;
mod outputs;
mod slow_admission;
mod versions;
