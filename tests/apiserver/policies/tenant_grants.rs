//! Tests the admission policy `covenant-tenant-grants`. To add or widen a grant, a user needs `get` on the Tenant's Secret.

use harness::user::User;
use harness::{Finished as _, cluster, wait_until};
use serde_json::{Value, json};

const NAMESPACE: &str = "policy-grants";
const REFUSAL: &str = "spec.grants needs the permission get on";

fn grant(namespace: Option<&str>, name: &str, access: &str) -> Value {
    json!({"tenantRef": {"namespace": namespace, "name": name}, "access": access})
}

#[test]
fn only_a_reader_of_the_secret_may_give_more_access() {
    cluster().kubectl(&["create", "namespace", NAMESPACE]).success();
    let secret = json!([{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"],
        "resourceNames": ["main-orders-postgresql"]}]);
    let editor = User::new("grants-editor").with_cluster_role("covenant-tenant-editor");
    let owner =
        User::new("grants-owner").with_cluster_role("covenant-tenant-editor").with_rules(NAMESPACE, &secret);
    let reader = grant(Some("analytics"), "reports", "ReadOnly");
    let writer = grant(None, "web", "ReadWrite");
    let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
        "metadata": {"name": "orders", "namespace": NAMESPACE},
        "spec": {"provision": {"instanceRef": {"name": "main"}}, "grants": [reader, writer]}})
    .to_string();
    wait_until("a new Tenant with grants is refused", || {
        let answer = editor.kubectl(&["create", "--dry-run=server", "-f-"], &tenant);
        answer.stderr.contains(&format!("{REFUSAL} the Secret \"main-orders-postgresql\""))
    });
    owner.kubectl(&["create", "-f-"], &tenant).success();

    let may = |user: &User, spec: &Value| {
        let patch = format!("--patch={}", json!({"spec": spec}));
        let answer = user.kubectl(
            &["patch", "pgt/orders", "-n", NAMESPACE, "--type=merge", "--dry-run=server", &patch],
            "",
        );
        assert!(answer.is_success() || answer.stderr.contains(REFUSAL), "{spec}: {}", answer.stderr);
        answer.is_success()
    };
    for harmless in [
        json!({"grants": null, "secretName": "other"}),
        json!({"grants": [writer]}),
        json!({"grants": [grant(Some(NAMESPACE), "web", "ReadOnly"), reader]}),
        json!({"extensions": ["citext"]}),
    ] {
        assert!(may(&editor, &harmless), "{harmless}");
    }
    for wider in [
        json!({"grants": [reader, writer, grant(None, "third", "ReadOnly")]}),
        json!({"grants": [grant(Some("analytics"), "reports", "ReadWrite")]}),
        json!({"grants": [grant(None, "reports", "ReadOnly")]}),
        json!({"provision": {"database": "other"}}),
    ] {
        assert!(!may(&editor, &wider), "{wider}");
        assert!(may(&owner, &wider), "{wider}");
    }
    // These edits lead to another Secret, which `owner` may not read.
    for other_secret in
        [json!({"secretName": "other"}), json!({"provision": null, "databaseRef": {"name": "legacy"}})]
    {
        assert!(!may(&owner, &other_secret), "{other_secret}");
    }
    editor.kubectl(&["delete", "-f-"], &tenant).success();
}
