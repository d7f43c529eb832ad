//! Tests of the Prometheus alerts and the dashboard that ship with Covenant. `promtool test rules` checks that each alert
//! fires when it should, and only then.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod outages;
mod reasons;

use std::collections::BTreeSet;
use std::path::Path;

use covenant::api::conditions::{
    DatabaseCondition, DatabaseReason, InstanceReason, PasswordChangeReason, PodsCondition, TenantReason,
};
use harness::alerts::{alerts, folder, read, rules_file, text};
use harness::registered_metrics::{self, Metric};
use serde_json::Value;

#[test]
#[ignore = "slow"]
fn alerts_fire_only_when_they_should() {
    let result = harness::alerts::judge(Path::new(env!("CARGO_TARGET_TMPDIR")), &[]);
    assert!(result.unwrap_or_else(|wrong| panic!("{wrong}")) > 0);
}

#[test]
fn cases_cover_exactly_the_shipped_alerts() {
    let shipped: BTreeSet<String> = alerts().iter().map(|alert| text(alert, "alert").to_owned()).collect();
    let cases: BTreeSet<String> = harness::alerts::cases::all().map(|case| case.alert.to_owned()).collect();
    assert_eq!(cases, shipped);
}

/// The contents of all files under `src`, concatenated.
fn source() -> String {
    let mut all = String::new();
    let mut folders = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("src")];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
            } else {
                all.push_str(&read(&path));
            }
        }
    }
    all
}

/// Asserts that every metric, label and label value in these PromQL queries exists in Covenant's source code.
fn assert_queries_exist<'a>(queries: impl IntoIterator<Item = &'a str>) {
    let source = source();
    let metrics: Vec<_> =
        registered_metrics::webhook().into_iter().chain(registered_metrics::controller()).collect();
    let exists = |name: &str| {
        let is_series = |it: &Metric| match it.type_.as_str() {
            "histogram" => {
                name.strip_prefix(&it.name).is_some_and(|end| ["_bucket", "_sum", "_count"].contains(&end))
            }
            _ => it.name == name,
        };
        metrics.iter().any(is_series)
    };
    let of_prometheus = ["le", "exported_namespace"];
    let is_label =
        |label: &str| of_prometheus.contains(&label) || source.contains(&format!("(\"{label}\", "));
    let [named, matcher, grouping] = ["covenant_[a-z_]+", r#"([a-z_]+)!?=~?"([^"]*)""#, r"by \(([^)]*)\)"]
        .map(|it| regex::Regex::new(it).unwrap());
    for query in queries {
        assert!(named.is_match(query), "{query} names no metric");
        for found in named.find_iter(query) {
            assert!(exists(found.as_str()), "{query}: nothing registers {}", found.as_str());
        }
        for found in grouping.captures_iter(query) {
            assert!(found[1].split(", ").all(is_label), "{query}: nothing sets the labels {}", &found[1]);
        }
        for found in matcher.captures_iter(query) {
            let label = &found[1];
            if label == "alertstate" {
                continue;
            }
            for value in found[2].split('|') {
                if label == "alertname" {
                    assert!(
                        alerts().iter().any(|alert| alert["alert"] == value),
                        "{query}: no alert {value}"
                    );
                    continue;
                }
                let is_known = InstanceReason::from_word(value).is_some()
                    || DatabaseReason::from_word(value).is_some()
                    || TenantReason::from_word(value).is_some()
                    || PasswordChangeReason::from_word(value).is_some()
                    || DatabaseCondition::from_word(value).is_some()
                    || PodsCondition::from_word(value).is_some()
                    || value == "$namespace"
                    || source.contains(&format!("\"{value}\""));
                assert!(is_known, "{query}: nothing sets {label}=\"{value}\"");
                assert!(is_label(label), "{query}: nothing sets the label {label}");
            }
        }
    }
}

#[test]
fn alerts_query_existing_metrics() {
    assert_queries_exist(alerts().iter().map(|alert| text(alert, "expr")));
}

#[test]
fn dashboard_queries_existing_metrics() {
    let dashboard: Value = serde_json::from_str(&read(&folder().join("dashboard.json"))).unwrap();
    let targets =
        dashboard["panels"].as_array().unwrap().iter().filter_map(|panel| panel["targets"].as_array());
    let queries: Vec<_> = targets.flatten().map(|target| text(target, "expr")).collect();
    assert!(!queries.is_empty());
    assert_queries_exist(queries);
}

#[test]
fn every_panel_has_a_description_and_tiles_show_the_present() {
    let dashboard: Value = serde_json::from_str(&read(&folder().join("dashboard.json"))).unwrap();
    for panel in dashboard["panels"].as_array().unwrap().iter().filter(|panel| panel["type"] != "row") {
        assert!(text(panel, "description").ends_with('.'), "{}", panel["title"]);
        // With a range query, a tile keeps its last number after the process has stopped.
        if panel["type"] != "timeseries" {
            let targets = panel["targets"].as_array().unwrap();
            assert!(targets.iter().all(|target| target["instant"] == true), "{}", panel["title"]);
        }
    }
}

/// Returns the text of the runbook section whose heading has this GitHub anchor.
fn runbook(pages: &str, anchor: &str) -> Option<String> {
    let of = |section: &str| {
        section.lines().next().unwrap_or_default().to_lowercase().replace(',', "").replace(' ', "-")
    };
    let section = pages.split("\n### ").skip(1).find(|section| of(section) == anchor)?;
    Some(section.lines().skip(1).collect::<Vec<_>>().join(" ").trim().to_owned())
}

#[test]
fn every_alert_is_explained() {
    let pages = read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/alerts.md"));
    for alert in alerts() {
        let name = text(&alert, "alert");
        assert!(["critical", "warning"].contains(&text(&alert["labels"], "severity")), "{name}");
        for annotation in ["summary", "description"] {
            let words = text(&alert["annotations"], annotation);
            assert!(words.ends_with('.'), "{name}: {annotation}: {words:?}");
            assert!(words.len() > 20, "{name}: {annotation}: {words:?}");
        }
        let place = text(&alert["annotations"], "runbook");
        let anchor = place.strip_prefix("docs/alerts.md#").unwrap_or_else(|| panic!("{name}: {place}"));
        let runbook = runbook(&pages, anchor).unwrap_or_else(|| panic!("{name}: no heading for #{anchor}"));
        assert!(runbook.len() > 100, "{name}: {runbook:?}");
    }
}

/// Wraps the plain Prometheus rule file in a PrometheusRule object for the Prometheus Operator.
fn prometheus_rule() -> String {
    let head = "# Made from alerts.rules.yml by a test (COVENANT_UPDATE=1); change that file.\n\
                apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata:\n  name: covenant\n  \
                namespace: covenant-system\n  labels:\n    app.kubernetes.io/name: covenant\nspec:\n";
    let rules = read(&rules_file());
    let (_, groups) = rules.split_once("groups:\n").unwrap();
    let lines = groups.lines().map(|line| if line.is_empty() { String::new() } else { format!("  {line}") });
    format!("{head}  groups:\n{}\n", lines.collect::<Vec<_>>().join("\n"))
}

/// With `COVENANT_UPDATE=1`, this test regenerates `prometheus-rule.yaml`.
#[test]
fn prometheus_rule_matches_the_rule_file() {
    let (path, expected) = (folder().join("prometheus-rule.yaml"), prometheus_rule());
    if std::env::var_os("COVENANT_UPDATE").is_some() {
        std::fs::write(&path, &expected).unwrap();
    }
    assert_eq!(read(&path), expected, "run this test with COVENANT_UPDATE=1");
    let made: Value = serde_saphyr::from_str(&expected).unwrap();
    let plain: Value = serde_saphyr::from_str(&read(&rules_file())).unwrap();
    assert_eq!(made["spec"]["groups"], plain["groups"]);
}
