//! Tests that a folder named by a Flux Kustomization or an Argo CD Application is built with that object's settings.

use super::{Fixture, assert_outline};

/// Returns the YAML of a Flux Kustomization. Keep the YAML two lines long, because the tests assert line numbers.
fn flux(name: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {{name: {name}}}, \
         spec: {{sourceRef: {{kind: GitRepository, name: flux-system}}, {spec}}}}}"
    )
}

/// Returns the YAML of an Argo CD Application or ApplicationSet. Keep the YAML two lines long, because the tests assert line
/// numbers.
fn argo(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: argoproj.io/v1alpha1, kind: {kind}, metadata: {{name: {name}}}, spec: {{{spec}}}}}"
    )
}

#[test]
fn flux_is_followed_from_the_outermost_kustomization() {
    let patch = "patches: [{target: {kind: Kustomization}, patch: '- {op: add, path: /spec/targetNamespace, value: shop}'}]";
    let files = format!(
        "
== apps/shop/kustomization.yaml
resources: [ks.yaml]
== apps/shop/ks.yaml
{}
== apps/namespace.yaml
@Namespace shop
== charts/web/kustomization.yaml
namespace: overridden
resources: [web.yaml]
== charts/web/web.yaml
@Pod web
== components/mail/kustomization.yaml
kind: Component
resources: [mail.yaml]
== components/mail/mail.yaml
@Secret mail
== zone/apps.yaml
{}",
        flux("web", "path: ./charts/web, components: [../../components/mail]"),
        flux("apps", &format!("path: ./apps, {patch}")),
    );
    assert_outline(&files, &["apps: shop, web", "charts/web: shop/web, shop/mail", "zone stray: apps"]);
}

#[test]
fn a_bootstrapped_cluster_counts_once_with_its_own_variables() {
    let files = format!(
        "
== app/prod/web.yaml
@Pod web
== cluster/apps.yaml
{}
== cluster/flux-system/kustomization.yaml
resources: [sync.yaml]
== cluster/flux-system/sync.yaml
{}",
        flux("app", "path: './app/${STAGE}'"),
        flux("flux-system", "path: ./cluster, postBuild: {substitute: {STAGE: prod}}"),
    );
    assert_outline(&files, &["app/prod: web", "cluster: app, flux-system"]);
}

#[test]
fn flux_substitutes_only_variables_whose_value_is_known() {
    let sources = "substituteFrom: [{kind: ConfigMap, name: settings}, {kind: Secret, name: hidden}]";
    let files = format!(
        "
== app/all.yaml
@Pod ${{A}}-${{B:=default}}-$${{A}}-${{C}}
== flux/all.yaml
{}
{}
---
{{apiVersion: v1, kind: ConfigMap, metadata: {{name: settings}}, data: {{A: map}}}}
---
{{apiVersion: v1, kind: Secret, metadata: {{name: hidden}}, stringData: {{C: canary}}}}",
        flux("literal", "path: app, postBuild: {substitute: {A: a}}"),
        flux("sources", &format!("path: app, postBuild: {{{sources}}}")),
    );
    assert_outline(
        &files,
        &[
            "app (Kustomization literal): a-default-${A}-${C}",
            "app (Kustomization sources): map-${B:=default}-${A}-${C}",
            "flux stray: literal, sources, settings, hidden",
        ],
    );
}

#[test]
fn a_left_out_flux_kustomization_is_followed_unless_its_folder_is_excluded() {
    let files = format!(
        "== kustomization.yaml\nresources: []\n== ks.yaml\n{}\n== apps/web/web.yaml\n@Pod web",
        flux("web", "path: apps/web, targetNamespace: shop")
    );
    let fixture = Fixture::new(&files);
    assert_eq!(fixture.outline(&fixture.read()), [": ", "apps/web: shop/web"]);
    assert_eq!(fixture.outline(&fixture.read_in("", &["apps"])), [": "]);
}

#[test]
fn a_missing_path_is_a_broken_root_only_if_the_source_is_this_repository() {
    let application = |name: &str, url: &str, path: &str| {
        argo("Application", name, &format!("source: {{repoURL: {url}, path: {path}}}"))
    };
    let applications = [
        application("web", "ours.git", "web"),
        application("gone", "ours", "gone"),
        application("other", "theirs", "deploy"),
        application("top", "theirs", "."),
    ];
    assert_outline(
        &format!("== web/web.yaml\n@Pod web\n== argo/all.yaml\n{}", applications.join("\n")),
        &[
            "argo stray: web, gone, other, top",
            "gone broken: Missing at argo/all.yaml:4",
            "web: web",
            "Remote at argo/all.yaml:6",
            "Remote at argo/all.yaml:8",
        ],
    );
}

#[test]
fn an_application_sets_the_default_namespace_and_selects_files() {
    let files = format!(
        "
== plain/a.yaml
@Pod a
@Namespace shop
---
{{apiVersion: v1, kind: Pod, metadata: {{name: b, namespace: own}}}}
== plain/sub/c.yaml
@Pod c
== plain/sub/d-test.yaml
@Pod d
== built/kustomization.yaml
resources: [e.yaml]
== built/e.yaml
@Pod e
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
        &["argo stray: shop", "built: shop/x-e", "plain: shop/a, shop, own/b, shop/c", "plain/sub stray: d"],
    );
}

#[test]
fn an_application_set_takes_literal_values_or_else_any_folder() {
    let set = |name: &str, generator: &str, path: &str, namespace: &str| {
        let spec = format!("source: {{path: '{path}'}}, destination: {{namespace: '{namespace}'}}");
        argo("ApplicationSet", name, &format!("generators: [{generator}], template: {{spec: {{{spec}}}}}"))
    };
    let sets = [
        set(
            "list",
            "{list: {elements: [{env: a, team: one}, {env: b, team: two}, {env: none}]}}",
            "list/{{env}}",
            "{{team}}",
        ),
        set(
            "git",
            "{git: {directories: [{path: git/*}, {path: git/b, exclude: true}]}}",
            "{{.path.path}}",
            "{{ .path.basename }}",
        ),
        set(
            "any",
            "{merge: {generators: [{clusters: {values: {top: any}}}]}}",
            "{{values.top}}/{{name}}",
            "fixed",
        ),
        set("unknown", "{clusters: {}}", "{{name}}/{{region}}", "never"),
    ];
    let folders = ["list/a", "list/b", "list/c", "git/a", "git/b", "any/a"]
        .map(|folder| format!("== {folder}/pod.yaml\n@Pod p"));
    assert_outline(
        &format!("{}\n== argo/all.yaml\n{}", folders.join("\n"), sets.join("\n")),
        &[
            "any/a: fixed/p",
            "argo stray: list, git, any, unknown",
            "git/a: a/p",
            "git/b stray: p",
            "list/a: one/p",
            "list/b: two/p",
            "list/c stray: p",
        ],
    );
}

#[test]
fn kustomizations_that_create_each_other_without_end_reach_a_limit() {
    for growth in ["${V}x", "${V}${V}x"] {
        let spec = format!("path: loop, postBuild: {{substitute: {{V: '{growth}'}}}}");
        let fixture = Fixture::new(&format!("== loop/ks.yaml\n{}", flux("loop", &spec)));
        let outline = fixture.outline(&fixture.read());
        assert!(
            outline.iter().any(|line| line.contains("Limit at loop/ks.yaml:2")),
            "{growth}: {:?}",
            outline.last()
        );
    }
}
