//! Secrets that must not be used, and what can be missing.

use covenant::api::names::{MANAGED_BY, MANAGED_BY_LABEL, TENANT_UID_LABEL};
use harness::lab::{TENANT, uid};
use harness::world::new_database;
use serde_json::json;

use super::{SECRET, Team};

const TYPE: &str = "servicebinding.io/postgresql";

pub fn an_unfit_key_starts_no_program(team: &Team<'_>) {
    let secret = team.world.secret("orders");
    let password = secret["password"].as_str().unwrap();

    for (key, value) in [
        ("host", Some("localhost,127.0.0.1")),
        ("host", Some("/no/such/folder")),
        ("host", Some("")),
        ("port", Some("1,2")),
        ("port", Some("65536")),
        ("database", Some("dbname=orders sslkeylogfile=written")),
        ("database", Some("postgresql:///orders")),
        ("database", None),
        ("username", Some("orders@localhost")),
        ("username", Some("__orders")),
        ("password", Some("")),
        ("password", Some("cut\0off")),
        ("password", None),
        ("sslmode", Some("prefer")),
        ("sslmode", None),
        ("ca.crt", Some("hunter2")),
    ] {
        team.with_keys(&json!({key: value}), || {
            let message = team.assert_refused("pgt/orders", &format!("the key \"{key}\" does not hold"));

            assert!(!message.contains(password), "{key}");
            if let Some(value) = value.filter(|value| !value.is_empty()) {
                assert!(!message.contains(value), "{message}");
            }
        });
    }

    team.with_keys(&json!({"port": "none", "password": ""}), || {
        let message = team.assert_refused("pgt/orders", "the key \"port\"");
        assert!(message.contains("the key \"password\""), "{message}");
    });

    team.with_keys(&json!({"uri": "no URL", "hostaddr": "no address", "sslrootcert": "missing"}), || {
        assert_eq!(team.query("orders", "TABLE items"), "tea");
    });
}

pub fn only_the_tenants_own_secret_is_used(team: &Team<'_>) {
    let lab = &team.world.lab;
    let data = &lab.cluster().get("secret", &lab.namespace, SECRET)["data"];
    let tenant = lab.get(TENANT, "orders");
    let other = lab.get(TENANT, "reports");
    let labelled = |tenant| json!({"labels": {MANAGED_BY_LABEL: MANAGED_BY, TENANT_UID_LABEL: uid(tenant)}});
    let owned = |tenant: &serde_json::Value| {
        json!({"ownerReferences": [{"apiVersion": tenant["apiVersion"], "kind": tenant["kind"],
            "name": tenant["metadata"]["name"], "uid": uid(tenant)}]})
    };

    for (name, type_, mut metadata, is_used) in [
        ("labelled", TYPE, labelled(&tenant), true),
        ("owned", TYPE, owned(&tenant), true),
        ("opaque", "Opaque", labelled(&tenant), false),
        ("labelled-for-another", TYPE, labelled(&other), false),
        ("owned-by-another", TYPE, owned(&other), false),
    ] {
        metadata["name"] = name.into();
        metadata["namespace"] = lab.namespace.as_str().into();
        let secret =
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": type_, "data": data});
        lab.cluster().create(&secret);
        lab.patch_status(TENANT, "orders", &json!({"secretName": name}));

        if is_used {
            assert_eq!(team.query("orders", "TABLE items"), "tea");
        } else {
            team.assert_refused("pgt/orders", &format!("/{name} does not belong to PostgreSQLTenant"));
        }
    }
}

pub fn what_is_missing_is_named(team: &Team<'_>) {
    let lab = &team.world.lab;
    lab.create(TENANT, "new", &new_database());
    lab.patch_status(TENANT, "orders", &json!({"secretName": "gone"}));
    let viewer = Team::with_role(team.world, "covenant-tenant-viewer");

    team.assert_refused("pgt/absent", "there is no PostgreSQLTenant");
    team.assert_refused("pgt/new", "has no Secret yet (it has no status)");
    team.assert_refused("pgt/orders", "does not exist");
    team.assert_refused("pgt/orders -n default", "you may not get postgresqltenants");
    team.assert_refused("pgdb/orders", "name one Tenant");
    for name in ["shop/orders", "pgt/shop/orders", "PostgreSQLTenant shop/orders"] {
        team.assert_refused(name, "--namespace NAMESPACE");
    }
    team.assert_refused("pgt/orders --address 15432", "must be a host and a port");
    viewer.assert_refused("pgt/reports", "you may not get Secret");
}

pub fn only_a_tenant_that_is_being_created_is_worth_a_wait(team: &Team<'_>) {
    let lab = &team.world.lab;
    let status = format!("covenant status pgt/new --namespace {}", lab.namespace);
    let wait = format!("it is being created. To wait for it, run: {status} --wait 2m\n");
    let look = format!("to see what it waits for, run: {status}\n");
    team.assert_refused("pgt/new", &wait);

    for (reason, advice) in [("Binding", &wait), ("BindingComplete", &wait), ("InstanceNotFound", &look)] {
        let ready = json!({"type": "Ready", "status": "False", "reason": reason, "message": "made up",
            "lastTransitionTime": "2020-01-01T00:00:00Z"});
        lab.patch_status(TENANT, "new", &json!({"conditions": [ready]}));

        team.assert_refused("pgt/new", advice);
    }
}
