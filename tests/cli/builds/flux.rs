//! Tests that a folder named by a Flux Kustomization is built with that object's settings.

use super::{Repository, assert_outline};

/// Returns the YAML of a Flux Kustomization. Keep the YAML two lines long, because the tests assert line numbers.
fn flux(name: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {{name: {name}}}, \
         spec: {{sourceRef: {{kind: GitRepository, name: flux-system}}, {spec}}}}}"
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
            "app (Kustomization sources): map-default-${A}-${C}",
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
    let repository = Repository::with_files(&files);
    assert_eq!(repository.outline(&repository.read()), [": ", "apps/web: shop/web"]);
    assert_eq!(repository.outline(&repository.read_in("", &["apps"])), [": "]);
}

#[test]
fn kustomizations_that_create_each_other_without_end_reach_a_limit() {
    for growth in ["${V}x", "${V}${V}x"] {
        let spec = format!("path: loop, postBuild: {{substitute: {{V: '{growth}'}}}}");
        let repository = Repository::with_files(&format!("== loop/ks.yaml\n{}", flux("loop", &spec)));
        let outline = repository.outline(&repository.read());
        assert!(
            outline.iter().any(|line| line.contains("Limit at loop/ks.yaml:2")),
            "{growth}: {:?}",
            outline.last()
        );
    }
}

#[test]
fn a_later_source_of_variables_overrides_an_earlier_one() {
    let name = |sources: &str| {
        let sources = sources.split(' ').map(|name| format!("{{kind: ConfigMap, name: {name}}}"));
        let post_build = format!(
            "substitute: {{C: inline}}, substituteFrom: [{}]",
            sources.collect::<Vec<_>>().join(", ")
        );
        let repository = Repository::with_files(&format!(
            "== app/all.yaml\n@Pod ${{A}}-${{B:=default}}-${{C}}\n== flux/all.yaml\n{}\n\
             ---\n{{apiVersion: v1, kind: ConfigMap, metadata: {{name: one}}, data: {{A: one, C: one}}}}\n\
             ---\n{{apiVersion: v1, kind: ConfigMap, metadata: {{name: two}}, data: {{A: \"two\\n\"}}}}",
            flux("app", &format!("path: app, postBuild: {{{post_build}}}")),
        ));
        repository.outline(&repository.read()).remove(0)
    };

    assert_eq!(name("one two"), "app: two-default-inline");
    // The ConfigMap `elsewhere` is not in the repository, so whatever it could override stays unresolved.
    assert_eq!(name("elsewhere one"), "app: one-${B:=default}-inline");
    assert_eq!(name("one elsewhere"), "app: ${A}-${B:=default}-inline");
}

#[test]
fn a_substituted_value_is_parsed_as_yaml() {
    let pod = "{apiVersion: v1, kind: Pod, spec: {optional: '${A:=true}', list: '${B}', text: 'a ${B}'}}";
    let spec = "path: app, postBuild: {substitute: {B: '[b]'}}, commonMetadata: {labels: {team: shop}}";
    let built =
        Repository::with_files(&format!("== app/pod.yaml\n{pod}\n== flux/all.yaml\n{}", flux("app", spec)))
            .read();
    let pod = built.roots[0].objects().next().unwrap().value;
    assert_eq!(pod["spec"], serde_json::json!({"optional": true, "list": ["b"], "text": "a [b]"}));
    assert_eq!(pod["metadata"]["labels"]["team"], "shop");
}

#[test]
fn a_path_stays_in_the_repository_and_a_component_may_be_missing() {
    let spec =
        "path: ../apps/web, targetNamespace: shop, components: [../gone], ignoreMissingComponents: true";
    assert_outline(
        &format!("== apps/web/web.yaml\n@Pod web\n== flux/all.yaml\n{}", flux("web", spec)),
        &["apps/web: shop/web", "flux stray: web"],
    );
}

#[test]
fn flux_leaves_out_json_and_ignored_files() {
    let files = format!(
        "
== .sourceignore
# No longer in use.
retired/
*-test.yaml
== apps/.sourceignore
!kept-test.yaml
== apps/a-test.yaml
@Pod test
== apps/kept-test.yaml
@Pod kept
== apps/pod.json
{{\"apiVersion\": \"v1\", \"kind\": \"Pod\", \"metadata\": {{\"name\": \"json\"}}}}
== apps/retired/kustomization.yaml
resources: [old.yaml]
== apps/retired/old.yaml
@Pod old
== flux/all.yaml
{}",
        flux("apps", "path: apps")
    );

    assert_outline(
        &files,
        &[
            "apps stray: json",
            "apps (Kustomization apps): kept",
            "flux stray: apps",
            "Remote at .sourceignore:2",
            "Remote at .sourceignore:3",
        ],
    );
}

#[test]
fn a_source_with_another_url_is_not_this_repository() {
    let source = |name: &str, url: &str| {
        format!(
            "---\n{{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, metadata: {{name: {name}}}, spec: {{url: '{url}'}}}}"
        )
    };

    let outline = |url: &str| {
        let objects = [
            flux("own", "path: web, targetNamespace: shop"),
            flux("team", "path: web, targetNamespace: team").replace("flux-system", "team"),
            source("flux-system", "ssh://git@example.com/shop/config"),
            source("team", url),
        ];
        let repository = Repository::with_files(&format!(
            "== web/web.yaml\n@Pod web\n== flux/all.yaml\n{}",
            objects.join("\n")
        ));
        repository.outline(&repository.read()).split_off(1)
    };

    assert_eq!(outline("https://example.com/team/app.git"), ["web: shop/web", "Remote at flux/all.yaml:4"]);
    for url in ["https://example.com/shop/config.git", "${URL}"] {
        assert_eq!(outline(url), ["web (Kustomization own): shop/web", "web (Kustomization team): team/web"]);
    }
}

#[test]
fn a_flux_instance_deploys_its_path() {
    let instance = "{apiVersion: fluxcd.controlplane.io/v1, kind: FluxInstance, metadata: {name: flux}, \
                    spec: {sync: {kind: GitRepository, url: 'https://example.com/shop/config', path: cluster}}}";
    assert_outline(&format!("== cluster/flux.yaml\n{instance}\n@Secret mail"), &["cluster: flux, mail"]);
}
