//! Tests the admission policy `covenant-tenant-delivery`. To set labels or annotations in a Tenant's `spec.delivery`, a user
//! needs `get` and `patch` on the Tenant's Secret.

use harness::user::User;
use harness::{Finished as _, cluster, wait_until};
use serde_json::{Value, json};

#[test]
fn labels_need_get_and_patch_on_the_delivered_secret() {
    let user = User::new("labeller").with_cluster_role("covenant-tenant-editor");
    let create = |name: &str, delivery: Value| {
        let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"provision": {"instanceRef": {"name": "main"}}, "delivery": delivery}});
        user.kubectl(&["create", "--dry-run=server", "-f", "-"], &tenant.to_string())
    };
    let is_refused = |name: &str, field: &str| {
        create(name, json!({field: {"copy": "yes"}})).stderr.contains("needs the permissions get and patch")
    };
    wait_until("keys need no permission", || create("shop", json!({"keys": {"a": "b"}})).is_success());
    wait_until("labels are refused", || is_refused("shop", "labels"));
    assert!(is_refused("shop", "annotations"));

    let secret = "--resource-name=main-shop-postgresql";
    cluster()
        .kubectl(&[
            "create",
            "role",
            "labeller",
            "-n",
            "default",
            "--verb=get,patch",
            "--resource=secrets",
            secret,
        ])
        .success();
    cluster()
        .kubectl(&[
            "create",
            "rolebinding",
            "labeller",
            "-n",
            "default",
            "--role=labeller",
            "--user=labeller",
        ])
        .success();
    wait_until("labels are accepted", || create("shop", json!({"labels": {"copy": "yes"}})).is_success());
    assert!(is_refused("other", "labels"));
}
