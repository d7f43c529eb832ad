//! Tests the credential store that keeps passwords in Secrets in the namespace `covenant-credentials`.

use covenant::api::postgresql_database::ServerIdentity;
use covenant::api::postgresql_tenant::rotation::Requests;
use covenant::controller::database::credentials::{Credential, Owner, Password, StoreError};
use covenant::controller::database::rotation::Rotation;
use harness::world::fixtures::credential;
use harness::{Finished as _, cluster};

use super::Team;

const NAMESPACE: &str = "covenant-credentials";

#[test]
fn credential_is_stored_with_its_identity_and_stale_writes_conflict() {
    let team = Team::new("store");
    let store = team.store();
    let owner = Owner { name: "orders", uid: &format!("store-{}", team.tenant_uid) };
    team.runtime.block_on(async {
        assert!(store.read(owner.uid).await.unwrap().is_none());
        let first = credential("first");
        let created = store.create(&owner, &first).await.unwrap();
        assert_eq!(created.credential, first);
        assert_eq!(store.create(&owner, &first).await.unwrap_err(), StoreError::Conflict);

        let evidence = ServerIdentity {
            system_identifier: "7012345678901234567".into(),
            database_oid: 16_400,
            role_oid: 16_399,
        };
        let rotating = Credential {
            next: Some(Password::new("second".into())),
            rotation: Rotation {
                database: Requests { rotate: Some("2026-12".into()), revoke: None },
                is_reset: true,
                ..Rotation::default()
            },
            evidence: Some(evidence),
            ..first.clone()
        };
        store.replace(&owner, &created, &rotating).await.unwrap();
        let read = store.read(owner.uid).await.unwrap().unwrap();
        assert_eq!(read.credential, rotating);

        // A write based on the outdated version `created` must conflict.
        assert_eq!(store.replace(&owner, &created, &first).await.unwrap_err(), StoreError::Conflict);

        let rotated = Credential { password: Password::new("second".into()), next: None, ..rotating };
        store.replace(&owner, &read, &rotated).await.unwrap();
        assert_eq!(store.read(owner.uid).await.unwrap().unwrap().credential, rotated);

        let object = cluster()
            .kubectl(&["get", "secret", owner.uid, "--namespace", NAMESPACE, "-o", "json"])
            .success();
        assert!(!object.contains("ownerReferences"), "{object}");
        assert!(!object.contains("next-password"), "{object}");
        store.remove(owner.uid).await.unwrap();
        assert!(store.read(owner.uid).await.unwrap().is_none());
        store.remove(owner.uid).await.unwrap();
    });
    // No manifest contains this namespace, so the credential store must have created it.
    cluster().kubectl(&["get", "namespace", NAMESPACE]).success();
}

#[test]
fn damaged_credential_is_not_treated_as_missing() {
    let team = Team::new("damaged");
    let store = team.store();
    let owner = Owner { name: "orders", uid: &format!("damaged-{}", team.tenant_uid) };
    team.runtime.block_on(store.create(&owner, &credential("first"))).unwrap();
    let edit = r#"{"data": {"password": null}}"#;
    cluster()
        .kubectl(&["patch", "secret", owner.uid, "--namespace", NAMESPACE, "--type=merge", "--patch", edit])
        .success();
    let error = team.runtime.block_on(store.read(owner.uid)).unwrap_err();
    let expected = format!(
        "Secret {NAMESPACE}/{} has no key password; ask a cluster administrator to restore it from a backup",
        owner.uid
    );
    assert_eq!(error, StoreError::Refused(expected));
}
