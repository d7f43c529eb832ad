//! Builds one list of the Secrets in use, without duplicates, from all build roots such as kustomize overlays.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use crate::cli::scan::audit::report::Audited;
use crate::cli::scan::indexer::Sources;
use crate::cli::scan::report::{JsonObject, Outcome, Secret};
use crate::rules::finding::Severity;
use crate::scan::roots::Root;
use crate::scan::topology::Role;
use crate::scan::unknown::is_unknown;
use crate::scan::{Declarations, Evaluated, Evaluation, Finding, ObjectRef, Row, SecretName, redact};

/// Accumulates the Secrets that the overlays use.
pub(crate) struct MergedSecrets<'a> {
    sources: &'a Sources,
    in_use: BTreeSet<&'a SecretName>,
    /// The Secrets to list in the report. With `--base`, unchanged Secrets are left out.
    listed: BTreeMap<&'a SecretName, Secret>,
    /// Each Secret with the sorted ids of the makers that a root has listed for it. Many roots may use the same makers.
    makers: HashSet<(&'a SecretName, Vec<usize>)>,
    /// The result that each error and warning gives its Secret. Another root than the finding's may use that Secret.
    faulty: Vec<(SecretName, Outcome)>,
}

impl<'a> MergedSecrets<'a> {
    pub(crate) fn new(sources: &'a Sources) -> Self {
        Self {
            sources,
            in_use: BTreeSet::new(),
            listed: BTreeMap::new(),
            makers: HashSet::new(),
            faulty: Vec::new(),
        }
    }

    /// Adds the Secrets that one overlay uses. If another overlay has already added a Secret, the two entries are merged.
    /// The merged entry has the worse result, and only the keys that both entries have.
    pub(crate) fn add(&mut self, root: &Root, evaluated: &Evaluated<'a>) {
        let mut worst = HashMap::new();
        for finding in &evaluated.graded.findings {
            let severity = worst.entry(finding.secret.as_ref()).or_insert(finding.severity);
            *severity = finding.severity.min(*severity);
        }
        for (secret, severity) in worst.iter().filter(|(_, severity)| **severity != Severity::Note) {
            let result = if *severity == Severity::Error { Outcome::Error } else { Outcome::Warning };
            self.faulty.extend(secret.map(|secret| (secret.clone(), result)));
        }

        self.in_use.extend(evaluated.rows.iter().map(|row| row.secret));
        for row in evaluated.rows.iter().filter(|row| !evaluated.graded.unchanged.contains(row.secret)) {
            let mut secret = self.secret(row, worst.get(&Some(row.secret)).copied());
            if self.adds_makers(row, secret.result) {
                secret.made_by = row.made_by().into_iter().map(|maker| self.object(row, maker)).collect();
            }
            if root.role != Role::Named {
                secret.roots.push(root.name.clone());
            }

            let Some(known) = self.listed.get_mut(row.secret) else {
                self.listed.insert(row.secret, secret);
                continue;
            };
            if secret.result < known.result {
                // This overlay has the worst result so far. Swap, so that its objects come first in `made_by` and `used_by`.
                // The report's table shows only the first few objects.
                std::mem::swap(known, &mut secret);
            }

            let keys = known.keys.take().zip(secret.keys.map(BTreeSet::from_iter));
            known.keys = keys.map(|(keys, also)| keys.into_iter().filter(|key| also.contains(key)).collect());
            known.made_elsewhere |= secret.made_elsewhere;
            known.made_by.extend(secret.made_by);
            known.used_by.extend(secret.used_by);
            known.roots.extend(secret.roots);
        }
    }

    /// Records that `finding` is ignored. Its Secret is then not reported as fine.
    pub(crate) fn mark_ignored(&mut self, finding: &Finding) {
        if finding.severity != Severity::Note
            && let Some(name) = &finding.secret
            && let Some(secret) = self.listed.get_mut(name)
        {
            secret.result = secret.result.min(Outcome::Ignored);
        }
    }

    /// The positions of those `declarations` that match a Secret in use.
    pub(crate) fn matched_by(&self, declarations: &Declarations) -> HashSet<usize> {
        self.in_use
            .iter()
            .flat_map(|secret| declarations.covering(secret))
            .map(|(position, _)| position)
            .collect()
    }

    /// Returns the number of Secrets in use, and the Secrets to list in the report.
    pub(crate) fn finish(mut self) -> (usize, Vec<Secret>) {
        for (name, result) in self.faulty {
            if let Some(secret) = self.listed.get_mut(&name) {
                secret.result = secret.result.min(result);
            }
        }
        for secret in self.listed.values_mut().filter(|secret| !secret.roots.is_empty()) {
            secret.roots.sort();
            for objects in [&mut secret.made_by, &mut secret.used_by] {
                let mut seen = HashSet::new();
                objects.retain(|object| seen.insert(object.clone()));
            }
        }
        (self.in_use.len(), self.listed.into_values().collect())
    }

    /// Records the makers of `row`. Returns whether they are new, or go first in the Secret's list because of a worse `result`.
    fn adds_makers(&mut self, row: &Row<'a>, result: Outcome) -> bool {
        let mut ids: Vec<_> = row.made_by().iter().map(|maker| maker.id).collect();
        ids.sort_unstable();
        let is_new = self.makers.insert((row.secret, ids));
        is_new || self.listed.get(row.secret).is_none_or(|known| result < known.result)
    }

    fn object(&self, row: &Row<'_>, object: &ObjectRef) -> JsonObject {
        let place = self.sources.get(&object.id).map(|source| source.place_of(Some(row.secret), None));
        JsonObject {
            kind: object.kind.clone(),
            name: object.printable_name().to_owned(),
            file: place.map(|place| place.file.to_string()),
            line: place.map(|place| place.line),
        }
    }

    /// Describes the Secret of `row`, without its makers.
    fn secret(&self, row: &Row<'_>, worst: Option<Severity>) -> Secret {
        let result = match (worst, row.evaluation()) {
            (Some(Severity::Error), _) => Outcome::Error,
            (Some(Severity::Warning), _) => Outcome::Warning,
            (_, Evaluation::NoMaker) => Outcome::NoMaker,
            (_, Evaluation::NotReadable) => Outcome::NotReadable,
            (_, Evaluation::KeysUnknown) => Outcome::KeysUnknown,
            (_, Evaluation::MakerPresumed) => Outcome::MakerPresumed,
            (_, Evaluation::StepSkipped) => Outcome::StepSkipped,
            (_, Evaluation::Optional) => Outcome::Optional,
            (_, Evaluation::Compared) => Outcome::Ok,
        };

        let keys = row.keys.as_ref().filter(|keys| !keys.iter().any(|key| is_unknown(key)));
        Secret {
            namespace: row.secret.namespace.clone(),
            name: redact::name(&row.secret.name).to_owned(),
            result,
            keys: keys.map(|keys| keys.iter().map(|key| redact::key(key).to_owned()).collect()),
            made_by: Vec::new(),
            made_elsewhere: row.is_made_elsewhere,
            used_by: row.users.iter().map(|(user, _)| self.object(row, &user.object)).collect(),
            roots: Vec::new(),
            contracts: Audited::NotAsked,
            rotated_at: Audited::NotAsked,
        }
    }
}
