//! Tests which folders are built as roots (sets of objects that are applied together), and how `--exclude` affects that. A
//! root is "stray" if nothing suggests that it is ever applied.

use covenant::cli::repository::Location;

use super::{Repository, assert_outline};

const OVERLAYS: &str = "
== base/kustomization.yaml
resources: [web.yaml]
== base/web.yaml
@Pod web
== base/forgotten.yaml
@Secret forgotten
== base/example/kustomization.yaml
resources: [example.yaml]
== base/example/example.yaml
@Pod example
== mail/kustomization.yaml
kind: Component
resources: [../shared/mail.yaml]
== shared/mail.yaml
@Secret mail
== envs/prod/kustomization.yaml
namespace: prod
resources: [../../base]
components: [../../mail]
== envs/test/Kustomization
namespace: test
bases: [../../base]
== hack/job.yaml
@Pod job
== hack/settings.yaml
colour: [unclosed
";

#[test]
fn roots_are_unincluded_kustomizations_and_plain_folders() {
    let repository = Repository::with_files(OVERLAYS);
    let built = repository.read();
    assert_eq!(
        repository.outline(&built),
        [
            "base/example stray: example",
            "envs/prod: prod/web, prod/mail",
            "envs/test: test/web",
            "hack stray: job"
        ]
    );
    assert_eq!(built.left_out, [repository.path("base/forgotten.yaml")]);
    assert_eq!(built.plain_files, [repository.path("hack/job.yaml"), repository.path("hack/settings.yaml")]);
}

#[test]
fn a_subfolder_is_built_with_its_bases_outside() {
    let repository = Repository::with_files(OVERLAYS);
    assert_eq!(repository.outline(&repository.read_in("envs/prod", &[])), ["envs/prod: prod/web, prod/mail"]);
    assert_eq!(repository.outline(&repository.read_in("mail", &[])), ["mail: mail"]);
}

#[test]
fn an_excluded_folder_holds_no_root_but_can_be_included() {
    let repository = Repository::with_files(OVERLAYS);
    let built = repository.read_in("", &["base/", "envs/t*", "job.*", "/prod", "mail.yaml/"]);
    assert_eq!(repository.outline(&built), ["envs/prod: prod/web, prod/mail"]);
    assert!(built.left_out.is_empty());
    assert_eq!(built.unused_excludes, ["/prod", "mail.yaml/"]);
    assert_eq!(repository.outline(&repository.read_in("envs", &["**/prod"])), ["envs/test: test/web"]);
    // A folder that is named on the command line is read even if it matches an exclude pattern.
    assert_eq!(repository.outline(&repository.read_in("hack", &["hack/"])), ["hack stray: job"]);
}

#[test]
fn invalid_exclude_patterns_are_refused() {
    let repository = Repository::with_files("");
    let location = Location::of(&repository.path("")).unwrap();
    for pattern in ["", "/", "!hack", "../other", "[z-a]"] {
        assert!(location.exclude(pattern, None).is_err(), "{pattern:?}");
    }
}

#[test]
fn chart_templates_are_skipped_and_listed_once() {
    let repository = Repository::with_files(
        "
== chart/Chart.yaml
apiVersion: v2
name: web
== chart/values.yaml
kind: Deployment
== chart/templates/a.yaml
kind: {{ .Values.kind }}
== chart/templates/sub/b.yaml
@Pod {{ .Release.Name }}
== chart/templates/plain.yaml
@Secret plain
",
    );

    let built = repository.read();
    assert_eq!(
        repository.outline(&built),
        ["chart (defaults): plain, release-name, NotRendered at chart/Chart.yaml:1"]
    );
    assert_eq!(built.charts, [repository.path("chart").to_str().unwrap()]);
}

#[test]
fn unsupported_steps_are_reported_and_the_rest_is_built() {
    assert_outline(
        "
== app/kustomization.yaml
resources:
- web.yaml
- https://example.com/release.yaml
- github.com/example/operator/config?ref=v1
helmCharts: [{name: redis, releaseName: cache}]
generators: [ksops.yaml]
transformers: [labels.yaml]
replacements: [{path: names.yaml}]
patches:
- patch: '{apiVersion: v1, kind: Pod, metadata: {name: from-the-remote-base}}'
== app/web.yaml
@Pod web
== app/ksops.yaml
@ksops secrets
",
        &["app: web, cache, Remote at app/kustomization.yaml:3, Remote at app/kustomization.yaml:4, \
           Chart at app/kustomization.yaml:5, Plugin at app/kustomization.yaml:6, \
           Plugin at app/kustomization.yaml:7, Replacements at app/kustomization.yaml:8"],
    );
}

#[test]
fn an_env_file_encrypted_by_sops_gives_only_its_own_keys() {
    let repository = Repository::with_files(
        "
== kustomization.yaml
secretGenerator: [{name: mail, envs: [mail.env]}]
== mail.env
PASSWORD=ENC[AES256_GCM,data:eA==,type:str]
sops_mac=ENC[AES256_GCM,data:eQ==,type:str]
sops_version=3.9.0
",
    );
    let secret = repository.read().roots[0].objects().next().unwrap();
    assert_eq!(secret.value["data"].as_object().unwrap().keys().collect::<Vec<_>>(), ["PASSWORD"]);
}
