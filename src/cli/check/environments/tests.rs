//! Tests of environments, on real folders with kustomizations.

use std::cell::RefCell;

use super::*;
use crate::cli::config::Config;
use crate::cli::paths::Named;

const KUSTOMIZATION: &str = "resources: [all.yaml]\n";
const SECRET: &str = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\n";
const CONTRACT_AND_SERVICE: &str = "apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata: {name: web}
spec: {secretRef: {name: web}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
";

/// Reads a folder with `files`, and a kustomization in `shared` that has a contract and a Service.
fn read(name: &str, files: &[(&str, &str)]) -> Environments {
    let folder = std::env::temp_dir().join(format!("covenant-{name}-{}", std::process::id()));
    let always = [
        (".git/HEAD", ""),
        ("shared/kustomization.yaml", KUSTOMIZATION),
        ("shared/all.yaml", CONTRACT_AND_SERVICE),
    ];
    for (file, content) in always.iter().chain(files) {
        let path = folder.join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }
    let config = Config::default();
    let mut environments = Environments::new(Installation::default(), "shop", false);
    environments.read(&[Named::new(&folder, &[], &config, None).unwrap()], &config).unwrap();
    std::fs::remove_dir_all(folder).unwrap();
    environments
}

/// A report with the entries of `inventory`, without any evaluation.
fn list(inventory: Inventory) -> Report {
    Report::new(inventory.entries.into_iter().map(|(entry, _)| entry).collect(), inventory.skipped)
}

#[test]
fn a_shared_root_is_named_only_if_the_input_has_more() {
    let alone = read("one-root", &[]).evaluate(None, |inventory, _| Ok(list(inventory))).unwrap();
    assert!(alone.results[0].roots.is_empty());

    let environments = read("root-and-file", &[("broken.yaml", "apiVersion: v1\nkind: [Secret\n")]);
    let report = environments.evaluate(None, |inventory, _| Ok(list(inventory))).unwrap();
    assert!(report.results[0].is_unreadable());
    let contract = report.results.iter().find(|entry| entry.kind.as_deref() == Some("SecretContract"));
    assert!(contract.unwrap().roots[0].ends_with("shared"));
}

/// The number of Covenant objects and facts in each evaluation of `files`.
fn sizes(name: &str, files: &[(String, String)]) -> Vec<usize> {
    let files: Vec<_> = files.iter().map(|(path, content)| (path.as_str(), content.as_str())).collect();
    let sizes = RefCell::new(Vec::new());
    let report = read(name, &files).evaluate(None, |inventory, _| {
        sizes.borrow_mut().push(inventory.objects.len() + inventory.facts.iter().count());
        Ok(list(inventory))
    });
    assert!(report.is_ok());
    sizes.into_inner()
}

#[test]
fn an_application_is_evaluated_without_its_neighbours_and_once_for_all_its_overlays() {
    let mut files = Vec::new();
    for app in ["orders", "billing", "search"] {
        let objects = format!("{CONTRACT_AND_SERVICE}---\n{SECRET}").replace("web", app);
        files.push((format!("{app}/base/kustomization.yaml"), KUSTOMIZATION.to_owned()));
        files.push((format!("{app}/base/all.yaml"), objects));
        for cluster in ["dev", "test", "prod"] {
            let deployer = format!(
                "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {app}-{cluster}}}\nspec:\n  \
                 source: {{repoURL: https://git.example.com/shop, path: {app}/{cluster}}}\n  destination: {{name: {cluster}}}\n"
            );
            files.push((format!("{app}/{cluster}/kustomization.yaml"), "resources: [../base]\n".to_owned()));
            files.push((format!("argocd/{app}-{cluster}.yaml"), deployer));
        }
    }

    // The shared contract lacks its Secret, which may be a typo for an application's. So it joins each of those.
    assert_eq!(sizes("neighbours", &files), [1, 3, 3, 3]);
}

#[test]
fn a_shared_contract_meets_the_contract_that_a_borrowed_workload_names() {
    let contract = |name: &str, spec: &str| {
        format!(
            "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {{name: {name}, namespace: bank}}\n\
             spec: {{{spec}}}\n"
        )
    };
    let listing = "secretRef: {name: main}, injection: {mode: EnvVars}, requiredKeys: [{name: A}], \
        workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: api, containers: [api]}]";
    let workload = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: api, namespace: bank}\nspec:\n  template:\n    \
        metadata:\n      labels: {secrets.codepop.tech/inject: 'true'}\n      \
        annotations: {secrets.codepop.tech/contracts: 'main,extra'}\n    spec: {containers: [{name: api}]}\n";

    // The two roots with the contract `extra` contradict each other, so no other root borrows from them.
    let mut files = Vec::new();
    for (root, cluster, objects) in [
        ("main", "prod", contract("main", listing)),
        ("api", "prod", workload.to_owned()),
        ("api-dev", "dev", workload.to_owned()),
        ("one", "prod", contract("extra", "secretRef: {name: one}")),
        ("two", "prod", contract("extra", "secretRef: {name: two}")),
    ] {
        let deployer = format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {root}}}\nspec:\n  \
             source: {{repoURL: https://git.example.com/shop, path: {root}}}\n  destination: {{name: {cluster}}}\n"
        );
        files.push((format!("{root}/kustomization.yaml"), KUSTOMIZATION.to_owned()));
        files.push((format!("{root}/all.yaml"), objects));
        files.push((format!("argocd/{root}.yaml"), deployer));
    }

    assert!(sizes("through-workload", &files).contains(&3), "both contracts and the workload");
}

#[test]
fn an_alternative_gets_a_maker_that_writes_into_its_namespace_from_another() {
    let own = format!("{CONTRACT_AND_SERVICE}---\n{SECRET}")
        .replace("metadata: {name: web}", "metadata: {name: web, namespace: bank}");
    let copier = "apiVersion: external-secrets.io/v1\nkind: ClusterExternalSecret\nmetadata: {name: web}\n\
        spec: {namespaces: [bank], externalSecretSpec: {target: {name: web}}}\n";
    let files = [
        ("dev/kustomization.yaml", KUSTOMIZATION),
        ("dev/all.yaml", own.as_str()),
        ("prod/kustomization.yaml", KUSTOMIZATION),
        ("prod/all.yaml", own.as_str()),
        ("infra/kustomization.yaml", KUSTOMIZATION),
        ("infra/all.yaml", copier),
    ];

    let seen = RefCell::new(Vec::new());
    let report = read("copier", &files).evaluate(None, |inventory, _| {
        let makers = inventory.facts.makers("bank", "web");
        seen.borrow_mut().push(makers.iter().any(|it| it.object.kind == "ClusterExternalSecret"));
        Ok(list(inventory))
    });

    assert!(report.is_ok());
    assert_eq!(seen.into_inner(), [true; 3]);
}

#[test]
fn each_alternative_gets_the_shared_objects_without_counting_them_again() {
    let sample = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: sample}\nspec: {template: {spec: {containers: \
        [{name: app, env: [{name: A, valueFrom: {secretKeyRef: {name: web, key: a}}}]}]}}}\n";
    let files = [
        ("dev/kustomization.yaml", KUSTOMIZATION),
        ("dev/all.yaml", SECRET),
        ("prod/kustomization.yaml", KUSTOMIZATION),
        ("prod/all.yaml", SECRET),
        ("chart/Chart.yaml", "apiVersion: v2\nname: chart\n"),
        ("chart/templates/sample.yaml", sample),
    ];

    let seen = RefCell::new(Vec::new());
    let report = read("alternatives", &files).evaluate(None, |inventory, _| {
        assert_eq!(inventory.objects.len(), 1);
        assert!(inventory.facts.get("Deployment", "shop", "sample").unwrap().is_sample);
        let has_secret = inventory.facts.get("Secret", "shop", "web").is_some();
        seen.borrow_mut().push((has_secret, inventory.skipped > 0));
        Ok(list(inventory))
    });

    assert!(report.is_ok());
    assert_eq!(seen.into_inner(), [(false, true), (true, false), (true, false)]);
}
