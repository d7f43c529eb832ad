//! Tests that the folders of an Argo CD Application or ApplicationSet are built with that object's settings.

use super::{Repository, assert_outline};

/// Returns the YAML of an Argo CD object. Keep the YAML two lines long, because the tests assert line numbers.
fn argo(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: argoproj.io/v1alpha1, kind: {kind}, metadata: {{name: {name}}}, spec: {{{spec}}}}}"
    )
}

/// Returns an ApplicationSet whose Applications are named after their namespace. `more` is the start of its spec.
fn set(more: &str, generator: &str, path: &str, namespace: &str) -> String {
    let spec = format!("source: {{path: '{path}'}}, destination: {{namespace: '{namespace}'}}");
    let template = format!("{{metadata: {{name: '{namespace}'}}, spec: {{{spec}}}}}");
    argo("ApplicationSet", "set", &format!("{more} generators: [{generator}], template: {template}"))
}

/// Returns the outline of a repository that has `deployers`, the files in `more`, and one Pod in each of `folders`. Leaves out
/// the stray roots.
fn deployed(deployers: &str, folders: &[&str], more: &str) -> Vec<String> {
    let pods: Vec<_> = folders.iter().map(|folder| format!("== {folder}/pod.yaml\n@Pod p")).collect();
    let repository =
        Repository::with_files(&format!("== argo/all.yaml\n{deployers}\n{}\n{more}", pods.join("\n")));
    let mut outline = repository.outline(&repository.read());
    outline.retain(|line| !line.contains(" stray: "));
    outline
}

const GO: &str = "goTemplate: true,";

#[test]
fn a_missing_path_is_a_broken_root_only_if_the_source_is_this_repository() {
    let application = |name: &str, url: &str, path: &str| {
        argo("Application", name, &format!("source: {{repoURL: '{url}', path: {path}}}"))
    };
    let applications = [
        application("web", "git@example.com:shop/config.git", "web"),
        application("mail", "git@example.com:shop/config.git", "mail"),
        application("gone", "https://example.com/shop/config", "gone"),
        application("top", "https://example.com/shop/config", "."),
        application("same-path", "https://example.com/other/app", "web"),
        application("jobs", "https://example.com/other/app", "jobs"),
    ];

    assert_eq!(
        deployed(&applications.join("\n"), &["web", "mail"], ""),
        [
            "gone broken: Missing at argo/all.yaml:6",
            "mail: p",
            "web: p",
            "Remote at argo/all.yaml:8",
            "Remote at argo/all.yaml:10",
            "Remote at argo/all.yaml:12",
        ],
    );
}

#[test]
fn the_sources_of_an_application_are_one_root_and_the_last_definition_wins() {
    let files = format!(
        "
== plain/a.yaml
@Pod x-e
@Namespace shop
---
{{apiVersion: v1, kind: Pod, metadata: {{name: b, namespace: own}}}}
== plain/skipped.yaml
# +argocd:skip-file-rendering
@Pod skipped
== plain/sub/c.yaml
@Pod c
== plain/sub/d-test.yaml
@Pod d
== built/kustomization.yaml
resources: [e.yaml]
== built/e.yaml
@Pod e
@Pod f
== argo/all.yaml
{}",
        argo(
            "Application",
            "shop",
            "destination: {namespace: shop}, sources: [{path: built, kustomize: {namePrefix: x-}}, \
             {path: plain, directory: {recurse: true, exclude: '{*-test.yaml,*.json}'}}]"
        ),
    );

    assert_outline(
        &files,
        &[
            "argo stray: shop",
            "built: shop/x-f, shop/x-e, shop, own/b, shop/c",
            "plain stray: skipped",
            "plain/sub stray: d",
        ],
    );
}

#[test]
fn directory_settings_turn_kustomize_off() {
    let kustomization = "== web/kustomization.yaml\nnamePrefix: x-\nresources: [pod.yaml]";
    let outline = |directory: &str| {
        let spec = format!("destination: {{namespace: shop}}, source: {{path: web, directory: {directory}}}");
        deployed(&argo("Application", "web", &spec), &["web"], kustomization).pop().unwrap()
    };
    assert_eq!(outline("{exclude: kustomization.yaml}"), "web (Application web): shop/p");
    assert_eq!(outline("{recurse: false}"), "web: shop/x-p");
}

#[test]
fn a_kustomization_that_is_applied_as_a_manifest_fails() {
    let kustomization = "== web/kustomization.yaml\napiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n\
                         resources: [pod.yaml]";
    let application = argo("Application", "web", "source: {path: web, directory: {recurse: true}}");
    let outline = deployed(&application, &["web"], kustomization).pop().unwrap();
    assert_eq!(outline, "web (Application web) broken: Invalid at web/kustomization.yaml:1");
}

#[test]
fn the_globs_of_a_generator_have_no_braces_and_two_stars_need_a_folder() {
    let files = "== apps/config.json\n{}\n== apps/web/config.json\n{}";
    for (items, expected) in [
        ("directories: [{path: 'apps/{web,mail}'}]", &[][..]),
        ("files: [{path: 'apps/{web,mail}/config.json'}]", &[]),
        ("files: [{path: 'apps/**/config.json'}]", &["apps/web: shop/p"]),
    ] {
        let set = set("", &format!("{{git: {{{items}}}}}"), "{{path}}", "shop");
        let mut roots = deployed(&set, &["apps", "apps/web"], files);
        roots.retain(|line| line.starts_with("apps"));
        assert_eq!(roots, expected, "{items}");
    }
}

#[test]
fn override_files_and_optional_components_are_followed() {
    let source = "source: {path: web, kustomize: {components: [../gone], ignoreMissingComponents: true}}";
    let files = "== web/kustomization.yaml\nresources: [pod.yaml]\n\
                 == web/.argocd-source.yaml\nkustomize: {namePrefix: a-, nameSuffix: -b}\n\
                 == web/.argocd-source-shop.yaml\nkustomize: {nameSuffix: -c}";
    assert_eq!(deployed(&argo("Application", "shop", source), &["web"], files), ["web: a-p-c"]);
}

#[test]
fn a_git_generator_provides_the_parts_of_each_path() {
    let generator = "{git: {directories: [{path: 'apps/*/*'}, {path: '*/*/old', exclude: true}]}}";
    for (syntax, path, namespace) in [
        (GO, "{{.path.path}}", "{{index .path.segments 1}}-{{.path.basenameNormalized}}"),
        ("", "{{path}}", "{{path[1]}}-{{ path.basenameNormalized }}"),
    ] {
        assert_eq!(
            deployed(&set(syntax, generator, path, namespace), &["apps/shop/My_web", "apps/shop/old"], ""),
            ["apps/shop/My_web: shop-my-web/p"]
        );
    }
}

#[test]
fn each_element_of_a_list_is_a_root() {
    let generator =
        "{list: {elements: [{env: dev, app: web}, {env: prod, app: web}, {env: prod, app: gone}]}}";
    assert_eq!(
        deployed(&set(GO, generator, "{{.app}}", "{{.env}}"), &["web"], ""),
        [
            "gone broken: Missing at argo/all.yaml:2",
            "web (Application dev of ApplicationSet set): dev/p",
            "web (Application prod of ApplicationSet set): prod/p",
        ]
    );
}

#[test]
fn a_matrix_passes_parameters_to_a_files_generator() {
    let generator = "{matrix: {generators: [{list: {elements: [{env: prod}]}}, \
                     {git: {pathParamPrefix: app, files: [{path: 'apps/*/{{.env}}.json'}]}}]}}";
    let files = "== apps/web/prod.json\n{\"team\": {\"name\": \"shop\"}}\n== apps/mail/dev.json\n{}";
    let set = set(GO, generator, "{{.app.path.path}}", "{{.team.name}}-{{.env}}");
    assert_eq!(deployed(&set, &["apps/web", "apps/mail"], files), ["apps/web: shop-prod/p"]);
}

#[test]
fn a_merge_overrides_the_rows_with_the_same_key() {
    let generator = "{merge: {mergeKeys: [app], generators: [{list: {elements: [{app: a, ns: one}, {app: b, ns: one}]}}, \
                     {list: {elements: [{app: b, ns: two}, {app: c, ns: two}]}}]}}";
    assert_eq!(
        deployed(&set("", generator, "{{app}}", "{{ns}}"), &["a", "b", "c"], ""),
        ["a: one/p", "b: two/p"]
    );
}

#[test]
fn cluster_parameters_are_inferred_only_from_a_matching_folder_name() {
    let outline = |path: &str, namespace: &str| {
        deployed(
            &set("", "{clusters: {values: {top: apps}}}", path, namespace),
            &["apps/in-eu", "apps/base"],
            "",
        )
    };
    let note = "Plugin at argo/all.yaml:2";
    assert_eq!(outline("{{values.top}}/in-{{name}}", "{{name}}"), ["apps/in-eu: eu/p", note]);
    assert_eq!(outline("apps/base", "{{name}}"), ["apps/base: {{name}}/p", note]);
    assert_eq!(outline("{{name}}/{{region}}", "never"), ["Remote at argo/all.yaml:2", note]);
}

#[test]
fn a_cluster_that_may_not_exist_needs_no_folder() {
    let generator = "{merge: {mergeKeys: [name], generators: [{clusters: {values: {dir: base}}}, \
                     {list: {elements: [{name: eu, values.dir: eu}, {name: us, values.dir: us}]}}]}}";
    assert_eq!(
        deployed(&set("", generator, "apps/{{values.dir}}", "shop"), &["apps/base", "apps/eu"], ""),
        ["apps/base: shop/p", "apps/eu: shop/p", "Plugin at argo/all.yaml:2"]
    );
}
