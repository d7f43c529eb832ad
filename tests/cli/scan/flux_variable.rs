//! Tests `VariableNotDefined` and `VariableNotEscaped`.

use serde_json::{Value, json};

use super::expected;
use super::objects::{config_map, external, secret, taking, text, with_container, workload};
use crate::manifests::{FROM_SETTINGS, SETTINGS, flux};
use crate::repository::Repository;

#[test]
fn a_flux_variable_is_reported_only_if_all_sources_are_known() {
    const WARNING: &str = "warning VariableNotDefined app/web.yaml:4 [app]";
    let repository = Repository::new("undefined-variable");
    let with_unread_source = FROM_SETTINGS.replace('[', "[{kind: ConfigMap, name: other}, ");

    for (sources, text, findings) in [
        (FROM_SETTINGS, "${MIAL_PASS} ${HOME}", WARNING),
        (FROM_SETTINGS, "${MAIL_PASS} $${MIAL_PASS} ${MAIL_PAS:=none}", ""),
        (&with_unread_source, "${MIAL_PASS}", ""),
    ] {
        repository.kustomization(
            "cluster",
            "",
            &[("site.yaml", SETTINGS), ("app.yaml", &flux("app", "app", sources))],
        );
        let pod = format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{name: web}}\nspec: {{containers: [{{args: ['{text}']}}]}}\n"
        );

        assert_eq!(repository.file("app/web.yaml", &pod).scan(&[]), expected(0, findings), "{text}");
        repository.run(&["scan", "."]).assert_stdout_lacks("MIAL");
    }
}

const REGION: &str = ", postBuild: {substitute: {region: north}}";
const FROM_UNREAD: &str = ", postBuild: {substituteFrom: [{kind: ConfigMap, name: site}]}";
const NOT_DEFINED: &str = "warning VariableNotDefined";
const NOT_ESCAPED: &str = "warning VariableNotEscaped";

/// Scans `objects` as a Kustomization with `post_build` applies them. Returns the findings without their positions.
fn found(repository: &Repository, post_build: &str, objects: &[Value]) -> String {
    repository.file("cluster/app.yaml", &flux("app", "app", post_build)).file("app/all.yaml", &text(objects));
    let findings = repository.scan(&[]).findings;
    let warnings = findings.split("; ").filter(|it| !it.starts_with("note"));
    warnings.map(|it| it.split(" app/").next().unwrap()).collect::<Vec<_>>().join("; ")
}

/// A CronJob that takes `S3_KEY` from the Secret `s3`, and runs `script`.
fn upload(script: &str) -> Value {
    let mut pod = taking("s3", &["S3_KEY"]);
    pod["containers"][0]["command"] = json!(["sh", "-c", script]);
    workload("CronJob", "upload", pod)
}

fn s3() -> Value {
    external("s3", "S3_KEY", json!({}))
}

#[test]
fn a_variable_that_a_container_gets_from_a_secret_must_be_escaped() {
    let repository = Repository::new("unescaped");
    let with_later_source = FROM_UNREAD.replace("]}", "], substitute: {S3_KEY: a}}");

    for (post_build, script, findings) in [
        (REGION, "upload --key ${S3_KEY}", NOT_ESCAPED),
        (FROM_UNREAD, "upload --key ${S3_KEY}", NOT_ESCAPED),
        (REGION, "upload --key $${S3_KEY} $S3_KEY $(S3_KEY) ${S3_KEY:=a} ${region}", ""),
        (&with_later_source, "upload --key ${S3_KEY}", ""),
        ("", "upload --key ${S3_KEY}", ""),
    ] {
        assert_eq!(
            found(&repository, post_build, &[s3(), upload(script)]),
            findings,
            "{post_build} {script}"
        );
    }

    found(&repository, REGION, &[s3(), upload("upload --key ${S3_KEY}")]);
    let run = repository.run(&["scan", ".", "-o", "json"]);
    run.assert_prints("write $${S3_KEY}");
    assert_eq!(run.json()["secrets"][0]["result"], "Warning");
}

#[test]
fn the_variable_may_come_through_env_from_or_helm_values_and_be_used_in_another_object() {
    let repository = Repository::new("unescaped-elsewhere");
    let script = config_map("script", json!({"run.sh": "upload --key ${S3_KEY}"}));
    let release = |values: Value| {
        json!({"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": {"name": "web"},
            "spec": {"values": values}})
    };
    let reference = json!({"secretKeyRef": {"name": "s3", "key": "S3_KEY"}});

    for (user, findings) in [
        (with_container(json!({"envFrom": [{"secretRef": {"name": "s3"}}]})), NOT_ESCAPED),
        (with_container(json!({"envFrom": [{"secretRef": {"name": "s3"}, "prefix": "OLD_"}]})), NOT_DEFINED),
        (release(json!({"env": {"S3_KEY": {"valueFrom": reference}}})), NOT_ESCAPED),
        (release(json!({"envFrom": [{"secretRef": {"name": "s3"}}]})), NOT_ESCAPED),
        (release(json!({"existingSecret": "s3"})), NOT_DEFINED),
    ] {
        assert_eq!(found(&repository, REGION, &[s3(), script.clone(), user.clone()]), findings, "{user}");
    }
}

#[test]
fn a_variable_is_meant_for_flux_if_it_fills_the_secret_or_a_source_elsewhere_defines_it() {
    let repository = Repository::new("meant-for-flux");
    let upload = upload("upload --key ${S3_KEY}");
    let filled = secret("s3", json!({"S3_KEY": "${S3_KEY}"}));
    assert_eq!(found(&repository, FROM_UNREAD, &[filled, upload.clone()]), "");

    repository.file("settings/site.yaml", &text(&[config_map("site", json!({"S3_KEY": "a"}))]));
    assert_eq!(found(&repository, FROM_UNREAD, &[s3(), upload]), "");
}

#[test]
fn an_undefined_variable_in_a_secret_is_a_warning_that_shows_no_part_of_the_value() {
    let repository = Repository::new("emptied-value");
    let plain = |token: &str| secret("mail", json!({"token": token}));
    let mut encoded = secret("mail", json!({}));
    encoded["data"] = json!({"token": "${CANARY}"});

    for (post_build, maker, findings) in [
        (REGION, plain("${CANARY}"), NOT_DEFINED),
        (REGION, plain("a${CANARY}b${CANARY2}"), NOT_DEFINED),
        (REGION, encoded, NOT_DEFINED),
        (
            REGION,
            external("mail", "id", json!({"template": {"data": {"token": "{{ .id }}:${CANARY}"}}})),
            NOT_DEFINED,
        ),
        (REGION, plain("a-${region}-$${CANARY}-${CANARY:=b}"), ""),
        (FROM_UNREAD, plain("${CANARY}"), ""),
    ] {
        let objects = [maker, workload("Pod", "web", taking("mail", &["token"]))];
        assert_eq!(found(&repository, post_build, &objects), findings, "{}", objects[0]);

        let report = repository.run(&["scan", ".", "-o", "json"]).json();
        assert_eq!(report["secrets"][0]["result"] == "Ok", findings.is_empty(), "{report}");
    }
}
