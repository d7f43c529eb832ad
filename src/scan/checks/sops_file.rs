//! Finds files that SOPS cannot decrypt, because they were changed in a plain editor.
//!
//! - `ValueNotEncrypted`: a value that the file's rule selects is no ciphertext, or comes from Flux's build.
//! - `CiphertextMoved`: with `--base`, a ciphertext is unchanged, but has another path, or a SealedSecret another name.

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::scan::collect::Facts;
use crate::scan::makers::Maker;
use crate::scan::sops::Ciphertext;
use crate::scan::{Finding, ObjectRef, ScanReason, redact, steps};

pub(super) fn plain_values(&Scope { facts, .. }: &Scope<'_>) -> Vec<Finding> {
    const REMEDY: &str =
        "remove the value, and add it again with sops edit; if a credential was committed, replace it";
    const ADD_TO_FILE: &str = "put it into the encrypted file with sops edit, or into a Secret of its own";

    let mut findings = Vec::new();
    for (object, document) in facts.encrypted_documents() {
        for field in &document.added_fields {
            let flaw = "is set by the build. Flux decrypts the object afterwards, so SOPS refuses it";
            findings.push(warning(facts, ScanReason::ValueNotEncrypted, object, field, flaw, ADD_TO_FILE));
        }
        for field in &document.plain_fields {
            let flaw = "is not encrypted, or is cut off, so SOPS refuses the whole file";
            findings.push(warning(facts, ScanReason::ValueNotEncrypted, object, field, flaw, REMEDY));
        }
    }
    findings
}

pub(super) fn moved_ciphertexts(&Scope { facts, change, .. }: &Scope<'_>) -> Vec<Finding> {
    const REMEDY: &str =
        "unless this undoes such an edit, restore the file, and rename the key with sops edit";
    const SEAL_AGAIN: &str = "unless this undoes such an edit, seal its values again with kubeseal";
    let Some(change) = change else { return Vec::new() };
    let has_moved = |it: &&Ciphertext| {
        change.baseline.ciphertexts.get(&it.text_hash).is_some_and(|paths| !paths.contains(&it.path_hash))
    };

    let mut findings = Vec::new();
    for (object, document) in facts.encrypted_documents() {
        let mut moved = document.ciphertexts.iter().filter(has_moved);
        let warn = |it: &Ciphertext, flaw, remedy| {
            warning(facts, ScanReason::CiphertextMoved, object, &it.field, flaw, remedy)
        };
        if object.kind == "SealedSecret" {
            let flaw =
                "has a ciphertext that was sealed for another name or namespace, so it cannot be decrypted";
            findings.extend(moved.next().map(|it| warn(it, flaw, SEAL_AGAIN)));
        } else {
            let flaw = "has the ciphertext that another field had. SOPS decrypts a value only where it was encrypted";
            findings.extend(moved.map(|it| warn(it, flaw, REMEDY)));
        }
    }
    findings
}

fn warning(
    facts: &Facts,
    reason: ScanReason,
    object: &ObjectRef,
    field: &str,
    flaw: &str,
    remedy: &str,
) -> Finding {
    let key = match steps(field).into_iter().flatten().collect::<Vec<_>>().as_slice() {
        [map, key] if map == "data" || map == "stringData" => Some(key.clone()),
        _ => None,
    };
    let subject = match &key {
        Some(key) => format!("the key {}", quote_bounded(redact::key(key))),
        None => "a field".to_owned(),
    };

    let finding = Finding::warning(reason, object, format!("{subject} of {object} {flaw}"), remedy).at(field);
    Finding { secret: facts.makers.of_object(object).first().map(Maker::target), key, ..finding }
}
