//! What `covenant scan` answers, in the form that programs read. The field names and their order are fixed.

use std::collections::{BTreeMap, HashMap};

use schemars::JsonSchema;
use serde::Serialize;

use super::inventory::{Inventory, Source};
use crate::cli::check::report::API_VERSION;
use crate::cli::exit::printable;
use crate::cli::report::{self as shared, Entry, Finding};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::scan::{self, Evaluation, ObjectRef, Row, ScanReason, Tally};

/// What `covenant scan -o json` prints.
#[derive(JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(title = "Report of covenant scan", deny_unknown_fields)]
pub struct Report {
    /// Version of this form.
    #[schemars(extend("const" = API_VERSION))]
    api_version: &'static str,
    /// Every Secret that is used, by namespace and name.
    pub secrets: Vec<Secret>,
    /// All errors, warnings and notes.
    pub findings: Vec<Located>,
    /// The counts.
    pub summary: Summary,
    /// The findings by object, and an entry for each user without any.
    #[serde(skip)]
    pub entries: Vec<Entry>,
}

/// One Secret that is used.
#[derive(JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct Secret {
    /// Its namespace.
    pub namespace: String,
    /// Its name.
    pub name: String,
    /// What the scan has found.
    pub result: Outcome,
    /// Its keys; null where they are not known.
    pub keys: Option<Vec<String>>,
    /// The objects that make it.
    pub made_by: Vec<Object>,
    /// Whether --made-elsewhere covers it.
    pub made_elsewhere: bool,
    /// The objects that use it.
    pub used_by: Vec<Object>,
}

/// What the scan has found about a Secret.
#[derive(Clone, Copy, Debug, JsonSchema, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Outcome {
    /// It has an error.
    Error,
    /// It has a warning.
    Warning,
    /// Nothing in the input makes it.
    NoMaker,
    /// You may not read it.
    NotReadable,
    /// It is made, but whether it has the keys that are taken is not known.
    KeysUnknown,
    /// An object of the input probably makes it.
    MakerPresumed,
    /// Nothing makes it, and all references to it are optional.
    Optional,
    /// It was compared with its references, and has what they need.
    Ok,
}

/// An object that makes or uses a Secret.
#[derive(JsonSchema, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct Object {
    /// Its kind.
    pub kind: String,
    /// Its name.
    pub name: String,
    /// File as it was named; `-` is standard input. Null for an object of the cluster.
    pub file: Option<String>,
    /// Line in the file, from 1.
    pub line: Option<u32>,
}

/// One finding, with its object.
#[derive(JsonSchema, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct Located {
    /// How much it weighs.
    #[schemars(extend("enum" = ["error", "warning", "note"]))]
    pub severity: &'static str,
    /// A word for programs; covenant explain describes it.
    pub reason: &'static str,
    /// File as it was named; `-` is standard input. Null for an object of the cluster, and for the scan as a whole.
    pub file: Option<String>,
    /// Line in the file, from 1.
    pub line: Option<u32>,
    /// Kind of the object.
    pub kind: Option<String>,
    /// Namespace of the object.
    pub namespace: Option<String>,
    /// Name of the object.
    pub name: Option<String>,
    /// The Secret that it is about, as NAMESPACE/NAME.
    pub secret: Option<String>,
    /// The first key that it is about.
    pub key: Option<String>,
    /// What is wrong, and what to do.
    pub message: String,
}

/// The counts.
#[derive(JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct Summary {
    /// Objects with a Pod template.
    pub pod_templates: usize,
    /// Secrets that are used.
    pub secrets: usize,
    /// How many references were evaluated, and why the others were not.
    pub references: Tally,
    /// Findings of severity error.
    pub errors: usize,
    /// Findings of severity warning.
    pub warnings: usize,
    /// Objects and documents of the input that neither use nor make Secrets.
    pub skipped: usize,
    /// Documents and files that cannot be read.
    pub unreadable: usize,
}

type Sources = HashMap<usize, Source>;

impl Report {
    /// Runs the rules over everything that was read.
    pub fn new(inventory: Inventory) -> Self {
        let Inventory { estate, sources, entries: mut general, skipped, .. } = inventory;
        let rows = estate.rows();
        let found = estate.findings(&rows);
        let mut by_id: BTreeMap<usize, Entry> = BTreeMap::new();
        for (user, _) in rows.iter().flat_map(|row| &row.users) {
            by_id.entry(user.object.id).or_insert_with(|| entry(&user.object, &sources));
        }
        let mut worst = HashMap::new();
        for finding in &found {
            let entry = by_id.entry(finding.object.id).or_insert_with(|| entry(&finding.object, &sources));
            entry.findings.push(describe(finding, &sources));
            let cause = finding.related.as_ref().and_then(|related| sources.get(&related.id));
            entry.cause = entry.cause.take().or_else(|| Some(cause?.place.clone()));
            let severity = worst.entry(finding.secret.as_ref()).or_insert(finding.severity);
            *severity = finding.severity.min(*severity);
        }
        let secrets: Vec<_> =
            rows.iter().map(|row| secret(row, worst.get(&Some(row.secret)).copied(), &sources)).collect();
        let mut notes = notes(&secrets);
        // What cannot be read may hold the Pod templates, and has its own error.
        if estate.pod_templates() == 0 && !general.iter().any(Entry::is_unreadable) {
            notes.push(no_pod_template(estate.is_complete()));
        }
        general.extend((!notes.is_empty()).then(|| Entry { findings: notes, ..Entry::default() }));
        let mut entries: Vec<_> = by_id.into_values().chain(general).collect();
        entries.sort_by(|left, right| order(left).cmp(&order(right)));
        let count = |severity| entries.iter().flat_map(|entry| entry.with_severity(severity)).count();
        let summary = Summary {
            pod_templates: estate.pod_templates(),
            secrets: secrets.len(),
            references: Tally::of(&rows),
            errors: count(Severity::Error),
            warnings: count(Severity::Warning),
            skipped,
            unreadable: entries.iter().filter(|entry| entry.is_unreadable()).count(),
        };
        let findings = shared::findings(&entries).map(located).collect();
        Self { api_version: API_VERSION, secrets, findings, summary, entries }
    }

    /// The findings for people: errors first.
    pub fn by_severity(&self) -> Vec<(&Entry, &Finding)> {
        let mut findings: Vec<_> = shared::findings(&self.entries).collect();
        findings.sort_by_key(|(_, finding)| finding.severity);
        findings
    }
}

fn order(entry: &Entry) -> (bool, &str, u32) {
    (!entry.has_position(), &entry.file, entry.line)
}

/// `web.yaml:7: `, or `namespace shop: ` for an object of the cluster; empty for the scan as a whole.
pub fn position(entry: &Entry, finding: &Finding) -> String {
    if entry.has_position() {
        entry.position(entry.line_of(finding)) + ": "
    } else {
        entry
            .namespace
            .as_ref()
            .map(|namespace| format!("namespace {}: ", printable(namespace)))
            .unwrap_or_default()
    }
}

fn entry(object: &ObjectRef, sources: &Sources) -> Entry {
    Entry {
        api_version: Some(object.api_version.clone()),
        kind: Some(object.kind.clone()),
        namespace: Some(object.namespace.clone()).filter(|namespace| !namespace.is_empty()),
        name: Some(object.name.clone()),
        ..sources.get(&object.id).map(|source| Entry::at(&source.place)).unwrap_or_default()
    }
}

fn describe(found: &scan::Finding, sources: &Sources) -> Finding {
    let source = sources.get(&found.object.id);
    let related = found.related.as_ref().and_then(|other| Some((other, &sources.get(&other.id)?.place)));
    let hint = related.map(|(other, place)| {
        let other = if found.reason == ScanReason::MakerDefinedTwice {
            "the other".to_owned()
        } else {
            other.to_string()
        };
        format!("{other} is {}", place.relative_to(source.map_or("", |source| &source.place.file)))
    });
    let finding =
        Finding::new(found.severity, found.reason.as_str(), &found.text.summary, &found.text.remedy);
    let place = found.secret.as_ref().map(|secret| format!("{}/{}", secret.namespace, secret.name));
    let finding = match source {
        Some(source) => finding.in_place(source.place_of(found.secret.as_ref(), found.key.as_deref())),
        None => finding,
    };
    Finding { key: found.key.clone(), place, hint, ..finding }
}

fn located((entry, finding): (&Entry, &Finding)) -> Located {
    Located {
        severity: finding.severity.as_str(),
        reason: finding.reason,
        file: entry.has_position().then(|| entry.file.clone()),
        line: entry.has_position().then(|| entry.line_of(finding)),
        kind: entry.kind.clone(),
        namespace: entry.namespace.clone(),
        name: entry.name.clone(),
        secret: finding.place.clone(),
        key: finding.key.clone(),
        message: finding.message.clone(),
    }
}

fn secret(row: &Row<'_>, worst: Option<Severity>, sources: &Sources) -> Secret {
    let object = |object: &ObjectRef| {
        let place = sources.get(&object.id).map(|source| source.place_of(Some(row.secret), None));
        Object {
            kind: object.kind.clone(),
            name: object.name.clone(),
            file: place.map(|place| place.file.to_string()),
            line: place.map(|place| place.line),
        }
    };
    let result = match (worst, row.evaluation()) {
        (Some(Severity::Error), _) => Outcome::Error,
        (Some(Severity::Warning), _) => Outcome::Warning,
        (_, Evaluation::NoMaker) => Outcome::NoMaker,
        (_, Evaluation::NotReadable) => Outcome::NotReadable,
        (_, Evaluation::KeysUnknown) => Outcome::KeysUnknown,
        (_, Evaluation::MakerPresumed) => Outcome::MakerPresumed,
        (_, Evaluation::Optional) => Outcome::Optional,
        (_, Evaluation::Compared) => Outcome::Ok,
    };
    Secret {
        namespace: row.secret.namespace.clone(),
        name: row.secret.name.clone(),
        result,
        keys: row.keys.clone().map(Vec::from_iter),
        made_by: row.made_by().into_iter().map(object).collect(),
        made_elsewhere: row.is_made_elsewhere,
        used_by: row.users.iter().map(|(user, _)| object(&user.object)).collect(),
    }
}

/// What the scan as a whole could not check: one note for each cause.
fn notes(secrets: &[Secret]) -> Vec<Finding> {
    let note =
        |reason: ScanReason, text: &str, remedy| Finding::new(Severity::Note, reason.as_str(), text, remedy);
    let named = |outcome| {
        let mut secrets = secrets.iter().filter(|secret| secret.result == outcome);
        let first = quote_bounded(&secrets.next()?.name);
        Some(match secrets.count() {
            0 => format!("Secret {first}"),
            more => format!("Secret {first} and {more} more"),
        })
    };
    let no_maker = named(Outcome::NoMaker).map(|secrets| {
        let remedy = "--made-elsewhere declares what something else makes; --server looks in your cluster";
        note(ScanReason::MakerUnknown, &format!("nothing in the input makes {secrets}"), remedy)
    });
    let unread = named(Outcome::NotReadable).map(|secrets| {
        note(
            ScanReason::NotReadable,
            &format!("you may not read {secrets}"),
            "ask for the permission to get Secrets",
        )
    });
    [no_maker, unread].into_iter().flatten().collect()
}

/// With `--complete` it is an error: a pipeline must not pass because its renderer has failed.
fn no_pod_template(is_complete: bool) -> Finding {
    Finding::new(
        if is_complete { Severity::Error } else { Severity::Note },
        ScanReason::NoPodTemplate.as_str(),
        "no Pod template was found, so no workload is checked",
        "scan what helm template or kubectl kustomize renders, or the cluster with --server -A",
    )
}
