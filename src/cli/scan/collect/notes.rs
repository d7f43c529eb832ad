//! Builds the notes that apply to the whole scan rather than to one object.

use crate::cli::report::Finding;
use crate::cli::repository::ProblemKind;
use crate::cli::scan::report::{Outcome, Secret};
use crate::format::shell;
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::scan::ScanReason;

/// Returns one note for all Helm charts that were not rendered. The chart paths must already be shell-quoted.
pub(crate) fn charts(charts: Vec<&String>) -> Option<Finding> {
    let first = charts.first()?;
    let more = if charts.len() > 1 { format!(" and of {} more", charts.len() - 1) } else { String::new() };
    let summary = format!("templates of the chart {first}{more} are skipped");
    let remedy = format!("scan what Helm renders: helm template {first} | covenant scan -");
    Some(Finding::new(Severity::Note, ScanReason::ChartNotRendered.as_str(), &summary, &remedy))
}

/// The note for a `--base` revision that is not an ancestor of `HEAD`.
pub(crate) fn diverged(base: &str) -> Finding {
    let summary = format!(
        "{} has commits that HEAD lacks, so the scan treats what those commits added as removed by your change",
        quote_bounded(base)
    );
    let remedy =
        format!("to scan only your own change, use --base \"$(git merge-base {} HEAD)\"", shell::quote(base));
    Finding::new(Severity::Note, ScanReason::BaseNotAncestor.as_str(), &summary, &remedy)
}

/// Returns up to two notes about Secrets that could not be checked. One note covers the Secrets that the input does not
/// create. The other covers the Secrets that the user has no permission to read.
///
/// With `--base` the first is left out, because each new Secret without a maker has a note of its own.
pub(crate) fn unchecked(secrets: &[Secret], has_base: bool) -> Vec<Finding> {
    let note =
        |reason: ScanReason, text: &str, remedy| Finding::new(Severity::Note, reason.as_str(), text, remedy);
    let named = |outcome| {
        let mut secrets = secrets.iter().filter(|secret| secret.result == outcome);
        let first = quote_bounded(&secrets.next()?.name);
        Some(match secrets.count() {
            0 => format!("Secret {first}"),
            more => format!("Secret {first} and {more} more"),
        })
    };

    let mut notes = Vec::new();
    if !has_base && let Some(names) = named(Outcome::NoMaker) {
        let remedy = "if a Secret is created outside these manifests, declare it with --made-elsewhere, or use --server \
            to look it up in your cluster";
        let is_made_in_part =
            secrets.iter().any(|it| it.result == Outcome::NoMaker && !it.made_by.is_empty());
        let scope = if is_made_in_part { ", in at least one environment" } else { "" };
        let text = format!("nothing in the input makes {names}{scope}");
        notes.push(note(ScanReason::MakerUnknown, &text, remedy));
    }

    if let Some(names) = named(Outcome::NotReadable) {
        let text = format!("you may not read {names}");
        notes.push(note(
            ScanReason::NotReadable,
            &text,
            "ask a cluster administrator for permission to get Secrets",
        ));
    }
    notes
}

/// The finding for input without any Pod template. With `--complete` it is an error, so that CI fails if `helm template` or
/// a similar step printed nothing.
pub(crate) fn no_pod_template(is_complete: bool, is_cluster: bool) -> Finding {
    let remedy = if is_cluster {
        "if you mean another namespace or cluster, name it with -n or --context"
    } else {
        "scan what helm template or kubectl kustomize renders, or the cluster with --server -A"
    };
    Finding::new(
        if is_complete { Severity::Error } else { Severity::Note },
        ScanReason::NoPodTemplate.as_str(),
        "no Pod template was found, so no workload is checked",
        remedy,
    )
}

/// The error for a repository in which nothing was checked, because a problem of the kind `blocker` kept a root from being read.
pub(crate) fn nothing_read(blocker: ProblemKind) -> Finding {
    let remedy = match blocker {
        ProblemKind::Render => "correct the chart or its values. The note ChartNotRendered gives the cause",
        ProblemKind::NotRendered => {
            "pass --helm, and give each chart the values and dependencies that it needs"
        }
        _ => "correct it. The note RootBroken gives the cause",
    };
    let cause =
        if blocker.is_of_chart() { "a chart is not rendered" } else { "a kustomization does not build" };
    let summary = format!("nothing is checked, because no Pod template was found and {cause}");
    Finding::new(Severity::Error, ScanReason::NoPodTemplate.as_str(), &summary, remedy)
}
