//! The shapes of `covenant check` that have several environments, or objects that many others refer to.

use std::path::Path;

use super::manifests::{REPOSITORY, contract, each, flux, kustomization, object, secret, user};
use super::{Shape, ready};
use crate::support::repository::write;

const STAGES: [&str; 2] = ["dev", "prod"];
/// The number of applications in a shape whose size is the number of clusters.
const APPLICATIONS: usize = 5;

const fn shape(
    name: &'static str,
    count: usize,
    generate: fn(&Path, usize),
    prints: fn(usize) -> String,
) -> Shape {
    Shape { name, command: &["check", "."], count, generate, code: 0, prints }
}

pub const SHAPES: &[Shape] = &[
    shape("all contracts in one namespace", 30, one_namespace, ready),
    shape("a Database for each application", 30, databases, |count| admitted(2 * count)),
    shape("clusters that differ in a variable of Flux", 40, variable_of_flux, |_| ready(APPLICATIONS)),
    shape("an overlay for each cluster", 40, overlay_for_each_cluster, |_| ready(APPLICATIONS)),
    Shape {
        command: &["check", "new", "--old", "old"],
        ..shape("previous versions", 60, previous_versions, ready)
    },
    shape("a folder of Applications for each application", 150, folder_for_each_application, ready),
    shape("contracts for the keys of one Secret", 300, one_secret, ready),
    shape("shared contracts for the Secrets of overlays", 30, shared_contracts, ready),
    shape("a site of its own in each cluster", 40, site_for_each_cluster, ready),
    shape("a folder of Applications for each application and stage", 50, folder_for_each_stage, ready),
    shape("Applications that repeat one Secret and its contract", 100, repeated_secret, |_| ready(1)),
    Shape {
        code: 1,
        ..shape("Tenants that ask for one name", 200, colliding_tenants, |count| {
            format!("and {} more)", count - 4)
        })
    },
];

fn admitted(objects: usize) -> String {
    format!("{objects} admitted, 0 refused")
}

fn one_namespace(top: &Path, count: usize) {
    for name in names("app", count) {
        by_flux(top, &name, "shop", &application(&name), &STAGES);
    }
}

fn databases(top: &Path, count: usize) {
    let mut databases = String::new();
    for name in names("app", count) {
        let spec = format!(
            "spec: {{instanceRef: {{name: main}}, database: {name}, loginRole: {name}, source: Provision}}"
        );
        databases += &postgresql("PostgreSQLDatabase", &name, &spec);
        let tenant =
            postgresql("PostgreSQLTenant", &name, &format!("spec: {{databaseRef: {{name: {name}}}}}"));
        by_flux(top, &name, &name, &tenant, &STAGES);
    }
    shared(top, &databases);
}

fn variable_of_flux(top: &Path, clusters: usize) {
    for name in names("app", APPLICATIONS) {
        let objects = application(&name).replace("example.com/app", "'example.com/${cluster}'");
        kustomization(top, &format!("apps/{name}"), &name, &objects);
        for cluster in names("cluster", clusters) {
            let variable = format!(", postBuild: {{substitute: {{cluster: {cluster}}}}}");
            write(
                top,
                &format!("clusters/{cluster}/{name}.yaml"),
                &flux(&name, &format!("apps/{name}"), &variable),
            );
        }
    }
}

fn overlay_for_each_cluster(top: &Path, clusters: usize) {
    let clusters: Vec<_> = names("cluster", clusters).collect();
    for name in names("app", APPLICATIONS) {
        by_flux(top, &name, &name, &application(&name), &clusters);
    }
}

fn previous_versions(top: &Path, count: usize) {
    for side in ["old", "new"] {
        for name in names("app", count) {
            overlays(&top.join(side), &name, &name, &application(&name), &STAGES);
        }
    }
}

fn folder_for_each_application(top: &Path, count: usize) {
    for name in names("app", count) {
        overlays(top, &name, &name, &application(&name), &STAGES);
        let deployers = STAGES.map(|it| argo_cd(&format!("{name}-{it}"), &format!("apps/{name}/{it}"), it));
        write(top, &format!("apps/{name}/argocd/all.yaml"), &deployers.concat());
    }
}

/// The Applications of both stages have one name, which makes their folders alternatives.
fn folder_for_each_stage(top: &Path, count: usize) {
    for name in names("app", count) {
        overlays(top, &name, &name, &application(&name), &STAGES);
        for stage in STAGES {
            let deployer = argo_cd(&name, &format!("apps/{name}/{stage}"), stage);
            write(top, &format!("argocd/{name}/{stage}/all.yaml"), &deployer);
        }
    }
}

/// All go to Argo CD's own cluster, each from its own file.
fn repeated_secret(top: &Path, count: usize) {
    kustomization(
        top,
        "common",
        "shop",
        &(secret("pull") + &contract("pull", ", requiredKeys: [{name: password}]")),
    );
    for name in names("app", count) {
        write(top, &format!("apps/{name}/all.yaml"), &user(&name, "pull"));
        write(
            top,
            &format!("apps/{name}/kustomization.yaml"),
            "namespace: shop\nresources: [all.yaml, ../../common]\n",
        );
        write(top, &format!("argocd/{name}.yaml"), &argo_cd(&name, &format!("apps/{name}"), "in-cluster"));
    }
}

/// Each customer's overlay has forgotten to rename the database.
fn colliding_tenants(top: &Path, count: usize) {
    let tenant = postgresql("PostgreSQLTenant", "db", "spec: {provision: {instanceRef: {name: main}}}");
    kustomization(top, "base", "shop", &tenant);
    for name in names("customer", count) {
        write(
            top,
            &format!("{name}/kustomization.yaml"),
            &format!("namespace: {name}\nresources: [../base]\n"),
        );
        write(top, &format!("cluster/{name}.yaml"), &flux(&name, &name, ""));
    }
}

fn one_secret(top: &Path, count: usize) {
    let values = each(count, |number| format!("  key-{number}: correct-horse-battery\n"));
    let contracts = each(count, |number| {
        let spec = format!("spec: {{secretRef: {{name: all}}, requiredKeys: [{{name: key-{number}}}]}}");
        object("secrets.codepop.tech/v1alpha1", "SecretContract", &format!("key-{number}"), &spec)
    });
    write(top, "all.yaml", &(object("v1", "Secret", "all", &format!("stringData:\n{values}")) + &contracts));
}

fn shared_contracts(top: &Path, count: usize) {
    for name in names("app", count) {
        by_flux(top, &name, "shop", &(secret(&name) + &user(&name, &name)), &STAGES);
    }
    shared(top, &names("app", count).map(|name| contract_with_workload(&name)).collect::<String>());
}

/// No two roots have an object in common.
fn site_for_each_cluster(top: &Path, clusters: usize) {
    for name in names("site", clusters) {
        kustomization(top, &format!("sites/{name}"), "shop", &application(&name));
        write(top, &format!("argocd/{name}.yaml"), &argo_cd(&name, &format!("sites/{name}"), &name));
    }
}

fn names(prefix: &str, count: usize) -> impl Iterator<Item = String> {
    (0..count).map(move |number| format!("{prefix}{number}"))
}

/// A Secret, its contract and its workload.
fn application(name: &str) -> String {
    secret(name) + &contract_with_workload(name) + &user(name, name)
}

fn contract_with_workload(name: &str) -> String {
    let workload = format!("{{apiVersion: apps/v1, kind: Deployment, name: {name}}}");
    contract(name, &format!(", requiredKeys: [{{name: password}}], workloadRefs: [{workload}]"))
}

fn postgresql(kind: &str, name: &str, spec: &str) -> String {
    object("database.ayatori.ddupan.top/v1alpha1", kind, name, spec)
}

fn argo_cd(name: &str, path: &str, cluster: &str) -> String {
    let spec = format!(
        "spec: {{source: {{repoURL: {REPOSITORY}, path: {path}}}, destination: {{name: {cluster}}}}}"
    );
    object("argoproj.io/v1alpha1", "Application", name, &spec)
}

/// Writes a base with `objects` below `apps`, and an overlay for each of `clusters`.
fn overlays(top: &Path, name: &str, namespace: &str, objects: &str, clusters: &[impl AsRef<str>]) {
    kustomization(top, &format!("apps/{name}/base"), namespace, objects);
    for cluster in clusters.iter().map(AsRef::as_ref) {
        write(top, &format!("apps/{name}/{cluster}/kustomization.yaml"), "resources: [../base]\n");
    }
}

/// Writes the [`overlays`], and lets Flux deploy each from its cluster's folder.
fn by_flux(top: &Path, name: &str, namespace: &str, objects: &str, clusters: &[impl AsRef<str>]) {
    overlays(top, name, namespace, objects, clusters);
    for cluster in clusters.iter().map(AsRef::as_ref) {
        write(
            top,
            &format!("clusters/{cluster}/{name}.yaml"),
            &flux(name, &format!("apps/{name}/{cluster}"), ""),
        );
    }
}

/// Lets Flux deploy `objects` to both stages.
fn shared(top: &Path, objects: &str) {
    kustomization(top, "platform", "shop", objects);
    for stage in STAGES {
        write(top, &format!("clusters/{stage}/platform.yaml"), &flux("platform", "platform", ""));
    }
}
