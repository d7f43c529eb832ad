//! The YAML documents of which the shapes consist.

use std::path::Path;

use crate::support::repository::write;

pub const REPOSITORY: &str = "https://git.example.com/shop";

/// Joins the texts for the numbers below `count`.
pub fn each(count: usize, text: impl Fn(usize) -> String) -> String {
    (0..count).map(text).collect()
}

/// Writes a kustomization that puts `objects` into `namespace`.
pub fn kustomization(top: &Path, folder: &str, namespace: &str, objects: &str) {
    write(top, &format!("{folder}/all.yaml"), objects);
    write(
        top,
        &format!("{folder}/kustomization.yaml"),
        &format!("namespace: {namespace}\nresources: [all.yaml]\n"),
    );
}

pub fn object(api_version: &str, kind: &str, name: &str, fields: &str) -> String {
    format!("---\napiVersion: {api_version}\nkind: {kind}\nmetadata: {{name: {name}}}\n{fields}\n")
}

/// A Secret with the key `password`.
pub fn secret(name: &str) -> String {
    object("v1", "Secret", name, "stringData: {password: correct-horse-battery}")
}

/// An ExternalSecret that makes the key `password`.
pub fn external_secret(name: &str) -> String {
    let spec = "spec: {data: [{secretKey: password, remoteRef: {key: login}}]}";
    object("external-secrets.io/v1", "ExternalSecret", name, spec)
}

/// A contract for the Secret of the same name. `fields` continues its spec, and begins with a comma.
pub fn contract(name: &str, fields: &str) -> String {
    let spec = format!("spec: {{secretRef: {{name: {name}}}{fields}}}");
    object("secrets.codepop.tech/v1alpha1", "SecretContract", name, &spec)
}

/// An entry of `env`, with a final comma.
pub fn variable(name: &str, secret: &str, key: &str) -> String {
    format!("{{name: {name}, valueFrom: {{secretKeyRef: {{name: {secret}, key: {key}}}}}}}, ")
}

/// A Deployment with the container `app`, which has these entries in `env`.
pub fn deployment(name: &str, env: &str) -> String {
    let pod = format!("{{containers: [{{name: app, image: example.com/app, env: [{env}]}}]}}");
    object("apps/v1", "Deployment", name, &format!("spec: {{template: {{spec: {pod}}}}}"))
}

/// A Deployment that takes the key `password` of `secret`.
pub fn user(name: &str, secret: &str) -> String {
    deployment(name, &variable("PASSWORD", secret, "password"))
}

/// An ApplicationSet with one generator. `destination` has the fields of a flow mapping.
pub fn application_set(name: &str, generator: &str, path: &str, destination: &str) -> String {
    let spec = format!(
        "spec:\n  generators: [{generator}]\n  template:\n    metadata: {{name: '{name}-{{{{name}}}}'}}\n    spec:\n      \
         source: {{repoURL: {REPOSITORY}, path: '{path}'}}\n      destination: {{{destination}}}"
    );
    object("argoproj.io/v1alpha1", "ApplicationSet", name, &spec)
}

/// A Kustomization of Flux. `fields` continues its spec, and begins with a comma.
pub fn flux(name: &str, path: &str, fields: &str) -> String {
    let spec =
        format!("spec: {{path: ./{path}, sourceRef: {{kind: GitRepository, name: flux-system}}{fields}}}");
    object("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, &spec)
}
