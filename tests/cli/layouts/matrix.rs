//! Plants each fault in each common layout, and grades the answer of the command that is responsible for it.

use serde_json::Value;

use self::Grade::{FalseAlarm, Fine, Open, Right, Unsure, Vague};
use super::common;
use super::estate::Fault::{self, Database, Key, Maker, Password, Sound};
use super::estate::Files;
use crate::repository::Repository;

const SCAN: &[&str] = &["scan", "."];
const BASE: &[&str] = &["scan", ".", "--base", "HEAD"];
const CHECK: &[&str] = &["check", "."];

#[rustfmt::skip]
const COLUMNS: [(Fault, &[&str]); 10] = [
    (Sound, SCAN), (Sound, CHECK),
    (Key, SCAN), (Key, BASE), (Key, CHECK),
    (Maker, SCAN), (Maker, BASE), (Maker, CHECK),
    (Password, CHECK),
    (Database, CHECK),
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Grade {
    Right,
    /// There is no finding, and the answer is Unknown or "not evaluated", because the files cannot tell.
    Open,
    /// The same answer, although the files tell.
    Unsure,
    /// The fault is called fine.
    Fine,
    /// There is an error or a warning about something that is sound.
    FalseAlarm,
    /// The finding does not point to `prod`.
    Vague,
}

/// Offline, `check` never calls a Secret absent.
const USUAL: [Grade; 10] = [Right, Right, Right, Right, Right, Right, Right, Open, Right, Right];
/// No other root makes the Secret, so someone may make it by hand. Only `--base` sees that it was removed.
const ONE_CLUSTER: [Grade; 10] = [Right, Right, Right, Right, Right, Open, Right, Open, Right, Right];

type Row = (&'static str, fn(Fault) -> Files, [Grade; 10]);

#[rustfmt::skip]
const MATRIX: [Row; 16] = [
    ("overlays", common::overlays, USUAL),
    ("plain", common::plain, USUAL),
    // The values of a chart that nothing deploys may be samples, so they are not checked.
    ("chart", common::chart, [Right, Open, Right, Right, Right, Right, Right, Open, Open, Right]),
    ("flux_clusters", common::flux_clusters, USUAL),
    ("flux_variables", common::flux_variables, USUAL),
    ("flux_hub", common::flux_hub, USUAL),
    // Someone may apply both files of `bootstrap` to one cluster.
    ("argo_per_cluster", common::argo_per_cluster, [Right, Right, Right, Right, Right, Unsure, Unsure, Open, Right, Right]),
    ("argo_by_server", common::argo_by_server, USUAL),
    ("argo_by_name", common::argo_by_name, USUAL),
    ("namespaces", common::namespaces, ONE_CLUSTER),
    ("branches", common::branches, ONE_CLUSTER),
    ("set_list", common::set_list, USUAL),
    ("set_directories", common::set_directories, USUAL),
    ("set_files", common::set_files, USUAL),
    ("set_clusters", common::set_clusters, USUAL),
    ("set_matrix", common::set_matrix, USUAL),
];

#[test]
fn a_fault_in_prod_is_never_fine_in_a_common_layout() {
    let mut wrong = Vec::new();
    for (name, layout, expected) in MATRIX {
        let repository = Repository::with_layout(name, &layout(Sound));
        repository.commit();

        for ((fault, command), expected) in COLUMNS.into_iter().zip(expected) {
            let flags: &[&str] = if name == "chart" { &["--helm"] } else { &[] };
            let report = repository.files(&layout(fault)).report(&[command, flags].concat());
            let grade = grade(name, fault, command, &report);
            if grade != expected {
                wrong.push(format!(
                    "{name}, {fault:?}, {command:?}: {grade:?} instead of {expected:?}\n{report}"
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

fn grade(layout: &str, fault: Fault, command: &[&str], report: &Value) -> Grade {
    let alarms = alarms(report);
    if alarms.is_empty() {
        let cannot_tell = match fault {
            Sound | Password => layout == "chart" && command == CHECK,
            Maker => command == CHECK || command == SCAN && matches!(layout, "namespaces" | "branches"),
            Key | Database => false,
        };
        return match (is_all_evaluated(report), fault) {
            (true, Sound) => Right,
            (true, _) => Fine,
            (false, _) if cannot_tell => Open,
            (false, _) => Unsure,
        };
    }

    // With branches, the same files serve both environments.
    let shares_files = layout == "branches";
    let is_false = |(place, _): &(String, String)| {
        place.contains("DuplicateObject")
            || place.contains("dev") && !shares_files
            || place.contains("billing") && fault != Database
    };
    if fault == Sound || alarms.iter().any(is_false) {
        return FalseAlarm;
    }
    let names_prod = alarms.iter().any(|(place, message)| place.contains("prod") || message.contains("prod"));
    if names_prod || shares_files { Right } else { Vague }
}

/// The errors and warnings, each as its reason and place, and its message.
fn alarms(report: &Value) -> Vec<(String, String)> {
    let items = |value: &Value, field: &str| value[field].as_array().cloned().unwrap_or_default();
    let mut found: Vec<_> = items(report, "findings").into_iter().map(|it| (it.clone(), it)).collect();
    for result in items(report, "results") {
        found.extend(items(&result, "findings").into_iter().map(|finding| (result.clone(), finding)));
    }

    found.retain(|(_, finding)| finding["severity"] != "note");
    let describe = |(holder, finding): (Value, Value)| {
        let place =
            format!("{} {} {} {}", finding["reason"], holder["file"], holder["namespace"], holder["roots"]);
        (place, finding["message"].to_string())
    };
    found.into_iter().map(describe).collect()
}

fn is_all_evaluated(report: &Value) -> bool {
    if let Some(results) = report["results"].as_array() {
        return results.iter().all(|result| result["ready"] != "Unknown");
    }
    // Each Deployment has one reference. Other references, such as to a kubeconfig, have no maker.
    report["summary"]["references"]["evaluated"] == report["summary"]["podTemplates"]
}
