//! Loads the test cases of the corpus. A case has a SecretContract, the objects that it refers to, and the expected results.
//!
//! A case file writes its times relative to `facts.now` (see [`expand`]), so the case can run at any time.

mod expand;
mod outcome;

use std::collections::BTreeMap;
use std::path::Path;

use jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value;

use crate::repository;

pub use outcome::{Fault, Finding, Outcome, Said, Violation, differ};

/// The namespace of contracts that are evaluated without a cluster.
pub const NAMESPACE: &str = "corpus";

/// A component that evaluates contracts.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "camelCase")]
pub enum Place {
    /// The controller, running against a real API server without the webhook.
    Controller,
    /// The webhook, called over HTTPS.
    Webhook,
    /// `covenant check`.
    CommandLine,
}

/// One test case, as read from its `case.yaml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Case {
    /// The case's name, which is the name of its folder.
    #[serde(skip)]
    pub name: String,
    /// The components that skip this case, each with an explanation. The test that calls the library directly never skips a
    /// case.
    #[serde(default)]
    pub except: BTreeMap<Place, String>,
    /// Whether the API server accepts the contract when no webhook is installed. If false, the contract violates the CRD's
    /// schema, and the API server must reject it with the expected errors.
    #[serde(default = "yes")]
    #[allow(dead_code, reason = "only an API server stores")]
    pub stored: bool,
    /// The SecretContract under test.
    pub object: Value,
    /// The previous version of the contract, if the case tests an update.
    pub old: Option<Value>,
    /// The objects that the contract refers to, and the current time.
    #[serde(default)]
    pub facts: Facts,
    pub expect: Expected,
    /// The rules that this case is meant to satisfy. The coverage test counts the case as a passing example of each rule.
    ///
    /// An entry is a rule identifier, a key constraint such as `minLength`, or the reason of a workload finding.
    #[serde(default)]
    pub keeps: Vec<String>,
}

const fn yes() -> bool {
    true
}

/// The objects that a contract refers to, and the current time. An object that the case omits does not exist.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Facts {
    /// The time at which the contract is evaluated.
    pub now: Timestamp,
    /// The Secret's manifest, or the reason why reading it fails.
    pub secret: Option<Given>,
    /// The ExternalSecret's manifest, or the reason why reading it fails.
    pub external_secret: Option<Given>,
    /// For each workload, its manifest or the reason why reading it fails.
    pub workloads: Vec<Given>,
}

impl Default for Facts {
    fn default() -> Self {
        let now = "2026-10-10T08:30:00Z".parse().unwrap();
        Self { now, secret: None, external_secret: None, workloads: Vec::new() }
    }
}

/// An object in a test case: either its manifest or a simulated read failure.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged)]
pub enum Given {
    /// Reading the object fails for this reason.
    Unreadable(Unreadable),
    /// The object exists with this manifest.
    Manifest(Value),
}

impl Given {
    /// Returns the manifest, or `None` if the object is unreadable.
    pub fn manifest(&self) -> Option<&Value> {
        match self {
            Self::Manifest(manifest) => Some(manifest),
            Self::Unreadable(_) => None,
        }
    }
}

/// Why an object cannot be read.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Unreadable {
    /// RBAC denies the read.
    Forbidden,
    /// The request to the API server times out.
    Failed,
    /// The API server does not serve the object's kind.
    NotServed,
}

/// The results that a test case expects.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Expected {
    /// The expected validation errors and warnings, in order. An update gets only a warning for an error that the previous
    /// version of the contract already had.
    #[serde(default)]
    pub faults: Vec<Fault>,
    /// The expected status conditions.
    pub conditions: Conditions,
    /// The expected conditions that differ when the case runs on files instead of a cluster. They replace entries of
    /// `conditions`.
    ///
    /// They differ because an object that is missing from the files may still exist in the cluster.
    #[serde(default)]
    pub offline: BTreeMap<String, Said>,
    #[serde(default)]
    pub missing_keys: Vec<String>,
    #[serde(default)]
    pub violations: Vec<Violation>,
    #[serde(default)]
    pub workload_findings: Vec<Finding>,
}

/// The status conditions that a test case expects.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged)]
pub enum Conditions {
    /// Covenant does not evaluate the contract. The string is the reason that every condition must have: `InvalidSpec` or
    /// `NotSupported`.
    Nothing(String),
    /// The conditions by type. If omitted, `SecretExists` defaults to `True SecretFound`, and the optional checks default to
    /// `True NotConfigured`.
    Each(BTreeMap<String, Said>),
}

impl Case {
    /// Loads all test cases. If `now` is given, it replaces each case's `facts.now`.
    pub fn all(now: Option<Timestamp>) -> Vec<Self> {
        let folder = repository().join("tests/corpus/secret-contract");
        let mut names: Vec<String> = std::fs::read_dir(&folder)
            .unwrap()
            .map(|entry| entry.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort_unstable();
        names.into_iter().map(|name| Self::read(&folder, name, now)).collect()
    }

    fn read(folder: &Path, name: String, now: Option<Timestamp>) -> Self {
        let text = std::fs::read_to_string(folder.join(&name).join("case.yaml")).unwrap();
        let comment = text.lines().take_while(|line| line.starts_with('#')).count();
        assert_eq!(comment, 1, "{name}: begins with one line of comment that says what it shows");
        let value: Value = serde_saphyr::from_str(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        let written = value["facts"]["now"].as_str().map(|now| now.parse().unwrap());
        let now = now.or(written).unwrap_or(Facts::default().now);
        let expanded = expand::expand(value, now);
        let mut case: Self =
            serde_json::from_value(expanded).unwrap_or_else(|error| panic!("{name}: {error}"));
        case.facts.now = now;
        case.name = name;
        case
    }

    /// Whether this case applies to the given component: the controller, the webhook or the CLI.
    pub fn is_for(&self, place: Place) -> bool {
        !self.except.contains_key(&place)
    }

    /// Returns the expected outcome. Pass `offline` as true if the case is evaluated from files, where a missing object
    /// counts as unknown.
    pub fn expected(&self, offline: bool) -> Outcome {
        let mut conditions = self.expect.conditions.all(&self.name);
        if offline {
            conditions.extend(self.expect.offline.clone());
        }
        Outcome {
            faults: self.expect.faults.clone(),
            conditions,
            missing_keys: self.expect.missing_keys.clone(),
            violations: self.expect.violations.clone(),
            workload_findings: self.expect.workload_findings.clone(),
        }
    }

    /// Returns strings to search for in output, to detect leaked Secret values. Values under 12 bytes are skipped because
    /// they could match by chance.
    pub fn recognisable_values(&self) -> Vec<String> {
        let secret = self.facts.secret.as_ref().and_then(Given::manifest);
        let texts = secret.and_then(|secret| secret["stringData"].as_object());
        let values = texts.into_iter().flat_map(|texts| texts.values()).filter_map(Value::as_str);
        values.filter(|value| value.len() >= 12).map(|value| value.chars().take(40).collect()).collect()
    }
}

impl Conditions {
    fn all(&self, case: &str) -> BTreeMap<String, Said> {
        let said = |text: &str| Said { is: text.to_owned(), says: Vec::new() };
        let types = [
            "SecretExists",
            "KeysValid",
            "ExternalSecretReady",
            "WorkloadsConfigured",
            "RotationPolicySatisfied",
            "Ready",
        ];
        match self {
            Self::Nothing(reason) => {
                let ready = if reason == "InvalidSpec" { "False" } else { "Unknown" };
                let status = |type_: &str| if type_ == "Ready" { ready } else { "Unknown" };
                types.map(|type_| (type_.to_owned(), said(&format!("{} {reason}", status(type_))))).into()
            }
            Self::Each(given) => {
                assert!(given.contains_key("KeysValid"), "{case}: KeysValid is missing");
                assert!(given.contains_key("Ready"), "{case}: Ready is missing");
                let mut all: BTreeMap<_, _> =
                    types.map(|type_| (type_.to_owned(), said("True NotConfigured"))).into();
                all.insert("SecretExists".to_owned(), said("True SecretFound"));
                all.extend(given.clone());
                assert_eq!(all.len(), types.len(), "{case}: an unknown condition");
                all
            }
        }
    }
}
