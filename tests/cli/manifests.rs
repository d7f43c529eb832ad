//! Manifests for the files of a test's repository.

/// A Deployment manifest that reads one key of a Secret. Tests rely on the `secretKeyRef` being on line 10.
pub(crate) fn deployment(name: &str, secret: &str, key: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: {name}}}\nspec:\n  template:\n    spec:\n      containers:\n      \
         - name: app\n        env:\n        - {{name: {key}, valueFrom: {{secretKeyRef: {{name: {secret}, key: {key}}}}}}}\n"
    )
}

pub(crate) fn external(name: &str, key: &str) -> String {
    format!(
        "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {{name: {name}}}\nspec: {{data: [{{secretKey: {key}}}]}}\n"
    )
}

/// A Flux Kustomization that deploys `path`. `more` is appended to the fields of its spec.
pub(crate) fn flux(name: &str, path: &str, more: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: {name}, namespace: flux-system}}\n\
         spec: {{path: ./{path}, sourceRef: {{kind: GitRepository, name: flux-system}}{more}}}\n"
    )
}

/// Makes a manifest of [`deployment`] or [`external`] state its namespace.
pub(crate) fn in_namespace(namespace: &str, manifest: &str) -> String {
    manifest.replacen("metadata: {", &format!("metadata: {{namespace: {namespace}, "), 1)
}

/// A Secret that defines the Flux variable `MAIL_PASS`.
pub(crate) const SETTINGS: &str = "apiVersion: v1\nkind: Secret\nmetadata: {name: site, namespace: flux-system}\nstringData: {MAIL_PASS: CANARY}\n";

/// The fields of a Kustomization that take variables from [`SETTINGS`].
pub(crate) const FROM_SETTINGS: &str = ", postBuild: {substituteFrom: [{kind: Secret, name: site}]}";

pub(crate) fn web_in_shop() -> String {
    in_namespace("shop", &deployment("web", "mail", "token"))
}

pub(crate) fn maker_in_shop(name: &str, key: &str) -> String {
    in_namespace("shop", &external(name, key))
}

/// An ExternalSecret for the key `token` of Secret `mail`, with the given `spec.target`.
pub(crate) fn with_target(target: &str) -> String {
    external("mail", "token").replace("spec: {", &format!("spec: {{target: {target}, "))
}

pub(crate) const MAIL_SECRET: &str =
    "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\nstringData:\n  token: CANARY\n";
