//! The rules across the roots of a repository. A root is what is applied as one unit: an overlay, a Flux Kustomization,
//! an Argo CD Application or a folder of plain manifests.
//!
//! Each root is evaluated by itself. For a Secret that it does not make, it borrows the makers of the other roots that can
//! be in the same cluster: all but its alternatives (see `holdings`) and stray roots. `baseline` compares the result with
//! that of an earlier revision.

mod baseline;
mod holdings;
mod lending;
mod spare;

use std::collections::{BTreeMap, BTreeSet, HashSet};

pub use self::baseline::Baseline;
pub use self::holdings::Holdings;
use self::lending::{Foreign, Lenders, lend_contracts};
use super::evaluate::consequence;
use super::makers::{self, Maker, Reach};
use super::missing::needed;
use super::{Estate, Finding, ObjectRef, Presence, Row, ScanReason, SecretName};
use crate::rules::finding::Severity;

/// One root, with all its objects added.
#[derive(Debug, Default)]
pub struct Root {
    /// What identifies it across revisions.
    pub id: String,
    /// Its name in messages.
    pub name: String,
    /// Which roots it shares makers with.
    pub role: Role,
    /// What its build has skipped, so that its objects may differ from those that are applied.
    pub skipped: Skipped,
    /// Its users and makers.
    pub estate: Estate,
    /// Its objects.
    pub holdings: Holdings,
    /// The names to which kustomize has added a hash, each with the name without it.
    pub hashed_names: BTreeMap<String, String>,
    /// The makers in files that lie beside its own and that nothing includes, each with its file.
    pub unlisted: Vec<(Maker, String)>,
}

/// How sure it is that a root is applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// It is taken to be applied.
    #[default]
    Applied,
    /// Nothing says that it is applied; it may be an example. Only other stray roots borrow from it.
    Stray,
    /// The files that were named on the command line. They share makers with stray roots too.
    Named,
}

/// What the build of a root has skipped. Each has the effects of those before it, unless `--complete` is given.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Skipped {
    /// The build is complete.
    #[default]
    Nothing,
    /// Some step. Errors are only warnings.
    Step,
    /// Manifests that cannot be seen. They may make a Secret, so no maker counts as left out.
    Manifests,
    /// Replacements. They may change any name, so similar names mean nothing.
    Replacements,
}

impl Root {
    fn has_skipped(&self, skipped: Skipped) -> bool {
        self.skipped >= skipped && !self.estate.is_complete()
    }

    fn borrows_from(&self, lender: &Self) -> bool {
        !std::ptr::eq(self, lender)
            && (lender.role != Role::Stray || self.role != Role::Applied)
            && !self.holdings.is_alternative_to(&lender.holdings)
    }

    /// The name of a Secret without kustomize's hash, which changes with every value.
    fn unhashed(&self, secret: &SecretName) -> SecretName {
        SecretName::new(&secret.namespace, self.hashed_names.get(&secret.name).unwrap_or(&secret.name))
    }
}

/// All roots, after they have borrowed from each other.
#[derive(Debug, Default)]
pub struct Roots {
    all: Vec<Root>,
    /// For each root, one maker in another root for each Secret that it does not make.
    foreign: Vec<BTreeMap<SecretName, Foreign>>,
    /// The makers that other roots borrow: the id of the object, and the name of the Secret.
    lent: HashSet<(usize, String)>,
}

/// The result for one root.
#[derive(Debug)]
pub struct Evaluated<'a> {
    /// Every Secret that it uses.
    pub rows: Vec<Row<'a>>,
    /// What to report.
    pub findings: Vec<Finding>,
    /// The findings that the base revision has too.
    pub older: Vec<Finding>,
    /// The Secrets about which there is nothing new since the base revision.
    pub unchanged: BTreeSet<&'a SecretName>,
}

impl Roots {
    /// Lets each root borrow the contracts and makers that it lacks.
    pub fn new(mut roots: Vec<Root>) -> Self {
        lend_contracts(&mut roots);
        let lenders = Lenders::new(&roots);
        let (borrowed, foreign): (Vec<_>, Vec<_>) = roots.iter().map(|root| lenders.lend_to(root)).unzip();
        let makers = borrowed.iter().flat_map(BTreeMap::values).flat_map(|borrowed| &borrowed.makers);
        let lent = makers.map(|maker| (maker.object.id, maker.secret.clone())).collect();
        for (root, borrowed) in roots.iter_mut().zip(borrowed) {
            root.estate.borrowed = borrowed;
        }
        spare::offer(&mut roots, &lent);
        Self { all: roots, foreign, lent }
    }

    /// One input, which is evaluated as it is.
    pub fn single(root: Root) -> Self {
        Self { all: vec![root], foreign: vec![BTreeMap::new()], lent: HashSet::new() }
    }

    /// The roots, in the order in which they were given.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Root> {
        self.all.iter()
    }

    /// Evaluates one root after the other. With a `baseline`, what it has too is set apart.
    pub fn evaluate<'a>(&'a self, baseline: Option<&'a Baseline>) -> impl Iterator<Item = Evaluated<'a>> {
        let changes = baseline.map(|baseline| baseline.changes(self));
        self.all.iter().zip(&self.foreign).map(move |(root, foreign)| {
            let mut evaluation = self.evaluate_root(root, foreign);
            if let Some(changes) = &changes {
                changes.apply(root, &mut evaluation);
            }
            if root.has_skipped(Skipped::Step) {
                evaluation.findings.iter_mut().for_each(lower);
            }
            evaluation
        })
    }

    fn evaluate_root<'a>(&self, root: &'a Root, foreign: &BTreeMap<SecretName, Foreign>) -> Evaluated<'a> {
        let rows = root.estate.rows();
        let mut findings = root.estate.findings(&rows);
        // A maker that another root borrows is in use, so it is not the one that a wrong name means.
        let lent: HashSet<usize> =
            root.estate.makers.iter().filter(|it| self.is_lent(it)).map(|it| it.object.id).collect();
        findings.retain(|finding| {
            finding.reason != ScanReason::SimilarSecret
                || !root.has_skipped(Skipped::Replacements)
                    && finding.related.as_ref().is_none_or(|maker| !lent.contains(&maker.id))
        });
        let may_be_made =
            |row: &Row<'_>| root.has_skipped(Skipped::Manifests) || root.estate.is_presumed(row.secret);
        for row in rows.iter().filter(|row| lacks_maker(row) && !may_be_made(row)) {
            let in_other_root = || {
                let maker = foreign.get(row.secret)?;
                left_out(row, &maker.object, self.all.get(maker.root)?, root.estate.is_complete())
            };
            if let Some(finding) = not_listed(row, root).or_else(in_other_root) {
                replace(&mut findings, finding);
            }
        }
        Evaluated { rows, findings, older: Vec::new(), unchanged: BTreeSet::new() }
    }

    fn is_lent(&self, maker: &Maker) -> bool {
        self.lent.contains(&(maker.object.id, maker.secret.clone()))
    }
}

fn lacks_maker(row: &Row<'_>) -> bool {
    row.presence == Presence::NoMaker && row.is_required()
}

/// A finding at the reference that needs the Secret most. Its text goes on from `start` with the Secret.
fn unmade(row: &Row<'_>, reason: ScanReason, start: &str, remedy: &str) -> Option<Finding> {
    let (user, reference) = row.neediest()?;
    // A warning does not claim that the Secret will be missing.
    let is_certain = reason == ScanReason::MakerRemoved || reason == ScanReason::SecretNotMade;
    let (severity, effect) = if is_certain {
        (reference.severity(), consequence(user, reference, false))
    } else {
        (Severity::Warning, "")
    };
    let finding =
        Finding::error(reason, &user.object, format!("{start} {}{effect}", needed(row, user)), remedy);
    Some(finding.about(row.secret, None).with_severity(severity))
}

/// Flux needs its own Secrets before it can apply anything, so a script applies them, from files that nothing includes.
fn is_only_for_flux(row: &Row<'_>) -> bool {
    let is_of_flux =
        |user: &ObjectRef| user.group().ends_with(".toolkit.fluxcd.io") && user.kind != "HelmRelease";
    row.users.iter().all(|(user, _)| is_of_flux(&user.object))
}

/// The finding for a Secret whose maker is in a file that no kustomization lists.
fn not_listed(row: &Row<'_>, root: &Root) -> Option<Finding> {
    let is_complete = root.estate.is_complete();
    let (maker, file) = root.unlisted.iter().find(|(maker, _)| {
        maker.secret == row.secret.name
            && maker.reach == Reach::Namespace
            && maker.role != makers::Role::Merges
            && maker
                .namespace
                .as_ref()
                .is_none_or(|it| *it == row.secret.namespace || row.secret.is_anywhere())
            && (is_complete || !is_only_for_flux(row))
    })?;
    let remedy = format!(
        "{} would make it, but no kustomization lists {file}: list it, or declare the Secret with --made-elsewhere",
        maker.object
    );
    let reason = if is_complete { ScanReason::SecretNotMade } else { ScanReason::MakerLeftOut };
    Some(unmade(row, reason, "nothing in this environment makes", &remedy)?.related_to(Some(&maker.object)))
}

/// The finding for a Secret that only `holder` makes, a root that is not applied together with its user.
fn left_out(row: &Row<'_>, maker: &ObjectRef, holder: &Root, is_complete: bool) -> Option<Finding> {
    if holder.role == Role::Stray && !is_complete && is_only_for_flux(row) {
        return None;
    }
    let place = match holder.role {
        Role::Stray => "a folder that no kustomization, Flux or Argo CD includes",
        _ => "another environment",
    };
    let remedy = format!(
        "{maker} makes it only in {}, {place}: include it here too, or declare the Secret with --made-elsewhere",
        holder.name
    );
    let reason = if is_complete { ScanReason::SecretNotMade } else { ScanReason::MakerLeftOut };
    Some(unmade(row, reason, "nothing in this environment makes", &remedy)?.related_to(Some(maker)))
}

/// Whether a finding says that its Secret has no maker. A root has at most one such finding for each Secret.
fn is_about_maker(finding: &Finding) -> bool {
    use ScanReason::{MakerLeftOut, MakerRemoved, SecretNotMade, SimilarSecret};
    matches!(finding.reason, SecretNotMade | SimilarSecret | MakerLeftOut | MakerRemoved)
}

/// Adds a finding about a missing maker in place of a less specific one.
fn replace(findings: &mut Vec<Finding>, finding: Finding) {
    findings.retain(|other| !is_about_maker(other) || other.secret != finding.secret);
    findings.push(finding);
}

/// Makes a warning of an error that a skipped step of the build may have caused.
fn lower(finding: &mut Finding) {
    if finding.severity == Severity::Error {
        finding.severity = Severity::Warning;
        finding.text.summary += " (unless a build step that is not followed changes this)";
    }
}
