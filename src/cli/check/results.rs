//! Collects the results of all roots. If several roots give the same result, it is listed once with their names.

use std::collections::{BTreeSet, HashMap};

use super::index::Index;
use super::report::{Entry, Finding, Part, Verdict};
use crate::api::conditions::ConditionStatus;
use crate::cli::report::Identity;
use crate::scan::topology::RootId;

/// What an entry says about its object.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Outcome(Option<Verdict>, Option<ConditionStatus>, Vec<Finding>, Vec<Part>);

impl Outcome {
    pub(super) fn of(entry: &Entry) -> Self {
        Self(entry.verdict, entry.ready, entry.findings.clone(), entry.unknowns.clone())
    }
}

pub(super) struct Results<'a> {
    index: &'a Index,
    /// The report names a root only if the input has something else to tell it from.
    names_roots: bool,
    entries: Vec<(Entry, BTreeSet<RootId>)>,
    /// The positions of those `entries` that have a root.
    positions: HashMap<(Identity, Outcome), usize>,
}

impl<'a> Results<'a> {
    pub(super) fn new(index: &'a Index, names_roots: bool) -> Self {
        Self { index, names_roots, entries: Vec::new(), positions: HashMap::new() }
    }

    /// Adds the result for an object of `root`. `cause` is that root, or the overlay that has decided the result.
    pub(super) fn add(&mut self, entry: &Entry, root: RootId, cause: RootId) {
        if cause == Index::FILES || !self.names_roots {
            return self.entries.push((entry.clone(), BTreeSet::new()));
        }

        let (file, line, mut object) = entry.identity();
        if !entry.findings.is_empty() && root != Index::FILES {
            // Overlays often rename an object, but the user has only one line to fix.
            object = Default::default();
        }
        let position =
            *self.positions.entry(((file, line, object), Outcome::of(entry))).or_insert(self.entries.len());
        match self.entries.get_mut(position) {
            Some((_, roots)) => drop(roots.insert(cause)),
            None => self.entries.push((entry.clone(), [cause].into())),
        }
    }

    pub(super) fn finish(self) -> Vec<Entry> {
        let name = |root| self.index.sources[root].root.name.clone();
        let named = |(entry, roots): (Entry, BTreeSet<RootId>)| Entry {
            roots: roots.into_iter().map(name).collect(),
            ..entry
        };
        self.entries.into_iter().map(named).collect()
    }
}
