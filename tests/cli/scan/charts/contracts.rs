//! Tests what `--contracts` leaves out of charts and releases, and what it advises.

use harness::environment::Command;
use harness::program;

use super::{Repository, external, pod};
use crate::check::harness::run;
use crate::manifests::MAIL_SECRET;
use crate::tools::HELMS;

const CONTRACTS: [&str; 4] = ["scan", ".", "--helm", "--contracts"];

#[test]
fn a_secret_that_helm_deletes_gets_a_note_and_no_contract() {
    let repository = Repository::with_chart("contracts-hook");
    let generate = |policy: &str| {
        let hook = format!(
            "name: mail, annotations: {{helm.sh/hook: pre-install, helm.sh/hook-delete-policy: {policy}}}"
        );
        let secret = MAIL_SECRET.replace("name: mail", &hook);
        repository.file("web/templates/mail.yaml", &secret).run_with_each_helm(&CONTRACTS)
    };

    let deleted = generate("hook-succeeded");
    assert_eq!((deleted.code, deleted.out.as_str()), (0, ""));
    assert!(deleted.err.contains("no contract for 1 Secret (\"mail\"), because a hook"), "{}", deleted.err);

    generate("before-hook-creation").assert_prints("kind: SecretContract");
}

#[test]
fn a_secret_that_only_the_values_of_a_remote_chart_name_gets_a_note() {
    let repository = Repository::for_helm("contracts-remote");
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web}\n\
                   spec: {chartRef: {kind: OCIRepository, name: web}, values: {existingSecret: mail}}\n";
    repository.file("apps/web.yaml", release).file("apps/mail.yaml", &external("mail", "token"));

    let run = repository.run(&["scan", ".", "--contracts"]);

    assert!(run.err.contains("no contract for 1 Secret (\"mail\"), because only Helm values"), "{}", run.err);
    assert!(!run.err.contains("no Secret needs a contract"), "{}", run.err);
}

#[test]
fn the_advice_for_a_chart_with_several_values_files_gives_contracts() {
    let repository = Repository::with_chart("contracts-variants");
    repository
        .file("web/templates/pod.yaml", &pod("mail", "{{ .Values.auth.key }}"))
        .file("web/ci/prod-values.yaml", "auth: {key: login}\n");

    let refused = repository.run_with_each_helm(&CONTRACTS);
    assert_eq!(refused.code, 2);
    let advice = "helm template RELEASE ./web -f VALUES | covenant scan - --contracts";
    assert!(refused.err.contains(advice), "{}", refused.err);

    let mut helm = Command::new(HELMS[1].join("helm"));
    helm.args(["template", "shop", "./web", "-f", "web/ci/prod-values.yaml"]);
    let rendered = program::run(helm.current_dir(repository.path("")), "").out;
    run(&["scan", "-", "--contracts"], &repository.path(""), &rendered)
        .assert_code(0)
        .assert_prints("name: login");
}
