//! Tests the warnings about objects that Flux or Argo CD would spoil when applying them.

use super::Outcome;
use crate::manifests::{MAIL_SECRET, deployment, flux};
use crate::repository::Repository;

const ENCRYPTED: &str = "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\n\
    stringData:\n  token: ENC[AES256_GCM,data:CANARY,iv:dXA=,tag:dGFn,type:str]\nsops: {version: 3.9.0}\n";

const CONTRACT: &str = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: mail}\n\
    spec: {secretRef: {name: mail}}\n";

const POST_BUILD: &str = ", postBuild: {substitute: {region: north}}";

fn tenant(annotations: &str, url: &str) -> String {
    format!(
        "apiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: PostgreSQLTenant\n\
         metadata: {{name: orders, annotations: {{{annotations}}}}}\nspec: {{delivery: {{keys: {{URL: '{url}'}}}}}}\n"
    )
}

/// The reasons of the warnings about `object`, if a Kustomization with the fields `settings` deploys it.
fn warnings(repository: &Repository, settings: &str, object: &str) -> String {
    repository.file("cluster/sync.yaml", &flux("shop", "shop", settings));
    repository.file("shop/object.yaml", object);
    let Outcome { code, findings } = repository.scan(&[]);
    assert_eq!(code, 0, "{findings}");
    let warnings =
        findings.split("; ").filter_map(|finding| finding.strip_prefix("warning ")?.split(' ').next());
    warnings.collect::<Vec<_>>().join(" ")
}

#[test]
fn encrypted_secret_needs_a_kustomization_that_decrypts() {
    let repository = Repository::new("not-decrypted");
    repository.file("shop/web.yaml", &deployment("web", "mail", "token"));
    assert_eq!(warnings(&repository, "", ENCRYPTED), "NotDecrypted");
    assert_eq!(warnings(&repository, ", decryption: {provider: sops}", ENCRYPTED), "");

    let patch = ", patches: [{target: {kind: Kustomization}, patch: '[{op: add, path: /spec/decryption, value: {provider: sops}}]'}]";
    repository.file("parent/sync.yaml", &flux("parent", "cluster", patch));
    assert_eq!(warnings(&repository, "", ENCRYPTED), "", "the parent adds decryption");
    repository.file("parent/sync.yaml", &flux("parent", "cluster", ", newField: a"));
    assert_eq!(warnings(&repository, "", ENCRYPTED), "", "a field that is not followed may add it");
}

#[test]
fn placeholders_of_a_tenant_must_be_hidden_from_flux() {
    let repository = Repository::new("placeholders");
    let exposed = tenant("", "db://${host}/a");
    assert_eq!(warnings(&repository, POST_BUILD, &exposed), "PlaceholderSubstituted");
    assert_eq!(warnings(&repository, "", &exposed), "");
    for safe in [
        tenant("kustomize.toolkit.fluxcd.io/substitute: disabled", "db://${host}/a"),
        tenant("", "db://$${host}/${region}"),
    ] {
        assert_eq!(warnings(&repository, POST_BUILD, &safe), "", "{safe}");
    }
}

#[test]
fn forced_apply_of_a_tenant_or_a_contract_is_a_warning() {
    let repository = Repository::new("forced");
    for (settings, object, expected) in [
        (", force: true", tenant("", "a"), "AppliedWithForce"),
        (", force: true", CONTRACT.to_owned(), "AppliedWithForce"),
        (", force: true", tenant("kustomize.toolkit.fluxcd.io/force: disabled", "a"), "AppliedWithForce"),
        (", force: true", tenant("kustomize.toolkit.fluxcd.io/ssa: IfNotPresent", "a"), ""),
        (", force: true", deployment("web", "mail", "token"), ""),
        (", force: false", tenant("", "a"), ""),
        ("", tenant("kustomize.toolkit.fluxcd.io/force: Enabled", "a"), "AppliedWithForce"),
        ("", tenant("argocd.argoproj.io/sync-options: 'Replace=true, Force=true'", "a"), "AppliedWithForce"),
        ("", tenant("argocd.argoproj.io/sync-options: Prune=false", "a"), ""),
    ] {
        assert_eq!(warnings(&repository, settings, &object), expected, "{settings} {object}");
    }
}

/// What the scan says about the Secret `mail`.
fn result(repository: &Repository, paths: &[&str]) -> serde_json::Value {
    repository.run(&[&["scan", "-o", "json"], paths].concat()).json()["secrets"][0]["result"].take()
}

#[test]
fn a_manifest_that_flux_never_applies_proves_no_key() {
    let repository = Repository::new("never-applied");
    repository
        .file("shop/web.yaml", &deployment("web", "mail", "token"))
        .file("cluster/sync.yaml", &flux("shop", "shop", ""));
    for setting in ["ssa: Ignore", "reconcile: disabled"] {
        let metadata = format!("metadata: {{annotations: {{kustomize.toolkit.fluxcd.io/{setting}}}, ");
        repository.file("shop/mail.yaml", &MAIL_SECRET.replace("metadata: {", &metadata));
        assert_eq!(result(&repository, &["."]), "KeysUnknown", "{setting}");
    }
}

#[test]
fn a_sample_is_a_maker_only_if_it_is_named_or_deployed() {
    let repository = Repository::new("sample");
    repository
        .file("shop/web.yaml", &deployment("web", "mail", "token"))
        .file("shop/secret.example.yaml", MAIL_SECRET);
    assert_eq!(result(&repository, &["."]), "NoMaker");
    assert_eq!(result(&repository, &["shop/web.yaml", "shop/secret.example.yaml"]), "Ok");
    assert_eq!(result(repository.file("cluster/sync.yaml", &flux("shop", "shop", "")), &["."]), "Ok");
}

#[test]
fn a_word_in_a_file_name_alone_makes_no_sample() {
    let repository = Repository::new("no-sample");
    repository
        .file("shop/web.yaml", &deployment("web", "mail", "token"))
        .file("shop/email-template.yaml", MAIL_SECRET);

    assert_eq!(result(&repository, &["."]), "Ok");
}

/// A folder whose Deployment takes a key that its Secret lacks, and that has `other` too.
fn misspelt_key(name: &str, other: &str) -> Repository {
    let repository = Repository::new(name);
    repository.file("shop/web.yaml", &deployment("web", "mail", "tokn")).file("shop/mail.yaml", MAIL_SECRET);
    repository.file("shop/other.yaml", other);
    repository
}

#[test]
fn neither_a_broken_example_nor_a_doubt_about_another_object_hides_a_missing_key() {
    let group = "apiVersion: user.openshift.io/v1\nkind: Group\nmetadata: {name: Platform_Admins}\n";
    let config_map = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: urls}\ndata: {url: '${db.url}'}\n";
    let optional = ", postBuild: {substituteFrom: [{kind: ConfigMap, name: site, optional: true}]}";

    for (deployer, settings, other) in [
        ("examples/sync.yaml", "", "replicas: 3\n"),
        ("cluster/sync.yaml", "", group),
        ("cluster/sync.yaml", optional, config_map),
    ] {
        let repository = misspelt_key("hidden-key", other);
        repository.file(deployer, &flux("shop", "shop", settings));

        repository.run(&["scan", "."]).assert_code(1).assert_prints("KeyNotMade");
    }
}

#[test]
fn check_leaves_an_empty_stub_to_whoever_fills_it() {
    let contract = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: mail}\n\
                    spec: {secretRef: {name: mail}, requiredKeys: [{name: token}]}\n";
    let repository = Repository::new("stub");
    repository.file("shop/contract.yaml", contract).file("cluster/sync.yaml", &flux("shop", "shop", ""));

    for (policy, code, result) in [("IfNotPresent", 0, "1 Unknown"), ("Override", 1, "1 not Ready")] {
        let annotations = format!("annotations: {{kustomize.toolkit.fluxcd.io/ssa: {policy}}}");
        let stub = format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: mail, {annotations}}}\nstringData: {{token: ''}}\n"
        );

        repository.file("shop/mail.yaml", &stub).run(&["check", "."]).assert_code(code).assert_prints(result);
    }
}
