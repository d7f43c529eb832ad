//! Carries out the steps of a password change, on the PostgreSQL server and in the credential store.

mod logins;
mod overlap;
mod reset;
