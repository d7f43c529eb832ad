//! Objects as JSON, and a scan that reads them from standard input.

use std::path::Path;

use harness::program::Run;
use serde_json::{Value, json};

use crate::check::harness::run;

pub(super) fn text(objects: &[Value]) -> String {
    objects.iter().map(|object| format!("---\n{object:#}\n")).collect::<Vec<_>>().concat()
}

pub(super) fn scan(flags: &[&str], objects: &[Value]) -> Run {
    let run = run(&[&["scan", "-"], flags].concat(), Path::new("."), &text(objects));
    run.assert_stdout_lacks("CANARY");
    assert!(!run.err.contains("CANARY"), "{}", run.out);
    run
}

/// Scans `objects`, and returns the severity and reason of each finding as a comma-separated list.
pub(super) fn found(flags: &[&str], objects: &[Value]) -> String {
    let run = scan(&[flags, &["-o", "json"]].concat(), objects);
    let report = run.json();
    let findings = report["findings"].as_array().unwrap().iter();
    let findings: Vec<_> = findings.map(|it| format!("{} {}", it["severity"], it["reason"])).collect();
    assert_eq!(run.code, i32::from(report["summary"]["errors"] != 0));
    findings.join(", ").replace('"', "")
}

pub(super) fn secret(name: &str, data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data})
}

pub(super) fn external(name: &str, key: &str, target: Value) -> Value {
    json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": {"name": name},
        "spec": {"target": target, "data": [{"secretKey": key}]}})
}

/// A Pod spec whose container reads these keys of `secret` into environment variables. A trailing `?` marks a key as
/// optional.
pub(super) fn taking(secret: &str, keys: &[&str]) -> Value {
    let variable = |key: &&str| {
        let reference =
            json!({"name": secret, "key": key.trim_end_matches('?'), "optional": key.ends_with('?')});
        json!({"name": key.trim_end_matches('?'), "valueFrom": {"secretKeyRef": reference}})
    };
    json!({"containers": [{"name": "app", "env": keys.iter().map(variable).collect::<Vec<_>>()}]})
}

pub(super) fn workload(kind: &str, name: &str, pod: Value) -> Value {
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

/// An ExternalSecret that makes the Secret `mail` with the key `token`.
pub(super) fn external_mail() -> Value {
    external("shop", "token", json!({"name": "mail"}))
}

pub(super) fn web(pod: Value) -> Value {
    workload("Deployment", "web", pod)
}

pub(super) fn mail() -> Value {
    secret("mail", json!({"TOKEN": "CANARY"}))
}

pub(super) fn with_container(mut container: Value) -> Value {
    container["name"] = json!("app");
    web(json!({"containers": [container]}))
}

pub(super) fn mounting(volume: Value, context: Value) -> Value {
    let container = json!({"name": "app", "volumeMounts": [{"name": "v", "mountPath": "/v"}]});
    web(json!({"containers": [container], "volumes": [volume], "securityContext": context}))
}

pub(super) fn config_map(name: &str, data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data})
}

pub(super) fn tenant(rotation: Value) -> Value {
    json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant", "metadata": {"name": "shop"},
        "spec": {"provision": {"instanceRef": {"name": "main"}}, "secretName": "db", "rotation": rotation}})
}

/// A Deployment that mounts the Secret volume `volume` at `/etc/app`.
pub(super) fn mounting_keys(volume: Value, mut container: Value) -> Value {
    let mounts = container["volumeMounts"].as_array().cloned().unwrap_or_default();
    container["name"] = json!("app");
    container["volumeMounts"] =
        [vec![json!({"name": "keys", "mountPath": "/etc/app/"})], mounts].concat().into();
    web(
        json!({"containers": [container], "volumes": [{"name": "keys", "secret": volume}, {"name": "other"}]}),
    )
}

pub(super) fn mounting_whole(name: &str) -> Value {
    mounting_keys(json!({"secretName": name}), json!({}))
}

pub(super) fn taking_whole(name: &str) -> Value {
    web(json!({"containers": [{"name": "app", "envFrom": [{"secretRef": {"name": name}}]}]}))
}

/// Returns a self-signed certificate that expires at the start of `year`, and its key, both as PEM.
pub(super) fn certificate(year: i32) -> (String, String) {
    let key = rcgen::KeyPair::generate().unwrap();
    let mut parameters = rcgen::CertificateParams::default();
    parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
    (parameters.self_signed(&key).unwrap().pem(), key.serialize_pem())
}

pub(super) fn custom(kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": "example.com/v1", "kind": kind, "metadata": {"name": name}, "spec": spec})
}

pub(super) fn placed(mut object: Value, namespace: &str) -> Value {
    object["metadata"]["namespace"] = json!(namespace);
    object
}
