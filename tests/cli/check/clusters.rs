//! Tests which roots `covenant check` evaluates together, because they go to the same cluster.

use super::harness::{GOOD, SECRET};
use crate::manifests::{deployment, in_namespace};
use crate::repository::Repository;

const LOCAL: &str = "server: https://kubernetes.default.svc";
const ROLE: &str = "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: {name: viewer}\n";

/// An Application that deploys `path` to `namespace` of `cluster`, such as `name: prod`.
fn application(path: &str, namespace: &str, cluster: &str) -> String {
    format!(
        "---\napiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {path}-{namespace}}}\nspec:\n  \
         source: {{repoURL: https://git.example.com/shop, path: {path}}}\n  destination:\n    namespace: {namespace}\n    {cluster}\n"
    )
}

/// A Tenant that claims the database `orders`.
fn tenant(name: &str) -> String {
    format!(
        "apiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: PostgreSQLTenant\nmetadata: {{name: {name}}}\n\
         spec: {{provision: {{instanceRef: {{name: main}}, database: orders}}}}\n"
    )
}

fn broken_secret() -> String {
    SECRET.replace("token", "login")
}

/// Runs `check .`. Returns the results as `FILE NAMESPACE READY REASONS…`, sorted.
fn check(repository: &Repository) -> Vec<String> {
    let run = repository.run(&["check", ".", "-o", "json"]);
    let mut results = Vec::new();
    for result in run.json()["results"].as_array().unwrap() {
        let mut reasons: Vec<_> =
            result["findings"].as_array().unwrap().iter().map(|it| &it["reason"]).collect();
        reasons.dedup();
        let words = [&result["file"], &result["namespace"], &result["ready"]].into_iter().chain(reasons);
        results.push(words.filter_map(|word| word.as_str()).collect::<Vec<_>>().join(" ").replace("./", ""));
    }
    results.sort();
    results
}

/// The folders `a` and `b`, whose Tenants have different names and claim one database.
fn with_two_tenants(name: &str) -> Repository {
    let repository = Repository::new(name);
    repository.file("a/tenant.yaml", &tenant("one")).file("b/tenant.yaml", &tenant("two"));
    repository
}

const ADMITTED: [&str; 2] = ["a/tenant.yaml a", "b/tenant.yaml b"];
const MAY_CONFLICT: [&str; 2] = ["a/tenant.yaml a TenantsMayConflict", "b/tenant.yaml b TenantsMayConflict"];
const REFUSED: [&str; 2] = ["a/tenant.yaml a FieldValueDuplicate", "b/tenant.yaml b FieldValueDuplicate"];

#[test]
fn one_tenant_conflicts_with_itself_only_in_one_cluster() {
    let repository = Repository::new("clusters-one-tenant");
    repository.file("app/tenant.yaml", &tenant("orders"));
    let both = |dev, prod| application("app", "dev", dev) + &application("app", "prod", prod);

    repository.file("apps/all.yaml", &both("name: dev", "name: prod"));
    assert_eq!(check(&repository), ["app/tenant.yaml dev", "app/tenant.yaml prod"]);

    repository.file("apps/all.yaml", &both(LOCAL, LOCAL));
    assert_eq!(
        check(&repository),
        ["app/tenant.yaml dev FieldValueDuplicate", "app/tenant.yaml prod FieldValueDuplicate"]
    );
}

#[test]
fn an_application_set_takes_one_tenant_to_two_clusters() {
    let repository = Repository::new("clusters-set");
    let set = "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {name: app}\nspec:\n  \
        generators: [{list: {elements: [{stage: dev}, {stage: prod}]}}]\n  template:\n    metadata: {name: '{{stage}}'}\n    \
        spec:\n      source: {repoURL: https://git.example.com/shop, path: app}\n      \
        destination: {server: 'https://{{stage}}.example.com', namespace: '{{stage}}'}\n";
    repository.file("app/tenant.yaml", &tenant("orders")).file("apps/set.yaml", set);

    assert_eq!(check(&repository), ["app/tenant.yaml dev", "app/tenant.yaml prod"]);
}

#[test]
fn tenants_of_different_clusters_do_not_conflict() {
    let repository = with_two_tenants("clusters-two-tenants");
    let deployers = application("a", "a", "name: dev") + &application("b", "b", "name: prod");
    repository.file("apps/all.yaml", &deployers);

    assert_eq!(check(&repository), ADMITTED);

    // Overlays that nothing deploys see both Tenants.
    for overlay in ["x", "y"] {
        repository.kustomization(overlay, "", &[("contract.yaml", GOOD)]);
    }
    assert_eq!(check(&repository)[..2], ADMITTED);
}

#[test]
fn a_contract_sees_only_the_secret_of_its_cluster() {
    let repository = Repository::new("clusters-secret");
    repository.file("rules/web.yaml", GOOD).file("secrets/web.yaml", SECRET);
    repository.file("apps/secrets.yaml", &application("secrets", "shop", "name: prod"));
    let rules = |cluster| application("rules", "shop", cluster);

    repository.file("apps/rules.yaml", &rules("name: dev"));
    assert_eq!(check(&repository), ["rules/web.yaml shop Unknown"]);

    repository.file("apps/rules.yaml", &(rules("name: dev") + &rules("name: prod")));
    assert_eq!(check(&repository), ["rules/web.yaml shop True", "rules/web.yaml shop Unknown"]);
}

#[test]
fn a_contract_of_one_cluster_still_sees_the_overlays_that_nothing_deploys() {
    let repository = Repository::new("clusters-overlays");
    repository.file("rules/web.yaml", GOOD).file("web/web.yaml", &deployment("web", "mail", "token"));
    let deployers = application("rules", "shop", LOCAL) + &application("web", "shop", "name: dev");
    repository.file("apps/all.yaml", &deployers);
    repository.kustomization("x", "namespace: shop\n", &[("secret.yaml", SECRET)]);
    repository.kustomization("y", "namespace: shop\n", &[("secret.yaml", &broken_secret())]);
    assert_eq!(check(&repository), ["rules/web.yaml shop False KeysInvalid", "rules/web.yaml shop Unknown"]);

    repository.file(".covenant.yaml", "scan: {made-elsewhere: [shop/web]}\n");
    assert_eq!(check(&repository), ["rules/web.yaml shop False KeysInvalid", "rules/web.yaml shop True"]);
}

#[test]
fn a_common_object_does_not_hide_a_conflict_in_one_cluster() {
    let repository = with_two_tenants("clusters-common");
    repository.file("a/role.yaml", ROLE).file("b/role.yaml", ROLE);

    repository.file("apps/all.yaml", &(application("a", "a", LOCAL) + &application("b", "b", LOCAL)));
    assert_eq!(check(&repository), REFUSED);

    // A cluster that has a name is the same from every folder.
    repository.file("apps/all.yaml", &application("a", "a", "name: prod"));
    repository.file("more/all.yaml", &application("b", "b", "name: prod"));
    assert_eq!(check(&repository), REFUSED);
}

#[test]
fn a_common_object_does_not_hide_a_secret_in_one_cluster() {
    let repository = Repository::new("clusters-common-secret");
    repository.file("a/contract.yaml", GOOD).file("b/secret.yaml", &broken_secret());
    repository.file("a/role.yaml", ROLE).file("b/role.yaml", ROLE);
    repository.file("apps/all.yaml", &(application("a", "shop", LOCAL) + &application("b", "shop", LOCAL)));

    assert_eq!(check(&repository), ["a/contract.yaml shop False KeysInvalid"]);

    repository.file("b/contract.yaml", GOOD);
    assert_eq!(
        check(&repository),
        ["a/contract.yaml shop False KeysInvalid", "b/contract.yaml shop False KeysInvalid"]
    );
}

#[test]
fn each_folder_of_applications_may_have_its_own_cluster() {
    let repository = with_two_tenants("clusters-own-argo");
    repository.file("argo/a/app.yaml", &application("a", "a", LOCAL));
    repository.file("argo/b/app.yaml", &application("b", "b", LOCAL));

    assert_eq!(check(&repository), REFUSED, "nothing tells the clusters apart");

    repository.file("a/role.yaml", ROLE).file("b/role.yaml", ROLE);
    assert_eq!(check(&repository), MAY_CONFLICT, "a common object is a sign, but no proof");

    repository.file("b/role.yaml", "").file("b/tenant.yaml", &tenant("one"));
    assert_eq!(check(&repository), MAY_CONFLICT, "so is the same Tenant");

    for name in ["a", "b"] {
        repository.file(&format!("{name}/tenant.yaml"), &in_namespace(name, &tenant("one")));
    }
    assert_eq!(check(&repository), REFUSED, "Tenants that state their namespaces are not the same");
}

#[test]
fn a_duplicate_in_another_file_may_be_for_another_environment() {
    let repository = Repository::new("clusters-duplicate");
    repository.file("dev/contract.yaml", GOOD).file("prod/contract.yaml", GOOD);

    let run = repository.run(&["check", "prod/contract.yaml", "dev/contract.yaml"]);

    assert!(run.out.contains("for different environments, check them separately"), "{}", run.out);
}

#[test]
fn the_secret_of_another_contract_is_not_suggested() {
    let repository = Repository::new("clusters-hint");
    repository.file("dev/contract.yaml", GOOD).file("dev/secret.yaml", "apiVersion: v1\nkind: [Secret\n");
    repository.file("prod/secret.yaml", SECRET);
    let deployers = application("dev", "dev", LOCAL) + &application("prod", "prod", LOCAL);
    repository.file("apps/all.yaml", &deployers);
    let hint = "is in namespace prod";

    let run = repository.run(&["check", "."]);
    assert!(run.out.contains(hint), "{}", run.out);

    repository.file("prod/contract.yaml", GOOD);
    repository.run(&["check", "."]).assert_stdout_lacks(hint);
}

/// Gives each of `applications` an overlay for `dev` and one for `prod`. All go to the namespace `shop`, as does the folder
/// `shared`.
fn neighbours(name: &str, applications: &[(&str, &str)], shared: &str) -> Repository {
    let repository = Repository::new(name);
    repository.file("shared/all.yaml", shared);
    for cluster in ["dev", "prod"] {
        let deployer = |path: &str| {
            let title = format!("{}-{cluster}", path.replace('/', "-"));
            application(path, "shop", &format!("name: {cluster}")).replace(&format!("{path}-shop"), &title)
        };
        let mut deployers = deployer("shared");
        for (folder, objects) in applications {
            repository.file(&format!("{folder}/base/all.yaml"), objects);
            repository.file(&format!("{folder}/base/kustomization.yaml"), "resources: [all.yaml]\n");
            let overlay = "namespace: shop\nresources: [../base]\n";
            repository.file(&format!("{folder}/{cluster}/kustomization.yaml"), overlay);
            deployers += &deployer(&format!("{folder}/{cluster}"));
        }
        repository.file(&format!("argocd/{cluster}.yaml"), &deployers);
    }
    repository
}

fn secret_named(name: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: {name}}}\nstringData: {{token: correct-horse}}\n"
    )
}

fn contract_for(secret: &str) -> String {
    format!(
        "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {{name: web}}\n\
         spec: {{secretRef: {{name: {secret}}}, requiredKeys: [{{name: password}}]}}\n"
    )
}

#[test]
fn a_shared_contract_names_only_the_overlays_that_decide_its_result() {
    let applications = [("orders", &*secret_named("orders")), ("search", &*secret_named("search"))];
    let repository = neighbours("clusters-deciding-overlays", &applications, &contract_for("orders"));

    let report = repository.run(&["check", ".", "-o", "json"]).json();
    assert_eq!(report["results"].as_array().unwrap().len(), 1, "{report}");
    assert_eq!(report["results"][0]["missingKeys"], serde_json::json!(["password"]));
    assert_eq!(report["results"][0]["roots"], serde_json::json!(["./orders/dev", "./orders/prod"]));
}

#[test]
fn a_mistyped_name_gets_its_suggestion_from_a_neighbour() {
    let applications = [("orders", &*contract_for("payemnts")), ("payments", &*secret_named("payments"))];
    let repository = neighbours("clusters-suggestion", &applications, ROLE);

    assert!(repository.run(&["check", "."]).out.contains("did you mean \"payments\""));
}

#[test]
fn tenants_of_neighbours_conflict_over_a_secret_whose_name_comes_from_a_database() {
    let object = |kind: &str, name: &str, spec: &str| {
        format!(
            "apiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n"
        )
    };
    let spec = "instanceRef: {name: main-eu}, database: old, loginRole: old, source: Provision";
    let first = object("PostgreSQLTenant", "orders", "databaseRef: {name: old}");
    let second = object(
        "PostgreSQLTenant",
        "eu-orders",
        "provision: {instanceRef: {name: main}, database: eu, loginRole: eu}",
    );
    let database = object("PostgreSQLDatabase", "old", spec);
    let repository = neighbours("clusters-delivery", &[("a", &first), ("b", &second)], &database);

    let conflicts = ["a/base/all.yaml shop FieldValueDuplicate", "b/base/all.yaml shop FieldValueDuplicate"];
    assert_eq!(check(&repository)[..2], conflicts);
}

#[test]
fn contracts_for_one_secret_do_not_affect_each_other() {
    let repository = Repository::new("clusters-one-secret");
    let contract =
        |name: &str, key: &str| contract_for("orders").replace("web", name).replace("password", key);
    repository.file("a.yaml", &contract("a", "token")).file("b.yaml", &contract("b", "password"));
    repository.file("c.yaml", &contract("c", "token")).file("secret.yaml", &secret_named("orders"));

    assert_eq!(
        check(&repository),
        ["a.yaml default True", "b.yaml default False KeysInvalid", "c.yaml default True"]
    );
}
