//! Finds out whether the error of a Go template in a pull Secret is in a part that a login uses.
//!
//! A chart often writes `"email":"%!s(<nil>)"` if it is given no address, and the pull works all the same.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::value::RawValue;

use super::{decode_base64, template};

/// The fields of a registry's entry. They are borrowed, so that no copy of a password stays in memory.
type Login<'a> = BTreeMap<String, &'a RawValue>;

#[derive(Deserialize)]
struct DockerConfig<'a> {
    #[serde(borrow)]
    auths: BTreeMap<String, Login<'a>>,
}

/// Whether the value is a Docker configuration in which no registry's name and no credential has a template's error.
pub(super) fn has_intact_logins(key: &str, text: &str) -> bool {
    let logins = if key == ".dockercfg" {
        serde_json::from_str(text)
    } else {
        serde_json::from_str(text).map(|config: DockerConfig<'_>| config.auths)
    };
    logins.is_ok_and(|logins| {
        logins.iter().all(|(registry, login)| !template::has_error(registry) && is_intact(login))
    })
}

fn is_intact(login: &Login<'_>) -> bool {
    // Go ignores the case of a field's name.
    let field = |wanted: &str| {
        let (_, json) = login.iter().find(|(name, _)| name.eq_ignore_ascii_case(wanted))?;
        json.get().strip_prefix('"')?.strip_suffix('"')
    };
    let has_error = |name: &str| field(name).is_some_and(template::has_error);
    if has_error("auth") || has_error("identitytoken") || has_error("registrytoken") {
        return false;
    }

    // `auth` is the base64 of `username:password`, and takes the place of both.
    match field("auth").and_then(|auth| decode_base64(auth.as_bytes())) {
        Some(auth) if !auth.is_empty() => !str::from_utf8(&auth).is_ok_and(template::has_error),
        _ => !has_error("username") && !has_error("password"),
    }
}
