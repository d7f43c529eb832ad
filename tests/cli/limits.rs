//! Tests what `scan` and `check` do at a limit. The inputs that exhaust a run's budget are in `benches/limits.rs`.

use harness::environment::Command;
use harness::program;

use crate::manifests::{deployment, external, flux, in_namespace};
use crate::repository::Repository;

/// A list of a few bytes that expands to 9 to the power of `levels` values.
fn laughs(levels: usize) -> String {
    let level = |n: usize| format!(", &a{n} [{}]", vec![format!("*a{}", n - 1); 9].join(", "));
    format!("[&a0 [x, x, x, x, x, x, x, x, x]{}]", (1..levels).map(level).collect::<Vec<_>>().concat())
}

/// A kustomization whose patch makes an object too large.
fn overgrown() -> String {
    let copy = |n| format!("{{op: copy, from: /metadata, path: /metadata/copy-{n}}}");
    let operations: Vec<_> = (0..30).map(copy).collect();
    format!(
        "configMapGenerator: [{{name: c}}]\npatches: [{{target: {{}}, patch: '[{}]'}}]\n",
        operations.join(", ")
    )
}

/// Asserts that both commands exit with 2, and name the limit once.
#[track_caller]
fn assert_refused(repository: &Repository, path: &str, limit: &str) {
    for command in ["scan", "check"] {
        let run = repository.run(&[command, path]);
        let text = format!("{}{}", run.out, run.err);
        assert_eq!((run.code, text.matches(limit).count()), (2, 1), "{command}: {text}");
    }
}

#[test]
fn a_build_at_a_limit_fails_the_run_only_if_it_is_named_or_deployed() {
    let repository = Repository::with_overlays("limit-example", &["prod"]);
    repository.file("examples/large/kustomization.yaml", &overgrown());
    repository.run(&["scan", "."]).assert_code(0);

    assert_refused(&repository, "examples/large", "16 MiB or 200 levels");
    repository.file("cluster/all.yaml", &flux("large", "examples/large", ""));
    assert_refused(&repository, ".", "16 MiB or 200 levels");
}

#[test]
#[cfg(target_os = "linux")]
fn a_long_list_of_namespaces_is_not_copied_for_each_of_them() {
    let namespaces: Vec<_> = (0..3000).map(|number| format!("team-{number}")).collect();
    let users: Vec<_> =
        namespaces.iter().map(|it| in_namespace(it, &deployment("web", "mail", "token"))).collect();
    let maker = format!(
        "apiVersion: external-secrets.io/v1\nkind: ClusterExternalSecret\nmetadata: {{name: mail}}\n\
         spec: {{namespaces: [{}], externalSecretSpec: {{target: {{name: mail}}}}}}\n",
        namespaces.join(", ")
    );
    let repository = Repository::new("limit-audience");
    repository.kustomization("web", "", &[("web.yaml", &users.join("---\n"))]);
    repository.kustomization("keys", "", &[("mail.yaml", &maker)]);

    let mut capped = Command::new("bash");
    capped.args(["-c", "ulimit -d 300000 && exec \"$0\" scan . -q", env!("CARGO_BIN_EXE_covenant")]);
    program::run(capped.current_dir(repository.path("")), "")
        .assert_code(0)
        .assert_prints("3000 Pod templates");
}

#[test]
fn a_limit_fails_a_change_although_the_base_revision_has_it_too() {
    let repository = Repository::new("limit-base");
    repository.file("prod/kustomization.yaml", &overgrown()).commit();

    repository.run(&["scan", ".", "--base", "HEAD"]).assert_code(2).assert_prints("16 MiB or 200 levels");
}

#[test]
fn a_deployment_that_a_plain_file_loses_at_a_limit_fails_the_run() {
    let repository = Repository::new("limit-loop");
    repository.file("loop/all.yaml", &flux("loop", "loop", ", postBuild: {substitute: {V: '${V}x'}}"));

    assert_refused(&repository, ".", "more than 5 times");
}

#[test]
fn a_patch_beyond_a_limit_of_yaml_is_not_just_skipped() {
    let repository = Repository::new("limit-patch");
    let patches = format!("patches: [{{target: {{}}, patch: 'spec: {}'}}]\n", laughs(8));
    repository.file("kustomization.yaml", &format!("configMapGenerator: [{{name: c}}]\n{patches}"));

    assert_refused(&repository, ".", "aliases expand to more than 16 MiB");
}

#[test]
fn a_variable_counts_with_the_size_that_it_has_once_it_is_parsed() {
    let repository = Repository::new("limit-variable");
    let spec = format!(", postBuild: {{substitute: {{V: '{}'}}}}", laughs(5));
    repository.file("cluster/all.yaml", &flux("app", "app", &spec));
    repository
        .file("app/all.yaml", &format!("{}x: [{}]\n", external("mail", "token"), "'${V}', ".repeat(2_000)));

    assert_refused(&repository, ".", "more than 16 MiB of text");
}

#[test]
fn the_text_of_variables_counts_for_all_objects_together() {
    let repository = Repository::new("limit-text");
    let spec = format!(", postBuild: {{substitute: {{V: {}}}}}", "x".repeat(100_000));
    repository.file("cluster/all.yaml", &flux("app", "app", &spec));
    let object = |n| format!("---\n{}x: '${{V}}'\n", external(&format!("mail-{n}"), "token"));
    repository.file("app/all.yaml", &(0..200).map(object).collect::<Vec<_>>().concat());

    assert_refused(&repository, ".", "more than 16 MiB of text");
}

#[test]
fn a_deployed_manifest_that_is_too_large_fails_the_run() {
    let repository = Repository::new("limit-file");
    let write = |head: &str| {
        repository.file("app/large.yaml", head);
        // `set_len` makes a sparse file, which needs no disk space.
        let file = std::fs::File::options().write(true).open(repository.path("app/large.yaml"));
        file.unwrap().set_len(101 << 20).unwrap();
    };
    write("data: no manifest\n");
    repository.run(&["scan", "."]).assert_code(0).assert_prints("not part of any build");

    write(&external("mail", "token"));
    repository.file("cluster/all.yaml", &flux("app", "app", ""));
    assert_refused(&repository, ".", "is larger than 100 MiB");
}

#[test]
fn a_file_is_read_up_to_its_thousandth_error() {
    for document in ["---\n[\n", "---\ntext\n"] {
        let repository = Repository::new("limit-errors");
        repository.file("all.yaml", &(external("mail", "token") + &document.repeat(1_100)));

        assert_refused(&repository, ".", "more than 1,000 errors");
        assert_refused(&repository, "all.yaml", "more than 1,000 errors");
    }
}

#[test]
fn a_folder_may_be_deployed_in_more_than_a_thousand_ways() {
    let repository = Repository::new("limit-fleet");
    let deployer = |n| flux(&format!("app-{n}"), "app", &format!(", targetNamespace: n{n}"));
    let deployers = (0..1_001).map(deployer).collect::<Vec<_>>().join("---\n");
    repository.file("cluster/all.yaml", &deployers).file("app/all.yaml", &external("mail", "token"));

    let run = repository.run(&["scan", "."]);

    run.assert_code(0).assert_prints("1002 roots");
}

#[test]
fn the_file_of_a_generator_counts_once_however_many_overlays_use_it() {
    let repository = Repository::new("limit-generator");
    let generator = "configMapGenerator: [{name: c, files: [data], options: {disableNameSuffixHash: true}}]";
    repository.file("component/kustomization.yaml", &format!("kind: Component\n{generator}\n"));
    repository.file("component/data", &"x".repeat(1 << 20));
    for number in 0..101 {
        repository.file(&format!("overlay-{number}/kustomization.yaml"), "components: [../component]\n");
    }

    for command in ["scan", "check"] {
        let run = repository.run(&[command, "."]);
        assert_eq!((run.code, run.out.contains("100 MiB")), (0, false), "{}{}", run.out, run.err);
    }
}
