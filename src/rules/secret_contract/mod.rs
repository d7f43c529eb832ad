//! The rules of SecretContract. SHAPE needs the object alone.

use serde_json::Value;

mod environment;
mod injection;
mod keys;
mod references;
mod shape;
pub mod state;
#[cfg(test)]
mod tests;

pub use shape::{ORDER, shape};

/// What is written at this path below `spec`, whatever its type: what is there but broken has its own fault and is not absent.
fn written<'a>(object: &'a Value, path: &[&str]) -> Option<&'a Value> {
    path.iter().try_fold(object.get("spec")?, Value::get).filter(|value| !value.is_null())
}
