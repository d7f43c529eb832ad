//! `StalePods`: a Secret changed after running Pods started. The kubelet only sets variables when it starts a container.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::rules::finding::Severity;
use crate::rules::restart_advice::{self, NO_SURGE};
use crate::rules::text::{counted, listed};
use crate::scan::collect::Facts;
use crate::scan::collect::cluster::{CHANGE_PASSWORD_FIRST, Manager};
use crate::scan::{Finding, ObjectRef, ScanReason, SecretName, redact};

/// Reports the Pods that started before their Secret was last written, as one note per Secret and workload.
/// `others` are the findings of all other checks.
pub(in crate::scan) fn check(facts: &Facts, others: &[Finding]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (secret, readers) in &facts.cluster.running.readers {
        let mut stale: BTreeMap<&ObjectRef, (BTreeSet<usize>, Timestamp)> = BTreeMap::new();
        for reader in readers {
            let Some(written) = reader.outdated_by else { continue };
            let (pods, latest) = stale.entry(&reader.workload).or_insert((BTreeSet::new(), written));
            pods.insert(reader.pod);
            *latest = written.max(*latest);
        }

        let has_password = facts.cluster.database_passwords.are_in(secret);
        for (workload, (pods, written)) in stale {
            let remedy = match obstacle(facts, others, workload, secret) {
                Some(obstacle) => format!("do not restart yet: {obstacle}"),
                None => remedy(workload, facts.cluster.running.managers.get(&workload.id), has_password),
            };
            let summary = summary(secret, workload, pods.len(), written);
            let finding = Finding::note(ScanReason::StalePods, workload, summary, &remedy);
            findings.push(finding.about(secret, None));
        }
    }
    findings
}

/// Why new Pods of `workload` might be worse than the running ones. They read all their Secrets again, not only `changed`.
fn obstacle(
    facts: &Facts,
    findings: &[Finding],
    workload: &ObjectRef,
    changed: &SecretName,
) -> Option<String> {
    let uses = facts.users.by_identity.get(&workload.identity()).into_iter().flat_map(|user| &user.uses);
    let secrets: BTreeSet<_> = uses.map(|used| &used.secret).chain([changed]).collect();

    for finding in findings.iter().filter(|finding| finding.severity != Severity::Note) {
        let reason = finding.reason.as_str();
        if let Some(secret) = finding.secret.as_ref().filter(|secret| secrets.contains(secret)) {
            return Some(format!("{secret} has the finding {reason}"));
        }
        if finding.object == *workload {
            return Some(format!("{workload} has the finding {reason}"));
        }
    }

    // A restart by hand would bypass the order that keeps a wrong value from the later workloads.
    if let Some((contract, reason)) = facts.cluster.unfinished_restarts.get(&workload.identity()) {
        return Some(format!(
            "{contract} reports {} for this workload; run covenant status to see why",
            reason.as_str()
        ));
    }

    secrets.into_iter().find_map(|secret| {
        empty_variables(facts, workload, secret).or_else(|| {
            let contract = facts.cluster.unready_contracts.get(secret)?;
            Some(format!("{contract} is not Ready; run covenant status to see why"))
        })
    })
}

/// Describes the variables of `workload` that a write to `secret` may have emptied.
fn empty_variables(facts: &Facts, workload: &ObjectRef, secret: &SecretName) -> Option<String> {
    let readers = facts.cluster.running.readers.get(secret)?.iter();
    let mut empty = BTreeSet::new();
    for reader in readers.filter(|reader| *reader.workload == *workload && reader.outdated_by.is_some()) {
        let Some(content) = facts.cluster.content(secret) else {
            return Some(format!("the values of {secret} were not read"));
        };
        let is_taken = |key: &&String| reader.key.as_ref().is_none_or(|taken| taken == *key);
        empty.extend(content.empty.iter().filter(is_taken).map(|key| redact::key(key)));
    }

    if empty.is_empty() {
        return None;
    }
    Some(format!(
        "{secret} has an empty value for {}; check that this is intended",
        listed(empty.into_iter(), 5)
    ))
}

fn summary(secret: &SecretName, workload: &ObjectRef, pods: usize, written: Timestamp) -> String {
    let subject = match workload.kind.as_str() {
        "Pod" => workload.to_string(),
        _ => format!("{} of {workload}", counted(pods, "running Pod")),
    };
    format!(
        "{subject} started before the last write to {secret} at {written}, and may have old variables from it"
    )
}

fn remedy(workload: &ObjectRef, manager: Option<&Manager>, has_database_password: bool) -> String {
    let step =
        if has_database_password { CHANGE_PASSWORD_FIRST } else { "if that write changed a value, restart" };
    let through_argo = |name: &str| {
        let command = restart_advice::argo_command(&workload.namespace, name);
        format!("{step} the Rollout. Argo's command {NO_SURGE}: {command}")
    };
    match (manager, workload.group(), workload.kind.as_str()) {
        (Some(Manager::ArgoRollout(name)), ..) => through_argo(name),
        (Some(Manager::Other(owner)), ..) => format!("{step} it through its owner, {owner}"),
        (None, "argoproj.io", "Rollout") => through_argo(&workload.name),
        (None, "apps", kind @ ("Deployment" | "StatefulSet" | "DaemonSet")) => {
            format!("{step}: {}", restart_advice::command(&workload.namespace, kind, &workload.name))
        }
        (None, "" | "apps" | "batch", _) => format!("{step} the Pods"),
        (None, ..) => format!("{step} the Pods through the operator of {workload}"),
    }
}
