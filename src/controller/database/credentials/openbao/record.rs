//! Converts a credential to and from an OpenBao KV entry. All fields are in the entry's data and none in its metadata, so
//! that one check-and-set write covers them all.
//!
//! Errors never quote the entry's content.

use std::collections::BTreeMap;
use std::str::FromStr;

use serde_json::Value;

use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::credentials::{Credential, Owner, Password, RevokedLogin};
use crate::controller::database::rotation::Rotation;

/// Serializes a credential as the keys and values of a KV entry.
pub(super) fn data(owner: &Owner<'_>, credential: &Credential) -> BTreeMap<&'static str, String> {
    let mut data = BTreeMap::from([
        ("username", credential.username.clone()),
        ("password", credential.password.expose().to_owned()),
        ("rotated-at", credential.changed_at.to_string()),
        ("database-name", owner.name.to_owned()),
        ("database-uid", owner.uid.to_owned()),
    ]);

    data.extend(credential.next.as_ref().map(|next| ("next-password", next.expose().to_owned())));
    for ([username, password], login) in RevokedLogin::KEYS.into_iter().zip(&credential.revoked) {
        data.extend([(username, login.username.clone()), (password, login.password.expose().to_owned())]);
    }
    let (request, state) = credential.rotation.to_record();
    data.extend(request.map(|request| ("rotation-request", request)));
    data.extend(state.map(|state| ("rotation-state", state)));
    if let Some(evidence) = &credential.evidence {
        data.extend([
            ("system-identifier", evidence.system_identifier.clone()),
            ("database-oid", evidence.database_oid.to_string()),
            ("role-oid", evidence.role_oid.to_string()),
        ]);
    }
    data
}

/// Name and UID of the PostgreSQLDatabase that Covenant has written an entry for.
pub(super) fn owner(secret: &Value) -> Option<(String, String)> {
    required(secret, "database-name").ok().zip(required(secret, "database-uid").ok())
}

/// Reads the user name and password from an entry that Covenant may not have written.
pub(super) fn login(secret: &Value) -> Result<Credential, String> {
    let text = |key| {
        let text: String = required(secret, key)?;
        if text.is_empty() { Err(format!("has an empty key {key}")) } else { Ok(text) }
    };
    let created = secret.pointer("/metadata/created_time").and_then(|time| time.as_str()?.parse().ok());
    Ok(Credential {
        username: text("username")?,
        password: Password::new(text("password")?),
        next: None,
        revoked: Vec::new(),
        rotation: Rotation::default(),
        evidence: None,
        changed_at: optional(secret, "rotated-at")
            .ok()
            .flatten()
            .or(created)
            .ok_or("has no creation time")?,
    })
}

/// Parses a credential from the keys that [`data`] writes.
pub(super) fn read(secret: &Value) -> Result<Credential, String> {
    let server = optional(secret, "system-identifier")?;
    let evidence = match (server, optional(secret, "database-oid")?, optional(secret, "role-oid")?) {
        (Some(system_identifier), Some(database_oid), Some(role_oid)) => {
            Some(ServerIdentity { system_identifier, database_oid, role_oid })
        }
        (None, None, None) => None,
        _ => {
            return Err(
                "must have all or none of the keys system-identifier, database-oid and role-oid".to_owned()
            );
        }
    };

    let state: Option<String> = optional(secret, "rotation-state")?;
    Ok(Credential {
        next: optional(secret, "next-password")?.map(Password::new),
        revoked: RevokedLogin::of_record(|key| optional(secret, key))?,
        rotation: Rotation::of_record(optional(secret, "rotation-request")?, state.as_deref())
            .ok_or("has a malformed key rotation-state")?,
        evidence,
        ..login(secret)?
    })
}

/// Parses the value of `key` in a KV entry. Returns `None` if the key is missing.
fn optional<T: FromStr>(secret: &Value, key: &str) -> Result<Option<T>, String> {
    let Some(value) = secret.get("data").and_then(|data| data.get(key)) else { return Ok(None) };
    let text = value.as_str().ok_or_else(|| format!("has a key {key} that is not a string"))?;
    text.parse().map(Some).map_err(|_| format!("has a malformed key {key}"))
}

fn required(secret: &Value, key: &str) -> Result<String, String> {
    optional(secret, key)?.ok_or_else(|| format!("has no key {key}"))
}
