//! Long tests that span several features of a database.

mod change;
mod first_day;
mod hanging_database;
mod other_operators;
mod pg_upgrade;
mod refused_reads;
