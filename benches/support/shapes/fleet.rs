//! A fleet whose clusters all get the same 100 applications, each of 15 objects and 40 KB. Its size is the number of clusters.

use std::path::Path;

use super::manifests::{
    REPOSITORY, application_set, contract, deployment, each, external_secret, flux, kustomization, object,
    secret, variable,
};
use super::{Shape, evaluated, ready};
use crate::support::repository::write;

const APPLICATIONS: usize = 100;
/// Each service of an application has five objects.
const SERVICES: [&str; 3] = ["web", "api", "worker"];
/// Each service takes a key of its own Secret, and one of the platform's.
const REFERENCES: usize = 2 * SERVICES.len() * APPLICATIONS;

pub const SHAPES: &[Shape] = &[
    Shape {
        name: "a fleet of Argo CD",
        command: &["scan", "."],
        count: 40,
        generate: by_argo_cd,
        code: 0,
        prints: |_| evaluated(REFERENCES),
    },
    Shape {
        name: "a fleet of Flux",
        command: &["scan", "."],
        count: 40,
        generate: by_flux,
        code: 0,
        prints: |_| evaluated(REFERENCES),
    },
    Shape {
        name: "a fleet of Argo CD",
        command: &["check", "."],
        count: 40,
        generate: by_argo_cd,
        code: 0,
        prints: |_| admitted(),
    },
    Shape {
        name: "a fleet of Flux",
        command: &["check", "."],
        count: 40,
        generate: by_flux,
        code: 0,
        prints: |_| admitted(),
    },
];

fn admitted() -> String {
    ready(SERVICES.len() * APPLICATIONS)
}

/// One ApplicationSet has the matrix of all clusters and all folders.
fn by_argo_cd(top: &Path, clusters: usize) {
    applications(top);
    let elements = each(clusters, |number| format!("{{name: cluster-{number}}}, "));
    let folders = format!("{{git: {{repoURL: {REPOSITORY}, directories: [{{path: 'apps/*'}}]}}}}");
    let matrix = format!("{{matrix: {{generators: [{{list: {{elements: [{elements}]}}}}, {folders}]}}}}");
    let set = application_set("fleet", &matrix, "{{path}}", "name: '{{name}}'");
    write(top, "argocd/fleet.yaml", &set.replace("fleet-{{name}}", "{{path.basename}}-{{name}}"));
}

/// Each cluster has a folder, which includes the Kustomizations for all applications.
fn by_flux(top: &Path, clusters: usize) {
    let deployers: String =
        applications(top).iter().map(|name| flux(name, &format!("apps/{name}"), "")).collect();
    kustomization(top, "fleet", "flux-system", &deployers);
    for number in 0..clusters {
        write(top, &format!("clusters/cluster-{number}/kustomization.yaml"), "resources: [../../fleet]\n");
    }
}

/// Writes the applications and the platform below `apps`, and returns the names of their folders.
fn applications(top: &Path) -> Vec<String> {
    kustomization(top, "apps/platform", "shop", &external_secret("platform"));
    let mut names = vec!["platform".to_owned()];
    for name in (0..APPLICATIONS).map(|number| format!("app-{number}")) {
        let objects = SERVICES.map(|part| service(&format!("{name}-{part}"))).concat();
        kustomization(top, &format!("apps/{name}"), "shop", &objects);
        names.push(name);
    }
    names
}

fn service(name: &str) -> String {
    let plain = each(60, |number| format!("{{name: SETTING_{number}, value: the-value-of-this-setting}}, "));
    let env = variable("PASSWORD", name, "password") + &variable("PLATFORM", "platform", "password") + &plain;
    let settings = each(130, |number| {
        format!("  setting-{number}: the value of this setting, which the application reads once\n")
    });
    [
        secret(name),
        contract(name, ", requiredKeys: [{name: password}]"),
        deployment(name, &env),
        object("v1", "ConfigMap", name, &format!("data:\n{settings}")),
        object("v1", "Service", name, "spec: {ports: [{port: 80}]}"),
    ]
    .concat()
}
