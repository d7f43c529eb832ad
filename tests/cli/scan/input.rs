//! Tests what the scan says about input that it cannot read, build or check.

use std::path::Path;

use serde_json::json;

use super::objects::{external, found, scan, taking, text, web};
use super::{BASE, Outcome, expected};
use crate::check::harness::{Folder, run};
use crate::manifests::{self, MAIL_SECRET, deployment, flux};
use crate::repository::Repository;

#[test]
fn only_a_misspelled_kind_is_reported_as_one() {
    let mut partial = web(json!(null));
    let makes_nothing = external("db", "a", json!({"creationPolicy": "None"}));
    assert_eq!(found(&[], &[partial.clone(), makes_nothing]), "note NoPodTemplate");
    partial["kind"] = json!("Deploymnet");
    assert_eq!(scan(&[], &[partial]).code, 2);
}

#[test]
fn workloads_that_are_not_checked_are_reported() {
    assert_eq!(found(&["--complete"], &[external("db", "a", json!({}))]), "error NoPodTemplate");
    let folder = Folder::new("scan-chart");
    folder.file("shop/Chart.yaml", "name: shop\n");
    for name in ["shop/templates/a.yaml", "shop/templates/b.yaml"] {
        folder.file(name, "{{- if .Values.enabled }}\napiVersion: apps/v1\nkind: Deployment\n{{- end }}\n");
    }
    folder.file("web.yaml", text(&[web(taking("db", &[]))]));
    assert_eq!(run(&["scan", "shop", "--complete"], &folder.path, "").code, 2);
    let mixed = run(&["scan", "shop", "web.yaml"], &folder.path, "");
    assert_eq!((mixed.code, mixed.out.matches("pass --helm to render it").count()), (0, 1), "{}", mixed.out);
    let wrong_path = run(&["scan", "nowhere"], &folder.path, "");
    wrong_path.assert_code(2).assert_stdout_lacks("no Pod template");
}

#[test]
fn unreadable_input_is_reported_with_its_line() {
    let broken = run(&["scan", "-"], Path::new("."), "kind: Pod\n\tspec: 1\n");
    broken.assert_code(2).assert_prints("-:2: error: ");
    assert_eq!(scan(&[], &[]).code, 2);
}

#[test]
fn what_cannot_be_built_is_a_note_unless_complete() {
    let template =
        "apiVersion: v1\nkind: Secret\n{{- if .enabled }}\nmetadata: {name: {{ .name }}}\n{{- end }}\n";
    let patch = "resources: [../dev]\npatches:\n- target: {kind: Deployment}\n  patch: '[{op: remove, path: /spec/nothing}]'\n";

    for (name, file, content) in [
        ("missing", "prod/kustomization.yaml", "resources: [../nowhere]\n"),
        ("cycle", "prod/kustomization.yaml", "resources: [../prod]\n"),
        ("failing-patch", "prod/kustomization.yaml", patch),
        ("encrypted", "plain/secret.yaml", "\0GITCRYPT\0CANARY"),
        ("template", "hack/secret.yaml", template),
    ] {
        let repository = Repository::with_overlays(name, &["dev", "test"]);
        let Outcome { code, findings } = repository.file(file, content).scan(&[]);
        assert_eq!(code, 0, "{name}: {findings}");
        assert!(findings.starts_with("note "), "{name}: {findings}");
        assert!(!findings.contains(';'), "{name}: {findings}");
        assert!(repository.run(&["scan", "."]).out.contains(file), "{name}");

        assert_eq!(repository.scan(&["--complete"]).code, 2, "{name}");
        repository.file("test/mail.yaml", &manifests::external("mail", "login"));
        assert_eq!(repository.scan(&[]).code, 1, "{name}: the rest is scanned");
    }
}

#[test]
fn a_syntax_error_in_an_included_file_and_an_empty_folder_cannot_be_read() {
    let repository = Repository::with_overlays("syntax", &["dev", "prod"]);
    repository.file("base/web.yaml", "kind: Pod\n\tspec: 1\n");
    assert_eq!(repository.scan(&[]), expected(2, "error InputUnreadable base/web.yaml:2 [dev,prod]"));
    let empty = Repository::new("empty");
    assert_eq!(empty.scan(&[]).code, 2);
    assert_eq!(empty.file("rendered.yaml", "").scan(&[]).code, 2);
}

#[test]
fn a_placeholder_in_secret_data_is_not_a_syntax_error() {
    let repository = Repository::with_overlays("placeholder", &[]);
    let secret =
        |value| format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\ndata:\n  token: {value}\n");
    repository.overlay("prod", "", &[("mail.yaml", &secret("${TOKEN}"))]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
    assert_eq!(repository.scan(&["--complete"]).code, 2);
    assert_eq!(repository.file("prod/mail.yaml", &secret("CANARY!")).scan(&[]).code, 2);
    let replacements = "replacements: [{source: {kind: Deployment}, targets: [{select: {kind: Secret}}]}]\n";
    repository.overlay("prod", replacements, &[("mail.yaml", &secret("CANARY!"))]);
    assert_eq!(
        repository.scan(&[]),
        expected(0, "warning InputUnreadable prod/mail.yaml:5 [prod]; note NotFollowed")
    );
}

#[test]
fn all_charts_get_one_note() {
    let repository = Repository::with_overlays("charts", &["dev"]);
    for chart in ["a", "b", "c"] {
        repository.file(&format!("{chart}/Chart.yaml"), "name: a\n");
        repository
            .file(&format!("{chart}/templates/web.yaml"), "{{- if .Values.on }}\nkind: Pod\n{{- end }}\n");
    }
    assert_eq!(repository.scan(&[]), expected(0, "note ChartNotRendered"));
}

/// A typo can turn part of a password into a YAML key. `scan` and `run` fail the test if they print `CANARY`.
#[test]
fn a_piece_of_a_value_is_not_printed_as_a_key() {
    let repository = Repository::new("malformed-key");
    let write = |data: &str| {
        let secret = format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\nstringData: {data}\n");
        repository.file("all.yaml", &format!("{secret}---\n{}", deployment("web", "mail", "token")))
    };

    for data in ["{token:CANARY}", "{token: ab,CANARY}", "{a: b, CANARY , c: d}", "{\"token=CANARY\": a}"] {
        let Outcome { code, findings } = write(data).scan(&[]);
        assert_eq!(code, 2, "{data}: {findings}");
        assert!(findings.contains("InputUnreadable all.yaml:4"), "{data}: {findings}");
        for arguments in [&["scan", "all.yaml", "--all"][..], &["scan", ".", "--contracts"], &["check", "."]]
        {
            assert_eq!(repository.run(arguments).code, 2, "{data}: {arguments:?}");
        }
    }

    for data in ["{token: ab, a: null, b: }", "\n  token: ab\n  a:\n  ${KEY}: b"] {
        assert_eq!(write(data).scan(&[]), expected(0, ""), "{data}");
    }
}

#[test]
fn what_the_deployer_reads_is_not_refused() {
    let repository = Repository::new("lenient");
    let web = deployment("web", "mail", "token");
    repository.file("app/web.yaml", &web).file("app/mail.yaml", &format!("{MAIL_SECRET}kind: Secret\n"));
    assert_eq!(repository.scan(&[]), expected(0, ""));
    repository.file("app/mail.yaml", &(MAIL_SECRET.replace("mail", "db") + MAIL_SECRET));
    assert_eq!(repository.scan(&[]).code, 2, "a missing --- loses an object");

    let numbered = MAIL_SECRET.replace("name: mail", "name: mail, annotations: {rounds: 12}");
    assert_eq!(repository.file("app/mail.yaml", &numbered).scan(&[]).code, 2, "kubectl refuses a number");
    repository.kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", &numbered)]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
}

#[test]
fn only_flux_accepts_an_empty_kustomization() {
    let repository = Repository::new("emptied");
    repository
        .kustomization("app", "", &[("mail.yaml", MAIL_SECRET)])
        .commit()
        .file("app/kustomization.yaml", "");
    assert_eq!(repository.scan(&BASE), expected(1, "error RootBroken app/kustomization.yaml:1 [app]"));
    assert_eq!(repository.file("cluster/app.yaml", &flux("app", "app", "")).scan(&BASE), expected(0, ""));
}
