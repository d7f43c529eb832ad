//! Runs the Argo CD and Flux health checks of `manifests/recipes` on objects in every state. The Go program in
//! `tests/assets/health` evaluates them with the same interpreters that those tools use.

mod generate;

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::LazyLock;

use covenant::api::Kind;
use covenant::api::conditions::Health::{self, Degraded, Healthy, Progressing};
use covenant::cli::input::yaml;
use harness::environment::Command;
use harness::go;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

/// The time that the checks see. It is fixed, because they are wrong around a change of daylight saving time.
const NOW: Timestamp = Timestamp::constant(1_791_621_000, 0);

fn recipe(name: &str) -> Value {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("manifests/recipes").join(name);
    let text = std::fs::read_to_string(path).unwrap();
    let document = yaml::documents(&text).next().unwrap();
    document.root.unwrap_or_else(|error| panic!("{name}: {error:?}")).value
}

/// Sends each JSON request (an object and a health check) to the Go program in `tests/assets/health`. Returns the responses in the
/// same order.
fn ask(questions: &[Value]) -> Vec<Value> {
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| go::build("health"));
    let mut child = Command::new(&*PROGRAM).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    let text = questions.iter().fold(String::new(), |text, question| text + &question.to_string() + "\n");
    let writer = std::thread::spawn(move || input.write_all(text.as_bytes()));
    let output = child.wait_with_output().unwrap();
    writer.join().unwrap().unwrap();
    assert!(output.status.success());
    let answers: Vec<Value> = output
        .stdout
        .split(|byte| *byte == b'\n')
        .filter_map(|line| serde_json::from_slice(line).ok())
        .collect();
    assert_eq!(answers.len(), questions.len());
    answers
}

/// A test case: an object's status, and the health that Argo CD and Flux must report for it. The object's
/// `metadata.generation` is always 2.
struct Case {
    kind: Kind,
    status: Value,
    health: Health,
}

impl Case {
    fn object(&self) -> Value {
        json!({"apiVersion": self.kind.api_version(), "kind": self.kind.as_str(),
            "metadata": {"name": "web", "generation": 2}, "spec": {}, "status": self.status})
    }
}

/// Builds a status with `observedGeneration: 2`. Each condition is given as (type, status, reason).
fn status(conditions: &[[&str; 3]]) -> Value {
    let condition = |[type_, status, reason]: &[&str; 3]| {
        json!({"type": type_, "status": status, "reason": reason, "message": "a sentence.",
            "observedGeneration": 2, "lastTransitionTime": "2026-10-10T08:30:00Z"})
    };
    json!({"observedGeneration": 2, "conditions": conditions.iter().map(condition).collect::<Vec<_>>()})
}

fn cases() -> Vec<Case> {
    let mut cases = Vec::new();
    let mut add = |kind, status, health| cases.push(Case { kind, status, health });
    let not_ready = |reason| status(&[["Ready", "False", reason]]);
    for kind in Kind::ALL {
        for (reason, health) in generate::reasons(kind) {
            let mut status = status(&[["Ready", if health == Healthy { "True" } else { "False" }, reason]]);
            add(kind, status.clone(), health);
            status["conditions"][0]["observedGeneration"] = json!(1);
            add(kind, status, Progressing);
        }
        add(kind, json!({"observedGeneration": 0}), Progressing);
        add(kind, json!({}), Progressing);
        add(kind, not_ready("OfALaterRelease"), Progressing);
    }
    // The cases above take their expected health from `reason.health()`. The cases below hard-code it, to catch a mistake in
    // that function.
    for (kind, reason, health) in [
        (Kind::SecretContract, "SecretNotFound", Progressing),
        (Kind::SecretContract, "WorkloadNotFound", Progressing),
        (Kind::PostgreSQLInstance, "CredentialNotFound", Progressing),
        (Kind::PostgreSQLInstance, "CredentialRefused", Degraded),
        (Kind::PostgreSQLDatabase, "ImportRefused", Degraded),
        (Kind::PostgreSQLDatabase, "FormerAccessRemains", Degraded),
        (Kind::PostgreSQLTenant, "InstanceNotFound", Progressing),
        (Kind::PostgreSQLTenant, "ExtensionPending", Progressing),
        (Kind::PostgreSQLTenant, "ExtensionNotAvailable", Degraded),
        (Kind::PostgreSQLTenant, "SecretNameTaken", Degraded),
    ] {
        add(kind, not_ready(reason), health);
    }
    // Scenario: one commit adds a key to both an ExternalSecret and its contract. The contract is invalid until the Secret
    // is synced, and must not count as degraded meanwhile.
    let (invalid, satisfied) = (["Ready", "False", "KeysInvalid"], ["Ready", "True", "ContractSatisfied"]);
    let stale = ["ExternalSecretReady", "Unknown", "ExternalSecretStale"];
    for (conditions, health) in [
        ([stale, invalid], Progressing),
        ([invalid, stale], Progressing),
        ([["ExternalSecretReady", "Unknown", "Pending"], invalid], Progressing),
        ([["ExternalSecretReady", "True", "ExternalSecretReady"], invalid], Degraded),
        ([stale, satisfied], Healthy),
    ] {
        add(Kind::SecretContract, status(&conditions), health);
    }
    cases
}

/// The same cases, with conditions that last changed `minutes` ago. With `None`, they do not say when.
fn cases_aged(minutes: Option<i64>) -> Vec<Case> {
    let time = minutes.map(|minutes| NOW - SignedDuration::from_mins(minutes));
    let time = time.map(|time| time.strftime("%Y-%m-%dT%H:%M:%SZ").to_string());

    let mut cases = cases();
    for conditions in cases.iter_mut().filter_map(|case| case.status.get_mut("conditions")) {
        for condition in conditions.as_array_mut().unwrap() {
            match &time {
                Some(time) => condition["lastTransitionTime"] = json!(time),
                None => _ = condition.as_object_mut().unwrap().remove("lastTransitionTime"),
            }
        }
    }
    cases
}

/// Asserts that one tool, Argo CD or Flux, reports the expected health for every case. `words` are that tool's terms for
/// healthy, progressing and degraded.
fn assert_health(cases: &[Case], words: [&str; 3], question: impl Fn(&Case) -> Value) {
    let answers = ask(&cases.iter().map(question).collect::<Vec<_>>());
    for (Case { kind, status, health }, answer) in cases.iter().zip(&answers) {
        let expected = match health {
            Healthy => words[0],
            Progressing => words[1],
            Degraded => words[2],
        };
        assert_eq!((&answer["error"], &answer["status"]), (&json!(""), &json!(expected)), "{kind} {status}");
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn argo_cd_shows_the_health_of_every_reason_in_any_time_zone() {
        for zone in ["UTC", "Europe/Berlin", "America/New_York"] {
            assert_health_under_argo_cd(zone);
        }
    }

    fn assert_health_under_argo_cd(zone: &str) {
        let recipe = recipe("argo-cd.yaml");
        let question = |case: &Case| {
            let key = format!("resource.customizations.health.{}_{}", case.kind.group(), case.kind);
            json!({"object": case.object(), "lua": recipe["data"][key], "now": NOW.as_second(), "zone": zone})
        };
        let words = ["Healthy", "Progressing", "Degraded"];

        assert_health(&cases_aged(None), words, question);
        assert_health(&cases_aged(Some(0)), words, question);
        assert_health(&cases_aged(Some(4)), words, question);

        let mut overdue = cases_aged(Some(6));
        for case in &mut overdue {
            let is_current = case.status["conditions"][0]["observedGeneration"] == 2;
            if is_current && case.health == Progressing {
                case.health = Degraded;
            }
        }
        assert_health(&overdue, words, question);

        let tenant = |status| question(&Case { kind: Kind::PostgreSQLTenant, status, health: Progressing });
        let answers = ask(&[tenant(status(&[["Ready", "False", "Binding"]])), tenant(Value::Null)]);
        assert_eq!(answers[0]["message"], "Binding: a sentence.");
        assert_eq!(answers[1]["message"], "Waiting for Covenant's controller");
    }

    #[test]
    #[ignore = "slow"]
    fn flux_waits_or_fails_for_every_reason() {
        let recipe = recipe("flux.yaml");
        assert_health(&cases(), ["Current", "InProgress", "Failed"], |case| {
            let mut checks = recipe["spec"]["healthCheckExprs"].as_array().unwrap().iter();
            let check = checks.find(|check| {
                check["apiVersion"] == case.kind.api_version() && check["kind"] == case.kind.as_str()
            });
            json!({"object": case.object(), "flux": check.unwrap()})
        });
    }
}
