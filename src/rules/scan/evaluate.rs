//! Compares the references to each Secret with the objects that create it (its "makers"), and reports mismatches.

use std::collections::BTreeSet;

use super::makers::{Maker, Reach, Role, refusal};
use super::references::Grade;
use super::unknown::may_be;
use super::users::{Use, User, Way};
use super::{Estate, Finding, Presence, Row, ScanReason};
use crate::go::quote::quote_bounded;
use crate::rules::facts::SecretFacts;
use crate::rules::finding::Severity;
use crate::rules::suggestion::nearest;
use crate::rules::text::first_of;

/// The maximum number of keys or objects listed in one message.
const MAX_LISTED: usize = 6;

impl Estate {
    /// Evaluates the Secrets in `rows` and returns all findings, sorted by the object that they are about.
    pub fn findings(&self, rows: &[Row<'_>]) -> Vec<Finding> {
        let mut findings: Vec<_> = self.errors.values().flatten().chain(&self.duplicates).cloned().collect();
        findings.extend(self.injection_errors());
        findings.extend([self.value_findings(rows), self.missing_files(rows), self.stale_pods()].concat());
        findings.extend(self.missing_secrets(rows));
        findings.extend(self.live_findings(rows));
        for row in rows.iter().filter(|row| row.is_required()) {
            findings.extend(self.second_owner(row));
            for (user, references) in &row.users {
                findings.extend(self.missing_keys(row, user, references));
                findings.extend(ignored_pull_secret(row, user, references, self.settings.is_cluster));
                findings.extend(unfit_variables(row, user, references));
            }
        }
        findings.sort_by_key(|finding| finding.object.id);
        findings
    }

    /// Reports two objects that both want to own the same Secret. The one that is applied second fails, and the scan cannot
    /// tell which that will be.
    fn second_owner(&self, row: &Row<'_>) -> Option<Finding> {
        if row.presence != Presence::Made || row.secret.is_anywhere() {
            return None;
        }
        let is_owner = |maker: &&Maker| maker.role == Role::Owns && maker.reach == Reach::Namespace;
        let (mut owners, others): (Vec<_>, Vec<_>) =
            self.own_makers(row.secret).into_iter().partition(is_owner);
        owners.sort_by_key(|maker| maker.object.id);
        let [first, second, ..] = owners.as_slice() else { return None };
        let uses = row.users.iter().flat_map(|(_, uses)| uses);
        let taken = uses.filter(|used| !used.optional && used.severity() == Severity::Error);
        let taken: BTreeSet<_> = taken.filter_map(|used| used.key.as_ref()).collect();
        let suffices = |owner: &&Maker| {
            let has = |key: &&String| {
                let may_have = |keys: &BTreeSet<String>| keys.iter().any(|written| may_be(written, key));
                others.iter().chain([owner]).any(|it| it.keys.as_ref().is_none_or(may_have))
            };
            taken.iter().all(has)
        };
        let (severity, effect) = if owners.iter().any(suffices) {
            (Severity::Warning, "")
        } else {
            (Severity::Error, ", and neither has all the keys that are taken")
        };
        let summary = format!(
            "{} and {} both own {}. Only one of them can write it{effect}",
            second.object, first.object, row.secret
        );
        let remedy = "combine them, give each its own Secret, or let one merge its keys into the other's";
        let finding = Finding::error(ScanReason::MakerConflict, &second.object, summary, remedy);
        Some(finding.with_severity(severity).about(row.secret, None).related_to(Some(&first.object)))
    }

    fn missing_keys(&self, row: &Row<'_>, user: &User, references: &[&Use]) -> Option<Finding> {
        let keys = row.keys.as_ref()?;
        // Istio also accepts a certificate under `cert` and `key`, so such a Secret does not need `tls.crt` and `tls.key`.
        let has_certificate = keys.contains("cert") && keys.contains("key");
        let needed = references.iter().filter(|it| !(it.optional || it.way == Way::Tls && has_certificate));
        let missing = needed.filter_map(|it| Some((it.key.as_deref().filter(|key| row.lacks(key))?, *it)));
        let (_, worst) = missing.clone().min_by_key(|(_, worst)| (worst.severity(), worst.way))?;
        let missing: BTreeSet<&str> = missing.map(|(key, _)| key).collect();
        let first = *missing.first()?;
        let is_stored = row.presence == Presence::Stored;
        // The keys were read from the cluster, but applying the manifests may add the missing ones. In that case, only warn.
        let may_change = is_stored
            && !self.settings.is_cluster
            && !row.makers.is_empty()
            && !self.have_failed(&row.makers);
        let makers = row.makers.iter().map(|maker| maker.object.to_string());
        let makers: Vec<_> =
            makers.chain(row.is_made_elsewhere.then(|| "--made-elsewhere".to_owned())).collect();
        let has = match makers.as_slice() {
            _ if is_stored => "in the cluster it has".to_owned(),
            [_] if row.is_made_elsewhere => "--made-elsewhere declares".to_owned(),
            [_] if row.makers.iter().all(|maker| maker.object.kind == "Secret") => "it has".to_owned(),
            [maker] => format!("{maker} makes"),
            _ => format!("{} make", first_of(makers.iter().cloned(), MAX_LISTED)),
        };
        let present =
            if keys.is_empty() { "no keys".to_owned() } else { format!("only {}", quoted(keys.iter())) };
        let summary = format!(
            "{} takes {} of {}; {has} {present}{}",
            user.object,
            taken_keys(&missing),
            row.secret,
            consequence(user, worst, true),
        );
        let remedy = self.remedy_for_keys(row, keys, &missing);
        let severity =
            if worst.way == Way::SubPath || may_change { Severity::Warning } else { worst.severity() };
        let finding =
            Finding::error(ScanReason::KeyNotMade, &user.object, summary, &remedy).with_severity(severity);
        Some(finding.about(row.secret, Some(first)).related_to(row.makers.first().map(|maker| &maker.object)))
    }

    fn remedy_for_keys(&self, row: &Row<'_>, keys: &BTreeSet<String>, missing: &BTreeSet<&str>) -> String {
        let first = missing.first().copied().unwrap_or_default();
        let has_one = |keys: &BTreeSet<String>| missing.iter().any(|key| keys.contains(*key));
        let mut replaced = row.makers.iter().filter_map(|maker| self.replaced_keys.get(&maker.object.id));
        let overruled = row.ineffective.iter().find(|maker| maker.keys.as_ref().is_some_and(has_one));
        if replaced.any(has_one) {
            "a template replaces the keys of spec.data: set spec.target.template.mergePolicy to Merge, or list them in the template".to_owned()
        } else if let Some((overruled, winner)) = overruled.zip(row.makers.first()) {
            let (overruled, winner) = (&overruled.object, &winner.object);
            format!(
                "{overruled} has it, but its keys are not merged with those of {winner}; keep all keys in one of them"
            )
        } else if missing.contains("ca.crt") && row.makers.iter().any(|maker| self.has_acme_issuer(maker)) {
            "an ACME issuer does not provide ca.crt; use the public root CAs, or tls.crt for the chain"
                .to_owned()
        } else if first.is_empty() {
            "name the key, in quotes if it looks like a number or a boolean".to_owned()
        } else if let Some(meant) = nearest(first, keys.iter().take(256).map(String::as_str)) {
            format!("is {} meant?", quote_bounded(meant))
        } else {
            "add the key where the Secret is made, correct the reference, or mark it as optional".to_owned()
        }
    }
}

fn ignored_pull_secret(row: &Row<'_>, user: &User, references: &[&Use], is_cluster: bool) -> Option<Finding> {
    let pulls = references.iter().filter(|used| used.way == Way::ImagePull);
    let (severity, type_) = (pulls.map(|used| used.severity()).min()?, row.type_()?);
    let flaw = if SecretFacts::PULL_TYPES.contains(&type_) {
        let key = format!(".{}", type_.rsplit('/').next()?);
        // In manifests, a Secret that the API server would refuse already has an error at its maker.
        let is_reported = !is_cluster && row.makers.iter().any(|maker| refusal(maker).is_some());
        if !row.lacks(&key) || is_reported {
            return None;
        }
        format!("the API server refuses a Secret of that type without the key \"{key}\"")
    } else {
        format!("the kubelet ignores the type {}", quote_bounded(type_))
    };
    let summary = format!("{} pulls images with {}, but {flaw}", user.object, row.secret);
    let remedy = "give the Secret the type kubernetes.io/dockerconfigjson and the key .dockerconfigjson";
    let finding = Finding::error(ScanReason::PullSecretIgnored, &user.object, summary, remedy);
    let maker = row.makers.first().map(|maker| &maker.object);
    Some(finding.with_severity(severity).about(row.secret, None).related_to(maker))
}

fn unfit_variables(row: &Row<'_>, user: &User, references: &[&Use]) -> Vec<Finding> {
    let finding = |(key, error): (&String, &&str)| {
        let mut all = references.iter().filter(|variable| variable.way == Way::Variable);
        let variable = all.find(|variable| variable.key.as_ref().is_none_or(|taken| taken == key))?;
        let (quoted, consequence) = (quote_bounded(key), consequence(user, variable, true));
        let summary =
            format!("{} takes the key {quoted} of {}, which {error}{consequence}", user.object, row.secret);
        let remedy = "mount it as a file, or correct the value";
        let finding = Finding::error(ScanReason::ContainerCannotStart, &user.object, summary, remedy);
        Some(finding.about(row.secret, Some(key)))
    };
    row.content.into_iter().flat_map(|content| &content.unfit).filter_map(finding).collect()
}

/// A sentence to append to a finding, which says how the broken reference affects `user`. If `exists` is true, the Secret
/// exists and only the key is missing.
pub(super) const fn consequence(user: &User, reference: &Use, exists: bool) -> &'static str {
    match (reference.origin.grade, reference.way) {
        (Grade::MaybeIdle, _) => ". The setting may have no effect",
        (Grade::Weak | Grade::SecretOrConfigMap, _) => ". The field may mean something else",
        (_, Way::Field) if user.is_running => ". It still reports that it is ready",
        (_, Way::Field) => "",
        (_, Way::SubPath) if exists => ". The subPath mounts an empty folder instead of a file",
        (_, Way::ImagePull) => ". Images are pulled without it",
        (_, Way::Tls) => ". The certificate cannot be served",
        _ if user.is_running => ". Its Pods run now, and will not start again",
        _ => ". Its Pods cannot start",
    }
}

/// Formats keys for a message, such as `the keys "a", "b"`. An empty string in `keys` is printed as `an empty or non-string
/// key`.
fn taken_keys(keys: &BTreeSet<&str>) -> String {
    let named: Vec<_> = keys.iter().filter(|key| !key.is_empty()).collect();
    let noun = if named.len() == 1 { "key" } else { "keys" };
    let named = (!named.is_empty()).then(|| format!("the {noun} {}", quoted(named.iter())));
    let unnamed = keys.contains("").then(|| "an empty or non-string key".to_owned());
    named.into_iter().chain(unnamed).collect::<Vec<_>>().join(" and ")
}

fn quoted(keys: impl ExactSizeIterator<Item = impl AsRef<str>>) -> String {
    first_of(keys.map(|key| quote_bounded(key.as_ref())), MAX_LISTED)
}
