//! What `covenant scan` answers, in the form that programs read. The field names and their order are fixed.

use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::exit::printable;
use crate::cli::report::{self as shared, API_VERSION, Entry, Finding};
use crate::cli::repository::Problem;
use crate::rules::scan::Tally;

/// What `covenant scan -o json` prints.
#[derive(JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(title = "Report of covenant scan", deny_unknown_fields)]
pub struct ScanReport {
    /// Version of this form.
    #[schemars(extend("const" = API_VERSION))]
    pub api_version: &'static str,
    /// Every Secret that is used, by namespace and name. With --base, those that are newly used or have a new finding.
    pub secrets: Vec<Secret>,
    /// All errors, warnings and notes.
    pub findings: Vec<JsonFinding>,
    /// Every build step and file that could not be followed or read. With --base, the new ones.
    pub gaps: Vec<Gap>,
    /// The counts.
    pub summary: ScanSummary,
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
    pub made_by: Vec<JsonObject>,
    /// Whether --made-elsewhere covers it.
    pub made_elsewhere: bool,
    /// The objects that use it.
    pub used_by: Vec<JsonObject>,
    /// The roots that use it. The result is the worst of theirs, and the keys are those that it has in all of them.
    pub roots: Vec<String>,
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
#[derive(Clone, Hash, PartialEq, Eq, JsonSchema, Serialize)]
#[schemars(rename = "Object", deny_unknown_fields)]
pub struct JsonObject {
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
#[schemars(rename = "Located", deny_unknown_fields)]
pub struct JsonFinding {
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
    /// The roots that have it. Empty for named files, standard input, the cluster, and the scan as a whole.
    pub roots: Vec<String>,
}

/// A build step or a file that could not be followed or read.
#[derive(JsonSchema, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct Gap {
    /// The file.
    pub file: String,
    /// Line in the file, from 1.
    pub line: u32,
    /// What is there, and what to do.
    pub message: String,
    /// The roots that it affects.
    pub roots: Vec<String>,
}

/// The counts.
#[derive(JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Summary", deny_unknown_fields)]
pub struct ScanSummary {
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
    /// Roots in the folders that were scanned. Pod templates, references and skipped objects count once in each.
    pub roots: usize,
    /// The revision of --base; null without it.
    pub base: Option<String>,
    /// Findings that are left out because that revision has them too.
    pub older: usize,
}

impl ScanReport {
    /// The findings for people: errors first.
    pub fn by_severity(&self) -> Vec<(&Entry, &Finding)> {
        let mut findings: Vec<_> = shared::findings(&self.entries).collect();
        findings.sort_by_key(|(_, finding)| finding.severity);
        findings
    }
}

impl JsonFinding {
    /// A finding of an entry.
    pub fn new((entry, finding): (&Entry, &Finding)) -> Self {
        Self {
            severity: finding.severity.as_str(),
            reason: finding.reason,
            file: entry.has_position().then(|| entry.file_of(finding).to_owned()),
            line: entry.has_position().then(|| entry.line_of(finding)),
            kind: entry.kind.clone(),
            namespace: entry.namespace.clone(),
            name: entry.name.clone(),
            secret: finding.place.clone(),
            key: finding.key.clone(),
            message: finding.message.clone(),
            roots: entry.roots.clone(),
        }
    }
}

impl Gap {
    /// A problem of these roots.
    pub fn new(Problem { place, message, .. }: &Problem, roots: &[String]) -> Self {
        Self {
            file: place.file.to_string(),
            line: place.line,
            message: message.to_string(),
            roots: roots.to_vec(),
        }
    }
}

/// `web.yaml:7: `, or `namespace shop: ` for an object of the cluster; empty for the scan as a whole.
pub fn position(entry: &Entry, finding: &Finding) -> String {
    match (finding.parts.first(), &entry.namespace) {
        (Some(first), _) if entry.has_position() => entry.prefix(first),
        (_, Some(namespace)) => format!("namespace {}: ", printable(namespace)),
        _ => String::new(),
    }
}
