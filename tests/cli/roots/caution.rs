//! Tests that a guess or an unknown covers only what it can change, and that findings across roots need evidence.

use super::{Repository, deployment, expected, external, flux, in_namespace};

const BASE: [&str; 2] = ["--base", "HEAD"];
const SETTINGS: &str = "apiVersion: v1\nkind: Secret\nmetadata: {name: site, namespace: flux-system}\nstringData: {MAIL_PASS: CANARY}\n";
const FROM_SETTINGS: &str = ", postBuild: {substituteFrom: [{kind: Secret, name: site}]}";

fn web() -> String {
    in_namespace("shop", &deployment("web", "mail", "token"))
}

fn maker(name: &str, key: &str) -> String {
    in_namespace("shop", &external(name, key))
}

#[test]
fn an_unlisted_external_secret_is_a_warning_even_if_an_operator_may_make_the_secret() {
    let repository = Repository::new("unlisted-or-presumed");
    let restore = "apiVersion: example.com/v1\nkind: Restore\nmetadata: {name: mail, namespace: shop}\n";
    repository.kustomization("app", "", &[("web.yaml", &web()), ("restore.yaml", restore)]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
    repository.file("app/mail.yaml", &maker("mail", "token"));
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
        repository.kustomization("app", "", &[("site.yaml", SETTINGS), ("web.yaml", &web())]);
        let (_, findings) = repository.scan(&BASE);
        assert_eq!(findings.contains("warning MakerLeftOut"), is_reported, "{file}: {findings}");
    }
}

#[test]
fn skipped_replacements_lower_an_error_only_if_flux_takes_variables_from_their_folder() {
    let repository = Repository::new("other-replacements");
    repository.kustomization("app", "", &[("web.yaml", &web()), ("mail.yaml", &maker("mail", "login"))]);
    repository.kustomization(
        "cluster/site",
        "replacements: [{path: names.yaml}]\n",
        &[("site.yaml", SETTINGS)],
    );
    let deploy =
        |more| repository.kustomization("cluster", "- site\n", &[("app.yaml", &flux("app", "app", more))]);
    let finding = "KeyNotMade app/web.yaml:10 [app]; note NotFollowed";
    assert_eq!(deploy("").scan(&[]), expected(1, &format!("error {finding}")));
    assert_eq!(deploy(FROM_SETTINGS).scan(&[]), expected(0, &format!("warning {finding}")));
}

/// At the base, `${NAME}` could have been `mail`, so the finding may be old. `old-${ZONE}` could not.
#[test]
fn a_placeholder_that_is_gone_hid_only_the_names_that_fit_it() {
    for (old, severity) in [("'old-${ZONE}'", "warning"), ("'${NAME}'", "note")] {
        let repository = Repository::new(&format!("gone-placeholder-{severity}"));
        repository.kustomization("app", "", &[("old.yaml", &deployment("old", old, "token"))]).commit();
        repository.git(&["rm", "-q", "app/old.yaml"]);
        repository.kustomization("app", "", &[("web.yaml", &web()), ("mail.yaml", &maker("mial", "token"))]);
        assert_eq!(
            repository.scan(&BASE),
            expected(0, &format!("{severity} SimilarSecret app/web.yaml:10 [app]"))
        );
    }
}

/// If the two folders counted as environments of one application, `web` would get the warning `MakerLeftOut`.
#[test]
fn one_shared_service_account_does_not_prove_another_environment() {
    let repository = Repository::new("shared-account");
    let account = ("account.yaml", "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: runner}\n");
    repository.kustomization("web", "", &[account, ("web.yaml", &web())]);
    repository.kustomization("platform", "", &[account, ("mail.yaml", &maker("mail", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn a_folder_that_deploys_itself_with_its_own_variables_is_one_root() {
    let repository = Repository::new("own-variables");
    repository.kustomization("flux-system", "", &[("sync.yaml", &flux("flux-system", "", FROM_SETTINGS))]);
    repository.file("site/site.yaml", SETTINGS).file("app/web.yaml", &web());
    let summary = repository.run(&["scan", ".", "-o", "json"]).json()["summary"].take();
    assert_eq!((summary["roots"].as_u64(), summary["podTemplates"].as_u64()), (Some(1), Some(1)));
}

#[test]
fn a_flux_variable_is_reported_only_if_all_sources_are_known() {
    const WARNING: &str = "warning VariableNotDefined app/web.yaml:4 [app]";
    let repository = Repository::new("undefined-variable");
    let with_unread_source = FROM_SETTINGS.replace('[', "[{kind: ConfigMap, name: other}, ");

    for (sources, text, findings) in [
        (FROM_SETTINGS, "${MAIL_PASSWORD}", WARNING),
        (FROM_SETTINGS, "${MIAL_PASS}", WARNING),
        (FROM_SETTINGS, "${MAIL_PASS} $${MIAL_PASS} ${MAIL_PAS:=none} ${HOME}", ""),
        (&with_unread_source, "${MIAL_PASS}", ""),
    ] {
        repository.kustomization(
            "cluster",
            "",
            &[("site.yaml", SETTINGS), ("app.yaml", &flux("app", "app", sources))],
        );
        let pod = format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{name: web}}\nspec: {{containers: [{{args: ['{text}']}}]}}\n"
        );

        assert_eq!(repository.file("app/web.yaml", &pod).scan(&[]), expected(0, findings), "{text}");
        let report = repository.run(&["scan", ".", "-o", "json"]).json();
        assert_eq!(report["secrets"][0]["result"] == "Ok", findings.is_empty(), "{report}");
    }
}

#[test]
fn makers_in_two_roots_conflict_only_in_one_cluster() {
    let repository = Repository::new("rivals");
    repository.kustomization("app", "", &[("web.yaml", &web()), ("mail.yaml", &maker("mail", "token"))]);
    let renamed = maker("post", "login").replace("spec: {", "spec: {target: {name: mail}, ");

    for (second, more, is_reported) in [
        (&renamed, "", true),
        (&maker("mail", "login"), "", true),
        (&maker("mail", "token"), "", false),
        (&renamed, ", kubeConfig: {configMapRef: {name: edge}}", false),
    ] {
        repository.kustomization("post", "", &[("mail.yaml", second)]);
        repository.kustomization(
            "cluster",
            "",
            &[("app.yaml", &flux("app", "app", "")), ("post.yaml", &flux("post", "post", more))],
        );

        let findings = if is_reported { "warning MakerConflict post/mail.yaml:1 [post]" } else { "" };
        assert_eq!(repository.scan(&[]), expected(0, findings), "{second}{more}");
    }
}

/// Folders with equally named workloads count as overlays for different clusters, so their makers do not conflict.
#[test]
fn a_plain_folder_may_deploy_each_overlay_to_its_own_cluster() {
    let repository = Repository::new("rivals-of-plain-folder");
    for (are_overlays, findings) in [(true, ""), (false, "warning MakerConflict two/mail.yaml:1 [two]")] {
        for folder in ["one", "two"] {
            let name = if are_overlays { "web" } else { folder };
            let [web, worker] = [name, &format!("{name}-worker")]
                .map(|it| in_namespace("shop", &deployment(it, "mail", folder)));
            repository.kustomization(
                folder,
                "",
                &[("web.yaml", &web), ("worker.yaml", &worker), ("mail.yaml", &maker("mail", folder))],
            );
            repository.file(&format!("cluster/{folder}.yaml"), &flux(folder, folder, ""));
        }

        assert_eq!(repository.scan(&[]), expected(0, findings));
    }
}

#[test]
fn a_maker_in_a_broken_root_silences_a_warning_only_in_its_namespace() {
    let repository = Repository::new("broken-elsewhere");
    repository
        .kustomization("app", "", &[("web.yaml", &web())])
        .file("app/mail.yaml", &maker("mail", "token"));
    for (namespace, warning) in [("shop", ""), ("billing", "warning MakerLeftOut app/web.yaml:10 [app]; ")] {
        repository.kustomization(
            "other",
            "- nowhere.yaml\n",
            &[("mail.yaml", &in_namespace(namespace, &external("mail", "token")))],
        );
        assert_eq!(repository.scan(&[]), expected(0, &format!("{warning}note RootBroken")));
    }
}
