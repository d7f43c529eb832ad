//! Tests the Secrets that a kustomization generates or decrypts, and the values of its Helm charts.

use crate::manifests::{deployment, external};
use crate::repository::Repository;
use crate::scan::{Outcome, expected};

/// A SOPS-encrypted Secret that asks kustomize for a hash suffix.
fn encrypted(name: &str, key: &str, behavior: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Secret\nmetadata:\n  name: {name}\n  annotations:\n    kustomize.config.k8s.io/needs-hash: 'true'\n    \
         kustomize.config.k8s.io/behavior: {behavior}\ndata: {{{key}: 'ENC[x]'}}\nsops: {{}}\n"
    )
}

fn ksops(files: &str) -> String {
    format!("apiVersion: viaduct.ai/v1\nkind: ksops\nfiles: [{files}]\n")
}

#[test]
fn a_ksops_secret_may_need_a_hash_or_merge() {
    let repository = Repository::with_overlays("ksops-hash", &[]);
    repository
        .overlay("prod", "generators: [ksops.yaml]\n", &[])
        .file("prod/ksops.yaml", &ksops("mail.yaml"));
    repository.file("prod/mail.yaml", &encrypted("mail", "login", "create"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
    repository.file("prod/ksops.yaml", &ksops("more.yaml, mail.yaml"));
    repository.file("prod/more.yaml", &encrypted("mail", "token", "create"));
    assert_eq!(
        repository.file("prod/mail.yaml", &encrypted("mail", "login", "merge")).scan(&[]),
        expected(0, "")
    );
    assert_eq!(repository.file("prod/mail.yaml", &encrypted("mail", "login", "replace")).scan(&[]).code, 1);
}

#[test]
fn a_file_that_ksops_does_not_list_is_left_out() {
    let repository = Repository::with_overlays("ksops-unlisted", &[]);
    repository.overlay("prod", "generators: [ksops.yaml]\n", &[]);
    repository.file("prod/ksops.yaml", &ksops("secrets/queue.yaml"));
    repository.file("prod/secrets/queue.yaml", &encrypted("queue", "url", "create"));
    repository.file("prod/secrets/mail.yaml", &encrypted("mail", "token", "create"));
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut base/web.yaml:10 [prod]"));
}

#[test]
fn charts_may_share_a_release_name() {
    let repository = Repository::new("release-name");
    let charts = "helmCharts:\n- {name: a, releaseName: shop, valuesInline: {existingSecret: '{{ .Release.Name }}', userKey: a}}\n\
                  - {name: b, releaseName: shop, valuesInline: {existingSecret: '{{ .Release.Name }}', userKey: b}}\n";
    let Outcome { findings, .. } =
        repository.kustomization("prod", charts, &[("shop.yaml", &external("shop", "c"))]).scan(&[]);
    for line in [4, 5] {
        assert!(
            findings.contains(&format!("warning KeyNotMade prod/kustomization.yaml:{line}")),
            "{findings}"
        );
    }
}

#[test]
fn the_values_of_a_chart_name_a_generated_secret_without_its_hash() {
    let repository = Repository::new("hash-in-values");
    for (key, is_made) in [("mail", true), ("token", false)] {
        let kustomization = format!(
            "secretGenerator: [{{name: mail, literals: [mail=CANARY]}}]\n\
             helmCharts: [{{name: shop, valuesInline: {{env: [{{secretKeyRef: {{name: mail, key: {key}}}}}]}}}}]\n"
        );
        let Outcome { findings, .. } = repository.file("kustomization.yaml", &kustomization).scan(&[]);
        assert_eq!(findings.contains("KeyNotMade"), !is_made, "{findings}");
        assert!(!findings.contains("SimilarSecret"), "{findings}");
    }
}

#[test]
fn a_generator_whose_files_git_ignores_makes_unknown_keys() {
    let repository = Repository::with_overlays("kept-out", &[]);
    let generator = |source: &str| format!("secretGenerator: [{{name: mail, {source}}}]\n");
    repository.overlay("prod", &generator("envs: [mail.env]"), &[]);
    assert!(repository.scan(&[]).findings.contains("RootBroken"), "a missing file that Git does not ignore");
    repository.file(".gitignore", "*.env\n").commit();
    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    assert_eq!(report["secrets"][0]["result"], "KeysUnknown", "{report}");
    assert_eq!(repository.scan(&[]), expected(0, ""));
    assert_eq!(repository.scan(&["--complete"]).code, 2);
    assert_eq!(repository.run(&["check", "."]).code, 2);

    repository.file("base/web.yaml", &deployment("web", "mial", "token"));
    assert_eq!(
        repository.scan(&["--base", "HEAD"]),
        expected(0, "warning SimilarSecret base/web.yaml:10 [prod]")
    );

    repository.file("base/web.yaml", &deployment("web", "mail", "token"));
    assert_eq!(
        repository.overlay("prod", &generator("files: [token=mail.env]"), &[]).scan(&[]),
        expected(0, "")
    );
    assert_eq!(repository.overlay("prod", &generator("files: [login=mail.env]"), &[]).scan(&[]).code, 1);

    let flux = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: prod}\n\
                spec: {path: prod, sourceRef: {kind: GitRepository, name: flux-system}}\n";
    assert!(
        repository.file("cluster/prod.yaml", flux).scan(&[]).findings.contains("RootBroken"),
        "Flux has only what is in Git"
    );
}

#[test]
fn the_files_of_ksops_are_read() {
    let repository = Repository::with_overlays("ksops", &[]);
    let secret = |name| {
        format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: '{name}'}}\ndata: {{login: 'ENC[x]'}}\nsops: {{}}\n"
        )
    };

    repository.overlay("prod", "generators: [ksops.yaml]\n", &[]);
    repository.file("prod/ksops.yaml", "apiVersion: viaduct.ai/v1\nkind: ksops\nfiles: [./mail.enc.yaml]\n");
    repository.file("prod/mail.enc.yaml", &secret("mail"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));

    let item = "{apiVersion: v1, kind: Secret, metadata: {name: mail}, data: {token: 'ENC[x]'}}";
    repository
        .file("prod/mail.enc.yaml", &format!("apiVersion: v1\nkind: List\nitems: [{item}]\nsops: {{}}\n"));
    assert_eq!(repository.scan(&[]), expected(0, ""));

    repository.file("prod/mail.enc.yaml", &secret("ENC[x]"));
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
}
