//! Tests that `scan` does not take a placeholder, a namespace that nothing states, or a skipped file for a fact.

use crate::manifests::{
    FROM_SETTINGS, SETTINGS, deployment, external, flux, in_namespace, maker_in_shop, web_in_shop,
};
use crate::repository::Repository;
use crate::scan::{BASE, expected};

const ENCRYPTED: &str = "\0GITCRYPT\0CANARY";
const REPLACEMENTS: &str =
    "replacements: [{source: {kind: Namespace}, targets: [{select: {kind: Kustomization}}]}]\n";

fn results(repository: &Repository) -> Vec<String> {
    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    let secrets = report["secrets"].as_array().unwrap();
    secrets.iter().map(|secret| secret["result"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_key_with_a_placeholder_is_not_missing_and_not_fine() {
    let repository = Repository::new("unknown-key");
    let write = |made: &str, taken: &str| {
        let web = deployment("web", "mail", "token").replace("key: token", &format!("key: '{taken}'"));
        repository.kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", &external("mail", made))])
    };

    for (made, taken) in [("prod-token", "${ENV}-token"), ("'${ENV}-token'", "prod-token")] {
        assert_eq!(write(made, taken).scan(&[]), expected(0, ""));
        assert_eq!(results(&repository), ["KeysUnknown"]);
        assert_eq!(repository.scan(&["--complete"]).code, 1);
    }

    assert_eq!(results(write("'${ENV}-token'", "${ENV}-token")), ["Ok"]);
    // No value of the variable makes these two equal.
    assert_eq!(
        write("'${ENV}-token'", "login").scan(&[]),
        expected(1, "error KeyNotMade app/web.yaml:10 [app]")
    );
}

#[test]
fn a_placeholder_is_the_same_text_only_within_one_root() {
    let repository = Repository::new("unknown-namespace");
    let (web, mail) = (deployment("web", "mail", "token"), external("mail", "login"));
    let namespace = "namespace: ${TEAM}\n";
    repository.kustomization("app", namespace, &[("web.yaml", &web), ("mail.yaml", &mail)]);
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade app/web.yaml:10 [app]"));
    repository.git(&["clean", "-fdq"]);
    repository.kustomization("app", namespace, &[("web.yaml", &web)]);
    repository.kustomization("secrets", namespace, &[("mail.yaml", &mail)]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
    assert_eq!(results(&repository), ["MakerPresumed"]);
}

#[test]
fn a_namespace_that_nothing_states_is_not_the_wrong_one() {
    let repository = Repository::new("unstated");
    repository.file("README.md", "").commit();
    let web = in_namespace("shop", &deployment("web", "mail", "token"));
    repository.kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", &external("mail", "token"))]);
    assert_eq!(repository.scan(&BASE), expected(0, ""));
    assert_eq!(results(&repository), ["MakerPresumed"]);
    let stated = repository.scan(&["--base", "HEAD", "-n", "billing"]);
    assert_eq!(stated, expected(0, "warning SimilarSecret app/web.yaml:10 [app]"));
}

#[test]
fn flux_gives_no_namespace_to_an_object_that_states_none() {
    let repository = Repository::new("unstated-in-flux");
    let deploy = |more| repository.kustomization("cluster", more, &[("app.yaml", &flux("app", "app", ""))]);
    let web = in_namespace("shop", &deployment("web", "mail", "token"));
    repository.file("README.md", "").commit();
    repository.kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", &external("mail", "token"))]);
    assert_eq!(deploy("").scan(&BASE), expected(0, "warning SimilarSecret app/web.yaml:10 [app]"));
    // The skipped step may set `targetNamespace`.
    assert_eq!(deploy(REPLACEMENTS).scan(&BASE), expected(0, "note NotFollowed"));
}

#[test]
fn a_skipped_step_that_may_edit_a_flux_kustomization_lowers_errors_in_its_path() {
    let repository = Repository::new("inherited");
    let web = deployment("web", "mail", "token");
    repository.kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", &external("mail", "login"))]);
    let deploy = |more| repository.kustomization("cluster", more, &[("app.yaml", &flux("app", "app", ""))]);
    let finding = "KeyNotMade app/web.yaml:10 [app]; note NotFollowed";
    assert_eq!(deploy(REPLACEMENTS).scan(&[]), expected(0, &format!("warning {finding}")));
    // A remote base only adds objects beside the deployer.
    let remote = "- https://git.example.com/shop//base\n";
    assert_eq!(deploy(remote).scan(&[]), expected(1, &format!("error {finding}")));
}

#[test]
fn a_maker_whose_namespace_a_skipped_step_sets_is_not_removed() {
    let repository = Repository::new("replaced-namespace");
    let web = in_namespace("shop", &deployment("web", "mail", "token"));
    repository.kustomization("web", "", &[("web.yaml", &web)]);
    repository.file("secrets/mail.yaml", &external("mail", "token"));
    let stated = flux("secrets", "secrets", ", targetNamespace: shop");
    repository.kustomization("cluster", "", &[("secrets.yaml", &stated)]).commit();
    repository.kustomization("cluster", REPLACEMENTS, &[("secrets.yaml", &flux("secrets", "secrets", ""))]);
    assert_eq!(repository.scan(&BASE), expected(0, "note NotFollowed"));
}

#[test]
fn the_makers_of_a_root_that_does_not_build_are_not_removed() {
    let repository = Repository::with_overlays("unbuilt", &[]);
    let mail = external("mail", "token");
    repository.kustomization("secrets", "", &[("mail.yaml", &mail)]).commit();
    repository.kustomization("secrets", "- nowhere.yaml\n", &[("mail.yaml", &mail)]);
    assert_eq!(
        repository.scan(&BASE),
        expected(1, "error RootBroken secrets/kustomization.yaml:3 [secrets]")
    );
    assert_eq!(results(&repository), ["MakerPresumed"]);
}

#[test]
fn a_root_that_does_not_build_at_the_base_is_named() {
    let repository = Repository::with_overlays("unbuilt-base", &[]);
    repository.overlay("prod", "- nowhere.yaml\n", &[("mail.yaml", &external("mail", "login"))]).commit();
    repository.overlay("prod", "", &[("mail.yaml", &external("mail", "login"))]);
    assert_eq!(
        repository.scan(&BASE),
        expected(0, "note KeyNotMade base/web.yaml:10 [prod]; note RootBroken")
    );
    let text = repository.run(&["scan", ".", "--base", "HEAD"]).out;
    assert!(text.contains("may not be new"), "{text}");
    assert!(text.contains("may not notice if your change removes"), "{text}");
}

#[test]
fn a_skipped_file_in_a_plain_folder_lowers_no_error_about_its_secrets() {
    let repository = Repository::new("plain-skipped");
    repository.file("app/web.yaml", &deployment("web", "mail", "token"));
    repository.file("app/mail.yaml", &external("mail", "login")).file("app/other.yaml", ENCRYPTED);
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade app/web.yaml:10 [app]; note NotFollowed"));
}

#[test]
fn check_does_not_call_a_key_missing_if_a_placeholder_may_expand_to_it() {
    let repository = Repository::new("unknown-check");
    let contract = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: mail}\n\
                    spec: {secretRef: {name: mail}, requiredKeys: [{name: prod-token}]}\n";
    for (key, code) in [("dev-token", 1), ("${ENV}-token", 0)] {
        let secret =
            format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\nstringData:\n  {key}: CANARY\n");
        repository.kustomization("app", "", &[("contract.yaml", contract), ("mail.yaml", &secret)]);
        assert_eq!(repository.run(&["check", "."]).code, code, "{key}");
    }
}

#[test]
fn a_finding_that_a_missing_namespace_hid_at_the_base_is_not_called_new() {
    let repository = Repository::new("placed");
    let (web, mail) = (deployment("web", "mail", "token"), in_namespace("shop", &external("mail", "login")));
    repository.kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", &mail)]).commit();
    repository.file("app/web.yaml", &in_namespace("shop", &web));
    assert_eq!(repository.scan(&BASE), expected(0, "note KeyNotMade app/web.yaml:10 [app]"));
}

#[test]
fn a_replacement_of_the_path_silences_maker_left_out_but_one_of_the_namespace_does_not() {
    let repository = Repository::new("replaced-left-out");
    repository.kustomization("web", "", &[("web.yaml", &deployment("web", "mail", "token"))]);
    repository.kustomization("mail", "", &[("mail.yaml", &external("mail", "token"))]);
    let web = flux("web", "web", "");

    let scan = |entry: &str| {
        let more = format!("replacements: [{entry}]\n");
        repository.kustomization(
            "north",
            &more,
            &[("web.yaml", &web), ("mail.yaml", &flux("mail", "mail", ""))],
        );
        repository.kustomization("south", &more, &[("web.yaml", &web)]).run(&["scan", "."]).out
    };
    let setting = |field| {
        format!("{{source: {{kind: Namespace}}, targets: [{{select: {{}}, fieldPaths: [{field}]}}]}}")
    };

    let text = scan(&setting("spec.path"));
    assert!(!text.contains("MakerLeftOut"), "{text}");
    assert!(text.contains("in at least one environment"), "{text}");

    let namespace = setting("spec.targetNamespace");
    repository.file("one.yaml", &namespace).file("list.yaml", &format!("- {namespace}"));
    for entry in [namespace.as_str(), "{path: ../one.yaml}", "{path: ../list.yaml}"] {
        let text = scan(entry);
        assert!(text.contains("MakerLeftOut"), "{entry}: {text}");
    }
}

#[test]
fn skipped_replacements_lower_an_error_only_if_flux_takes_variables_from_their_folder() {
    let repository = Repository::new("other-replacements");
    repository.kustomization(
        "app",
        "",
        &[("web.yaml", &web_in_shop()), ("mail.yaml", &maker_in_shop("mail", "login"))],
    );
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
        repository.kustomization(
            "app",
            "",
            &[("web.yaml", &web_in_shop()), ("mail.yaml", &maker_in_shop("mial", "token"))],
        );
        assert_eq!(
            repository.scan(&BASE),
            expected(0, &format!("{severity} SimilarSecret app/web.yaml:10 [app]"))
        );
    }
}

#[test]
fn a_skipped_build_step_turns_errors_into_warnings_only_in_its_root() {
    let repository = Repository::with_overlays("remote", &["dev"]);
    let wrong = external("mail", "login");
    repository.overlay("prod", "- https://git.example.com/shop//base?ref=v1\n", &[("mail.yaml", &wrong)]);
    let finding = "KeyNotMade base/web.yaml:10";
    assert_eq!(repository.scan(&[]), expected(0, &format!("warning {finding} [prod]; note NotFollowed")));
    assert_eq!(
        repository.scan(&["--complete"]),
        expected(1, &format!("error {finding} [prod]; note NotFollowed"))
    );
    repository.file("dev/mail.yaml", &wrong);
    assert_eq!(
        repository.scan(&[]),
        expected(1, &format!("error {finding} [dev]; warning {finding} [prod]; note NotFollowed"))
    );
}

#[test]
fn no_warning_if_a_skipped_build_step_could_provide_the_secret() {
    let repository = Repository::with_overlays("guess", &["dev"]);
    repository.overlay("prod", "- https://git.example.com/shop//secrets?ref=v1\n", &[]);
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
    let replacements =
        "replacements: [{source: {kind: Deployment}, targets: [{select: {kind: ExternalSecret}}]}]\n";
    repository.overlay("prod", replacements, &[("mail.yaml", &external("mial", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
}

#[test]
fn a_label_transformer_lowers_no_error_and_patches_see_its_labels() {
    let repository = Repository::with_overlays("transformer", &[]);
    let transformer = |kind| {
        format!(
            "apiVersion: builtin\nkind: {kind}\nlabels: {{a: b}}\nfieldSpecs: [{{path: metadata/labels, create: true}}]\n"
        )
    };
    repository.overlay("prod", "transformers: [t.yaml]\n", &[("mail.yaml", &external("mail", "login"))]);
    assert_eq!(repository.file("prod/t.yaml", &transformer("PatchTransformer")).scan(&[]).code, 0);
    repository.file("prod/t.yaml", &transformer("LabelTransformer"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
    let patch = "resources: [../prod]\npatches:\n- target: {kind: ExternalSecret, labelSelector: a=b}\n  \
                 patch: '[{op: replace, path: /spec/data/0/secretKey, value: token}]'\n";
    assert_eq!(repository.file("top/kustomization.yaml", patch).scan(&[]), expected(0, ""));
}

#[test]
fn the_variables_of_a_script_are_placeholders() {
    let repository = Repository::with_overlays("script-variables", &["prod"]);
    let role = |namespace: &str| {
        format!(
            "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata:\n  name: a\n  namespace: {namespace}\n"
        )
    };
    let template = repository.file("hack/role.yaml", &role("{{ ns }}")).scan(&[]);
    assert_eq!(template.code, 0);

    for namespace in ["%NS%", "@NS@", "@@NS@@", "@project.name@-test"] {
        assert_eq!(repository.file("hack/role.yaml", &role(namespace)).scan(&[]), template, "{namespace}");
    }
    for (namespace, code) in [("%NS", 2), ("@shop", 2), ("%NS%", 0)] {
        assert_eq!(repository.file("rbac/role.yaml", &role(namespace)).scan(&[]).code, code, "{namespace}");
    }

    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\ndata: {password: '%PASSWORD%'}\n";
    assert_eq!(repository.file("hack/role.yaml", secret).scan(&[]).code, 0);
}
