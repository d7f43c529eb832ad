//! Tests the admission policies `covenant-database-bind`, `covenant-database-reopen` and `covenant-database-policy`, with
//! users that have the ClusterRoles from `manifests/`.

use harness::user::User;
use harness::{Finished, assert_contains, cluster, eventually};
use serde_json::{Value, json};

const DATABASES: &str = "postgresqldatabases.database.ayatori.ddupan.top";
const GROUP: &str = "database.ayatori.ddupan.top";

fn denied_by(policy: &str) -> String {
    format!("ValidatingAdmissionPolicy '{policy}' with binding '{policy}' denied request: ")
}

fn tenant_ref() -> Value {
    json!({"namespace": "shop", "name": "shop", "uid": "0b5f6dd5-6d1c-4a5e-9d0e-1f8c2f3a4b5c"})
}

fn database(name: &str, tenant_ref: Option<Value>) -> Value {
    let mut database = json!({
        "apiVersion": format!("{GROUP}/v1alpha1"), "kind": "PostgreSQLDatabase", "metadata": {"name": name},
        "spec": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop", "source": "Provision"},
    });
    if let Some(tenant_ref) = tenant_ref {
        database["spec"]["tenantRef"] = tenant_ref;
    }
    database
}

fn resource_admin(name: &str) -> User {
    User::new(name).with_cluster_role("covenant-resource-admin")
}

fn create(user: &User, object: &Value) -> covenant::controlplane::Output {
    user.kubectl(&["create", "-f", "-"], &object.to_string())
}

fn patch(user: &User, name: &str, edit: &Value) -> covenant::controlplane::Output {
    user.kubectl(&["patch", DATABASES, name, "--type=merge", "--patch", &edit.to_string()], "")
}

/// Repeats the patch as a dry run until it is denied, and returns the error. It polls because a newly installed policy takes
/// a moment to become active.
fn refusal(user: &User, name: &str, edit: &Value) -> String {
    let edit = edit.to_string();
    let dry_run = ["patch", DATABASES, name, "--dry-run=server", "--type=merge", "--patch", &edit];
    eventually(&format!("the edit of {name} is refused"), || {
        let output = user.kubectl(&dry_run, "");
        (!output.is_success()).then_some(output.stderr)
    })
}

/// Patches the Database's status, as the controller would.
fn set_status(name: &str, status: &Value) {
    let edit = json!({"status": status}).to_string();
    cluster()
        .kubectl(&["patch", DATABASES, name, "--subresource=status", "--type=merge", "--patch", &edit])
        .success();
}

/// Creates a Database with `spec.tenantRef` set. It does so as the cluster administrator, who passes every policy's
/// permission check.
fn bound(name: &str) {
    cluster()
        .kubectl_with_input(&["create", "-f", "-"], &database(name, Some(tenant_ref())).to_string())
        .success();
}

#[test]
fn creating_a_bound_or_reserved_database_requires_bind() {
    let admin = resource_admin("bind-create");
    let refused = |object: &Value, name: &str, why: &str| {
        let answer = create(&admin, object).failure();
        let expected = format!(
            "postgresqldatabases.{GROUP} \"{name}\" is forbidden: {}user \"bind-create\" must be allowed to bind postgresqldatabases.{GROUP} \"{name}\": {why}",
            denied_by("covenant-database-bind")
        );
        assert!(answer.trim_end().ends_with(&expected), "{answer}\nexpected:\n{expected}");
    };
    let set = "spec.tenantRef is set by the controller; to request a database, create a PostgreSQLTenant";
    refused(&database("bind-create-1", Some(tenant_ref())), "bind-create-1", set);
    let reserved = "names that start with \"tenant-\" are reserved for the controller; choose another name";
    refused(&database("tenant-0b5f6dd5", None), "tenant-0b5f6dd5", reserved);

    let mut generated = database("", None);
    generated["metadata"] = json!({"generateName": "tenant-"});
    let answer = create(&admin, &generated).failure();
    assert!(answer.contains(&denied_by("covenant-database-bind")), "{answer}");
    assert!(answer.trim_end().ends_with(reserved), "{answer}");

    create(&admin, &database("bind-create-2", None)).success();
    create(&admin, &database("my-tenant-1", None)).success();
    let controller = User::new("bind-controller").with_cluster_role("covenant-controller");
    create(&controller, &database("tenant-1c6e7ff6", Some(tenant_ref()))).success();
}

#[test]
fn setting_tenant_ref_requires_bind() {
    let admin = resource_admin("bind-update");
    create(&admin, &database("bind-update-1", None)).success();
    let edit = json!({"spec": {"tenantRef": tenant_ref()}});
    let answer = patch(&admin, "bind-update-1", &edit).failure();
    assert!(answer.contains(&denied_by("covenant-database-bind")), "{answer}");
    let replaced = database("bind-update-1", Some(tenant_ref()));
    let answer = admin.kubectl(&["replace", "-f", "-"], &replaced.to_string()).failure();
    assert!(answer.contains(&denied_by("covenant-database-bind")), "{answer}");

    // The policy protects only `spec.tenantRef`. `admin` may edit the other fields, both before and after `repair` sets
    // `spec.tenantRef`.
    patch(&admin, "bind-update-1", &json!({"spec": {"reclaimPolicy": "Delete"}})).success();
    let repair = User::new("bind-repair").with_cluster_role("covenant-database-repair");
    patch(&repair, "bind-update-1", &edit).success();
    patch(&admin, "bind-update-1", &json!({"metadata": {"labels": {"team": "shop"}}})).success();
    patch(&admin, "bind-update-1", &json!({"spec": {"reclaimPolicy": "Retain"}})).success();
    // An RBAC rule with `resourceNames` grants `bind` for the named Database only.
    let named = User::new("bind-named").with_cluster_rules(&json!([
        {"apiGroups": [GROUP], "resources": ["postgresqldatabases"], "verbs": ["get", "create", "patch"]},
        {"apiGroups": [GROUP], "resources": ["postgresqldatabases"], "resourceNames": ["bind-named-1"], "verbs": ["bind"]},
    ]));
    create(&named, &database("bind-named-1", Some(tenant_ref()))).success();
    let answer = create(&named, &database("bind-named-2", Some(tenant_ref()))).failure();
    assert!(answer.contains(&denied_by("covenant-database-bind")), "{answer}");
}

#[test]
fn removing_tenant_ref_requires_reopen() {
    bound("reopen-1");
    let repair = User::new("reopen-repair").with_cluster_role("covenant-database-repair");
    let edit = json!({"spec": {"tenantRef": null}});
    let expected = format!(
        "{}user \"reopen-repair\" must be allowed to reopen postgresqldatabases.{GROUP} \"reopen-1\": removing spec.tenantRef makes the database available to another tenant",
        denied_by("covenant-database-reopen")
    );
    let answer = refusal(&repair, "reopen-1", &edit);
    assert!(answer.trim_end().ends_with(&expected), "{answer}\nexpected:\n{expected}");
    patch(&repair, "reopen-1", &edit).failure();

    let admin = resource_admin("reopen-admin");
    patch(&admin, "reopen-1", &edit).success();
}

#[test]
fn neither_a_replace_nor_a_user_without_reopen_lets_tenants_in() {
    let admin = resource_admin("replace-admin");
    let repair = User::new("replace-repair").with_cluster_role("covenant-database-repair");
    let finalizers = json!({"metadata": {"finalizers": [format!("{GROUP}/database-protection")]}});
    let annotate =
        |name: &str, value: Value| json!({"metadata": {"annotations": {format!("{GROUP}/{name}"): value}}});
    let replace = |object: &Value| admin.kubectl(&["replace", "-f", "-"], &object.to_string());
    let assert_irreplaceable = |name: &str| {
        patch(&admin, name, &finalizers).success();
        let answer = replace(&database(name, None)).failure();
        assert_contains(&answer, &["would offer its data to any Tenant", "Replace=true"]);
        patch(&admin, name, &json!({"metadata": {"finalizers": null}})).success();
    };

    bound("replace-bound");
    assert_irreplaceable("replace-bound");
    for name in ["drop-requested", "reserved-for", "last-tenant", "former-uid"] {
        create(&admin, &database(name, None)).success();
        patch(&admin, name, &annotate(name, json!("shop/shop"))).success();
        assert_irreplaceable(name);

        assert_contains(&refusal(&repair, name, &annotate(name, Value::Null)), &["allowed to reopen", name]);
        patch(&admin, name, &annotate(name, Value::Null)).success();
    }

    // Anyone who may create a Database may reserve it, and a replace may keep the reservation.
    let creator = User::new("replace-create").with_cluster_rules(
        &json!([{"apiGroups": [GROUP], "resources": ["postgresqldatabases"], "verbs": ["create"]}]),
    );
    let mut unused = database("replace-unused", None);
    unused["metadata"]["annotations"] = json!({format!("{GROUP}/reserved-for"): "shop/shop"});
    create(&creator, &unused).success();
    patch(&admin, "replace-unused", &finalizers).success();
    replace(&unused).success();
}

#[test]
fn takeover_and_abandon_require_reopen() {
    let repair = User::new("annotate-repair").with_cluster_role("covenant-database-repair");
    let admin = resource_admin("annotate-admin");
    create(&admin, &database("annotate-1", None)).success();
    let annotate = |name: &str, value: &str| json!({"metadata": {"annotations": {format!("database.ayatori.ddupan.top/{name}"): value}}});
    for name in ["abandon", "former-uid", "reserved-for", "last-tenant", "access-checked", "reopened"] {
        let answer = refusal(&repair, "annotate-1", &annotate(name, "one"));
        let expected = format!(
            "{}user \"annotate-repair\" must be allowed to reopen postgresqldatabases.{GROUP} \"annotate-1\": the annotation {GROUP}/{name} decides who gets the data on the server, or whether it is kept",
            denied_by("covenant-database-reopen")
        );
        assert!(answer.trim_end().ends_with(&expected), "{answer}\nexpected:\n{expected}");
        patch(&admin, "annotate-1", &annotate(name, "one")).success();
        patch(&repair, "annotate-1", &annotate(name, "two")).failure();
    }
    // Editing other annotations does not require the RBAC verb `reopen`, even though the Database now has the protected
    // annotations `abandon` and `former-uid`.
    patch(&repair, "annotate-1", &annotate("rotate", "now")).success();

    // Creating a Database that already has the `former-uid` annotation also requires `reopen`.
    let named = User::new("annotate-create").with_cluster_rules(&json!([
        {"apiGroups": [GROUP], "resources": ["postgresqldatabases"], "verbs": ["create"]},
    ]));
    let mut new = database("annotate-2", None);
    new["metadata"]["annotations"] = annotate("former-uid", "one")["metadata"]["annotations"].clone();
    let answer = create(&named, &new).failure();
    assert!(answer.contains(&denied_by("covenant-database-reopen")), "{answer}");
    create(&admin, &new).success();
}

#[test]
#[ignore = "slow"]
fn nobody_reopens_a_database_that_is_being_released_or_deleted() {
    let edit = json!({"spec": {"tenantRef": null}});
    let admin = resource_admin("reopen-when");
    bound("reopen-releasing");
    set_status("reopen-releasing", &json!({"phase": "Releasing"}));
    let answer = refusal(&admin, "reopen-releasing", &edit);
    let releasing = "spec.tenantRef cannot be removed while the database is being released, wait until its phase is Released";
    assert!(answer.trim_end().ends_with(releasing), "{answer}");
    set_status("reopen-releasing", &json!({"phase": "Released"}));
    patch(&admin, "reopen-releasing", &edit).success();

    bound("reopen-deleting");
    let finalizer = json!({"metadata": {"finalizers": ["example.com/hold"]}});
    patch(&admin, "reopen-deleting", &finalizer).success();
    admin.kubectl(&["delete", DATABASES, "reopen-deleting", "--wait=false"], "").success();
    let answer = patch(&admin, "reopen-deleting", &edit).failure();
    assert_contains(
        &answer,
        &["spec.tenantRef cannot be removed from a database that is being deleted", "undo-a-deletion.md"],
    );
    patch(&admin, "reopen-deleting", &json!({"metadata": {"finalizers": null}})).success();
}

#[test]
fn the_reclaim_policy_is_frozen_from_the_release_or_the_deletion_on() {
    let admin = resource_admin("policy-admin");
    let to_delete = json!({"spec": {"reclaimPolicy": "Delete"}});
    bound("policy-1");
    set_status(
        "policy-1",
        &json!({"phase": "Released", "release": {"policy": "Retain", "tenantRef": tenant_ref()}}),
    );
    let answer = refusal(&admin, "policy-1", &to_delete);
    assert_contains(
        &answer,
        &["spec.reclaimPolicy", "to drop the data of a Released database, use covenant drop"],
    );
    // A patch that changes the reclaim policy and removes `tenantRef` at the same time is denied too.
    let both = json!({"spec": {"reclaimPolicy": "Delete", "tenantRef": null}});
    patch(&admin, "policy-1", &both).failure();
    patch(&admin, "policy-1", &json!({"metadata": {"labels": {"team": "shop"}}})).success();
    // Removing `reclaimPolicy` is allowed, because it defaults to Retain, which is the current value.
    patch(&admin, "policy-1", &json!({"spec": {"reclaimPolicy": null}})).success();

    patch(&admin, "policy-1", &json!({"spec": {"tenantRef": null}})).success();
    patch(&admin, "policy-1", &to_delete).failure();
    set_status("policy-1", &json!({"release": null, "lastRelease": {"policy": "Retain"}}));
    patch(&admin, "policy-1", &to_delete).success();

    create(&admin, &database("policy-2", None)).success();
    patch(&admin, "policy-2", &json!({"metadata": {"finalizers": ["example.com/hold"]}})).success();
    admin.kubectl(&["delete", DATABASES, "policy-2", "--wait=false"], "").success();
    let answer = patch(&admin, "policy-2", &to_delete).failure();
    assert_contains(
        &answer,
        &["spec.reclaimPolicy is frozen, the database is being deleted", "undo-a-deletion.md"],
    );
    patch(&admin, "policy-2", &json!({"metadata": {"finalizers": null}})).success();
}

#[test]
fn a_resource_admin_may_reopen_but_not_bind_write_a_status_or_edit_tenants() {
    let admin = resource_admin("roles-admin");
    let databases = format!("postgresqldatabases.{GROUP}");
    for (verb, resource, expected) in [
        ("reopen", databases.as_str(), true),
        ("bind", databases.as_str(), false),
        ("update", "postgresqldatabases.database.ayatori.ddupan.top/status", false),
        ("list", "postgresqltenants.database.ayatori.ddupan.top", true),
        ("update", "postgresqltenants.database.ayatori.ddupan.top", false),
    ] {
        assert_eq!(admin.may(None, verb, resource, ""), expected, "{verb} {resource}");
    }
}
