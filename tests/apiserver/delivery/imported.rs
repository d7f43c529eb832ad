//! Tests reading the Secret in which an administrator provides the login of an imported database.

use covenant::controller::database::credentials::{Owner, StoreError};
use harness::world::fixtures::credential;
use harness::{Finished as _, cluster};
use serde_json::json;

use super::Team;

const NAMESPACE: &str = "covenant-credentials";

#[test]
fn an_import_is_refused_unless_its_secret_has_a_complete_unused_login() {
    let team = Team::new("imported");
    let store = team.store();
    let import = |mount: &str, path: &str| {
        team.runtime.block_on(store.imported(mount, path)).map(|stored| stored.credential)
    };
    let refused = |mount: &str, path: &str, why: &str| {
        let error = import(mount, path).unwrap_err();
        assert!(matches!(&error, StoreError::Refused(text) if text.contains(why)), "{error:?}");
    };
    // Importing another Database's credential must be refused while that Database exists. Create such a Database and store
    // its credential. This also creates the namespace `covenant-credentials`.
    let name = format!("imported-{}", team.namespace);
    let database = json!({
        "apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLDatabase", "metadata": {"name": name},
        "spec": {"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders", "source": "Provision"},
    });
    let uid = ["create", "-f", "-", "-o", "jsonpath={.metadata.uid}"];
    let uid = cluster().kubectl_with_input(&uid, &database.to_string()).success();
    team.runtime.block_on(store.create(&Owner { name: &name, uid: &uid }, &credential("kept"))).unwrap();
    refused(
        "kubernetes",
        &uid,
        &format!("is in use by PostgreSQLDatabase {name}: first set reclaimPolicy to Retain"),
    );
    cluster().kubectl(&["delete", "postgresqldatabases.database.ayatori.ddupan.top", &name]).success();
    assert_eq!(import("kubernetes", &uid).unwrap().password.expose(), "kept");

    refused("secret", "legacy", "with mount set to kubernetes");
    refused("kubernetes", "teams/legacy", "must name a Secret in namespace covenant-credentials");
    let legacy = format!("legacy-{}", team.namespace);
    refused("kubernetes", &legacy, "there is none named");
    let secret = |data: serde_json::Value| {
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": legacy, "namespace": NAMESPACE}, "stringData": data});
        cluster().kubectl_with_input(&["apply", "-f", "-"], &secret.to_string()).success();
    };
    secret(json!({"username": "legacy"}));
    refused("kubernetes", &legacy, "has no key password");
    secret(json!({"username": "legacy", "password": "old"}));
    let login = import("kubernetes", &legacy).unwrap();
    assert_eq!((login.username.as_str(), login.password.expose()), ("legacy", "old"));
}
