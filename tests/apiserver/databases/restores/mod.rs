//! Tests of giving a database back to its team after a deletion or a restore.

mod backups;
mod hand_back;
mod nightly;
mod ownership;
mod successors;
