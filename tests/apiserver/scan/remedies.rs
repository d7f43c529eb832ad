//! Follows the scan's advice, and lets the real peer judge the result. The inputs are the examples of the reference.

use covenant::cli::ScanReason;
use harness::examples::Example;
use harness::program::covenant;
use harness::{Finished as _, cluster, namespace};

#[test]
fn a_pull_secret_gets_its_type_only_by_being_created_again() {
    let namespace = &namespace("pull-type");
    let apply = |example: Example| {
        let (secret, _pod) = example.files["web.yaml"].split_once("---").unwrap();
        cluster().kubectl_with_input(&["apply", "-n", namespace, "-f", "-"], secret)
    };
    let broken = Example::broken(ScanReason::PullSecretIgnored);
    let advice = covenant(cluster().kubeconfig(), &["scan", "-"], &broken.files["web.yaml"]);
    apply(broken).success();

    let refusal = apply(Example::corrected(ScanReason::PullSecretIgnored)).failure();
    assert!(refusal.contains("field is immutable"), "{refusal}");

    advice.assert_prints("save its data, delete it and create it again");
    cluster().kubectl(&["delete", "-n", namespace, "secret", "pull"]).success();
    apply(Example::corrected(ScanReason::PullSecretIgnored)).success();
}

#[test]
fn a_key_that_outlives_its_manifest_is_named_with_the_command_that_removes_it() {
    let namespace = &namespace("left-behind");
    let manifest = |entries: &str| {
        format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\nstringData: {{user: CANARY{entries}}}\n"
        )
    };
    let scan = || {
        covenant(
            cluster().kubeconfig(),
            &["scan", "--server", "-n", namespace, "-o", "json", "-"],
            &manifest(""),
        )
    };
    for entries in [", debug: CANARY", ""] {
        cluster().kubectl_with_input(&["apply", "-n", namespace, "-f", "-"], &manifest(entries)).success();
    }
    let by_operator = r#"{"stringData": {"generated": "CANARY"}}"#;
    cluster()
        .kubectl(&["patch", "-n", namespace, "secret", "mail", "--field-manager=operator", "-p", by_operator])
        .success();

    let run = scan();
    run.assert_code(0)
        .assert_prints("KeyLeftBehind")
        .assert_stdout_lacks("CANARY")
        .assert_stdout_lacks("generated");

    let report = run.json();
    let (_, command) = report["findings"][0]["message"].as_str().unwrap().split_once(": kubectl ").unwrap();
    let arguments: Vec<_> = command.split(' ').map(|word| word.trim_matches('\'')).collect();
    cluster().kubectl(&arguments).success();
    let keys =
        cluster().kubectl(&["get", "-n", namespace, "secret", "mail", "-o", "jsonpath={.data}"]).success();
    assert_eq!(["user", "generated", "debug"].map(|key| keys.contains(key)), [true, true, false]);
    scan().assert_stdout_lacks("KeyLeftBehind");
}

mod nightly {
    use std::collections::BTreeSet;
    use std::process::Stdio;

    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;
    use covenant::controlplane::binaries;
    use harness::environment::Command;
    use harness::operator::{Operator, install_real};
    use harness::vault::{IN_MEMORY, Vault};
    use harness::wait_until;
    use serde_json::{Value, json};

    use super::*;

    const APPLICATION: &str = r#"apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  strategy: {rollingUpdate: {maxUnavailable: 0}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: app, image: "shop:{{ .Chart.Version }}"}]}
"#;

    /// Plays the kubelet once. A migration succeeds if its Secret exists, and adds its image to `migrated`. The application
    /// is ready only if its image is migrated.
    fn run_pods(namespace: &str, migrated: &mut BTreeSet<String>) {
        for pod in cluster().list("pod", namespace).iter().filter(|pod| pod["status"]["phase"] == "Pending") {
            let image = pod["spec"]["containers"][0]["image"].as_str().unwrap();
            let is_migration = pod["spec"]["restartPolicy"] == "Never";
            let status = if is_migration && cluster().find("secret", namespace, "db").is_some() {
                migrated.insert(image.to_owned());
                json!({"phase": "Succeeded"})
            } else if !is_migration && migrated.contains(image) {
                json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]})
            } else {
                continue;
            };

            let name = pod["metadata"]["name"].as_str().unwrap();
            let path = format!("/api/v1/namespaces/{namespace}/pods/{name}/status");
            cluster().patch_path(&path, &json!({"status": status}));
        }
    }

    #[test]
    #[ignore = "slow"]
    fn helm_migrates_the_corrected_chart_at_the_install_and_at_an_upgrade() {
        let namespace = &namespace("migration");
        let folder = cluster().folder().join(namespace);
        Example::corrected(ScanReason::MakerTooLate).write_to(&folder);
        let chart = folder.join("shop");
        std::fs::write(chart.join("templates/web.yaml"), APPLICATION).unwrap();
        let mut migrated = BTreeSet::new();

        for version in ["1.0.0", "2.0.0"] {
            let metadata = format!("{{apiVersion: v2, name: shop, version: {version}}}");
            std::fs::write(chart.join("Chart.yaml"), metadata).unwrap();
            let mut helm = Command::new(binaries::helm(4).unwrap());
            helm.args(["upgrade", "--install", "shop", "--wait", "--timeout=40s", "-n", namespace])
                .arg(&chart);
            helm.env("KUBECONFIG", cluster().kubeconfig()).stdout(Stdio::null()).stderr(Stdio::piped());
            let mut helm = helm.spawn().unwrap();

            wait_until("Helm has finished", || {
                run_pods(namespace, &mut migrated);
                helm.try_wait().unwrap().is_some()
            });

            let output = helm.wait_with_output().unwrap();
            assert!(output.status.success(), "{version}: {}", String::from_utf8_lossy(&output.stderr));
            assert!(migrated.contains(&format!("shop:{version}")), "{migrated:?}");
        }
    }

    /// Starts the real operator. The store `shop` has the `token` of `mail`, and the store `office` has its `login`.
    fn start_operator(namespace: &str) -> (Operator, Vault) {
        install_real(cluster());

        let vault = Vault::start(cluster(), IN_MEMORY);
        let token = &vault.post("auth/token/create", &json!({}))["auth"]["client_token"];
        cluster().create(&json!({"apiVersion": "v1", "kind": "Secret",
            "metadata": {"name": "vault", "namespace": namespace}, "stringData": {"token": token}}));

        for (store, key) in [("shop", "token"), ("office", "login")] {
            vault.mount(store);
            vault.post(&format!("{store}/data/mail"), &json!({"data": {key: "made-up"}}));
            let provider = json!({"server": vault.address, "path": store, "version": "v2",
                "caBundle": STANDARD.encode(&vault.authority),
                "auth": {"tokenSecretRef": {"name": "vault", "key": "token"}}});
            cluster().create(&json!({"apiVersion": "external-secrets.io/v1", "kind": "SecretStore",
                "metadata": {"name": store, "namespace": namespace}, "spec": {"provider": {"vault": provider}}}));
        }
        (Operator::start_real(cluster()), vault)
    }

    fn apply(namespace: &str, manifests: &str) {
        cluster().kubectl_with_input(&["apply", "-n", namespace, "-f", "-"], manifests).success();
    }

    /// A merge that comes before its Secret waits for the next refresh, so this lets the first ExternalSecret sync first.
    fn apply_in_order(namespace: &str, manifests: &str) {
        let (first, others) = manifests.split_once("---").unwrap();
        apply(namespace, first);
        cluster().wait_for("secret", namespace, "mail", |secret| secret["data"]["token"].is_string());
        apply(namespace, others);
    }

    fn has_both_keys(secret: &Value) -> bool {
        secret["data"]["token"].is_string() && secret["data"]["login"].is_string()
    }

    #[test]
    #[ignore = "slow"]
    fn the_operator_refuses_a_merge_beside_an_owner_and_syncs_the_corrected_example() {
        let namespace = &namespace("two-makers");
        let _servers = start_operator(namespace);

        apply_in_order(namespace, &Example::broken(ScanReason::MakerConflict).files["web.yaml"]);
        cluster().wait_for("externalsecret", namespace, "mail-login", |it| {
            it["status"].to_string().contains("owned by another ExternalSecret")
        });
        assert!(!has_both_keys(&cluster().get("secret", namespace, "mail")));

        cluster().kubectl(&["delete", "-n", namespace, "externalsecret", "mail-login"]).success();
        apply(namespace, &Example::corrected(ScanReason::MakerConflict).files["web.yaml"]);
        cluster().wait_for("secret", namespace, "mail", has_both_keys);
    }

    /// The scan is silent about this pair.
    #[test]
    #[ignore = "slow"]
    fn the_operator_keeps_a_merge_into_an_orphan_that_it_writes_only_once() {
        let namespace = &namespace("orphan-once");
        let _servers = start_operator(namespace);
        let store = "  secretStoreRef: {name: shop}\n";
        let once = format!("{store}  refreshPolicy: CreatedOnce\n  target: {{creationPolicy: Orphan}}\n");
        let manifests = Example::broken(ScanReason::MakerConflict).files["web.yaml"].replace(store, &once);

        apply_in_order(namespace, &manifests);
        let merged = cluster().wait_for("secret", namespace, "mail", has_both_keys);

        // The operator's one worker takes changes in order, so it has seen the edit once a later ExternalSecret is synced.
        cluster().kubectl(&["annotate", "-n", namespace, "externalsecret", "mail", "force-sync=1"]).success();
        let (first, _) = manifests.split_once("---").unwrap();
        apply(namespace, &first.replace("{name: mail}", "{name: later}"));
        cluster().wait_for("secret", namespace, "later", Value::is_object);
        assert_eq!(cluster().get("secret", namespace, "mail")["metadata"], merged["metadata"]);
    }
}
