//! Finds SOPS ciphertext that nothing can decrypt, because its Secret was rendered before the decryption.
//!
//! SOPS keeps the key of a value in the metadata of the value's file. Without that metadata, the ciphertext itself is applied.

use std::path::Path;

use crate::cli::input::builds;
use crate::cli::input::object::Object;
use crate::cli::input::source::KUSTOMIZATION_NAMES;
use crate::rules::facts::SecretFacts;
use crate::scan::sops::is_ciphertext;

/// The keys of a Secret without a `sops` field whose values are ciphertext from the Secret's own manifest.
///
/// A generator, a patch or a chart can take a value from a file that has the metadata, so those values are left out.
pub(crate) fn undecryptable_keys(manifest: &Object, secret: &SecretFacts) -> Vec<String> {
    // An encrypted env file has its metadata as keys.
    if secret.data.contains_key("sops_mac") {
        return Vec::new();
    }

    let mut keys = Vec::new();
    for (key, value) in &secret.data {
        if str::from_utf8(value.expose()).is_ok_and(is_ciphertext) && is_written_in(manifest, key) {
            keys.push(key.clone());
        }
    }

    if !keys.is_empty() && is_generated(manifest) {
        return Vec::new();
    }
    keys
}

/// Whether the value of `key` is in the same YAML document as the Secret, and so does not come from a patch.
fn is_written_in(manifest: &Object, key: &str) -> bool {
    let map = if manifest.at(["stringData", key]).is_some() { "stringData" } else { "data" };
    let place = manifest.place_of([map, key]);
    place.file == manifest.place.file && place.document == manifest.place.document
}

/// Whether a kustomization's generator or a chart has produced the Secret.
fn is_generated(manifest: &Object) -> bool {
    let file = Path::new(&*manifest.place.file);
    KUSTOMIZATION_NAMES.iter().any(|name| file.ends_with(name)) || builds::is_in_chart(file)
}
