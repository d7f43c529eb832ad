//! Tests `covenant scan` on files: its findings, its output formats, and the contracts that `--contracts` generates.

use std::path::Path;

use covenant::cli::input::yaml;
use harness::json_schema;
use harness::program::Run;
use serde_json::{Value, json};

use crate::check::harness::{Folder, check_input, run};

pub fn text(objects: &[Value]) -> String {
    objects.iter().map(|object| format!("---\n{object:#}\n")).collect::<Vec<_>>().concat()
}

pub fn scan(flags: &[&str], objects: &[Value]) -> Run {
    let run = run(&[&["scan", "-"], flags].concat(), Path::new("."), &text(objects));
    run.assert_stdout_lacks("CANARY");
    assert!(!run.err.contains("CANARY"), "{}", run.out);
    run
}

/// Scans `objects`, and returns the severity and reason of each finding as a comma-separated list.
pub fn found(flags: &[&str], objects: &[Value]) -> String {
    let run = scan(&[flags, &["-o", "json"]].concat(), objects);
    let report = run.json();
    let findings = report["findings"].as_array().unwrap().iter();
    let findings: Vec<_> = findings.map(|it| format!("{} {}", it["severity"], it["reason"])).collect();
    assert_eq!(run.code, i32::from(report["summary"]["errors"] != 0));
    findings.join(", ").replace('"', "")
}

pub fn secret(name: &str, data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data})
}

pub fn external(name: &str, key: &str, target: Value) -> Value {
    json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": {"name": name},
        "spec": {"target": target, "data": [{"secretKey": key}]}})
}

/// A Pod spec whose container reads these keys of `secret` into environment variables. A trailing `?` marks a key as
/// optional.
pub fn taking(secret: &str, keys: &[&str]) -> Value {
    let variable = |key: &&str| {
        let reference =
            json!({"name": secret, "key": key.trim_end_matches('?'), "optional": key.ends_with('?')});
        json!({"name": key.trim_end_matches('?'), "valueFrom": {"secretKeyRef": reference}})
    };
    json!({"containers": [{"name": "app", "env": keys.iter().map(variable).collect::<Vec<_>>()}]})
}

pub fn workload(kind: &str, name: &str, pod: Value) -> Value {
    let template = json!({"template": {"spec": pod}});
    let (api_version, spec) = match kind {
        "Pod" => ("v1", pod),
        "CronJob" => ("batch/v1", json!({"jobTemplate": {"spec": template}})),
        "Job" => ("batch/v1", template),
        "Rollout" => ("argoproj.io/v1alpha1", template),
        _ => ("apps/v1", template),
    };
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn mail() -> Value {
    external("shop", "token", json!({"name": "mail"}))
}

pub fn web(pod: Value) -> Value {
    workload("Deployment", "web", pod)
}

#[test]
fn references_of_workloads_ingresses_and_image_pulls_are_checked() {
    for kind in ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob", "Pod", "Rollout"] {
        assert_eq!(
            found(&[], &[mail(), workload(kind, "a", taking("mail", &["login"]))]),
            "error KeyNotMade",
            "{kind}"
        );
    }
    assert_eq!(found(&[], &[mail(), web(taking("mail", &["token", "login?"]))]), "");
    let ingress = json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "a"},
        "spec": {"tls": [{"secretName": "mail"}]}});
    assert_eq!(found(&[], &[mail(), ingress]), "error KeyNotMade");
    let pulling = web(json!({"containers": [], "imagePullSecrets": [{"name": "mail"}]}));
    assert_eq!(found(&[], &[mail(), pulling]), "error PullSecretIgnored");
}

#[test]
fn volumes_and_values_that_keep_a_container_from_starting_are_found() {
    let items = || json!([{"key": "login", "path": "login"}]);
    for (mounts, items, expected) in [
        (json!([{"name": "v", "mountPath": "/a"}]), items(), "error KeyNotMade"),
        (json!([]), items(), ""),
        (json!([{"name": "v", "mountPath": "/a", "subPath": "login"}]), json!([]), "warning KeyNotMade"),
        (
            json!([{"name": "v", "mountPath": "/a", "subPathExpr": "$(NONE)"}]),
            json!([]),
            "error ContainerCannotStart",
        ),
    ] {
        let pod = json!({"containers": [{"name": "app", "volumeMounts": mounts}],
            "volumes": [{"name": "v", "secret": {"secretName": "mail", "items": items}}]});
        assert_eq!(found(&[], &[secret("mail", json!({"token": "CANARY"})), web(pod)]), expected, "{mounts}");
    }

    let binary = [secret("mail", json!({"token": "CANARY\0"})), web(taking("mail", &["token"]))];
    assert_eq!(found(&[], &binary), "error ContainerCannotStart");
}

#[test]
fn a_template_replaces_keys_and_reads_only_what_is_fetched() {
    let template = |text: &str| external("db", "password", json!({"template": {"data": {"url": text}}}));
    let replaced = scan(&[], &[template("{{ .password }}"), web(taking("db", &["password"]))]);
    replaced.assert_code(1).assert_prints("mergePolicy to Merge");
    assert_eq!(
        found(&[], &[template("{{ .pasword }}"), web(taking("db", &["url"]))]),
        "error TemplateFieldMissing"
    );
    let indexed = template(r#"{{ index . "nope" }}"#);
    assert_eq!(found(&[], &[indexed, web(taking("db", &["url"]))]), "error TemplateFieldMissing");
    let templated_key = external("db", "name", json!({"template": {"data": {"{{ .name }}": "x"}}}));
    assert_eq!(found(&[], &[templated_key, web(taking("db", &["url"]))]), "");
}

#[test]
fn only_a_misspelled_kind_is_reported_as_one() {
    let mut partial = web(json!(null));
    let makes_nothing = external("db", "a", json!({"creationPolicy": "None"}));
    assert_eq!(found(&[], &[partial.clone(), makes_nothing]), "note NoPodTemplate");
    partial["kind"] = json!("Deploymnet");
    assert_eq!(scan(&[], &[partial]).code, 2);
}

#[test]
fn made_elsewhere_hides_a_missing_key_only_if_it_lists_that_key() {
    let objects = [external("mail", "token", json!({})), web(taking("mail", &["login"]))];
    for (pattern, expected) in
        [("*", "error KeyNotMade"), ("default/*", "error KeyNotMade"), ("mail:login", "")]
    {
        assert_eq!(found(&["--made-elsewhere", pattern], &objects), expected, "{pattern}");
    }
}

#[test]
fn short_or_operator_made_names_are_suggested_only_for_a_small_typo() {
    let cluster =
        json!({"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {"name": "shop-db"}});
    for (name, expected) in [
        // CloudNativePG makes `shop-db-app` for this Cluster.
        ("shop-db-ap", "warning SimilarSecret"),
        ("shop-db-s3", "note MakerUnknown"),
        ("mial", "warning SimilarSecret"),
        ("main", "note MakerUnknown"),
    ] {
        let objects =
            [cluster.clone(), external("mail", "tls.crt", json!({})), web(taking(name, &["tls.crt"]))];
        assert_eq!(found(&[], &objects), expected, "{name}");
    }
}

#[test]
fn names_that_share_two_scattered_words_are_not_similar() {
    for (made, expected) in [
        ("sso-server-web", "warning SimilarSecret"),
        ("shop-sso-client", "warning SimilarSecret"),
        ("shop-sso-web", "note MakerUnknown"),
    ] {
        let objects = [external(made, "token", json!({})), web(taking("sso-client-web", &["token"]))];
        assert_eq!(found(&[], &objects), expected, "{made}");
    }
}

#[test]
fn a_key_that_is_not_a_string_is_reported_as_such() {
    let mut pod = taking("mail", &["a"]);
    pod["containers"][0]["env"][0]["valueFrom"]["secretKeyRef"]["key"] = json!(123);
    let out = scan(&[], &[external("mail", "123", json!({})), web(pod)]).out;
    assert!(out.contains("takes an empty or non-string key of"), "{out}");
    assert!(out.contains("in quotes"), "{out}");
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
    assert_eq!(run(&["scan", "shop", "--complete"], &folder.0, "").code, 1);
    let mixed = run(&["scan", "shop", "web.yaml"], &folder.0, "");
    assert_eq!((mixed.code, mixed.out.matches("pass --helm to render it").count()), (0, 1), "{}", mixed.out);
    let wrong_path = run(&["scan", "nowhere"], &folder.0, "");
    wrong_path.assert_code(2).assert_stdout_lacks("no Pod template");
}

#[test]
fn a_secret_without_a_maker_is_unknown_until_more_is_known() {
    let user = || web(taking("notes-api-token", &["a"]));
    let alone = |flags: &[&str]| found(flags, &[user()]);

    assert_eq!(alone(&[]), "note MakerUnknown");
    assert_eq!(alone(&["--complete"]), "error SecretNotMade");
    assert_eq!(alone(&["--complete", "--made-elsewhere", "default/notes-*"]), "");
    assert_eq!(alone(&["--complete", "--made-elsewhere", "other/notes-*"]), "error SecretNotMade");
    assert_eq!(alone(&["--made-elsewhere", "*-token:b,c"]), "error KeyNotMade");
    assert_eq!(scan(&["--made-elsewhere", "a,b"], &[user()]).code, 2);

    for (maker, expected) in [
        (external("notes-api-tokens", "a", json!({})), "warning SimilarSecret"),
        (external("notes-token", "a", json!({})), "warning SimilarSecret"),
        (external("notes-token", "b", json!({})), "note MakerUnknown"),
        (external("notes-db", "b", json!({})), "note MakerUnknown"),
    ] {
        assert_eq!(found(&[], &[user(), maker.clone()]), expected, "{maker}");
    }
}

#[test]
fn a_maker_that_is_defined_twice_is_a_warning_if_the_two_differ() {
    let (user, maker) = (web(taking("db", &["a"])), external("db", "a", json!({})));
    assert_eq!(found(&[], &[maker.clone(), maker.clone(), user.clone()]), "");
    assert_eq!(
        found(&[], &[maker, external("db", "b", json!({"name": "billing"})), user]),
        "warning MakerDefinedTwice"
    );
}

#[test]
fn names_are_escaped_in_every_format() {
    let name = "x|`<b>\n::error::[a](b)";
    let objects =
        [secret("mail", json!({"token": "CANARY"})), workload("Deployment", name, taking("mail", &[name]))];
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let run = scan(&["-o", format], &objects);
        assert_eq!(run.code, 1, "{format}: {}", run.err);
        assert!(!run.out.lines().any(|line| line.trim_start().starts_with("::error::")), "{}", run.out);
    }
    let markdown = scan(&["-o", "markdown"], &objects).out;
    assert!(markdown.split('`').step_by(2).all(|markup| !markup.contains("<b>")), "{markdown}");
    assert!(markdown.lines().filter(|line| line.starts_with('|')).all(|row| row.matches('|').count() == 6));
    assert!(!scan(&["-o", "junit"], &objects).out.contains("<b>"));
    let schema = scan(&["--print-schema"], &[]).json();
    assert_eq!(json_schema::faults(&schema, &scan(&["-o", "json"], &objects).json()), [""; 0]);
}

#[test]
fn unreadable_input_is_reported_with_its_line() {
    let broken = run(&["scan", "-"], Path::new("."), "kind: Pod\n\tspec: 1\n");
    broken.assert_code(2).assert_prints("-:2: error: ");
    assert_eq!(scan(&[], &[]).code, 2);
}

#[test]
fn contracts_follow_the_keys_that_containers_take_and_pass_check() {
    let mut objects = vec![
        secret("jwt", json!({"private": "CANARY", "public": ""})),
        secret("draft", json!({"a": "CHANGE_ME"})),
        workload("CronJob", "login", taking("jwt", &["private", "public", "next?"])),
        workload("Rollout", "canary", taking("draft", &["a"])),
        workload("Deployment", "mesh", taking("own-ca", &["a?"])),
    ];
    objects.extend((10..27).map(|at| workload("Deployment", &format!("w{at}"), taking("jwt", &["public"]))));

    let written = scan(&["--contracts"], &objects).out;
    let contracts: Vec<_> = yaml::documents(&written).map(|it| it.root.ok().unwrap().value).collect();
    let names: Vec<_> = contracts.iter().map(|it| it["metadata"]["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["draft", "jwt-login", "jwt-w10", "jwt-w26"]);
    assert_eq!(
        contracts[0]["spec"],
        json!({"secretRef": {"name": "draft"}, "requiredKeys": [{"name": "a"}]})
    );

    let login = &contracts[1]["spec"];
    assert_eq!(
        login["requiredKeys"],
        json!([{"name": "next", "required": false}, {"name": "private", "envName": "private"},
            {"name": "public", "nonEmpty": false, "envName": "public"}])
    );
    assert_eq!(login["workloadRefs"][0]["kind"], "CronJob");
    assert_eq!(login["policy"], json!({"requireWorkloadReference": true, "requirePlausibleValues": true}));

    let checked = check_input(&["-q", "-"], &(text(&objects) + &written));
    checked.assert_code(0).assert_prints("4 Ready");
}

#[test]
fn a_generated_contract_does_not_approve_a_secret_whose_values_are_all_empty() {
    for (other, is_approved) in [("", false), ("CANARY", true)] {
        let objects = [
            secret("mail", json!({"token": "", "other": other})),
            workload("Deployment", "web", taking("mail", &["token"])),
        ];
        let written = scan(&["--contracts"], &objects).out;
        assert_eq!(written.contains("nonEmpty"), is_approved, "{written}");
        let checked = check_input(&["-"], &(text(&objects) + &written));
        assert_eq!(checked.code, i32::from(!is_approved), "{}", checked.out);
    }
}

#[test]
fn a_generated_contract_notices_a_renamed_variable() {
    let reading = |name: &str, variable: &str| {
        let mut pod = taking("mail", &["token"]);
        pod["containers"][0]["env"][0]["name"] = json!(variable);
        workload("Deployment", name, pod)
    };
    let written = scan(&["--contracts"], &[mail(), reading("web", "TOKEN")]).out;
    let checked = check_input(&["-"], &(text(&[mail(), reading("web", "APP_TOKEN")]) + &written));
    checked.assert_code(1).assert_prints("APP_TOKEN");

    for (first, second) in [("TOKEN", "OTHER"), ("mail.token", "mail.token")] {
        let written = scan(&["--contracts"], &[mail(), reading("web", first), reading("job", second)]).out;
        assert!(written.contains("name: job"), "{written}");
        assert!(!written.contains("envName"), "{written}");
    }
}

#[test]
fn a_generated_contract_requires_its_sync_and_offers_a_validity() {
    let objects = [external("shop", "tls.crt", json!({})), web(taking("shop", &["tls.crt"]))];
    let written = scan(&["--contracts"], &objects).out;
    let spec = |text: &str| yaml::documents(text).next().unwrap().root.ok().unwrap().value["spec"].clone();
    assert_eq!(spec(&written)["policy"]["requireExternalSecretReady"], true);
    assert_eq!(spec(&written)["requiredKeys"], json!([{"name": "tls.crt"}]));
    let uncommented = spec(&written.replace("# minValidity", "minValidity"));
    assert_eq!(uncommented["requiredKeys"], json!([{"name": "tls.crt", "minValidity": "336h"}]));
}

#[test]
fn a_reference_without_a_name_is_invalid() {
    for (source, findings) in [
        (json!({"secretKeyRef": null}), "warning InvalidReference"),
        (json!({"secretKeyRef": {"key": "token"}}), "warning InvalidReference"),
        (json!({"secretKeyRef": null, "name": "mail", "key": "token"}), "error InvalidReference"),
        (json!({"secretKeyRef": null, "fieldRef": {"fieldPath": "metadata.name"}}), ""),
    ] {
        let pod = json!({"containers": [{"name": "app", "env": [{"name": "A", "valueFrom": source}]}]});
        assert_eq!(found(&[], &[mail(), web(pod)]), findings, "{source}");
    }
}

#[test]
fn a_helm_release_needs_no_workload_and_a_template_field_needs_its_dot() {
    let release = json!({"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": {"name": "web"},
        "spec": {"values": {"envFrom": [{"secretRef": {"name": "mail"}}]}}});
    for (template, findings) in [
        ("{{ .TOKEN }} {{ now }} {{ `{{ LITERAL }}` }}", ""),
        ("{{ TOKEN }}", "error TemplateFieldMissing"),
        ("{{- TOKEN | b64enc -}}", "error TemplateFieldMissing"),
    ] {
        let maker = external("mail", "TOKEN", json!({"template": {"data": {"token": template}}}));
        assert_eq!(found(&["--complete"], &[maker, release.clone()]), findings, "{template}");
    }
}
