//! Tests that a skipped step allows neither "fine" nor an error, but only if it may change a Secret or a reference.

use crate::manifests::{deployment, external, flux};
use crate::repository::Repository;

/// The result of the Secret `mail`.
fn result(repository: &Repository) -> String {
    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    report["secrets"][0]["result"].as_str().unwrap().to_owned()
}

/// Writes the root `app`, whose Deployment takes `token`, and whose ExternalSecret makes `key`.
fn write_app<'a>(repository: &'a Repository, more: &str, key: &str) -> &'a Repository {
    let files = [("web.yaml", &*deployment("web", "mail", "token")), ("mail.yaml", &*external("mail", key))];
    repository.kustomization("app", more, &files)
}

fn replacement(kind: &str, field: &str) -> String {
    format!(
        "replacements: [{{source: {{kind: Service}}, targets: [{{select: {{kind: {kind}}}, fieldPaths: ['{field}']}}]}}]\n"
    )
}

#[test]
fn only_a_step_that_may_change_a_secret_or_a_reference_lifts_the_verdict() {
    let container = "spec.template.spec.containers.[name=app]";
    for (step, matters) in [
        (replacement("Deployment", &format!("{container}.env.0.valueFrom.secretKeyRef.key")), true),
        (replacement("Deployment", "metadata.namespace"), true),
        (replacement("ExternalSecret", "spec.data.0.secretKey"), true),
        (replacement("Secret", "stringData.host"), true),
        (replacement("Secret", r"stringData.db\.host"), true),
        ("components: ['https://git.example.com/shop//mail']\n".to_owned(), true),
        (replacement("Deployment", &format!("{container}.image")), false),
        (replacement("Deployment", "metadata.labels.[app.kubernetes.io/version]"), false),
        (replacement("ExternalSecret", "spec.data.*.remoteRef.key"), false),
        (replacement("ConfigMap", "data.region"), false),
        (replacement("RoleBinding", "subjects.0.namespace"), false),
    ] {
        let repository = Repository::new("skipped-step");
        let results = ["token", "login"].map(|key| result(write_app(&repository, &step, key)));
        assert_eq!(results, if matters { ["StepSkipped", "Warning"] } else { ["Ok", "Error"] }, "{step}");
    }
}

#[test]
fn a_remote_base_only_adds_objects_and_leaves_a_secret_fine() {
    let repository = Repository::new("remote-base-fine");
    assert_eq!(result(write_app(&repository, "- https://git.example.com/shop//base\n", "token")), "Ok");
}

#[test]
fn a_schema_or_a_transformer_of_other_objects_leaves_a_secret_fine() {
    let repository = Repository::new("harmless-steps");
    assert_eq!(result(write_app(&repository, "openapi: {path: schema.json}\n", "token")), "Ok");

    let transformer = "transformers: [\"apiVersion: builtin\\nkind: NamespaceTransformer\"]\n";
    let service = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n";
    // The transformers give the two Services different namespaces.
    for folder in ["east", "west"] {
        repository.kustomization(folder, transformer, &[("service.yaml", service)]);
    }
    assert_eq!(result(write_app(&repository, "- ../east\n- ../west\n", "token")), "Ok");
    repository.git(&["clean", "-fdq"]);
    assert_eq!(result(write_app(&repository, transformer, "token")), "StepSkipped");
}

#[test]
fn a_step_in_the_root_of_the_maker_counts_for_its_users() {
    let repository = Repository::new("skipped-at-maker");
    repository.kustomization("web", "", &[("web.yaml", &deployment("web", "mail", "token"))]);
    let step = replacement("ExternalSecret", "spec.data.0.secretKey");
    repository.kustomization("keys", &step, &[("mail.yaml", &external("mail", "token"))]);
    assert_eq!(result(&repository), "StepSkipped");
}

#[test]
fn a_replacement_reaches_a_deployed_root_only_through_its_deployer_or_its_settings() {
    let settings = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: site, namespace: flux-system}\ndata: {region: a}\n";
    let from_settings = ", postBuild: {substituteFrom: [{kind: ConfigMap, name: site}]}";
    for (step, more, expected) in [
        (replacement("ConfigMap", "data.region"), from_settings, "StepSkipped"),
        (replacement("ConfigMap", "data.region"), "", "Ok"),
        (replacement("Kustomization", "spec.path"), "", "StepSkipped"),
        (replacement("Kustomization", "spec.targetNamespace"), "", "Ok"),
    ] {
        let repository = Repository::new("skipped-at-deployer");
        let files = [("app.yaml", &*flux("app", "app", more)), ("site.yaml", settings)];
        write_app(&repository, "", "token").kustomization("cluster", &step, &files);
        assert_eq!(result(&repository), expected, "{step}");
    }
}

#[test]
fn a_template_patch_of_the_sync_policy_leaves_an_error() {
    let repository = Repository::new("template-patch");
    write_app(&repository, "", "login");
    for (field, expected) in [("syncPolicy", "Error"), ("source", "Warning")] {
        let set = format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {{name: web}}\nspec:\n  \
             generators: [{{list: {{elements: [{{}}]}}}}]\n  \
             template: {{metadata: {{name: web}}, spec: {{source: {{path: app}}}}}}\n  \
             templatePatch: \"spec:\\n  {field}:\\n    a: b\"\n"
        );
        assert_eq!(result(repository.file("argo/web.yaml", &set)), expected);
    }
}
