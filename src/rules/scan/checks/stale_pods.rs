//! `StalePods`: a Secret changed after running Pods started. The kubelet only sets variables when it starts a container.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::Scope;
use crate::format::shell;
use crate::rules::scan::collect::cluster::CHANGE_PASSWORD_FIRST;
use crate::rules::scan::{Finding, ObjectRef, ScanReason, SecretName};
use crate::rules::text::counted;

/// Reports the Pods that started before their Secret was last written, as one note per Secret and workload.
pub(super) fn check(&Scope { facts, .. }: &Scope<'_>) -> Vec<Finding> {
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
            let remedy = remedy(workload, has_password);
            let summary = summary(secret, workload, pods.len(), written);
            let finding = Finding::note(ScanReason::StalePods, workload, summary, &remedy);
            findings.push(finding.about(secret, None));
        }
    }
    findings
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

fn remedy(workload: &ObjectRef, has_database_password: bool) -> String {
    let step =
        if has_database_password { CHANGE_PASSWORD_FIRST } else { "if that write changed a value, restart" };
    match workload.kind.as_str() {
        kind @ ("Deployment" | "StatefulSet" | "DaemonSet") if workload.group() == "apps" => format!(
            "{step}: kubectl --namespace {} rollout restart {}",
            shell::quote(&workload.namespace),
            shell::quote(&format!("{}/{}", kind.to_ascii_lowercase(), workload.name)),
        ),
        _ => format!("{step} the Pods"),
    }
}
