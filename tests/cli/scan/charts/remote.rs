//! Releases whose charts are not in the repository.

use super::{Repository, application, external, pod};

const FROM_REPOSITORY: &str =
    "chart: {spec: {chart: cache, sourceRef: {kind: HelmRepository, name: public}}}";
const FROM_REGISTRY: &str = "chartRef: {kind: OCIRepository, name: queue}";

fn helm_release(name: &str, chart: &str) -> String {
    format!(
        "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {{name: {name}, namespace: shop}}\n\
         spec:\n  {chart}\n"
    )
}

#[test]
fn one_note_counts_the_remote_charts_and_fails_nothing() {
    let repository = Repository::for_helm("remote-charts");
    repository
        .file(
            "base/kustomization.yaml",
            "resources: [cache.yaml, queue.yaml, proxy.yaml, pod.yaml, mail.yaml]\n",
        )
        .file("base/cache.yaml", &helm_release("cache", FROM_REPOSITORY))
        .file("base/queue.yaml", &helm_release("queue", FROM_REGISTRY))
        .file("base/proxy.yaml", &application("proxy", "{}").replace("path:", "chart:"))
        .file("base/pod.yaml", &pod("mail", "token").replace("{{ .Release.Name }}", "web"))
        .file("base/mail.yaml", &external("mail", "token"))
        .file("dev/kustomization.yaml", "namespace: dev\nresources: [../base]\n")
        .file("prod/kustomization.yaml", "namespace: prod\nresources: [../base]\n")
        .commit();

    let report = repository.scan_with_helm(&["--strict", "--complete"]);

    report.assert(0, &[]).assert_note("only the values of 3 remote charts");
    assert_eq!(repository.scan_without_helm(&[]).note(), "");
    assert_eq!(repository.scan_with_helm(&["--base", "HEAD"]).note(), "", "the note is not new");
}

#[test]
fn a_chart_in_the_repository_is_not_counted_as_remote() {
    let repository = Repository::with_chart("remote-and-own");
    assert_eq!(repository.deploy_with_flux("").scan_with_helm(&[]).note(), "");

    repository.deploy("{}").file("apps/cache.yaml", &helm_release("cache", FROM_REPOSITORY));

    repository.scan_with_helm(&[]).assert(0, &[]).assert_note("only the values of 1 remote chart,");
}
