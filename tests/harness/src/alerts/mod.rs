//! Tests the shipped alert rules with `promtool test rules`.

pub mod cases;
mod object_cases;

use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::environment::Command;
use crate::repository;
use cases::{Case, QUIET};

pub fn folder() -> PathBuf {
    repository().join("manifests/monitoring")
}

pub fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

pub fn rules_file() -> PathBuf {
    folder().join("alerts.rules.yml")
}

/// Returns all alert rules in the shipped rules file.
pub fn alerts() -> Vec<Value> {
    let rules: Value = serde_saphyr::from_str(&read(&rules_file())).unwrap();
    let groups = rules["groups"].as_array().unwrap().iter();
    groups.flat_map(|group| group["rules"].as_array().unwrap().clone()).collect()
}

pub fn text<'a>(alert: &'a Value, field: &str) -> &'a str {
    alert[field].as_str().unwrap_or_else(|| panic!("{field} of {alert}"))
}

/// What Prometheus should make of the template in a description.
fn expanded(template: &str, labels: &Value) -> String {
    let label = |name: &str| labels[name].as_str();
    let namespace = label("exported_namespace").or(label("namespace")).map(|name| format!("{name}/"));
    let in_namespace = "{{ with or $labels.exported_namespace $labels.namespace }}{{ . }}/{{ end }}";
    let mut text = template.replace(in_namespace, &namespace.unwrap_or_default());
    if let Some((before, rest)) = text.split_once("{{ with $labels.tenant }}") {
        let (inside, after) = rest.split_once("{{ end }}").unwrap();
        let inside = label("tenant").map_or_default(|tenant| inside.replace("{{ . }}", tenant));
        text = format!("{before}{inside}{after}");
    }
    for label in ["kind", "name", "reason", "database", "tenant_namespace"] {
        text =
            text.replace(&format!("{{{{ $labels.{label} }}}}"), labels[label].as_str().unwrap_or_default());
    }
    text
}

/// Builds a promtool test that makes all `checks` on one run of `series`.
fn test(series: &[(&str, &str)], checks: &[Value]) -> Value {
    let series: Vec<Value> =
        series.iter().map(|(series, values)| json!({"series": series, "values": values})).collect();
    json!({"interval": "1m", "input_series": series, "alert_rule_test": checks})
}

/// Builds a check of whether `alert` is firing at time `at`. With `fires: Some(case)`, the alert must be firing and have the
/// labels in `case`. With `None`, the alert must not be firing.
fn check(alert: &Value, at: &str, fires: Option<&Case>) -> Value {
    let expected = fires.map(|case| {
        let mut labels = alert["labels"].clone();
        for (name, value) in case.labels {
            labels[*name] = json!(value);
        }
        let mut annotations = alert["annotations"].clone();
        annotations["description"] = expanded(text(&annotations, "description"), &labels).into();
        json!({"exp_labels": labels, "exp_annotations": annotations})
    });
    json!({"eval_time": at, "alertname": text(alert, "alert"), "exp_alerts": expected.as_slice()})
}

/// Tests the alert rules with promtool. Returns the number of alerts, or promtool's output on failure.
///
/// Each alert must fire in its failure scenario, but not too early. No alert may fire on healthy metrics. Those come from
/// `QUIET`, and the caller can pass more in `at_rest`.
pub fn judge(folder: &Path, at_rest: &[(String, String)]) -> Result<usize, String> {
    let (alerts, mut tests) = (alerts(), Vec::new());
    let at_rest: Vec<(&str, &str)> =
        at_rest.iter().map(|(series, values)| (series.as_str(), values.as_str())).collect();
    for alert in &alerts {
        let name = text(alert, "alert");
        let cases: Vec<&Case> = cases::all().filter(|case| case.alert == name).collect();
        if cases.is_empty() {
            return Err(format!("{name} has no case: how is it known that it fires?"));
        }
        for case in cases {
            // The alert must not fire until its condition has lasted long enough.
            tests.push(test(
                case.series,
                &[check(alert, case.not_yet, None), check(alert, case.at, Some(case))],
            ));
        }
    }
    let silence = alerts.iter().flat_map(|alert| ["30m", "2h", "3h"].map(|at| check(alert, at, None)));
    let silence: Vec<Value> = silence.collect();
    for series in [QUIET, &at_rest].into_iter().filter(|series| !series.is_empty()) {
        tests.push(test(series, &silence));
    }
    run(&folder.join("alerts.test.yml"), &tests)?;
    Ok(alerts.len())
}

/// Writes promtool's `tests` to `file`, and runs them on the shipped rules.
pub fn run(file: &Path, tests: &[Value]) -> Result<(), String> {
    let content = json!({"rule_files": [rules_file()], "evaluation_interval": "1m", "tests": tests});
    std::fs::write(file, content.to_string()).map_err(|error| error.to_string())?;
    for arguments in [
        &["check", "rules", "--lint=all", "--lint-fatal", rules_file().to_str().unwrap()][..],
        &["test", "rules", file.to_str().unwrap()],
    ] {
        let output = Command::new("promtool").args(arguments).output().map_err(|error| {
            format!("cannot run promtool, which comes with the package prometheus: {error}")
        })?;
        if !output.status.success() {
            let streams =
                [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
            return Err(format!("promtool {arguments:?}\n{}", streams.concat()));
        }
    }
    Ok(())
}
