//! Tests `covenant scan --contracts`.

mod generated;
mod restarts;
