//! Tests that the webhook rejects Tenants and Databases that reuse a database, role or Secret name, with the exact messages.

use harness::{Finished as _, eventually, wait_until_or};
use serde_json::{Value, json};

use super::{WebhookCluster, database, dynamic, existing, instance, invalid, refused, start, tenant};

const DATABASE: &str = "is taken on this Instance by another Tenant or Database; choose another name, or to move a Tenant, \
    see docs/databases/move.md";
const ROLE: &str = "is taken on this Instance by another Tenant or Database; choose another role";
const DATABASE_LEFT: &str = "is still reserved; choose another name, or if the data is yours, ask the platform team to move \
    it (docs/databases/move.md)";
const ROLE_LEFT: &str = "is still reserved; choose another role, or if the data is yours, ask the platform team to move \
    it (docs/databases/move.md)";

fn with_secret(mut tenant: Value, name: &str) -> Value {
    tenant["spec"]["secretName"] = json!(name);
    tenant
}

fn import(name: &str, path: &str) -> Value {
    let mut database = database(name, "main", name, name);
    database["spec"]["source"] = json!("Import");
    database["spec"]["credentialRef"] = json!({"mount": "kv", "path": path});
    database
}

/// Asserts that creating each object is rejected with exactly the given error lines.
fn all_are_refused(covenant: &WebhookCluster, cases: &[(Value, &[&str])]) {
    for (object, lines) in cases {
        // Each kind has its own watch, so an early refusal may have only some of the lines.
        let expected = invalid(object, lines);
        wait_until_or(
            &expected,
            || {
                let output = covenant.dry_run(object);
                !output.is_success() && output.stderr == expected
            },
            || format!(": {:?}", covenant.dry_run(object)),
        );
    }
}

#[test]
fn names_on_a_server_are_taken_once() {
    let covenant = start();
    let (shop, other) = (covenant.namespace("taken-shop"), covenant.namespace("taken-other"));
    for object in [
        instance("main"),
        instance("second"),
        dynamic(&shop, "orders", "main"),
        database("legacy", "main", "old", "owner"),
    ] {
        covenant.create(&object).success();
    }

    let spec =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "old", "loginRole": "orders"}});
    let of_database = format!("spec.database: Duplicate value: \"orders\": {DATABASE}");
    let of_role = format!("spec.loginRole: Duplicate value: \"owner\": {ROLE}");
    let of_provision = [
        format!("spec.provision.database: Duplicate value: \"old\": {DATABASE}"),
        format!("spec.provision.loginRole: Duplicate value: \"orders\": {ROLE}"),
    ];
    let of_default = [
        format!("spec.provision.database: Duplicate value: \"orders\": {DATABASE}"),
        format!("spec.provision.loginRole: Duplicate value: \"orders\": {ROLE}"),
    ];

    all_are_refused(
        &covenant,
        &[
            (tenant(&other, "billing", &spec), &[&of_provision[0], &of_provision[1]]),
            (dynamic(&other, "orders", "main"), &[&of_default[0], &of_default[1]]),
            (database("new", "main", "orders", "free"), &[&of_database]),
            (database("new", "main", "free", "owner"), &[&of_role]),
        ],
    );

    for free in [dynamic(&other, "orders", "second"), database("new", "second", "old", "owner")] {
        let output = covenant.dry_run(&free);
        assert!(output.is_success(), "{output:?}");
        assert!(output.stderr.is_empty(), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn secret_names_and_credential_paths_must_be_unique() {
    let covenant = start();
    let shop = covenant.namespace("delivered");
    let named =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "a_b", "loginRole": "a_b"}});
    for object in [
        instance("main"),
        instance("main-a"),
        with_secret(dynamic(&shop, "one", "main"), "login"),
        tenant(&shop, "a-b", &named),
        database("legacy", "main", "old", "owner"),
        existing(&shop, "legacy", "legacy"),
        import("imported", "team/imported"),
    ] {
        covenant.create(&object).success();
    }

    let secret = "is delivered to another Tenant in this namespace; set another secretName";
    let delivery = "is taken in this namespace by another Tenant; rename this Tenant";
    let declared = format!("spec.secretName: Duplicate value: \"login\": {secret}");
    let derived = format!("spec.secretName: Duplicate value: \"main-a-b-postgresql\": {secret}");
    let of_existing = format!("spec.secretName: Duplicate value: \"main-legacy-postgresql\": {secret}");
    let same_name =
        format!("spec.provision.instanceRef.name: Duplicate value: \"main-a-b-postgresql\": {delivery}");
    let place = "spec.credentialRef.path: Duplicate value: \"team/imported\": is the location of another \
                 Database's credential; give each Database its own";

    all_are_refused(
        &covenant,
        &[
            (with_secret(dynamic(&shop, "two", "main"), "login"), &[&declared]),
            (with_secret(dynamic(&shop, "two", "main"), "main-a-b-postgresql"), &[&derived]),
            (with_secret(dynamic(&shop, "two", "main"), "main-legacy-postgresql"), &[&of_existing]),
            (dynamic(&shop, "b", "main-a"), &[&same_name]),
            (import("again", "team/imported"), &[place]),
        ],
    );

    let elsewhere = covenant.namespace("delivered-elsewhere");
    covenant.dry_run(&with_secret(dynamic(&elsewhere, "two", "main"), "login")).success();
    covenant.dry_run(&import("again", "team/other")).success();
}

#[test]
#[ignore = "slow"]
fn instance_admin_database_cannot_be_claimed() {
    let covenant = start();
    let shop = covenant.namespace("own-database");
    let connecting = |name: &str, database: &str| {
        let mut instance = instance(name);
        instance["spec"]["endpoint"]["database"] = json!(database);
        instance
    };
    covenant.create(&connecting("main", "admin")).success();

    let first = database("first", "main", "admin", "free");
    let own = "spec.database: Invalid value: \"admin\": must not be the database that the Instance itself connects to (its \
               endpoint.database)";
    all_are_refused(&covenant, &[(first, &[own])]);

    for claim in [database("legacy", "main", "old", "owner"), dynamic(&shop, "orders", "main")] {
        covenant.create(&claim).success();
    }
    for taken in ["old", "orders"] {
        let to = connecting("main", taken);
        let printed = refused(taken, || {
            covenant.patch(&to, &json!({"spec": {"endpoint": {"database": taken}}}), &["--dry-run=server"])
        });
        let line = format!(
            "spec.endpoint.database: Duplicate value: \"{taken}\": belongs to a Tenant or Database on \
             this Instance; choose another database"
        );
        assert_eq!(printed, invalid(&to, &[&line]));
    }
    covenant.patch(&instance("main"), &json!({"spec": {"endpoint": {"database": "other"}}}), &[]).success();
}

/// A new Tenant may request the database and role names of a Database that is going away. The Tenant is admitted with one
/// warning per name, and no warning is truncated. "Going away" covers three cases: terminating, phase Releasing and phase
/// Released.
#[test]
#[ignore = "slow"]
fn name_of_a_departing_holder_is_only_a_warning() {
    let covenant = start();
    let shop = covenant.namespace("leaving");
    covenant.create(&instance("main")).success();

    for (way, status) in [
        ("releasing", json!({"phase": "Releasing"})),
        ("released", json!({"phase": "Released"})),
        ("deleting", Value::Null),
    ] {
        let mut holder = database(way, "main", way, way);
        holder["metadata"]["finalizers"] = json!(["covenant.test/hold"]);
        covenant.create(&holder).success();
        let newcomer = dynamic(&shop, way, "main");
        refused(way, || covenant.dry_run(&newcomer));

        if status.is_null() {
            covenant.cluster.kubectl(&["delete", "postgresqldatabase", way, "--wait=false"]).success();
        } else {
            covenant.set_status(&holder, &status);
        }

        let warned = eventually("the newcomer passes", || {
            let output = covenant.dry_run(&newcomer);
            output.is_success().then_some(output.stderr)
        });
        let line = |field: &str, text: &str| {
            format!("Warning: spec.provision.{field}: Duplicate value: \"{way}\": {text}\n")
        };
        assert_eq!(warned, line("database", DATABASE_LEFT) + &line("loginRole", ROLE_LEFT));
    }
}

/// GitOps tools apply objects in any order, so a reference to a missing object causes only a warning.
#[test]
fn missing_database_or_instance_is_only_a_warning() {
    let covenant = start();
    let shop = covenant.namespace("order");
    let missing = "Not found: \"main\"";

    for (object, warning) in [
        (
            existing(&shop, "legacy", "legacy"),
            "spec.databaseRef.name: \"legacy\": cannot be bound now: it does not exist, is not verified, or is not free"
                .to_owned(),
        ),
        (dynamic(&shop, "orders", "main"), format!("spec.provision.instanceRef.name: {missing}")),
        (database("legacy", "main", "old", "owner"), format!("spec.instanceRef.name: {missing}")),
    ] {
        let output = covenant.create(&object);
        assert!(output.is_success(), "{output:?}");
        assert_eq!(output.stderr, format!("Warning: {warning}\n"));
    }

    let output = covenant.create(&instance("main"));
    assert!(output.is_success(), "{output:?}");
    assert!(output.stderr.is_empty(), "{output:?}");
}
