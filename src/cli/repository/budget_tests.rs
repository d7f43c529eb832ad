//! Tests that whatever multiplies the input is charged to the run's budget, and that equal builds share their memory.

use std::fs;

use super::{Location, Repository, WorkTree, read};
use crate::cli::budget::{self, Budget};
use crate::cli::exit::Failure;

const STEPS: usize = 100_000;
const POD: &str = "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {a: b}}\n";

type File = (String, String);

fn file(path: &str, text: &str) -> File {
    (path.to_owned(), text.to_owned())
}

fn read_within(budget: Budget, files: &[File]) -> Result<Repository, Failure> {
    let top = tempfile::tempdir().unwrap();
    for (path, text) in files.iter().chain(&[file(".git/HEAD", "")]) {
        let path = top.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    let location = Location::of(top.path()).unwrap();
    budget::within(budget, || Ok(read(&WorkTree::unfiltered(&location), &location, &[], None)))
}

/// Asserts that the steps suffice for the input of size 1, and not for that of size `many`.
#[track_caller]
fn assert_adds_up(many: usize, input: impl Fn(usize) -> Vec<File>) {
    let result = |size| read_within(Budget::new(STEPS, usize::MAX, || 0), &input(size));
    assert!(!result(1).unwrap().roots.is_empty());
    assert!(result(many).err().unwrap().to_string().contains("steps, the limit for one run"));
}

fn flux(spec: &str) -> String {
    format!(
        "---\n{{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {{name: app}}, \
         spec: {{sourceRef: {{kind: GitRepository, name: flux-system}}, path: app, {spec}}}}}\n"
    )
}

#[test]
fn the_aliases_of_all_documents_add_up() {
    let list = format!("[&a [{}], {}]", "x, ".repeat(20), "*a, ".repeat(20));
    assert_adds_up(10, |count| {
        vec![
            file("all.yaml", &format!("---\nkind: List\nitems: []\nx: {list}\n").repeat(count)),
            file("pod.yaml", POD),
        ]
    });
}

#[test]
fn the_copies_of_all_overlays_add_up() {
    let copies: Vec<_> = (0..9).map(|n| format!("{{op: copy, from: /spec, path: /spec/{n}}}")).collect();
    let overlay =
        format!("resources: [../pod.yaml]\npatches: [{{target: {{}}, patch: '[{}]'}}]", copies.join(", "));
    assert_adds_up(20, |count| {
        let overlays = (0..count).map(|n| file(&format!("{n}/kustomization.yaml"), &overlay));
        overlays.chain([file("pod.yaml", POD)]).collect()
    });
}

#[test]
fn the_variables_of_all_deployments_add_up() {
    let deployer = |n| flux(&format!("postBuild: {{substitute: {{V: {}{n}}}}}", "x".repeat(1_000)));
    let pod = POD.replace("a: b", &format!("a: '{}'", "${V}".repeat(1_000)));
    assert_adds_up(10, |count| {
        vec![
            file("cluster/all.yaml", &(0..count).map(deployer).collect::<String>()),
            file("app/pod.yaml", &pod),
        ]
    });
}

#[test]
fn a_matrix_ends_with_the_budget() {
    assert_adds_up(100, |count| {
        let list = format!("{{list: {{elements: [{}]}}}}, ", "{a: b}, ".repeat(count));
        let spec = format!("generators: [{{matrix: {{generators: [{}]}}}}], template: {{}}", list.repeat(5));
        let set = format!("{{apiVersion: argoproj.io/v1alpha1, kind: ApplicationSet, spec: {{{spec}}}}}");
        vec![file("set.yaml", &set)]
    });
}

#[test]
fn a_run_without_memory_is_refused() {
    let files = [file("pod.yaml", &POD.replace("a: b", &format!("a: [{}]", "b, ".repeat(10_000))))];

    let failure = read_within(Budget::new(usize::MAX, 1, || 2), &files).err().unwrap();

    assert!(failure.to_string().contains("of memory, the limit for one run"));
}

#[test]
fn deployments_that_differ_only_in_variables_share_the_build() {
    let cluster = |n| {
        let patch = format!("[{{op: add, path: /spec/postBuild, value: {{substitute: {{V: v{n}}}}}}}]");
        let fields = format!("resources: [../app.yaml]\npatches: [{{target: {{}}, patch: '{patch}'}}]");
        file(&format!("cluster-{n}/kustomization.yaml"), &fields)
    };
    let mut files = vec![file("app.yaml", &flux("targetNamespace: shop")), file("app/pod.yaml", POD)];
    files.extend((0..3).map(cluster));

    let repository = read_within(Budget::default(), &files).unwrap();

    let pods = repository.roots.iter().flat_map(|root| &root.resources).filter(|it| it.kind() == "Pod");
    let pods: Vec<_> = pods.map(|pod| (pod.namespace(), pod.node.entries().as_ptr())).collect();
    assert_eq!((pods.len(), pods[0].0), (3, "shop"));
    assert_eq!(pods[1], pods[2]);
}
