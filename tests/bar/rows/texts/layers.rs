//! Checks the wording of warnings and audit annotations. Also checks that each error is reported exactly once,
//! whichever layer finds it: the CRD's schema, its CEL rules or the webhook.

use std::collections::BTreeMap;

use covenant::api::Kind;
use covenant::rules::id::{Layer, RuleId};
use harness::audit::audit;
use harness::rest::Answer;
use serde_json::{Value, json};

use crate::cluster::{Cluster, collection, collection_of, on_cluster};
use crate::faulty::{self, Faulty};
use crate::rig::Rig;
use crate::row::Outcome;

/// The name of a test case whose single mistake gets two errors from the CRD schema. Its number is too large for an int64,
/// which is reported as both "wrong type" and "out of bounds".
const TWICE_BY_SCHEMA: &str = "type-number-too-large";

/// The API server's message when a schema error prevents further validation.
const NOT_CHECKED: &str = "some validation rules were not checked";

/// Bypasses the webhook to store the invalid SecretContracts that the CRD accepts. Returns each test case with its stored
/// object.
fn store_invalid_contracts(cluster: &Cluster, namespace: &str) -> Vec<(Faulty, Value)> {
    let mut stored = Vec::new();
    cluster.namespace(namespace);
    cluster.unasked(|| {
        for (place, mut faulty) in faulty::all().into_iter().enumerate() {
            faulty.object["metadata"]["namespace"] = json!(namespace);
            let object = faulty.named(&format!("old-{place}"));
            if faulty.kind == Kind::SecretContract {
                let answer = cluster.block_on(cluster.rest.post(&collection_of(&object), &object));
                if answer.code == 201 {
                    stored.push((faulty, answer.body));
                }
            }
        }
    });
    stored
}

/// Updates a stored SecretContract by appending a valid key, which leaves its existing errors unchanged.
fn edited(cluster: &Cluster, stored: &Value) -> Answer {
    let mut object = stored.clone();
    let keys = object["spec"]["requiredKeys"].take();
    let mut keys = keys.as_array().cloned().unwrap_or_default();
    keys.push(json!({"name": "one-more-key", "envName": "ONE_MORE_KEY"}));
    object["spec"]["requiredKeys"] = json!(keys);
    let path =
        format!("{}/{}", collection_of(&object), object["metadata"]["name"].as_str().unwrap_or_default());
    cluster.block_on(cluster.rest.put(&path, &object))
}

/// Extracts and unescapes the quoted message of an HTTP `Warning` header.
fn text_of(header: &str) -> String {
    let quoted = header.split_once('"').map_or("", |(_, rest)| rest);
    quoted.strip_suffix('"').unwrap_or(quoted).replace("\\\"", "\"").replace("\\\\", "\\")
}

pub(super) fn warnings(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let (mut count, mut longest, mut wrong) = (0, 0, Vec::new());
        let stored = store_invalid_contracts(cluster, "warnings");
        for (faulty, stored) in &stored {
            let answer = edited(cluster, stored);
            if answer.code != 200 {
                wrong.push(format!("{}: {} {}", faulty.what, answer.code, answer.body["message"]));
                continue;
            }
            let texts: Vec<String> = answer.warnings.iter().map(|warning| text_of(warning)).collect();
            let more = texts.iter().find_map(|text| text.strip_suffix(" more warnings not shown"));
            let reported = match more {
                Some(number) => texts.len() - 1 + number.parse::<usize>().unwrap_or_default(),
                None => texts.len(),
            };
            let expected_errors =
                faulty.findings().errors().filter(|finding| finding.rule != RuleId::FieldUnknown).count();
            if reported != expected_errors {
                wrong.push(format!("{}: {reported} of {expected_errors} faults are told", faulty.what));
            }
            for text in texts {
                count += 1;
                longest = longest.max(text.chars().count());
                if text.chars().any(char::is_control) || text.is_empty() {
                    wrong.push(format!("{}: {text:?}", faulty.what));
                }
            }
        }
        let figure = format!(
            "{count} warnings of {} stored contracts, the longest of {longest} characters; wrong: {:?}",
            stored.len(),
            wrong.iter().take(8).collect::<Vec<_>>()
        );
        Outcome::of(wrong.is_empty() && count >= 40 && longest <= 250, figure)
    })
}

pub(super) fn annotations(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let namespace = cluster.namespace("annotations");
        let contract = |name: &str, env_name: &str| {
            let keys = json!([{"name": "a", "envName": env_name}]);
            let spec = json!({"secretRef": {"name": "web"}, "requiredKeys": keys});
            crate::cluster::object(Kind::SecretContract, &namespace, name, &spec)
        };
        let all = collection(Kind::SecretContract, &namespace);
        let post = |object: &Value| cluster.block_on(cluster.rest.post(&all, object));
        let old = cluster.unasked(|| post(&contract("old", "9BAD"))).success("stored unseen");
        post(&contract("good", "GOOD")).success("allowed");
        post(&contract("bad", "9BAD")).causes("refused");
        let let_through = edited(cluster, &old);
        let seen: BTreeMap<(String, u16), BTreeMap<String, String>> = audit(&cluster.covenant.cluster)
            .into_iter()
            .filter_map(|event| {
                let (code, of) = (event.response_status?.code, event.object_ref?);
                (of.namespace == namespace && of.resource == "secretcontracts")
                    .then_some(((event.verb, code), event.annotations))
            })
            .collect();
        let note = |verb: &str, code: u16, key: &str| -> Option<String> {
            let notes = seen.get(&(verb.to_owned(), code))?;
            notes.get(&format!("contract.secrets.codepop.tech/{key}")).cloned()
        };
        let rule = Some("contract/env-name-grammar".to_owned());
        let version = Some(env!("CARGO_PKG_VERSION").to_owned());
        // The "allowed" cases check the audit event of the contract `good`. Creating `old` also returned 201, but `seen`
        // keeps only the last event for each verb and status code.
        let found = [
            ("allowed, version", note("create", 201, "version"), version.clone()),
            ("allowed, rule-ids", note("create", 201, "rule-ids"), None),
            ("refused, version", note("create", 422, "version"), version.clone()),
            ("refused, rule-ids", note("create", 422, "rule-ids"), rule.clone()),
            ("refused, ratcheted", note("create", 422, "ratcheted"), None),
            ("let through, version", note("update", 200, "version"), version),
            ("let through, rule-ids", note("update", 200, "rule-ids"), rule),
            ("let through, ratcheted", note("update", 200, "ratcheted"), Some("1".to_owned())),
        ];
        let wrong: Vec<String> = found
            .iter()
            .filter(|(_, found, expected)| found != expected)
            .map(|(what, found, expected)| format!("{what}: {found:?} and not {expected:?}"))
            .collect();
        let holds = wrong.is_empty() && let_through.code == 200;
        Outcome::of(
            holds,
            format!("{} of {} as they have to be; wrong: {wrong:?}", found.len() - wrong.len(), found.len()),
        )
    })
}

/// Returns the validation rules that neither the CRDs nor the webhook enforce.
fn rules_without_layer() -> Vec<&'static str> {
    let answers = |layer: &Layer| *layer != Layer::Controller;
    let silent = RuleId::ALL.iter().filter(|rule| !rule.layers().iter().any(answers));
    silent.map(|rule| rule.as_str()).collect()
}

pub(super) fn each_fault_once(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let mut wrong: Vec<String> =
            rules_without_layer().into_iter().map(|rule| format!("{rule} has no layer")).collect();
        let (mut by_webhook, mut by_definition, mut reported) = (0, 0, 0);
        let all = faulty::all();
        for faulty in &all {
            let path = format!("{}?dryRun=All&fieldValidation=Strict", collection_of(&faulty.object));
            let answer = cluster.block_on(cluster.rest.post(&path, &faulty.object));
            let refusal = Refusal::of(&answer);
            reported += refusal.causes.len();
            if refusal.by_webhook {
                by_webhook += 1;
            } else {
                by_definition += 1;
            }
            wrong.extend(refusal.compare(faulty).into_iter().map(|why| format!("{}: {why}", faulty.what)));
        }
        let figure = format!(
            "{} rules, {} objects ({by_definition} refused by the definitions, {by_webhook} by the webhook), {reported} faults told; \
             wrong: {:?}",
            RuleId::ALL.len(),
            all.len(),
            wrong.iter().take(8).collect::<Vec<_>>()
        );
        Outcome::of(wrong.is_empty() && by_webhook > 0 && by_definition > 0, figure)
    })
}

/// The API server's response to a request that creates an invalid object.
struct Refusal {
    code: u16,
    message: String,
    causes: Vec<(String, String)>,
    warnings: Vec<String>,
    by_webhook: bool,
}

impl Refusal {
    fn of(answer: &Answer) -> Self {
        let message = answer.body["message"].as_str().unwrap_or_default().to_owned();
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let causes = answer.body["details"]["causes"].as_array().into_iter().flatten();
        let causes = causes.map(|cause| (text(&cause["field"]), text(&cause["message"]))).collect();
        let warnings = answer.warnings.iter().map(|warning| text_of(warning)).collect();
        let by_webhook = message.starts_with("admission webhook");
        Self { code: answer.code, message, causes, warnings, by_webhook }
    }

    fn compare(&self, faulty: &Faulty) -> Vec<String> {
        let findings = faulty.findings();
        let mut wrong = Vec::new();
        for (place, cause) in self.causes.iter().enumerate() {
            if self.causes.iter().take(place).any(|other| other == cause)
                || self
                    .warnings
                    .iter()
                    .any(|warning| warning.starts_with(&format!("{}: {}", cause.0, cause.1)))
            {
                wrong.push(format!("twice: {}: {}", cause.0, cause.1));
            }
        }
        if self.code == 400 && self.message.contains("strict decoding error") {
            // Under strict field validation, the API server reports all unknown fields and validates nothing else.
            let unknown = findings.errors().filter(|finding| finding.rule == RuleId::FieldUnknown);
            let missing = unknown.filter(|finding| !self.message.contains(&format!("\"{}\"", finding.field)));
            wrong.extend(missing.map(|finding| format!("nobody tells of the unknown {}", finding.field)));
            return wrong;
        }
        if self.code != 422 {
            wrong.push(format!("{} {}", self.code, self.message));
            return wrong;
        }
        let is_cut = self.causes.iter().any(|(_, message)| message.contains(NOT_CHECKED));
        for finding in findings.errors() {
            let is_held = |layer: Layer| finding.rule.layers().contains(&layer);
            let must = self.by_webhook || is_held(Layer::Schema) || (!is_cut && is_held(Layer::Cel));
            let field = finding.field.to_string();
            let times = if self.by_webhook {
                self.causes.iter().filter(|(of, message)| (of, message) == (&field, &finding.body())).count()
            } else {
                self.causes.iter().filter(|(of, _)| *of == field).count()
            };
            let expected = findings.errors().filter(|other| other.field.to_string() == field).count();
            let limit = match faulty.what.as_str() {
                _ if self.by_webhook => 1,
                TWICE_BY_SCHEMA => expected + 1,
                _ => expected,
            };
            if must && times == 0 {
                wrong.push(format!("nobody tells of {}", finding.line()));
            } else if times > limit {
                wrong.push(format!("{times} times instead of {limit}: {}", finding.line()));
            }
        }
        wrong
    }
}
