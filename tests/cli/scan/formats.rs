//! Tests the output formats: where they place a finding, what they escape and what they leave out.

use harness::json_schema;
use serde_json::json;

use super::expected;
use super::objects::{scan, secret, taking, workload};
use crate::check::harness::SECRET;
use crate::manifests::{MAIL_SECRET, deployment, external};
use crate::repository::Repository;

#[test]
fn names_are_escaped_in_every_format() {
    let name = "x|`<b>\n::error::[a](b)";
    let objects =
        [secret("mail", json!({"token": "CANARY"})), workload("Deployment", name, taking("mail", &[name]))];
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let run = scan(&["-o", format], &objects);
        assert_eq!(run.code, 1, "{format}: {}", run.err);
        assert!(!run.out.lines().any(|line| line.trim_start().starts_with("::error::")), "{}", run.out);
    }
    let markdown = scan(&["-o", "markdown"], &objects).out;
    assert!(markdown.split('`').step_by(2).all(|markup| !markup.contains("<b>")), "{markdown}");
    assert!(markdown.lines().filter(|line| line.starts_with('|')).all(|row| row.matches('|').count() == 6));
    assert!(!scan(&["-o", "junit"], &objects).out.contains("<b>"));
    let schema = scan(&["--print-schema"], &[]).json();
    assert_eq!(json_schema::faults(&schema, &scan(&["-o", "json"], &objects).json()), [""; 0]);
}

#[test]
fn a_finding_points_into_the_patch() {
    let repository = Repository::with_overlays("patch", &["dev"]);
    repository.overlay(
        "prod",
        "patches: [{path: patch.yaml}]\n",
        &[("mail.yaml", &external("mail", "token"))],
    );
    repository.file("prod/patch.yaml", &format!("# Two\n# lines\n{}", deployment("web", "mail", "login")));

    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade prod/patch.yaml:12 [prod]"));
    for (format, position) in [
        ("text", "prod/patch.yaml:12: error"),
        ("markdown", "prod/patch.yaml:12`"),
        ("github", "file=prod/patch.yaml,line=12"),
        ("junit", "prod/patch.yaml\" line=\"12\""),
        ("sarif", "\"uri\": \"prod/patch.yaml\""),
    ] {
        let out = repository.run(&["scan", ".", "-o", format]).out;
        assert!(out.contains(position), "{out}");
        assert!(out.contains("in the root "), "{out}");
    }
}

#[test]
fn the_same_finding_in_many_overlays_is_shown_once() {
    let repository = Repository::new("many");
    let files = [("web.yaml", &*deployment("web", "web", "login")), ("secret.yaml", SECRET)];
    repository.kustomization("base", "", &files);
    for number in 10..50 {
        repository.overlay(
            &format!("o{number}"),
            &format!("namespace: n{number}\nnameSuffix: -{number}\n"),
            &[],
        );
    }

    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    assert_eq!(report["findings"].as_array().unwrap().len(), 1, "{report}");
    assert_eq!(report["findings"][0]["roots"].as_array().unwrap().len(), 40);
    let schema = repository.run(&["scan", "--print-schema"]).json();
    assert_eq!(json_schema::faults(&schema, &report), [""; 0]);

    let text = repository.run(&["scan", "."]).out;
    assert!(text.lines().count() < 15, "{text}");
    assert!(text.contains("and 37 more"), "{text}");
}

#[test]
fn markdown_fits_a_comment_and_says_what_it_left_out() {
    let repository = Repository::new("markdown");
    let users: Vec<_> =
        (0..400).map(|at| deployment(&format!("web-{at}"), &format!("mail-{at}"), "a")).collect();
    repository.file("all.yaml", &users.join("---\n"));
    let run = repository.run(&["scan", ".", "--complete", "-o", "markdown"]);
    let left_out = 400 - run.out.matches("**error**").count();
    assert_eq!(run.code, 1, "{}", run.out.len());
    assert!(run.out.len() < 65_536, "{}", run.out.len());
    assert!(left_out < 300, "{}", run.out.len());
    assert!(
        run.out.contains(&format!("Left out to fit the size limit of a comment: {left_out} findings and ")),
        "{}",
        run.out
    );
}

#[test]
fn github_and_sarif_place_a_new_finding_in_the_changed_file() {
    let web = deployment("web", "mail", "token");
    for (file, content, line) in [
        ("app/mail.yaml", MAIL_SECRET.replace("token", "login"), 5),
        ("app/web.yaml", web.replace("token", "login"), 10),
        ("app/kustomization.yaml", "resources:\n- web.yaml\n".to_owned(), 2),
    ] {
        let repository = Repository::new("changed-end");
        repository
            .kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", MAIL_SECRET)])
            .commit()
            .file(file, &content);

        let run = |format| repository.run(&["scan", ".", "--base", "HEAD", "-o", format]);
        let annotations = run("github").out;
        assert!(annotations.starts_with(&format!("::error file={file},line={line},")), "{annotations}");
        assert_eq!(annotations.contains("this affects ./app/web.yaml:10"), file != "app/web.yaml");

        let place = &run("sarif").json()["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
        assert_eq!(place["artifactLocation"]["uri"], file, "{place}");
        assert_eq!(place["region"]["startLine"], line, "{place}");
        assert_eq!(run("json").json()["findings"][0]["file"], "./app/web.yaml");
    }
}

#[test]
fn no_format_prints_a_command_of_a_ci_system() {
    let name = "a##[error]b###vso[task.complete]";
    let objects =
        [secret(name, json!({"token": "CANARY"})), workload("Deployment", name, taking(name, &[name]))];
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let out = scan(&["--all", "-o", format], &objects).out;
        assert!(out.contains("[error]b"), "{format}: {out}");
        assert!(!out.contains("##["), "{format}: {out}");
        assert!(!out.contains("##vso["), "{format}: {out}");
    }

    // A program still reads the name as it is written.
    assert_eq!(scan(&["-o", "json"], &objects).json()["secrets"][0]["usedBy"][0]["name"], name);
    assert!(scan(&["-o", "junit"], &objects).out.contains("a#&#35;[error]b##&#35;vso[task.complete]"));
}
