//! Checks that every interface of an earlier Covenant version still exists. `released.txt` lists them.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Output;

use covenant::api::{Kind, crd};
use harness::environment::Command;
use serde_json::Value;

use crate::chart::kustomize;
use crate::support::{manifests, text};

const COVENANT: &str = env!("CARGO_BIN_EXE_covenant");

/// Reads the sections of `released.txt` whose heading starts with `sort`. For example, `released("flags")` maps `covenant
/// scan` to the entries under the heading `flags covenant scan:`.
fn released(sort: &str) -> BTreeMap<&'static str, BTreeSet<&'static str>> {
    let mut sections = BTreeMap::new();
    let mut here = None;
    for line in include_str!("released.txt").lines().filter(|line| !line.starts_with('#')) {
        if let Some(words) = line.strip_prefix("  ") {
            let section: Option<&mut BTreeSet<&str>> = here.and_then(|here| sections.get_mut(here));
            if let Some(section) = section {
                section.extend(words.split(' '));
            }
        } else {
            here = line.strip_suffix(':').and_then(|heading| heading.strip_prefix(sort)).map(str::trim);
            sections.extend(here.map(|here| (here, BTreeSet::new())));
        }
    }
    assert!(!sections.is_empty(), "{sort}");
    sections
}

/// Fails if a name that an earlier Covenant version offered, such as a flag, is missing from `today`.
fn keeps(what: &str, released: &BTreeSet<&str>, today: &BTreeSet<String>) {
    let gone: Vec<_> = released.iter().filter(|word| !today.contains(**word)).collect();
    assert!(gone.is_empty(), "{what} has no {gone:?} any more");
}

fn run(program: &str, arguments: &[&str]) -> Output {
    let (program, command) = program.split_once(' ').unwrap_or((program, ""));
    let path = match program {
        "covenant" => COVENANT,
        "covenant-webhook" => env!("CARGO_BIN_EXE_covenant-webhook"),
        "covenant-controller" => env!("CARGO_BIN_EXE_covenant-controller"),
        other => panic!("{other}"),
    };
    let command = Some(command).filter(|command| !command.is_empty());
    Command::new(path).args(command).args(arguments).output().unwrap()
}

#[test]
fn every_flag_and_variable_is_accepted() {
    for (program, flags) in released("flags") {
        let help = String::from_utf8(run(program, &["--help"]).stdout).unwrap();
        for flag in flags {
            // Add `--help`, so that the program only parses the flag and exits. The program still fails if the flag is
            // unknown or its value is invalid.
            let output = run(program, &[flag, "--help"]);
            assert!(output.status.success(), "{program} {flag}: {}", String::from_utf8_lossy(&output.stderr));
            let name = flag.trim_start_matches('-').split('=').next().unwrap();
            let is_variable = program.starts_with("covenant-")
                || ["external-secret-api-version", "credential-path"].contains(&name);
            let variable = format!("[env: COVENANT_{}=", name.replace('-', "_").to_uppercase());
            assert!(!is_variable || help.contains(&variable), "{program}: {variable}");
        }
    }
}

#[test]
fn the_report_of_check_has_every_field() {
    let schema: Value = serde_json::from_slice(&run("covenant check", &["--print-schema"]).stdout).unwrap();
    for (name, fields) in released("report") {
        let form = if name.is_empty() { &schema } else { &schema["$defs"][name] };
        let today: Vec<String> = serde_json::from_value(form["required"].clone()).unwrap();
        keeps(name, &fields, &today.into_iter().collect());
    }
}

#[test]
fn the_report_of_scan_has_every_field() {
    let schema: Value = serde_json::from_slice(&run("covenant scan", &["--print-schema"]).stdout).unwrap();
    for (name, fields) in released("scan report") {
        let form = if name.is_empty() { &schema } else { &schema["$defs"][name] };
        let today: Vec<String> = serde_json::from_value(form["required"].clone()).unwrap();
        keeps(name, &fields, &today.into_iter().collect());
    }
}

/// The paths of all leaf fields of a schema.
fn paths(schema: &Value, path: &str, found: &mut BTreeSet<String>) {
    let (schema, path) = match &schema["items"] {
        Value::Null => (schema, path.to_owned()),
        items => (items, format!("{path}[]")),
    };
    match schema["properties"].as_object() {
        Some(fields) => fields.iter().for_each(|(name, field)| {
            let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
            paths(field, &path, found);
        }),
        None => drop(found.insert(path)),
    }
}

#[test]
fn every_kind_has_every_field() {
    let released = released("fields");
    for kind in Kind::ALL {
        let definition = crd::to_value(kind).unwrap();
        let mut today = BTreeSet::new();
        paths(&definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"], "", &mut today);
        keeps(kind.as_str(), &released[kind.as_str()], &today);
    }
}

#[test]
fn every_object_is_installed_under_its_name() {
    for (overlay, objects) in released("objects") {
        let today = kustomize(&[overlay]).into_values();
        let name = |object: Value| format!("{}/{}", text(&object, "/kind"), text(&object, "/metadata/name"));
        let today = today.map(name).collect();
        keeps(overlay, &objects, &today);
    }
}

#[test]
fn the_chart_has_every_value() {
    let values = std::fs::read_to_string(manifests().join("chart/values.yaml")).unwrap();
    let values: Value = serde_saphyr::from_str(&values).unwrap();
    for key in &released("chart values")[""] {
        let pointer = format!("/{}", key.replace('.', "/"));
        assert!(values.pointer(&pointer).is_some(), "the chart has no {key} any more");
    }
}

#[test]
fn every_metric_has_its_name() {
    let mut registry = prometheus_client::registry::Registry::default();
    covenant::webhook::Metrics::register(&mut registry);
    covenant::controller::register_metrics(&mut registry);
    // A scrape would leave out the metrics that have no series yet.
    let registered = format!("{registry:?}");
    let names = registered.split("name: \"").skip(1).filter_map(|rest| rest.split('"').next());
    keeps("the registry", &released("metrics")[""], &names.map(str::to_owned).collect());
}

#[test]
fn every_sample_has_its_verdict() {
    let samples = manifests().join("samples");
    let arguments = ["-o", "json", "--now", "2026-12-24T00:00:00Z", samples.to_str().unwrap()];
    let report: Value = serde_json::from_slice(&run("covenant check", &arguments).stdout).unwrap();

    let mut found = BTreeMap::new();
    for entry in report["results"].as_array().unwrap() {
        let items = |list: &str| entry[list].as_array().unwrap().clone();
        let mut words = BTreeSet::from([text(entry, "/verdict").to_owned()]);
        words.extend(
            items("conditions")
                .iter()
                .map(|it| format!("{}={}:{}", text(it, "/type"), text(it, "/status"), text(it, "/reason"))),
        );
        let errors =
            items("findings").into_iter().filter(|it| it["severity"] == "error" && it["field"].is_string());
        words.extend(errors.map(|it| format!("{}={}", text(&it, "/field"), text(&it, "/reason"))));
        found.insert(format!("{}/{}", text(entry, "/kind"), text(entry, "/name")), words);
    }

    for (sample, words) in released("sample") {
        let words: BTreeSet<String> = words.into_iter().map(str::to_owned).collect();
        assert_eq!(found.get(sample), Some(&words), "{sample}");
    }
}
