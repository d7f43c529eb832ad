//! Reports required Secrets that are missing, from the scanned manifests or from the cluster. Suggests which Secret was
//! probably meant.

use std::collections::{BTreeMap, BTreeSet};

use super::evaluate::consequence;
use super::makers::{Maker, Reach, Role};
use super::similar::{Candidate, Candidates, without_hash};
use super::users::{User, Way};
use super::{Estate, Finding, Presence, Row, ScanReason, SecretName};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::text::counted;

impl Estate {
    pub(super) fn missing_secrets(&self, rows: &[Row<'_>]) -> Vec<Finding> {
        let is_missing = |row: &&Row<'_>| {
            matches!(row.presence, Presence::Absent | Presence::NoMaker) && row.is_required()
        };
        let missing: Vec<_> = rows.iter().filter(is_missing).collect();
        let candidates = self.candidates(rows, &missing);
        missing.into_iter().filter_map(|row| self.missing_secret(row, &candidates)).collect()
    }

    /// Collects the Secrets that can be suggested in place of the `missing` ones.
    fn candidates<'a>(&'a self, rows: &'a [Row<'_>], missing: &[&'a Row<'_>]) -> Candidates<'a> {
        let used: BTreeMap<&SecretName, &Row<'_>> = rows.iter().map(|row| (row.secret, row)).collect();
        let mut candidates = Candidates::for_secrets(missing.iter().map(|row| row.secret));
        let is_reserved = |secret: &SecretName| {
            self.reserved.contains(secret)
                || self.reserved.contains(&SecretName::new(SecretName::ANY_NAMESPACE, &secret.name))
        };
        // Suggest a Secret from the cluster only if nothing else owns or uses it. Otherwise the suggestion would give the
        // workload someone else's credentials.
        for secret in self.listed.iter().filter(|_| !self.has_unread_users) {
            if candidates.concerns(secret) && !used.contains_key(secret) && !is_reserved(secret) {
                candidates.insert(secret, Candidate { has_namespace: true, ..Candidate::default() });
            }
        }
        let made: BTreeSet<_> =
            self.makers.iter().filter(|it| it.reach == Reach::Namespace).map(Maker::slot).collect();
        for secret in
            made.iter().filter(|it| !self.settings.is_cluster && !self.is_listed(it) && !is_reserved(it))
        {
            let Some(secret) = self.makers.slots_named(&secret.name).find(|slot| *slot == secret) else {
                continue;
            };
            let makers = if candidates.concerns(secret) { self.own_makers(secret) } else { Vec::new() };
            if !makers.is_empty() {
                let candidate = Candidate {
                    taken: used.get(secret).map(|row| row.required_keys()),
                    keys: self.promised_keys(secret).unwrap_or_default(),
                    is_byproduct: makers.iter().all(|maker| maker.is_byproduct),
                    has_namespace: makers.iter().any(|maker| maker.namespace.is_some()),
                };
                candidates.insert(secret, candidate);
            }
        }
        // Also suggest Secrets from other parts of the repository, but only for a similar name. Their keys are not compared:
        // in a large repository, unrelated Secrets often have the same keys.
        for secret in self.spare.keys().filter(|it| !made.contains(it) && !used.contains_key(it)) {
            candidates.insert(secret, Candidate { has_namespace: true, ..Candidate::default() });
        }
        candidates
    }

    fn missing_secret(&self, row: &Row<'_>, candidates: &Candidates<'_>) -> Option<Finding> {
        let (secret, (user, reference)) = (row.secret, row.neediest()?);
        let named = row.makers.first().or(row.ineffective.first()).copied();
        let taken = row.required_keys();
        let maker_of = |other: &SecretName| self.own_makers(other).first().copied().or(self.spare.get(other));
        let fits = |other: &SecretName| {
            let keys = self.promised_keys(other).or_else(|| self.spare.get(other)?.keys.clone());
            let type_ = maker_of(other).and_then(|maker| maker.type_.as_deref());
            // A Secret of the same name in another namespace is worth knowing about, whatever its type.
            row.is_served_by(keys.as_ref(), type_.filter(|_| other.name != secret.name))
                && !self.is_unknown_text(&other.name)
        };
        let has_namespace = (user.has_namespace && !reference.origin.assumes_namespace)
            || secret.namespace != user.object.namespace;
        let meant = (named.is_none() && row.presumed.is_none() && !self.is_unknown_text(&secret.name))
            .then(|| candidates.similar(secret, &taken, has_namespace).into_iter().find(fits))
            .flatten();
        let meant = meant.as_ref();
        let needed = needed(row, user);
        let effect = consequence(user, reference, false);
        // If a custom resource is ready without the Secret, downgrade to a warning. Its operator may look for the Secret
        // elsewhere, or may not need it.
        let is_ready_without_it = reference.way == Way::Field && user.is_running;
        let severity = if is_ready_without_it { Severity::Warning } else { reference.severity() };
        let (reason, severity, summary) = if row.presence == Presence::Absent && row.presumed.is_none() {
            (ScanReason::SecretNotMade, severity, format!("the cluster does not have {needed}{effect}"))
        } else if self.settings.is_complete {
            (ScanReason::SecretNotMade, severity, format!("nothing makes {needed}{effect}"))
        } else {
            meant?;
            (ScanReason::SimilarSecret, Severity::Warning, format!("nothing makes {needed}"))
        };
        let maker = meant.and_then(maker_of);
        let remedy = match (meant, named, row.presumed) {
            (Some(meant), ..) => suggestion(secret, meant, maker, candidates.is_used(meant)),
            (_, Some(maker), _) => self.why_not_made(maker),
            (.., Some(presumed)) => format!("if {presumed} makes it, declare it with --made-elsewhere"),
            _ if row.presence == Presence::Absent => "create the Secret, or correct the name".to_owned(),
            _ => "add what makes it, correct the name, or declare it with --made-elsewhere".to_owned(),
        };
        let finding = Finding::error(reason, &user.object, summary, &remedy).with_severity(severity);
        Some(finding.about(secret, None).related_to(maker.or(named).map(|maker| &maker.object)))
    }

    pub(super) fn why_not_made(&self, maker: &Maker) -> String {
        let object = &maker.object;
        if let Some(cause) = self.live.failures.cause(object) {
            if self.settings.is_cluster {
                return format!("{object} should make it, but reports a failure: {cause}");
            }
            if self.failed.contains(&object.id) {
                return format!(
                    "{object} has failed in the cluster, and the input does not change it: {cause}"
                );
            }
        }
        match maker.role {
            Role::Merges => {
                format!("{object} only writes into a Secret that exists; let it create the Secret")
            }
            Role::WhileMounted => {
                format!("{object} makes it only while a Pod mounts that class; mount it as a volume")
            }
            Role::Creates | Role::Owns => format!("{object} should make it; its status says why it does not"),
        }
    }
}

fn suggestion(secret: &SecretName, meant: &SecretName, maker: Option<&Maker>, is_used: bool) -> String {
    let made = maker.map_or_else(|| "the cluster has".to_owned(), |maker| format!("{} makes", maker.object));
    if meant.namespace == secret.namespace && without_hash(&meant.name) == Some(&secret.name) {
        format!(
            "it is generated as {}, and kustomize adds the hash only in fields that it knows: check the position of this \
             field, or set disableNameSuffixHash",
            quote_bounded(&meant.name)
        )
    } else if meant.namespace == secret.namespace {
        let users = if is_used { "which others use" } else { "which nothing uses" };
        // A manifest names a generated Secret without its hash, and kustomize adds it.
        let name = without_hash(&meant.name).unwrap_or(&meant.name);
        format!("{made} {}, {users}: is that meant?", quote_bounded(name))
    } else {
        format!(
            "{made} it in namespace {}, where nothing uses it: is that meant?",
            quote_bounded(&meant.namespace)
        )
    }
}

/// Names a Secret and the objects that need it, such as `Secret "mail", needed by Deployment "web" and 2 others`.
pub(super) fn needed(row: &Row<'_>, user: &User) -> String {
    let needy = row.users.iter().filter(|(_, uses)| uses.iter().any(|used| !used.optional)).count();
    let others = if needy > 1 { format!(" and {}", counted(needy - 1, "other")) } else { String::new() };
    format!("{}, needed by {}{others}", row.secret, user.object)
}
