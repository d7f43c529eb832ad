//! Long tests of stored data.

mod rollback;
mod rotations;
