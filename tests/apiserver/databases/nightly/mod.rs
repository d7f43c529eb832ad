//! Long tests that span several features of a database.

mod change;
mod refused_reads;
