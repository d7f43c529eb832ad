//! Objects of Flux and Argo CD.

use serde_json::{Value, json};

use super::estate::{Files, kustomized, manifest, with};

pub(super) const REPOSITORY: &str = "https://git.example.test/deploy.git";

pub(super) fn local() -> Value {
    json!({"server": "https://kubernetes.default.svc"})
}

pub(super) fn named(cluster: &str) -> Value {
    json!({"name": cluster})
}

/// A Flux Kustomization whose spec has the further `fields`.
pub(super) fn flux(name: &str, path: &str, namespace: &str, fields: Value) -> Value {
    let source = json!({"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"});
    let spec = with(json!({"path": format!("./{path}"), "sourceRef": source}), fields);
    manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, namespace, json!({"spec": spec}))
}

pub(super) fn local_flux(name: &str, path: &str) -> Value {
    flux(name, path, "flux-system", json!({}))
}

pub(super) fn kubeconfig(secret: &str) -> Value {
    json!({"kubeConfig": {"secretRef": {"name": secret}}})
}

/// What `flux bootstrap` adds to a cluster's folder.
pub(super) fn bootstrap(folder: &str) -> Files {
    let spec = json!({"spec": {"url": REPOSITORY, "ref": {"branch": "main"}}});
    let source = manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "flux-system", "flux-system", spec);
    kustomized(&format!("{folder}/flux-system"), &[source, local_flux("flux-system", folder)], json!({}))
}

pub(super) fn application(name: &str, path: &str, namespace: &str, cluster: Value) -> Value {
    let source = json!({"repoURL": REPOSITORY, "targetRevision": "HEAD", "path": path});
    let spec = json!({"source": source, "destination": with(cluster, json!({"namespace": namespace}))});
    manifest("argoproj.io/v1alpha1", "Application", name, "argocd", json!({"spec": spec}))
}

pub(super) fn at_revision(mut application: Value, revision: &str) -> Value {
    application["spec"]["source"]["targetRevision"] = json!(revision);
    application
}

pub(super) fn application_set(name: &str, generator: Value, application: Value) -> Value {
    let template =
        json!({"metadata": {"name": application["metadata"]["name"]}, "spec": application["spec"]});
    let spec = json!({"goTemplate": true, "generators": [generator], "template": template});
    manifest("argoproj.io/v1alpha1", "ApplicationSet", name, "argocd", json!({"spec": spec}))
}

/// `field` is `directories` or `files`.
pub(super) fn git_generator(field: &str, path: &str) -> Value {
    json!({"git": {"repoURL": REPOSITORY, "revision": "HEAD", field: [{"path": path}]}})
}

pub(super) fn clusters_with(labels: Value) -> Value {
    json!({"clusters": {"selector": {"matchLabels": labels}}})
}

/// An ApplicationSet that deploys `path` to each cluster of `generator`.
pub(super) fn to_clusters(name: &str, path: &str, namespace: &str, generator: Value) -> Value {
    let template =
        application(&format!("{name}-{{{{.name}}}}"), path, namespace, json!({"server": "{{.server}}"}));
    application_set(name, generator, template)
}
