//! The shapes of `covenant scan`.

use std::path::Path;

use super::manifests::{
    REPOSITORY, application_set, contract, deployment, each, external_secret, flux, kustomization, object,
    secret, user, variable,
};
use super::{Shape, evaluated};
use crate::support::repository::write;

const SCAN: &[&str] = &["scan", "."];

pub const SHAPES: &[Shape] = &[
    Shape {
        name: "a folder for each cluster",
        command: SCAN,
        count: 40,
        generate: folder_for_each_cluster,
        code: 0,
        prints: |count| evaluated(APPLICATIONS * count),
    },
    Shape {
        name: "injection in one namespace",
        command: SCAN,
        count: 100,
        generate: injection_in_one_namespace,
        code: 0,
        prints: evaluated,
    },
    Shape {
        name: "a made-elsewhere entry for each application",
        command: SCAN,
        count: 200,
        generate: declared_secrets,
        code: 0,
        prints: evaluated,
    },
    Shape {
        name: "git generators that search all folders",
        command: SCAN,
        count: 50,
        generate: git_generators,
        code: 0,
        prints: evaluated,
    },
    Shape {
        name: "keys in one workload",
        command: SCAN,
        count: 500,
        generate: keys_in_one_workload,
        code: 1,
        prints: |count| format!("and {} more of Secret", count - 6),
    },
    Shape {
        name: "contracts for the volumes of one workload",
        command: &["scan", ".", "--contracts"],
        count: 200,
        generate: volumes_in_one_workload,
        code: 0,
        prints: |count| format!("name: login-{}\n", count - 1),
    },
    Shape {
        name: "roots that use one Secret",
        command: SCAN,
        count: 200,
        generate: users_of_one_secret,
        code: 0,
        prints: evaluated,
    },
    Shape {
        name: "roots that lack a Secret",
        command: SCAN,
        count: 160,
        generate: roots_that_lack_a_secret,
        code: 0,
        prints: |count| format!("0 of {count} references evaluated"),
    },
    Shape {
        name: "an overlay for each cluster of Flux",
        command: SCAN,
        count: 40,
        generate: overlay_for_each_cluster,
        code: 0,
        prints: |count| evaluated(APPLICATIONS * count),
    },
    Shape {
        name: "shared applications with Secrets for each cluster",
        command: SCAN,
        count: 40,
        generate: secrets_for_each_cluster,
        code: 0,
        prints: |_| evaluated(APPLICATIONS),
    },
    Shape {
        name: "an ignore entry for each application",
        command: SCAN,
        count: 200,
        generate: ignored_findings,
        code: 0,
        prints: |count| format!("{count} findings ignored"),
    },
    Shape {
        name: "ClusterExternalSecrets that list each namespace",
        command: SCAN,
        count: 200,
        generate: secrets_for_each_namespace,
        code: 0,
        prints: |count| format!("{} to keys that are not known", APPLICATIONS * count),
    },
];

/// The number of applications in the shapes that grow by clusters.
const APPLICATIONS: usize = 5;

/// The name and the objects of each application, after those of `secrets`, which makes the Secrets of all.
fn applications() -> Vec<(String, String)> {
    let names = || (0..APPLICATIONS).map(|number| format!("app-{number}"));
    let mut folders = vec![("secrets".to_owned(), names().map(|name| external_secret(&name)).collect())];
    folders.extend(names().map(|name| (name.clone(), user(&name, &name))));
    folders
}

/// The generator `clusters` gives each cluster its own folder of each application, and of the Secrets that those use.
fn folder_for_each_cluster(top: &Path, clusters: usize) {
    for (name, objects) in applications() {
        for cluster in 0..clusters {
            kustomization(top, &format!("{name}/cluster-{cluster}"), "shop", &objects);
        }
        let set =
            application_set(&name, "{clusters: {}}", &format!("{name}/{{{{name}}}}"), "server: '{{server}}'");
        write(top, &format!("argocd/{name}.yaml"), &set);
    }
}

fn overlay_for_each_cluster(top: &Path, clusters: usize) {
    let applications = applications();
    for (name, objects) in &applications {
        kustomization(top, &format!("{name}/base"), "shop", objects);
    }
    for cluster in (0..clusters).map(|number| format!("cluster-{number}")) {
        let mut deployers = String::new();
        for (name, _) in &applications {
            write(top, &format!("{name}/{cluster}/kustomization.yaml"), "resources: [../base]\n");
            deployers += &flux(name, &format!("{name}/{cluster}"), "");
        }
        kustomization(top, &format!("clusters/{cluster}"), "flux-system", &deployers);
    }
}

/// A list names the clusters. All get the same folder of each application, and their own folder of `secrets`.
fn secrets_for_each_cluster(top: &Path, clusters: usize) {
    let elements = each(clusters, |number| format!("{{name: cluster-{number}}}, "));
    let list = format!("{{list: {{elements: [{elements}]}}}}");
    for (name, objects) in applications() {
        let path = if name == "secrets" { "secrets/{{name}}" } else { &name };
        for cluster in 0..if name == "secrets" { clusters } else { 1 } {
            kustomization(top, &path.replace("{{name}}", &format!("cluster-{cluster}")), "shop", &objects);
        }
        write(top, &format!("argocd/{name}.yaml"), &application_set(&name, &list, path, "name: '{{name}}'"));
    }
}

/// Each application takes a key that its Secret lacks.
fn ignored_findings(top: &Path, folders: usize) {
    for name in (0..folders).map(|number| format!("app-{number}")) {
        kustomization(
            top,
            &name,
            "shop",
            &(secret(&name) + &deployment(&name, &variable("TOKEN", &name, "token"))),
        );
    }
    let entries =
        each(folders, |number| format!("    - {{finding: KeyNotMade, secret: shop/app-{number}}}\n"));
    write(top, ".covenant.yaml", &format!("scan:\n  ignore:\n{entries}"));
}

/// Each folder has a Secret, a contract that injects it, and the workload.
fn injection_in_one_namespace(top: &Path, folders: usize) {
    for name in (0..folders).map(|number| format!("app-{number}")) {
        let injection = format!(
            ", injection: {{mode: EnvVars}}, requiredKeys: [{{name: password, envName: PASSWORD}}], \
             workloadRefs: [{{apiVersion: apps/v1, kind: Deployment, name: {name}, containers: [app]}}]"
        );
        let spec = format!(
            "spec:\n  template:\n    metadata:\n      labels: {{secrets.codepop.tech/inject: 'true'}}\n      \
             annotations: {{secrets.codepop.tech/contracts: {name}}}\n    spec: {{containers: [{{name: app}}]}}"
        );
        let objects =
            secret(&name) + &contract(&name, &injection) + &object("apps/v1", "Deployment", &name, &spec);
        kustomization(top, &name, "shop", &objects);
    }
}

fn declared_secrets(top: &Path, folders: usize) {
    for name in (0..folders).map(|number| format!("app-{number}")) {
        kustomization(top, &name, &name, &user(&name, &name));
    }
    let entries = each(folders, |number| format!("    - app-{number}/app-{number}:password\n"));
    write(top, ".covenant.yaml", &format!("scan:\n  made-elsewhere:\n{entries}"));
}

/// Each application has an ApplicationSet whose glob begins with `**`.
fn git_generators(top: &Path, applications: usize) {
    for name in (0..applications).map(|number| format!("app-{number}")) {
        kustomization(top, &format!("apps/{name}"), &name, &(secret(&name) + &user(&name, &name)));
        write(top, &format!("settings/{name}/prod/config.json"), "{\"name\": \"prod\"}\n");

        let generator =
            format!("{{git: {{repoURL: {REPOSITORY}, files: [{{path: '**/{name}/*/config.json'}}]}}}}");
        let set = application_set(&name, &generator, &format!("apps/{name}"), "name: '{{name}}'");
        write(top, &format!("argocd/{name}.yaml"), &set);
    }
}

/// The workload takes all keys of a Secret, and as many that the Secret lacks.
pub fn keys_in_one_workload(top: &Path, keys: usize) {
    let values = each(keys, |number| format!("  key-{number}: correct-horse-battery\n"));
    let env = each(2 * keys, |number| variable(&format!("KEY_{number}"), "login", &format!("key-{number}")));
    let objects =
        object("v1", "Secret", "login", &format!("stringData:\n{values}")) + &deployment("web", &env);
    write(top, "all.yaml", &objects);
}

fn volumes_in_one_workload(top: &Path, count: usize) {
    let volumes =
        each(count, |number| format!("{{name: v{number}, secret: {{secretName: login-{number}}}}}, "));
    let mounts = each(count, |number| format!("{{name: v{number}, mountPath: /secrets/{number}}}, "));
    let pod = format!("{{volumes: [{volumes}], containers: [{{name: app, volumeMounts: [{mounts}]}}]}}");
    let workload = object("apps/v1", "Deployment", "web", &format!("spec: {{template: {{spec: {pod}}}}}"));
    write(top, "all.yaml", &(each(count, |number| secret(&format!("login-{number}"))) + &workload));
}

fn users_of_one_secret(top: &Path, roots: usize) {
    kustomization(top, "platform", "shop", &external_secret("login"));
    for name in (0..roots).map(|number| format!("app-{number}")) {
        kustomization(top, &name, "shop", &user(&name, "login"));
    }
}

/// Each root uses a Secret that nothing makes, and makes one that nothing uses. All are in one namespace, so every Secret is a
/// candidate for every suggestion.
fn roots_that_lack_a_secret(top: &Path, roots: usize) {
    for number in 0..roots {
        let objects = user(&format!("web-{number}"), &format!("outside-{number}"))
            + &secret(&format!("unused-login-{number}"));
        kustomization(top, &format!("app-{number}"), "shop", &objects);
    }
}

/// Each root has its own namespace, and uses all of a few Secrets whose makers list every namespace.
fn secrets_for_each_namespace(top: &Path, roots: usize) {
    let namespaces = each(roots, |number| format!("team-{number}, "));
    let makers = each(APPLICATIONS, |number| {
        let spec = format!(
            "spec: {{namespaces: [{namespaces}], externalSecretSpec: {{data: [{{secretKey: password}}]}}}}"
        );
        object("external-secrets.io/v1", "ClusterExternalSecret", &format!("login-{number}"), &spec)
    });
    kustomization(top, "platform", "platform", &makers);

    let users = each(APPLICATIONS, |number| user(&format!("web-{number}"), &format!("login-{number}")));
    for name in (0..roots).map(|number| format!("team-{number}")) {
        kustomization(top, &name, &name, &users);
    }
}
