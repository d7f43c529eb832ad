//! `PullSecretIgnored` and `PullLoginMissing`: a pull Secret exists, but does not log the kubelet in.

use super::Scope;
use super::refused_secret::refusal;
use crate::go::quote::quote_bounded;
use crate::rules::facts::SecretFacts;
use crate::scan::collect::cluster::FailedPull;
use crate::scan::collect::registry::Registry;
use crate::scan::collect::row::Guess;
use crate::scan::{Finding, Row, ScanReason, SecretName, Use, User, Way};

/// Reports a pull Secret of the wrong type, or without the key that its type requires.
pub(super) fn ignored(scope: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    let is_cluster = scope.facts.settings.is_cluster;
    row.users
        .iter()
        .filter_map(|(user, references)| ignored_pull_secret(row, user, references, is_cluster))
        .collect()
}

fn ignored_pull_secret(row: &Row<'_>, user: &User, references: &[&Use], is_cluster: bool) -> Option<Finding> {
    let pulls = references.iter().filter(|used| used.way == Way::ImagePull);
    let severity = pulls.map(|used| used.severity()).min()?;
    let type_ = row.type_().filter(|_| row.guess_for(user) < Guess::Secret)?;

    let flaw = if SecretFacts::PULL_TYPES.contains(&type_) {
        let key = format!(".{}", type_.rsplit('/').next()?);
        // In manifests, a Secret that the API server would refuse already has an error at its maker.
        let is_reported = !is_cluster && row.makers.iter().any(|maker| refusal(maker).is_some());
        if !row.lacks(&key) || is_reported {
            return None;
        }
        format!(
            "that Secret is invalid: the API server refuses a Secret of type {type_} without the key \"{key}\""
        )
    } else {
        format!("the kubelet ignores the type {}", quote_bounded(type_))
    };

    let summary = format!("{} pulls images with {}, but {flaw}", user.object, row.secret);
    let remedy = "give the Secret the type kubernetes.io/dockerconfigjson and the key .dockerconfigjson. A type \
                  cannot change, so if the Secret exists with another, save its data, delete it and create it again";
    let finding = Finding::error(ScanReason::PullSecretIgnored, &user.object, summary, remedy);
    let maker = row.makers.first().map(|maker| &maker.object);
    Some(finding.with_severity(severity).about(row.secret, None).related_to(maker))
}

/// Warns if a Pod cannot pull an image, and none of its pull Secrets has a login for it. Without a failed pull there is no
/// warning: the image may be public, or the node may have a login of its own.
pub(super) fn failed_pulls(&Scope { facts, .. }: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for ((_, image), FailedPull { pod, secrets }) in &facts.cluster.pulls.0 {
        let location = Registry::of_image(image);
        // A Secret that is missing or cannot be read has a finding of its own.
        let may_have_login = |secret: &SecretName| {
            let content = facts.cluster.content(secret);
            content.is_none_or(|content| content.registries.iter().any(|login| login.serves(&location)))
        };
        if secrets.iter().any(may_have_login) {
            continue;
        }

        let cause = match secrets.as_slice() {
            [] => "it has no pull Secret".to_owned(),
            [secret] => format!("{secret} has no credentials for that image"),
            _ => "none of its pull Secrets has credentials for that image".to_owned(),
        };
        let summary =
            format!("{pod} cannot pull {}. One possible cause is that {cause}", quote_bounded(image));
        let remedy = format!(
            "if the image is private, give the Pod a pull Secret with credentials for exactly {}",
            quote_bounded(&location.address)
        );
        let finding = Finding::warning(ScanReason::PullLoginMissing, pod, summary, &remedy);
        findings.push(Finding { secret: secrets.first().cloned(), ..finding });
    }
    findings
}
