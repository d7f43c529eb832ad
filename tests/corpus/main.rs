//! Runs the corpus, a shared set of SecretContract test cases, through the library, the webhook and the CLI.
//! `tests/apiserver` runs the same cases through the controller. Each case and its expected results are in
//! `secret-contract/<case>/case.yaml`.

#![cfg(all(feature = "webhook", feature = "demo"))]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod command_line;
mod coverage;
mod false_alarms;
mod openssl_pairs;
mod rules;
mod webhook;
