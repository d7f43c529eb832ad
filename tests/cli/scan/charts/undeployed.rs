//! Charts that nothing deploys, and the lines that findings point at.

use super::{NOTHING_CHECKED, Repository, pod, secret};

#[test]
fn defaults_are_rendered_and_their_placeholders_are_not_reported() {
    let repository = Repository::for_helm("defaults");
    repository
        .chart("web", "")
        .file("web/values.yaml", "password: changeme\n")
        .file("web/templates/pod.yaml", &pod("{{ .Release.Name }}", "api_key"))
        .file(
            "web/templates/secret.yaml",
            &secret("{{ .Release.Name }}", "password: {{ .Values.password }}"),
        );
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/templates/pod.yaml:12"]);
}

#[test]
fn check_validates_the_values_of_a_secret_only_if_its_chart_is_deployed() {
    let repository = Repository::for_helm("check-placeholders");
    let contract = "apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata: {name: db}
spec:
  secretRef: {name: db}
  requiredKeys: [{name: password, minLength: 16}]
";
    repository
        .chart("web", "")
        .file("web/values.yaml", "password: changeme\n")
        .file("web/templates/contract.yaml", contract)
        .file("web/templates/db.yaml", &secret("db", "password: {{ .Values.password }}"));
    let run = repository.run_with_each_helm(&["check", ".", "--helm"]);
    run.assert_code(0).assert_prints("values are not checked");

    repository.deploy("{}");
    let run = repository.run_with_each_helm(&["check", ".", "--helm"]);
    run.assert_code(1).assert_prints("fewer than 16 bytes");
}

/// The two Secret names agree only if the release's name contains `web`, which would hide the mistake.
#[test]
fn the_release_is_not_named_after_the_chart() {
    let repository = Repository::for_helm("release-name");
    let name = r#"{{ if contains "web" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-web{{ end }}"#;
    repository
        .chart("web", "")
        .file("web/templates/pod.yaml", &pod("{{ .Release.Name }}-db", "password"))
        .file("web/templates/secret.yaml", &secret(&format!("{name}-db"), "password: s3cr3t-one"));
    repository.scan_with_helm(&[]).assert(0, &["warning SimilarSecret web/templates/pod.yaml:11"]);
}

#[test]
fn a_values_file_that_turns_off_a_needed_secret_gets_a_warning() {
    let repository = Repository::for_helm("variants");
    let maker = secret("{{ .Release.Name }}", "token: s3cr3t-one");
    repository.chart("web", "").file("web/templates/pod.yaml", &pod("{{ .Release.Name }}", "token")).file(
        "web/templates/secret.yaml",
        &format!("{{{{ if not .Values.existing }}}}\n{maker}{{{{ end }}}}\n"),
    );
    repository.scan_with_helm(&[]).assert(0, &[]);
    repository.file("web/ci/existing-values.yaml", "existing: mine\n");
    repository.scan_with_helm(&[]).assert(0, &["warning MakerLeftOut web/templates/pod.yaml:11"]);
}

#[test]
fn a_missing_value_is_always_a_note() {
    let repository = Repository::with_chart("required");
    repository.file("web/templates/secret.yaml", &secret("mail", "token: s3cr3t-one")).commit();
    repository
        .chart("other", "")
        .file("other/templates/pod.yaml", &pod("{{ required \"set it\" .Values.name }}", "token"));
    for flags in [&[][..], &["--complete"], &["--base", "HEAD"]] {
        let report = repository.scan_with_helm(flags);
        report
            .assert(0, &[])
            .assert_note("pod.yaml:11: the chart cannot be rendered: the chart requires a value");
        report.assert_note("helm template release-name ./other").assert_note("ci/NAME-values.yaml");
    }
}

#[test]
fn a_word_that_occurs_twice_is_located_by_its_variable() {
    let repository = Repository::with_chart("lines");
    repository.file("web/templates/secret.yaml", &secret("mail", "login: s3cr3t-one")).file(
        "web/values.yaml",
        "auth:\n  name: mail\n  key: token\n  create: false\nother:\n  key: token\n",
    );
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/templates/pod.yaml:12"]);

    let pod = pod("mail", "{{ .Values.auth.key }}");
    // If the variable's name is computed too, the finding falls back to line 1.
    repository.file("web/templates/pod.yaml", &pod.replace("LOGIN", "{{ upper \"login\" }}"));
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/templates/pod.yaml:1"]);
}

#[test]
fn a_list_from_the_values_keeps_its_lines() {
    let repository = Repository::for_helm("lists");
    let variable =
        |name: &str| format!("- name: {name}\n  valueFrom:\n    secretKeyRef: {{name: mail, key: token}}\n");
    let pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec:\n  containers:\n  - name: app\n    env: {{ toJson .Values.env }}\n";
    repository
        .chart("web", "")
        .file("web/values.yaml", &format!("unused:\n{}env:\n{}", variable("A"), variable("B")))
        .file("web/templates/pod.yaml", pod)
        .file("web/templates/secret.yaml", &secret("mail", "login: s3cr3t-one"));
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/values.yaml:8"]);
}

#[test]
fn two_charts_share_only_the_secrets_with_a_fixed_name() {
    let repository = Repository::for_helm("two-charts");
    for (name, findings) in
        [("{{ .Release.Name }}-db", &[][..]), ("db", &["error KeyNotMade web/templates/pod.yaml:12"])]
    {
        repository
            .chart("web", "")
            .file("web/templates/pod.yaml", &pod(name, "password"))
            .chart("db", "")
            .file("db/templates/secret.yaml", &secret(name, "admin: s3cr3t-one"));
        assert_eq!(repository.scan_with_helm(&[]).findings(), findings);
    }
}

#[test]
fn a_syntax_error_in_the_defaults_breaks_the_chart() {
    let repository = Repository::with_chart("values-syntax");
    repository.commit().file("web/values.yaml", "auth:\n  name: mail\n\tkey: token\n");
    repository.scan_with_helm(&[]).assert(2, &[NOTHING_CHECKED]).assert_note("values.yaml:3: a tab");
    repository.scan_with_helm(&["--base", "HEAD"]).assert(1, &["error RootBroken web/values.yaml:3"]);
    repository.scan_with_helm(&["--complete"]).assert(2, &["error InputUnreadable web/values.yaml:3"]);
}

#[test]
fn a_chart_that_only_lacks_its_users_values_passes_with_helm() {
    let repository = Repository::with_chart("required-value");
    repository.file("web/templates/pod.yaml", &pod("{{ required \"name\" .Values.name }}", "token"));
    repository.scan_without_helm(&[]).assert(2, &[NOTHING_CHECKED]);
    repository.scan_with_helm(&[]).assert(0, &[]).assert_note("put example values");

    let deployed = repository.deploy("{}").scan_with_helm(&[]);
    assert!(!deployed.assert(2, &[NOTHING_CHECKED]).json.to_string().contains("pass --helm"));
}

#[test]
fn the_command_that_repeats_a_render_quotes_a_comma_for_helm() {
    let repository = Repository::with_chart("comma");
    repository.file("web/values-eu,us.yaml", "auth: 1\n");
    repository.scan_with_helm(&[]).assert_note(r#"-f '"./web/values-eu,us.yaml"'"#);
}
