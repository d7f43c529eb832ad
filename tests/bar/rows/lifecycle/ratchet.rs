//! Checks validation ratcheting: an error that the stored object already has never blocks an update, but a new error always
//! does.
//!
//! Each rule that looks at a single object is tested with five kinds of edit. The results must satisfy general invariants
//! and match `ratchet.tsv`. Set `COVENANT_REMAKE_TEXTS=1` to regenerate that file.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::PathBuf;

use covenant::api::Kind;
use covenant::rules::id::{Layer, RuleId};
use harness::claims;
use harness::reviews::{Template, review};
use serde_json::{Value, json};

use crate::caller::{Connection, Endpoint};
use crate::cluster::object;
use crate::faulty::{self, Faulty};
use crate::rig::Rig;
use crate::row::Outcome;
use crate::webhook::Webhook;

/// The rules that `ratchet.tsv` does not cover. Each entry explains why, or names another test that covers the rule.
const ELSEWHERE: [(RuleId, &str); 23] = [
    (RuleId::ContractNonPortableKey, ADVICE),
    (RuleId::InstanceInsecureTransport, ADVICE),
    (RuleId::TenantHook, ADVICE),
    (RuleId::DatabaseHook, ADVICE),
    (RuleId::DatabasePolicyDelete, ADVICE),
    (RuleId::TenantTarget, TRANSITION),
    (RuleId::TenantInstalledExtensions, TRANSITION),
    (RuleId::DatabaseInstanceImmutable, TRANSITION),
    (RuleId::DatabaseFrozen, TRANSITION),
    (RuleId::DatabasePolicyFrozen, TRANSITION),
    (RuleId::DatabaseBinding, TRANSITION),
    (RuleId::TenantDuplicate, BESIDE),
    (RuleId::TenantDuplicateDelivery, BESIDE),
    (RuleId::TenantReferenceExists, BESIDE),
    (RuleId::DatabaseDuplicate, BESIDE),
    (RuleId::DatabaseDuplicateCredential, BESIDE),
    (RuleId::DatabaseInstanceExists, BESIDE),
    (RuleId::InstanceOwnDatabase, BESIDE),
    (RuleId::DatabaseDeletion, DELETION),
    (RuleId::InstanceDeletion, DELETION),
    (RuleId::PodInjection, "it is about new Pods: tests/apiserver/injection.rs"),
    (RuleId::FieldPattern, "no schema of ours has a pattern that no other rule says in better words"),
    (RuleId::FieldUnknown, "the API server drops or refuses what it does not know before anybody is asked"),
];
const ADVICE: &str = "it warns and never refuses, so there is nothing to let through";
const TRANSITION: &str = "it is about an edit as such, so there is no old fault";
const BESIDE: &str = "it is about other objects: tests/apiserver/claim_admission";
const DELETION: &str = "it is about deletions: D1, tests/apiserver/claim_admission/deletions.rs";

/// How an update changes an object's validation error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Edit {
    /// The update adds the error to a valid object.
    Introduced,
    /// The update only adds a label, so the error remains.
    Same,
    /// The update moves the invalid list item to another index.
    Moved,
    /// The update keeps the error and adds a second one.
    Worse,
    /// The update fixes the error.
    Mended,
}

const EDITS: [Edit; 5] = [Edit::Introduced, Edit::Same, Edit::Moved, Edit::Worse, Edit::Mended];

/// The parts of the webhook's response that this check compares.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Verdict {
    causes: Vec<String>,
    warned: bool,
    ratcheted: usize,
}

impl Verdict {
    fn of(response: &Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let causes = response["status"]["details"]["causes"].as_array().into_iter().flatten();
        Self {
            causes: causes
                .map(|cause| format!("{}: {}", text(&cause["field"]), text(&cause["message"])))
                .collect(),
            warned: response["warnings"].as_array().is_some_and(|warnings| !warnings.is_empty()),
            ratcheted: text(&response["auditAnnotations"]["ratcheted"]).parse().unwrap_or_default(),
        }
    }

    fn word(&self) -> &'static str {
        match (self.causes.is_empty(), self.warned) {
            (true, false) => "passed",
            (true, true) => "passed, warned",
            (false, false) => "refused",
            (false, true) => "refused, warned",
        }
    }
}

/// Builds a valid object of this kind.
fn valid_object(kind: Kind) -> Value {
    let spec = match kind {
        Kind::SecretContract => json!({"secretRef": {"name": "web"}}),
        Kind::PostgreSQLInstance => claims::instance(json!({})),
        Kind::PostgreSQLDatabase => claims::database(json!({})),
        Kind::PostgreSQLTenant => {
            claims::tenant(json!({"provision": {"database": "right", "loginRole": "right"}}))
        }
    };
    object(kind, "default", "right", &spec)
}

/// Locates the object's first error as (list name, index). For example, `spec.requiredKeys[3].envName` gives
/// `("requiredKeys", 3)`.
fn list_of(faulty: &Faulty) -> Option<(String, usize)> {
    let field = faulty.findings().errors().next()?.field.to_string();
    let (list, rest) = field.strip_prefix("spec.")?.split_once('[')?;
    let place = rest.split_once(']')?.0.parse().ok()?;
    (!list.contains('.') && faulty.object["spec"][list].is_array()).then(|| (list.to_owned(), place))
}

/// Returns a valid item for the list `spec.<list>`. The check inserts it at the front, to shift the other items' indexes.
fn valid_item(list: &str) -> Option<Value> {
    match list {
        "requiredKeys" => Some(json!({"name": "first-of-all", "envName": "FIRST_OF_ALL"})),
        "workloadRefs" => {
            Some(json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "first-of-all"}))
        }
        _ => None,
    }
}

/// Returns the object before and after `edit`, or `None` if that edit is not possible for the object's error.
fn edited(faulty: &Faulty, edit: Edit) -> Option<(Value, Value)> {
    let (bad, good) = (faulty.object.clone(), valid_object(faulty.kind));
    match edit {
        Edit::Introduced => Some((good, bad)),
        Edit::Mended => Some((bad, good)),
        Edit::Same => {
            let mut labelled = bad.clone();
            labelled["metadata"]["labels"] = json!({"edited": "yes"});
            Some((bad, labelled))
        }
        Edit::Moved => {
            let (list, place) = list_of(faulty)?;
            // Only test moving list items that have a name. The webhook identifies an unnamed item by its index. If such an
            // item moved, the webhook would report its existing error as a new one.
            bad["spec"][&list][place]["name"].as_str().filter(|name| !name.is_empty())?;
            let mut moved = bad.clone();
            moved["spec"][&list].as_array_mut()?.insert(0, valid_item(&list)?);
            Some((bad, moved))
        }
        Edit::Worse => {
            let mut worse = bad.clone();
            if let Some((list, place)) = list_of(faulty) {
                let items = worse["spec"][&list].as_array_mut()?;
                let mut item = items.get(place)?.clone();
                item.as_object_mut()?.insert("name".to_owned(), json!("Worse Than Before"));
                items.push(item);
            } else if faulty.kind == Kind::SecretContract {
                let keys = worse["spec"].as_object_mut()?.entry("requiredKeys").or_insert(json!([]));
                keys.as_array_mut()?.push(json!({"name": "worse than before"}));
            } else {
                let spec = worse["spec"].as_object_mut()?;
                match faulty.kind {
                    Kind::PostgreSQLInstance => {
                        spec.get_mut("adminCredentialRef")?["caKey"] = json!("worse than before");
                    }
                    Kind::PostgreSQLDatabase => {
                        drop(spec.insert("loginRole".to_owned(), json!("pg_worse_than_before")));
                    }
                    _ => drop(spec.insert("secretName".to_owned(), json!("Worse Than Before"))),
                }
            }
            Some((bad, worse))
        }
    }
}

/// Checks the webhook's response to an update: new errors must be refused, and errors that the stored object already had
/// must be tolerated. Returns a failure message if the response is wrong.
fn wrong(faulty: &Faulty, edit: Edit, verdict: &Verdict, worse: &Value) -> Option<String> {
    let lines = faulty.lines();
    match edit {
        Edit::Introduced => {
            let missing: Vec<&String> = lines.iter().filter(|line| !verdict.causes.contains(line)).collect();
            (!missing.is_empty()).then(|| format!("a new fault is not named: {missing:?}"))
        }
        Edit::Same | Edit::Moved => {
            let passes = verdict.causes.is_empty() && verdict.warned && verdict.ratcheted == lines.len();
            (!passes).then(|| format!("{edit:?}: {verdict:?}"))
        }
        Edit::Worse => {
            let edited = Faulty { object: worse.clone(), ..faulty.clone() };
            let old: BTreeSet<String> = lines.into_iter().collect();
            let names_old = verdict.causes.iter().any(|cause| old.contains(cause));
            let has_new = edited.lines().iter().any(|line| !old.contains(line));
            (names_old || (has_new && verdict.causes.is_empty()))
                .then(|| format!("{edit:?}: old faults named: {names_old}, {verdict:?}"))
        }
        Edit::Mended => {
            let still = verdict.causes.iter().find(|cause| lines.contains(cause));
            still.map(|cause| format!("what is mended is named: {cause}"))
        }
    }
}

pub(super) fn check(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let mut rows: BTreeMap<(String, String), BTreeMap<Edit, String>> = BTreeMap::new();
    let (mut wrongs, mut asked) = (Vec::new(), 0);
    rig.runtime.block_on(async {
        let mut connection = endpoint.connect().await.unwrap();
        for faulty in faulty::all() {
            let rules: BTreeSet<String> =
                faulty.findings().errors().map(|finding| finding.rule.identifier(faulty.kind)).collect();
            for edit in EDITS {
                let Some((old, new)) = edited(&faulty, edit) else { continue };
                let verdict = ask(&mut connection, faulty.kind, &old, &new).await;
                asked += 1;
                if let Some(why) = wrong(&faulty, edit, &verdict, &new) {
                    wrongs.push(format!("{}: {why}", faulty.what));
                }
                for rule in &rules {
                    let row = rows.entry((rule.clone(), faulty.what.clone())).or_default();
                    row.insert(edit, verdict.word().to_owned());
                }
            }
        }
    });
    wrongs.extend(uncovered_rules(&rows.keys().map(|(rule, _)| rule.clone()).collect()));
    wrongs.extend(differs_from_file(&table(&rows)));
    let rules: BTreeSet<&String> = rows.keys().map(|(rule, _)| rule).collect();
    let figure = format!(
        "{} rules, {} faulty objects, {asked} edits judged; wrong: {:?}",
        rules.len(),
        rows.len(),
        wrongs.iter().take(8).collect::<Vec<_>>()
    );
    Outcome::of(wrongs.is_empty(), figure)
}

async fn ask(connection: &mut Connection, kind: Kind, old: &Value, new: &Value) -> Verdict {
    let template = Template::of(&review("UPDATE", kind.as_str(), new, old));
    Verdict::of(&connection.ask(&template).await.unwrap())
}

/// Returns a failure message for each webhook rule that this check did not test. `shown` holds the tested rules. The rules
/// in [`ELSEWHERE`] are exempt.
fn uncovered_rules(shown: &BTreeSet<String>) -> Vec<String> {
    let mut missing = Vec::new();
    for rule in RuleId::ALL.iter().filter(|rule| rule.layers().contains(&Layer::Webhook)) {
        let is_shown = Kind::ALL.into_iter().any(|kind| shown.contains(&rule.identifier(kind)));
        let is_elsewhere = ELSEWHERE.iter().any(|(known, _)| known == rule);
        if !is_shown && !is_elsewhere {
            missing.push(format!("no edit shows {}", rule.as_str()));
        }
    }
    missing
}

fn table(rows: &BTreeMap<(String, String), BTreeMap<Edit, String>>) -> String {
    let mut text = "rule\tfault".to_owned();
    for edit in EDITS {
        text += &format!("\t{edit:?}").to_lowercase();
    }
    for ((rule, what), verdicts) in rows {
        let _ = write!(text, "\n{rule}\t{what}");
        for edit in EDITS {
            let _ = write!(text, "\t{}", verdicts.get(&edit).map_or("-", String::as_str));
        }
    }
    text + "\n"
}

fn differs_from_file(table: &str) -> Option<String> {
    let file = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/bar/rows/lifecycle/ratchet.tsv");
    if std::env::var_os("COVENANT_REMAKE_TEXTS").is_some() {
        std::fs::write(&file, table).unwrap();
    }
    let on_file = std::fs::read_to_string(&file).unwrap_or_default();
    let mut lines = table.lines().zip(on_file.lines());
    let differing = lines.find(|(ours, theirs)| ours != theirs);
    match differing {
        Some((ours, theirs)) => Some(format!("{ours:?}, on file {theirs:?}")),
        None => (table != on_file).then(|| "another number of lines than on file".to_owned()),
    }
}
