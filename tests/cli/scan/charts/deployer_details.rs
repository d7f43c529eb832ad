//! Details of how Argo CD, Flux and kustomize call Helm.

use super::deployed::helm_release;
use super::{Repository, pod, secret};

#[test]
fn kustomize_passes_each_overlays_namespace_and_keeps_that_of_the_chart() {
    let repository = Repository::with_chart("kustomize-namespaces");
    repository
        .file("web/templates/pod.yaml", &pod("{{ .Release.Namespace }}-db", "token"))
        .file(
            "web/templates/db.yaml",
            &secret("{{ .Release.Namespace }}-db\n  namespace: prod", "token: s3cr3t-one"),
        )
        .file(
            "base/kustomization.yaml",
            "helmGlobals: {chartHome: ..}\nhelmCharts: [{name: web, releaseName: web}]\n",
        );
    for overlay in ["dev", "prod"] {
        repository.file(
            &format!("{overlay}/kustomization.yaml"),
            &format!("namespace: {overlay}\nresources: [../base]\n"),
        );
    }

    assert_eq!(repository.scan_with_helm(&["--complete"]).secrets(), ["dev/dev-db Error", "prod/prod-db Ok"]);
}

#[test]
fn a_committed_archive_wins_over_its_source() {
    let repository = Repository::for_helm("committed-archive");
    repository
        .deploy("{}")
        .chart("web", "dependencies: [{name: cache, version: 1.0.0, repository: 'file://../cache'}]\n")
        .chart("cache", "")
        .file("cache/templates/pod.yaml", &pod("mail", "pin"))
        .package("cache", "web/charts")
        .file("cache/templates/pod.yaml", &pod("mail", "token"));
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/charts/cache-1.0.0.tgz:1"]);
}

#[test]
fn a_packaged_chart_breaks_no_release_of_flux() {
    let repository = Repository::with_chart("packaged");
    repository.deploy_with_flux("").package("web", ".").commit();
    repository.file("apps/web.yaml", &helm_release("web", "", "").replace("./web", "./web-1.0.0.tgz"));
    let report = repository.scan_with_helm(&["--base", "HEAD"]);
    assert_eq!(report.assert(0, &[]).json["gaps"][0]["message"], "a packaged chart is not followed");
}

/// Helm 4 drops a last line without a line break if its length is a multiple of 4,096.
#[test]
fn values_of_4096_bytes_reach_helm() {
    let repository = Repository::with_chart("buffer-size");
    let values = r#"{"auth":{"name":"db"},"pad":"#;
    let padded = format!("{values}\"{}\"}}", "a".repeat(4096 - values.len() - 3));
    repository.deploy("{valueFiles: [prod.yaml]}").file("web/prod.yaml", &padded);
    assert_eq!(repository.scan_with_helm(&[]).secrets(), ["shop/db NoMaker"]);
}

/// As a float, `day` would render with an exponent. Of the two values of `end`, the last wins.
#[test]
fn a_parameter_can_be_an_integer() {
    let repository = Repository::with_chart("integer");
    repository
        .deploy(
            "{parameters: [{name: day, value: '20261201'}, {name: end, value: '1'}, {name: end, value: z}]}",
        )
        .file("web/templates/pod.yaml", &pod("db-{{ .Values.day }}-{{ .Values.end }}", "token"));
    assert_eq!(repository.scan_with_helm(&[]).secrets(), ["shop/db-20261201-z NoMaker"]);
}

#[test]
fn patterns_in_value_files_are_expanded_in_the_order_of_argo_cd() {
    let repository = Repository::with_chart("value-patterns");
    for (file, key) in [("a", "first"), ("z", "token"), ("nested/c", "nested")] {
        repository.file(&format!("web/envs/{file}.yaml"), &format!("auth: {{key: {key}}}\n"));
    }

    for (files, wrong_file) in [
        ("'envs/*.yaml'", None),
        ("'/web/env?/[a-y].yaml'", Some("a")),
        ("'envs/**/*.yaml'", Some("nested/c")),
        ("'envs/**/*.yaml', 'envs/z*'", Some("nested/c")),
        ("envs/z.yaml, 'envs/*.yaml'", Some("a")),
    ] {
        repository.deploy(&format!("{{valueFiles: [{files}]}}"));
        let report = repository.scan_with_helm(&[]);

        let finding = wrong_file.map(|file| format!("error KeyNotMade web/envs/{file}.yaml:1"));
        assert_eq!(report.findings(), Vec::from_iter(finding), "{files}");
        assert_eq!(report.note(), "", "{files}");
    }
}

#[test]
fn a_pattern_in_value_files_must_match_unless_missing_files_are_ignored() {
    let repository = Repository::with_chart("value-pattern-missing");
    repository.file("web/envs/a.yaml", "replicas: 2\n");

    for (helm, code) in [
        ("{valueFiles: ['envs/*.yaml']}", 0),
        ("{valueFiles: ['other/*.yaml']}", 2),
        ("{valueFiles: ['other/*.yaml'], ignoreMissingValueFiles: true}", 0),
        ("{valueFiles: ['../../outside/*.yaml'], ignoreMissingValueFiles: true}", 2),
    ] {
        repository.deploy(helm).run_with_each_helm(&["check", ".", "--helm"]).assert_code(code);
    }
}

#[test]
fn a_chart_is_told_of_both_versions_of_crunchys_kind() {
    let repository = Repository::with_chart("crunchy-versions");
    let has =
        |version| format!("(.Capabilities.APIVersions.Has \"postgres-operator.crunchydata.com/{version}\")");
    let guard =
        format!("{{{{ if not (and {} {}) }}}}{{{{ fail \"a\" }}}}{{{{ end }}}}\n", has("v1"), has("v1beta1"));
    repository.deploy("{}").file("web/templates/guard.yaml", &guard);

    assert_eq!(repository.scan_with_helm(&[]).assert(0, &[]).note(), "");
}

#[test]
fn a_failed_render_hides_warnings_only_in_its_own_namespace() {
    const WARNING: &str = "warning MakerLeftOut shop/web.yaml:10";
    let repository = Repository::for_helm("failed-neighbour");
    repository.kustomization("shop", "", &[("web.yaml", &crate::manifests::web_in_shop())]);
    repository.file("shop/mail.yaml", &super::external("mail", "token"));
    repository.file("apps/shop.yaml", &super::application("shop", "null"));
    repository.chart("metrics", "").file("metrics/templates/a.yaml", "{{ fail \"x\" }}\n");

    for helm in ["{}", "{valueFiles: ['secrets://values.yaml']}"] {
        let release = super::application("metrics", helm);
        repository.file("apps/metrics.yaml", &release.replace("namespace: shop", "namespace: metrics"));
        repository.scan_without_helm(&[]).assert(0, &[WARNING]);
        repository.scan_with_helm(&[]).assert(0, &[WARNING]);

        repository.file("apps/metrics.yaml", &release).scan_with_helm(&[]).assert(0, &[]);
    }
}
