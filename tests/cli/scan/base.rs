//! Tests `scan --base`, which reports only the findings that are new since a Git revision.

use super::{BASE, Outcome, expected};
use crate::check::harness::run;
use crate::manifests::{deployment, external};
use crate::repository::Repository;

#[test]
fn a_removed_maker_is_an_error_unless_it_is_declared_or_unused() {
    let repository = Repository::with_overlays("removed", &["dev", "prod"]);
    assert_eq!(repository.commit().scan(&BASE), expected(0, ""));
    repository.overlay("prod", "", &[]);
    assert_eq!(repository.scan(&BASE), expected(1, "error MakerRemoved base/web.yaml:10 [prod]"));
    let text = repository.run(&["scan", "prod", "--base", "HEAD"]).out;
    assert!(text.contains("ExternalSecret \"mail\" was at prod/mail.yaml:1"), "{text}");
    assert_eq!(repository.scan(&["--base", "HEAD", "--made-elsewhere", "mail"]), expected(0, ""));
    repository.file(
        "base/web.yaml",
        &deployment("web", "mail", "token").replace("key: token", "key: token, optional: true"),
    );
    assert_eq!(repository.scan(&BASE), expected(0, ""));
}

#[test]
fn removing_a_root_or_generator_reports_maker_removed() {
    let repository = Repository::with_overlays("removed-root", &[]);
    repository.kustomization("secrets", "", &[("mail.yaml", &external("mail", "token"))]).commit();
    repository.git(&["rm", "-rq", "secrets"]);
    assert_eq!(repository.scan(&BASE), expected(1, "error MakerRemoved base/web.yaml:10 [base]"));
    repository.overlay("prod", "secretGenerator: [{name: mail, literals: [token=CANARY]}]\n", &[]).commit();
    repository.overlay("prod", "", &[]);
    assert_eq!(repository.scan(&BASE), expected(1, "error MakerRemoved base/web.yaml:10 [prod]"));
}

#[test]
fn an_older_finding_stays_silent_when_lines_hashes_and_folders_change() {
    let repository = Repository::with_overlays("older", &[]);
    let generator = |value: &str| format!("secretGenerator: [{{name: mail, literals: [login={value}]}}]\n");
    assert_eq!(repository.overlay("prod", &generator("CANARY-1"), &[]).commit().scan(&[]).code, 1);
    repository.overlay("prod", &generator("CANARY-2"), &[]);
    repository.file("base/web.yaml", &format!("# A comment\n{}", deployment("web", "mail", "token")));
    assert_eq!(repository.scan(&BASE), expected(0, ""));
    let text = repository.run(&["scan", ".", "--base", "HEAD"]).out;
    assert!(text.contains("1 older finding"), "{text}");
    assert!(!text.contains("fine"), "{text}");
    repository.git(&["mv", "prod", "production"]);
    assert_eq!(repository.scan(&BASE), expected(0, ""));
}

#[test]
fn a_warning_that_becomes_an_error_is_new_and_the_reverse_is_not() {
    let repository = Repository::with_overlays("worse", &["prod"]);
    let variable = deployment("web", "mail", "login");
    let (container, _) = variable.split_once("env:").unwrap();
    let mount = format!(
        "{container}volumeMounts: [{{name: mail, mountPath: /login, subPath: login}}]\n      \
         volumes: [{{name: mail, secret: {{secretName: mail}}}}]\n"
    );
    let Outcome { findings, .. } = repository.file("base/web.yaml", &mount).commit().scan(&[]);
    assert!(findings.starts_with("warning KeyNotMade"), "{findings}");

    repository.file("base/web.yaml", &variable);
    assert_eq!(repository.scan(&BASE), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
    assert_eq!(repository.commit().file("base/web.yaml", &mount).scan(&BASE), expected(0, ""));
}

#[test]
fn a_second_missing_key_is_new() {
    let repository = Repository::with_overlays("second-key", &["prod"]);
    let first = deployment("web", "mail", "a");
    repository.file("base/web.yaml", &first).commit();
    let second = "        - {name: b, valueFrom: {secretKeyRef: {name: mail, key: b}}}\n";
    assert_eq!(repository.file("base/web.yaml", &(first + second)).scan(&BASE).code, 1);
}

#[test]
fn a_new_reference_without_a_maker_is_a_note_or_points_to_a_new_maker() {
    let repository = Repository::with_overlays("new", &[]);
    let (api, queue) = (deployment("api", "mail", "token"), deployment("api", "queue", "url"));
    repository.commit().overlay("prod", "", &[("api.yaml", &api)]);
    assert_eq!(repository.scan(&BASE), expected(0, ""), "the base already lacked this maker");
    assert_eq!(
        repository.commit().file("prod/api.yaml", &queue).scan(&BASE),
        expected(0, "note MakerUnknown prod/api.yaml:10 [prod]")
    );
    let broker =
        external("broker", "url").replace("data: [{secretKey: url}]", "dataFrom: [{extract: {key: a}}]");
    repository.overlay("prod", "", &[("api.yaml", &queue), ("broker.yaml", &broker)]);
    assert_eq!(repository.scan(&BASE), expected(0, "warning SimilarSecret prod/api.yaml:10 [prod]"));
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn a_root_that_no_longer_builds_is_an_error() {
    let repository = Repository::with_overlays("broken", &["dev", "prod"]);
    repository.commit().git(&["rm", "-q", "prod/mail.yaml"]);
    assert_eq!(repository.scan(&BASE), expected(1, "error RootBroken prod/kustomization.yaml:2 [prod]"));
    assert_eq!(repository.commit().scan(&BASE), expected(0, ""));
    let patch = "patches:\n- target: {kind: Deployment}\n  patch: '[{op: remove, path: /spec/nothing}]'\n";
    let Outcome { code, findings } =
        repository.overlay("dev", patch, &[("mail.yaml", &external("mail", "token"))]).scan(&BASE);
    assert_eq!(code, 1, "{findings}");
    assert!(findings.starts_with("error RootBroken dev/kustomization.yaml"), "{findings}");
}

#[test]
fn work_tree_and_index_are_not_touched() {
    let repository = Repository::with_overlays("untouched", &["prod"]);
    repository.commit().file("prod/mail.yaml", &external("mail", "staged")).git(&["add", "."]);
    repository.file("prod/mail.yaml", &external("mail", "edited"));
    let state = || {
        let read = |name| std::fs::read(repository.path(name)).unwrap();
        ([read(".git/index"), read(".git/HEAD"), read("prod/mail.yaml")], repository.git(&["count-objects"]))
    };
    let before = state();
    assert_eq!(repository.run(&["scan", ".", "--base", "HEAD"]).code, 1);
    assert_eq!(state(), before);
}

#[test]
fn a_revision_that_cannot_be_read_is_refused_with_the_remedy() {
    let repository = Repository::with_overlays("revision", &["prod"]);
    repository.commit().file("prod/mail.yaml", &external("mail", "login")).commit();
    let refusal = |folder: &str, arguments: &[&str]| {
        let run = run(&[&["scan"], arguments].concat(), &repository.path(folder), "");
        assert_eq!(run.code, 2, "{arguments:?}: {}{}", run.out, run.err);
        assert!(run.out.is_empty(), "{arguments:?}: {}{}", run.out, run.err);
        run.err
    };

    assert!(refusal("", &[".", "--base", "mian"]).contains("no revision \"mian\"; correct the name"));
    assert!(refusal("", &[".", "--base=--all"]).contains("no revision \"--all\""));
    assert!(refusal("", &["prod/mail.yaml", "--base", "HEAD"]).contains("name the folder"));

    repository.git(&["config", "uploadpack.allowFilter", "true"]);
    let url = format!("file://{}", repository.path("").display());
    repository.git(&["clone", "-q", "--depth=1", &url, "shallow"]);
    assert!(refusal("shallow", &[".", "--base", "HEAD^"]).contains("git fetch --unshallow"));

    // A partial clone lacks old file contents. The scan must report that instead of letting Git download them.
    repository.git(&["clone", "-q", "--filter=blob:none", &url, "partial"]);
    assert!(
        refusal("partial", &[".", "--base", "HEAD^"]).contains("\"prod/mail.yaml\"; clone without --filter")
    );
}

#[test]
fn a_changed_root_that_is_partly_built_gets_a_note() {
    let repository = Repository::new("partly-built");
    let more = "- https://git.example.com/shop//base\npatches: [{path: patch.yaml}]\n";
    repository.kustomization("prod", more, &[("mail.yaml", &external("mail", "token"))]);
    repository.file("prod/patch.yaml", &deployment("web", "mail", "token"));
    assert_eq!(repository.commit().scan(&BASE), expected(0, ""));
    repository.file("prod/patch.yaml", &deployment("web", "mail", "login"));
    assert_eq!(repository.scan(&BASE), expected(0, "note NotFollowed"));
    repository.commit().file("prod/mail.yaml", &external("mail", "other"));
    assert_eq!(repository.scan(&BASE), expected(0, "note NotFollowed"));
}

#[test]
fn an_older_finding_stays_older_when_its_workload_is_renamed() {
    let repository = Repository::with_overlays("renamed", &["prod"]);
    let [first, second] = ["migrate-1", "migrate-2"].map(|name| deployment(name, "mail", "login"));
    repository.file("base/web.yaml", &first).commit();
    assert_eq!(repository.file("base/web.yaml", &second).scan(&BASE), expected(0, ""));
    repository.file("base/web.yaml", &format!("{first}---\n{second}"));
    assert_eq!(repository.scan(&BASE), expected(1, "error KeyNotMade base/web.yaml:21 [prod]"));
}

#[test]
fn breaking_a_folder_that_nothing_deploys_is_a_warning() {
    let repository = Repository::with_overlays("retired", &["prod"]);
    repository.kustomization("prod/retired", "", &[("old.yaml", &external("old", "token"))]).commit();
    repository.git(&["rm", "-q", "prod/retired/old.yaml"]);
    let warning = "warning RootBroken prod/retired/kustomization.yaml:2 [prod/retired]";
    assert_eq!(repository.scan(&BASE), expected(0, warning));
}

#[test]
fn a_base_that_has_moved_on_gets_a_note() {
    let repository = Repository::new("moved-on");
    repository.file("web.yaml", &deployment("web", "mail", "token")).commit();
    repository.file("mail.yaml", &external("mail", "token")).commit().git(&["branch", "target"]);
    assert_eq!(repository.scan(&["--base", "HEAD^"]), expected(0, ""));
    repository.git(&["checkout", "-q", "HEAD^"]);
    assert_eq!(
        repository.scan(&["--base", "target"]),
        expected(1, "error MakerRemoved web.yaml:10 [.]; note BaseNotAncestor")
    );
}
