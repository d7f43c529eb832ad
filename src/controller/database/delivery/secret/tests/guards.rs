//! Which Secrets and ExternalSecrets a delivery may change. Each row differs in one field, or has one failed read.

use super::*;
use crate::api::names::{DATABASE_UID_LABEL, MANAGED_BY_LABEL, TENANT_UID_LABEL};
use crate::cluster::fake_api::{self, CUSTOM_FAILURES, FAILURES, FakeApi, merged};
use crate::controller::database::binding::{WantedSecret, Withdrawal};
use crate::controller::database::credentials::Entry;
use crate::controller::database::delivery::{DeliveryError, ExternalSecret, is_name_taken, sync, withdraw};
use crate::objects::{self, Resource};

const SECRET: &str = "secrets/main-orders-postgresql";
const EXTERNAL: &str = "externalsecrets/external";

static LOGIN: LazyLock<Credential> =
    LazyLock::new(|| Credential { username: "shop".into(), ..credential("one") });

/// The delivery to a Tenant that was created again.
fn successor() -> Delivery<'static> {
    Delivery { tenant_uid: "successor", ..delivery(&LOGIN) }
}

async fn write_secret(api: &FakeApi, delivery: &Delivery<'_>) -> Result<(), DeliveryError> {
    sync(&api.client(), delivery, true).await.map(drop)
}

async fn write_external(api: &FakeApi, delivery: &Delivery<'_>) -> Result<(), DeliveryError> {
    ExternalSecret { name: "external", delivery }.sync(&api.client(), &Entry::default(), true).await
}

/// The Secret of the first Tenant, without its owner reference.
async fn restored_secret() -> Value {
    let api = FakeApi::default();
    write_secret(&api, &delivery(&LOGIN)).await.unwrap();
    merged(&api.last_body(), &json!({"metadata": {"ownerReferences": null}}))
}

/// The ExternalSecret of the first Tenant, without its owner reference.
async fn restored_external() -> Value {
    let api = FakeApi::default();
    assert!(matches!(write_external(&api, &delivery(&LOGIN)).await, Err(DeliveryError::Pending(_))));
    merged(&api.last_body(), &json!({"metadata": {"ownerReferences": null}}))
}

fn label(name: &str, value: Option<&str>) -> Value {
    json!({"metadata": {"labels": {name: value}}})
}

fn owned_by(uid: &str) -> Value {
    json!({"metadata": {"ownerReferences": [Delivery { tenant_uid: uid, ..delivery(&LOGIN) }.owner()]}})
}

fn wanted() -> WantedSecret {
    WantedSecret {
        namespace: "shop".into(),
        name: "main-orders-postgresql".into(),
        host: ENDPOINT.host.clone(),
        login_role: "shop".into(),
    }
}

/// Changes to a restored object, each with whether a successor still gets it.
fn orphans(typed: fn(&str) -> Value, with_key: fn(&str, &str) -> Value) -> [(Value, bool); 11] {
    [
        (json!({}), true),
        (with_key("username", "_shop"), true),
        (with_key("username", "shop2"), false),
        (with_key("username", "_other"), false),
        (with_key("host", "other.db.example.com"), false),
        (with_key("host", "main.db.example.com.au"), false),
        (typed("Opaque"), false),
        (label(MANAGED_BY_LABEL, Some("helm")), false),
        (label(MANAGED_BY_LABEL, None), false),
        (label(TENANT_UID_LABEL, None), false),
        (owned_by("t-uid"), false),
    ]
}

#[tokio::test]
async fn a_restored_secret_is_taken_only_if_every_field_fits() {
    let restored = restored_secret().await;
    for (change, fits) in
        orphans(|name| json!({"type": name}), |key, text| json!({"stringData": {key: text}}))
    {
        let api = FakeApi::with(SECRET, &merged(&restored, &change));
        // A Secret with an owner is garbage collected, which frees its name.
        let is_free = fits || change == owned_by("t-uid");
        assert_eq!(is_name_taken(&api.client(), &wanted()).await, Ok(!is_free), "{change}");
        for result in [write_secret(&api, &successor()).await, write_external(&api, &successor()).await] {
            assert_eq!(matches!(result, Err(DeliveryError::NameTaken(_))), !fits, "{change}");
        }
        assert_eq!(api.writes().len(), if fits { 2 } else { 0 }, "{change}");
    }
}

#[tokio::test]
async fn a_restored_external_secret_is_taken_only_if_every_field_fits() {
    let restored = restored_external().await;
    for (change, fits) in orphans(
        |name| json!({"spec": {"target": {"template": {"type": name}}}}),
        |key, text| json!({"spec": {"target": {"template": {"data": {key: text}}}}}),
    ) {
        let api = FakeApi::with(EXTERNAL, &merged(&restored, &change));
        let result = write_external(&api, &successor()).await;
        assert_eq!(api.writes().len(), usize::from(fits), "{change}: {result:?}");
    }
}

#[tokio::test]
async fn a_restored_secret_is_taken_only_if_its_tenant_is_known_to_be_gone() {
    let api = FakeApi::with(SECRET, &restored_secret().await);
    api.put("postgresqltenants/orders", &json!({"metadata": {"uid": "successor"}}));
    let deleting = json!({"metadata": {"uid": "t-uid", "deletionTimestamp": "2026-12-24T18:00:00Z"}});
    api.put("postgresqltenants/other", &deleting);

    assert!(matches!(write_secret(&api, &successor()).await, Err(DeliveryError::NameTaken(_))));

    api.remove("postgresqltenants/other");
    write_secret(&api, &successor()).await.unwrap();
    assert_eq!(api.last_body()["metadata"]["uid"], "stored");
    assert_eq!(api.last_body()["metadata"]["resourceVersion"], "1");

    for code in CUSTOM_FAILURES {
        api.fail("postgresqltenants", code);
        assert!(write_secret(&api, &successor()).await.is_err(), "{code}");
        assert!(write_external(&api, &successor()).await.is_err(), "{code}");
        assert_eq!(api.writes().len(), 1, "{code}");
    }
}

#[tokio::test]
async fn nothing_is_written_over_an_object_that_cannot_be_read() {
    let api = FakeApi::default();
    for code in FAILURES {
        api.fail(SECRET, code);
        assert!(write_secret(&api, &successor()).await.is_err(), "{code}");
        assert!(write_external(&api, &successor()).await.is_err(), "{code}");
        assert!(successor().delivered_endpoint(&api.client()).await.is_err(), "{code}");
        // The delivery reports a missing permission, with its remedy.
        assert_eq!(is_name_taken(&api.client(), &wanted()).await.is_ok(), code == 403, "{code}");
    }
    for code in CUSTOM_FAILURES {
        api.fail(EXTERNAL, code);
        assert!(write_external(&api, &successor()).await.is_err(), "{code}");
    }
    assert_eq!(api.writes(), [""; 0]);
}

#[tokio::test]
async fn a_secret_is_the_tenants_by_its_type_and_its_labels_or_owner() {
    let labelled = merged(&restored_secret().await, &owned_by("other"));
    let unlabelled = label(TENANT_UID_LABEL, None);
    let delivery = Delivery { former_tenant_uid: Some("former"), ..delivery(&LOGIN) };

    for (change, is_ours) in [
        (json!({}), true),
        (label(TENANT_UID_LABEL, Some("former")), true),
        (label(TENANT_UID_LABEL, Some("other")), false),
        (label(MANAGED_BY_LABEL, Some("helm")), false),
        (json!({"type": "Opaque"}), false),
        (merged(&unlabelled, &owned_by("t-uid")), true),
        (unlabelled, false),
    ] {
        let api = FakeApi::with(SECRET, &merged(&labelled, &change));
        let result = write_secret(&api, &delivery).await;
        assert_eq!(api.writes().len(), usize::from(is_ours), "{change}: {result:?}");
    }
}

#[tokio::test]
async fn a_secret_with_another_uid_in_a_label_is_not_current() {
    let restored = restored_secret().await;
    let delivery = delivery(&LOGIN);
    let parse = |secret: &Value| {
        StoredSecret::of_json(fake_api::stored(secret).to_string().as_bytes(), "shop", "any").unwrap()
    };
    for name in [MANAGED_BY_LABEL, TENANT_UID_LABEL, DATABASE_UID_LABEL, "team"] {
        let secret = merged(&restored, &label(name, Some("other")));
        assert_eq!(delivery.matches_secret(&parse(&secret)), name != TENANT_UID_LABEL, "{name}");
        let step =
            delivery.step(Some(&parse(&merged(&secret, &owned_by("t-uid")))), &delivery.data().unwrap());
        assert_eq!(step == SecretStep::Keep, name == "team", "{name}");
    }
}

#[tokio::test]
async fn an_endpoint_is_read_back_only_from_the_own_unedited_secret() {
    let restored = restored_secret().await;
    for (change, is_read) in [
        (json!({}), true),
        (label(MANAGED_BY_LABEL, Some("helm")), false),
        (label(TENANT_UID_LABEL, Some("other")), false),
        (label(DATABASE_UID_LABEL, Some("other")), false),
        (json!({"stringData": {"host": "db.example.com"}}), false),
        (json!({"stringData": {"port": "543"}}), false),
        (json!({"stringData": {"sslmode": "disable"}}), false),
    ] {
        let client = FakeApi::with(SECRET, &merged(&restored, &change)).client();
        assert_eq!(
            delivery(&LOGIN).delivered_endpoint(&client).await.unwrap().is_some(),
            is_read,
            "{change}"
        );
    }
}

#[tokio::test]
async fn an_untested_login_replaces_no_other_password() {
    let delivery = &delivery(&LOGIN);
    for (password, writes) in [("one", 2), ("two", 0)] {
        let secret = merged(&restored_secret().await, &json!({"stringData": {"password": password}}));
        let api = FakeApi::with(SECRET, &secret);
        let _ = sync(&api.client(), delivery, false).await;
        let _ =
            ExternalSecret { name: "external", delivery }.sync(&api.client(), &Entry::default(), false).await;
        assert_eq!(api.writes().len(), writes, "{password}");
    }
}

#[tokio::test]
async fn an_external_secret_is_not_pointed_at_the_secret_of_another() {
    for (owner, writes) in [("stored", 1), ("other", 0)] {
        let api = FakeApi::with(EXTERNAL, &restored_external().await);
        api.put(SECRET, &owned_by(owner));
        let result = write_external(&api, &delivery(&LOGIN)).await;
        assert_eq!(api.writes().len(), writes, "{owner}: {result:?}");
    }
}

#[tokio::test]
async fn only_the_tenants_own_external_secret_is_withdrawn() {
    let restored = restored_external().await;
    let tenant =
        fake_api::stored(&json!({"metadata": {"namespace": "shop", "name": "orders", "uid": "t-uid"}}));
    let tenant = objects::Metadata::of_object(Resource::Tenant, &tenant).unwrap();
    let versions = ["external-secrets.io/v1".to_owned()];
    let external = ExternalSecret { name: "external", delivery: &delivery(&LOGIN) };

    // The columns are the deletions after a move of the credential, and with the Tenant.
    for (change, by_move, by_deletion) in [
        (json!({}), 1, 1),
        (label(TENANT_UID_LABEL, Some("other")), 0, 0),
        (label(TENANT_UID_LABEL, None), 0, 0),
        (label(MANAGED_BY_LABEL, Some("helm")), 1, 0),
    ] {
        let api = FakeApi::with(EXTERNAL, &merged(&restored, &change));
        external.withdraw(&api.client()).await.unwrap();
        assert_eq!(api.writes().len(), by_move, "{change}");
        assert_eq!(
            withdraw(&api.client(), &versions, &tenant).await.deletions.len(),
            by_deletion,
            "{change}"
        );
    }

    for code in CUSTOM_FAILURES {
        let api = FakeApi::with(EXTERNAL, &restored);
        api.fail("externalsecrets", code);
        // Without the permission or the kind, the controller cannot have created one.
        let is_done = matches!(code, 403 | 404);
        assert_eq!(
            withdraw(&api.client(), &versions, &tenant).await.state == Withdrawal::Done,
            is_done,
            "{code}"
        );
        assert_eq!(external.withdraw(&api.client()).await.is_ok(), is_done, "{code}");
        assert_eq!(api.writes(), [""; 0]);
    }
}
