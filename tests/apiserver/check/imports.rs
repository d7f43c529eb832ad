//! `covenant check --server` on the manifests of an import. No controller runs; the test writes what it would.

use std::path::Path;

use harness::program::covenant;
use harness::{cluster, namespace, temporary_folder};
use serde_json::{Value, json};

const API: &str = "database.ayatori.ddupan.top/v1alpha1";

/// Whether `check --server` warns that the Database of a Tenant cannot be bound.
fn warns(input: &[&Value], old: Option<&Path>) -> bool {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": input}).to_string();
    let mut arguments = vec!["check", "--server", "-o", "json", "-"];
    if let Some(old) = old {
        std::fs::write(old, &list).unwrap();
        arguments.extend(["--old", old.to_str().unwrap()]);
    }

    let run = covenant(cluster().kubeconfig(), &arguments, &list);
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);
    run.out.contains("cannot be bound now")
}

#[test]
fn the_manifest_of_a_database_keeps_its_stored_binding() {
    let name = &namespace("import");
    let database = json!({"apiVersion": API, "kind": "PostgreSQLDatabase", "metadata": {"name": name},
        "spec": {"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders", "source": "Import",
            "credentialRef": {"mount": "kubernetes", "path": "orders"}}});
    let tenant = |tenant: &str| {
        json!({"apiVersion": API, "kind": "PostgreSQLTenant", "metadata": {"name": tenant, "namespace": name},
            "spec": {"databaseRef": {"name": name}}})
    };
    let owner = tenant("owner");
    let change = |patch: Value| cluster().patch("PostgreSQLDatabase", "", name, &patch);
    let mark = |value: Value| json!({"metadata": {"annotations": {"database.ayatori.ddupan.top/drop-requested": value}}});
    cluster().create(&database);
    assert!(warns(&[&database, &owner], None), "it is not verified yet");

    let status = format!("/apis/{API}/postgresqldatabases/{name}/status");
    assert_eq!(cluster().patch_path(&status, &json!({"status": {"phase": "Available"}})).code, 200);
    assert!(!warns(&[&database, &owner], None));

    change(mark(json!("2026-10-10T08:30:00Z")));
    assert!(warns(&[&database, &owner], None), "it is marked for a drop");
    change(mark(Value::Null));

    let uid = cluster().create(&owner)["metadata"]["uid"].clone();
    change(json!({"spec": {"tenantRef": {"namespace": name, "name": "owner", "uid": uid}}}));
    assert!(!warns(&[&database, &owner], None));
    assert!(!warns(&[&database, &owner], Some(&temporary_folder().join(format!("{name}.json")))));
    assert!(warns(&[&database, &tenant("rival")], None));
}
