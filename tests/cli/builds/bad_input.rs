//! Tests building broken or malicious repositories. Errors must be reported with their line, no file outside the repository
//! may be read, and runaway builds must stop at a limit.

use std::os::unix::fs::symlink;

use covenant::cli::repository::ProblemKind;

use super::{Repository, assert_outline};

#[test]
fn a_broken_kustomization_does_not_hide_the_others() {
    assert_outline(
        "
== a-base/kustomization.yaml
resources: []
== cycle/a/kustomization.yaml
resources: [../b, ../../a-base]
== cycle/b/kustomization.yaml
resources: [../a]
== good/kustomization.yaml
resources: [web.yaml]
== good/web.yaml
@Pod web
== missing/kustomization.yaml
resources:
- ../gone
- ../cycle
== misspelled/kustomization.yaml
namespace: shop
resource: [web.yaml]
== self/kustomization.yaml
resources: [.]
== syntax/kustomization.yaml
resources: [web.yaml]
== syntax/web.yaml
kind: Pod
metadata: {name: a: b}
== twice/kustomization.yaml
resources: [../good/web.yaml, ../good/web.yaml]
",
        &[
            "cycle/a broken: Cycle at cycle/b/kustomization.yaml:1",
            "good: web",
            "missing broken: Missing at missing/kustomization.yaml:2, Missing at missing/kustomization.yaml:3",
            "misspelled broken: Invalid at misspelled/kustomization.yaml:2",
            "self broken: Cycle at self/kustomization.yaml:1",
            "syntax broken: Syntax at syntax/web.yaml:2",
            "twice broken: Invalid at twice/kustomization.yaml:1",
        ],
    );
}

#[test]
fn a_patch_that_does_not_apply_is_skipped_as_a_whole() {
    assert_outline(
        "
== app/kustomization.yaml
resources: [web.yaml]
patches:
- target: {kind: Pod}
  patch: |
    - {op: replace, path: /metadata/name, value: renamed}
    - {op: remove, path: /spec/absent}
- patch: '{apiVersion: v1, kind: Pod, metadata: {name: other}}'
- {target: {name: '('}, patch: '[]'}
nameSuffix: -1
== app/web.yaml
@Pod web
",
        &[
            "app: web-1, Patch at app/kustomization.yaml:6, Patch at app/kustomization.yaml:7, Patch at app/kustomization.yaml:8",
        ],
    );
}

#[test]
fn encrypted_files_and_templates_are_not_reported_as_syntax_errors() {
    assert_outline(
        "
== built/kustomization.yaml
resources: [secret.yaml, web.yaml]
== built/secret.yaml
\0GITCRYPT\0
== built/web.yaml
@Pod web
== built/unused.yaml
kind: [
== plain/secret.yaml
\0GITCRYPT\0
== plain/syntax.yaml
kind: a: b
apiVersion: v1
== plain/template.yaml
apiVersion: v1
kind: Secret
metadata:
  name: {{ name }}
== plain/binary.json
\0
== plain/web.yaml
@Pod web
",
        &[
            "built: web, Encrypted at built/secret.yaml:1",
            "plain stray: web, Encrypted at plain/secret.yaml:1, Template at plain/template.yaml:4, Syntax at plain/syntax.yaml:1",
            "Syntax at built/unused.yaml:1",
            "Syntax at plain/binary.json:1",
        ],
    );
}

#[test]
fn nothing_outside_the_repository_is_read() {
    let repository = Repository::with_files(
        "
== ../outside/kustomization.yaml
resources: [secret.yaml]
== ../outside/secret.yaml
@Secret outside
== app/kustomization.yaml
resources:
- ../../outside
- ../folder-link
- ../plain/link.yaml
- ../../repository/inside/web.yaml
- ../loop
secretGenerator:
- {name: a, files: [../../outside/secret.yaml]}
- {name: b, envs: [../.git/HEAD]}
- {name: c, files: [/etc/hostname]}
== inside/web.yaml
@Pod web
== plain/readme.md
",
    );

    symlink("../outside", repository.path("folder-link")).unwrap();
    symlink(repository.sibling("outside/secret.yaml"), repository.path("plain/link.yaml")).unwrap();
    symlink("../inside/web.yaml", repository.path("plain/inside.yaml")).unwrap();
    symlink("..", repository.path("plain/up")).unwrap();
    symlink("loop", repository.path("loop")).unwrap();

    let built = repository.read();
    let outside = [2, 3, 4, 5, 8, 9, 10].map(|line| format!("Outside at app/kustomization.yaml:{line}"));
    assert_eq!(
        repository.outline(&built),
        [
            &format!("app broken: Missing at app/kustomization.yaml:6, {}", outside.join(", ")),
            "inside stray: web",
            "Outside at folder-link:1",
            "Outside at plain/link.yaml:1",
        ]
    );
    assert_eq!(built.roots[0].objects().count(), 0);
}

#[test]
fn no_message_quotes_a_generator_or_a_url() {
    let repository = Repository::with_files(
        "
== app/kustomization.yaml
resources: ['https://user:canary@example.com/base']
secretGenerator:
- {name: a, literals: [canary]}
- {name: b, literals: [{password: canary}]}
- {name: c, files: [password=canary]}
- {name: d, envs: [key.pem]}
- {name: e, literals: [canary=1, canary=2]}
- {name: f, envs: [password=canary]}
canary: misplaced
== app/key.pem
canary+canary==
",
    );

    let built = repository.read();
    let problems = &built.roots[0].problems;
    assert_eq!(problems.len(), 8, "{problems:#?}");
    assert!(!format!("{problems:?}").contains("canary"), "{problems:#?}");
}

/// Asserts that `files` has exactly one top-level kustomization, and that its build fails with a limit error containing
/// `words`.
#[track_caller]
fn assert_limit(files: &str, words: &str) {
    let built = Repository::with_files(files).read();
    let [root] = built.roots.as_slice() else { panic!("{} roots", built.roots.len()) };
    let limit = root.problems.iter().find(|problem| problem.kind == ProblemKind::Limit).expect("a limit");
    assert!(limit.message.summary.contains(words), "{}", limit.message);
    assert!(root.is_broken);
    assert!(root.objects().next().is_none());
}

/// Describes a test repository with folders named `0` to `depth`, in the format that `Repository::with_files` reads. The last folder
/// gets `last` as its `kustomization.yaml`. Every other folder `n` gets the files from `level(n)`.
fn levels(depth: usize, level: impl Fn(usize) -> String, last: &str) -> String {
    (0..depth).map(level).collect::<String>() + &format!("\n== {depth}/kustomization.yaml\n{last}")
}

#[test]
fn bases_that_double_at_each_level_reach_the_object_limit() {
    let level = |n: usize| {
        let half = |name| {
            format!("\n== {n}/{name}/kustomization.yaml\nnamePrefix: {name}\nresources: [../../{}]", n + 1)
        };
        format!("\n== {n}/kustomization.yaml\nresources: [a, b]{}{}", half("a"), half("b"))
    };
    assert_limit(&levels(40, level, "configMapGenerator: [{name: c}]"), "20,000 objects");
}

#[test]
fn components_that_double_at_each_level_reach_the_step_limit() {
    let level = |n: usize| {
        let kind = if n == 0 { "Kustomization" } else { "Component" };
        format!("\n== {n}/kustomization.yaml\nkind: {kind}\ncomponents: [../{0}, ../{0}]", n + 1)
    };
    assert_limit(&levels(60, level, "kind: Component\nresources: []"), "5 million steps");
}

#[test]
fn a_long_chain_of_bases_reaches_the_nesting_limit() {
    let level = |n: usize| format!("\n== {n}/kustomization.yaml\nresources: [../{}]", n + 1);
    assert_limit(&levels(300, level, "resources: []"), "100 deep");
}

#[test]
fn patches_that_grow_an_object_reach_the_size_limit() {
    for (operation, times) in [
        ("{op: copy, from: /metadata, path: /metadata/copy-N}", 100),
        ("{op: copy, from: /metadata, path: /metadata/deeper}", 1_000),
    ] {
        let operations: Vec<_> = (0..times).map(|n| operation.replace('N', &n.to_string())).collect();
        let patch = format!("patches: [{{target: {{}}, patch: '[{}]'}}]", operations.join(", "));
        assert_limit(
            &format!("== kustomization.yaml\nconfigMapGenerator: [{{name: c}}]\n{patch}"),
            "16 MiB or 200 levels",
        );
    }
}
