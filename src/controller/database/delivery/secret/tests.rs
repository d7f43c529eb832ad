//! Tests of the content of a Tenant's Secret, and of how an existing Secret is handled.

mod guards;

use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::*;
use crate::api::postgresql_instance::effective::SslMode;
use crate::api::postgresql_tenant::delivery::STANDARD_KEYS;
use crate::controller::database::credentials::Password;

static ENDPOINT: LazyLock<Endpoint> = LazyLock::new(|| Endpoint {
    host: "main.db.example.com".to_owned(),
    address: "2001:db8::1".parse().ok(),
    port: 5433,
    ssl_mode: SslMode::VerifyFull,
    authorities: None,
});

static STANDARD_SHAPE: LazyLock<DeliverySpec> = LazyLock::new(DeliverySpec::default);

fn credential(password: &str) -> Credential {
    Credential {
        username: "shop@eu".into(),
        password: Password::new(password.into()),
        next: None,
        revoked: Vec::new(),
        rotation: crate::controller::database::rotation::Rotation::default(),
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
        login_role: "shop",
        credential,
        spec: &STANDARD_SHAPE,
    }
}

/// Builds the Tenant's Secret as the API server would return it, after applying `change` to simulate a manual edit.
fn stored(delivery: &Delivery<'_>, change: impl FnOnce(&mut Value)) -> StoredSecret {
    let data: BTreeMap<_, _> =
        delivery.data().unwrap().into_iter().map(|(key, value)| (key, STANDARD.encode(&value))).collect();
    let mut secret = json!({"metadata": delivery.metadata(None), "type": TYPE, "data": data});
    secret["metadata"]["uid"] = json!("s-uid");
    secret["metadata"]["resourceVersion"] = json!("1");
    change(&mut secret);
    StoredSecret::of_json(secret.to_string().as_bytes(), delivery.namespace, delivery.secret).unwrap()
}

const CA: &str = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";

#[test]
fn keys_follow_the_service_binding_spec_and_urls_are_escaped() {
    let credential = credential("p:w/d?");
    let endpoint = Endpoint { authorities: Some(CA.to_owned()), ..ENDPOINT.clone() };
    let data = Delivery { endpoint: &endpoint, ..delivery(&credential) }.data().unwrap();
    let data: Vec<_> = data.iter().map(|(key, value)| (*key, std::str::from_utf8(value).unwrap())).collect();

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
            ("ca.crt", CA),
            ("root.crt", CA),
            ("sslrootcert", "ca.crt"),
        ]
    );
    assert!(data.iter().map(|(key, _)| *key).eq(STANDARD_KEYS));
}

#[test]
fn manual_changes_are_reverted() {
    let credential = credential("one");
    let delivery = delivery(&credential);
    let step =
        |change: fn(&mut Value)| delivery.step(Some(&stored(&delivery, change)), &delivery.data().unwrap());

    assert_eq!(step(|_| ()), SecretStep::Keep);
    assert_eq!(step(|secret| secret["metadata"]["labels"]["team"] = json!("shop")), SecretStep::Keep);

    assert_eq!(step(|secret| secret["data"]["password"] = json!("eA==")), SecretStep::Change);
    assert_eq!(step(|secret| secret["data"]["more"] = json!("")), SecretStep::Change);
    assert_eq!(
        step(|secret| drop(secret["data"].as_object_mut().unwrap().remove("uri"))),
        SecretStep::Change
    );
    assert_eq!(step(|secret| secret["metadata"]["annotations"] = json!({})), SecretStep::Change);
    assert_eq!(step(|secret| secret["metadata"]["labels"] = json!({})), SecretStep::Change);
    assert_eq!(step(|secret| secret["metadata"]["ownerReferences"] = json!([])), SecretStep::Change);

    assert_eq!(step(|secret| secret["immutable"] = json!(true)), SecretStep::Recreate);
    let terminating =
        |secret: &mut Value| secret["metadata"]["deletionTimestamp"] = json!("2026-12-24T18:00:00Z");
    assert_eq!(step(terminating), SecretStep::Wait);
    assert_eq!(delivery.step(None, &Vec::new()), SecretStep::Create);
}

#[test]
fn a_foreign_secret_is_not_changed() {
    let credential = credential("one");
    let delivery = delivery(&credential);
    let why = |change: fn(&mut Value)| match delivery
        .step(Some(&stored(&delivery, change)), &delivery.data().unwrap())
    {
        SecretStep::Leave(why) => why,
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
    assert!(why(other).contains("belongs to another Tenant"));
}

#[test]
fn other_owner_references_are_kept() {
    let credential = credential("one");
    let delivery = delivery(&credential);
    let other = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": "x"});
    let found = stored(&delivery, |secret| {
        secret["metadata"]["ownerReferences"].as_array_mut().unwrap().push(other.clone());
    });
    assert_eq!(delivery.metadata(Some(&found))["ownerReferences"], json!([other, delivery.owner()]));
}

#[test]
fn placeholders_in_custom_keys_are_expanded_once() {
    let credential = credential("${host} &");
    let endpoint = Endpoint {
        host: "::1".to_owned(),
        address: None,
        authorities: Some(CA.repeat(150)),
        ..ENDPOINT.clone()
    };
    let render = |value: &str| {
        let spec =
            serde_json::from_value(json!({"caPath": "/my db/ca.crt", "keys": {"key": value}})).unwrap();
        let data = Delivery { endpoint: &endpoint, spec: &spec, ..delivery(&credential) }.data();
        data.map_or_else(
            |error| error.to_string(),
            |data| String::from_utf8(data.last().unwrap().1.to_vec()).unwrap(),
        )
    };

    assert_eq!(render("$${password} {{ .a }}"), "$${host} & {{ .a }}");
    assert_eq!(render("${username-encoded}:${password-encoded}"), "shop%40eu:%24%7Bhost%7D%20%26");
    assert_eq!(
        render("${jdbc-url}"),
        "jdbc:postgresql://[::1]:5433/shop%2F1?sslmode=verify-full&sslrootcert=/my%20db/ca.crt"
    );
    assert_eq!(render("${owner} ${username}"), "shop shop@eu");

    assert!(render("${hostaddr}").contains("provides no value"));
    assert!(render(&"${ca.crt}".repeat(200)).contains("larger than 1 MiB"));
}
