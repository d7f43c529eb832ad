//! Checks that Covenant's own kustomize builder produces the same objects as `kubectl kustomize`.

use covenant::cli::input::yaml;
use harness::environment::Command;
use serde_json::Value;

use super::Fixture;
use crate::tools::KUBECTL;

/// Builds the folder `top` in `files` with both Covenant and `kubectl kustomize`. Asserts that they produce the same
/// objects, or that both fail. Returns whether the build succeeded.
#[track_caller]
pub(super) fn compare(files: &str) -> bool {
    let fixture = Fixture::new(files);
    let real = Command::new(&*KUBECTL).arg("kustomize").arg(fixture.path("top")).output().unwrap();
    let repository = fixture.read_in("top", &[]);
    let root = &repository.roots[0];
    let error = String::from_utf8_lossy(&real.stderr);
    assert_eq!(
        root.problems.is_empty(),
        real.status.success(),
        "{files}\nkubectl: {error}\nours: {:#?}",
        root.problems
    );
    if real.status.success() {
        let text = String::from_utf8(real.stdout).unwrap();
        let theirs = lines(yaml::documents(&text).map(|document| document.root.unwrap().value));
        let ours = lines(root.objects().map(|object| object.value));
        let only = |these: &[String], those: &[String]| -> String {
            these.iter().filter(|line| !those.contains(line)).flat_map(|line| [line, "\n"]).collect()
        };
        assert!(
            ours == theirs,
            "{files}\nonly ours:\n{}only kubectl's:\n{}",
            only(&ours, &theirs),
            only(&theirs, &ours)
        );
    }
    real.status.success()
}

fn lines(objects: impl Iterator<Item = Value>) -> Vec<String> {
    let mut lines: Vec<_> = objects.map(|object| object.to_string()).collect();
    lines.sort();
    lines
}

#[test]
fn generators_and_names_are_as_in_kustomize() {
    assert!(compare(include_str!("overlays/generators.txt")));
}

#[test]
fn patches_are_as_in_kustomize() {
    assert!(compare(include_str!("overlays/patches.txt")));
}

#[test]
fn yaml_words_merge_keys_and_field_specs_are_as_in_kustomize() {
    assert!(compare(include_str!("overlays/details.txt")));
}

#[test]
fn one_base_under_two_prefixes_is_as_in_kustomize() {
    assert!(compare(include_str!("overlays/tenants.txt")));
}

#[test]
fn builds_that_fail_in_kustomize_also_fail_here() {
    for fields in [
        "resources: [web.yaml, web.yaml]",
        "resources: web.yaml",
        "resources: [repeated-key.yaml]",
        "secretGenerator: [{name: a, literal: [a=b]}]",
        "resources: [../empty]",
        "components: [../empty-component]",
        "resources: [../component]",
        "resources: [web.yaml]\ncomponents: [../base]",
        "resources: [web.yaml]\npatches: [{patch: '- {op: add, path: /spec, value: {}}'}]",
        "resources: [web.yaml]\npatches: [{target: {kind: Pod}, patch: '- {op: test, path: /kind, value: Job}'}]",
        "secretGenerator: [{name: a, behavior: merge, literals: [a=b]}]",
        "secretGenerator: [{name: a, literals: [a=b]}, {name: a, literals: [c=d]}]",
    ] {
        let others = "== empty/kustomization.yaml\nresources:\n== empty-component/kustomization.yaml\nkind: Component\n\
            == top/repeated-key.yaml\n{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {}, spec: {}}\n\
            == top/web.yaml\n@Pod web\n== base/kustomization.yaml\nnamespace: a\n== component/kustomization.yaml\nkind: Component\nnamespace: a";
        assert!(!compare(&format!("== top/kustomization.yaml\n{fields}\n{others}")), "{fields}");
    }
}
