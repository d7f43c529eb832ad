//! Tests what `check` says about values that do not reach a contract's Secret.

use harness::program::Run;

use crate::manifests::{FROM_SETTINGS, SETTINGS, flux, in_namespace, with_target};
use crate::repository::Repository;

const CONTRACT: &str = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: mail}\n\
    spec: {secretRef: {name: mail}, requiredKeys: [{name: token}]}\n";

fn check(maker: &str) -> Run {
    let repository = Repository::new("lost-values");
    repository.file("cluster/app.yaml", &flux("app", "app", ", postBuild: {substitute: {region: north}}"));
    repository.file("app/contract.yaml", CONTRACT).file("app/mail.yaml", maker);
    repository.run(&["check", "."])
}

fn secret(fields: &str) -> String {
    format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\n{fields}\n")
}

#[test]
fn a_contract_is_not_ready_with_a_value_that_flux_empties() {
    for (fields, code, counts) in [
        ("stringData: {token: '${CANARY}'}", 1, "0 Ready, 1 not Ready"),
        ("data: {token: '${CANARY}'}", 1, "0 Ready, 1 not Ready"),
        ("stringData: {token: 'key-${CANARY}'}", 0, "0 Ready, 0 not Ready, 1 Unknown"),
    ] {
        let run = check(&secret(fields));

        run.assert_code(code).assert_prints(counts);
        run.assert_prints("[VariableNotDefined]").assert_prints("app/mail.yaml:4");
    }

    check(&secret("stringData: {token: 'key-${region}-$${CANARY}'}"))
        .assert_prints("1 Ready")
        .assert_stdout_lacks("warning");
}

#[test]
fn a_template_that_drops_the_fetched_values_is_a_warning_that_names_the_merge_policy() {
    let run = check(&with_target("{template: {data: {PORT: '5432'}}}"));
    run.assert_prints("[MakerFieldIgnored]").assert_prints("mergePolicy");

    check(&with_target("{template: {data: {PORT: '5432'}, mergePolicy: Merge}}"))
        .assert_stdout_lacks("warning");
}

#[test]
fn the_advice_for_a_key_that_an_encrypted_secret_lacks_is_to_use_sops_edit() {
    for key in ["host", "tokne"] {
        let run = check(&secret(&format!("stringData: {{{key}: 'ENC[x]'}}\nsops: {{mac: a}}")));
        run.assert_code(1).assert_prints("only with sops edit");
    }
}

#[test]
fn a_variable_is_not_undefined_if_its_source_may_get_further_keys() {
    let writer = |name: &str| {
        let merging = with_target(&format!("{{name: {name}, creationPolicy: Merge}}"));
        in_namespace("flux-system", &merging)
    };
    let generated = "annotations: {secret-generator.v1.mittwald.de/autogenerate: TOKEN}, name: site";
    let generator = "resources: [app.yaml]\nsecretGenerator: [{name: site, namespace: flux-system, literals: [A=b], \
                     envs: [site.env], options: {disableNameSuffixHash: true}}]\n";

    for (file, content, is_undefined) in [
        ("cluster/more.yaml", writer("other"), true),
        ("cluster/more.yaml", writer("site"), false),
        ("keys/more.yaml", writer("site"), false),
        ("cluster/site.yaml", SETTINGS.replace("name: site", generated), false),
        ("cluster/kustomization.yaml", generator.to_owned(), false),
    ] {
        let repository = Repository::new("further-keys");
        let app = flux("app", "app", FROM_SETTINGS);
        repository.kustomization(
            "cluster",
            "",
            &[("app.yaml", &app), ("site.yaml", SETTINGS), ("more.yaml", "")],
        );
        repository.file("app/contract.yaml", CONTRACT).file(".gitignore", "*.env\n").file(file, &content);
        repository.file("app/mail.yaml", &secret("stringData: {token: '${TOKEN}'}"));

        for command in ["scan", "check"] {
            let out = repository.run(&[command, "."]).out;
            assert_eq!(out.contains("[VariableNotDefined]"), is_undefined, "{content}\n{out}");
            assert!(is_undefined || !out.contains("is empty"), "{content}\n{out}");
        }
    }
}
