//! Tests `covenant scan --server` on custom resources. These tests install CRDs and an unavailable APIService, so each
//! starts a separate control plane.

use std::io::Read as _;
use std::process::Stdio;

use futures::StreamExt as _;
use harness::audit::audit;
use harness::environment::Command;
use harness::program::covenant;
use harness::{Cluster, Finished as _, admin_client, binary, cluster, eventually_or, wait_until};
use serde_json::{Value, json};

pub(super) fn definition(group: &str, kind: &str, scope: &str, spec: Value) -> Value {
    let plural = kind.to_lowercase() + "s";
    let schema = json!({"type": "object", "properties": {"spec": spec, "status": free_form()}});
    json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.{group}")},
        "spec": {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}]}})
}

pub(super) fn free_form() -> Value {
    json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true})
}

pub(super) fn object(api_version: &str, kind: &str, name: &str, mut rest: Value) -> Value {
    rest["apiVersion"] = json!(api_version);
    rest["kind"] = json!(kind);
    rest["metadata"]["name"] = json!(name);
    rest
}

fn app(name: &str, spec: Value) -> Value {
    object("example.com/v1", "App", name, json!({"spec": spec}))
}

fn secret(name: &str) -> Value {
    object("v1", "Secret", name, json!({"stringData": {"token": "CANARY"}}))
}

pub(super) fn create(cluster: &Cluster, namespace: &str, objects: &[Value]) {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    cluster.kubectl_with_input(&["create", "-n", namespace, "-f", "-"], &list.to_string()).success();
}

pub(super) struct Findings {
    /// One line `severity reason name` for each finding, sorted.
    pub(super) found: Vec<String>,
    /// All messages, joined into one string.
    pub(super) messages: String,
}

pub(super) fn findings(report: &Value) -> Findings {
    let all = || report["findings"].as_array().unwrap().iter().filter(|it| it["reason"] != "NoPodTemplate");
    let mut found: Vec<_> = all()
        .map(|it| format!("{} {} {}", it["severity"], it["reason"], it["name"]).replace('"', ""))
        .collect();
    found.sort();
    let messages = all().map(|it| it["message"].as_str().unwrap()).collect::<Vec<_>>().join("\n");
    Findings { found, messages }
}

#[test]
#[ignore = "slow"]
fn custom_resources_are_scanned_as_far_as_they_can_be_listed() {
    let cluster = cluster();
    let sizes = json!({"type": "object", "properties": {"size": {"type": "integer"}}});
    let definitions = [
        definition("example.com", "App", "Namespaced", free_form()),
        definition("example.com", "Store", "Cluster", free_form()),
        definition("example.com", "Quota", "Namespaced", sizes),
        definition("bitnami.com", "SealedSecret", "Namespaced", free_form()),
    ];

    create(cluster, "default", &definitions);
    cluster.wait_for_definitions();
    wait_until("the schemas are published", || {
        let schemas = cluster.kubectl(&["get", "--raw", "/openapi/v3/apis/example.com/v1"]).stdout;
        ["App", "Store", "Quota"].iter().all(|kind| schemas.contains(&format!("com.example.v1.{kind}")))
    });
    for namespace in ["shop", "operator"] {
        cluster.kubectl(&["create", "namespace", namespace]).success();
    }

    references_are_compared_with_stored_secrets(cluster);
    failed_sealed_secret_is_an_error_until_the_input_changes_it(cluster);
    unreadable_kinds_are_counted_in_one_note(cluster);
}

fn references_are_compared_with_stored_secrets(cluster: &Cluster) {
    let taking = |name, key| json!({"tokenSecretRef": {"name": name, "key": key}});
    let mut delivered = secret("orders-db-login");
    delivered["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "covenant"});
    let mut ready = app("ready", taking("unneeded", "token"));
    ready["status"] = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    let mut revision = app("revision", taking("retired", "token"));
    revision["metadata"]["ownerReferences"] = json!([{"apiVersion": "example.com/v1", "kind": "Gone", "name": "a", "uid": "1", "controller": true}]);
    let mut objects = vec![
        revision,
        secret("mail"),
        secret("chat-tokens"),
        secret("shared"),
        delivered,
        ready,
        object("v1", "ConfigMap", "shared", json!({})),
        app("key", taking("mail", "login")),
        app("typo", taking("chat-token", "token")),
        app("like-used", taking("mails", "token")),
        app("like-delivered", taking("orders-db-logins", "token")),
        app("weak", json!({"clientSecret": "hunter2", "ca": {"name": "shared", "key": "ca.crt"}})),
        object("example.com/v1", "Store", "vault", json!({"spec": taking("vault-login", "role")})),
    ];
    // Add enough valid Apps to make the scan paginate. Some invalid Apps, such as `typo`, come after them in the list.
    objects.extend((0..45).map(|number| app(&format!("fine-{number}"), taking("mail", "token"))));
    create(cluster, "shop", &objects);
    create(cluster, "operator", &[secret("vault-login")]);
    // Create a deeply nested object. The API server accepts far more nesting than a JSON parser does by default.
    let nested = format!("{}1{}", "{\"a\":[".repeat(1000), "]}".repeat(1000));
    let mut deep = taking("mail", "other");
    deep["nested"] = json!("NESTED");
    let deep = app("deep", deep).to_string().replace("\"NESTED\"", &nested);
    cluster
        .kubectl_with_input(
            &["create", "--raw", "/apis/example.com/v1/namespaces/shop/apps", "-f", "-"],
            &deep,
        )
        .success();

    let run = covenant(cluster.kubeconfig(), &["scan", "--server", "-A", "-o", "json"], "");
    run.assert_stdout_lacks("CANARY").assert_stdout_lacks("hunter2");
    let Findings { found, messages } = findings(&run.json());
    let mut expected = vec![
        "error KeyNotMade deep",
        "error KeyNotMade key",
        "error KeyNotMade vault",
        "error SecretNotMade like-delivered",
        "error SecretNotMade like-used",
        "error SecretNotMade typo",
        "warning SecretNotMade ready",
        "warning SecretNotMade revision",
    ];
    assert_eq!(found, expected, "{messages}");
    assert!(messages.contains("\"chat-tokens\", which nothing uses"), "{messages}");
    assert_eq!(messages.matches("which nothing uses").count(), 1, "{messages}");

    let run = covenant(cluster.kubeconfig(), &["scan", "--server", "-n", "shop", "-o", "json"], "");
    expected.retain(|it| !it.ends_with("vault"));
    assert_eq!(findings(&run.json()).found, expected);

    // A Secret passed on stdin is checked against the custom resources in the cluster that use it. If stdin also has a new
    // version of such a resource, that version is checked instead.
    let input = [
        object("v1", "Secret", "mail", json!({"stringData": {"token": "a", "other": "a"}})),
        app("new", taking("maill", "token")),
    ];
    let scan = |input: &[Value]| {
        let input = json!({"apiVersion": "v1", "kind": "List", "items": input}).to_string();
        findings(
            &covenant(cluster.kubeconfig(), &["scan", "--server", "-n", "shop", "-o", "json", "-"], &input)
                .json(),
        )
    };
    assert_eq!(
        scan(&input).found,
        ["error KeyNotMade key", "error SecretNotMade new", "note ValueChanges mail"]
    );
    assert_eq!(scan(&[input[0].clone(), app("key", json!({}))]).found, ["note ValueChanges mail"]);
    assert!(
        !scan(&input[1..]).messages.contains("did you mean that"),
        "other objects of the cluster use \"mail\""
    );

    let requests: Vec<_> =
        audit(cluster).into_iter().filter(|it| it.user_agent.starts_with("covenant")).collect();
    let has = |part: &str| requests.iter().any(|it| it.request_uri.contains(part));
    assert!(has("/apps?limit="));
    assert!(!has("/quotas"));
    assert!(!has("hunter2"));
}

fn failed_sealed_secret_is_an_error_until_the_input_changes_it(cluster: &Cluster) {
    let sealed = |text| {
        object("bitnami.com/v1", "SealedSecret", "keys", json!({"spec": {"encryptedData": {"a": text}}}))
    };
    let mut stored = sealed("AAEA");
    stored["spec"]["defaulted"] = json!(true);
    stored["status"] = json!({"conditions": [{"type": "Synced", "status": "False"}]});
    create(cluster, "operator", &[stored]);
    for (text, expected) in [("AAEA", &["error SecretNotMade user"][..]), ("AAEB", &[])] {
        let input = format!("{}\n---\n{}", sealed(text), app("user", json!({"secretRef": {"name": "keys"}})));
        let run = covenant(
            cluster.kubeconfig(),
            &["scan", "--server", "-n", "operator", "-o", "json", "-"],
            &input,
        );
        assert_eq!(findings(&run.json()).found, expected, "{}", run.out);
    }
}

fn unreadable_kinds_are_counted_in_one_note(cluster: &Cluster) {
    // Register an unavailable API group. The APIService's Service does not exist, so the API server has no address to call.
    let spec = json!({"group": "down.example.com", "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 100,
        "service": {"namespace": "shop", "name": "absent"}});
    let rbac = "rbac.authorization.k8s.io/v1";
    let groups = [
        "",
        "apps",
        "batch",
        "networking.k8s.io",
        "storage.k8s.io",
        "example.com",
        "database.ayatori.ddupan.top",
    ];
    let rules = json!([{"apiGroups": groups, "resources": ["*"], "verbs": ["get", "list"]}]);
    let binding = json!({"roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "reader"},
        "subjects": [{"kind": "ServiceAccount", "namespace": "shop", "name": "reader"}]});
    let objects = [
        object("apiregistration.k8s.io/v1", "APIService", "v1.down.example.com", json!({"spec": spec})),
        object("v1", "ServiceAccount", "reader", json!({})),
        object(rbac, "ClusterRole", "reader", json!({"rules": rules})),
        object(rbac, "ClusterRoleBinding", "reader", binding),
    ];
    create(cluster, "shop", &objects);
    let reader = cluster.kubeconfig_of("shop", "reader");
    let scan = || covenant(&reader, &["scan", "--server", "-n", "shop", "-o", "json"], "");
    let note = "2 kinds are not checked: you may not list sealedsecrets.bitnami.com; the cluster cannot serve down.example.com";
    let run = eventually_or("the note", || Some(scan()).filter(|run| run.out.contains(note)), || scan().out);
    let Findings { found, messages } = findings(&run.json());
    assert!(found.contains(&"error KeyNotMade key".to_owned()), "{messages}");
    assert!(!messages.contains("which nothing uses"), "a kind that was not read may use it: {messages}");
    assert!(!run.out.contains("with -n"), "the scan has a namespace already: {}", run.out);
    assert!(covenant(&reader, &["scan", "--server", "-A", "-o", "json"], "").out.contains("with -n"));
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "the figure is for the manual")]
#[cfg(target_os = "linux")]
fn a_large_cluster_is_scanned_in_256_mib() {
    let cluster = cluster();
    let kind =
        |number: usize| (format!("group{}.example.com", number % 200 / 5), format!("Kind{}x", number % 200));
    let definitions: Vec<_> = (0..200)
        .map(kind)
        .map(|(group, kind)| definition(&group, &kind, "Namespaced", free_form()))
        .collect();
    create(cluster, "default", &definitions);
    cluster.wait_for_definitions();
    let selector = |number: usize| json!({"name": format!("team-service-{number}-login"), "key": "token"});
    let secrets = (0..50_000).map(|number| {
        let mut secret = secret(&format!("team-service-{number}-login"));
        secret["metadata"]["annotations"] =
            json!({"secrets.codepop.tech/rotated-at": "2026-01-01T00:00:00Z"});
        ("/api/v1", "secrets".to_owned(), secret)
    });
    let workloads = (0..5_000).map(|number| {
        let variable = |at| json!({"name": format!("V{at}"), "valueFrom": {"secretKeyRef": selector(at)}});
        let container = json!({"name": "app", "image": "example.com/app", "env": [variable(number), variable(number + 5_000)]});
        let labels = json!({"app": number.to_string()});
        let spec = json!({"paused": true, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}});
        let deployment = object("apps/v1", "Deployment", &format!("web-{number}"), json!({"spec": spec}));
        ("/apis/apps/v1", "deployments".to_owned(), deployment)
    });
    let path = |root: &str, plural: String| format!("{root}/namespaces/default/{plural}");
    // Make the first object reference a missing Secret. This costs the scan extra work: it searches all unused Secrets for a
    // similar name to suggest.
    let custom = (0..20_000).map(|number| {
        let ((group, kind), used) = (kind(number), if number == 0 { 99_999 } else { 10_000 + number });
        let spec = json!({"spec": {"tokenSecretRef": selector(used), "notes": "x".repeat(2_000)}});
        let object = object(&format!("{group}/v1"), &kind, &format!("object-{number}"), spec);
        (path(&format!("/apis/{group}/v1"), kind.to_lowercase() + "s"), object)
    });
    let all =
        secrets.chain(workloads).map(|(root, plural, object)| (path(root, plural), object)).chain(custom);
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = &admin_client(cluster).await;
        let post = async |(path, object): (String, Value)| {
            let request = http::Request::post(path).header("content-type", "application/json");
            client.request_text(request.body(object.to_string().into_bytes()).unwrap()).await.unwrap();
        };
        futures::stream::iter(all).for_each_concurrent(32, &post).await;
    });

    let mut scan = Command::new(binary("covenant"));
    scan.args(["scan", "--server", "-A", "--all", "-o", "json"]).env("KUBECONFIG", cluster.kubeconfig());
    let mut child = scan.stdout(Stdio::piped()).spawn().unwrap();
    let (mut stdout, mut report) = (child.stdout.take().unwrap(), vec![0]);
    // Read the peak memory after the first byte of output. The scan has finished its work by then, and cannot exit because
    // it is blocked on the full pipe.
    stdout.read_exact(&mut report).unwrap();
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    let peak = peak.trim().trim_end_matches(" kB").parse::<u64>().unwrap() / 1024;
    stdout.read_to_end(&mut report).unwrap();
    child.wait().unwrap();
    let report: Value = serde_json::from_slice(&report).unwrap();
    let summary = &report["summary"];
    println!("peak memory: {peak} MiB");
    assert_eq!((&summary["references"]["evaluated"], &summary["errors"]), (&json!(30_000), &json!(1)));
    let unreferenced = report["unreferenced"].as_array().unwrap().iter();
    assert_eq!(unreferenced.filter(|secret| secret["rotatedAt"].is_string()).count(), 20_001);
    assert_eq!(summary["withoutContract"], 30_000);
    assert!(peak <= 256, "{peak} MiB");
}
