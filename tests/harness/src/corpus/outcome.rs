//! The outcome of a test case, and the comparison of the actual outcome with the expected one.

use std::collections::BTreeMap;
use std::fmt::Debug;

use covenant::api::conditions::ViolationRule;
use serde::Deserialize;
use serde_json::Value;

/// The maximum length of a list in a contract's status.
const MAX_LIST_LENGTH: usize = 64;

/// Everything that is reported about a contract.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    pub faults: Vec<Fault>,
    pub conditions: BTreeMap<String, Said>,
    pub missing_keys: Vec<String>,
    pub violations: Vec<Violation>,
    pub workload_findings: Vec<Finding>,
}

/// A validation error or warning.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    /// The identifier of the violated rule. Empty if the component under test does not report identifiers.
    pub rule: String,
    pub field: String,
    pub message: String,
    /// `error` or `warning`.
    #[serde(default = "error")]
    pub severity: String,
}

fn error() -> String {
    "error".to_owned()
}

/// A condition's status, reason and message.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Written")]
pub struct Said {
    /// The status and the reason, separated by a space: `True SecretFound`.
    pub is: String,
    /// In an actual outcome, the whole message. In an expected outcome, substrings that the message must contain.
    pub says: Vec<String>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Written {
    Short(String),

    Long { is: String, says: Vec<String> },
}

impl From<Written> for Said {
    fn from(written: Written) -> Self {
        match written {
            Written::Short(is) => Self { is, says: Vec::new() },
            Written::Long { is, says } => Self { is, says },
        }
    }
}

/// A key of the Secret whose value violates a constraint of the contract.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
pub struct Violation {
    pub key: String,
    pub rule: String,
}

/// A problem with how a workload uses the Secret.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
pub struct Finding {
    pub kind: String,
    pub name: String,
    pub container: String,
    /// The Secret key that the finding is about, or `None` if it is about the whole container.
    #[serde(default)]
    pub key: Option<String>,
    pub reason: String,
    /// In an actual outcome, the whole message. In an expected outcome, substrings that the message must contain.
    #[serde(default)]
    pub says: Vec<String>,
}

impl Finding {
    /// Returns a copy without the message, so that the other fields can be compared for equality.
    fn without_message(&self) -> Self {
        Self { says: Vec::new(), ..self.clone() }
    }
}

impl Outcome {
    /// Parses a contract's `status`, or one result in the JSON report of `covenant check`. Leaves `faults` empty.
    pub fn of_status(status: &Value) -> Self {
        let items = |field: &str| status[field].as_array().cloned().unwrap_or_default();
        let text = |item: &Value, field: &str| item[field].as_str().unwrap_or_default().to_owned();
        for item in items("violations").iter().chain(&items("workloadFindings")) {
            assert!((1..=1024).contains(&text(item, "message").len()), "{item}");
        }
        for item in items("violations") {
            let rule = ViolationRule::from_word(&text(&item, "rule")).expect("a rule of the closed list");
            assert_eq!(text(&item, "reason"), rule.reason().as_str());
        }
        Self {
            faults: Vec::new(),
            conditions: items("conditions")
                .iter()
                // Skip `PodsCurrent`, because only the controller reports that condition.
                .filter(|item| item["type"] != "PodsCurrent")
                .map(|item| {
                    let is = format!("{} {}", text(item, "status"), text(item, "reason"));
                    (text(item, "type"), Said { is, says: vec![text(item, "message")] })
                })
                .collect(),
            missing_keys: items("missingKeys").iter().map(|key| key.as_str().unwrap().to_owned()).collect(),
            violations: items("violations")
                .iter()
                .map(|item| Violation { key: text(item, "key"), rule: text(item, "rule") })
                .collect(),
            workload_findings: items("workloadFindings")
                .iter()
                .map(|item| Finding {
                    kind: text(item, "kind"),
                    name: text(item, "name"),
                    container: text(item, "container"),
                    key: item["key"].as_str().map(str::to_owned),
                    reason: text(item, "reason"),
                    says: vec![text(item, "message")],
                })
                .collect(),
        }
    }

    /// Describes each difference between this outcome and `expected`. Does not compare `faults`.
    pub fn differences(&self, expected: &Self) -> Vec<String> {
        let mut differences = Vec::new();
        for (type_, wanted) in &expected.conditions {
            let Some(found) = self.conditions.get(type_) else {
                differences.push(format!("{type_} is not told"));
                continue;
            };
            let message = found.says.join(" ");
            if found.is != wanted.is {
                differences.push(format!("{type_} is {}, expected {}: {message}", found.is, wanted.is));
            } else if let Some(part) = wanted.says.iter().find(|part| !message.contains(part.as_str())) {
                differences.push(format!("{type_} does not say {part:?}: {message}"));
            }
            if message.is_empty() || message.len() > 1024 {
                differences.push(format!("{type_} has a message of {} bytes", message.len()));
            }
        }
        if self.conditions.len() != expected.conditions.len() {
            differences.push(format!("conditions: {:?}", self.conditions.keys()));
        }
        differ("missingKeys", &self.missing_keys, &expected.missing_keys, &mut differences);
        differ("violations", &self.violations, &expected.violations, &mut differences);
        let without_message = |findings: &[Finding]| -> Vec<Finding> {
            findings.iter().map(Finding::without_message).collect()
        };
        let (found, wanted) =
            (without_message(&self.workload_findings), without_message(&expected.workload_findings));
        differ("workloadFindings", &found, &wanted, &mut differences);
        for (found, wanted) in self.workload_findings.iter().zip(&expected.workload_findings) {
            let message = found.says.join(" ");
            if let Some(part) = wanted.says.iter().find(|part| !message.contains(part.as_str())) {
                differences.push(format!("a workload finding does not say {part:?}: {message}"));
            }
        }
        differences
    }

    /// Truncates every list to the maximum length that a contract's status allows.
    #[must_use]
    pub fn cut_as_in_a_status(mut self) -> Self {
        self.missing_keys.truncate(MAX_LIST_LENGTH);
        self.violations.truncate(MAX_LIST_LENGTH);
        self.workload_findings.truncate(MAX_LIST_LENGTH);
        self
    }
}

/// Records a difference if the two lists are not equal.
pub fn differ<T: Debug + PartialEq>(what: &str, found: &[T], expected: &[T], differences: &mut Vec<String>) {
    if found != expected {
        differences.push(format!("{what}: found {found:#?}, expected {expected:#?}"));
    }
}
