//! `HostNotCovered`: a certificate covers none of the hosts for which an Ingress or a Gateway serves it.

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::rules::text::first_of;
use crate::scan::collect::cluster::ANY_HOST;
use crate::scan::{Finding, ScanReason};

/// The maximum number of hosts listed in one message.
const MAX_LISTED: usize = 3;

pub(super) fn check(&Scope { facts, .. }: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for ((user, secret), hosts) in &facts.cluster.hosts.0 {
        let content = facts.cluster.content(secret);
        let Some(names) = content.and_then(|content| content.certificate_names.as_ref()) else {
            continue;
        };
        let is_covered = |host: &String| host == ANY_HOST || names.iter().any(|name| covers(name, host));
        if hosts.is_empty() || hosts.iter().any(is_covered) {
            continue;
        }
        let hosts = first_of(hosts.iter().map(|host| quote_bounded(host)), MAX_LISTED);
        let summary = format!(
            "the certificate in {secret} covers none of the hosts of {user}: {hosts}. Clients that verify it will refuse it"
        );
        let remedy = "issue a certificate for these hosts, or name the Secret that has one";
        let finding = Finding::warning(ScanReason::HostNotCovered, user, summary, remedy);
        findings.push(finding.about(secret, Some("tls.crt")));
    }
    findings
}

/// Whether a certificate for `name` is valid for some request to `host`. A wildcard in a certificate stands for one label.
/// In a Gateway's host it stands for any number of them.
fn covers(name: &str, host: &str) -> bool {
    if let Some(suffix) = host.strip_prefix('*') {
        return name.ends_with(suffix);
    }
    match name.strip_prefix("*.") {
        Some(domain) => host.split_once('.').is_some_and(|(_, parent)| parent == domain),
        None => name == host,
    }
}

#[cfg(test)]
mod tests {
    use super::covers;

    #[test]
    fn wildcard_of_a_certificate_stands_for_one_label() {
        assert!(covers("*.example.com", "shop.example.com"));
        assert!(!covers("*.example.com", "example.com"));
        assert!(!covers("*.example.com", "eu.shop.example.com"));
        assert!(!covers("example.com", "shop.example.com"));
    }

    #[test]
    fn wildcard_host_is_covered_by_any_name_below_it() {
        assert!(covers("eu.shop.example.com", "*.example.com"));
        assert!(covers("*.example.com", "*.example.com"));
        assert!(!covers("example.com", "*.example.com"));
    }
}
