//! Tests the webhook behind a real API server, by checking what users see in kubectl.

mod nightly;

use harness::environment::Command;
use harness::installation::{Installation, shipped};
use harness::{Finished as _, assert_contains, binary, eventually, program};
use serde_json::{Value, json};

fn contract(namespace: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": name, "namespace": namespace}, "spec": spec})
}

/// The five errors expected for `contract-five-faults.yaml`, without the prefixes that kubectl adds.
fn five_errors() -> Vec<String> {
    let portable = "a portable environment variable name must consist of letters, digits or '_', and must not start with \
                    a digit (e.g. 'MY_NAME',  or '_name', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')";
    vec![
        format!("spec.requiredKeys[0].envName: Invalid value: \"9-USERNAME\": {portable}"),
        "spec.requiredKeys[2].envName: Duplicate value: \"DB_PASSWORD\"".to_owned(),
        "spec.requiredKeys[3].maxLength: Invalid value: 32: must be greater than or equal to minLength (64)".to_owned(),
        "spec.requiredKeys[4].pattern: Invalid value: \"(https\": must be a Go regular expression: error parsing regexp: \
         missing closing ): `(https`"
            .to_owned(),
        "spec.externalSecretRef: Required value: required by policy.requireExternalSecretReady".to_owned(),
    ]
}

#[test]
fn kubectl_prints_each_error_on_its_own_line() {
    let covenant = &Installation::new();
    let file = shipped("samples/refused/contract-five-faults.yaml");
    for arguments in [
        &["apply", "--dry-run=server", "-f", &file][..],
        &["create", "-f", &file],
        &["apply", "--server-side", "-f", &file],
    ] {
        let printed = covenant.cluster.kubectl(arguments).failure();
        let lines: Vec<String> = five_errors().iter().map(|line| format!("* {line}")).collect();
        let expected = format!("The SecretContract \"five-faults\" is invalid: \n{}\n", lines.join("\n"));
        assert_eq!(printed, expected, "{arguments:?}");
    }
}

#[test]
#[ignore = "slow"]
fn two_invalid_objects_get_one_complete_message_each() {
    let covenant = &Installation::new();
    let one = std::fs::read_to_string(shipped("samples/refused/contract-five-faults.yaml")).unwrap();
    let two = one.replace("name: five-faults", "name: five-more");
    let printed = covenant
        .cluster
        .kubectl_with_input(&["apply", "--dry-run=server", "-f", "-"], &format!("{one}---\n{two}"))
        .failure();

    for name in ["five-faults", "five-more"] {
        let message = format!(
            "admission webhook \"contract.secrets.codepop.tech\" denied the request: \
             SecretContract.secrets.codepop.tech \"{name}\" is invalid: [{}]",
            five_errors().join(", ")
        );
        assert!(printed.contains(&message), "{printed}");
    }
    assert_eq!(printed.trim_end().lines().count(), 2, "{printed}");
}

#[test]
fn schema_rejects_first_and_check_reports_all_errors() {
    let covenant = &Installation::new();
    let file = shipped("samples/refused/contract-seven-faults.yaml");
    let printed = covenant.cluster.kubectl(&["apply", "--dry-run=server", "-f", &file]).failure();
    assert_contains(
        &printed,
        &["Unsupported value: \"XML\": supported values: \"None\", \"JSON\", \"URI\", \"PEM\""],
    );
    assert!(!printed.contains("DB_PASSWORD"), "the webhook was not asked: {printed}");

    let checked = Command::new(binary("covenant")).args(["check", "-o", "json", &file]).output().unwrap();
    assert_eq!(checked.status.code(), Some(1));
    let report: Value = serde_json::from_slice(&checked.stdout).unwrap();
    let findings = report["results"][0]["findings"].as_array().unwrap();
    let errors: Vec<&Value> = findings.iter().filter(|finding| finding["severity"] == "error").collect();
    assert!(errors.len() >= 7, "{report:#}");

    // `covenant check` reports the enum errors in the same words as the API server.
    for finding in errors.iter().filter(|finding| {
        ["FieldEnum", "enum"].iter().any(|word| finding["reason"].as_str().unwrap_or_default().contains(word))
    }) {
        let line =
            format!("{}: {}", finding["field"].as_str().unwrap(), finding["message"].as_str().unwrap());
        assert!(printed.contains(&line), "{line} is not in {printed}");
    }
}

#[test]
#[ignore = "slow"]
fn good_objects_pass_and_every_refused_sample_is_refused() {
    let covenant = &Installation::new();
    for entry in std::fs::read_dir(shipped("samples/accepted")).unwrap() {
        let file = entry.unwrap().path().display().to_string();
        covenant.cluster.kubectl(&["apply", "--dry-run=server", "-f", &file]).success();
    }
    for entry in std::fs::read_dir(shipped("samples/refused")).unwrap() {
        let file = entry.unwrap().path().display().to_string();
        let printed = covenant.cluster.kubectl(&["apply", "--dry-run=server", "-f", &file]).failure();
        assert!(printed.contains("is invalid"), "{file}: {printed}");
    }
}

#[test]
#[ignore = "slow"]
fn cluster_and_check_refuse_the_same_grants() {
    let covenant = &Installation::new();
    let grant = |reference: Value| json!({"tenantRef": reference, "access": "ReadOnly"});
    let many =
        |count: usize| (0..count).map(|number| grant(json!({"name": format!("guest{number}")}))).collect();
    let references = [
        json!({"name": "orders"}),
        json!({"namespace": "other", "name": "orders"}),
        json!({"name": "web"}),
        json!({"namespace": "default", "name": "web"}),
        json!({"name": "analytics/reports"}),
        json!({"namespace": "a.b", "name": "Reports"}),
    ];

    let cases: [(Value, &[&str]); 4] = [
        (many(32), &[]),
        (many(33), &[": Too many: 33"]),
        (
            json!([{"tenantRef": {"name": "web"}, "access": "readonly"}, {"tenantRef": {}}]),
            &[
                "[0].access: Unsupported value",
                "[1].tenantRef.name: Required value",
                "[1].access: Required value",
            ],
        ),
        (
            json!(references.map(grant)),
            &[
                r#"[0].tenantRef: Invalid value: "default/orders": is this Tenant"#,
                r#"[3].tenantRef: Invalid value: "default/web": already has a grant"#,
                r#"[4].tenantRef.name: Invalid value: "analytics/reports": must not contain a namespace"#,
                r#"[5].tenantRef.namespace: Invalid value: "a.b""#,
                r#"[5].tenantRef.name: Invalid value: "Reports""#,
            ],
        ),
    ];

    for (grants, errors) in cases {
        let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
            "metadata": {"name": "orders", "namespace": "default"},
            "spec": {"provision": {"instanceRef": {"name": "main"}}, "grants": grants}})
        .to_string();

        let created = covenant.cluster.kubectl_with_input(&["create", "--dry-run=server", "-f-"], &tenant);
        let checked = program::run(Command::new(binary("covenant")).args(["check", "-"]), &tenant);
        for (is_accepted, printed) in
            [(created.is_success(), created.stderr), (checked.code == 0, checked.out)]
        {
            assert_eq!(is_accepted, errors.is_empty(), "{printed}");
            assert_eq!(printed.matches("spec.grants").count(), errors.len(), "{printed}");
            assert!(errors.iter().all(|error| printed.contains(&format!("spec.grants{error}"))), "{printed}");
        }
    }
}

#[test]
fn existing_error_does_not_block_updates() {
    let covenant = &Installation::new();
    let namespace = covenant.namespace("webhook-ratchet");
    let faulty = json!({"secretRef": {"name": "s"}, "requiredKeys": [{"name": "a", "envName": "9BAD"}]});

    covenant.kill_webhook();
    let mut stored = contract(&namespace, "old", faulty.clone());
    stored["metadata"]["finalizers"] = json!(["covenant.test/hold"]);
    covenant.apply(&stored);
    covenant.start_webhook();
    covenant.wait_until_asked();

    let edit = |patch: Value| {
        covenant.cluster.kubectl(&[
            "-n",
            &namespace,
            "patch",
            "sctr",
            "old",
            "--type=merge",
            "-p",
            &patch.to_string(),
        ])
    };

    edit(json!({"metadata": {"labels": {"a": "b"}}})).success();
    // An unrelated edit passes, with a warning about the existing error.
    let output = edit(json!({"spec": {"secretRef": {"name": "other"}}}));
    assert!(output.is_success(), "{output:?}");
    assert!(
        output.stderr.contains("Warning: spec.requiredKeys[0].envName: Invalid value: \"9BAD\""),
        "{output:?}"
    );

    let worse = json!({"spec": {"requiredKeys": [{"name": "a", "envName": "9BAD"}, {"name": "b", "envName": "8BAD"}]}});
    let printed = edit(worse).failure();
    assert!(printed.contains("8BAD"), "{printed}");
    assert!(!printed.contains("* spec.requiredKeys[0]"), "{printed}");

    covenant.cluster.kubectl(&["-n", &namespace, "delete", "sctr", "old", "--wait=false"]).success();
    edit(json!({"metadata": {"finalizers": null}})).success();
    covenant.cluster.kubectl(&["-n", &namespace, "get", "sctr", "old"]).failure();
}

#[test]
fn webhook_outage_blocks_nothing_and_crd_rules_still_apply() {
    let covenant = &Installation::new();
    let namespace = covenant.namespace("webhook-away");
    covenant.kill_webhook();

    let printed = covenant
        .cluster
        .kubectl(&[
            "-n",
            &namespace,
            "apply",
            "--dry-run=server",
            "-f",
            &shipped("samples/refused/tenant-both-sources.yaml"),
        ])
        .failure();
    assert!(printed.contains("may not be set together with provision"), "{printed}");

    covenant.apply(&contract(&namespace, "any", json!({"secretRef": {"name": "s"}})));
    covenant.cluster.kubectl(&["-n", &namespace, "label", "sctr", "any", "a=b"]).success();
    covenant.cluster.kubectl(&["-n", &namespace, "delete", "sctr", "any"]).success();

    covenant.start_webhook();
    covenant.wait_until_asked();
}

/// Some rules exist twice, as CEL in the CRDs and as Rust in the library. Both must report the same fields and messages.
#[test]
fn crd_rules_and_library_rules_agree() {
    let covenant = &Installation::new();
    let installation = covenant::rules::Installation::default();
    for (file, kind) in [
        ("tenant-both-sources", covenant::api::Kind::PostgreSQLTenant),
        ("tenant-name", covenant::api::Kind::PostgreSQLTenant),
        ("tenant-no-source", covenant::api::Kind::PostgreSQLTenant),
        ("tenant-reserved-names", covenant::api::Kind::PostgreSQLTenant),
        ("database-credential", covenant::api::Kind::PostgreSQLDatabase),
        ("database-reserved-names", covenant::api::Kind::PostgreSQLDatabase),
        ("instance-address", covenant::api::Kind::PostgreSQLInstance),
    ] {
        let text = std::fs::read_to_string(shipped(&format!("samples/refused/{file}.yaml"))).unwrap();
        for object in serde_saphyr::from_multiple::<Value>(&text).unwrap() {
            let findings = covenant::rules::shape(kind, &object, &installation);
            let printed = covenant
                .cluster
                .kubectl_with_input(&["apply", "--dry-run=server", "-f", "-"], &object.to_string())
                .failure();

            let lines =
                printed.lines().filter(|line| line.starts_with("* ") || line.contains("is invalid: spec"));
            assert_eq!(lines.count(), findings.errors().count(), "{file}: {printed}{findings:#?}");
            for finding in findings.errors() {
                let (field, detail) = (finding.field.to_string(), finding.detail.to_string());
                let is_printed = printed.contains(&field) && printed.contains(&detail);
                assert!(is_printed, "{file}: {field}: {detail} is not in {printed}");
            }
        }
    }
}

#[test]
fn the_log_names_the_refused_object_and_the_broken_rule() {
    let covenant = &Installation::new();
    let sample = std::fs::read_to_string(shipped("samples/refused/contract-five-faults.yaml")).unwrap();
    let object = sample.replace("name: five-faults", "name: logged");
    covenant.cluster.kubectl_with_input(&["create", "--dry-run=server", "-f", "-"], &object).failure();
    let line = eventually("the review is logged", || covenant.logged_reviews("logged").pop());
    assert_eq!(
        (&line["kind"], &line["verdict"], &line["operation"]),
        (&json!("SecretContract"), &json!("refused"), &json!("create"))
    );
    assert!(line["rules"].as_str().unwrap().contains("contract/env-name-grammar"), "{line}");
}
