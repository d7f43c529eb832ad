//! Warns if a certificate covers none of the hosts for which an Ingress or a Gateway serves it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::scan::makers::{of_listener, of_tls_block};
use crate::rules::scan::{Estate, Finding, ObjectRef, ScanReason, SecretName, items_at, word_at};
use crate::rules::text::first_of;

/// The maximum number of hosts listed in one message.
const MAX_LISTED: usize = 3;

/// Stands for the hosts of a listener or a rule that names none, and so serves every host.
const ANY_HOST: &str = "*";

/// The hosts for which each Ingress or Gateway serves each Secret.
#[derive(Debug, Default)]
pub(super) struct ServedHosts(BTreeMap<(ObjectRef, SecretName), BTreeSet<String>>);

impl ServedHosts {
    pub(super) fn add(&mut self, object: &Value, reference: &ObjectRef) {
        match (reference.group(), reference.kind.as_str()) {
            ("networking.k8s.io", "Ingress") => self.add_ingress(object, reference),
            ("gateway.networking.k8s.io", "Gateway" | "ListenerSet") => {
                for listener in items_at(object, "/spec/listeners") {
                    let host = word_at(listener, "/hostname").unwrap_or(ANY_HOST);
                    of_listener(listener).for_each(|secret| self.insert(reference, secret, &[host]));
                }
            }
            _ => {}
        }
    }

    /// Controllers choose a certificate by the hosts of its TLS block or by those of the rules, so both count.
    fn add_ingress(&mut self, ingress: &Value, reference: &ObjectRef) {
        for block in items_at(ingress, "/spec/tls") {
            let Some(secret) = of_tls_block(block) else { continue };
            let of_block = items_at(block, "/hosts").filter_map(Value::as_str);
            let of_rules =
                items_at(ingress, "/spec/rules").map(|rule| word_at(rule, "/host").unwrap_or(ANY_HOST));
            self.insert(reference, secret, &of_block.chain(of_rules).collect::<Vec<_>>());
        }
    }

    fn insert(&mut self, user: &ObjectRef, (namespace, name): (Option<&str>, &str), hosts: &[&str]) {
        let secret = SecretName::new(namespace.unwrap_or(&user.namespace), name);
        let known = self.0.entry((user.clone(), secret)).or_default();
        known.extend(hosts.iter().map(|host| host.to_ascii_lowercase()));
    }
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

impl Estate {
    pub(super) fn uncovered_hosts(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        for ((user, secret), hosts) in &self.live.hosts.0 {
            let content = self.stored_content(secret);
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
            let finding = Finding::error(ScanReason::HostNotCovered, user, summary, remedy);
            findings.push(finding.with_severity(Severity::Warning).about(secret, Some("tls.crt")));
        }
        findings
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
