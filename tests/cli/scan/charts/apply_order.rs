//! The order in which Helm and Argo CD apply a Secret and the workload that needs it.

use harness::assert_contains;

use super::deployed::helm_release;
use super::{Report, Repository, application, external};

const LATE: &str = "MakerTooLate";
const DELETED: &str = "MakerDeleted";
const PRE: &str = "helm.sh/hook: pre-install";
const TEMPORARY: &str = "helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded";
const WAVE_1: &str = "argocd.argoproj.io/sync-wave: '1'";

/// The workload's kind and name, its annotations, those of the Secret, and the findings under Helm and under Argo CD.
const CASES: &[(&str, &str, &str, [&str; 2])] = &[
    ("Job/z", PRE, "", [LATE, LATE]),
    ("Job/z", PRE, PRE, ["", ""]),
    ("Job/db", PRE, PRE, ["", ""]),
    ("Job/a", PRE, PRE, [LATE, ""]),
    ("Job/a", PRE, "helm.sh/hook: pre-install, helm.sh/hook-weight: '-1'", ["", ""]),
    ("Job/z", PRE, "helm.sh/hook: pre-install, helm.sh/hook-weight: '1'", [LATE, LATE]),
    ("Job/z", PRE, "helm.sh/hook: pre-upgrade", [LATE, ""]),
    ("Job/z", "helm.sh/hook: pre-upgrade", "", ["", LATE]),
    ("Job/z", "helm.sh/hook: post-install", "", ["", ""]),
    ("Job/z", "helm.sh/hook: pre-delete", TEMPORARY, ["", ""]),
    ("Job/z", "helm.sh/hook: pre-install, argocd.argoproj.io/hook: Sync", "", [LATE, ""]),
    ("Job/z", "argocd.argoproj.io/hook: PreSync", "argocd.argoproj.io/sync-wave: '-9'", ["", LATE]),
    ("Job/z", PRE, TEMPORARY, ["", ""]),
    ("Job/z", "helm.sh/hook: post-install", TEMPORARY, [DELETED, ""]),
    ("Deployment/z", "", TEMPORARY, [DELETED, DELETED]),
    ("Deployment/z", "", "helm.sh/hook: post-install", ["", LATE]),
    ("Deployment/z", "", WAVE_1, ["", LATE]),
    ("Deployment/z", WAVE_1, WAVE_1, ["", ""]),
    ("Deployment/z", "argocd.argoproj.io/sync-wave: '${WAVE}'", WAVE_1, ["", ""]),
    ("CronJob/z", "", WAVE_1, ["", ""]),
];

/// `reference` is the content of a `secretKeyRef`.
fn workload(kind_and_name: &str, annotations: &str, reference: &str) -> String {
    let (kind, name) = kind_and_name.split_once('/').unwrap();
    let group = if kind == "Deployment" { "apps" } else { "batch" };
    let variable = format!("{{name: A, valueFrom: {{secretKeyRef: {{{reference}}}}}}}");
    let mut spec = format!("{{template: {{spec: {{containers: [{{name: app, env: [{variable}]}}]}}}}}}");
    if kind == "CronJob" {
        spec = format!("{{jobTemplate: {{spec: {spec}}}}}");
    }
    format!(
        "---\napiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: {name}, annotations: {{{annotations}}}}}\nspec: {spec}\n"
    )
}

fn secret(name: &str, annotations: &str, key: &str) -> String {
    format!(
        "---\napiVersion: v1\nkind: Secret\nmetadata: {{name: {name}, annotations: {{{annotations}}}}}\nstringData: {{{key}: s3cr3t-one}}\n"
    )
}

#[test]
fn each_installer_has_its_own_order() {
    let repository = Repository::for_helm("order");
    repository.chart("web", "");
    for (number, (user, of_user, of_secret, _)) in CASES.iter().enumerate() {
        let name = format!("db{number}");
        let user = workload(&format!("{user}{number}"), of_user, &format!("name: {name}, key: pin"));
        repository.file(&format!("web/templates/{number}.yaml"), &(user + &secret(&name, of_secret, "pin")));
    }

    let reports =
        [repository.deploy_with_flux("").scan_with_helm(&[]), repository.deploy("{}").scan_with_helm(&[])];
    for (number, case @ (.., expected)) in CASES.iter().enumerate() {
        let found = reports.each_ref().map(|report| {
            let findings = report.findings().into_iter().filter(|it| it.contains(&format!("/{number}.yaml")));
            findings
                .map(|it| it.strip_prefix("warning ").unwrap().split(' ').next().unwrap().to_owned())
                .collect::<String>()
        });
        assert_eq!(&found, expected, "{case:?}");
    }
}

#[test]
fn a_release_without_hooks_does_not_stand_for_one_with_hooks() {
    let repository = Repository::for_helm("two-installers");
    let objects = workload("Job/z", PRE, "name: db, key: pin") + &secret("db", "", "pin");
    repository.chart("web", "").file("web/templates/all.yaml", &objects);

    for settings in [["install: {disableHooks: true}", ""], ["", "install: {disableHooks: true}"]] {
        for (cluster, more) in ["dev", "prod"].into_iter().zip(settings) {
            repository.file(&format!("clusters/{cluster}/web.yaml"), &helm_release("web", "", more));
        }
        assert_contains(&repository.scan_with_helm(&[]).findings().concat(), &[LATE]);
    }
}

#[test]
fn a_temporary_copy_serves_the_hook_and_does_not_replace_the_secret() {
    let repository = Repository::for_helm("hook-copy");
    let users =
        workload("Job/z", PRE, "name: db, key: admin") + &workload("Deployment/z", "", "name: db, key: pin");
    let copy = secret("db", TEMPORARY, "admin");
    let original = secret("db", "", "pin");
    for [first, second] in [[&copy, &original], [&original, &copy]] {
        repository.file("all.yaml", &format!("{users}{first}{second}"));
        let run = repository.run_with_each_helm(&["scan", "all.yaml", "--complete", "--strict"]);
        run.assert_code(0).assert_prints("1 of 2 references evaluated");
    }
}

#[test]
fn a_temporary_copy_without_the_key_does_not_serve_the_hook() {
    let repository = Repository::for_helm("hook-copy-key");
    let objects = [
        workload("Job/z", PRE, "name: db, key: pin"),
        secret("db", TEMPORARY, "admin"),
        secret("db", "", "pin"),
    ];
    let report = repository
        .file("all.yaml", &objects.concat())
        .run_with_each_helm(&["scan", "all.yaml", "-o", "json"])
        .json();
    assert_eq!(report["findings"][0]["reason"], LATE, "{report}");
}

#[test]
fn the_order_matters_only_for_a_required_secret_of_the_same_application() {
    let repository = Repository::for_helm("order-scope");
    let job = |more: &str| workload("Job/z", PRE, &format!("name: db, key: pin{more}"));
    repository.file("web/job.yaml", &job("")).file("web/db.yaml", &secret("db", "", "pin"));
    // kubectl ignores Helm's hooks.
    repository.scan_without_helm(&[]).assert(0, &[]);
    repository.deploy("{}").scan_without_helm(&[]).assert(0, &["warning MakerTooLate web/job.yaml:5"]);
    repository.scan_without_helm(&["--made-elsewhere", "db"]).assert(0, &[]);
    repository.file("web/job.yaml", &job(", optional: true")).scan_without_helm(&[]).assert(0, &[]);
    repository
        .file("web/job.yaml", &job(""))
        .file("web/db.yaml", "")
        .file("keys/db.yaml", &secret("db", "", "pin"))
        .file("apps/keys.yaml", &application("keys", "{}"));
    assert_eq!(repository.scan_without_helm(&[]).assert(0, &[]).secrets(), ["shop/db Ok"]);
}

/// The message of the one finding `MakerTooLate`.
fn advice(report: &Report) -> &str {
    let mut findings = report.json["findings"].as_array().unwrap().iter();
    findings.find(|it| it["reason"] == LATE).unwrap()["message"].as_str().unwrap()
}

fn tenant(annotations: &str) -> String {
    format!(
        "---\napiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: PostgreSQLTenant\n\
         metadata: {{name: shop, annotations: {{{annotations}}}}}\n\
         spec: {{provision: {{instanceRef: {{name: main}}}}, secretName: db}}\n"
    )
}

#[test]
fn a_migration_gets_the_advice_that_works_with_its_installer() {
    let repository = Repository::for_helm("order-advice");
    let migration = |annotations: &str| {
        workload("Job/migrate", annotations, "name: db, key: pin") + &secret("db", WAVE_1, "pin")
    };
    repository.chart("web", "");

    // Nothing deploys the chart yet, and an annotation of Argo CD does not rule out Helm.
    repository.file("web/templates/all.yaml", &migration(PRE));
    assert_contains(advice(&repository.scan_with_helm(&[])), &["works with both Helm and Argo CD"]);

    let under_helm = repository.deploy_with_flux("").scan_with_helm(&[]);
    assert_contains(
        advice(&under_helm),
        &["a Job that is no hook and whose name ends in -{{ .Release.Revision }}"],
    );

    // The weight still counts as the wave after the Job has become a Sync hook.
    for annotations in [PRE, "argocd.argoproj.io/hook: Sync, helm.sh/hook-weight: '-5'"] {
        repository.file("web/templates/all.yaml", &migration(annotations));
        let under_argo = repository.deploy("{}").scan_with_helm(&[]);
        assert_contains(
            advice(&under_argo),
            &["a Sync hook with the sync-wave \"1\", and give the workloads"],
        );
    }
}

#[test]
fn an_external_secret_moves_to_an_earlier_wave_with_its_store() {
    let repository = Repository::for_helm("order-store");
    let maker = external("db", "pin").replace("  namespace: shop", &format!("  annotations: {{{WAVE_1}}}"));
    repository.file("all.yaml", &(maker + &workload("Deployment/web", "", "name: db, key: pin")));

    assert_contains(advice(&repository.scan_without_helm(&[])), &["\"db\" and its store a lower wave"]);
}

#[test]
fn a_tenant_is_never_advised_as_a_hook() {
    const PRE_SYNC: &str = "argocd.argoproj.io/hook: PreSync";
    let repository = Repository::for_helm("order-tenant");
    let job = workload("Job/migrate", PRE_SYNC, "name: db, key: password");

    let plain = repository.file("all.yaml", &(tenant("") + &job)).scan_without_helm(&[]);
    assert_contains(advice(&plain), &["a Sync hook", "Never make a Tenant a hook"]);

    let hooked = tenant(&format!("{PRE_SYNC}, {WAVE_1}"));
    let hooked = repository.file("all.yaml", &(hooked + &job)).scan_without_helm(&[]);
    assert_contains(advice(&hooked), &["remove the hook annotations from PostgreSQLTenant"]);
}

#[test]
fn a_secret_that_is_absent_at_some_event_is_not_fine() {
    let repository = Repository::for_helm("order-absent");
    for (user, of_user, of_secret, result) in [
        ("Deployment/z", "", "helm.sh/hook: pre-upgrade", "MakerPresumed"),
        ("Deployment/z", "", "argocd.argoproj.io/hook: Skip", "MakerPresumed"),
        ("Job/z", "helm.sh/hook: 'pre-install,pre-upgrade'", TEMPORARY, "MakerPresumed"),
        ("Job/z", "helm.sh/hook: post-delete", "", "MakerPresumed"),
        ("Job/z", "helm.sh/hook: pre-delete", "", "Ok"),
        ("Job/z", PRE, TEMPORARY, "Ok"),
    ] {
        repository.file(
            "all.yaml",
            &(workload(user, of_user, "name: db, key: pin") + &secret("db", of_secret, "pin")),
        );

        let report = repository.run_with_each_helm(&["scan", "all.yaml", "-o", "json"]).json();
        assert_eq!(report["secrets"][0]["result"], result, "{of_user}; {of_secret}");
    }
}
