//! Tests that wait for real certificates to run out, or have a long list of cases.

mod material;
mod rotation;
