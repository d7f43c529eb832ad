//! One release that an ApplicationSet installs in several clusters.

use super::{Repository, external};

/// Deploys `web` to two clusters, each with a values file. `helm` are further fields of `source.helm`.
fn deploy(repository: &Repository, helm: &str) {
    let set = format!(
        "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {{name: web}}\nspec:\n  \
         generators: [{{list: {{elements: [{{stage: dev}}, {{stage: prod}}]}}}}]\n  template:\n    \
         metadata: {{name: 'web-{{{{stage}}}}'}}\n    spec:\n      destination: {{namespace: shop}}\n      \
         source: {{path: web, helm: {{valueFiles: ['../{{{{stage}}}}.yaml'], {helm}}}}}\n"
    );
    repository.file("apps/web.yaml", &set);
}

/// The chart makes the Secret `RELEASE-mail`, and its values name `web-mail`.
fn repository(name: &str) -> Repository {
    let repository = Repository::with_chart(name);
    repository.file("web/templates/mail.yaml", &external("'{{ .Release.Name }}-mail'", "token"));
    for stage in ["dev", "prod"] {
        repository.file(&format!("{stage}.yaml"), &format!("stage: {stage}\nauth: {{name: web-mail}}\n"));
    }
    deploy(&repository, "releaseName: web");
    repository.commit();
    repository
}

#[test]
fn a_finding_names_the_application() {
    let repository = repository("set-names");
    repository.file("prod.yaml", "auth:\n  name: web-mail\n  key: login\n");
    let report = repository.scan_with_helm(&[]);
    report.assert(1, &["error KeyNotMade prod.yaml:3"]);
    let roots = report.json["findings"][0]["roots"].to_string();
    assert!(roots.contains("web-prod"), "{roots}");
    assert!(!roots.contains("web-dev"), "{roots}");
}

#[test]
fn renaming_a_release_reports_its_old_secret_as_removed() {
    let repository = repository("set-renamed");
    repository.file("prod.yaml", "auth: {name: web-mail}\n");
    deploy(&repository, "releaseName: other");
    let report = repository.scan_with_helm(&["--base", "HEAD"]);
    assert!(report.findings().iter().any(|finding| finding.contains("MakerRemoved")), "{:#}", report.json);
}
