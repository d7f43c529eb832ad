//! Tests `covenant check` on kustomizations.
//!
//! `check` and `scan` build kustomizations in the same way. They differ when a build is incomplete, for example because a
//! remote base was skipped. `check` still reports errors, while `scan` downgrades them to warnings.

use harness::json_schema;

use super::harness::{GOOD, SECRET};
use crate::manifests::external;
use crate::repository::Repository;

fn with_contract(name: &str) -> Repository {
    let repository = Repository::new(name);
    repository.kustomization("base", "", &[("contract.yaml", GOOD)]);
    repository.overlay("dev", "", &[("secret.yaml", SECRET)]).overlay("prod", "", &[("secret.yaml", SECRET)]);
    repository
}

#[test]
fn each_overlay_is_checked_with_its_own_secret() {
    let repository = with_contract("check");
    let same = repository.run(&["check", ".", "--strict"]);
    assert_eq!(
        (same.code, same.out.as_str()),
        (0, "1 object: 1 admitted, 0 refused; contracts: 1 Ready, 0 not Ready, 0 Unknown\n")
    );
    let remote = "- https://git.example.com/shop//base?ref=v1\n";
    let run =
        repository.overlay("dev", remote, &[("secret.yaml", &external("web", "login"))]).run(&["check", "."]);
    run.assert_code(1).assert_prints("dev): would be admitted, and not Ready");
    assert!(run.out.contains("steps are skipped in 1 root"), "{}", run.out);
}

#[test]
fn a_step_that_may_change_the_secret_allows_neither_ready_nor_an_error() {
    let replacement = |kind: &str, field: &str| {
        format!("replacements: [{{targets: [{{select: {{kind: {kind}}}, fieldPaths: [{field}]}}]}}]\n")
    };
    for (step, matters) in [
        (replacement("'.*Secret'", "stringData.token"), true),
        ("components: ['https://git.example.com/shop//keys']\n".to_owned(), true),
        (replacement("SecretContract", "spec.requiredKeys.0.name"), true),
        (replacement("Deployment", "spec.template.spec.containers.0.image"), false),
        (replacement("Ingress", "metadata.annotations.zone"), false),
    ] {
        for (maker, verdict) in [
            (SECRET.to_owned(), "1 Ready"),
            (SECRET.replace("token", "login"), "1 not Ready"),
            (external("web", "login"), "1 not Ready"),
        ] {
            let repository = Repository::new("check-skipped");
            repository.kustomization("app", &step, &[("contract.yaml", GOOD), ("secret.yaml", &maker)]);
            let run = repository.run(&["check", "."]);
            run.assert_prints(if matters { "1 Unknown" } else { verdict });
            assert_eq!(run.out.contains("depends on a build step"), matters, "{}", run.out);
        }
    }
}

#[test]
fn the_summary_says_how_many_overlays_have_a_refusal() {
    let repository = with_contract("check-refusals");
    let invalid = GOOD.replace("{name: token}", "{name: token, minLength: 9, maxLength: 3}");
    repository.file("base/contract.yaml", &invalid);

    repository.run(&["check", "."]).assert_code(1).assert_prints("1 refused (2 times across roots);");
    repository.run(&["check", "dev"]).assert_code(1).assert_prints("1 refused;");
}

#[test]
fn a_finding_points_into_the_patch() {
    let repository = with_contract("check-patch");
    repository.overlay("prod", "patches: [{path: patch.yaml}]\n", &[("secret.yaml", SECRET)]);
    repository.file("prod/patch.yaml", &GOOD.replace("{name: token}", "{name: token, minLength: 99}"));
    let run = repository.run(&["check", "."]);
    run.assert_code(1).assert_prints("prod/patch.yaml:4: error");
}

#[test]
fn a_plain_folder_supplies_secrets_to_overlays_only_if_it_is_named() {
    let repository = with_contract("check-shared");
    repository.overlay("dev", "", &[]).overlay("prod", "", &[]);
    for overlay in ["dev", "prod"] {
        std::fs::remove_file(repository.path(overlay).join("secret.yaml")).unwrap();
    }
    assert_eq!(repository.run(&["check", ".", "--strict"]).code, 1);
    repository.file("secrets/web.yaml", SECRET).file("contracts/other.yaml", &GOOD.replace("good", "other"));
    repository.run(&["check", ".", "--strict"]).assert_code(1).assert_prints("may be a sample");
    let run = repository.run(&["check", "dev", "prod", "contracts", "secrets", "--strict"]);
    run.assert_code(0).assert_prints("2 Ready");
}

#[test]
fn a_contract_outside_the_overlays_is_checked_against_each() {
    let repository = Repository::new("check-common");
    repository.file("contracts/web.yaml", GOOD);
    repository.kustomization("dev", "", &[("secret.yaml", SECRET)]).kustomization(
        "prod",
        "",
        &[("secret.yaml", SECRET)],
    );
    assert_eq!(repository.run(&["check", ".", "--strict"]).code, 0);
    repository.file("dev/secret.yaml", &SECRET.replace("token", "login"));
    let run = repository.run(&["check", "."]);
    run.assert_code(1).assert_prints("dev): would be admitted, and not Ready");
}

#[test]
fn a_root_that_cannot_be_built_is_unreadable_unless_excluded() {
    let repository = with_contract("check-broken");
    let run = repository.overlay("dev", "- nowhere.yaml\n", &[]).run(&["check", "."]);
    run.assert_code(2).assert_prints("dev/kustomization.yaml:3");
    let excluded = repository.run(&["check", ".", "--exclude", "dev", "--exclude", "hack", "-o", "json"]);
    excluded.assert_code(0).assert_prints("UnusedSetting");
    let schema = repository.run(&["check", "--print-schema"]).json();
    assert_eq!(json_schema::faults(&schema, &excluded.json()), [""; 0]);
    assert_eq!(repository.file(".covenant.yaml", "check: {exclude: [dev]}\n").run(&["check", "."]).code, 0);
}

#[test]
fn a_contract_that_no_kustomization_lists_gets_a_note() {
    let repository = with_contract("check-left-out");
    let run = repository.file("prod/forgotten.yaml", &GOOD.replace("good", "forgotten")).run(&["check", "."]);
    run.assert_code(0).assert_prints("prod/forgotten.yaml:1");
}

#[test]
fn old_flag_builds_kustomizations_and_compares_each_overlay() {
    let repository = Repository::new("check-old");
    let invalid = GOOD.replace("{name: token}", "{name: token, minLength: 9, maxLength: 3}");
    for (folder, contract) in
        [("old/dev", GOOD), ("old/prod", &invalid), ("new/dev", GOOD), ("new/prod", &invalid)]
    {
        repository.kustomization(folder, "namespace: shop\n", &[("contract.yaml", contract)]);
    }
    let refused = || {
        repository.run(&["check", "new", "--old", "old", "-o", "json"]).json()["summary"]["invalid"].clone()
    };
    assert_eq!(refused(), 0);
    repository.file("new/dev/contract.yaml", &invalid);
    assert_eq!(refused(), 1);
}
