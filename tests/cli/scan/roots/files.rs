//! Tests which files of a Git repository are read, and what the report says about the others.

use crate::manifests::{MAIL_SECRET, deployment, external};
use crate::repository::Repository;
use crate::scan::{BASE, Outcome, expected};

impl Repository {
    /// Runs `scan . --base HEAD`, and returns the changed files that it did not read.
    fn not_read(&self) -> Vec<String> {
        let report = self.run(&["scan", ".", "--base", "HEAD", "-o", "json"]).json();
        let gaps = report["gaps"].as_array().unwrap().iter().rev();
        let count = usize::try_from(report["summary"]["changedNotRead"].as_u64().unwrap()).unwrap();
        gaps.take(count).rev().map(|gap| gap["file"].as_str().unwrap().replace("./", "")).collect()
    }
}

#[test]
fn a_changed_template_is_named_in_every_format() {
    let repository = Repository::with_overlays("changed-template", &["prod"]);
    repository.file("chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n");
    let template = |key| deployment("{{ .Release.Name }}", "mail", key);
    repository.file("chart/templates/web.yaml", &template("token")).commit();
    assert!(repository.not_read().is_empty());
    repository.file("chart/templates/web.yaml", &template("login"));
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let run = repository.run(&["scan", ".", "--base", "HEAD", "--strict", "-o", format]);
        assert_eq!(run.code, 0, "{format}: {}", run.out);
        assert!(run.out.contains("chart/templates/web.yaml"), "{format}: {}", run.out);
    }
    let last_line = repository.run(&["scan", ".", "--base", "HEAD", "-q"]).out;
    assert!(last_line.contains("; 1 changed file not read"), "{last_line}");
    assert_eq!(repository.scan(&["--base", "HEAD", "--exclude", "chart/"]), expected(0, ""));
}

#[test]
fn only_unread_files_that_may_hold_manifests_or_values_are_named() {
    let repository = Repository::with_overlays("changed-files", &[]);
    let more = "patches: [{path: patch.yaml}]\nsecretGenerator: [{name: mail, envs: [mail.env]}]\n";
    repository.overlay("prod", more, &[]);
    repository.kustomization("broken", "- gone.yaml\n", &[]);
    let write = |version: &str| {
        for file in
            ["env/prod.yaml", "app.jsonnet", "README.md", "package.json", ".github/ci.yaml", "compose.yaml"]
        {
            repository.file(file, &format!("version: {version}\n"));
        }
        repository.file("prod/mail.env", &format!("token=CANARY-{version}\n"));
        repository.file("prod/patch.yaml", &format!("# {version}\n{}", deployment("web", "mail", "token")));
        repository.file("prod/unlisted.yaml", &external("queue", version));
        repository.kustomization("broken", "- gone.yaml\n", &[("queue.yaml", &external("queue", version))]);
        repository.file("plain/cache.yaml", &external("cache", version));
    };

    write("a");
    repository.commit();
    write("b");
    assert_eq!(
        repository.not_read(),
        ["app.jsonnet", "broken/queue.yaml", "env/prod.yaml", "prod/unlisted.yaml"]
    );

    repository.commit().git(&["rm", "-q", "env/prod.yaml", "plain/cache.yaml"]);
    repository.file("env/test.yaml", "version: a\n").file("app.jsonnet", "version: b\r\n");
    assert_eq!(repository.not_read(), ["env/prod.yaml", "env/test.yaml"]);
}

#[test]
fn ignored_files_and_nested_checkouts_are_skipped_unless_they_are_named() {
    let repository = Repository::with_overlays("ignored", &["prod"]);
    repository.file(".gitignore", "build/\n*.local.yaml\n").commit();
    repository.git(&["worktree", "add", "-q", "feature"]);
    let wrong = format!("{}---\n{}", deployment("api", "queue", "url"), external("queue", "host"));
    for file in ["build/all.yaml", "feature/all.yaml", "all.local.yaml", "out/all.local.yaml"] {
        repository.file(file, &wrong);
    }
    repository.file("out/cache.yaml", &external("cache", "url"));

    let run = repository.run(&["scan", ".", "--base", "HEAD"]);
    run.assert_code(0).assert_prints("4 ignored paths skipped");
    for path in ["build", "feature", "all.local.yaml", "out"] {
        assert_eq!(repository.run(&["scan", path]).code, 1, "{path}");
    }

    repository.file("build/all.yaml", "apiVersion: v1\nkind: [Secret\n");
    assert_eq!(repository.run(&["check", "."]).code, 0);

    repository.kustomization("test", "- ../out/all.local.yaml\n", &[]);
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade out/all.local.yaml:10 [test]"));

    std::fs::remove_dir_all(repository.path("test")).unwrap();
    repository.git(&["add", "-f", "all.local.yaml"]);
    assert_eq!(repository.scan(&[]).code, 1, "a tracked file is not ignored");
}

#[test]
fn a_folder_with_only_ignored_files_is_scanned() {
    let repository = Repository::new("only-ignored");
    repository.file(".gitignore", "*\n").file("mail.yaml", &external("mail", "login"));
    assert_eq!(repository.file("web.yaml", &deployment("web", "mail", "token")).scan(&[]).code, 1);
}

#[test]
fn an_untracked_file_that_a_root_reads_gets_a_note() {
    let repository = Repository::with_overlays("untracked", &["prod"]);
    repository.commit().git(&["rm", "-q", "--cached", "prod/mail.yaml"]);
    for ignored in ["", "mail.yaml"] {
        let text = repository.file(".gitignore", ignored).run(&["scan", ".", "--base", "HEAD"]).out;
        assert!(text.contains("1 file that Git does not track"), "{text}");
        assert!(text.contains("prod/mail.yaml"), "{text}");
    }
}

#[test]
fn what_a_sparse_checkout_leaves_out_is_not_removed() {
    let repository = Repository::with_overlays("sparse", &[]);
    repository.kustomization("secrets", "", &[("mail.yaml", &external("mail", "token"))]);
    repository.overlay("prod", "", &[]).commit().git(&["sparse-checkout", "set", "base", "prod"]);
    assert_eq!(repository.scan(&BASE), expected(0, "note FileSkipped"));
    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains("the checkout is sparse, so the scan does not see ./secrets"), "{text}");
    assert_eq!(repository.overlay("prod", "- ../secrets\n", &[]).scan(&BASE).code, 0);
    assert_eq!(repository.scan(&["--complete"]).code, 2);
}

#[test]
fn only_a_manifest_fails_the_scan_of_a_plain_folder() {
    let repository = Repository::with_overlays("no-manifest", &["prod"]);
    for (text, code) in [
        (r#"[{"apiVersion": "v1", "kind": "Report", "metadata": {"name": "a"}}]"#, 0),
        (r#"{"cases": [{"apiVersion": "v1", "kind": "Report"},]}"#, 0),
        ("- apiVersion: v1\n  kind: Report\n", 0),
        ("kind: pipeline\nsteps: [a\n", 0),
        (r#"{"apiVersion": "v1", "kind": "Pod",}"#, 2),
        ("# A Pod\n---\napiVersion: v1\nkind: Pod\nspec: [a\n", 2),
    ] {
        let Outcome { code: found, findings } = repository.file("data/cases.json", text).scan(&[]);
        assert_eq!((found, findings == "note FileSkipped"), (code, code == 0), "{text}: {findings}");
        assert_eq!(repository.scan(&["--complete"]).code, 2, "{text}");
    }
}

#[test]
fn too_many_manifests_are_refused_before_they_are_parsed() {
    let repository = Repository::new("too-large");
    let manifest = format!("{}# {}\n", external("mail", "token"), "x".repeat(1 << 20));
    repository.file("0.yaml", &manifest);
    for number in 1..=100 {
        std::fs::hard_link(repository.path("0.yaml"), repository.path(&format!("{number}.yaml"))).unwrap();
    }
    let run = repository.run(&["scan", "."]);
    run.assert_code(2).assert_stderr_has("together are larger than 100 MiB");
}

#[test]
fn the_configuration_file_may_end_in_yml() {
    let repository = Repository::with_overlays("yml", &[]);
    assert_eq!(repository.file(".covenant.yml", "scan: {complete: true}\n").scan(&[]).code, 1);
}

#[test]
fn junit_cases_of_one_object_have_different_names() {
    let repository = Repository::with_overlays("junit", &[]);
    for overlay in ["dev", "prod"] {
        repository.overlay(overlay, "", &[("mail.yaml", &external("mail", overlay))]);
    }
    let xml = repository.run(&["scan", ".", "-o", "junit"]).out;
    for overlay in ["dev", "prod"] {
        assert!(xml.contains(&format!("name=\"Deployment default/web in the root ./{overlay}\"")), "{xml}");
    }
}

#[test]
fn a_helmfile_and_an_empty_submodule_are_named() {
    let repository = Repository::new("unread-sources");
    repository.kustomization("app", "", &[("mail.yaml", MAIL_SECRET)]).commit();
    // Mode 160000 records a submodule in Git's index.
    let entry = format!("160000,{},shared", repository.git(&["rev-parse", "HEAD"]).trim());
    repository.git(&["update-index", "--add", "--cacheinfo", &entry]);
    std::fs::create_dir(repository.path("shared")).unwrap();
    repository
        .file(".gitmodules", "[submodule \"shared\"]\npath = shared\nurl = ../shared\n")
        .file("helmfile.yaml.gotmpl", "releases: []\n")
        .kustomization("app", "- ../shared\n", &[("mail.yaml", MAIL_SECRET)]);

    let run = repository.run(&["scan", ".", "--base", "HEAD", "-o", "json"]);
    assert_eq!(run.code, 0, "{}", run.out);
    for text in
        ["not checked out: ./shared", "this line is not checked out", "helmfile template | covenant scan -"]
    {
        assert!(run.out.contains(text), "{text}: {}", run.out);
    }
}
