//! Tests how `covenant scan` finds Secret references in custom resources and Helm values. Each YAML file in this folder is a
//! test case whose header comments give the flags and the expected findings.

use std::path::Path;
use std::slice;

use serde_json::{Value, json};

use super::objects::{custom, external, found, placed, scan, secret, taking, web, workload};
use crate::check::harness::run;

const FORMATS: [&str; 6] = ["text", "json", "markdown", "sarif", "junit", "github"];

fn release(values: Value) -> Value {
    json!({"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": {"name": "web"},
        "spec": {"values": values}})
}

/// Scans `objects` and returns the findings. Adds an unrelated Deployment, because a scan without any workload would also
/// report `NoPodTemplate`.
fn findings(flags: &[&str], objects: &[Value]) -> String {
    found(flags, &[objects, &[workload("Deployment", "other", taking("", &[]))]].concat())
}

fn of_group(group: &str, spec: &Value) -> Value {
    json!({"apiVersion": format!("{group}/v1"), "kind": "App", "metadata": {"name": "a"}, "spec": spec})
}

#[test]
fn each_case_has_its_findings() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/scan/references");
    let files = std::fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
    let files: Vec<_> = files.filter(|path| path.extension().unwrap() == "yaml").collect();
    assert!(!files.is_empty());
    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        let header = |name| text.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim();
        let flags = ["scan", "-", "-o", "json"].into_iter().chain(header("# flags:").split_whitespace());
        let report = run(&flags.collect::<Vec<_>>(), &folder, &text).json();
        let findings =
            report["findings"].as_array().unwrap().iter().filter(|it| it["reason"] != "NoPodTemplate");
        let findings: Vec<_> = findings.map(|it| format!("{} {}", it["severity"], it["reason"])).collect();
        assert_eq!(findings.join(", ").replace('"', ""), header("# findings:"), "{}", file.display());
    }
}

#[test]
fn a_field_that_only_looks_like_a_reference_is_ignored_in_its_own_group() {
    for (group, spec) in [
        ("external-secrets.io", json!({"externalSecretName": "other"})),
        ("external-secrets.io", json!({"pushSecretName": "other"})),
        ("mongodbcommunity.mongodb.com", json!({"users": [{"scramCredentialsSecretName": "other"}]})),
        ("secrets.infisical.com", json!({"authentication": {"secretsScope": {"secretName": "other"}}})),
        ("secrets.infisical.com", json!({"dynamicSecret": {"secretName": "other"}})),
    ] {
        let object = of_group(group, &spec);
        let embedded = release(json!({"extraObjects": [object]}));
        let user = web(taking("other", &["token"]));

        assert_eq!(findings(&["--complete"], slice::from_ref(&object)), "", "{spec}");
        assert_eq!(findings(&["--complete"], &[embedded]), "", "{spec}");
        assert_eq!(findings(&["--complete"], &[object, user]), "error SecretNotMade", "{spec}");
        assert_eq!(
            findings(&["--complete"], &[of_group("example.com", &spec)]),
            "error SecretNotMade",
            "{spec}"
        );
    }
}

#[test]
fn a_secret_name_that_an_operator_writes_makes_the_secret() {
    let written = json!({"secretName": "login"});
    for (group, spec) in [
        ("k8s.mariadb.com", json!({"connection": written})),
        ("k8s.mariadb.com", json!({"primaryConnection": written})),
        ("k8s.mariadb.com", json!({"secondaryConnection": written})),
        ("pgv2.percona.com", json!({"users": [written]})),
        ("grafana.integreatly.org", json!({"tokens": [written]})),
    ] {
        let with_user =
            |group| findings(&["--complete"], &[of_group(group, &spec), web(taking("login", &["a"]))]);

        assert_eq!(with_user(group), "", "{spec}");
        assert_eq!(with_user("example.com"), "error SecretNotMade", "{spec}");
    }

    let reading = of_group("k8s.mariadb.com", &json!({"tls": written}));
    assert_eq!(findings(&["--complete"], &[reading]), "error SecretNotMade");
}

#[test]
fn a_database_role_makes_its_client_certificate_unless_that_is_disabled() {
    for (certificate, expected) in [
        (json!({}), ""),
        (json!({"enabled": true}), ""),
        (json!({"enabled": false}), "error SecretNotMade"),
        (Value::Null, "error SecretNotMade"),
    ] {
        let role = json!({"apiVersion": "postgresql.cnpg.io/v1", "kind": "DatabaseRole", "metadata": {"name": "app"},
            "spec": {"name": "app_role", "clientCertificate": certificate}});
        let user = web(taking("app-client-cert", &["tls.crt", "tls.key"]));

        assert_eq!(found(&["--complete"], &[role, user]), expected, "{certificate}");
    }
}

#[test]
fn no_value_and_no_weak_match_appears_in_any_format() {
    // The scan must never print this password. The password looks like a Secret name, a namespace or a key, so the scan
    // could mistake it for part of a reference.
    const VALUE: &str = "hunter2";
    let weak = json!({
        "clientSecret": VALUE,
        "secrets": [VALUE],
        "existingSecretForLogin": VALUE,
        "password": {"name": VALUE, "namespace": VALUE},
        "source": {"name": VALUE, "key": VALUE},
        "tls": {"create": true, "secretName": VALUE, "key": VALUE},
        "auth": {"secret": {"create": true, "name": VALUE}, "secrets": [{"name": VALUE}]},
        // The next three entries each name the real Secret `mail`. Each also holds the password in another field, which the
        // scan must not print.
        "jwt": {"signingSecret": "mail", "key": VALUE, "passwordKey": VALUE},
        "encryption": {"existingSecret": "mail", "key": VALUE, "password": VALUE},
        "chart": {"secret": {"create": true, "name": "mail", "key": VALUE}},
        "env": {"EXISTING_SECRET": VALUE},
    });

    let job = json!({"containers": [{"name": "a", "args": ["create", "secret", VALUE]}]});
    let objects = [
        secret("mail", json!({"token": VALUE})),
        secret("hunter", json!({"token": VALUE})),
        custom("App", "a", weak.clone()),
        custom("App", "b", json!({"secretName": VALUE})),
        release(weak),
        workload("Job", "setup", job),
        web(taking("mail", &["login"])),
    ];

    let formats = FORMATS.iter().map(|format| vec!["-o", format, "--all"]).chain([vec!["--contracts"]]);
    for flags in formats {
        for more in [&[][..], &["--complete"], &["--made-elsewhere", "*"]] {
            let run = scan(&[&flags, more].concat(), &objects);
            assert!(run.out.contains("mail"), "{flags:?}: {}", run.err);
            assert!(!(run.out.clone() + &run.err).contains(VALUE), "{flags:?} {more:?}: {}", run.out);
        }
    }
}

/// A weak match looks like a reference, but its field, here `source`, does not say that it names a Secret.
#[test]
fn a_weak_match_counts_if_a_secret_and_no_config_map_has_the_name() {
    let user = || custom("App", "a", json!({"source": {"name": "mail", "key": "login"}}));
    let maker = || external("mail", "token", json!({}));
    let config_map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "mail"}});
    assert_eq!(findings(&["--complete"], &[user()]), "");
    assert_eq!(findings(&[], &[user(), maker()]), "warning KeyNotMade");
    assert_eq!(findings(&[], &[user(), maker(), config_map]), "");
}

#[test]
fn helm_values_give_warnings_at_most() {
    assert_eq!(
        findings(&["--complete"], &[release(json!({"existingSecret": "db"}))]),
        "warning SecretNotMade"
    );
    let values = "auth:\n  existingSecret: db\n  existingSecretPasswordKey: pasword\n";
    let application = json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
        "metadata": {"name": "web", "namespace": "argocd"},
        "spec": {"destination": {"name": "in-cluster", "namespace": "default"}, "sources": [{"helm": {"values": values}}]}});
    assert_eq!(findings(&[], &[application, external("db", "password", json!({}))]), "warning KeyNotMade");
    // The scan must not report the missing key `user`. This ExternalSecret is only a Helm value, and the chart may still
    // change it.
    let extra = release(json!({"extraObjects": [external("db", "password", json!({}))]}));
    assert_eq!(found(&["--complete"], &[extra, web(taking("db", &["user"]))]), "");
}

#[test]
fn a_kind_without_a_namespace_finds_its_secret_in_any() {
    let store = || custom("ClusterStore", "a", json!({"tokenSecretRef": {"name": "login", "key": "token"}}));
    let maker = |namespace, key| placed(external("login", key, json!({})), namespace);
    assert_eq!(findings(&[], &[store(), maker("a", "other"), maker("b", "token")]), "");
    assert_eq!(findings(&[], &[store(), maker("a", "other")]), "");
    assert_eq!(findings(&[], &[placed(store(), "a"), maker("a", "other")]), "error KeyNotMade");
    assert_eq!(findings(&["--complete"], &[store()]), "error SecretNotMade");
    assert_eq!(findings(&["--complete", "--made-elsewhere", "vault/login"], &[store()]), "");
}

#[test]
fn a_presumed_maker_silences_warnings_and_proves_nothing() {
    let rules = json!([{"resources": ["secrets"], "verbs": ["create"]},
        {"resources": ["secrets"], "verbs": ["update"], "resourceNames": ["tokens"]}]);
    let role = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "a"}, "rules": rules});
    for (other, expected) in [
        (role, ""),
        (custom("Bucket", "tokens", json!({})), ""),
        (custom("Signer", "a", json!({"secretName": "tokens"})), ""),
        (custom("ServiceMonitor", "tokens", json!({})), "warning SimilarSecret"),
        (custom("App", "tokens", json!({"secretRef": {"name": "tokens"}})), "warning SimilarSecret"),
    ] {
        let objects = [web(taking("tokens", &["a"])), external("token", "a", json!({})), other];
        assert_eq!(found(&[], &objects), expected, "{}", objects[2]);
        assert_eq!(found(&["--complete"], &objects), "error SecretNotMade");
    }
}

#[test]
fn a_secret_is_reported_ok_only_if_its_keys_were_checked() {
    let mut open = external("open", "listed", json!({}));
    open["spec"]["dataFrom"] = json!([{}]);
    let ingress = json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
        "metadata": {"name": "a", "annotations": {"cert-manager.io/issuer": "acme"}},
        "spec": {"tls": [{"hosts": ["a.example.com"], "secretName": "tls"}]}});
    let mut objects = vec![open, ingress, custom("Bucket", "presumed", json!({}))];
    let uses =
        [("open", "listed"), ("open", "other"), ("optional", "a?"), ("presumed", "a"), ("unknown", "a")];
    objects.extend(uses.map(|(name, key)| workload("Job", &format!("{name}-{key}"), taking(name, &[key]))));

    let report = scan(&["-o", "json"], &objects).json();
    let results: Vec<_> = report["secrets"].as_array().unwrap().iter().map(|it| &it["result"]).collect();
    assert_eq!(results, ["KeysUnknown", "Optional", "MakerPresumed", "Ok", "NoMaker"]);

    let line = "2 of 6 references evaluated; 1 to keys that are not known, 1 without a maker in the input, \
                1 with a presumed maker, 1 optional and not made\n";
    for format in ["text", "markdown"] {
        let out = scan(&["-o", format], &objects).out;
        assert!(out.contains(line), "{out}");
        assert!(out.contains(" 1 fine"), "{out}");
    }
}

#[test]
fn a_finding_is_on_the_line_of_its_field() {
    let input = "\
apiVersion: v1
kind: Secret
metadata: {name: mail}
stringData: {token: x}
---
apiVersion: example.com/v1
kind: App
metadata: {name: a}
spec:
  a/b:
    - passwordSecretRef:
        name: mail
        key: login
    - secretName: mails
";

    let out = run(&["scan", "-", "--complete"], Path::new("."), input).out;
    assert!(out.contains("-:13: error: App \"a\" takes"), "{out}");
    assert!(out.contains("-:14: error: nothing makes"), "{out}");
}
