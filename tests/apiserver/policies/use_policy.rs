//! Tests the admission policy `covenant-use`. A Tenant may reference an Instance or Database only if its namespace was
//! granted the verb `use` on it.

use harness::installation::shipped;
use harness::{Finished as _, cluster, wait_until};
use serde_json::{Value, json};

#[test]
fn a_namespace_needs_the_verb_use_on_what_its_tenants_name() {
    let cluster = cluster();
    let apply = |name: &str, spec: &Value, flags: &[&str]| {
        let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
            "metadata": {"name": name, "namespace": "default"}, "spec": spec});
        cluster.kubectl_with_input(&[&["apply", "-f", "-"], flags].concat(), &tenant.to_string())
    };
    let on = |instance: &str| json!({"provision": {"instanceRef": {"name": instance}}});
    let refusal = |name: &str, spec: &Value| apply(name, spec, &["--dry-run=server"]).stderr;
    apply("early", &on("main"), &[]).success();
    cluster.kubectl(&["apply", "-k", &shipped("use-policy")]).success();

    let denied = r#"namespace "default" may not use postgresqlinstances "main": ask a cluster administrator"#;
    wait_until("the policy is in force", || refusal("shop", &on("main")).contains(denied));
    let import = json!({"databaseRef": {"name": "legacy"}});
    assert!(refusal("shop", &import).contains(r#"may not use postgresqldatabases "legacy""#));
    cluster.kubectl(&["label", "pgt", "early", "-n", "default", "still=editable"]).success();

    let role = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "use-main"},
        "rules": [{"apiGroups": ["database.ayatori.ddupan.top"], "resources": ["postgresqlinstances"],
            "resourceNames": ["main"], "verbs": ["use"]}]});
    cluster.kubectl_with_input(&["apply", "-f", "-"], &role.to_string()).success();
    let group = "--group=system:serviceaccounts:default";
    cluster
        .kubectl(&["create", "clusterrolebinding", "uses-main", "--clusterrole=use-main", group])
        .success();
    wait_until("the grant is in force", || apply("shop", &on("main"), &[]).is_success());
    assert!(refusal("shop", &on("other")).contains(r#"may not use postgresqlinstances "other""#));
}
