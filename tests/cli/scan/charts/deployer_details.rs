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
