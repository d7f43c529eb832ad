//! Renders that lack something which the deployer has: a value, a dependency, a capability or the result of `lookup`.

use super::{REMOTE_DEPENDENCY, Repository, external, pod, secret};

const BASE: &[&str] = &["--base", "HEAD"];
const LOOKUP: &str = r#"lookup "v1" "Secret" "platform" "mail""#;
const HAS_API: &str = r#".Capabilities.APIVersions.Has "example.com/v1""#;

#[test]
fn a_failed_render_is_only_a_note_if_it_depends_on_an_unknown_input() {
    let repository = Repository::with_chart("guess-failure");
    let helpers = format!("{{{{ define \"has\" }}}}{{{{ if {HAS_API} }}}}yes{{{{ end }}}}{{{{ end }}}}");
    repository
        .deploy_with_flux("values: {size: '${SIZE}'}")
        .chart("web", REMOTE_DEPENDENCY)
        .file("web/templates/_helpers.tpl", &helpers)
        .commit();
    let guesses = format!("{{{{ $old := {LOOKUP} }}}}{{{{ $has := include \"has\" . }}}}");

    for (action, guess) in [
        (r#"{{ index $old.data "ca" }}"#, Some("what Helm's lookup function finds")),
        ("{{ if not $has }}\n{{ fail \"install it\" }}{{ end }}", Some("the APIs")),
        ("{{ .Values.cache.auth.user }}", Some("helm dependency build")),
        ("{{ gt .Values.size 1.0 }}", Some("a value that is filled in")),
        ("{{ .Values.other.user }}", None),
        ("{{ if $has }}{{ end end }}", None),
    ] {
        repository.file("web/templates/more.yaml", &format!("{guesses}\n{action}\n"));
        let report = repository.scan_with_helm(BASE);
        match guess {
            Some(guess) => report.assert(0, &[]).assert_note(guess),
            None => report.assert(1, &["error RootBroken web/templates/more.yaml:2"]),
        };
    }
}

#[test]
fn a_syntax_error_needs_no_values_but_a_version_check_needs_the_cluster() {
    let repository = Repository::with_chart("guess-syntax");
    repository.deploy("{}").commit().chart("web", "kubeVersion: '<1.10.0'\n");
    repository.scan_with_helm(BASE).assert(0, &[]).assert_note("the version of the cluster");
    repository
        .chart("web", "")
        .deploy("{valueFiles: ['secrets://prod.yaml']}")
        .file("web/templates/more.yaml", "{{ if }}");
    repository.scan_with_helm(BASE).assert(1, &["error RootBroken web/templates/more.yaml:1"]);
}

#[test]
fn only_the_keys_that_lookup_can_add_are_unknown() {
    let repository = Repository::with_chart("guess-keys");
    repository.deploy_with_flux("").file("web/templates/pod.yaml", &pod("db", "token"));
    let with_lookup = |entries: &str| {
        let entries = format!("user: shop\n{{{{- with {LOOKUP} }}}}\n{entries}\n{{{{- end }}}}");
        repository.file("web/templates/db.yaml", &secret("db", &entries))
    };

    let missing = ["error KeyNotMade web/templates/pod.yaml:12"];
    let keeps_value = "  pin: {{ .data.pin }}\n{{- else }}\n  pin: s3cr3t-one";
    assert_eq!(with_lookup(keeps_value).scan_with_helm(&[]).assert(1, &missing).note(), "");

    for (entries, flags) in
        [("{{ toYaml .data | indent 2 }}", &[][..]), ("  token: {{ .data.token }}", &["--complete"])]
    {
        let report = with_lookup(entries).scan_with_helm(flags);
        assert_eq!(
            report.assert(0, &[]).assert_note("what Helm's lookup function finds").secrets(),
            ["shop/db KeysUnknown"]
        );
    }

    // Under Argo CD, lookup finds nothing either.
    repository.deploy("{}").scan_with_helm(&[]).assert(1, &missing);
}

/// The template of the Secret `db`, which ends with `rest`.
fn secret_ending_with(rest: &str) -> String {
    format!("apiVersion: v1\nkind: Secret\nmetadata:\n  name: db\n{rest}\n")
}

#[test]
fn a_secret_that_only_lookup_fills_has_no_keys_under_argo_cd() {
    let repository = Repository::with_chart("lookup-empty");
    repository
        .deploy("{valuesObject: {source: platform}}")
        .file("web/templates/pod.yaml", &pod("db", "token"));

    for rest in [
        format!("data:\n{{{{- with {LOOKUP} }}}}\n  token: {{{{ .data.token }}}}\n{{{{- end }}}}"),
        format!("{{{{- with {LOOKUP} }}}}\ndata: {{{{ toJson .data }}}}\n{{{{- end }}}}"),
        r#"data: {{ (lookup "v1" "Secret" .Values.source "db").data | toJson }}"#.to_owned(),
        r#"data: {{ (lookup "v1" "Secret" .Release.Namespace "mail").data | toJson }}"#.to_owned(),
    ] {
        repository.file("web/templates/db.yaml", &secret_ending_with(&rest));
        repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/templates/pod.yaml:12"]);
    }

    let under_flux = repository.deploy_with_flux("").scan_with_helm(&[]);
    assert_eq!(under_flux.assert(0, &[]).secrets(), ["shop/db KeysUnknown"]);
}

#[test]
fn an_empty_secret_that_something_else_may_fill_has_unknown_keys() {
    let repository = Repository::with_chart("lookup-filled");
    repository.deploy("{}").file("web/templates/pod.yaml", &pod("db", "token"));
    let copy = format!("data: {{{{ ({LOOKUP}).data | toJson }}}}");

    for rest in [
        "data: {}".to_owned(),
        format!("  labels: {{found: '{{{{ len ({LOOKUP}) }}}}'}}"),
        // The chart keeps what a controller has written into this Secret.
        r#"data: {{ (lookup "v1" "Secret" .Release.Namespace "db").data | toJson }}"#.to_owned(),
        r#"data: {{ (lookup "v1" "Secret" (print "shop") "db").data | toJson }}"#.to_owned(),
        format!("  annotations: {{replicator.v1.mittwald.de/replicate-from: platform/mail}}\n{copy}"),
        format!("{copy}\n{{{{- if {HAS_API} }}}}\nstringData: {{token: s3cr3t-one}}\n{{{{- end }}}}"),
        format!("---\n{}", secret_ending_with(&copy).replace("name: db", "name: other")),
    ] {
        let report = repository.file("web/templates/db.yaml", &secret_ending_with(&rest)).scan_with_helm(&[]);
        assert_eq!(report.assert(0, &[]).secrets(), ["shop/db KeysUnknown"], "{rest}");
    }
}

#[test]
fn a_maker_behind_a_capability_is_not_removed_and_silences_no_other_secret() {
    let repository = Repository::with_chart("guess-maker");
    let maker = external("own", "token");
    repository.deploy("{valuesObject: {auth: {name: own}}}").file("web/templates/own.yaml", &maker).commit();
    repository
        .file("web/templates/own.yaml", &format!("{{{{ if {HAS_API} }}}}\n{maker}{{{{ end }}}}\n"))
        .file("web/templates/db.yaml", &external("db", "login"))
        .file("web/templates/job.yaml", &pod("db", "pin").replace("{{ .Release.Name }}", "job"));
    repository
        .scan_with_helm(BASE)
        .assert(1, &["error KeyNotMade web/templates/job.yaml:12"])
        .assert_note("own.yaml");
}

#[test]
fn the_cluster_is_assumed_to_have_the_kinds_that_use_secrets() {
    let repository = Repository::with_chart("assumed-apis");
    let condition = r#"and (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") (.Capabilities.APIVersions.Has "batch/v1/Job")"#;
    let template = format!("{{{{ if {condition} }}}}\n{}{{{{ end }}}}\n", pod("mail", "pin"));
    repository.deploy("{}").file("web/templates/pod.yaml", &template);
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/templates/pod.yaml:13"]);
}

#[test]
fn an_expression_of_an_application_set_breaks_no_render() {
    let repository = Repository::with_chart("stand-ins");
    repository.deploy("{}").file("web/templates/pod.yaml", &pod("mail", "{{ tpl .Values.auth.key . }}"));

    for (helm, result) in [
        (r#"parameters: [{name: auth.key, value: '{{ (printf "%s-x" .name) }}'}]"#, "KeysUnknown"),
        (r#"values: "auth:\n  key: {{ .name }}-x""#, "KeysUnknown"),
        ("valuesObject: {word: token, auth: {key: '{{`{{ .Values.word }}`}}'}}", "Ok"),
        ("valuesObject: {host: '{{ .name }}', auth: {key: pin}}", "Error"),
    ] {
        let set = format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {{name: web}}\nspec:\n  goTemplate: true\n  \
             generators: [{{clusters: {{}}}}]\n  template:\n    metadata: {{name: web}}\n    \
             spec: {{destination: {{name: in-cluster, namespace: shop}}, source: {{path: web, helm: {{{helm}}}}}}}\n"
        );

        assert_eq!(
            repository.file("apps/web.yaml", &set).scan_with_helm(&[]).secrets(),
            [format!("shop/mail {result}")],
            "{helm}"
        );
    }
}

/// The archive is version 1.0.0 and the base declares 0.9.0, so the scan cannot render the dependency there.
#[test]
fn a_dependency_that_the_change_raises_is_no_excuse_for_a_missing_key() {
    let repository = Repository::for_helm("download-version");
    repository
        .deploy("{}")
        .file(".gitignore", "*.tgz\n")
        .chart("web", &REMOTE_DEPENDENCY.replace("1.0.0", "0.9.0"))
        .file("web/templates/pod.yaml", &pod("web-cache", "pin"))
        .commit()
        .chart("web", REMOTE_DEPENDENCY)
        .chart("../outside/cache", "")
        .file("../outside/cache/templates/secret.yaml", &secret("web-cache", "token: s3cr3t-one"))
        .package("../outside/cache", "web/charts");
    repository.scan_with_helm(BASE).assert(1, &["error KeyNotMade web/templates/pod.yaml:12"]);
}

#[test]
fn a_guess_in_the_value_of_a_computed_key_hides_no_missing_key() {
    let repository = Repository::with_chart("guess-value");
    let entry = format!("{{{{ .Values.auth.key }}}}: s3cr3t-{{{{ len ({LOOKUP}) }}}}");
    repository
        .file("web/templates/pod.yaml", &pod("db", "pin"))
        .file("web/templates/db.yaml", &secret("db", &entry));
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/templates/pod.yaml:12"]);
}

#[test]
fn check_takes_a_guessed_reference_as_rendered_and_says_so() {
    let repository = Repository::with_chart("guess-check");
    let contract = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: db}\nspec:\n  \
                    secretRef: {name: db}\n  requiredKeys: [{name: token}]\n  policy: {requireWorkloadReference: true}\n  \
                    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]\n";
    let web = format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: web}}\nspec:\n  template:\n    spec:\n      containers:\n      \
         - name: app\n        env:\n        - name: A\n          \
         valueFrom: {{secretKeyRef: {{name: db, key: '{{{{ {HAS_API} | ternary \"pin\" \"token\" }}}}'}}}}\n"
    );
    repository
        .deploy("{}")
        .file("web/templates/pod.yaml", &web)
        .file("web/templates/contract.yaml", contract)
        .file("web/templates/db.yaml", &secret("db", "token: s3cr3t-one"));

    assert_eq!(repository.scan_with_helm(&[]).secrets(), ["shop/db KeysUnknown"]);
    let run = repository.run_with_each_helm(&["check", ".", "--helm"]);
    run.assert_code(0).assert_prints("some keys of this template depend on");
}
