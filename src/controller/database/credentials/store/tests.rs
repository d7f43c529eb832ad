//! When the credential of a former Database is deleted, or given to an import.

use serde_json::json;

use super::*;
use crate::api::postgresql_database::ServerIdentity;
use crate::cluster::fake_api::{CUSTOM_FAILURES, FAILURES, FakeApi};
use crate::controller::database::credentials::Password;
use crate::controller::database::rotation::Rotation;

fn login(username: &str, server: &str, database_oid: i64, role_oid: i64) -> Credential {
    Credential {
        username: username.into(),
        password: Password::new("kept".into()),
        next: None,
        revoked: Vec::new(),
        rotation: Rotation::default(),
        evidence: Some(ServerIdentity { system_identifier: server.into(), database_oid, role_oid }),
        changed_at: jiff::Timestamp::UNIX_EPOCH,
    }
}

fn shop() -> Credential {
    login("shop", "7", 22, 11)
}

/// A store with the credential of the Database `orders`, whose UID was `former`.
async fn store_with(credential: &Credential) -> (FakeApi, CredentialStore) {
    let first = FakeApi::default();
    let owner = Owner { name: "orders", uid: "former" };
    CredentialStore::new(first.client()).create(&owner, credential).await.unwrap();
    let api = FakeApi::with("secrets/former", &first.last_body());
    let store = CredentialStore::new(api.client());
    (api, store)
}

#[tokio::test]
async fn a_former_credential_is_deleted_only_for_the_same_role_and_database() {
    let unverified = || Credential { evidence: None, ..shop() };
    for (former, successor, deletions) in [
        (shop(), shop(), 1),
        (shop(), login("other", "7", 22, 11), 0),
        (shop(), login("shop", "8", 22, 11), 0),
        (shop(), login("shop", "", 22, 11), 0),
        (shop(), login("shop", "7", 23, 11), 0),
        (shop(), login("shop", "7", 22, 12), 0),
        (shop(), unverified(), 0),
        (unverified(), shop(), 0),
        (unverified(), unverified(), 0),
    ] {
        let (api, store) = store_with(&former).await;
        store.forget_former("former", &successor).await.unwrap();
        assert_eq!(api.writes().len(), deletions, "{former:?}, {successor:?}");
    }
}

#[tokio::test]
async fn a_credential_is_in_use_while_a_database_has_its_uid() {
    for (metadata, is_in_use) in [
        (json!({"uid": "former"}), true),
        (json!({"uid": "former", "deletionTimestamp": "2026-12-24T18:00:00Z"}), true),
        (json!({"uid": "recreated"}), false),
    ] {
        let (api, store) = store_with(&shop()).await;
        api.put("postgresqldatabases/orders", &json!({"metadata": metadata}));
        assert_eq!(store.imported("kubernetes", "former").await.is_err(), is_in_use, "{metadata}");
        assert_eq!(store.database_with("former", None).await.unwrap().is_some(), is_in_use, "{metadata}");
        store.forget_former("former", &shop()).await.unwrap();
        assert_eq!(api.writes().is_empty(), is_in_use, "{metadata}");
    }
}

#[tokio::test]
async fn a_database_that_cannot_be_read_keeps_its_credential() {
    let (api, store) = store_with(&shop()).await;
    for code in CUSTOM_FAILURES {
        api.fail("postgresqldatabases", code);
        assert!(store.forget_former("former", &shop()).await.is_err(), "{code}");
        assert!(store.imported("kubernetes", "former").await.is_err(), "{code}");
        assert!(store.database_with("former", None).await.is_err(), "{code}");
    }
    assert_eq!(api.writes(), [""; 0]);
}

#[tokio::test]
async fn a_credential_that_cannot_be_read_is_neither_lost_nor_removed() {
    let (api, store) = store_with(&shop()).await;
    for code in FAILURES {
        api.fail("secrets", code);
        assert!(store.read("former").await.is_err(), "{code}");
        assert!(store.remove("former").await.is_err(), "{code}");
    }
    assert_eq!(api.writes(), ["POST namespaces"; 2], "the advice after a 403 needs the namespace");
}

#[tokio::test]
async fn a_deletion_names_the_version_that_was_read() {
    let (api, store) = store_with(&shop()).await;
    store.remove("former").await.unwrap();
    assert_eq!(api.last_body()["preconditions"], json!({"uid": "stored", "resourceVersion": "1"}));
}

#[tokio::test]
async fn a_rotation_waits_unless_the_operators_store_is_known_to_be_ready() {
    let api = FakeApi::default();
    let store = CredentialStore { place: StoreKind::OpenBao, ..CredentialStore::new(api.client()) };
    assert!(store.check_delivery().await.is_err());
    for status in ["False", "True"] {
        let conditions = json!([{"type": "Ready", "status": status}]);
        api.put("clustersecretstores/covenant", &json!({"status": {"conditions": conditions}}));
        assert_eq!(store.check_delivery().await.is_ok(), status == "True");
    }
    for code in CUSTOM_FAILURES {
        api.fail("clustersecretstores", code);
        assert!(store.check_delivery().await.is_err(), "{code}");
    }
}
