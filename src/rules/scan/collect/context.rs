//! Collects the objects that neither use nor make Secrets, but affect how others are evaluated.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::rules::scan::makers::Maker;
use crate::rules::scan::{ObjectRef, SecretName};

#[derive(Debug, Default)]
pub(crate) struct Context {
    /// The SecretProviderClasses that a volume mounts.
    pub mounted_classes: BTreeSet<SecretName>,
    /// The cert-manager issuers, and whether each uses ACME. A ClusterIssuer has an empty namespace.
    pub issuers: BTreeMap<SecretName, bool>,
    pub config_maps: BTreeSet<SecretName>,
}

impl Context {
    pub(super) fn add(&mut self, object: &Value, reference: &ObjectRef) {
        let name = |namespace| SecretName::new(namespace, &reference.name);
        match (reference.group(), reference.kind.as_str()) {
            ("", "ConfigMap") => {
                self.config_maps.insert(name(&reference.namespace));
            }
            ("cert-manager.io", kind @ ("Issuer" | "ClusterIssuer")) => {
                let namespace = if kind == "Issuer" { &reference.namespace } else { "" };
                self.issuers.insert(name(namespace), object.pointer("/spec/acme").is_some());
            }
            _ => {}
        }
    }

    /// Whether `maker` is a cert-manager Certificate with an ACME issuer. Such a Secret has no `ca.crt`.
    pub fn has_acme_issuer(&self, maker: &Maker) -> bool {
        maker.issuer.as_ref().is_some_and(|issuer| self.issuers.get(issuer) == Some(&true))
    }
}
