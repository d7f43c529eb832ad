//! Tests the findings in what Flux and Argo CD deploy, and the notes about what the scan does not follow.

use crate::manifests::{FROM_SETTINGS, SETTINGS, deployment, external, flux, web_in_shop};
use crate::repository::Repository;
use crate::scan::expected;

const VALUES: &str = "env:\n- name: TOKEN\n  valueFrom:\n    secretKeyRef: {name: mail, key: tokn}\n";

fn application(name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {name}}}\nspec:\n  \
         destination: {{namespace: shop}}\n  {spec}\n"
    )
}

/// Tests rely on `spec` starting on line 6.
fn helm_release(spec: &str) -> String {
    format!(
        "---\napiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {{name: web, namespace: shop}}\nspec:\n  {spec}\n"
    )
}

fn flux_kustomization(spec: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: web}}\n\
         spec: {{sourceRef: {{kind: GitRepository, name: flux-system}}, targetNamespace: shop, {spec}}}\n"
    )
}

fn application_set(spec: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {{name: web}}\nspec:\n  {spec}\n  \
         template: {{spec: {{source: {{path: web}}, destination: {{namespace: shop}}}}}}\n"
    )
}

/// A repository whose folder `web` reads a key that its ExternalSecret lacks.
fn with_wrong_key(name: &str) -> Repository {
    let repository = Repository::new(name);
    repository.file("web/web.yaml", &deployment("web", "mail", "tokn"));
    repository.file("web/mail.yaml", &external("mail", "token"));
    repository
}

/// Returns the messages of the `NotFollowed` notes, and the severity of `KeyNotMade`.
fn not_followed(repository: &Repository) -> (String, String) {
    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    let field = |reason: &str, field: &str| {
        let findings =
            report["findings"].as_array().unwrap().iter().filter(|finding| finding["reason"] == reason);
        findings.map(|finding| finding[field].as_str().unwrap()).collect::<String>()
    };
    (field("NotFollowed", "message"), field("KeyNotMade", "severity"))
}

#[test]
fn a_field_that_is_not_followed_is_named() {
    let repository = with_wrong_key("unknown-fields");
    let list = "generators: [{list: {elements: [{}]}";

    for (deployer, name, severity) in [
        (flux_kustomization("path: web, newField: a"), "spec.newField", "warning"),
        (flux_kustomization("path: web, postBuild: {newField: a}"), "spec.postBuild.newField", "warning"),
        (application("web", "source: {path: web, plugin: {}}"), "source.plugin", "warning"),
        (
            application("web", "source: {path: web, directory: {newField: a}}"),
            "source.directory.newField",
            "warning",
        ),
        (application_set(&format!("{list}}}]\n  templatePatch: a")), "spec.templatePatch", "warning"),
        (
            application_set(&format!("{list}, selector: {{matchLabels: {{a: b}}}}}}]")),
            "selector of a generator",
            "warning",
        ),
        // These cannot change the objects in `web`.
        (application_set("generators: [{pullRequest: {}}]"), "the pullRequest generator", "error"),
        (application("web", "sourceHydrator: {drySource: {path: web}}"), "spec.sourceHydrator", "error"),
        (helm_release("postRenderers: [{kustomize: {}}]"), "spec.postRenderers", "error"),
    ] {
        let (message, found) = not_followed(repository.file("cluster/web.yaml", &deployer));
        assert!(message.contains(&format!("{name} is not followed")), "{name}: {message}");
        assert_eq!(found, severity, "{name}");
    }

    repository.file(
        "cluster/web.yaml",
        &application("web", "source: {path: web}\n  syncPolicy: {automated: {prune: true}}"),
    );
    assert_eq!(not_followed(&repository), (String::new(), "error".to_owned()));

    let (message, _) = not_followed(repository.file("web/more.jsonnet", "{}"));
    assert!(message.contains("web/more.jsonnet: jsonnet is not followed"), "{message}");
}

#[test]
fn flux_substitutes_variables_in_keys() {
    let repository = Repository::new("variable-keys");
    let generator = "secretGenerator: [{name: mail, literals: ['${APP}.token=q8Zr2LmW0x']}]\n";
    repository
        .file("cluster/web.yaml", &flux_kustomization("path: web, postBuild: {substitute: {APP: shop}}"));
    repository.kustomization("web", generator, &[("web.yaml", &deployment("web", "mail", "shop.token"))]);
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
    repository.file("web/web.yaml", &deployment("web", "mail", "token"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade web/web.yaml:10 [web]"));
}

#[test]
fn variables_from_a_config_map_of_another_root_are_unknown() {
    let repository = Repository::new("variables-elsewhere");
    let settings =
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {SECRET: queue, KEY: url}\n";
    let post_build = "postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}";
    repository.kustomization("settings", "", &[("settings.yaml", settings)]);
    repository.file("cluster/web.yaml", &flux_kustomization(&format!("path: web, {post_build}")));
    repository.file("web/mail.yaml", &external("mail", "token"));
    // Taking the defaults would pass the first reference, and fail the second.
    for (secret, key) in [("'${SECRET:=mail}'", "token"), ("mail", "'${KEY:=tokn}'")] {
        repository.file("web/web.yaml", &deployment("web", secret, key));
        let summary = &repository.run(&["scan", ".", "-o", "json"]).json()["summary"];
        let counts = [&summary["errors"], &summary["warnings"], &summary["references"]["evaluated"]];
        assert_eq!(counts, [0, 0, 0], "{secret} {key}");
    }
}

#[test]
fn a_changed_file_of_a_git_generator_counts_as_read() {
    let repository = Repository::new("generator-file");
    let set = application_set("generators: [{git: {files: [{path: 'teams/*.yaml'}]}}]");
    repository.file("cluster/web.yaml", &set).file("web/mail.yaml", &external("mail", "token"));
    repository.file("teams/shop.yaml", "size: 1\n").commit();
    assert_eq!(repository.file("teams/shop.yaml", "size: 2\n").scan(&["--base", "HEAD"]), expected(0, ""));
    repository.file("teams/shop.yml", "size: 2\n");
    assert_eq!(repository.scan(&["--base", "HEAD"]), expected(0, "note FileSkipped"));
}

#[test]
fn a_helm_release_takes_values_from_a_config_map() {
    let repository = Repository::new("values-from");
    let generator = "namespace: shop\nconfigMapGenerator:\n\
                     - {name: values, files: [values.yaml], options: {disableNameSuffixHash: true}}\n";
    let release = helm_release("valuesFrom: [{kind: ConfigMap, name: values}]");
    repository.kustomization(
        "web",
        generator,
        &[("release.yaml", &release), ("mail.yaml", &external("mail", "token"))],
    );
    repository.file("web/values.yaml", VALUES);
    assert_eq!(repository.scan(&[]), expected(0, "warning KeyNotMade web/values.yaml:4 [web]"));
    repository.file("web/release.yaml", &format!("{release}  values: {{env: []}}\n"));
    assert_eq!(repository.scan(&[]), expected(0, "note NoPodTemplate"));
}

#[test]
fn an_application_takes_values_from_files_and_parameters() {
    let repository = Repository::new("value-files");
    repository.file("secrets/mail.yaml", &external("mail", "token")).file("web/values.yaml", VALUES);
    let scan = |more: &str| {
        let chart =
            format!("{{repoURL: charts, chart: web, helm: {{valueFiles: [$own/web/values.yaml], {more}}}}}");
        let sources =
            format!("sources: [{{repoURL: own, path: secrets}}, {{repoURL: own, ref: own}}, {chart}]");
        repository.file("argo/web.yaml", &application("web", &sources)).scan(&[])
    };
    assert_eq!(scan(""), expected(0, "warning KeyNotMade web/values.yaml:4 [argo]"));
    assert_eq!(
        scan("parameters: [{name: 'env[0].valueFrom.secretKeyRef.key', value: token}]"),
        expected(0, "")
    );
}

#[test]
fn a_folder_that_deploys_itself_with_its_own_variables_is_one_root() {
    let repository = Repository::new("own-variables");
    repository.kustomization("flux-system", "", &[("sync.yaml", &flux("flux-system", "", FROM_SETTINGS))]);
    repository.file("site/site.yaml", SETTINGS).file("app/web.yaml", &web_in_shop());
    let summary = repository.run(&["scan", ".", "-o", "json"]).json()["summary"].take();
    assert_eq!((summary["roots"].as_u64(), summary["podTemplates"].as_u64()), (Some(1), Some(1)));
}

#[test]
fn a_pattern_in_value_files_is_expanded_after_a_reference_to_another_source() {
    let repository = Repository::new("referenced-pattern");
    let application = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: web}\nspec:\n  sources:\n  \
        - {repoURL: charts, chart: web, helm: {valueFiles: [$own/values/*.yaml]}}\n  - {repoURL: own, ref: own, path: secrets}\n";
    repository.file("apps/web.yaml", application).file("values/a.yaml", "existingSecret: mail\n");
    repository.file("secrets/mail.yaml", &external("mail", "token"));

    assert_eq!(repository.run(&["scan", ".", "-o", "json"]).json()["secrets"][0]["name"], "mail");
}
