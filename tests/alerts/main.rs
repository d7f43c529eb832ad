//! That every alert fires in its fault and is silent at rest, as Prometheus itself says (`promtool test rules`); that it speaks
//! of figures that there are, is explained, and is the same for the Prometheus Operator.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

#[path = "../support/alerts/mod.rs"]
mod rules;

use std::collections::BTreeSet;
use std::path::Path;

use covenant::api::conditions::{DatabaseReason, InstanceReason, RotationReason};
use serde_json::Value;

use rules::cases::CASES;
use rules::{alerts, folder, read, rules_file, text};

#[test]
#[ignore = "slow"]
fn every_alert_fires_in_its_fault_and_is_silent_at_rest() {
    let judged = rules::judge(Path::new(env!("CARGO_TARGET_TMPDIR")), &[]);
    assert!(judged.unwrap_or_else(|wrong| panic!("{wrong}")) > 0);
}

#[test]
fn no_case_is_of_an_alert_that_is_not_shipped() {
    let shipped: BTreeSet<String> = alerts().iter().map(|alert| text(alert, "alert").to_owned()).collect();
    let cases: BTreeSet<String> = CASES.iter().map(|case| case.alert.to_owned()).collect();
    assert_eq!(cases, shipped);
}

/// All of our source in one text.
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

#[test]
fn every_alert_speaks_of_figures_that_there_are() {
    let source = source();
    let registered = regex::Regex::new(r#"(?:register\(|add\(\s*registry,)\s*"(covenant_[a-z_]+)""#).unwrap();
    let figures: BTreeSet<&str> =
        registered.captures_iter(&source).map(|found| found.get(1).unwrap().as_str()).collect();
    assert!(figures.len() > 20, "the source has other figures than {figures:?}");
    let named = regex::Regex::new("covenant_[a-z_]+").unwrap();
    let matcher = regex::Regex::new(r#"([a-z_]+)!?=~?"([^"]*)""#).unwrap();
    for alert in alerts() {
        let (name, expression) = (text(&alert, "alert"), text(&alert, "expr"));
        for found in named.find_iter(expression) {
            let figure = found.as_str().trim_end_matches("_total").trim_end_matches("_bucket");
            assert!(figures.contains(figure), "{name} names {}, which nothing registers", found.as_str());
        }
        for found in matcher.captures_iter(expression) {
            let label = &found[1];
            for value in found[2].split('|') {
                let is_known = InstanceReason::from_word(value).is_some()
                    || DatabaseReason::from_word(value).is_some()
                    || RotationReason::from_word(value).is_some()
                    || source.contains(&format!("\"{value}\""));
                assert!(
                    is_known && source.contains(&format!("(\"{label}\", ")),
                    "{name} asks for {label}=\"{value}\", which nothing sets"
                );
            }
        }
    }
}

/// The text under a heading of the runbooks, found by the anchor that GitHub gives it.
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
            assert!(words.ends_with('.') && words.len() > 20, "{name}: {annotation}: {words:?}");
        }
        let place = text(&alert["annotations"], "runbook");
        let anchor = place.strip_prefix("docs/alerts.md#").unwrap_or_else(|| panic!("{name}: {place}"));
        let runbook = runbook(&pages, anchor).unwrap_or_else(|| panic!("{name}: no heading for #{anchor}"));
        assert!(runbook.len() > 100, "{name}: {runbook:?}");
    }
}

/// The form for the Prometheus Operator, made from the plain rules.
fn prometheus_rule() -> String {
    let head = "# Made from alerts.rules.yml by a test (COVENANT_UPDATE=1); change that file.\n\
                apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata:\n  name: covenant\n  \
                namespace: covenant-system\n  labels:\n    app.kubernetes.io/name: covenant\nspec:\n";
    let rules = read(&rules_file());
    let (_, groups) = rules.split_once("groups:\n").unwrap();
    let lines = groups.lines().map(|line| if line.is_empty() { String::new() } else { format!("  {line}") });
    format!("{head}  groups:\n{}\n", lines.collect::<Vec<_>>().join("\n"))
}

/// With `COVENANT_UPDATE=1` the file is written instead of compared.
#[test]
fn the_operators_form_says_the_same() {
    let (path, expected) = (folder().join("prometheus-rule.yaml"), prometheus_rule());
    if std::env::var_os("COVENANT_UPDATE").is_some() {
        std::fs::write(&path, &expected).unwrap();
    }
    assert_eq!(read(&path), expected, "run this test with COVENANT_UPDATE=1");
    let made: Value = serde_saphyr::from_str(&expected).unwrap();
    let plain: Value = serde_saphyr::from_str(&read(&rules_file())).unwrap();
    assert_eq!(made["spec"]["groups"], plain["groups"]);
}
