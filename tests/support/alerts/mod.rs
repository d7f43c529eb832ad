//! Tests the shipped alert rules with `promtool test rules`.

pub mod cases;
mod object_cases;

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use cases::{Case, QUIET};

pub fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("manifests/monitoring")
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
    let namespace = labels["namespace"].as_str().map(|name| format!("{name}/")).unwrap_or_default();
    let mut text = template.replace("{{ with $labels.namespace }}{{ . }}/{{ end }}", &namespace);
    for label in ["kind", "name", "reason"] {
        text =
            text.replace(&format!("{{{{ $labels.{label} }}}}"), labels[label].as_str().unwrap_or_default());
    }
    text
}

/// Builds a promtool test of whether `alert` is firing at time `at`. With `fires: Some(case)`, the alert must be firing and
/// have the labels in `case`. With `None`, the alert must not be firing.
fn test(series: &[(&str, &str)], alert: &Value, at: &str, fires: Option<&Case>) -> Value {
    let series: Vec<Value> =
        series.iter().map(|(series, values)| json!({"series": series, "values": values})).collect();
    let expected = fires.map(|case| {
        let mut labels = alert["labels"].clone();
        for (name, value) in case.labels {
            labels[*name] = json!(value);
        }
        let mut annotations = alert["annotations"].clone();
        annotations["description"] = expanded(text(&annotations, "description"), &labels).into();
        json!({"exp_labels": labels, "exp_annotations": annotations})
    });
    json!({
        "interval": "1m",
        "input_series": series,
        "alert_rule_test": [{
            "eval_time": at,
            "alertname": text(alert, "alert"),
            "exp_alerts": expected.into_iter().collect::<Vec<_>>(),
        }],
    })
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
            tests.push(test(case.series, alert, case.at, Some(case)));
            // The alert must not fire until its condition has lasted long enough.
            tests.push(test(case.series, alert, case.not_yet, None));
        }
        let quiet = [QUIET, &at_rest].into_iter().filter(|series| !series.is_empty());
        tests.extend(quiet.flat_map(|series| ["30m", "2h", "3h"].map(|at| test(series, alert, at, None))));
    }
    let file = folder.join("alerts.test.yml");
    let content = json!({"rule_files": [rules_file()], "evaluation_interval": "1m", "tests": tests});
    std::fs::write(&file, content.to_string()).map_err(|error| error.to_string())?;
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
    Ok(alerts.len())
}
