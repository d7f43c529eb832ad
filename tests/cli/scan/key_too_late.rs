//! Tests that `--base` judges a change as an update of what is deployed.

use super::{BASE, expected};
use crate::manifests::{MAIL_SECRET, deployment, external, flux};
use crate::repository::Repository;

/// The ExternalSecret `mail` with one key, and with `setting` in its spec.
fn with_setting(setting: &str, key: &str) -> String {
    external("mail", key).replace("spec: {", &format!("spec: {{{setting}, "))
}

#[test]
fn a_new_key_of_an_external_secret_that_writes_only_once_is_a_warning() {
    let warning = "warning KeyTooLate web/web.yaml:10 [web]";
    for (setting, findings) in [
        ("refreshPolicy: CreatedOnce", warning),
        ("refreshInterval: '0'", warning),
        ("target: {immutable: true}", warning),
        ("refreshPolicy: OnChange", ""),
    ] {
        let repository = Repository::new("frozen");
        let write = |key| {
            repository.kustomization("keys", "", &[("mail.yaml", &with_setting(setting, key))]);
            repository.kustomization("web", "", &[("web.yaml", &deployment("web", "mail", key))])
        };
        write("token").commit();

        assert_eq!(write("login").scan(&BASE), expected(0, findings), "{setting}");
        assert_eq!(repository.commit().scan(&BASE), expected(0, ""), "{setting}");
    }
}

#[test]
fn a_new_external_secret_that_writes_only_once_is_in_time() {
    let repository = Repository::new("frozen-new");
    repository.kustomization("web", "", &[("old.yaml", &external("old", "token"))]).commit();

    let mail = with_setting("refreshPolicy: CreatedOnce", "token");
    repository.kustomization(
        "web",
        "",
        &[("mail.yaml", &mail), ("web.yaml", &deployment("web", "mail", "token"))],
    );

    assert_eq!(repository.scan(&BASE), expected(0, ""));
}

#[test]
fn deleting_the_secret_of_a_weak_reference_is_a_warning() {
    let middleware = |secret: &str| {
        format!(
            "apiVersion: traefik.io/v1alpha1\nkind: Middleware\nmetadata: {{name: auth}}\n\
             spec: {{basicAuth: {{secret: {secret}}}}}\n"
        )
    };
    let repository = Repository::new("weak-removed");
    repository
        .kustomization("web", "", &[("auth.yaml", &middleware("mail")), ("mail.yaml", MAIL_SECRET)])
        .commit();
    repository.git(&["rm", "-q", "web/mail.yaml"]);

    repository.kustomization("web", "", &[("auth.yaml", &middleware("mail"))]);
    assert_eq!(repository.scan(&BASE), expected(0, "warning MakerRemoved web/auth.yaml:4 [web]"));

    // Any other text may be a password.
    assert_eq!(repository.file("web/auth.yaml", &middleware("canary")).scan(&BASE), expected(0, ""));
}

#[test]
fn a_new_key_of_a_manifest_that_is_written_only_once_is_a_warning() {
    const LATE: &str = "warning KeyTooLate web/web.yaml:10 [web]";
    let argo = |options: &str, pointer: &str| {
        format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: web}}\nspec: {{source: {{path: web}}, \
             syncPolicy: {{syncOptions: [{options}]}}, ignoreDifferences: [{{kind: Secret, jsonPointers: [{pointer}]}}]}}\n"
        )
    };
    let respecting = |pointer| argo("RespectIgnoreDifferences=true", pointer);
    let once = ", annotations: {kustomize.toolkit.fluxcd.io/ssa: IfNotPresent}}";
    let repository = Repository::new("frozen-manifest");

    for (deployer, fields, findings) in [
        (flux("web", "web", ""), once, LATE),
        (flux("web", "web", ""), "}\nimmutable: true", LATE),
        (flux("web", "web", ", force: true"), "}\nimmutable: true", ""),
        (respecting("/data"), "}", LATE),
        (respecting("/data/token"), "}", ""),
        (argo("", "/data"), "}", ""),
    ] {
        let write = |key: &str| {
            let secret = format!(
                "apiVersion: v1\nkind: Secret\nmetadata: {{name: mail{fields}\ndata: {{{key}: czNjcjN0}}\n"
            );
            repository.file("web/mail.yaml", &secret).file("web/web.yaml", &deployment("web", "mail", key))
        };
        write("token").file("cluster/web.yaml", &deployer).commit();
        assert_eq!(write("login").scan(&BASE), expected(0, findings), "{deployer}{fields}");
    }
}
