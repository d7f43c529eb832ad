//! Tests that `--base` knows which hooks an upgrade applies, and when.

use super::{Repository, application, deployed};
use crate::manifests::{MAIL_SECRET, deployment};

/// A chart whose Secret has `key`, and whose Job takes it. Each of the two is a hook for its events, unless those are empty.
fn write(repository: &Repository, [secret, job]: [&str; 2], key: &str) {
    let hook = |manifest: String, events: &str| match events {
        "" => manifest,
        _ => manifest.replacen(
            "metadata: {",
            &format!("metadata: {{annotations: {{helm.sh/hook: '{events}'}}, "),
            1,
        ),
    };
    let user = deployment("migrate", "mail", key).replace("apps/v1\nkind: Deployment", "batch/v1\nkind: Job");
    repository
        .chart("web", "")
        .file("web/templates/mail.yaml", &hook(MAIL_SECRET.replace("token", key), secret))
        .file("web/templates/job.yaml", &hook(user, job));
}

fn is_too_late(repository: &Repository) -> bool {
    let report = repository.scan_without_helm(&["--base", "HEAD"]);
    report.findings().iter().any(|finding| finding.starts_with("warning KeyTooLate"))
}

#[test]
fn a_new_key_that_an_upgrade_does_not_apply_before_its_job_is_a_warning() {
    let flux = deployed::helm_release("web", "", "");
    let argo = application("web", "{}");
    for (deployer, hooks, expected) in [
        (&flux, ["pre-install", ""], true),
        (&flux, ["", "pre-upgrade"], true),
        (&flux, ["pre-install,pre-upgrade", "pre-upgrade"], false),
        (&flux, ["pre-install", "pre-install"], false),
        (&flux, ["", "post-upgrade"], false),
        (&argo, ["pre-install", ""], false),
        (&argo, ["", "pre-upgrade"], true),
    ] {
        let repository = Repository::for_helm("upgrade");
        write(&repository, hooks, "token");
        repository.file("apps/web.yaml", deployer).commit();

        write(&repository, hooks, "login");

        assert_eq!(is_too_late(&repository), expected, "{hooks:?} {deployer}");
    }
}

#[test]
fn a_new_release_gets_its_pre_install_secret() {
    let repository = Repository::for_helm("new-release");
    write(&repository, ["pre-install", ""], "token");
    repository.file("apps/web.yaml", &deployed::helm_release("web", "", "")).commit();

    write(&repository, ["pre-install", ""], "login");
    repository.file("apps/web.yaml", &deployed::helm_release("web", "", "releaseName: next"));

    assert!(!is_too_late(&repository));
}
