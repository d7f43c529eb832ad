//! Long tests of the commands.

mod slow_admission;
