//! Checks that Covenant's own kustomize builder produces the same objects as `kubectl kustomize`.

use covenant::cli::input::yaml;
use harness::environment::Command;
use serde_json::Value;

use super::Repository;
use crate::tools::KUBECTL;

/// Builds the folder `top` in `files` with both Covenant and `kubectl kustomize`. Asserts that they produce the same
/// objects, or that both fail. Returns whether the build succeeded.
#[track_caller]
pub(super) fn compare(files: &str) -> bool {
    let repository = Repository::with_files(files);
    let real = kustomize(&repository);
    let built = repository.read_in("top", &[]);
    let root = &built.roots[0];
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

fn kustomize(repository: &Repository) -> std::process::Output {
    Command::new(&*KUBECTL).arg("kustomize").arg(repository.path("top")).output().unwrap()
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

#[test]
fn repeated_keys_tabs_and_renames_in_patches_are_as_in_kustomize() {
    assert!(compare(include_str!("overlays/surprises.txt")));
}

#[test]
fn a_final_carriage_return_ends_the_last_line_of_an_env_file() {
    let repository =
        Repository::with_files("== top/kustomization.yaml\nsecretGenerator: [{name: mail, envs: [file]}]");
    repository.file("top/file", "token=made-up\r");

    let real = String::from_utf8(kustomize(&repository).stdout).unwrap();
    let secret = repository.read_in("top", &[]).roots[0].objects().next().unwrap();

    assert!(real.contains(secret.name().unwrap()), "the hash of the values differs: {real}");
}

const POD: &str = "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\n";

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// Builds a kustomization of `fields` with one `file`. Returns kustomize's output if it succeeds, and our messages.
fn build_with_file(fields: &str, file: &[u8]) -> (Option<String>, Vec<String>) {
    let repository = Repository::with_files(&format!("== top/kustomization.yaml\n{fields}"));
    std::fs::write(repository.path("top/file"), file).unwrap();
    let real = kustomize(&repository);
    let built = repository.read_in("top", &[]);
    let messages = built.roots[0].problems.iter().map(|problem| problem.message.to_string()).collect();
    (real.status.success().then(|| String::from_utf8_lossy(&real.stdout).into_owned()), messages)
}

#[test]
fn documents_that_kustomize_drops_from_utf_16_are_reported() {
    let (one, messages) = build_with_file("resources: [file]", &utf16(&format!("---\n{POD}---\n")));
    assert!(one.is_some(), "{messages:?}");
    assert!(messages.is_empty(), "{messages:?}");

    let text = format!("{POD}---\n{}", POD.replace("web", "worker"));
    let (two, messages) = build_with_file("resources: [file]", &utf16(&text));
    assert_eq!(two, one);
    assert!(messages[0].contains("is UTF-16, so kustomize drops this document"), "{messages:?}");
}

#[test]
fn an_encoding_that_kustomize_refuses_is_named() {
    let generator = "secretGenerator: [{name: mail, envs: [file]}]";
    for (fields, file, words) in [
        (generator, utf16("token=a\r\n"), "is UTF-16"),
        (generator, b"# f\xfcr\ntoken=a\n".to_vec(), "is not UTF-8"),
        ("resources: [file]", [POD.as_bytes(), b"# f\xfcr\n"].concat(), "is not UTF-8"),
    ] {
        let (real, messages) = build_with_file(fields, &file);
        assert_eq!(real, None, "{fields}");
        assert!(messages[0].contains(words), "{messages:?}");
    }
}
