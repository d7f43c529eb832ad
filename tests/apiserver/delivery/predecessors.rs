//! A Secret or a stored credential passes to a successor only when a read shows that its former object is gone.

use covenant::api::postgresql_database::ServerIdentity;
use covenant::controller::database::credentials::{Credential, Owner, StoreError};
use covenant::controller::database::delivery::{Delivery, DeliveryError, sync};
use harness::fault::Fault;
use harness::lab::{DATABASE, GROUP, Lab, uid};
use harness::world::fixtures::credential;
use harness::{Finished as _, cluster};
use serde_json::json;

use super::{Team, tenant};

/// Makes the next read of this resource fail.
fn fail_next_read(team: &Team, resource: &'static str) {
    team.proxy.on_reads(1, Fault::Answer(503), move |read| read.resource().first() == Some(&resource));
}

#[test]
#[ignore = "slow"]
fn a_credential_is_kept_until_its_database_is_known_to_be_gone() {
    let team = Team::new("former-credential");
    let store = team.store();
    let former = uid(&cluster().create(&json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": DATABASE,
        "metadata": {"name": "orders"}, "spec": Lab::database_spec("orders")})));
    let identity = ServerIdentity { system_identifier: "7".into(), database_oid: 16_400, role_oid: 16_399 };
    let login = Credential { evidence: Some(identity), ..credential("kept") };
    team.runtime.block_on(store.create(&Owner { name: "orders", uid: &former }, &login)).unwrap();
    let forget = || team.runtime.block_on(store.forget_former(&former, &login));
    let is_stored = || team.runtime.block_on(store.read(&former)).map(|stored| stored.is_some());

    fail_next_read(&team, "secrets");
    assert!(
        matches!(is_stored(), Err(StoreError::Unavailable(_))),
        "an unreadable credential is not a lost one"
    );

    forget().unwrap();
    assert_eq!(is_stored(), Ok(true), "its Database exists");

    fail_next_read(&team, "postgresqldatabases");
    assert!(matches!(forget(), Err(StoreError::Unavailable(_))), "an unreadable Database is not gone");
    assert_eq!(is_stored(), Ok(true));

    cluster().kubectl(&["delete", "pgdb", "orders"]).success();
    forget().unwrap();
    assert_eq!(is_stored(), Ok(false));
}

#[test]
#[ignore = "slow"]
fn a_secret_without_an_owner_passes_only_from_a_tenant_that_is_gone_to_one_with_its_login() {
    let team = Team::new("former-secret");
    let login = credential("first");
    team.deliver(&login).unwrap();
    team.edit(&json!({"metadata": {"ownerReferences": null}}));
    let successor = tenant(&team.namespace, "successor");
    let deliver_for = |login_role| {
        let delivery =
            Delivery { tenant: "successor", tenant_uid: &successor, login_role, ..team.delivery(&login) };
        team.runtime.block_on(sync(&team.client, &delivery, true))
    };

    assert!(matches!(deliver_for("orders"), Err(DeliveryError::NameTaken(_))), "its Tenant exists");

    cluster().kubectl(&["delete", "pgt", "orders", "--namespace", &team.namespace]).success();
    assert!(matches!(deliver_for("other"), Err(DeliveryError::NameTaken(_))), "it has another login");

    fail_next_read(&team, "postgresqltenants");
    assert!(matches!(deliver_for("orders"), Err(DeliveryError::Unavailable(_))), "the Tenants are unknown");

    deliver_for("orders").unwrap();
    assert_eq!(team.secret()["metadata"]["ownerReferences"][0]["uid"], successor);
}
