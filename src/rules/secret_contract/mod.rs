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

/// The value at this path under `spec`, of any type. A value of the wrong type has its own error, and must not also be
/// reported as missing.
fn written<'a>(object: &'a Value, path: &[&str]) -> Option<&'a Value> {
    path.iter().try_fold(object.get("spec")?, Value::get).filter(|value| !value.is_null())
}
