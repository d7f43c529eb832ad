//! Collects the hosts for which Ingresses and Gateways serve their certificates.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::scan::makers::{of_listener, of_tls_block};
use crate::scan::{ObjectRef, SecretName, items_at, word_at};

/// Stands for the hosts of a listener or a rule that names none, and so serves every host.
pub(crate) const ANY_HOST: &str = "*";

/// The hosts for which each Ingress or Gateway serves each Secret.
#[derive(Debug, Default)]
pub(crate) struct ServedHosts(pub BTreeMap<(ObjectRef, SecretName), BTreeSet<String>>);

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
