//! The shapes of `covenant check`.

use std::path::Path;

use super::Shape;
use super::manifests::{REPOSITORY, contract, each, object};
use crate::support::repository::write;

pub const SHAPES: &[Shape] = &[
    Shape {
        name: "missing Secrets",
        command: &["check", "."],
        count: 100,
        generate: missing_secrets,
        code: 0,
        prints: |count| format!("0 not Ready, {count} Unknown"),
    },
    Shape {
        name: "broken documents",
        command: &["check", "."],
        count: 90,
        generate: broken_documents,
        code: 2,
        prints: |count| format!("{count} unreadable"),
    },
    Shape {
        name: "folders with Tenants for two clusters",
        command: &["check", "."],
        count: 40,
        generate: folders_of_two_clusters,
        code: 0,
        prints: |count| format!("{} admitted, 0 refused", 2 * count),
    },
    Shape {
        name: "keys in one workload",
        command: &["check", "."],
        count: 500,
        generate: keys_in_one_workload,
        code: 0,
        prints: |count| format!("they need the key \"key-{}\"", 2 * count - 1),
    },
];

/// Like the shape of `scan`, with a contract that does not list the workload.
fn keys_in_one_workload(top: &Path, keys: usize) {
    super::scan::keys_in_one_workload(top, keys);
    write(top, "contract.yaml", &contract("login", ""));
}

/// Contracts without their Secrets, and as many other Secrets that they might have meant.
fn missing_secrets(top: &Path, count: usize) {
    let pair = |number| {
        contract(&format!("web-{number}"), "") + &object("v1", "Secret", &format!("other-{number}"), "")
    };
    write(top, "all.yaml", &each(count, pair));
}

/// The errors differ in how they are explained, and in whether a correction is tried.
fn broken_documents(top: &Path, count: usize) {
    let document = |number| {
        let error = match number % 3 {
            0 => "type: \"\\q\"",
            1 => "type: a\n\tdata: {}",
            _ => "data: {a: b",
        };
        object("v1", "Secret", &format!("web-{number}"), error)
    };
    write(top, "all.yaml", &each(count, document));
}

/// Folders with a Tenant and a contract for its Secret. Argo CD deploys each application to two clusters, from a folder for each.
fn folders_of_two_clusters(top: &Path, count: usize) {
    for number in 0..count {
        let name = format!("app{}", number / 2);
        let cluster = if number % 2 == 0 { "dev" } else { "prod" };
        let provision = "spec: {provision: {instanceRef: {name: main}}}";
        let objects = object("database.ayatori.ddupan.top/v1alpha1", "PostgreSQLTenant", &name, provision)
            + &contract(&format!("main-{name}-postgresql"), "");
        write(top, &format!("{cluster}/{name}/all.yaml"), &objects);

        let spec = format!(
            "spec:\n  source: {{repoURL: {REPOSITORY}, path: {cluster}/{name}}}\n  \
             destination: {{name: {cluster}, namespace: {name}}}"
        );
        let application = object("argoproj.io/v1alpha1", "Application", &format!("{name}-{cluster}"), &spec);
        write(top, &format!("argocd/{name}-{cluster}.yaml"), &application);
    }
}
