//! One report for several environments. A result that is the same in many roots is listed once, with those roots.

use std::collections::{HashMap, HashSet};

use crate::cli::check::report::{Entry, Report};
use crate::cli::input::object::Object;
use crate::cli::report::Identity;

/// The results so far.
pub struct Merged {
    /// The namespace of objects that name none.
    namespace: String,
    common: Report,
    /// The root of each object of the common part.
    common_roots: HashMap<Identity, String>,
    /// The results of the common part by itself; filled when the first root is added.
    common_results: Option<HashSet<(Identity, String)>>,
    /// The results of the roots that have alternatives, where they differ from `common_results`.
    results: Vec<Entry>,
}

impl Merged {
    pub fn new(namespace: &str) -> Self {
        Self {
            namespace: namespace.to_owned(),
            common: Report::new(Vec::new(), 0),
            common_roots: HashMap::new(),
            common_results: None,
            results: Vec::new(),
        }
    }

    /// Records which root an object of the common part comes from.
    pub fn set_root(&mut self, object: &Object, root: &str) {
        let mut entry = Entry::of_object(object, &self.namespace, Vec::new());
        self.common_roots.insert(entry.identity(), root.to_owned());
        // The entry of a cluster-scoped object has no namespace.
        entry.namespace = None;
        self.common_roots.insert(entry.identity(), root.to_owned());
    }

    pub fn add_common(&mut self, report: Report) {
        self.common = report;
    }

    /// Adds the report for one root together with the common part.
    pub fn add_root(&mut self, report: Report, root: &str) {
        let key = |entry: &Entry| (entry.identity(), outcome(entry));
        let common = self.common_results.get_or_insert_with(|| self.common.results.iter().map(key).collect());
        let own = report.results.into_iter().filter(|entry| !common.contains(&key(entry)));
        self.results.extend(own.map(|entry| Entry { roots: vec![root.to_owned()], ..entry }));
        self.common.summary.skipped += report.summary.skipped;
        self.common.suggests_affected |= report.suggests_affected;
    }

    /// The report, with `more` entries at its end.
    pub fn finish(self, more: impl Iterator<Item = Entry>) -> Report {
        // A common contract is Unknown on its own if only the overlays have its Secret, so use the overlays' results.
        let replaced: HashSet<_> = self.results.iter().map(Entry::identity).collect();
        let common = self.common.results.into_iter().filter(|entry| !replaced.contains(&entry.identity()));
        let common = common.map(|entry| Entry {
            roots: self.common_roots.get(&entry.identity()).cloned().into_iter().collect(),
            ..entry
        });
        let mut results: Vec<Entry> = Vec::new();
        let mut indices = HashMap::new();
        for entry in common.chain(self.results) {
            if !entry.roots.is_empty() {
                let (file, line, mut object) = entry.identity();
                if !entry.findings.is_empty() {
                    // Overlays often change the namespace or name, but the line to edit is the same.
                    object = Default::default();
                }
                let index = *indices.entry((file, line, object, outcome(&entry))).or_insert(results.len());
                if let Some(first) = results.get_mut(index) {
                    first.roots.extend(entry.roots);
                    continue;
                }
            }
            results.push(entry);
        }
        results.extend(more);
        let mut report = Report::new(results, self.common.summary.skipped);
        report.suggests_affected = self.common.suggests_affected;
        report
    }
}

/// An entry's result as a string, for comparison.
fn outcome(entry: &Entry) -> String {
    format!("{:?}", (entry.verdict, entry.ready, &entry.findings, &entry.unknowns))
}
