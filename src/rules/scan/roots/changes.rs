//! Compares the current revision with the base revision (`--base`). Adds the findings about the change itself, and sets
//! aside those that are not new.

use std::collections::{BTreeSet, HashMap};

use super::baseline::{BaseRoot, Baseline};
use super::near_miss::NearMisses;
use super::sight::Sight;
use super::{Evaluated, Root, Roots, is_about_maker, lacks_maker, lower, replace, row_of, unmade};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::scan::makers::{Maker, Reach};
use crate::rules::scan::{Evaluation, Finding, Row, ScanReason, SecretName};

/// A lookup key for finding the new, unused Secret that a broken reference probably meant. Such a Secret is looked up in two
/// ways: by its name, and by its namespace within the same set of manifests.
#[derive(Hash, PartialEq, Eq)]
enum Near<'a> {
    Name(&'a str),
    /// The id of the root, and the namespace.
    Namespace(&'a str, String),
}

/// Both revisions, with each root matched to its version in the base revision.
pub(super) struct Changes<'a> {
    baseline: &'a Baseline,
    roots: &'a Roots,
    /// The roots of the current revision, by id.
    current: HashMap<&'a str, &'a Root>,
    /// For each current root, its scan results in the base revision. The key is the current root's id.
    formers: HashMap<&'a str, &'a BaseRoot>,
    /// The objects that create the new, unused Secrets of this revision, with their roots.
    new_makers: HashMap<Near<'a>, Vec<(&'a Root, &'a Maker)>>,
    sight: Sight<'a>,
    near_misses: NearMisses<'a>,
}

impl<'a> Changes<'a> {
    pub fn new(baseline: &'a Baseline, roots: &'a Roots) -> Self {
        let current: HashMap<&str, &Root> = roots.iter().map(|root| (root.id.as_str(), root)).collect();
        let gone = baseline.roots.iter().filter(|(id, _)| !current.contains_key(id.as_str()));
        let gone: Vec<_> = gone.map(|(_, former)| former).collect();
        let (mut formers, mut new_makers) = (HashMap::new(), HashMap::<_, Vec<_>>::new());
        for root in roots.iter() {
            let former = baseline.roots.get(&root.id).or_else(|| moved(root, &gone));
            formers.extend(former.map(|former| (root.id.as_str(), former)));
            for maker in new_unused_makers(roots, root, former) {
                for near in [Near::Name(&maker.secret), Near::Namespace(&root.id, maker.target().namespace)] {
                    new_makers.entry(near).or_default().push((root, maker));
                }
            }
        }
        let sight = Sight::new(roots, &formers);
        let near_misses = NearMisses::new(&baseline.vocabulary, roots);
        Self { baseline, roots, current, formers, new_makers, sight, near_misses }
    }

    /// Compares `evaluation` with the base revision. Adds findings about the change itself, such as a removed
    /// ExternalSecret. Then moves all pre-existing findings to `older`.
    pub fn apply(&self, root: &'a Root, evaluation: &mut Evaluated<'a>) {
        let none = BaseRoot::default();
        let former = self.formers.get(root.id.as_str()).copied().unwrap_or(&none);
        let Evaluated { rows, findings, older, unchanged } = evaluation;
        for row in rows.iter().filter(|row| lacks_maker(row)) {
            self.explain_missing(root, former, row, findings);
        }
        if !self.sight.has_grown() {
            findings.extend(rows.iter().flat_map(|row| self.near_misses.of_keys(root, row)));
            findings.extend(self.near_misses.of_weak_references(root));
        }
        (*older, *findings) = std::mem::take(findings).into_iter().partition(|it| former.had(root, it, rows));
        for finding in findings.iter_mut().filter(|it| it.severity != Severity::Note) {
            let row = finding.secret.as_ref().and_then(|secret| row_of(rows, secret));
            if self.sight.may_be_older(root, former, finding, row) {
                finding.severity = Severity::Note;
                finding.text.summary += " (perhaps not new: the base revision could not be evaluated here)";
            }
        }
        let (unsure, new): (Vec<_>, Vec<_>) = findings.iter().partition(|it| it.severity == Severity::Note);
        let reported: BTreeSet<_> = new.into_iter().filter_map(|it| it.secret.as_ref()).collect();
        let known: BTreeSet<_> = older.iter().chain(unsure).filter_map(|it| it.secret.as_ref()).collect();
        let mut notes = Vec::new();
        for row in rows.iter().filter(|row| !reported.contains(row.secret)) {
            let secret = root.unhashed(row.secret);
            let was_unmade = lacks_maker(row) && self.baseline.unmade.contains(&secret);
            // A Secret whose presumed maker is gone deserves a note, like one that is newly used.
            let has_lost_guess = former.presumed.contains(&secret) && row.evaluation() == Evaluation::NoMaker;
            let is_old = (former.used.contains(&secret) || was_unmade) && !has_lost_guess;
            if known.contains(row.secret) || !row.is_required() || is_old {
                unchanged.insert(row.secret);
            } else if row.evaluation() == Evaluation::NoMaker {
                notes.extend(maker_unknown(root, former, row));
            }
        }
        findings.append(&mut notes);
    }

    /// Says what the change has to do with a Secret that nothing creates.
    fn explain_missing(&self, root: &'a Root, former: &BaseRoot, row: &Row<'a>, findings: &mut Vec<Finding>) {
        let is_about_it = |it: &Finding| is_about_maker(it) && it.secret.as_ref() == Some(row.secret);
        if let Some((_, holder)) = former.made.get(&root.unhashed(row.secret)) {
            if self.sight.may_hide_maker(root, row, self.current.get(holder.as_str()).copied()) {
                findings.retain(|it| !is_about_it(it));
            } else if let Some(finding) = self.removed(root, former, row) {
                replace(findings, finding);
            }
        } else if !findings.iter().any(is_about_it) && self.is_open_to_guesses(root, row) {
            findings.extend(self.mismatched(root, row).or_else(|| self.near_misses.of_name(root, row)));
        }
    }

    /// Whether the Secret is newly missing, and nothing unknown is likely to create it.
    fn is_open_to_guesses(&self, root: &Root, row: &Row<'_>) -> bool {
        !self.baseline.unmade.contains(row.secret)
            && !root.estate.is_presumed(row.secret)
            && !root.estate.is_unknown_text(&row.secret.name)
            && !self.roots.may_hide_names(root)
            && !self.sight.has_grown()
    }

    /// Reports a Secret that is still used although the change removed the object that created it.
    fn removed(&self, root: &Root, former: &BaseRoot, row: &Row<'_>) -> Option<Finding> {
        let secret = root.unhashed(row.secret);
        let (maker, holder) = former.made.get(&secret)?;
        if root.estate.presumptions.of_secret(row.secret).is_some() && !former.presumed.contains(&secret) {
            // Report nothing. The change also adds a Job or an operator that probably creates the Secret now.
            return None;
        }
        if self.baseline.unmade.contains(&secret) && root.hashed_names.values().any(|it| *it == secret.name) {
            // The generator is still there, and the reference lacked its hash in the base revision too.
            return None;
        }
        let remedy = "restore the maker or remove the reference; if something else makes the Secret now, declare it with \
                      --made-elsewhere";
        let finding = unmade(row, ScanReason::MakerRemoved, "the change removes what makes", remedy)?;
        let mut finding = finding.related_to(Some(maker));
        if !root.estate.is_complete() && !self.baseline.roots.contains_key(&root.id) {
            // Only warn, because these manifests are new to the scan and may never be applied. For example, after the last
            // overlay of a kustomize base is deleted, the scan treats the unused base as a new overlay.
            finding.severity = Severity::Warning;
        } else if self.current.get(holder.as_str()).is_some_and(|holder| !holder.unknowns.is_empty()) {
            lower(&mut finding);
        }
        Some(finding)
    }

    /// Warns about a likely typo. The change adds a reference to a missing Secret, and it also adds an unused Secret. The
    /// author probably meant these to be the same Secret.
    fn mismatched(&self, root: &'a Root, row: &Row<'a>) -> Option<Finding> {
        let SecretName { namespace, name } = row.secret;
        let near = [Near::Name(name), Near::Namespace(&root.id, namespace.clone())];
        let mut makers = near.iter().filter_map(|near| self.new_makers.get(near)).flatten();
        let (_, maker) = makers.find(|(holder, maker)| {
            let is_in_reach = !root.unknowns.may_hide_makers() && root.shares_environment_with(holder);
            (std::ptr::eq(root, *holder) || is_in_reach)
                && row.is_served_by(maker.keys.as_ref(), maker.type_.as_deref())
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

/// Finds the old version of a root that was moved or renamed: the removed root that has the same deployer, or
/// else the one that shares the most objects with it.
fn moved<'a>(root: &Root, gone: &[&'a BaseRoot]) -> Option<&'a BaseRoot> {
    if let Some(former) = gone.iter().find(|former| !former.deployers.is_disjoint(&root.deployers)) {
        return Some(former);
    }
    let shared = gone.iter().map(|former| (former.holdings.shared_with(&root.holdings), *former));
    shared.filter(|(count, _)| *count > 0).max_by_key(|(count, _)| *count).map(|(_, former)| former)
}

/// The makers that the change adds to `root`, and whose Secret nothing uses.
fn new_unused_makers<'a>(roots: &Roots, root: &'a Root, former: Option<&BaseRoot>) -> Vec<&'a Maker> {
    let used = root.estate.referenced();
    let is_new_and_unused = |maker: &&Maker| {
        let secret = maker.target();
        let anywhere = SecretName::new(SecretName::ANY_NAMESPACE, &secret.name);
        former.is_none_or(|former| !former.made.contains_key(&root.unhashed(&secret)))
            && !root.estate.is_unknown(&secret)
            && !used.contains(&secret)
            && !used.contains(&anywhere)
            && !roots.is_lent(maker)
    };
    let makers = root.estate.makers.iter().filter(|it| it.reach == Reach::Namespace && !it.is_byproduct);
    makers.filter(is_new_and_unused).collect()
}

/// The note for the first reference to a Secret that nothing creates.
fn maker_unknown(root: &Root, former: &BaseRoot, row: &Row<'_>) -> Option<Finding> {
    let (user, _) = row.neediest()?;
    let named: BTreeSet<_> = user.uses.iter().map(|used| root.unhashed(&used.secret).name).collect();
    let before = former.references_of(&user.object).unwrap_or_default();
    let dropped = before.iter().map(|it| &it.secret).find(|secret| !named.contains(&secret.name));
    let remedy = "--made-elsewhere declares what something else makes; --server looks in your cluster";
    let mut finding = unmade(row, ScanReason::MakerUnknown, "nothing in the input makes", remedy)?;
    if let Some(dropped) = dropped {
        let summary = format!("{}. {} no longer names {dropped}", finding.text.summary, user.object);
        finding.text.summary = summary.into();
    }
    Some(finding.with_severity(Severity::Note))
}
