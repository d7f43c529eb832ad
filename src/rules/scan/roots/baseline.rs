//! Implements `--base`, which reports only what a change breaks compared with a base revision.
//!
//! A *root* is a set of manifests that are applied together, such as a kustomize overlay. A *maker* is an object that
//! creates a Secret. The two revisions are compared by root, namespace and Secret, never by file or line.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use super::{
    Evaluated, Holdings, Root, Roots, Skipped, downgrade_to_warning, is_about_maker, lacks_maker, replace,
    unmade,
};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::scan::makers::{Maker, Reach};
use crate::rules::scan::{Finding, ObjectRef, Presence, Row, ScanReason, SecretName};

/// The scan results of the base revision, to compare the current one with. Secret names are stored without kustomize's hash
/// suffix.
#[derive(Debug, Default)]
pub struct Baseline {
    /// The results for each root, by its id.
    roots: BTreeMap<String, BaseRoot>,
    /// The Secrets that were already missing in the base revision: an object required them, but nothing created them.
    unmade: HashSet<SecretName>,
}

/// The scan results for one root in the base revision.
#[derive(Debug, Default)]
struct BaseRoot {
    holdings: Holdings,
    used: HashSet<SecretName>,
    /// Maps each referenced Secret to the object that created it, and to the id of the root that defines that object.
    made: HashMap<SecretName, (ObjectRef, String)>,
    /// The referenced Secrets that a Job or an operator was presumed to create.
    presumed: HashSet<SecretName>,
    /// The highest severity of each finding.
    findings: HashMap<Key, Severity>,
}

/// Identifies a finding across the two revisions.
#[derive(Debug, Hash, PartialEq, Eq)]
struct Key {
    reason: &'static str,
    secret: Option<SecretName>,
    /// The kind, namespace and name of the object that the finding is reported on. `None` for a missing Secret: that is the
    /// same problem in both revisions, even if it is reported on different objects.
    object: Option<[String; 3]>,
    /// The name of the affected Secret key. For a finding that is not about a Secret, the finding's message instead.
    detail: Option<String>,
}

/// Returns the identifiers used to look for the same finding in the other revision. A `KeyNotMade` finding gets one for each
/// missing Secret key. So if one more key goes missing, the finding counts as new.
fn keys(root: &Root, finding: &Finding, rows: &[Row<'_>]) -> Vec<Key> {
    let ObjectRef { kind, namespace, name, id, .. } = &finding.object;
    let name = root.hashed_names.get(name).unwrap_or(name);
    let key = |detail: Option<&str>| Key {
        reason: finding.reason.as_str(),
        secret: finding.secret.as_ref().map(|secret| root.unhashed(secret)),
        object: (!is_about_maker(finding)).then(|| [kind, namespace, name].map(String::clone)),
        detail: detail.map(str::to_owned),
    };
    let Some(secret) = &finding.secret else { return vec![key(Some(&finding.text.summary))] };
    let mut keys = vec![key(finding.key.as_deref())];
    let row = rows.binary_search_by(|row| row.secret.cmp(secret)).ok().and_then(|index| rows.get(index));
    if let Some(Row { users, keys: Some(made), .. }) =
        row.filter(|_| finding.reason == ScanReason::KeyNotMade)
    {
        let uses = users.iter().filter(|(user, _)| user.object.id == *id).flat_map(|(_, uses)| uses);
        let taken = uses.filter(|used| !used.optional).filter_map(|used| used.key.as_deref());
        keys.extend(taken.filter(|taken| !made.contains(*taken)).map(|taken| key(Some(taken))));
    }
    keys
}

impl Baseline {
    /// Scans the base revision and records the results.
    pub fn new(roots: &Roots) -> Self {
        let mut baseline = Self::default();
        for (root, foreign) in roots.all.iter().zip(&roots.foreign) {
            let Evaluated { rows, findings, .. } = roots.evaluate_root(root, foreign);
            let mut former = BaseRoot { holdings: root.holdings.clone(), ..BaseRoot::default() };
            for maker in root.estate.makers.iter().filter(|maker| maker.reach == Reach::Namespace) {
                former.made.insert(root.unhashed(&maker.target()), (maker.object.clone(), root.id.clone()));
            }
            for row in &rows {
                let secret = root.unhashed(row.secret);
                if let Some(maker) = row.makers.first().filter(|_| row.presence == Presence::Made) {
                    let lender = foreign.get(row.secret).and_then(|maker| roots.all.get(maker.root));
                    let made = (maker.object.clone(), lender.unwrap_or(root).id.clone());
                    // Also store the Secret as each reference names it, possibly with an unknown namespace. If the change
                    // removes the Secret, the scan can no longer work out its namespace, and has to look it up in this form.
                    let wanted =
                        row.users.iter().flat_map(|(_, uses)| uses).map(|used| root.unhashed(&used.secret));
                    former.made.extend(wanted.map(|secret| (secret, made.clone())));
                }
                if lacks_maker(row) {
                    baseline.unmade.insert(secret.clone());
                }
                if root.estate.is_presumed(row.secret) {
                    former.presumed.insert(secret.clone());
                }
                if row.is_required() {
                    former.used.insert(secret);
                }
            }
            for finding in &findings {
                for key in keys(root, finding, &rows) {
                    let severity = former.findings.entry(key).or_insert(finding.severity);
                    *severity = finding.severity.min(*severity);
                }
            }
            baseline.roots.insert(root.id.clone(), former);
        }
        baseline
    }

    /// Matches each root with its version in the base revision. Also finds the unused Secrets that the change adds.
    pub(super) fn changes<'a>(&'a self, roots: &'a Roots) -> Changes<'a> {
        let current: HashMap<&str, &Root> = roots.iter().map(|root| (root.id.as_str(), root)).collect();
        let gone: Vec<_> = self.roots.iter().filter(|(id, _)| !current.contains_key(id.as_str())).collect();
        let (mut formers, mut new_makers) = (HashMap::new(), HashMap::<_, Vec<_>>::new());
        for root in roots.iter() {
            // This root may have been moved or renamed. To find its old version, pick the removed root that shares the most
            // objects with it.
            let moved = || {
                let shared =
                    gone.iter().map(|(_, former)| (former.holdings.shared_with(&root.holdings), *former));
                shared
                    .filter(|(count, _)| *count > 0)
                    .max_by_key(|(count, _)| *count)
                    .map(|(_, former)| former)
            };
            let former = self.roots.get(&root.id).or_else(moved);
            formers.extend(former.map(|former| (root.id.as_str(), former)));
            let used = root.estate.referenced();
            for maker in
                root.estate.makers.iter().filter(|it| it.reach == Reach::Namespace && !it.is_byproduct)
            {
                let secret = maker.target();
                let is_new = former.is_none_or(|former| !former.made.contains_key(&root.unhashed(&secret)));
                let anywhere = SecretName::new(SecretName::ANY_NAMESPACE, &secret.name);
                if is_new && !used.contains(&secret) && !used.contains(&anywhere) && !roots.is_lent(maker) {
                    new_makers.entry(Near::Name(&maker.secret)).or_default().push(maker);
                    new_makers.entry(Near::Namespace(&root.id, secret.namespace)).or_default().push(maker);
                }
            }
        }
        Changes { baseline: self, current, formers, new_makers }
    }
}

/// A lookup key for finding the new, unused Secret that a broken reference probably meant. Such a Secret is looked up in two
/// ways: by its name, and by its namespace within the same set of manifests.
#[derive(Hash, PartialEq, Eq)]
enum Near<'a> {
    Name(&'a str),
    /// The id of the root, and the namespace.
    Namespace(&'a str, String),
}

/// Compares the current revision with the base revision.
pub(super) struct Changes<'a> {
    baseline: &'a Baseline,
    /// The roots of the current revision, by id.
    current: HashMap<&'a str, &'a Root>,
    /// For each current root, its scan results in the base revision. The key is the current root's id.
    formers: HashMap<&'a str, &'a BaseRoot>,
    /// The objects that create the new, unused Secrets of this revision.
    new_makers: HashMap<Near<'a>, Vec<&'a Maker>>,
}

impl<'a> Changes<'a> {
    /// Compares `evaluation` with the base revision. Adds findings about the change itself, such as a removed
    /// ExternalSecret. Then moves all pre-existing findings to `older`.
    pub(super) fn apply(&self, root: &'a Root, evaluation: &mut Evaluated<'a>) {
        let none = BaseRoot::default();
        let former = self.formers.get(root.id.as_str()).copied().unwrap_or(&none);
        let Evaluated { rows, findings, older, unchanged } = evaluation;
        for row in rows.iter().filter(|row| lacks_maker(row)) {
            let has_finding = |it: &Finding| is_about_maker(it) && it.secret.as_ref() == Some(row.secret);
            if let Some(finding) = self.removed(root, former, row) {
                replace(findings, finding);
            } else if !findings.iter().any(has_finding) {
                findings.extend(self.mismatched(root, row));
            }
        }
        let is_older = |finding: &Finding| {
            let was_there =
                |key| former.findings.get(key).is_some_and(|severity| *severity <= finding.severity);
            keys(root, finding, rows).iter().all(was_there)
        };
        (*older, *findings) = std::mem::take(findings).into_iter().partition(is_older);
        let [reported, known]: [BTreeSet<_>; 2] = [&*findings, &*older]
            .map(|findings| findings.iter().filter_map(|it| it.secret.as_ref()).collect());
        let is_unchanged = |row: &&Row<'_>| {
            let secret = root.unhashed(row.secret);
            known.contains(row.secret)
                || !row.is_required()
                || former.used.contains(&secret)
                || lacks_maker(row) && self.baseline.unmade.contains(&secret)
        };
        *unchanged = rows
            .iter()
            .filter(is_unchanged)
            .map(|row| row.secret)
            .filter(|it| !reported.contains(it))
            .collect();
    }

    /// Reports a Secret that is still used although the change removed the object that created it.
    fn removed(&self, root: &Root, former: &BaseRoot, row: &Row<'_>) -> Option<Finding> {
        let secret = root.unhashed(row.secret);
        let (maker, holder) = former.made.get(&secret)?;
        if root.estate.is_presumed(row.secret) && !former.presumed.contains(&secret) {
            // Report nothing. The change also adds a Job or an operator that probably creates the Secret now.
            return None;
        }
        let remedy = "restore the maker or remove the reference; if something else makes the Secret now, declare it with \
                      --made-elsewhere";
        let finding = unmade(row, ScanReason::MakerRemoved, "the change removes what makes", remedy)?;
        let mut finding = finding.related_to(Some(maker));
        if root.estate.is_complete() {
            return Some(finding);
        }
        if !self.baseline.roots.contains_key(&root.id) {
            // Only warn, because these manifests are new to the scan and may never be applied. For example, after the last
            // overlay of a kustomize base is deleted, the scan treats the unused base as a new overlay.
            finding.severity = Severity::Warning;
        } else if self.current.get(holder.as_str()).is_some_and(|holder| holder.has_skipped(Skipped::Step)) {
            downgrade_to_warning(&mut finding);
        }
        Some(finding)
    }

    /// Warns about a likely typo. The change adds a reference to a missing Secret, and it also adds an unused Secret. The
    /// author probably meant these to be the same Secret.
    fn mismatched(&self, root: &'a Root, row: &Row<'a>) -> Option<Finding> {
        let SecretName { namespace, name } = row.secret;
        if self.baseline.unmade.contains(row.secret) || root.estate.is_presumed(row.secret) {
            return None;
        }
        let near = [Near::Name(name), Near::Namespace(&root.id, namespace.clone())];
        let mut makers = near.iter().filter_map(|near| self.new_makers.get(near)).flatten();
        let maker = makers.find(|maker| {
            !root.has_skipped(Skipped::Manifests)
                || root.estate.makers.of_object(&maker.object).contains(maker)
        })?;
        let made = if maker.secret == *name {
            format!("it in namespace {}", quote_bounded(&maker.target().namespace))
        } else {
            quote_bounded(&maker.secret)
        };
        let remedy = format!("the new {} makes {made}, and nothing uses that: is it meant?", maker.object);
        let finding = unmade(row, ScanReason::SimilarSecret, "nothing makes", &remedy)?;
        Some(finding.related_to(Some(&maker.object)))
    }
}
