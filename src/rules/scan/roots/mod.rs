//! Scans a repository that has several roots. A *root* is a set of manifests that is applied as one unit: an overlay, a Flux
//! Kustomization, an Argo CD Application or a folder of plain manifests. A *maker* is an object that creates a Secret or
//! merges keys into it, such as an ExternalSecret.
//!
//! Each root is evaluated separately. If it uses a Secret that it does not create, it *borrows* the makers from the other
//! roots that can be in the same cluster. That excludes roots that define the same objects (see `holdings`) and *stray*
//! roots, which do not seem to be applied anywhere. `baseline` compares the findings with those of an earlier revision.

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
    /// The steps that Covenant skipped when it built these manifests. If there are any, the scanned objects may differ from
    /// the deployed ones.
    pub skipped: Skipped,
    /// The objects in these manifests that use or create Secrets.
    pub estate: Estate,
    /// The identities of all objects in these manifests, used to detect whether another set of manifests defines the same
    /// object.
    pub holdings: Holdings,
    /// Maps each name that kustomize generated to the same name without the hash suffix.
    pub hashed_names: BTreeMap<String, String>,
    /// Objects that would create a Secret, but are in a neighbouring file that no kustomization includes. Each is paired
    /// with the file's path.
    pub unlisted: Vec<(Maker, String)>,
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

/// What Covenant had to skip when it built a set of manifests. The more it skipped, the more lenient the scan is: each
/// variant also has the effects of the variants above it. `--complete` turns off this leniency.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Skipped {
    /// No build step was skipped.
    #[default]
    Nothing,
    /// A build step was skipped, so errors are downgraded to warnings.
    Step,
    /// Some manifests could not be loaded. A Secret that seems to be missing could be defined in them, so the scan does not
    /// report `MakerLeftOut`.
    Manifests,
    /// Kustomize replacements were skipped. They may change any name, so `SimilarSecret` is not reported.
    Replacements,
}

impl Root {
    fn has_skipped(&self, skipped: Skipped) -> bool {
        self.skipped >= skipped && !self.estate.is_complete()
    }

    /// Whether a program in these manifests may create `secret` at run time, so that no manifest has to. `holder` is the
    /// same application, configured for another cluster. There, a manifest does create the Secret.
    ///
    /// For example, an operator issues its own certificate in this overlay, but uses cert-manager in `holder`.
    fn may_create_instead_of(&self, holder: &Self, secret: &SecretName) -> bool {
        !self.estate.is_complete()
            && self.holdings.is_alternative_to(&holder.holdings)
            && self.estate.presumptions.has_extra_creator(&holder.estate.presumptions, &secret.namespace)
    }

    fn borrows_from(&self, lender: &Self) -> bool {
        !std::ptr::eq(self, lender)
            && (lender.role != Role::Stray || self.role != Role::Applied)
            && !self.holdings.is_alternative_to(&lender.holdings)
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
    /// The Secrets that one set of manifests provides and another uses, as (id of the providing object, Secret name).
    lent: HashSet<(usize, String)>,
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

impl Roots {
    /// Links the roots, so that each can use the Secrets and SecretContracts of the others in the same cluster.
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

    /// Wraps a single set of manifests, which is evaluated in isolation.
    pub fn single(root: Root) -> Self {
        Self { all: vec![root], foreign: vec![BTreeMap::new()], lent: HashSet::new() }
    }

    /// Iterates over the roots in their original order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Root> {
        self.all.iter()
    }

    /// Evaluates each root in turn. Findings that also exist in `baseline` are moved to `Evaluated::older`.
    pub fn evaluate<'a>(&'a self, baseline: Option<&'a Baseline>) -> impl Iterator<Item = Evaluated<'a>> {
        let changes = baseline.map(|baseline| baseline.changes(self));
        self.all.iter().zip(&self.foreign).map(move |(root, foreign)| {
            let mut evaluation = self.evaluate_root(root, foreign);
            if let Some(changes) = &changes {
                changes.apply(root, &mut evaluation);
            }
            if root.has_skipped(Skipped::Step) {
                evaluation.findings.iter_mut().for_each(downgrade_to_warning);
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
            finding.reason != ScanReason::SimilarSecret
                || !root.has_skipped(Skipped::Replacements)
                    && finding.related.as_ref().is_none_or(|maker| !lent.contains(&maker.id))
        });
        let may_be_made =
            |row: &Row<'_>| root.has_skipped(Skipped::Manifests) || root.estate.is_presumed(row.secret);
        for row in rows.iter().filter(|row| lacks_maker(row) && !may_be_made(row)) {
            let in_other_root = || {
                let maker = foreign.get(row.secret)?;
                let holder = self
                    .all
                    .get(maker.root)
                    .filter(|holder| !root.may_create_instead_of(holder, row.secret))?;
                left_out(row, &maker.object, holder, root.estate.is_complete())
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

/// Whether the Secret is used only by Flux itself, for example to clone the repository. Flux needs such a Secret before it
/// can apply anything. So a script usually creates the Secret, and no kustomization has to include it.
fn is_only_for_flux(row: &Row<'_>) -> bool {
    let is_of_flux =
        |user: &ObjectRef| user.group().ends_with(".toolkit.fluxcd.io") && user.kind != "HelmRelease";
    row.users.iter().all(|(user, _)| is_of_flux(&user.object))
}

/// Reports a missing Secret whose defining manifest exists, but is not listed in any kustomization.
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

/// Reports a Secret that is created in the wrong place. `holder` is the set of manifests that creates the Secret. It is not
/// applied to the cluster that needs the Secret.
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
fn downgrade_to_warning(finding: &mut Finding) {
    if finding.severity == Severity::Error {
        finding.severity = Severity::Warning;
        finding.text.summary += " (unless a build step that is not followed changes this)";
    }
}
