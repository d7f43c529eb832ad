//! Long tests that span several features of a database.

mod change;
mod first_day;
mod refused_reads;
