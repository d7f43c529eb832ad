//! Tests the contents of a Tenant's Secret, and that the controller restores it after a user edits or deletes it.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::controller::database::credentials::{Credential, Password};
use covenant::controller::database::delivery::DeliveryError;
use harness::world::fixtures::credential;
use harness::{Finished as _, cluster};
use serde_json::{Value, json};

use super::{Delivered, SECRET, Team, tenant};

fn text(secret: &Value, key: &str) -> String {
    String::from_utf8(STANDARD.decode(secret["data"][key].as_str().unwrap()).unwrap()).unwrap()
}

#[test]
fn a_tenant_gets_its_secret_and_nothing_is_written_twice() {
    let team = Team::new("delivered");
    let login = credential("first");
    assert_eq!(team.deliver(&login), Ok(Delivered::Written));
    let secret = team.secret();
    assert_eq!(secret["type"], "servicebinding.io/postgresql");
    assert_eq!(
        text(&secret, "uri"),
        "postgresql://orders:first@main.db.example.com:5432/orders?sslmode=verify-full"
    );
    assert_eq!(secret["metadata"]["annotations"]["secrets.codepop.tech/rotated-at"], "2026-12-24T18:00:00Z");
    let owner = &secret["metadata"]["ownerReferences"][0];
    assert_eq!((&owner["uid"], &owner["controller"]), (&json!(team.tenant_uid), &json!(false)));

    assert_eq!(team.deliver(&login), Ok(Delivered::Unchanged));
    assert_eq!(team.secret()["metadata"]["resourceVersion"], secret["metadata"]["resourceVersion"]);

    let login = Credential {
        password: Password::new("second".into()),
        changed_at: "2026-12-25T18:00:00Z".parse().unwrap(),
        ..login
    };
    assert_eq!(team.deliver(&login), Ok(Delivered::Written));
    let secret = team.secret();
    assert_eq!(text(&secret, "password"), "second");
    assert_eq!(secret["metadata"]["annotations"]["secrets.codepop.tech/rotated-at"], "2026-12-25T18:00:00Z");
}

#[test]
fn edited_immutable_or_deleted_secret_is_restored() {
    let team = Team::new("put-back");
    let login = credential("first");
    team.deliver(&login).unwrap();
    let whole = team.secret();
    let put_back = |what: &str| {
        assert_eq!(team.deliver(&login), Ok(Delivered::Written), "{what}");
        let secret = team.secret();
        assert_eq!(secret["data"], whole["data"], "{what}");
        assert_eq!(secret["metadata"]["ownerReferences"], whole["metadata"]["ownerReferences"], "{what}");
        assert!(secret["immutable"].is_null(), "{what}");
        assert_eq!(team.deliver(&login), Ok(Delivered::Unchanged), "{what}");
        secret
    };
    for edit in [
        json!({"data": {"password": "eA==", "more": "eA==", "host": null}}),
        json!({"metadata": {"ownerReferences": null}}),
        json!({"metadata": {"labels": null, "annotations": null}}),
    ] {
        team.edit(&edit);
        put_back(&edit.to_string());
    }
    // Restoring the password must preserve a label that the team has added.
    team.edit(&json!({"metadata": {"labels": {"team": "shop"}}, "data": {"password": "eA=="}}));
    assert_eq!(put_back("beside a label")["metadata"]["labels"]["team"], "shop");

    team.edit(&json!({"immutable": true, "data": {"password": "eA=="}}));
    put_back("immutable");
    cluster().kubectl(&["delete", "secret", SECRET, "--namespace", &team.namespace]).success();
    put_back("deleted");
}

#[test]
fn a_secret_that_is_not_ours_is_never_touched() {
    let team = Team::new("taken");
    let other = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": SECRET, "namespace": team.namespace},
        "stringData": {"password": "theirs"}});
    cluster().kubectl_with_input(&["create", "-f", "-"], &other.to_string()).success();
    let before = team.secret();
    let login = credential("ours");
    let Err(DeliveryError::NameTaken(why)) = team.deliver(&login) else { panic!("not taken") };
    let remedy = format!("kubectl delete secret {SECRET} --namespace {}", team.namespace);
    assert!(why.contains("was not made by Covenant"), "{why}");
    assert!(why.ends_with(&remedy), "{why}");
    assert_eq!(team.secret(), before);
    // Delete the conflicting Secret, as the error message suggests.
    cluster().kubectl(&["delete", "secret", SECRET, "--namespace", &team.namespace]).success();
    assert_eq!(team.deliver(&login), Ok(Delivered::Written));

    // A second Tenant that uses the same Secret name must not overwrite the first Tenant's Secret.
    let mut delivery = team.delivery(&login);
    let other = tenant(&team.namespace, "other");
    (delivery.tenant, delivery.tenant_uid) = ("other", &other);
    let error = team
        .runtime
        .block_on(covenant::controller::database::delivery::sync(&team.client, &delivery, true))
        .unwrap_err();
    assert!(error.to_string().contains("belongs to another Tenant and will be deleted"), "{error}");
    assert_eq!(team.deliver(&login), Ok(Delivered::Unchanged));
}
