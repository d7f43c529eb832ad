//! `ValueChanges`: applying a Secret's manifest, or updating its chart, would change values in the cluster.

use super::Scope;
use crate::rules::text::listed;
use crate::scan::collect::cluster::ValueChange;
use crate::scan::redraw::{Redrawn, Updater};
use crate::scan::{Finding, ObjectRef, ScanReason, SecretName, redact};

/// The maximum number of keys listed in one message.
const MAX_LISTED: usize = 6;

/// The deployer prunes the chart's Secret once the chart no longer renders it, so the copy needs another name.
const KEEP_CURRENT_VALUES: &str = "before the next commit, copy the live Secret under another name, and make the chart \
    use the copy. Do not set a new password in the values: it would replace the one in use";
/// Some charts have no setting for another Secret. Ignoring all of `/data` would also keep later keys and values out.
const KEEP_OR_IGNORE_VALUES: &str = "before the next commit, give the chart a renamed copy of the live Secret, or put \
    /data/KEY and /stringData/KEY into ignoreDifferences, with RespectIgnoreDifferences=true. Set no new password";

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    let cluster = &scope.facts.cluster;
    let note = |change: &ValueChange| {
        let remedy = change.remedy(&cluster.database_passwords);
        Finding::note(ScanReason::ValueChanges, &change.manifest, change.summary(), remedy)
            .about(&change.secret(), change.keys.first().map(String::as_str))
    };
    cluster.value_changes.iter().map(note).collect()
}

pub(super) fn in_charts(scope: &Scope<'_>) -> Vec<Finding> {
    scope.facts.redrawn.iter().map(|(manifest, redrawn)| warning(manifest, redrawn)).collect()
}

fn warning(manifest: &ObjectRef, Redrawn { updater, keys, is_refused, is_recreated }: &Redrawn) -> Finding {
    let secret = SecretName::new(&manifest.namespace, &manifest.name);
    let names = listed(keys.iter().map(|key| redact::key(key)), MAX_LISTED);
    let update = match updater {
        Updater::ArgoCd(_) => "any sync by Argo CD",
        Updater::Flux { .. } => "any upgrade by Flux",
    };
    let effect =
        if *is_refused { "fail, because the Secret is immutable" } else { "replace the value in use" };

    let summary = format!(
        "the chart generates a new value for {names} in {secret} at each render, so {update} can {effect}"
    );
    let can_be_ignored = matches!(updater, Updater::ArgoCd(_)) && !is_recreated;
    let remedy = if can_be_ignored { KEEP_OR_IGNORE_VALUES } else { KEEP_CURRENT_VALUES };
    Finding::warning(ScanReason::ValueChanges, manifest, summary, remedy)
        .about(&secret, keys.first().map(String::as_str))
}
