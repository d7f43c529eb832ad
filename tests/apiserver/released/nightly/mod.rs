//! Long tests of stored data.

mod rotations;
