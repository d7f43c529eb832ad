//! `SecretRefused`: the API server would refuse a Secret, whether or not anything uses it.

use super::Manifest;
use crate::format::{is_dns_subdomain, is_secret_key};
use crate::go::quote::quote_bounded;
use crate::rules::facts::written_keys;
use crate::scan::collect::invalid::is_invalid_key;
use crate::scan::makers::{Maker, Reach};
use crate::scan::pointer::{find_strings, step};
use crate::scan::{Finding, ScanReason, items_at, word};

/// The types that require keys. A Secret of such a type needs one key of each inner list.
const REQUIRED_KEYS: [(&str, &[&[&str]]); 5] = [
    ("kubernetes.io/basic-auth", &[&["username", "password"]]),
    ("kubernetes.io/dockercfg", &[&[".dockercfg"]]),
    ("kubernetes.io/dockerconfigjson", &[&[".dockerconfigjson"]]),
    ("kubernetes.io/ssh-auth", &[&["ssh-privatekey"]]),
    ("kubernetes.io/tls", &[&["tls.crt"], &["tls.key"]]),
];

pub(super) fn check(manifest: &Manifest<'_>) -> Vec<Finding> {
    if manifest.facts.settings.is_cluster {
        return Vec::new();
    }
    let finding = |maker: &Maker| {
        let finding = refusal(maker)?;
        let field = invalid_name(maker).and_then(|_| name_field(manifest, maker));
        Some(Finding { field, ..finding })
    };
    manifest.makers().iter().filter_map(finding).collect()
}

/// A JSON pointer to the field that names the Secret of `maker`. A name in the spec overrides the object's own.
fn name_field(manifest: &Manifest<'_>, maker: &Maker) -> Option<String> {
    let fields =
        find_strings(manifest.object, &|text| text == maker.secret).into_iter().map(|(field, _)| field);
    fields
        .filter(|field| field.ends_with("/name") || field.ends_with("/secretName"))
        .max_by_key(|field| field.starts_with("/spec/"))
}

/// Reports the invalid keys that an ExternalSecret would write, without quoting them.
pub(super) fn invalid_keys(manifest: &Manifest<'_>) -> Vec<Finding> {
    let &Manifest { object, reference, .. } = manifest;
    if !reference.is_external_secret() {
        return Vec::new();
    }

    let finding = |key: &String| {
        let secret = manifest.secret()?;
        let field = match items_at(object, "/spec/data")
            .position(|entry| word(Some(entry), "secretKey") == Some(key))
        {
            Some(index) => format!("/spec/data/{index}/secretKey"),
            None => format!("/spec/target/template/data{}", step(key)),
        };
        let summary = format!("the API server refuses {secret} of {reference}: a key is not valid");
        let remedy = "use only letters, digits, -, _ and . in keys";
        Some(
            Finding::error(ScanReason::SecretRefused, reference, summary, remedy)
                .about(&secret, None)
                .at(&field),
        )
    };

    let (keys, _) = written_keys(object);
    keys.iter().filter(|key| is_invalid_key(key)).filter_map(finding).collect()
}

/// Returns an error if the API server would refuse the Secret of `maker`.
pub(super) fn refusal(maker: &Maker) -> Option<Finding> {
    if maker.reach != Reach::Namespace || maker.is_byproduct {
        return None;
    }
    let (flaws, remedies): (Vec<_>, Vec<_>) =
        invalid_name(maker).into_iter().chain(missing_keys(maker)).unzip();
    if flaws.is_empty() {
        return None;
    }

    let secret = maker.target();
    let subject = if maker.object.kind == "Secret" {
        secret.to_string()
    } else {
        format!("{secret} of {}", maker.object)
    };
    let summary = format!("the API server refuses {subject}: {}", flaws.join(", and "));
    Some(
        Finding::error(ScanReason::SecretRefused, &maker.object, summary, &remedies.join("; "))
            .about(&secret, None),
    )
}

/// Returns the flaw of an invalid name, and its remedy.
fn invalid_name(maker: &Maker) -> Option<(String, &'static str)> {
    let name = &maker.secret;
    // A script may replace a name such as `db-ENV`, `__name__` or `<name>` before it applies the manifest.
    let may_be_placeholder = !is_secret_key(name)
        || name.contains("__")
        || name.as_bytes().windows(2).any(|pair| pair.iter().all(u8::is_ascii_uppercase));
    if may_be_placeholder || is_dns_subdomain(name) {
        return None;
    }
    let remedy = "use only lower-case letters and digits, with - or . between them";
    Some(("its name is not valid".to_owned(), remedy))
}

/// Returns the flaw of a Secret that lacks a key which its type requires, and its remedy.
fn missing_keys(maker: &Maker) -> Option<(String, &'static str)> {
    let keys = maker.keys.as_ref()?;
    let (type_, required) = REQUIRED_KEYS.iter().find(|(type_, _)| maker.type_.as_deref() == Some(type_))?;
    // An invalid key has a placeholder, and may become the required one.
    if keys.iter().any(|key| !is_secret_key(key)) {
        return None;
    }
    let missing = required.iter().filter(|choices| choices.iter().all(|key| !keys.contains(*key)));
    let quoted =
        |choices: &&[&str]| choices.iter().map(|key| quote_bounded(key)).collect::<Vec<_>>().join(" or ");
    let missing: Vec<_> = missing.map(quoted).collect();
    missing.first()?;
    Some((format!("the type {type_} requires {}", missing.join(" and ")), "add the key, or change the type"))
}
