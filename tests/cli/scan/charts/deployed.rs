//! Charts that Argo CD, Flux or kustomize name.

use super::{REMOTE_DEPENDENCY, Repository, application, external, pod, secret};

#[test]
fn a_finding_points_at_the_values_file_and_names_the_release() {
    let repository = Repository::with_chart("values-file");
    repository
        .deploy("{releaseName: front, valueFiles: [prod.yaml]}")
        .file("web/prod.yaml", "auth:\n  key: bearer\n");
    let report = repository.scan_with_helm(&[]);
    report.assert(1, &["error KeyNotMade web/prod.yaml:2"]);
    assert!(
        report.json["findings"][0]["roots"][0].as_str().unwrap().contains("release shop/front"),
        "{}",
        report.json
    );
    assert_eq!(report.note(), "");
}

#[test]
fn parameters_override_inline_values_and_a_reference_counts_once() {
    let repository = Repository::with_chart("precedence");
    repository.file("web/prod.yaml", "auth: {key: one}\n").deploy(
        "{valueFiles: [prod.yaml], valuesObject: {auth: {key: two}, existingSecret: mail}, \
         parameters: [{name: auth.key, value: token}]}",
    );
    let report = repository.scan_with_helm(&[]);
    assert_eq!(report.assert(0, &[]).secrets(), ["shop/mail Ok"]);
    assert_eq!(report.json["summary"]["references"]["evaluated"], 1);
}

#[test]
fn each_values_file_of_an_app_of_apps_is_an_environment() {
    let repository = Repository::with_chart("environments");
    let keys = application("keys", "\n      values: |\n        made: {{ .Values.made }}");
    repository
        .chart("keys", "")
        .file("keys/templates/mail.yaml", &external("mail", "{{ .Values.made }}"))
        .chart("root", "")
        .file("root/templates/apps.yaml", &format!("{}---\n{keys}", application("web", "{}")))
        .file("root/values.yaml", "made: token\n")
        .file("root/values-test.yaml", "made: token\n")
        .file("root/values-prod.yaml", "made: bearer\n");

    let report = repository.scan_with_helm(&[]);
    report.assert(1, &["error KeyNotMade web/values.yaml:3"]);
    let roots = report.json["findings"][0]["roots"].to_string();
    assert!(roots.contains("values-prod.yaml"), "{roots}");
    assert!(!roots.contains("values-test.yaml"), "{roots}");
}

#[test]
fn values_that_pass_through_an_application_keep_their_line() {
    let repository = Repository::with_chart("passed-values");
    let values = "\n      values: |\n        {{- toYaml .Values.web | nindent 8 }}";
    repository
        .chart("root", "")
        .file("root/templates/mail.yaml", &external("mail", "token"))
        .file("root/templates/web.yaml", &application("web", values))
        .file("root/values.yaml", "other:\n  key: bearer\nweb:\n  auth:\n    key: bearer\n");
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade root/values.yaml:5"]);
}

#[test]
fn applications_that_deploy_each_other_do_not_hang_the_scan() {
    let repository = Repository::with_chart("circle");
    repository
        .deploy("{}")
        .file("web/templates/other.yaml", &application("other", "{}"))
        .chart("other", "")
        .file("other/templates/web.yaml", &application("web", "{}"));
    assert_eq!(repository.scan_with_helm(&[]).assert(0, &[]).secrets(), ["shop/mail Ok"]);
}

#[test]
fn flux_names_the_release_and_unreadable_values_lower_an_error() {
    let repository = Repository::with_chart("flux");
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: flux-system}
spec:
  targetNamespace: shop
  chart: {spec: {chart: ./web, sourceRef: {kind: GitRepository, name: flux-system}}}
  values: {auth: {key: bearer}}
";
    repository
        .file("web/templates/pod.yaml", &pod("{{ .Release.Name }}", "{{ .Values.auth.key }}"))
        .file("cluster/mail.yaml", &external("shop-web", "token"))
        .file("cluster/web.yaml", release);

    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade cluster/web.yaml:7"]);

    repository.file("cluster/web.yaml", &format!("{release}  valuesFrom: [{{kind: Secret, name: more}}]\n"));
    let report = repository.scan_with_helm(&[]);
    report
        .assert(0, &["warning KeyNotMade cluster/web.yaml:7"])
        .assert_note("web.yaml:8: these Helm values are not in");
}

/// A HelmRelease of the chart `web`. `chart` is added to `spec.chart.spec`, and `more` to `spec`.
pub fn helm_release(name: &str, chart: &str, more: &str) -> String {
    format!(
        "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: {name}, namespace: shop}}
spec:
  chart: {{spec: {{chart: ./web, sourceRef: {{kind: GitRepository, name: flux-system}}, {chart}}}}}
  {more}
"
    )
}

#[test]
fn the_values_files_of_flux_replace_the_defaults() {
    let repository = Repository::with_chart("flux-files");
    repository
        .file("web/templates/pod.yaml", &pod("{{ .Values.auth.name | default \"none\" }}", "token"))
        .file("web/prod.yaml", "auth: {key: token}\n");
    for (files, secret) in [
        ("web/prod.yaml", "shop/none NoMaker"),
        ("web/values.yaml, web/prod.yaml", "shop/mail NoMaker"),
        ("values.yaml", "shop/mail NoMaker"),
    ] {
        repository.file("cluster/web.yaml", &helm_release("web", &format!("valuesFiles: [{files}]"), ""));
        assert_eq!(repository.scan_with_helm(&[]).secrets(), [secret], "{files}");
    }
}

#[test]
fn a_target_path_of_flux_overrides_inline_values() {
    let repository = Repository::with_chart("flux-target");
    let values = "values: {auth: {name: inline}}\n  \
                  valuesFrom: [{kind: ConfigMap, name: names, valuesKey: auth, targetPath: auth.name}]";
    let names =
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: names, namespace: shop}\ndata: {auth: target}\n";
    repository.file("cluster/web.yaml", &format!("{}---\n{names}", helm_release("web", "", values)));
    assert_eq!(repository.scan_with_helm(&[]).secrets(), ["shop/target NoMaker"]);
}

#[test]
fn flux_shortens_a_long_release_name() {
    let repository = Repository::with_chart("flux-long-name");
    repository
        .file("web/templates/pod.yaml", &pod("{{ .Release.Name }}", "token"))
        .file("cluster/web.yaml", &helm_release(&"a".repeat(54), "", ""));
    assert_eq!(
        repository.scan_with_helm(&[]).secrets(),
        [format!("shop/{}-a3f01b693925 NoMaker", "a".repeat(40))]
    );
}

#[test]
fn kustomize_transforms_what_a_local_chart_renders() {
    let repository = Repository::with_chart("kustomize");
    repository.file("prod/mail.yaml", &secret("mail", "token: s3cr3t-one")).file(
        "prod/kustomization.yaml",
        "namespace: shop\nnamePrefix: prod-\nresources: [mail.yaml]\nhelmGlobals: {chartHome: ..}\nhelmCharts:\n\
         - name: web\n  releaseName: web\n  valuesInline: {auth: {key: bearer}}\n",
    );
    let report = repository.scan_with_helm(&[]);
    assert_eq!(
        report.assert(1, &["error KeyNotMade prod/kustomization.yaml:8"]).secrets(),
        ["shop/prod-mail Error"]
    );
    assert_eq!(report.json["gaps"], serde_json::json!([]));
}

#[test]
fn hooks_and_known_apis_count_but_tests_do_not() {
    let repository = Repository::with_chart("hooks");
    let hook = |text: String, kind: &str| {
        text.replace("  namespace: shop", &format!("  annotations: {{helm.sh/hook: {kind}}}"))
    };
    let maker = hook(external("mail", "token"), "pre-install");
    let condition = r#"and (.Capabilities.APIVersions.Has "external-secrets.io/v1") (.Capabilities.APIVersions.Has "example.com/v1")"#;
    repository
        .file("apps/web.yaml", &application("web", "{apiVersions: [example.com/v1]}"))
        .file("web/templates/mail.yaml", &format!("{{{{ if {condition} }}}}\n{maker}{{{{ end }}}}\n"))
        .file("web/templates/test.yaml", &hook(external("mail", "other"), "test"));
    assert_eq!(repository.scan_with_helm(&[]).assert(0, &[]).secrets(), ["shop/mail Ok"]);
}

#[test]
fn dependencies_come_from_folders_and_archives() {
    let repository = Repository::for_helm("dependencies");
    repository
        .deploy("{}")
        .chart("web", &format!("{REMOTE_DEPENDENCY}- {{name: pods, alias: api, version: 1.0.0, repository: 'file://../pods'}}\n"))
        .file("web/values.yaml", "api: {key: bearer}\n")
        .chart("pods", "")
        .file("pods/templates/pod.yaml", &pod("web-cache", "{{ .Values.key }}"))
        .file(".gitignore", "charts/\n")
        .chart("../outside/cache", "")
        .file("../outside/cache/templates/secret.yaml", &secret("web-cache", "token: s3cr3t-one"));
    repository.package("../outside/cache", "web/charts");
    assert_eq!(repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/values.yaml:1"]).note(), "");
    // The base revision has no archive, but the error is not new.
    repository.commit().scan_with_helm(&["--base", "HEAD"]).assert(0, &[]);
}

#[test]
fn an_absent_dependency_may_make_a_secret_with_its_name() {
    let repository = Repository::for_helm("absent-maker");
    repository
        .deploy("{}")
        .chart("web", REMOTE_DEPENDENCY)
        .file("web/templates/pod.yaml", &pod("{{ .Release.Name }}-cache", "token"))
        .file("web/templates/secret.yaml", &secret("web-cache-backup", "token: s3cr3t-one"));
    let report = repository.scan_with_helm(&[]);
    report.assert(0, &[]).assert_note("Chart.yaml:5: the dependency \"cache\" is not in the repository");
    assert_eq!(report.secrets(), ["shop/web-cache MakerPresumed"]);
}

#[test]
fn the_values_of_an_absent_dependency_are_read_if_it_is_enabled() {
    let repository = Repository::for_helm("absent-values");
    repository
        .deploy("{}")
        .chart("web", &REMOTE_DEPENDENCY.replace("version", "condition: useCache, version"))
        .file("web/values.yaml", "cache:\n  existingSecret: web-cache-login\n")
        .file("web/templates/login.yaml", &external("{{ .Release.Name }}-cache-logins", "token"));
    repository.scan_with_helm(&[]).assert(0, &["warning SimilarSecret web/values.yaml:2"]);
    repository.deploy("{valuesObject: {useCache: false}}");
    assert_eq!(repository.scan_with_helm(&[]).assert(0, &[]).note(), "");
}

#[test]
fn a_failed_render_is_a_note_unless_everything_must_be_read() {
    let repository = Repository::with_chart("failure");
    repository
        .deploy("{}")
        .chart("web", REMOTE_DEPENDENCY)
        .file("web/templates/more.yaml", "\nname: {{ include \"cache.name\" . }}\n");
    let report = repository.scan_with_helm(&[]);
    report
        .assert(0, &[])
        .assert_note("more.yaml:2: the release \"web\" cannot be rendered: a named template");
    report.assert_note("helm dependency build ./web");
    assert_eq!(repository.scan_with_helm(&["--complete"]).code, 2);
    assert_eq!(repository.run_with_each_helm(&["check", ".", "--helm"]).code, 2);
    assert_eq!(repository.run_with_each_helm(&["check", "."]).code, 0);
}

#[test]
fn without_the_flag_values_and_plain_templates_are_read() {
    let repository = Repository::for_helm("no-flag");
    repository.file("apps/web.yaml", &application("web", "{}")).chart("web", REMOTE_DEPENDENCY).file(
        "web/values.yaml",
        "cache:\n  env:\n  - valueFrom:\n      secretKeyRef: {name: mail, key: tokn}\n",
    );
    let report = repository.scan_without_helm(&[]);
    report.assert(0, &[]).assert_note("web/Chart.yaml").assert_note("--helm");
    assert_eq!(report.secrets(), ["shop/mail NoMaker"]);
    repository.file("web/templates/mail.yaml", &external("mail", "token"));
    repository.scan_without_helm(&[]).assert(0, &["warning KeyNotMade web/values.yaml:4"]);
    // Unlike kubectl, Helm accepts a line with only a tab at the end of a document.
    repository.file("web/templates/mail.yaml", &format!("{}\n\t\n---\n", external("mail", "token")));
    repository.scan_without_helm(&[]).assert(0, &["warning KeyNotMade web/values.yaml:4"]);
}

#[test]
fn a_repository_can_ask_for_helm() {
    let repository = Repository::with_chart("setting");
    repository.deploy("{valuesObject: {auth: {key: bearer}}}").file(".covenant.yaml", "scan: {helm: true}\n");
    repository.scan_without_helm(&[]).assert(1, &["error KeyNotMade apps/web.yaml:9"]);
    repository.file(".covenant.yaml", "scan: {helm: ./program}\n");
    let run = repository.run_with_each_helm(&["scan", "."]);
    run.assert_code(2).assert_stderr_has("scan.helm must be true or false");
}

#[test]
fn check_validates_rendered_contracts() {
    let repository = Repository::with_chart("check");
    let contract = "apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata: {name: mail}
spec:
  secretRef: {name: mail}
  requiredKeys:
  - name: {{ .Values.auth.key }}
";
    repository
        .file("web/templates/contract.yaml", contract)
        .file("web/templates/secret.yaml", &secret("{{ .Values.auth.name }}", "token: CANARY"));

    assert_eq!(repository.run_with_each_helm(&["check", ".", "--helm"]).code, 0);

    repository.file("web/values-prod.yaml", "auth:\n  key: bearer\n");
    let run = repository.run_with_each_helm(&["check", ".", "--helm"]);
    run.assert_code(1).assert_prints("values-prod.yaml:2: error: \"bearer\" is missing");
}

#[test]
fn defaults_that_lack_the_name_of_an_environment_break_nothing() {
    let repository = Repository::with_chart("bootstrap");
    repository
        .chart("bootstrap", "")
        .file(
            "bootstrap/templates/root.yaml",
            &application("root", "{valueFiles: ['values-{{ .Values.environment }}.yaml']}"),
        )
        .chart("root", "")
        .file("root/templates/web.yaml", &application("web", "{}"))
        .file("root/templates/mail.yaml", &external("mail", "{{ .Values.made }}"))
        .file("root/values.yaml", "made: token\n")
        .file("root/values-prod.yaml", "made: bearer\n");
    repository.scan_with_helm(&["--complete"]).assert(1, &["error KeyNotMade web/values.yaml:3"]);
}

#[test]
fn environments_are_in_the_namespace_that_their_bootstrap_chart_names() {
    let repository = Repository::with_chart("bootstrap-namespace");
    let root = application("root", "{valueFiles: ['values-{{ .Values.environment }}.yaml']}");
    let maker = external("mail", "bearer").replace("  namespace: shop\n", "");
    repository
        .chart("bootstrap", "")
        .file("bootstrap/templates/root.yaml", &root)
        .chart("root", "")
        .file("root/templates/web.yaml", &application("web", "{}"))
        .file("root/templates/mail.yaml", &maker)
        .file("root/values-prod.yaml", "replicas: 2\n");
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/values.yaml:3"]);
}

#[test]
fn a_missing_values_file_is_skipped_only_if_it_is_optional() {
    let repository = Repository::with_chart("optional-values");
    repository.deploy("{valueFiles: [gone.yaml], ignoreMissingValueFiles: true}");
    assert_eq!(repository.scan_with_helm(&[]).secrets(), ["shop/mail Ok"]);
    repository.deploy("{valueFiles: [gone.yaml]}");
    let report = repository.scan_with_helm(&[]).json.to_string();
    assert!(report.contains("does not exist"), "{report}");
}

#[test]
fn an_empty_name_is_reported_only_if_the_release_is_known() {
    let repository = Repository::with_chart("empty-name");
    let is_reported = |name: &str| {
        repository.file("web/templates/pod.yaml", &pod(name, "token"));
        repository.scan_with_helm(&[]).findings().iter().any(|it| it.starts_with("warning InvalidReference"))
    };
    assert!(!is_reported("{{ .Values.mistyped }}"));
    repository.deploy_with_flux("");
    assert!(is_reported("{{ .Values.mistyped }}"));
    assert!(!is_reported(r#"{{ (lookup "v1" "ConfigMap" "shop" "names").kind }}"#));
}
