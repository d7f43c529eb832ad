//! Collects the objects that neither use nor make Secrets, but affect how others are evaluated.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::rules::scan::makers::{Maker, has_issuer, of_certificates};
use crate::rules::scan::{ObjectRef, SecretName, word, word_at};

#[derive(Debug, Default)]
pub(crate) struct Context {
    /// The SecretProviderClasses that a volume mounts.
    pub mounted_classes: BTreeSet<SecretName>,
    /// The cert-manager issuers, and whether each uses ACME. A ClusterIssuer has an empty namespace.
    pub issuers: BTreeMap<SecretName, bool>,
    /// Whether an object of Flux or Argo CD may deploy to another cluster than its own.
    pub deploys_remotely: bool,
    pub config_maps: BTreeSet<SecretName>,
    /// The keys with an empty value, for the ConfigMaps that have any.
    pub empty_settings: BTreeMap<SecretName, BTreeSet<String>>,
    pub gateways_with_issuer: BTreeSet<SecretName>,
    pub listener_sets: Vec<ListenerSet>,
}

/// A ListenerSet that names no issuer. cert-manager then takes that of its Gateway.
#[derive(Clone, Debug)]
pub(crate) struct ListenerSet {
    pub object: ObjectRef,
    pub gateway: SecretName,
    /// The Secrets that it gets if the Gateway has an issuer.
    pub makers: Vec<Maker>,
}

impl Context {
    pub(super) fn add(&mut self, object: &Value, reference: &ObjectRef) {
        let name = |namespace| SecretName::new(namespace, &reference.name);
        match (reference.group(), reference.kind.as_str()) {
            ("", "ConfigMap") => self.add_config_map(name(&reference.namespace), object),
            ("cert-manager.io", kind @ ("Issuer" | "ClusterIssuer")) => {
                let namespace = if kind == "Issuer" { &reference.namespace } else { "" };
                self.issuers.insert(name(namespace), object.pointer("/spec/acme").is_some());
            }
            ("kustomize.toolkit.fluxcd.io" | "helm.toolkit.fluxcd.io", _) => {
                self.deploys_remotely |= object.pointer("/spec/kubeConfig").is_some();
            }
            ("argoproj.io", "Application") => {
                self.deploys_remotely |= is_remote(object.pointer("/spec/destination"));
            }
            ("argoproj.io", "ApplicationSet") => {
                self.deploys_remotely |= is_remote(object.pointer("/spec/template/spec/destination"));
            }
            ("gateway.networking.k8s.io", "Gateway") if has_issuer(object) => {
                self.gateways_with_issuer.insert(name(&reference.namespace));
            }
            ("gateway.networking.k8s.io", "ListenerSet") if !has_issuer(object) => {
                let namespace = word_at(object, "/spec/parentRef/namespace").unwrap_or(&reference.namespace);
                self.listener_sets.push(ListenerSet {
                    object: reference.clone(),
                    gateway: SecretName::new(
                        namespace,
                        word_at(object, "/spec/parentRef/name").unwrap_or_default(),
                    ),
                    makers: Maker::with_outputs(object, reference, of_certificates(object)),
                });
            }
            _ => {}
        }
    }

    fn add_config_map(&mut self, name: SecretName, object: &Value) {
        let data = object.get("data").and_then(Value::as_object).into_iter().flatten();
        let empty: BTreeSet<_> = data.filter(|(_, value)| *value == "").map(|(key, _)| key.clone()).collect();
        if empty.is_empty() {
            self.empty_settings.remove(&name);
        } else {
            self.empty_settings.insert(name.clone(), empty);
        }
        self.config_maps.insert(name);
    }

    /// Whether `maker` is a cert-manager Certificate with an ACME issuer. Such a Secret has no `ca.crt`.
    pub fn has_acme_issuer(&self, maker: &Maker) -> bool {
        maker.issuer.as_ref().is_some_and(|issuer| self.issuers.get(issuer) == Some(&true))
    }
}

fn is_remote(destination: Option<&Value>) -> bool {
    word(destination, "server") != Some("https://kubernetes.default.svc")
        && word(destination, "name") != Some("in-cluster")
}
