//! Merges the findings of all build roots, such as kustomize overlays, into report entries. A finding that occurs in several
//! overlays is listed once, with their names.

use std::collections::{BTreeMap, HashMap, HashSet};

use crate::cli::input::object::Place;
use crate::cli::report::{Entry, Finding};
use crate::cli::scan::indexer::Sources;
use crate::scan::roots::Root;
use crate::scan::topology::Role;
use crate::scan::{self, Evaluated, ObjectRef, ScanReason, SecretName, redact};

/// Accumulates the findings of all overlays, merging duplicates.
pub(crate) struct MergedFindings<'a> {
    sources: &'a Sources,
    /// The distinct findings, each with the overlays or other build roots in which it occurs.
    found: Vec<(scan::Finding, Vec<&'a Root>)>,
    /// Maps each deduplication key to the finding's index in `found`.
    indices: HashMap<Key<'a>, usize>,
    /// The objects that use Secrets and have no finding, by ID. JUnit output lists each as a passed test.
    passed: BTreeMap<usize, ObjectRef>,
    /// The index in `found` of the note about each Secret without a known maker, by its reason. There is one, however many
    /// roots use the Secret.
    unmade: HashMap<(&'static str, SecretName), usize>,
    /// The texts that findings give as their Secret, but that may be passwords.
    unprintable: HashSet<SecretName>,
}

/// Detects the same finding in different overlays. The fields are (reason, file position, key in the Secret,
/// [`Similarity`]).
type Key<'a> = (&'static str, &'a Place, Option<String>, Similarity<'a>);

#[derive(Hash, PartialEq, Eq)]
enum Similarity<'a> {
    /// The finding's message. Two overlays may create the same Secret in different files. Their findings still have the same
    /// message, so they count as duplicates.
    Text(String),
    /// Compares findings by the file position of the related object, such as the ExternalSecret that creates the Secret.
    /// This detects duplicates even if each overlay renames the objects.
    Related(Option<&'a Place>),
}

impl<'a> MergedFindings<'a> {
    pub(crate) fn new(sources: &'a Sources) -> Self {
        Self {
            sources,
            found: Vec::new(),
            indices: HashMap::new(),
            passed: BTreeMap::new(),
            unmade: HashMap::new(),
            unprintable: HashSet::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.found.len()
    }

    /// Records the objects of one overlay that use Secrets and have no finding.
    pub(crate) fn add_users(&mut self, evaluated: &Evaluated<'_>) {
        let failed: HashSet<_> =
            evaluated.graded.findings.iter().chain(&evaluated.graded.older).map(|it| it.object.id).collect();
        let rows = evaluated.rows.iter().filter(|row| !evaluated.graded.unchanged.contains(row.secret));
        for (user, _) in rows.flat_map(|row| &row.users).filter(|(user, _)| !failed.contains(&user.object.id))
        {
            self.passed.entry(user.object.id).or_insert_with(|| user.object.clone());
        }
    }

    pub(crate) fn add(&mut self, root: &'a Root, evaluated: &Evaluated<'_>, finding: &scan::Finding) {
        if evaluated.is_about_weak_reference(finding) {
            self.unprintable.extend(finding.secret.clone());
        }

        let keys = self.keys(finding).into_iter().flatten().collect::<Vec<_>>();
        let is_of_others = |index: &&usize| {
            self.found
                .get(**index)
                .is_some_and(|(_, roots)| roots.last().is_none_or(|last| last.index != root.index))
        };
        let index = keys.iter().find_map(|key| self.indices.get(key).filter(is_of_others)).copied();
        let mut index = index.unwrap_or(self.found.len());
        if finding.is_about_unknown_maker()
            && let Some(secret) = &finding.secret
        {
            index = *self.unmade.entry((finding.reason.as_str(), secret.clone())).or_insert(index);
        }

        if let Some((first, roots)) = self.found.get_mut(index) {
            roots.push(root);
            if finding.severity < first.severity {
                *first = finding.clone();
            }
        } else {
            self.found.push((finding.clone(), vec![root]));
        }

        for key in keys {
            self.indices.entry(key).or_insert(index);
        }
    }

    /// Returns two lookup keys for a finding. A finding from another overlay is a duplicate if either key matches.
    ///
    /// Returns `None` for an object from the cluster, because both keys need a file position.
    fn keys(&self, finding: &scan::Finding) -> Option<[Key<'a>; 2]> {
        let place = self.sources.get(&finding.object.id)?.place_of_finding(finding);
        let similarities =
            [Similarity::Text(finding.text.summary.to_string()), Similarity::Related(self.related(finding))];
        Some(similarities.map(|similarity| (finding.reason.as_str(), place, finding.key.clone(), similarity)))
    }

    fn related(&self, finding: &scan::Finding) -> Option<&'a Place> {
        Some(&self.sources.get(&finding.related.as_ref()?.id)?.place)
    }

    /// Groups the findings into report entries by object and set of overlays. Objects that passed get an entry without
    /// findings.
    pub(crate) fn into_entries(self) -> Vec<Entry> {
        let mut entries = BTreeMap::new();
        for (found, roots) in &self.found {
            let roots = roots.iter().filter(|root| root.role != Role::Named).map(|root| root.name.clone());
            let roots: Vec<_> = roots.collect();
            let entry = entries
                .entry((found.object.id, roots.clone()))
                .or_insert_with(|| Entry { roots, ..self.entry(&found.object) });
            entry.findings.push(self.describe(found));
            entry.cause = entry.cause.take().or_else(|| self.related(found).cloned());
        }

        let mut listed: HashSet<_> = entries.values().map(Entry::identity).collect();
        for (id, user) in &self.passed {
            let entry = self.entry(user);
            if !entry.has_position() || listed.insert(entry.identity()) {
                entries.insert((*id, Vec::new()), entry);
            }
        }
        entries.into_values().collect()
    }

    fn entry(&self, object: &ObjectRef) -> Entry {
        Entry {
            api_version: Some(object.api_version.clone()),
            kind: Some(object.kind.clone()),
            namespace: if object.namespace.is_empty() { None } else { Some(object.namespace.clone()) },
            name: Some(object.printable_name().to_owned()),
            ..self.sources.get(&object.id).map_or_default(|source| Entry::at(&source.place))
        }
    }

    fn describe(&self, found: &scan::Finding) -> Finding {
        let source = self.sources.get(&found.object.id);
        let hint = found.related.as_ref().zip(self.related(found)).map(|(other, place)| {
            let place = place.relative_to(source.map_or("", |source| &source.place.file));
            match found.reason {
                ScanReason::MakerDefinedTwice => format!("the other is {place}"),
                ScanReason::MakerRemoved => format!("{other} was {place}"),
                _ => format!("{other} is {place}"),
            }
        });

        let finding =
            Finding::new(found.severity, found.reason.as_str(), &found.text.summary, &found.text.remedy);
        let finding = match source {
            Some(source) => finding.in_place(source.place_of_finding(found)),
            None => finding,
        };

        let secret = found.secret.as_ref().filter(|secret| !self.unprintable.contains(secret));
        let place = secret.map(|secret| format!("{}/{}", secret.namespace, redact::name(&secret.name)));
        // The position of a removed maker is one of the base revision.
        let other_end =
            if found.reason == ScanReason::MakerRemoved { None } else { self.related(found).cloned() };
        let key = found.key.as_deref().map(|key| redact::key(key).to_owned());
        Finding { key, place, hint, other_end, ..finding }
    }
}
