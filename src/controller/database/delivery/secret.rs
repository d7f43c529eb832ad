//! What the Secret that is delivered to a PostgreSQLTenant must hold, and what is to be done about the one that is there.
//! No I/O.
//!
//! The keys are those of the Service Binding specification, so that frameworks bind without configuration, and `sslmode`,
//! `hostaddr` and `ca.crt`, which libpq knows under the same names.

use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::api::{Kind, names};
use crate::cluster::stored_secret::StoredSecret;
use crate::controller::database::credentials::Credential;
use crate::controller::database::credentials::metadata::Metadata;
use crate::controller::database::provision::Endpoint;
use crate::format::uri::escape;

/// The type of the Secret.
pub(super) const TYPE: &str = "servicebinding.io/postgresql";

/// What is delivered, and to whom.
#[derive(Clone, Debug)]
pub struct Delivery<'a> {
    /// The Tenant's namespace.
    pub namespace: &'a str,
    /// The Tenant's name.
    pub tenant: &'a str,
    /// The Tenant's UID.
    pub tenant_uid: &'a str,
    /// The UID of a former Tenant of this name that had the same database. What was delivered to it is taken over.
    pub former_tenant_uid: Option<&'a str>,
    /// The name of the Secret.
    pub secret: &'a str,
    /// The UID of the Tenant's PostgreSQLDatabase.
    pub database_uid: &'a str,
    /// How the server is reached.
    pub endpoint: &'a Endpoint,
    /// The name of the database on the server.
    pub database: &'a str,
    /// The login.
    pub credential: &'a Credential,
}

/// What to do next about the Secret.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// It is as it must be.
    Keep,
    /// There is none.
    Create,
    /// Something in it differs.
    Change,
    /// It differs and cannot be changed: it is deleted, and recreated.
    Renew,
    /// It is on its way out.
    Wait,
    /// It is not ours, for this reason.
    Leave(String),
}

impl Delivery<'_> {
    /// Every key with its value.
    pub(super) fn data(&self) -> Vec<(&'static str, Zeroizing<Vec<u8>>)> {
        let password = self.credential.password.expose();
        let data = self.data_with(password, &escape(password));
        data.into_iter().map(|(key, value)| (key, Zeroizing::new(value.into_bytes()))).collect()
    }

    /// The same with these texts for the password, as it is and as it stands in a URI.
    pub(super) fn data_with(&self, password: &str, escaped: &str) -> Vec<(&'static str, String)> {
        let username = &self.credential.username;
        let Endpoint { host, address, port, ssl_mode, authorities } = self.endpoint;
        let server =
            format!("{host}:{port}/{}?sslmode={}", escape(self.database).as_str(), ssl_mode.as_str());
        let uri = ["postgresql://", &escape(username), ":", escaped, "@", &server].concat();
        let mut data = vec![
            ("type", "postgresql".to_owned()),
            ("provider", "covenant".to_owned()),
            ("host", host.clone()),
            ("port", port.to_string()),
            ("database", self.database.to_owned()),
            ("username", username.clone()),
            ("password", password.to_owned()),
            ("uri", uri),
            ("jdbc-url", format!("jdbc:postgresql://{server}")),
            ("sslmode", ssl_mode.as_str().to_owned()),
            ("hostaddr", address.to_string()),
        ];
        data.extend(authorities.clone().map(|authorities| ("ca.crt", authorities)));
        data
    }

    /// Whether a Secret has exactly these keys and values.
    pub(super) fn is_held_by(&self, secret: &StoredSecret) -> bool {
        let data = self.data();
        secret.keys().count() == data.len()
            && data.iter().all(|(key, value)| secret.value(key) == Some(value.as_slice()))
    }

    /// The metadata, which keeps the owners that others have added to `found`.
    pub(super) fn metadata(&self, found: Option<&StoredSecret>) -> Value {
        let mut owners =
            found.and_then(StoredSecret::metadata::<Metadata<'_>>).unwrap_or_default().owner_references;
        owners.retain(|owner| owner["uid"] != self.tenant_uid);
        owners.push(self.owner());
        json!({"labels": self.labels(), "annotations": self.annotations(), "ownerReferences": owners})
    }

    pub(super) fn labels(&self) -> Value {
        json!({
            names::MANAGED_BY_LABEL: names::MANAGED_BY,
            names::TENANT_UID_LABEL: self.tenant_uid,
            names::DATABASE_UID_LABEL: self.database_uid,
        })
    }

    pub(super) fn annotations(&self) -> Value {
        json!({names::ROTATED_AT_ANNOTATION: self.credential.changed_at.to_string()})
    }

    /// The Tenant is not the Secret's controller: others refuse to fill a Secret that has one.
    pub(super) fn owner(&self) -> Value {
        json!({
            "apiVersion": Kind::PostgreSQLTenant.api_version(),
            "kind": Kind::PostgreSQLTenant.as_str(),
            "name": self.tenant,
            "uid": self.tenant_uid,
            "controller": false,
        })
    }

    /// Whether this UID is the Tenant's, or that of its predecessor.
    pub(super) fn is_recipient(&self, uid: Option<&str>) -> bool {
        uid.is_some_and(|uid| uid == self.tenant_uid || Some(uid) == self.former_tenant_uid)
    }

    /// What to do about the Secret that was found under the name.
    pub(super) fn step(&self, found: Option<&StoredSecret>) -> Step {
        let Some(found) = found else { return Step::Create };
        let metadata: Metadata<'_> = found.metadata().unwrap_or_default();
        let label = |name| metadata.labels.get(name).map(String::as_str);
        let is_labelled = label(names::MANAGED_BY_LABEL) == Some(names::MANAGED_BY);
        let is_for_tenant = is_labelled && label(names::TENANT_UID_LABEL) == Some(self.tenant_uid);
        let is_ours = is_labelled && self.is_recipient(label(names::TENANT_UID_LABEL));
        if found.type_ != TYPE || !(is_owned(found, self.tenant_uid) || is_ours) {
            return Step::Leave(self.why_not_ours(is_labelled && label(names::TENANT_UID_LABEL).is_some()));
        }
        if metadata.deletion_timestamp.is_some() {
            return Step::Wait;
        }
        let is_same = is_for_tenant
            && label(names::DATABASE_UID_LABEL) == Some(self.database_uid)
            && metadata.annotation(names::ROTATED_AT_ANNOTATION)
                == Some(self.credential.changed_at.to_string())
            && metadata.owner_references.contains(&self.owner())
            && self.is_held_by(found);
        match (is_same, found.immutable) {
            (true, false) => Step::Keep,
            (false, false) => Step::Change,
            // The Secret is missing for a moment: better now than when the password changes.
            (_, true) => Step::Renew,
        }
    }

    fn why_not_ours(&self, is_for_another: bool) -> String {
        let Self { namespace, secret, .. } = self;
        if is_for_another {
            return format!(
                "Secret {namespace}/{secret} was delivered to another PostgreSQLTenant and goes with it; if that one is gone \
                 already, delete the Secret: kubectl delete secret {secret} --namespace {namespace}"
            );
        }
        format!(
            "Secret {namespace}/{secret} exists and was not made by Covenant, so it stays as it is; save what you need of it \
             and delete it: kubectl delete secret {secret} --namespace {namespace}"
        )
    }
}

/// Whether the object with this UID is among the owners of a Secret.
pub(super) fn is_owned(secret: &StoredSecret, uid: &str) -> bool {
    let metadata: Metadata<'_> = secret.metadata().unwrap_or_default();
    metadata.owner_references.iter().any(|owner| owner["uid"] == uid)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::LazyLock;

    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    use super::*;
    use crate::api::postgresql_instance::effective::SslMode;
    use crate::controller::database::credentials::Password;

    static ENDPOINT: LazyLock<Endpoint> = LazyLock::new(|| Endpoint {
        host: "main.db.example.com".to_owned(),
        address: "2001:db8::1".parse().unwrap(),
        port: 5433,
        ssl_mode: SslMode::VerifyFull,
        authorities: None,
    });

    fn credential(password: &str) -> Credential {
        Credential {
            username: "shop@eu".into(),
            password: Password::new(password.into()),
            next: None,
            rotation: None,
            evidence: None,
            changed_at: "2026-12-24T18:00:00Z".parse().unwrap(),
        }
    }

    fn delivery(credential: &Credential) -> Delivery<'_> {
        Delivery {
            namespace: "shop",
            tenant: "orders",
            tenant_uid: "t-uid",
            former_tenant_uid: None,
            secret: "main-orders-postgresql",
            database_uid: "d-uid",
            endpoint: &ENDPOINT,
            database: "shop/1",
            credential,
        }
    }

    /// The Secret as the API server gives it back, with a manual change.
    fn stored(delivery: &Delivery<'_>, change: impl FnOnce(&mut Value)) -> StoredSecret {
        let data: BTreeMap<_, _> =
            delivery.data().into_iter().map(|(key, value)| (key, STANDARD.encode(&value))).collect();
        let mut secret = json!({"metadata": delivery.metadata(None), "type": TYPE, "data": data});
        secret["metadata"]["uid"] = json!("s-uid");
        secret["metadata"]["resourceVersion"] = json!("1");
        change(&mut secret);
        StoredSecret::of_json(secret.to_string().as_bytes(), delivery.namespace, delivery.secret).unwrap()
    }

    #[test]
    fn the_keys_are_those_of_the_specification_and_every_part_is_escaped() {
        let credential = credential("p:w/d?");
        let endpoint = Endpoint { authorities: Some("PEM".to_owned()), ..ENDPOINT.clone() };
        let data = Delivery { endpoint: &endpoint, ..delivery(&credential) }.data();
        let data: Vec<_> =
            data.iter().map(|(key, value)| (*key, std::str::from_utf8(value).unwrap())).collect();
        assert_eq!(
            data,
            [
                ("type", "postgresql"),
                ("provider", "covenant"),
                ("host", "main.db.example.com"),
                ("port", "5433"),
                ("database", "shop/1"),
                ("username", "shop@eu"),
                ("password", "p:w/d?"),
                (
                    "uri",
                    "postgresql://shop%40eu:p%3Aw%2Fd%3F@main.db.example.com:5433/shop%2F1?sslmode=verify-full"
                ),
                ("jdbc-url", "jdbc:postgresql://main.db.example.com:5433/shop%2F1?sslmode=verify-full"),
                ("sslmode", "verify-full"),
                ("hostaddr", "2001:db8::1"),
                ("ca.crt", "PEM"),
            ]
        );
    }

    #[test]
    fn manual_changes_are_reverted() {
        let credential = credential("one");
        let delivery = delivery(&credential);
        let step = |change: fn(&mut Value)| delivery.step(Some(&stored(&delivery, change)));
        assert_eq!(step(|_| ()), Step::Keep);
        assert_eq!(step(|secret| secret["metadata"]["labels"]["team"] = json!("shop")), Step::Keep);
        assert_eq!(step(|secret| secret["data"]["password"] = json!("eA==")), Step::Change);
        assert_eq!(step(|secret| secret["data"]["more"] = json!("")), Step::Change);
        assert_eq!(step(|secret| drop(secret["data"].as_object_mut().unwrap().remove("uri"))), Step::Change);
        assert_eq!(step(|secret| secret["metadata"]["annotations"] = json!({})), Step::Change);
        assert_eq!(step(|secret| secret["metadata"]["labels"] = json!({})), Step::Change);
        assert_eq!(step(|secret| secret["metadata"]["ownerReferences"] = json!([])), Step::Change);
        assert_eq!(step(|secret| secret["immutable"] = json!(true)), Step::Renew);
        let going =
            |secret: &mut Value| secret["metadata"]["deletionTimestamp"] = json!("2026-12-24T18:00:00Z");
        assert_eq!(step(going), Step::Wait);
        assert_eq!(delivery.step(None), Step::Create);
    }

    #[test]
    fn a_foreign_secret_is_not_changed() {
        let credential = credential("one");
        let delivery = delivery(&credential);
        let why = |change: fn(&mut Value)| match delivery.step(Some(&stored(&delivery, change))) {
            Step::Leave(why) => why,
            other => panic!("{other:?}"),
        };
        assert!(
            why(|secret| secret["metadata"] = json!({"uid": "u", "resourceVersion": "1"}))
                .contains("not made by")
        );
        assert!(
            why(|secret| secret["type"] = json!("Opaque"))
                .contains("kubectl delete secret main-orders-postgresql")
        );
        let other = |secret: &mut Value| {
            secret["metadata"]["ownerReferences"] = json!([]);
            secret["metadata"]["labels"][names::TENANT_UID_LABEL] = json!("another");
        };
        assert!(why(other).contains("another PostgreSQLTenant"));
    }

    #[test]
    fn owners_of_others_stay() {
        let credential = credential("one");
        let delivery = delivery(&credential);
        let other = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": "x"});
        let found = stored(&delivery, |secret| {
            secret["metadata"]["ownerReferences"].as_array_mut().unwrap().push(other.clone());
        });
        assert_eq!(delivery.metadata(Some(&found))["ownerReferences"], json!([other, delivery.owner()]));
    }
}
