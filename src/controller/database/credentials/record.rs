//! Converts a credential to and from a Kubernetes Secret. The format is meant to be readable with kubectl.

use serde_json::{Value, json};

use super::secrets::Metadata;
use super::store::Owner;
use super::{Credential, Password, RevokedLogin};
use crate::api::names;
use crate::api::postgresql_database::ServerIdentity;
use crate::cluster::stored_secret::StoredSecret;
use crate::controller::database::rotation::Rotation;
use crate::format::rfc3339;

/// The type of a Secret with a user name and a password.
pub(super) const TYPE: &str = "kubernetes.io/basic-auth";
const USERNAME: &str = "username";
const PASSWORD: &str = "password";
const NEXT_PASSWORD: &str = "next-password";

/// The Secret's keys and values. `None` removes a key.
pub(super) fn data(credential: &Credential) -> Vec<(&'static str, Option<&[u8]>)> {
    let mut data = vec![
        (USERNAME, Some(credential.username.as_bytes())),
        (PASSWORD, Some(credential.password.expose().as_bytes())),
        (NEXT_PASSWORD, credential.next.as_ref().map(|next| next.expose().as_bytes())),
    ];
    for (index, [username, password]) in RevokedLogin::KEYS.into_iter().enumerate() {
        let login = credential.revoked.get(index);
        data.push((username, login.map(|login| login.username.as_bytes())));
        data.push((password, login.map(|login| login.password.expose().as_bytes())));
    }
    data
}

/// The annotations that store a credential's rotation state and server identity. Unset values are null, which removes them
/// in a merge patch.
pub(super) fn annotations(credential: &Credential) -> Value {
    let evidence = credential.evidence.as_ref();
    let (request, state) = credential.rotation.to_record();
    json!({
        names::ROTATED_AT_ANNOTATION: credential.changed_at.to_string(),
        names::ROTATION_REQUEST_ANNOTATION: request,
        names::ROTATION_STATE_ANNOTATION: state,
        names::SYSTEM_IDENTIFIER_ANNOTATION: evidence.map(|evidence| &evidence.system_identifier),
        names::DATABASE_OID_ANNOTATION: evidence.map(|evidence| evidence.database_oid.to_string()),
        names::ROLE_OID_ANNOTATION: evidence.map(|evidence| evidence.role_oid.to_string()),
    })
}

/// The metadata of a new Secret.
pub(super) fn metadata(database: &Owner<'_>, credential: &Credential) -> Value {
    let mut annotations = annotations(credential);
    if let Some(annotations) = annotations.as_object_mut() {
        annotations.retain(|_, value| !value.is_null());
        annotations.insert(names::DATABASE_NAME_ANNOTATION.to_owned(), json!(database.name));
        let description = format!(
            "Login of the PostgreSQLDatabase {}. Covenant cannot use the database without it.",
            database.name
        );
        annotations.insert("kubernetes.io/description".to_owned(), json!(description));
    }
    json!({
        "labels": {names::MANAGED_BY_LABEL: names::MANAGED_BY, names::DATABASE_UID_LABEL: database.uid},
        "annotations": annotations,
    })
}

/// Parses a credential. Errors never quote the Secret's content.
pub(super) fn read(secret: &StoredSecret) -> Result<Credential, String> {
    let metadata: Metadata<'_> = secret.metadata().ok_or("has metadata that cannot be understood")?;
    let rotated_at = metadata.annotation(names::ROTATED_AT_ANNOTATION);
    let changed_at = rfc3339::parse(rotated_at.as_deref().unwrap_or(&metadata.creation_timestamp));

    // The system identifier and the two OIDs must be all valid or all absent. Treating a partial or malformed set as absent
    // would skip the check that this is still the same database.
    let parts =
        [names::SYSTEM_IDENTIFIER_ANNOTATION, names::DATABASE_OID_ANNOTATION, names::ROLE_OID_ANNOTATION];
    let evidence = match parts.map(|name| metadata.annotation(name)) {
        [None, None, None] => None,
        [server, database, role] => {
            let oid = |text: Option<String>| text.and_then(|text| text.parse().ok());
            let evidence = oid(database).zip(oid(role)).zip(server);
            let ((database_oid, role_oid), system_identifier) = evidence
                .ok_or_else(|| format!("must have all or none of the annotations {}", parts.join(", ")))?;
            Some(ServerIdentity { system_identifier, database_oid, role_oid })
        }
    };

    let text = |key: &str| match secret.value(key).map(std::str::from_utf8) {
        None => Ok(None),
        Some(Ok(text)) if !text.is_empty() => Ok(Some(text.to_owned())),
        Some(_) => Err(format!("has a key {key} that is empty or not text")),
    };
    let needed = |key: &str| text(key)?.ok_or_else(|| format!("has no key {key}"));
    let [request, state] = [names::ROTATION_REQUEST_ANNOTATION, names::ROTATION_STATE_ANNOTATION]
        .map(|name| metadata.annotation(name));
    Ok(Credential {
        username: needed(USERNAME)?,
        password: Password::new(needed(PASSWORD)?),
        next: text(NEXT_PASSWORD)?.map(Password::new),
        revoked: RevokedLogin::of_record(text)?,
        rotation: Rotation::of_record(request, state.as_deref())
            .ok_or_else(|| format!("has a malformed annotation {}", names::ROTATION_STATE_ANNOTATION))?,
        evidence,
        changed_at: changed_at.ok_or_else(|| {
            format!("has an annotation {} that is not a time", names::ROTATED_AT_ANNOTATION)
        })?,
    })
}

#[cfg(test)]
mod tests {
    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    use super::*;

    /// Rotation state in its stored JSON format, which future versions of Covenant must still be able to parse.
    const STATE: &str = r#"{"database": {"revoke": "1"}, "tenant": {"rotate": "2"}, "method": "overlap", "isReset": true,
        "overlap": {"previous": "_shop", "deliveredAt": "2026-12-24T18:00:01Z"}, "limits": {"min": "PT1H", "max": "PT2H"}}"#;

    fn credential() -> Credential {
        Credential {
            username: "shop".into(),
            password: Password::new("one".into()),
            next: Some(Password::new("two".into())),
            revoked: ["leaked", "earlier", "earliest"]
                .map(|password| RevokedLogin {
                    username: "_shop".into(),
                    password: Password::new(password.into()),
                })
                .into(),
            rotation: Rotation::of_record(Some("2026-12".into()), Some(STATE)).unwrap(),
            evidence: Some(ServerIdentity {
                system_identifier: "7".into(),
                database_oid: 16_385,
                role_oid: 16_384,
            }),
            changed_at: "2026-12-24T18:00:00.5Z".parse().unwrap(),
        }
    }

    /// Builds the credential's Secret as the API server would return it, after applying `change` to the JSON.
    fn stored(credential: &Credential, change: impl FnOnce(&mut Value)) -> StoredSecret {
        let owner = Owner { name: "shop", uid: "d-uid" };
        let mut metadata = metadata(&owner, credential);
        metadata["uid"] = json!("u");
        metadata["resourceVersion"] = json!("1");
        metadata["creationTimestamp"] = json!("2026-01-01T00:00:00Z");
        let data =
            data(credential).into_iter().filter_map(|(key, value)| Some((key, STANDARD.encode(value?))));
        let mut secret = json!({"metadata": metadata, "type": TYPE, "data": data.collect::<std::collections::BTreeMap<_, _>>()});
        change(&mut secret);
        StoredSecret::of_json(secret.to_string().as_bytes(), "covenant-credentials", "d-uid").unwrap()
    }

    #[test]
    fn a_credential_reads_back_as_it_was_written() {
        let whole = credential();
        assert_eq!(read(&stored(&whole, |_| ())), Ok(whole.clone()));
        let plain = Credential {
            next: None,
            revoked: Vec::new(),
            rotation: Rotation::default(),
            evidence: None,
            ..whole
        };
        assert_eq!(read(&stored(&plain, |_| ())), Ok(plain));
    }

    #[test]
    fn corrupt_credential_is_an_error() {
        let to_error = |change: fn(&mut Value)| read(&stored(&credential(), change)).unwrap_err();
        let oid =
            to_error(|secret| secret["metadata"]["annotations"][names::ROLE_OID_ANNOTATION] = json!("x"));
        assert!(oid.starts_with("must have all or none of the annotations"), "{oid}");
        assert_eq!(
            to_error(|secret| secret["data"][PASSWORD] = json!("")),
            "has a key password that is empty or not text"
        );
        let missing = to_error(|secret| drop(secret["data"].as_object_mut().unwrap().remove(USERNAME)));
        assert_eq!(missing, "has no key username");
        let time =
            to_error(|secret| secret["metadata"]["annotations"][names::ROTATED_AT_ANNOTATION] = json!("now"));
        assert!(time.ends_with("that is not a time"), "{time}");
    }

    #[test]
    fn metadata_names_the_database() {
        let metadata = metadata(&Owner { name: "shop", uid: "d-uid" }, &credential());
        assert_eq!(metadata["annotations"][names::DATABASE_NAME_ANNOTATION], "shop");
        assert_eq!(metadata["labels"][names::DATABASE_UID_LABEL], "d-uid");
        assert!(!metadata.to_string().contains("one"));
        assert!(!metadata.to_string().contains("leaked"));
        assert!(metadata.get("ownerReferences").is_none());
    }
}
