//! Long tests of restarts.

mod refusals;
