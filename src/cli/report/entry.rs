//! One entry of a report, and its findings. The field names and their order are fixed.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Serialize;

use crate::api::Message;
use crate::api::conditions::ConditionStatus;
use crate::cli::exit::printable;
use crate::cli::input::object::{Object, Place};
use crate::cli::words::CheckReason;
use crate::rules::finding::Severity;
use crate::rules::text::first_of;

/// How many roots a hint names before it counts the rest.
const ROOTS: usize = 3;

/// File, line, kind, namespace and name: one object of one environment.
pub(crate) type Identity = (String, u32, [Option<String>; 3]);

/// One object, or one thing that could not be read.
#[derive(Debug, Default, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct Entry {
    /// File as it was named; `-` is standard input.
    pub file: String,
    /// Document in the file, from 1.
    #[schemars(range(min = 1))]
    pub document: u32,
    /// Line in the file, from 1.
    #[schemars(range(min = 1))]
    pub line: u32,
    /// `apiVersion` of the object; null where a document cannot be read.
    pub api_version: Option<String>,
    /// `kind` of the object; null where a document cannot be read.
    pub kind: Option<String>,
    /// Its namespace; null for cluster-scoped kinds.
    pub namespace: Option<String>,
    /// Its name; null where it has none.
    pub name: Option<String>,
    /// What admission would answer; null where nothing is validated.
    pub verdict: Option<Verdict>,
    /// The status of Ready; null where files are not enough to evaluate it.
    pub ready: Option<ConditionStatus>,
    /// Every condition of a contract.
    pub conditions: Vec<Condition>,
    /// Required keys that the Secret does not have, sorted.
    pub missing_keys: Vec<String>,
    /// Rules that a value breaks, sorted.
    pub violations: Vec<Violation>,
    /// What keeps workloads from getting the Secret's keys, sorted.
    pub workload_findings: Vec<WorkloadFinding>,
    /// All findings about the object.
    pub findings: Vec<Finding>,
    /// The roots for which this is the result. Absent for manifests that kustomize, Flux or Argo CD do not build.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub roots: Vec<String>,
    /// Why a contract could not be fully evaluated, unless a finding already says so.
    #[serde(skip)]
    pub unknowns: Vec<Part>,
    /// Whether it is printed on standard error, and so left out of the text.
    #[serde(skip)]
    pub on_stderr: bool,
    /// For an object of the cluster, the place in the input that causes its findings.
    #[serde(skip)]
    pub cause: Option<Place>,
}

/// What admission would answer.
#[derive(Clone, Copy, Debug, JsonSchema, PartialEq, Eq, Serialize)]
pub enum Verdict {
    /// Admitted.
    Valid,
    /// Refused.
    Invalid,
}

/// One condition, as a cluster would show it.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct Condition {
    /// `SecretExists`, `KeysValid`, ….
    #[serde(rename = "type")]
    pub type_: &'static str,
    /// Whether it holds.
    pub status: ConditionStatus,
    /// The machine-readable reason.
    pub reason: &'static str,
    /// The human-readable message.
    #[schemars(length(min = 1))]
    pub message: String,
}

/// A rule that a value breaks.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct Violation {
    /// Key of the Secret.
    pub key: String,
    /// The field of the rule that is broken, or `representation`.
    pub rule: &'static str,
    /// The machine-readable reason.
    pub reason: &'static str,
    /// The human-readable message.
    pub message: String,
}

/// What keeps a workload from getting a key.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct WorkloadFinding {
    /// Kind of the workload.
    pub kind: String,
    /// Name of the workload.
    pub name: String,
    /// The container.
    pub container: String,
    /// The key; null where no key is concerned.
    pub key: Option<String>,
    /// The machine-readable reason.
    pub reason: &'static str,
    /// The human-readable message.
    pub message: String,
}

/// One finding.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct Finding {
    /// How serious the finding is.
    #[serde(serialize_with = "severity")]
    #[schemars(with = "String", extend("enum" = ["error", "warning", "note"]))]
    pub severity: Severity,
    /// The machine-readable reason.
    pub reason: &'static str,
    /// The field's path; null if the finding is about the whole object.
    pub field: Option<String>,
    /// The Secret's key; null if the finding is not about a single key.
    pub key: Option<String>,
    /// What is wrong and what is right.
    #[schemars(length(min = 1))]
    pub message: String,
    /// The identifier of the admission rule. `None` for other checks, which the reason identifies.
    #[serde(skip)]
    pub rule: Option<String>,
    /// The field path with list items named by key instead of index, so that it survives reordering.
    #[serde(skip)]
    pub place: Option<String>,
    /// The individual problems for text output, each with its line. There is at least one.
    #[serde(skip)]
    pub parts: Vec<Part>,
    /// An extra hint, in addition to the API server's wording.
    #[serde(skip)]
    pub hint: Option<String>,
}

/// One problem of a finding, with its line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// Line of the file, from 1; none where the whole entry is meant.
    pub line: Option<u32>,
    /// The file of that line, which may be a patch of the object; none for the file of the entry.
    pub file: Option<Arc<str>>,
    /// What is wrong there.
    pub message: String,
    /// What to do, including the file and line if the fix is elsewhere.
    pub remedy: String,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "the signature that serde wants")]
fn severity<S: serde::Serializer>(severity: &Severity, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(severity.as_str())
}

impl Entry {
    /// An empty entry at `place`.
    pub fn at(place: &Place) -> Self {
        Self { file: place.file.to_string(), document: place.document, line: place.line, ..Self::default() }
    }

    /// The entry of an object that is in `namespace` unless it names another.
    pub fn of_object(object: &Object, namespace: &str, findings: Vec<Finding>) -> Self {
        Self {
            api_version: Some(object.api_version().to_owned()),
            kind: Some(object.kind().to_owned()),
            namespace: Some(object.namespace().unwrap_or(namespace).to_owned()),
            name: object.name().map(str::to_owned),
            findings,
            ..Self::at(&object.place)
        }
    }

    /// The entry of a document or file that cannot be read.
    pub fn unreadable(place: &Place, problem: &Message) -> Self {
        let finding = Finding::unreadable(place.line, &problem.summary, &problem.remedy);
        Self { findings: vec![finding], ..Self::at(place) }
    }

    /// Whether it is about something in a file. What was read from a cluster has neither file nor line.
    pub const fn has_position(&self) -> bool {
        !self.file.is_empty()
    }

    /// `file:line`, which editors and terminals follow.
    pub fn position(&self, line: u32) -> String {
        printable(&format!("{}:{line}", self.file))
    }

    /// Namespace and name for people: `shop/web`.
    pub fn title(&self) -> String {
        let name = self.name.as_deref().unwrap_or("(without a name)");
        self.namespace.as_ref().map_or_else(|| name.to_owned(), |namespace| format!("{namespace}/{name}"))
    }

    pub(crate) fn identity(&self) -> Identity {
        (self.file.clone(), self.line, [&self.kind, &self.namespace, &self.name].map(Clone::clone))
    }

    /// Its findings of one severity.
    pub fn with_severity(&self, severity: Severity) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(move |finding| finding.severity == severity)
    }

    /// Whether it is about something that cannot be read.
    pub fn is_unreadable(&self) -> bool {
        self.with_severity(Severity::Error)
            .any(|finding| finding.reason == CheckReason::InputUnreadable.as_str())
    }

    /// The line of a finding, from 1.
    pub fn line_of(&self, finding: &Finding) -> u32 {
        finding.parts.first().map_or(self.line, |first| self.line_at(first)).max(1)
    }

    /// The line of one part of a finding.
    pub fn line_at(&self, part: &Part) -> u32 {
        part.line.unwrap_or(self.line)
    }

    /// The file of a finding.
    pub fn file_of<'a>(&'a self, finding: &'a Finding) -> &'a str {
        finding.parts.first().map_or(&self.file, |first| self.file_at(first))
    }

    /// The file of a part of a finding.
    pub fn file_at<'a>(&'a self, part: &'a Part) -> &'a str {
        part.file.as_deref().unwrap_or(&self.file)
    }

    /// `file:line: ` for a part of a finding; empty if it is in no file.
    pub fn prefix(&self, part: &Part) -> String {
        match self.file_at(part) {
            "" => String::new(),
            file => printable(&format!("{file}:{}: ", self.line_at(part).max(1))),
        }
    }

    /// `in overlays/dev, overlays/prod`; none if it has no roots.
    pub fn in_roots(&self) -> Option<String> {
        let noun = if self.roots.len() == 1 { "root" } else { "roots" };
        (!self.roots.is_empty())
            .then(|| format!("in the {noun} {}", first_of(self.roots.iter().cloned(), ROOTS)))
    }

    /// The lines that follow the message of a finding: its hint, and the roots.
    pub fn hints(&self, finding: &Finding) -> impl Iterator<Item = String> {
        finding.hint.clone().into_iter().chain(self.in_roots())
    }
}

impl Part {
    /// A problem on a line, with its remedy.
    pub fn new(line: u32, message: &str, remedy: &str) -> Self {
        Self { line: Some(line), file: None, message: message.to_owned(), remedy: remedy.to_owned() }
    }

    /// A problem at `place`, which may be in another file than the object.
    pub fn at(place: &Place, message: &str, remedy: &str) -> Self {
        Self { file: Some(Arc::clone(&place.file)), ..Self::new(place.line, message, remedy) }
    }
}

impl Finding {
    /// A finding about the whole object: `fault` says what is wrong, `remedy` what to do.
    pub fn new(severity: Severity, reason: &'static str, fault: &str, remedy: &str) -> Self {
        let message = if remedy.is_empty() { fault.to_owned() } else { format!("{fault}; {remedy}") };
        let part = Part { line: None, file: None, message: fault.to_owned(), remedy: remedy.to_owned() };
        Self {
            severity,
            reason,
            field: None,
            key: None,
            message,
            rule: None,
            place: None,
            parts: vec![part],
            hint: None,
        }
    }

    /// The error about input that cannot be read.
    pub fn unreadable(line: u32, fault: &str, remedy: &str) -> Self {
        Self::new(Severity::Error, CheckReason::InputUnreadable.as_str(), fault, remedy).at(line)
    }

    /// The error about a field of an object that cannot be read.
    pub fn unreadable_at(place: &Place, problem: &str, remedy: &str) -> Self {
        Self::unreadable(place.line, problem, remedy).in_place(place)
    }

    /// The note about a patch or a template, which is only a part of an object.
    pub fn part_of_object(note: &Message) -> Self {
        Self::new(Severity::Note, CheckReason::PartOfObject.as_str(), &note.summary, &note.remedy)
    }

    /// The same finding about one line.
    #[must_use]
    pub fn at(mut self, line: impl Into<Option<u32>>) -> Self {
        let line = line.into();
        self.parts.iter_mut().for_each(|part| part.line = line);
        self
    }

    /// The same finding at a place, which may be in another file than the object.
    #[must_use]
    pub fn in_place(mut self, place: &Place) -> Self {
        self.parts.iter_mut().for_each(|part| part.file = Some(Arc::clone(&place.file)));
        self.at(place.line)
    }

    /// Replaces the finding's parts, unless `parts` is empty. The first part determines the finding's line.
    #[must_use]
    pub fn with_parts(mut self, parts: Vec<Part>) -> Self {
        if !parts.is_empty() {
            self.parts = parts;
        }
        self
    }

    /// All parts after the first.
    pub fn related(&self) -> &[Part] {
        self.parts.get(1..).unwrap_or_default()
    }

    /// The field and the message on one line.
    pub fn sentence(&self) -> String {
        match &self.field {
            Some(field) => format!("{field}: {}", self.message),
            None => self.message.clone(),
        }
    }

    /// The ID by which tools group findings: the rule, or else the reason.
    pub fn identifier(&self) -> &str {
        self.rule.as_deref().unwrap_or(self.reason)
    }
}

/// Every finding with its entry.
pub fn findings(entries: &[Entry]) -> impl Iterator<Item = (&Entry, &Finding)> {
    entries.iter().flat_map(|entry| entry.findings.iter().map(move |finding| (entry, finding)))
}
