//! Renders a report as SARIF 2.1.0 for code scanning. Each finding is one result, and the rule descriptions are those of
//! `covenant explain`.

use std::collections::{BTreeMap, HashMap};

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::entry::{Entry, Finding, findings};
use super::files::FileNames;
use crate::cli::exit::printable;
use crate::cli::words;
use crate::format::uri;

const SCHEMA: &str =
    "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json";
/// The SARIF base URI that stands for the repository root.
const ROOT: &str = "%SRCROOT%";
/// The key in SARIF's `partialFingerprints` for the hash that identifies a finding across runs. The version in the key says
/// which fields are hashed.
const FINGERPRINT: &str = "covenantFinding/v1";

/// The `partialFingerprints` key that GitHub reads to match findings across runs. In GitHub Actions, the upload action
/// computes its own value for each result whose file it can read, and warns if ours differs. There, only the others get ours.
const GITHUB_FINGERPRINT: &str = "primaryLocationLineHash";

/// The report as a SARIF log.
pub(crate) fn log(entries: &[Entry], files: &FileNames) -> Value {
    let (ids, descriptors): (Vec<_>, Vec<_>) = rules().into_iter().unzip();
    // How often each fingerprint (the hash that identifies a finding) has occurred.
    let mut fingerprints = HashMap::new();
    // GitHub rejects results without a location, so findings about the whole run become notifications instead.
    let (general, located): (Vec<_>, Vec<_>) =
        findings(entries).partition(|(entry, _)| entry.kind.is_none() && !entry.has_position());

    let mut invocation =
        BTreeMap::from([("executionSuccessful", json!(!entries.iter().any(Entry::is_unreadable)))]);
    if !general.is_empty() {
        let notes =
            general.iter().map(|(_, note)| json!({"level": "note", "message": message(&note.message)}));
        invocation.insert("toolExecutionNotifications", notes.collect());
    }

    let results: Vec<_> = located
        .into_iter()
        .map(|(entry, finding)| result_object(entry, finding, files, &ids, &mut fingerprints))
        .collect();

    json!({
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [{
            "tool": {"driver": {
                "name": "covenant",
                "version": env!("CARGO_PKG_VERSION"),
                "semanticVersion": env!("CARGO_PKG_VERSION"),
                "rules": descriptors,
            }},
            "originalUriBaseIds": {ROOT: {"description": message("The root of the repository.")}},
            "columnKind": "unicodeCodePoints",
            "results": results,
            "invocations": [invocation],
        }],
    })
}

/// Builds a SARIF rule, with its ID, for each term that `covenant explain` describes. A term with several meanings, such as
/// `Ready`, gets only one rule.
fn rules() -> Vec<(String, Value)> {
    let mut rules: Vec<(String, Vec<String>)> = Vec::new();
    for word in words::all() {
        match rules.iter_mut().find(|(id, _)| *id == word.word) {
            Some((_, meanings)) => meanings.push(format!("As {}: {}", word.of, word.meaning)),
            None => rules.push((word.word, vec![word.meaning])),
        }
    }

    let describe = |(id, meanings): (String, Vec<String>)| {
        let short = meanings.first().map_or_default(String::as_str);
        let help = format!("{}\n\nMore: covenant explain {id}", meanings.join("\n\n"));
        let rule = json!({"id": id, "shortDescription": message(short), "help": message(&help)});
        (id, rule)
    };
    rules.into_iter().map(describe).collect()
}

fn result_object(
    entry: &Entry,
    finding: &Finding,
    files: &FileNames,
    rule_ids: &[String],
    fingerprints: &mut HashMap<u128, usize>,
) -> BTreeMap<&'static str, Value> {
    let id = finding.identifier();
    let hint = entry.hints_in_diff(finding).flat_map(|hint| ["\n".to_owned(), hint]).collect::<String>();
    let location = json!({"logicalLocations": [logical(entry, finding)], "physicalLocation": locate(entry, finding, files)});
    let fingerprint = fingerprint(entry, finding, files, fingerprints);
    let mut prints = BTreeMap::from([(FINGERPRINT, &fingerprint)]);
    if !files.in_workflow || position(entry, finding).is_none_or(|(file, _)| !files.is_in_checkout(file)) {
        prints.insert(GITHUB_FINGERPRINT, &fingerprint);
    }

    let mut result = BTreeMap::from([
        ("ruleId", json!(id)),
        ("level", json!(finding.severity.as_str())),
        ("message", message(&format!("{}{hint}", finding.sentence()))),
        ("locations", json!([location])),
        ("partialFingerprints", json!(prints)),
    ]);

    if let Some(index) = rule_ids.iter().position(|known| known == id) {
        result.insert("ruleIndex", json!(index));
    }
    if !finding.related().is_empty() {
        let related = (1..).zip(finding.related()).map(|(id, part)| {
            let place = physical(entry.file_at(part), entry.line_at(part), files);
            json!({"physicalLocation": place, "id": id, "message": message(&part.message)})
        });
        result.insert("relatedLocations", related.collect());
    }
    result
}

/// The file and line of a finding. An object from the cluster gets those of the manifest that causes the finding, if any.
fn position<'a>(entry: &'a Entry, finding: &'a Finding) -> Option<(&'a str, u32)> {
    if entry.has_position() {
        return Some(entry.place_in_diff(finding));
    }
    entry.cause.as_ref().map(|cause| (&*cause.file, cause.line))
}

/// The physical location of a finding. GitHub rejects the whole upload if a result has no location, so one without a position
/// gets a made-up path.
fn locate(entry: &Entry, finding: &Finding, files: &FileNames) -> Value {
    if let Some((file, line)) = position(entry, finding) {
        return physical(file, line, files);
    }
    let path = [&entry.namespace, &entry.kind, &entry.name].into_iter().flatten();
    let path: Vec<_> = path.map(|segment| uri::escape_path(segment)).collect();
    json!({"artifactLocation": {"uri": format!("cluster/{}", path.join("/"))}, "region": {"startLine": 1}})
}

fn physical(file: &str, line: u32, files: &FileNames) -> Value {
    let artifact = match files.name(file) {
        None => json!({"uri": "stdin"}),
        Some(name) if name.starts_with('/') => json!({"uri": format!("file://{}", uri::escape_path(&name))}),
        Some(name) => json!({"uri": uri::escape_path(&name), "uriBaseId": ROOT}),
    };
    json!({"artifactLocation": artifact, "region": {"startLine": line}})
}

/// The SARIF logical location of a finding: its object, and its field if it has one.
fn logical(entry: &Entry, finding: &Finding) -> Value {
    let object = match &entry.kind {
        Some(kind) => format!("{kind}/{}", entry.title()),
        None => format!("document {}", entry.document),
    };
    match &finding.field {
        Some(field) => {
            json!({"name": field, "fullyQualifiedName": format!("{object}/{field}"), "kind": "property"})
        }
        None => json!({"name": object, "fullyQualifiedName": object, "kind": "object"}),
    }
}

/// Computes a finding's fingerprint: a hash that stays the same when lines move or messages change. A counter tells
/// identical findings apart.
fn fingerprint(
    entry: &Entry,
    finding: &Finding,
    files: &FileNames,
    given: &mut HashMap<u128, usize>,
) -> String {
    let file = files.name(&entry.file).unwrap_or_default();
    let parts = [
        Some(file.as_str()),
        entry.kind.as_deref(),
        entry.namespace.as_deref(),
        entry.name.as_deref(),
        Some(finding.identifier()),
        Some(finding.reason),
        finding.place.as_deref(),
    ];

    let mut digest = Sha256::new();
    for part in parts {
        let part = part.unwrap_or_default();
        digest.update((part.len() as u64).to_be_bytes());
        digest.update(part.as_bytes());
    }
    let hash = digest.finalize().first_chunk().copied().map_or(0, u128::from_be_bytes);

    let count = given.entry(hash).or_insert(0);
    *count += 1;
    format!("{hash:032x}:{count}")
}

/// A SARIF message, with placeholders (braces), links (`[…](…)`) and unprintable characters escaped.
fn message(text: &str) -> Value {
    let mut text = text.split('\n').map(printable).collect::<Vec<_>>().join("\n");
    if text.contains("](") {
        // A backslash of the text would cancel the one that breaks the link.
        text = text.replace('\\', r"\\").replace("](", r"\](");
    }
    json!({"text": text.replace('{', "{{").replace('}', "}}")})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_hold_neither_placeholders_nor_links() {
        assert_eq!(message("must match {0,62}")["text"], "must match {{0,62}}");
        assert_eq!(message("[here](https://example.com)")["text"], "[here\\](https://example.com)");
        assert_eq!(message(r"[text\](target)")["text"], r"[text\\\](target)");
        assert_eq!(message(r"must match \d")["text"], r"must match \d");
    }

    #[test]
    fn paths_are_percent_encoded() {
        assert_eq!(uri::escape_path("a b/ü:%.yaml"), "a%20b/%C3%BC%3A%25.yaml");
    }

    #[test]
    fn a_word_with_several_meanings_is_one_rule() {
        let rules = rules();
        let ready: Vec<_> = rules.iter().filter(|(id, _)| id == "Ready").collect();
        assert_eq!(ready.len(), 1);
        assert!(ready[0].1["help"]["text"].as_str().unwrap().contains("PostgreSQLInstance"));
    }
}
