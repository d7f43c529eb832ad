//! Carries out rotations on the server and in the credential store, as methods of the backend's worker.

mod overlap;
mod reset;
mod revoke;
