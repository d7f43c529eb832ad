//! Scans a repository that has several roots. A *root* is a set of manifests that is applied as one unit: an overlay, a Flux
//! Kustomization, an Argo CD Application or a folder of plain manifests. A *maker* is an object that creates a Secret or
//! merges keys into it, such as an ExternalSecret.
//!
//! Each root is evaluated separately. If it uses a Secret that it does not create, it *borrows* the makers from the other
//! roots that can be in the same cluster. That excludes roots that define the same objects (see `holdings`), roots of
//! another `environment`, and *stray* roots, which do not seem to be applied anywhere. `baseline` and `changes` compare the
//! findings with those of an earlier revision.

mod baseline;
mod changes;
mod environment;
mod holdings;
mod issuers;
mod left_out;
mod lending;
mod namespace;
mod near_miss;
mod possible;
mod sight;
mod spare;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;

pub use self::baseline::Baseline;
use self::changes::Changes;
use self::environment::Environment;
pub use self::holdings::Holdings;
use self::lending::{Foreign, Lenders, lend_contracts};
use super::evaluate::consequence;
use super::makers::Maker;
use super::missing::needed;
use super::unknown::{Unknown, Unknowns};
use super::{Estate, Finding, ObjectRef, Presence, Row, ScanReason, SecretName};
use crate::rules::finding::Severity;

/// The name that `helm template` gives a release that has none.
pub const DEFAULT_RELEASE: &str = "release-name";

/// A set of manifests that is applied as one unit, such as an overlay or an Argo CD Application.
#[derive(Debug, Default)]
pub struct Root {
    /// A stable identifier, used to find the same root in another revision of the repository.
    pub id: String,
    /// The root's name, as shown in messages.
    pub name: String,
    /// Whether these manifests are known to be applied. This decides which other sets of manifests may rely on their
    /// Secrets.
    pub role: Role,
    /// If the root is a chart that nothing deploys, the chart's folder.
    pub chart: Option<String>,
    /// What the scan does not know about the objects, because it skipped a file or a step here or in a root that deploys
    /// this one. Empty with `--complete`.
    pub unknowns: Unknowns,
    /// Whether the namespace of an object that states none is only assumed.
    pub assumes_namespace: bool,
    /// The objects in these manifests that use or create Secrets.
    pub estate: Estate,
    /// If the root does not build, the objects that were read nevertheless. They are not evaluated.
    pub unbuilt: Option<Box<Estate>>,
    /// The ids of the topmost roots that deploy this one. A topmost root that deploys others lists itself.
    pub entries: Vec<String>,
    pub(crate) deployers: BTreeSet<Deployer>,
    /// The environments that `entries` start. [`Roots::new`] fills them in.
    pub(crate) environments: Vec<Rc<Environment>>,
    /// Whether nothing is known to deploy the root, but a file that was not read may. Its environment is then unknown.
    /// [`Roots::new`] sets it.
    pub(crate) may_be_deployed_unseen: bool,
    /// The identities of all objects in these manifests, used to detect whether another set of manifests defines the same
    /// object.
    pub holdings: Holdings,
    /// Maps each name that kustomize generated to the same name without the hash suffix.
    pub hashed_names: BTreeMap<String, String>,
    /// Objects that would create a Secret, but are in a neighbouring file that no kustomization includes. Each is paired
    /// with the file's path.
    pub unlisted: Vec<(Maker, String)>,
}

/// An object of Flux or Argo CD that deploys a root. It identifies the root across revisions even if the change gives the root
/// another path, release or `id`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Deployer {
    /// The object's kind and name.
    pub(crate) object: String,
    /// The folder from which the object is reached. Clusters often have objects of the same name.
    pub(crate) environment: String,
}

/// How certain it is that a set of manifests, such as an overlay, is applied to a cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// The manifests are assumed to be applied.
    #[default]
    Applied,
    /// The manifests may be just an example: nothing in the repository applies them. A Secret defined here does not satisfy
    /// a reference in `Applied` manifests.
    Stray,
    /// The user named these manifest files on the command line. Their references may be satisfied by Secrets in `Stray`
    /// manifests too.
    Named,
}

impl Root {
    fn borrows_from(&self, lender: &Self) -> bool {
        // A folder that deploys this root is applied wherever this root is.
        let may_be_example = lender.role == Role::Stray && !self.entries.contains(&lender.id);
        let is_applied = self.role == Role::Applied && self.chart.is_none();
        if std::ptr::eq(self, lender) || (may_be_example && is_applied) {
            return false;
        }
        self.shares_environment_with(lender) && !self.holdings.is_alternative_to(&lender.holdings)
    }

    /// Whether `secret` can be the same Secret in `other`. All charts that nothing deploys are rendered as the same release,
    /// so a name that derives from it means something else in each chart.
    fn shares_name_with(&self, other: &Self, secret: &SecretName) -> bool {
        other.chart.is_none() || other.chart == self.chart || !secret.name.contains(DEFAULT_RELEASE)
    }

    /// False if only alternatives deploy the two roots.
    fn shares_environment_with(&self, other: &Self) -> bool {
        self.environments.is_empty() || self.environments.iter().any(|it| it.admits(other))
    }

    /// Strips kustomize's hash suffix from an object's name.
    fn unhashed_object(&self, object: &ObjectRef) -> ObjectRef {
        let name = self.hashed_names.get(&object.name).unwrap_or(&object.name);
        ObjectRef { name: name.clone(), ..object.clone() }
    }

    /// Strips kustomize's hash suffix from a Secret's name. The suffix changes whenever a value changes.
    fn unhashed(&self, secret: &SecretName) -> SecretName {
        SecretName::new(&secret.namespace, self.hashed_names.get(&secret.name).unwrap_or(&secret.name))
    }
}

/// All roots of a repository, with the Secret references between them resolved.
#[derive(Debug, Default)]
pub struct Roots {
    all: Vec<Root>,
    /// Records where each root could get the Secrets that it does not create. `foreign[i]` belongs to `all[i]`. It maps each
    /// such Secret to an object in another root that creates the Secret.
    foreign: Vec<BTreeMap<SecretName, Foreign>>,
    /// The Secrets that one set of manifests provides and another uses, or that a reference with an unknown part may mean.
    /// Each is stored as (id of the providing object, Secret name).
    lent: HashSet<(usize, String)>,
    /// The indices of the roots that have a file which was not read.
    with_unread_files: Vec<usize>,
}

/// The scan result for one set of manifests, such as an overlay.
#[derive(Debug)]
pub struct Evaluated<'a> {
    /// One entry for each Secret that the manifests use.
    pub rows: Vec<Row<'a>>,
    /// The findings to report.
    pub findings: Vec<Finding>,
    /// Findings that already exist in the base revision (`--base`), and so are not new.
    pub older: Vec<Finding>,
    /// The Secrets for which the scan has nothing new to report compared with the base revision.
    pub unchanged: BTreeSet<&'a SecretName>,
}

impl Evaluated<'_> {
    /// Whether the finding's `secret` is the text of a field that may hold a password. It then only locates the finding, and
    /// must not be printed.
    pub fn is_about_weak_reference(&self, finding: &Finding) -> bool {
        let is_unlisted = finding.secret.as_ref().is_some_and(|secret| row_of(&self.rows, secret).is_none());
        finding.reason == ScanReason::SimilarSecret && is_unlisted
    }
}

impl Roots {
    /// Links the roots, so that each can use the Secrets and SecretContracts of the others in the same cluster.
    pub fn new(mut roots: Vec<Root>) -> Self {
        environment::assign(&mut roots);
        lend_contracts(&mut roots);
        issuers::lend(&mut roots);
        let lenders = Lenders::new(&roots);
        let (borrowed, foreign): (Vec<_>, Vec<_>) = roots.iter().map(|root| lenders.lend_to(root)).unzip();
        let makers = borrowed.iter().flat_map(BTreeMap::values).flat_map(|borrowed| &borrowed.makers);
        let mut lent: HashSet<_> = makers.map(|maker| (maker.object.id, maker.secret.clone())).collect();
        for (root, borrowed) in roots.iter_mut().zip(borrowed) {
            root.estate.borrowed = borrowed;
        }
        lent.extend(possible::assign(&mut roots));
        spare::offer(&mut roots, &lent);
        let unread = roots.iter().enumerate().filter(|(_, root)| root.unknowns.has(&[Unknown::File]));
        let with_unread_files = unread.map(|(index, _)| index).collect();
        Self { all: roots, foreign, lent, with_unread_files }
    }

    /// Wraps a single set of manifests, which is evaluated in isolation.
    pub fn single(root: Root) -> Self {
        let mut all = vec![root];
        let lent = possible::assign(&mut all);
        Self { all, foreign: vec![BTreeMap::new()], lent, with_unread_files: Vec::new() }
    }

    /// Iterates over the roots in their original order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Root> {
        self.all.iter()
    }

    /// Evaluates each root in turn. Findings that also exist in `baseline` are moved to `Evaluated::older`.
    pub fn evaluate<'a>(&'a self, baseline: Option<&'a Baseline>) -> impl Iterator<Item = Evaluated<'a>> {
        let changes = baseline.map(|baseline| Changes::new(baseline, self));
        self.all.iter().zip(&self.foreign).map(move |(root, foreign)| {
            let mut evaluation = self.evaluate_root(root, foreign);
            if let Some(changes) = &changes {
                changes.apply(root, &mut evaluation);
            }
            for finding in &mut evaluation.findings {
                if self.may_be_changed(root, foreign, finding) {
                    lower(finding);
                }
            }
            evaluation
        })
    }

    fn evaluate_root<'a>(&self, root: &'a Root, foreign: &BTreeMap<SecretName, Foreign>) -> Evaluated<'a> {
        let rows = root.estate.rows();
        let mut findings = root.estate.findings(&rows);
        // Drop "did you mean" findings that suggest a Secret which another set of manifests uses. That Secret has its own
        // purpose, so the similar name is probably not a typo.
        let lent: HashSet<usize> =
            root.estate.makers.iter().filter(|it| self.is_lent(it)).map(|it| it.object.id).collect();
        findings.retain(|finding| {
            let suggests_lent = finding.related.as_ref().is_some_and(|maker| lent.contains(&maker.id));
            finding.reason != ScanReason::SimilarSecret || !suggests_lent && !self.may_hide_names(root)
        });
        for row in &rows {
            let foreign = foreign.get(row.secret).and_then(|maker| Some((maker, self.all.get(maker.root)?)));
            if let Some(finding) =
                left_out::finding(root, row, foreign).filter(|_| !self.has_unread_input(root))
            {
                replace(&mut findings, finding);
            }
            if let Some(finding) = left_out::not_mounted(root, row, &self.all) {
                replace(&mut findings, finding);
            }
        }
        // Without --complete, one note is enough, because one flag mends them all.
        let most = if root.estate.is_complete() { rows.len() } else { 1 };
        for finding in rows.iter().filter_map(|row| namespace::finding(root, row)).take(most) {
            replace(&mut findings, finding);
        }
        Evaluated { rows, findings, older: Vec::new(), unchanged: BTreeSet::new() }
    }

    /// Whether the repository may make or use any Secret in the environment of `root` without the scan seeing it. If so, it
    /// cannot be said that a name is wrong.
    fn may_hide_names(&self, root: &Root) -> bool {
        root.unknowns.has(&[Unknown::Templates]) || self.has_unread_input(root)
    }

    /// Whether a file or a name in the environment of `root` is unknown.
    fn has_unread_input(&self, root: &Root) -> bool {
        let mut unread = self.with_unread_files.iter().filter_map(|index| self.all.get(*index));
        root.unknowns.has(&[Unknown::File, Unknown::Names]) || unread.any(|other| root.borrows_from(other))
    }

    /// Whether a skipped file or step could change what a finding of `root` says.
    fn may_be_changed(
        &self,
        root: &Root,
        foreign: &BTreeMap<SecretName, Foreign>,
        finding: &Finding,
    ) -> bool {
        if root.unknowns.may_change_secrets() {
            return true;
        }
        let Some(secret) = finding.secret.as_ref().filter(|it| root.estate.own_makers(it).is_empty()) else {
            return false;
        };
        // The root does not define the Secret, unless it does so in a file that was not read.
        let lender = foreign.get(secret).and_then(|maker| self.all.get(maker.root));
        let lender = lender.filter(|lender| root.borrows_from(lender));
        !root.unknowns.is_empty() || lender.is_some_and(|lender| lender.unknowns.may_change_objects())
    }

    fn is_lent(&self, maker: &Maker) -> bool {
        self.lent.contains(&(maker.object.id, maker.secret.clone()))
    }
}

/// Looks up a Secret in `rows`, which are sorted.
fn row_of<'a, 'b>(rows: &'a [Row<'b>], secret: &SecretName) -> Option<&'a Row<'b>> {
    rows.get(rows.binary_search_by(|row| row.secret.cmp(secret)).ok()?)
}

fn lacks_maker(row: &Row<'_>) -> bool {
    row.presence == Presence::NoMaker && row.is_required()
}

/// Builds a finding for a Secret that nothing creates. The finding is reported on the object that is hit hardest by the
/// missing Secret. `start` is the first words of the message.
fn unmade(row: &Row<'_>, reason: ScanReason, start: &str, remedy: &str) -> Option<Finding> {
    let (user, reference) = row.neediest()?;
    // Only describe the consequence for the workload if the Secret is certain to be missing.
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

/// Whether the finding reports that nothing creates its Secret. A set of manifests has at most one such finding per Secret.
fn is_about_maker(finding: &Finding) -> bool {
    use ScanReason::{MakerLeftOut, MakerRemoved, SecretNotMade, SimilarSecret};
    matches!(finding.reason, SecretNotMade | SimilarSecret | MakerLeftOut | MakerRemoved)
}

/// Adds `finding` in place of any other finding that reports the same Secret as missing.
fn replace(findings: &mut Vec<Finding>, finding: Finding) {
    findings.retain(|other| !is_about_maker(other) || other.secret != finding.secret);
    findings.push(finding);
}

/// Downgrades an error to a warning, because a build step that Covenant skipped may have caused it.
fn lower(finding: &mut Finding) {
    if finding.severity == Severity::Error {
        finding.severity = Severity::Warning;
        finding.text.summary += " (unless a build step that is not followed changes this)";
    }
}
