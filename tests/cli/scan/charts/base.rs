//! `--helm` together with `--base`.

use std::os::unix::fs::PermissionsExt as _;

use harness::program;

use super::{HELMS, REMOTE_DEPENDENCY, Repository, application, external, pod};

const BASE: &[&str] = &["--base", "HEAD"];

#[test]
fn a_template_that_stops_making_a_secret_is_an_error() {
    let repository = Repository::with_chart("removed");
    let maker = format!("{{{{ if not .Values.skip }}}}\n{}{{{{ end }}}}\n", external("own", "token"));
    repository.deploy("{valuesObject: {auth: {name: own}}}").file("web/templates/own.yaml", &maker).commit();
    repository.scan_with_helm(BASE).assert(0, &[]);
    repository.file("web/values.yaml", "auth: {key: token}\nskip: true\n");
    repository.scan_with_helm(BASE).assert(1, &["error MakerRemoved apps/web.yaml:9"]);
}

#[test]
fn a_render_that_worked_at_the_base_must_still_work() {
    let repository = Repository::with_chart("broken");
    repository.deploy("{}").commit().file("web/templates/more.yaml", "\n{{ if }}\n");
    repository.scan_with_helm(BASE).assert(1, &["error RootBroken web/templates/more.yaml:2"]);

    repository
        .chart("web", REMOTE_DEPENDENCY)
        .file("web/templates/more.yaml", "{{ include \"cache.all\" . }}\n");
    repository.scan_with_helm(BASE).assert(0, &[]).assert_note("helm dependency build");
}

#[test]
fn a_deleted_values_file_breaks_the_release_unless_git_ignores_it() {
    let repository = Repository::with_chart("deleted-values");
    repository.deploy("{valueFiles: [prod.yaml]}").file("web/prod.yaml", "replicas: 2\n").commit();
    repository.git(&["rm", "-q", "web/prod.yaml"]);
    repository.scan_with_helm(BASE).assert(1, &["error RootBroken apps/web.yaml:9"]);
    repository.file(".gitignore", "prod.yaml\n");
    repository.scan_with_helm(BASE).assert(0, &[]).assert_note("these Helm values are not in the repository");
}

#[test]
fn without_the_flag_a_skipped_template_may_make_the_secret() {
    let repository = Repository::for_helm("half-read");
    repository.chart("web", "").commit();
    repository
        .file(
            "web/templates/pod.yaml",
            &pod("db", "token").replace("'{{ .Release.Name }}'", "web, namespace: shop"),
        )
        .file("web/templates/db.yaml", &external("db", "{{ .Values.key }}"))
        .file("web/templates/mail.yaml", &external("mail", "token"));
    repository.scan_without_helm(BASE).assert(0, &[]).assert_note("--helm");
}

#[test]
fn a_render_with_unchanged_inputs_runs_once() {
    let repository = Repository::with_chart("once");
    let second = application("web", "{releaseName: second, valueFiles: [values-second.yaml]}");
    repository
        .deploy("{}")
        .file("apps/second.yaml", &second.replace("{name: web", "{name: second"))
        .file("web/values-second.yaml", "replicas: 2\n");
    repository.commit().file("web/values-second.yaml", "replicas: 3\n").file("web/README.md", "# Web\n");

    let programs = repository.path("../outside");
    let log = programs.join("calls");
    let script =
        format!("#!/bin/sh\necho \"$1\" >> '{}'\nexec '{}/helm' \"$@\"\n", log.display(), HELMS[1].display());
    repository.file("../outside/helm", &script);
    std::fs::set_permissions(programs.join("helm"), std::fs::Permissions::from_mode(0o755)).unwrap();

    let run =
        program::run(&mut repository.command(&programs, &["scan", ".", "--helm", "--base", "HEAD"]), "");
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);
    // Both releases at the base revision, and then the one whose values changed.
    assert_eq!(std::fs::read_to_string(log).unwrap().matches("template").count(), 3);
}

#[test]
fn a_changed_file_is_rendered_again_if_the_values_read_it() {
    let repository = Repository::with_chart("files-in-values");
    repository
        .deploy(r#"{valuesObject: {auth: {key: '{{ .Files.Get "key" }}'}}}"#)
        .file("web/templates/pod.yaml", &pod("mail", "{{ tpl .Values.auth.key . }}"))
        .file("web/key", "token")
        .commit()
        .file("web/key", "bearer");
    repository.scan_with_helm(BASE).assert(1, &["error KeyNotMade web/templates/pod.yaml:12"]);
}

#[test]
fn a_changed_values_file_that_no_release_has_is_named() {
    let repository = Repository::with_chart("unused-values");
    repository.deploy("{}").commit().file("web/values-prod.yaml", "auth: {key: bearer}\n");
    assert_eq!(repository.scan_with_helm(BASE).assert(0, &[]).json["summary"]["changedNotRead"], 1);
}

#[test]
fn a_plugin_may_supply_a_value_that_the_chart_newly_requires() {
    let repository = Repository::with_chart("plugin-values");
    repository.deploy("null\n    plugin: {name: vault-helm}").commit();
    repository.file("web/templates/pod.yaml", &super::pod("mail", "{{ required \"set key\" .Values.key }}"));
    repository.scan_with_helm(&["--base", "HEAD"]).assert(0, &[]).assert_note("cannot be rendered");
}
