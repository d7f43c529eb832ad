//! Tests `covenant check` on the PostgreSQL kinds. It must find input objects that conflict with each other. It must also
//! refuse an update that is not allowed in the object's current status.
//!
//! A "claim" is a Tenant or Database that reserves a database name on a server.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::Stdio;

use harness::environment::Command;
use serde_json::{Value, json};

/// What the report says about one object.
#[derive(Debug, PartialEq)]
struct Entry {
    name: String,
    verdict: String,
    findings: Vec<String>,
}

/// Runs `covenant check` on `input`, passing `old` as `--old`. Returns the exit code and the report's entries.
fn check(input: &[Value], old: Option<&[Value]>) -> (i32, Vec<Entry>) {
    let list = |objects: &[Value]| json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string();
    let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
    command.args(["check", "-o", "json"]);
    let file = old.map(|old| {
        static COUNT: std::sync::atomic::AtomicU32 = std::sync::atomic::AtomicU32::new(0);
        let count = COUNT.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let name = format!("cli-claims-{}-{count}.json", std::process::id());
        let file = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
        std::fs::write(&file, list(old)).unwrap();
        command.arg("--old").arg(&file);
        file
    });
    let mut child = command.arg("-").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(list(input).as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    if let Some(file) = file {
        std::fs::remove_file(file).unwrap();
    }
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let results = report["results"].as_array().unwrap().iter().map(|entry| {
        let findings = entry["findings"].as_array().unwrap().iter().map(|finding| {
            format!(
                "{} {}: {}",
                text(&finding["severity"]),
                text(&finding["field"]),
                text(&finding["message"])
            )
        });
        Entry { name: text(&entry["name"]), verdict: text(&entry["verdict"]), findings: findings.collect() }
    });
    (output.status.code().unwrap(), results.collect())
}

fn object(kind: &str, metadata: &Value, spec: &Value) -> Value {
    json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec})
}

fn database(name: &str, database: &str, role: &str) -> Value {
    let spec = json!({"instanceRef": {"name": "main"}, "database": database, "loginRole": role, "source": "Provision"});
    object("PostgreSQLDatabase", &json!({"name": name}), &spec)
}

fn tenant(namespace: &str, name: &str) -> Value {
    let metadata = json!({"name": name, "namespace": namespace});
    object("PostgreSQLTenant", &metadata, &json!({"provision": {"instanceRef": {"name": "main"}}}))
}

fn with(object: &Value, pointer: &str, value: Value) -> Value {
    let mut object = object.clone();
    let (parent, field) = pointer.rsplit_once('/').unwrap();
    object.pointer_mut(parent).unwrap().as_object_mut().unwrap().insert(field.to_owned(), value);
    object
}

#[test]
fn conflicting_input_objects_are_both_invalid() {
    let (code, results) = check(
        &[tenant("shop", "orders"), database("legacy", "orders", "owner"), tenant("shop", "billing")],
        None,
    );

    assert_eq!(code, 1);
    let taken = "is taken on this Instance by another Tenant or Database; choose another name, or to move a Tenant, \
                 see docs/databases/move.md";
    let line = |field: &str| vec![format!("error {field}: Duplicate value: \"orders\": {taken}")];
    let entry = |name: &str, verdict: &str, findings| Entry {
        name: name.to_owned(),
        verdict: verdict.to_owned(),
        findings,
    };
    assert_eq!(
        results,
        [
            entry("orders", "Invalid", line("spec.provision.database")),
            entry("legacy", "Invalid", line("spec.database")),
            entry("billing", "Valid", vec![]),
        ]
    );
}

#[test]
fn instance_and_claims_are_validated_together_and_absent_objects_are_ignored() {
    let spec = json!({"endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.1", "database": "legacy"},
        "adminCredentialRef": {"name": "admin"}});
    let instance = object("PostgreSQLInstance", &json!({"name": "main"}), &spec);
    let claim = database("legacy", "legacy", "owner");
    let (code, results) = check(&[claim.clone(), instance], None);
    assert_eq!((code, results[0].verdict.as_str(), results[1].verdict.as_str()), (1, "Invalid", "Invalid"));
    assert!(
        results[0].findings[0].starts_with("error spec.database: Invalid value: \"legacy\""),
        "{results:?}"
    );
    assert!(
        results[1].findings[0].starts_with("error spec.endpoint.database: Duplicate value: \"legacy\""),
        "{results:?}"
    );
    let (code, results) = check(&[claim], None);
    assert_eq!((code, &results[0].findings), (0, &vec![]), "the Instance may well be in the cluster");
}

#[test]
fn a_conflict_is_only_a_warning_if_the_holder_is_released_or_it_is_not_new() {
    let released = with(&database("legacy", "orders", "owner"), "/status", json!({"phase": "Released"}));
    let (code, results) = check(&[tenant("shop", "orders"), released.clone()], None);
    assert_eq!(results[0].verdict, "Valid");
    assert!(
        results[0].findings[0].starts_with("warning spec.provision.database: Duplicate value"),
        "{results:?}"
    );
    assert_eq!(code, 1, "the Released Database itself is refused, because the Tenant claims its name");
    let old = [tenant("shop", "orders"), database("legacy", "orders", "owner")];
    let (code, results) = check(&old, Some(&old));
    assert_eq!(code, 0, "{results:?}");
    assert!(
        results.iter().all(|Entry { verdict, findings, .. }| verdict == "Valid" && findings.len() == 1),
        "{results:?}"
    );
}

#[test]
fn bound_tenant_cannot_change_its_database() {
    let new = with(&tenant("shop", "orders"), "/spec/provision/database", json!("other"));
    for (status, verdict) in
        [(json!({}), "Valid"), (json!({"phase": "Pending"}), "Valid"), (json!({"phase": "Bound"}), "Invalid")]
    {
        let old = with(&tenant("shop", "orders"), "/status", status);
        let (code, results) = check(std::slice::from_ref(&new), Some(&[old]));
        assert_eq!(
            (results[0].verdict.as_str(), code),
            (verdict, i32::from(verdict == "Invalid")),
            "{results:?}"
        );
        let is_frozen = |line: &String| {
            line.starts_with("error spec.provision: Forbidden: cannot be changed once binding")
        };
        assert_eq!(results[0].findings.iter().any(is_frozen), verdict == "Invalid", "{results:?}");
    }
}

#[test]
fn a_default_status_in_a_file_does_not_hide_the_recorded_one() {
    let old = with(&tenant("shop", "orders"), "/status", json!({"phase": "Bound"}));
    let exported = with(&old, "/status", json!({"observedGeneration": 0}));
    let (code, results) = check(&[with(&exported, "/spec/provision/database", json!("other"))], Some(&[old]));
    assert_eq!((code, results[0].verdict.as_str()), (1, "Invalid"), "{results:?}");
}

#[test]
fn a_change_to_the_policy_delete_gets_a_note() {
    let tenant = json!({"namespace": "shop", "name": "web", "uid": "u"});
    let old = with(&database("legacy", "orders", "owner"), "/spec/tenantRef", tenant);
    let (code, results) = check(&[with(&old, "/spec/reclaimPolicy", json!("Delete"))], Some(&[old]));
    assert_eq!((code, results[0].verdict.as_str()), (0, "Valid"), "{results:?}");
    assert_eq!(
        results[0].findings,
        [
            "note spec.reclaimPolicy: with Delete, deleting the tenant \"shop/web\" will drop the database \"orders\" \
          with all its data; if you did not mean that, set Retain again"
        ]
    );
}

#[test]
fn releasing_database_cannot_change_its_policy_or_role() {
    let known = database("legacy", "orders", "owner");
    let old = with(&known, "/status", json!({"instanceUID": "i", "release": {"policy": "Retain"}}));
    let new = with(&with(&known, "/spec/reclaimPolicy", json!("Delete")), "/spec/loginRole", json!("other"));

    let (code, results) = check(std::slice::from_ref(&new), Some(&[old]));
    assert_eq!((code, results[0].verdict.as_str()), (1, "Invalid"));
    assert_eq!(
        results[0].findings,
        [
            "error spec.loginRole: Forbidden: cannot be changed once Covenant has seen the database on its server or bound it to a Tenant",
            "error spec.reclaimPolicy: Forbidden: cannot be changed once the Tenant is deleted, until the database is re-opened; \
             to drop the data of a Released database, use covenant drop pgdb/NAME. To stop a drop, set the annotation \
             abandon, which keeps everything if set before the \
             condition DropStarted is True; see docs/databases/undo-a-deletion.md",
        ]
    );

    let (code, results) = check(&[new], Some(&[known]));
    assert_eq!((code, results[0].verdict.as_str()), (0, "Valid"), "{results:?}");
}

#[test]
fn without_an_old_status_a_change_that_is_refused_in_use_gets_a_warning() {
    let tenant = with(&tenant("shop", "orders"), "/spec/extensions", json!(["citext"]));
    let exported = with(&tenant, "/status", json!({"observedGeneration": 0}));
    let pending = with(&tenant, "/status", json!({"phase": "Pending"}));
    let database = database("legacy", "orders", "owner");

    for (old, pointer, value, expected) in [
        (&tenant, "/spec/provision/database", json!("other"), &["warning spec.provision"][..]),
        (&exported, "/spec/secretName", json!("other"), &["warning spec.secretName"]),
        (&tenant, "/spec/extensions", json!(["hstore"]), &["warning spec.extensions"]),
        (&database, "/spec/loginRole", json!("other"), &["warning spec.loginRole"]),
        (&tenant, "/spec/extensions", json!(["citext", "hstore"]), &[]),
        (&pending, "/spec/provision/database", json!("other"), &[]),
    ] {
        let (code, results) = check(&[with(old, pointer, value)], Some(std::slice::from_ref(old)));
        assert_eq!((code, results[0].verdict.as_str()), (0, "Valid"), "{results:?}");
        assert_eq!(severities_and_fields(&results[0].findings), expected, "{results:?}");
    }
}

#[test]
fn a_change_that_is_always_refused_is_reported_once_and_hides_no_warning() {
    let moved = with(&database("legacy", "other", "owner"), "/spec/instanceRef/name", json!("spare"));
    let (_, results) = check(&[moved], Some(&[database("legacy", "orders", "owner")]));
    assert_eq!(
        severities_and_fields(&results[0].findings),
        ["error spec.instanceRef", "warning spec.database"]
    );
}

#[test]
fn a_rotating_tenant_with_a_fixed_user_in_a_url_is_valid_and_gets_a_warning() {
    let keys = json!({"URL": "postgres://shop:${password-encoded}@${host}/shop", "DB_USER": "${username}"});
    let mut rotating = tenant("shop", "orders");
    rotating["spec"]["rotation"] = json!({});
    rotating["spec"]["delivery"] = json!({"keys": keys});

    let (code, results) = check(&[rotating], None);

    assert_eq!((code, results[0].verdict.as_str()), (0, "Valid"), "{results:?}");
    assert_eq!(severities_and_fields(&results[0].findings), ["warning spec.delivery.keys[URL]"]);
}

fn severities_and_fields(findings: &[String]) -> Vec<&str> {
    findings.iter().map(|line| line.split_once(':').unwrap().0).collect()
}
