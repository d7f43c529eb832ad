//! The contracts and ages of Secrets, and the Secrets without a reference.

use harness::audit::audit;
use harness::program::covenant;
use harness::user::User;
use harness::{Finished as _, cluster, days_ago, json_schema, namespace};
use serde_json::{Value, json};

use super::kinds::{create, definition, free_form, object};

const ROTATED_AT: &str = "secrets.codepop.tech/rotated-at";

fn secret(name: &str, metadata: &Value) -> Value {
    object("v1", "Secret", name, json!({"metadata": metadata, "stringData": {"token": "CANARY"}}))
}

/// Creates a namespace with three Secrets in use and five others, and returns its name.
fn shop(id: &str, rotated_at: &str) -> String {
    let dated = |key: &str, time: &str| json!({"annotations": {key: time}});
    let contract = |name: &str, spec: Value| {
        object("secrets.codepop.tech/v1alpha1", "SecretContract", name, json!({"spec": spec}))
    };
    let sources = ["mail", "own", "plain"].map(|name| json!({"secretRef": {"name": name}}));
    let template = json!({"metadata": {"labels": {"app": "web"}},
        "spec": {"containers": [{"name": "app", "image": "example.com/app", "envFrom": sources}]}});
    let spec = json!({"paused": true, "selector": {"matchLabels": {"app": "web"}}, "template": template});
    let mut release = secret("sh.helm.release.v1.web.v1", &json!({"labels": {"owner": "helm"}}));
    release["type"] = json!("helm.sh/release.v1");
    let mut token = secret("web-token", &dated("kubernetes.io/service-account.name", "web"));
    token["type"] = json!("kubernetes.io/service-account-token");
    let rotation = json!({"maxAge": "9000h", "rotatedAtAnnotation": "example.com/changed"});

    let objects = [
        object("apps/v1", "Deployment", "web", json!({"spec": spec})),
        object("v1", "ServiceAccount", "web", json!({})),
        secret("mail", &dated(ROTATED_AT, rotated_at)),
        secret("own", &dated("example.com/changed", &days_ago(7))),
        secret("plain", &json!({})),
        secret("spare", &dated(ROTATED_AT, &days_ago(300))),
        secret("future", &dated(ROTATED_AT, &days_ago(-30))),
        secret("garbled", &dated(ROTATED_AT, "CANARY")),
        release,
        token,
        contract("mail", json!({"secretRef": {"name": "mail"}})),
        contract("mail-jobs", json!({"secretRef": {"name": "mail"}})),
        contract("own", json!({"secretRef": {"name": "own"}, "rotation": rotation})),
    ];
    let namespace = namespace(id);
    create(cluster(), &namespace, &objects);
    namespace
}

/// The lines of `text`, with one space between their words.
fn squeezed(text: &str) -> String {
    text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ") + "\n").collect()
}

/// The names of those Secrets in a list of the JSON report that are in `namespace`.
fn names<'a>(secrets: &'a Value, namespace: &str) -> Vec<&'a str> {
    let own = secrets.as_array().unwrap().iter().filter(|it| it["namespace"] == namespace);
    own.map(|it| it["name"].as_str().unwrap()).collect()
}

#[test]
fn all_shows_contracts_ages_and_secrets_without_a_reference() {
    let rotated_at = days_ago(40);
    let namespace = &shop("audit", &rotated_at);
    let scan = |flags: &[&str]| {
        let run =
            covenant(cluster().kubeconfig(), &[&["scan", "--server", "-n", namespace], flags].concat(), "");
        run.assert_code(0).assert_stdout_lacks("CANARY").assert_stdout_lacks("delet");
        run
    };

    let text = squeezed(&scan(&["--all"]).out).replace(namespace, "shop");
    let tables = "NAMESPACE SECRET MADE BY USED BY CONTRACT AGE RESULT
shop mail - Deployment/web mail, mail-jobs 40d fine
shop own - Deployment/web own 7d fine
shop plain - Deployment/web none unknown fine

No reference was found to 3 Secrets. That does not mean unused: an operator can read a Secret without one.
NAMESPACE SECRET CONTRACT AGE
shop future none unknown
shop garbled none unknown
shop spare none 300d

";
    assert!(text.starts_with(tables), "{text}");
    assert!(text.contains("3 Secrets in use (1 without a contract);"), "{text}");

    let markdown = scan(&["--all", "-o", "markdown"]);
    markdown.assert_prints("| CONTRACT | AGE | RESULT |\n|---|---|---|---|---|---|---|\n");
    markdown
        .assert_prints("| `mail, mail-jobs` | `40d` | fine |")
        .assert_prints("| `spare` | `none` | 300d |");

    let report = scan(&["--all", "-o", "json"]).json();
    let mail = &report["secrets"][0];
    assert_eq!([&mail["contracts"], &mail["rotatedAt"]], [&json!(["mail", "mail-jobs"]), &json!(rotated_at)]);
    let future = json!({"namespace": namespace, "name": "future", "contracts": [], "rotatedAt": null});
    assert_eq!(report["unreferenced"][0], future);
    assert_eq!(report["summary"]["withoutContract"], 1);
    let faults = json_schema::faults(&scan(&["--print-schema"]).json(), &report);
    assert!(faults.is_empty(), "{faults:?}");

    scan(&["-o", "json"]).assert_stdout_lacks("unreferenced").assert_stdout_lacks("ontract");

    // Only the Secrets in use are read, as without `--all`.
    let reads =
        audit(cluster()).into_iter().filter(|it| it.verb == "get" && it.user_agent.starts_with("covenant/"));
    for read in reads.filter_map(|it| it.object_ref).filter(|it| it.resource == "secrets") {
        assert!(["mail", "own", "plain"].contains(&read.name.as_str()), "{}", read.name);
    }
}

#[test]
fn what_may_not_be_listed_is_unknown() {
    let namespace = &shop("blind", &days_ago(40));
    let rule = |group: &str, resource: &str| json!({"apiGroups": [group], "resources": [resource], "verbs": ["list"]});
    let scan = |user: &str, rules: Value| {
        let user = User::new(user).with_cluster_rules(&rules);
        let run = |format: &str| {
            let line = ["scan", "--server", "--all", "-n", namespace, "--as", &user.name, "-o", format];
            covenant(cluster().kubeconfig(), &line, "")
        };
        (squeezed(&run("text").out), run("json").json())
    };

    let groups = [
        "",
        "apps",
        "batch",
        "networking.k8s.io",
        "storage.k8s.io",
        "database.ayatori.ddupan.top",
        "external-secrets.io",
    ];
    let (text, report) = scan("without-contracts", json!(groups.map(|group| rule(group, "*"))));
    for part in [
        "Deployment/web unknown unknown",
        "No reference was found",
        "spare unknown unknown",
        "in use (unknown how many have no contract);",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains(" none "), "{text}");
    assert_eq!(report["summary"].get("withoutContract"), Some(&Value::Null));
    assert_eq!(report["secrets"][0].get("contracts"), Some(&Value::Null));

    let rules = json!([rule("apps", "deployments"), rule("secrets.codepop.tech", "secretcontracts")]);
    let (text, report) = scan("without-secrets", rules);
    for part in ["mail, mail-jobs unknown", "the Secrets without a reference, are unknown"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert_eq!(report.get("maybeUsed"), Some(&Value::Null));
    assert_eq!(report.get("unreferenced"), Some(&Value::Null));
}

#[test]
fn no_secret_is_unreferenced_while_a_kind_may_not_be_listed() {
    let namespace = &shop("partly-blind", &days_ago(40));
    let rules = json!([{"apiGroups": ["", "apps", "secrets.codepop.tech"], "verbs": ["list"],
        "resources": ["secrets", "statefulsets", "secretcontracts"]}]);
    let user = User::new("without-deployments").with_rules(namespace, &rules);
    let scan = |format: &str| {
        let line = ["scan", "--server", "--all", "-n", namespace, "--as", &user.name, "-o", format];
        covenant(cluster().kubeconfig(), &line, "")
    };

    let (text, report) = (scan("text"), scan("json").json());

    text.assert_prints("6 other Secrets may be in use: some kinds could not be listed");
    text.assert_stdout_lacks("No reference was found");
    assert_eq!(
        names(&report["maybeUsed"], namespace),
        ["future", "garbled", "mail", "own", "plain", "spare"]
    );
    assert_eq!(report.get("unreferenced"), Some(&Value::Null));
    assert_eq!(report["summary"].get("withoutContract"), Some(&Value::Null));
}

#[test]
fn a_secret_that_any_object_names_is_not_unreferenced() {
    let cluster = cluster();
    let (first, second) = (&shop("named-a", &days_ago(40)), &shop("named-b", &days_ago(40)));
    create(cluster, "default", &[definition("example.com", "ClusterMailer", "Cluster", free_form())]);
    cluster.wait_for_definitions();
    let pod = |name: &str, secret: &str| {
        let container = json!({"name": "app", "image": "example.com/app",
            "envFrom": [{"secretRef": {"name": secret, "optional": true}}]});
        object("v1", "Pod", name, json!({"spec": {"serviceAccountName": "web", "containers": [container]}}))
    };
    let mut with_sidecar = pod("web-1", "future");
    with_sidecar["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web",
        "uid": cluster.get("deployment", second, "web")["metadata"]["uid"], "controller": true}]);
    let anywhere = json!({"spec": {"tokenSecretRef": {"name": "spare", "key": "token"}}});
    let mailer = object("example.com/v1", "ClusterMailer", "main", anywhere);
    create(cluster, second, &[with_sidecar, pod("migrate", "garbled"), mailer]);
    let finished = r#"{"status": {"phase": "Succeeded"}}"#;
    cluster
        .kubectl(&["-n", second, "patch", "pod/migrate", "--subresource=status", "-p", finished])
        .success();
    let scan =
        |format: &str| covenant(cluster.kubeconfig(), &["scan", "--server", "-A", "--all", "-o", format], "");

    let report = scan("json").json();

    assert_eq!(names(&report["secrets"], first), ["mail", "own", "plain", "spare"]);
    assert_eq!(names(&report["unreferenced"], first), ["future", "garbled"]);
    assert_eq!(names(&report["maybeUsed"], second), ["future", "garbled", "spare"]);
    assert!(names(&report["unreferenced"], second).is_empty(), "{report:#}");
    for format in ["text", "markdown"] {
        scan(format)
            .assert_prints("3 other Secrets may be in use: a finished object")
            .assert_prints("No reference was found");
    }
}
