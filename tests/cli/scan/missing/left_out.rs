//! Tests `MakerLeftOut`, and the evidence that it needs.

use harness::assert_contains;

use crate::manifests::{SETTINGS, deployment, external, in_namespace, maker_in_shop, web_in_shop};
use crate::repository::Repository;
use crate::scan::{BASE, Outcome, expected};

#[test]
fn an_unlisted_external_secret_is_a_warning_even_if_an_operator_may_make_the_secret() {
    let repository = Repository::new("unlisted-or-presumed");
    let restore = "apiVersion: example.com/v1\nkind: Restore\nmetadata: {name: mail, namespace: shop}\n";
    repository.kustomization("app", "", &[("web.yaml", &web_in_shop()), ("restore.yaml", restore)]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
    repository.file("app/mail.yaml", &maker_in_shop("mail", "token"));
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut app/web.yaml:10 [app]"));
}

#[test]
fn an_unlisted_plain_secret_counts_only_if_it_comes_with_its_user() {
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\nstringData: {token: CANARY}\n";
    for (file, is_old, is_reported) in
        [("mail.yaml", false, true), ("mail.yaml", true, false), ("mail.example.yaml", false, false)]
    {
        let repository = Repository::new(&format!("unlisted-{file}-{is_old}"));
        repository.kustomization("app", "", &[("site.yaml", SETTINGS)]).commit();
        repository.file(&format!("app/{file}"), secret);
        if is_old {
            repository.commit();
        }
        repository.kustomization("app", "", &[("site.yaml", SETTINGS), ("web.yaml", &web_in_shop())]);
        let Outcome { findings, .. } = repository.scan(&BASE);
        assert_eq!(findings.contains("warning MakerLeftOut"), is_reported, "{file}: {findings}");
    }
}

/// If the two folders counted as environments of one application, `web` would get the warning `MakerLeftOut`.
#[test]
fn one_shared_service_account_does_not_prove_another_environment() {
    let repository = Repository::new("shared-account");
    let account = ("account.yaml", "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: runner}\n");
    repository.kustomization("web", "", &[account, ("web.yaml", &web_in_shop())]);
    repository.kustomization("platform", "", &[account, ("mail.yaml", &maker_in_shop("mail", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn a_maker_in_a_broken_root_silences_a_warning_only_in_its_namespace() {
    let repository = Repository::new("broken-elsewhere");
    repository
        .kustomization("app", "", &[("web.yaml", &web_in_shop())])
        .file("app/mail.yaml", &maker_in_shop("mail", "token"));
    for (namespace, warning) in [("shop", ""), ("billing", "warning MakerLeftOut app/web.yaml:10 [app]; ")] {
        repository.kustomization(
            "other",
            "- nowhere.yaml\n",
            &[("mail.yaml", &in_namespace(namespace, &external("mail", "token")))],
        );
        assert_eq!(repository.scan(&[]), expected(0, &format!("{warning}note RootBroken")));
    }
}

#[test]
fn an_overlay_with_its_own_role_for_creating_secrets_may_leave_a_maker_out() {
    let repository = Repository::with_overlays("creator", &[]);
    let role = |verb| {
        let rules = format!("[{{apiGroups: [''], resources: [secrets], verbs: [{verb}]}}]");
        format!(
            "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {{name: issuer}}\nrules: {rules}\n"
        )
    };
    let (maker, creator) = (external("mail", "token"), role("create"));
    let left_out = expected(0, "warning MakerLeftOut base/web.yaml:10 [prod]");

    repository.overlay("dev", "", &[("mail.yaml", &maker)]);
    repository.overlay("prod", "", &[("role.yaml", &role("get"))]);
    assert_eq!(repository.scan(&[]), left_out);

    repository.overlay("prod", "", &[("role.yaml", &creator)]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
    assert_eq!(repository.scan(&["--complete"]), expected(1, "error SecretNotMade base/web.yaml:10 [prod]"));

    // The warning must return once `dev` has the same Role. While only `prod` had a Role that can create Secrets, the scan
    // assumed that `prod` might create `mail` at run time.
    repository.overlay("dev", "", &[("mail.yaml", &maker), ("role.yaml", &creator)]);
    assert_eq!(repository.scan(&[]), left_out);
}

#[test]
fn makers_in_plain_folders_count_only_for_plain_folders_and_named_files() {
    let repository = Repository::new("stray");
    repository.file("examples/mail.yaml", &external("mail", "token"));
    repository.file("plain/web.yaml", &deployment("web", "mail", "token"));
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
    assert_eq!(repository.run(&["scan", "examples", "plain/web.yaml", "--complete"]).code, 0);
    repository.kustomization("app", "", &[("api.yaml", &deployment("api", "mail", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut app/api.yaml:10 [app]"));
}

#[test]
fn secret_for_flux_itself_may_be_applied_by_a_script() {
    let repository = Repository::new("bootstrap");
    repository.file("bootstrap/login.yaml", &external("login", "password"));
    let source = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\nmetadata: {name: shop}\nspec: {secretRef: {name: login}}\n";
    repository.kustomization("cluster", "", &[("source.yaml", source)]);
    assert!(!repository.scan(&[]).findings.contains("MakerLeftOut"));
    repository.kustomization("cluster", "", &[("web.yaml", &deployment("web", "login", "password"))]);
    assert!(repository.scan(&[]).findings.contains("MakerLeftOut"));
}

/// An unlisted ExternalSecret was probably forgotten. An unlisted plain Secret counts as an example.
#[test]
fn a_maker_in_an_unlisted_file_is_left_out_unless_it_is_an_example() {
    let repository = Repository::with_overlays("unlisted", &[]);
    repository.overlay("prod", "namespace: shop\n", &[]).file("base/mail.yaml", &external("mail", "token"));
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut base/web.yaml:10 [prod]"));
    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains("base/mail.yaml: add that file"), "{text}");
    repository.file("base/mail.yaml", "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\n");
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn an_unlisted_maker_is_found_in_a_subfolder() {
    let repository = Repository::with_overlays("unlisted-below", &[]);
    repository.overlay("prod", "namespace: shop\n", &[]);
    repository.file("base/secrets/mail.yaml", &external("mail", "token"));
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut base/web.yaml:10 [prod]"));
}

#[test]
fn the_advice_names_the_nearest_maker_and_never_moves_that_of_another_environment() {
    let repository = Repository::new("forgotten-folders");
    for site in ["east", "west"] {
        let application = format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {site}}}\n\
             spec: {{source: {{path: {site}/mail}}, destination: {{name: {site}}}}}\n"
        );
        repository.file(&format!("apps/{site}.yaml"), &application);
        repository.file(&format!("{site}/mail/web.yaml"), &web_in_shop());
        repository.file(&format!("{site}/mail/vault/mail.yaml"), &maker_in_shop("mail", "token"));
    }
    let advice_for = |site: &str| {
        let report = repository.run(&["scan", ".", "-o", "json"]).json();
        let mut findings = report["findings"].as_array().unwrap().iter();
        let finding = findings.find(|it| it["file"] == format!("./{site}/mail/web.yaml")).unwrap();
        finding["message"].as_str().unwrap().to_owned()
    };
    for site in ["east", "west"] {
        assert_contains(&advice_for(site), &[&format!("in ./{site}/mail/vault,"), "move that object"]);
    }

    std::fs::remove_dir_all(repository.path("west/mail/vault")).unwrap();
    assert_contains(&advice_for("west"), &["in ./east/mail/vault, another environment"]);
}
