//! Tests `covenant check` on folders without a kustomization, which Argo CD or Flux deploys.

use super::harness::{GOOD, SECRET, contract};
use crate::manifests::{deployment, flux};
use crate::repository::Repository;

const LOCAL: &str = "server: https://kubernetes.default.svc";

/// An Application that deploys `path` to the namespace `shop` of `cluster`, such as `name: prod`.
fn application(path: &str, cluster: &str) -> String {
    let name = path.replace('/', "-");
    format!(
        "---\napiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {name}, namespace: argocd}}\nspec:\n  \
         source: {{repoURL: https://git.example.com/shop, path: {path}}}\n  destination:\n    namespace: shop\n    {cluster}\n"
    )
}

/// An ApplicationSet that deploys `path` to `namespace` of every cluster.
fn for_each_cluster(name: &str, path: &str, namespace: &str) -> String {
    format!(
        "---\napiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {{name: {name}, namespace: argocd}}\nspec:\n  \
         generators: [{{clusters: {{}}}}]\n  template:\n    metadata: {{name: '{name}-{{{{name}}}}'}}\n    spec:\n      \
         source: {{repoURL: https://git.example.com/shop, path: '{path}'}}\n      \
         destination: {{server: '{{{{server}}}}', namespace: '{namespace}'}}\n"
    )
}

fn broken_secret() -> String {
    SECRET.replace("token", "login")
}

fn tenant(name: &str, database: &str) -> String {
    format!(
        "apiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: PostgreSQLTenant\nmetadata: {{name: {name}}}\n\
         spec: {{provision: {{instanceRef: {{name: main}}, database: {database}}}}}\n"
    )
}

/// The folders `dev` and `prod`, each with a contract and its Secret. The Secret in `dev` breaks the contract.
fn with_dev_and_prod(name: &str) -> Repository {
    let repository = Repository::new(name);
    repository.file("dev/contract.yaml", GOOD).file("dev/secret.yaml", &broken_secret());
    repository.file("prod/contract.yaml", GOOD).file("prod/secret.yaml", SECRET);
    repository.file("apps/all.yaml", &(application("dev", "name: dev") + &application("prod", "name: prod")));
    repository
}

/// Contracts and Secrets in separate folders, each for two clusters. The Secret of `prod` breaks the contract.
fn with_separate_secrets(name: &str) -> Repository {
    let repository = Repository::new(name);
    repository.file("contracts/dev/web.yaml", GOOD).file("secrets/dev/web.yaml", SECRET);
    repository.file("contracts/prod/web.yaml", GOOD).file("secrets/prod/web.yaml", &broken_secret());
    repository
}

/// Runs `check .`. Returns the exit code, and each result as `FILE NAMESPACE READY REASONS…`, sorted.
fn check(repository: &Repository, flags: &[&str]) -> (i32, Vec<String>) {
    let run = repository.run(&[&["check", ".", "-o", "json"], flags].concat());
    let mut results = Vec::new();
    for result in run.json()["results"].as_array().unwrap() {
        let reasons = result["findings"].as_array().unwrap().iter().map(|finding| &finding["reason"]);
        let words = [&result["file"], &result["namespace"], &result["ready"]].into_iter().chain(reasons);
        results.push(words.filter_map(|word| word.as_str()).collect::<Vec<_>>().join(" ").replace("./", ""));
    }
    results.sort();
    (run.code, results)
}

fn results(code: i32, results: &[&str]) -> (i32, Vec<String>) {
    (code, results.iter().map(|result| (*result).to_owned()).collect())
}

fn broken_in_dev() -> (i32, Vec<String>) {
    results(1, &["dev/contract.yaml shop False KeysInvalid", "prod/contract.yaml shop True"])
}

fn broken_in_prod() -> (i32, Vec<String>) {
    results(1, &["contracts/dev/web.yaml shop True", "contracts/prod/web.yaml shop False KeysInvalid"])
}

#[test]
fn each_folder_of_argo_cd_is_an_environment_with_its_namespace() {
    let repository = with_dev_and_prod("folders-argo");

    assert_eq!(check(&repository, &[]), broken_in_dev());
}

#[test]
fn a_folder_of_flux_gets_its_variables() {
    let repository = Repository::new("folders-flux");
    repository.file("app/contract.yaml", GOOD).file("app/secret.yaml", &SECRET.replace("token", "'${key}'"));
    for (cluster, key) in [("dev", "login"), ("prod", "token")] {
        let variables = format!(", postBuild: {{substitute: {{key: {key}}}}}");
        repository.file(&format!("clusters/{cluster}/app.yaml"), &flux("app", "app", &variables));
    }

    let expected = ["app/contract.yaml default False KeysInvalid", "app/contract.yaml default True"];
    assert_eq!(check(&repository, &[]), results(1, &expected));
}

#[test]
fn the_secret_of_another_team_does_not_count() {
    let repository = Repository::new("folders-teams");
    repository.file("shop/contract.yaml", GOOD).file("shop/secret.yaml", SECRET);
    repository.file("wiki/secret.yaml", &broken_secret());
    let wiki = application("wiki", LOCAL).replace("namespace: shop", "namespace: wiki");
    repository.file("apps/all.yaml", &(application("shop", LOCAL) + &wiki));

    assert_eq!(check(&repository, &[]), results(0, &["shop/contract.yaml shop True"]));
}

#[test]
fn a_syntax_error_is_reported_once_unless_its_file_is_excluded() {
    let repository = with_dev_and_prod("folders-syntax");
    repository.file("prod/typo.yaml", "apiVersion: v1\nkind: [Secret\n");

    let (code, found) = check(&repository, &[]);
    assert_eq!(code, 2);
    assert_eq!(found.iter().filter(|result| result.contains("typo.yaml")).count(), 1, "{found:?}");

    assert_eq!(check(&repository, &["--exclude", "typo.yaml"]), broken_in_dev());
}

#[test]
fn an_excluded_file_stays_out() {
    let repository = with_dev_and_prod("folders-exclude");

    let expected = ["dev/contract.yaml shop Unknown", "prod/contract.yaml shop True"];
    assert_eq!(check(&repository, &["--exclude", "dev/secret.yaml"]), results(0, &expected));
}

#[test]
fn a_missing_path_is_only_a_note() {
    let repository = with_dev_and_prod("folders-missing");
    repository.file("apps/gone.yaml", &application("gone", LOCAL));

    let (code, mut expected) = broken_in_dev();
    expected.insert(0, "apps/gone.yaml NotFollowed".to_owned());
    assert_eq!(check(&repository, &[]), (code, expected));
}

#[test]
fn folders_that_nothing_deploys_are_environments_if_they_define_the_same_contract() {
    let repository = with_dev_and_prod("folders-loose");
    repository.file("apps/all.yaml", "");

    let expected = ["dev/contract.yaml default False KeysInvalid", "prod/contract.yaml default True"];
    assert_eq!(check(&repository, &[]), results(1, &expected));
}

#[test]
fn a_folder_that_another_path_deploys_is_read_once() {
    let repository = with_dev_and_prod("folders-paths");

    let run = repository.run(&["check", "apps", "dev", "prod", "-o", "json"]);

    assert_eq!(run.json()["summary"]["objects"], 2, "{}", run.out);
}

#[test]
fn a_secret_is_borrowed_from_the_same_destination() {
    let repository = with_separate_secrets("folders-destination");
    let both = |name: &str, cluster: &str| {
        application(&format!("contracts/{name}"), cluster) + &application(&format!("secrets/{name}"), cluster)
    };

    for (dev, prod) in [("name: dev", "name: prod"), (LOCAL, "server: https://prod.example.com")] {
        repository.file("apps/all.yaml", &(both("dev", dev) + &both("prod", prod)));
        assert_eq!(check(&repository, &[]), broken_in_prod(), "{prod}");
    }

    // In one cluster, it is not known which of the two Secrets wins.
    repository.file("apps/all.yaml", &(both("dev", LOCAL) + &both("prod", LOCAL)));
    let expected = ["contracts/dev/web.yaml shop Unknown", "contracts/prod/web.yaml shop Unknown"];
    assert_eq!(check(&repository, &[]), results(0, &expected));
}

#[test]
fn a_secret_is_borrowed_from_the_same_entry() {
    let repository = with_separate_secrets("folders-entry");
    for name in ["dev", "prod"] {
        for folder in ["contracts", "secrets"] {
            let deployer = application(&format!("{folder}/{name}"), LOCAL);
            repository.file(&format!("clusters/{name}/{folder}.yaml"), &deployer);
        }
    }

    assert_eq!(check(&repository, &[]), broken_in_prod());
}

#[test]
fn a_secret_is_borrowed_from_the_same_cluster_of_a_generator() {
    let repository = with_separate_secrets("folders-generator");
    let sets = ["contracts", "secrets"].map(|it| for_each_cluster(it, &format!("{it}/{{{{name}}}}"), "shop"));
    repository.file("apps/all.yaml", &sets.concat());

    assert_eq!(check(&repository, &[]), broken_in_prod());
}

#[test]
fn a_local_deployer_in_a_remote_cluster_deploys_there() {
    let repository = with_separate_secrets("folders-hub");
    for name in ["dev", "prod"] {
        let remote = format!(", kubeConfig: {{secretRef: {{name: {name}}}}}");
        repository.file(&format!("hub/{name}.yaml"), &flux(name, &format!("spokes/{name}"), &remote));
        for folder in ["contracts", "secrets"] {
            let deployer = flux(folder, &format!("{folder}/{name}"), "");
            repository.file(&format!("spokes/{name}/{folder}.yaml"), &deployer);
        }
    }

    assert_eq!(check(&repository, &["-n", "shop"]), broken_in_prod());
}

#[test]
fn workloads_and_tenants_are_borrowed_too() {
    let repository = Repository::new("folders-borrowed");
    let spec = "{secretRef: {name: main-web-postgresql}, requiredKeys: [{name: token}]}";
    for (name, database) in [("dev", "wiki"), ("prod", "web")] {
        repository.file(&format!("contracts/{name}/web.yaml"), &contract("web", spec));
        repository.file(&format!("web/{name}/tenant.yaml"), &tenant("web", "web"));
        repository.file(&format!("web/{name}/web.yaml"), &deployment("web", "main-web-postgresql", "absent"));
        repository.file(&format!("wiki/{name}/tenant.yaml"), &tenant("wiki", database));
        let deployers = ["contracts", "web", "wiki"]
            .map(|it| application(&format!("{it}/{name}"), &format!("name: {name}")));
        repository.file(&format!("apps/{name}.yaml"), &deployers.concat());
    }

    let expected = [
        "contracts/dev/web.yaml shop False KeysInvalid",
        "contracts/prod/web.yaml shop False KeysInvalid",
        "web/dev/tenant.yaml shop",
        "web/dev/web.yaml shop KeyNotInSecret",
        "web/prod/tenant.yaml shop FieldValueDuplicate",
        "web/prod/web.yaml shop KeyNotInSecret",
        "wiki/dev/tenant.yaml shop",
        "wiki/prod/tenant.yaml shop FieldValueDuplicate",
    ];
    assert_eq!(check(&repository, &[]), results(1, &expected));
}

#[test]
fn a_contract_of_one_cluster_is_not_checked_against_another() {
    let repository = with_dev_and_prod("folders-one-cluster");
    repository.file("dev/contract.yaml", "").file("prod/contract.yaml", "").file("rules/web.yaml", GOOD);

    repository.file("apps/rules.yaml", &application("rules", "name: prod"));
    assert_eq!(check(&repository, &[]), results(0, &["rules/web.yaml shop True"]));

    repository.file("apps/rules.yaml", &application("rules", "name: dev"));
    assert_eq!(check(&repository, &[]), results(1, &["rules/web.yaml shop False KeysInvalid"]));
}

#[test]
fn an_error_in_one_cluster_is_not_replaced_by_the_result_of_another() {
    let repository = Repository::new("folders-replaced");
    repository.file("rules/web.yaml", GOOD).file("secrets/web.yaml", &broken_secret());
    let mut deployers = application("secrets", "name: dev");
    for name in ["dev", "prod"] {
        repository.file(&format!("{name}/web.yaml"), &deployment("web", "mail", "token"));
        deployers += &application(name, &format!("name: {name}"));
        deployers += &application("rules", &format!("name: {name}"));
    }
    repository.file("apps/all.yaml", &deployers);

    let expected = ["rules/web.yaml shop False KeysInvalid", "rules/web.yaml shop Unknown"];
    assert_eq!(check(&repository, &[]), results(1, &expected));
}

#[test]
fn a_namespace_from_a_generator_that_is_not_run_is_no_error() {
    let repository = Repository::new("folders-placeholder");
    repository.file("app/contract.yaml", GOOD).file("app/secret.yaml", SECRET);
    repository.file("apps/all.yaml", &for_each_cluster("app", "app", "shop-{{name}}"));
    assert_eq!(check(&repository, &[]), results(0, &["app/contract.yaml default True"]));

    repository.file("app/contract.yaml", &GOOD.replace("{name: good}", "{name: good, namespace: '${team}'}"));
    let (code, _) = check(&repository, &[]);
    assert_eq!(code, 1, "nothing replaces the object's own placeholder");
}

#[test]
fn an_instance_gets_no_namespace_from_its_application() {
    let repository = Repository::new("folders-instance");
    let instance = "apiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: PostgreSQLInstance\nmetadata: {name: main}\n\
        spec: {adminCredentialRef: {name: admin}, endpoint: {host: db.example.com, database: admin}}\n";
    repository.file("app/instance.yaml", instance).file("app/tenant.yaml", &tenant("web", "admin"));
    repository.file("apps/all.yaml", &application("app", LOCAL));

    let (_, found) = check(&repository, &[]);

    assert!(found.contains(&"app/tenant.yaml shop FieldValueInvalid".to_owned()), "{found:?}");
}

#[test]
fn old_flag_compares_each_deployment_of_a_folder() {
    let invalid = GOOD.replace("{name: token}", "{name: token, envName: '${variable}'}");
    let with_variables = |name: &str, dev: &str, prod: &str| {
        let repository = Repository::new(name);
        repository.file("app/contract.yaml", &invalid);
        for (cluster, value) in [("dev", dev), ("prod", prod)] {
            let variables = format!(", postBuild: {{substitute: {{variable: {value}}}}}");
            repository.file(&format!("clusters/{cluster}/app.yaml"), &flux("app", "app", &variables));
        }
        repository
    };
    let old = with_variables("folders-old", "9DEV", "PROD");
    let refused = |new: Repository| {
        let run = new.run(&["check", ".", "-o", "json", "--old", old.path("").to_str().unwrap()]);
        run.json()["summary"]["invalid"].clone()
    };

    assert_eq!(refused(with_variables("folders-same", "9DEV", "PROD")), 0);
    assert_eq!(refused(with_variables("folders-worse", "9DEV", "9DEV1")), 1);
}
