//! Runs the steps of a password rotation, which change the PostgreSQL server and the credential store.

mod overlap;
mod reset;
mod revoke;
