//! Runs the real `covenant check` binary, and tests its messages, output formats and exit codes.

mod bad_input;
mod clusters;
mod common_mistakes;
mod deployed_folders;
mod facts;
mod formats;
pub(crate) mod harness;
mod incidents;
mod incomplete_manifests;
mod input;
#[cfg(feature = "demo")]
mod kubectl;
mod kustomizations;
mod lost_values;
mod output;
mod pasting;
mod patterns;
mod typing;
mod unrelated_files;
