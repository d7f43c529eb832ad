//! Tests injecting environment variables into Pods, on a real API server. The webhook and the controller run under their
//! service accounts, with an externally issued certificate. The demo and `tests/node` cover the self-managed certificate.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::environment::Command;
use harness::installation::Installation;
use harness::{Finished as _, binary, eventually, program, wait_until_or};
use serde_json::{Value, json};

const LABEL: &str = "secrets.codepop.tech/inject";
const ANNOTATION: &str = "secrets.codepop.tech/contracts";

/// Installs and starts Covenant without the optional component `manifests/injection`.
fn start() -> Installation {
    let covenant = Installation::new();
    let kubeconfig = covenant.cluster.kubeconfig_of("covenant-system", "covenant-controller");
    let mut controller = Command::new(env!("CARGO_BIN_EXE_covenant-controller"));
    controller
        .arg("--kubeconfig")
        .arg(kubeconfig)
        .args(["--metrics-listen=127.0.0.1:0", "--leader-elect=false"]);
    covenant.cluster.processes().start("controller", controller).unwrap();
    covenant
}

fn component(covenant: &Installation, verb: &str) {
    let objects =
        json!({"apiVersion": "v1", "kind": "List", "items": covenant.cluster.manifests("injection")});
    let objects = objects.to_string().replace(r#""port":443"#, &format!(r#""port":{}"#, covenant.port));
    covenant.cluster.kubectl_with_input(&[verb, "-f", "-"], &objects).success();
}

fn install_component(covenant: &Installation) {
    component(covenant, "apply");
    eventually("Pods are sent to the webhook", || {
        dry_run(covenant, &pod("default", "")).err().filter(|refusal| refusal.contains("denied the request"))
    });
}

fn start_with_injection() -> Installation {
    let covenant = start();
    install_component(&covenant);
    covenant
}

/// Creates a namespace with the Secret `db` and the default ServiceAccount, which is required for creating Pods.
fn namespace(covenant: &Installation, name: &str) -> String {
    covenant.namespace(name);
    covenant.apply(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"namespace": name, "name": "default"}}));
    covenant
        .apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": name, "name": "db"},
        "stringData": {"uri": "CANARY"}}));
    name.to_owned()
}

fn contract(namespace: &str, name: &str, variable: &str, workload: &str, container: &str) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"namespace": namespace, "name": name},
        "spec": {"secretRef": {"name": "db"}, "injection": {"mode": "EnvVars"},
            "requiredKeys": [{"name": "uri", "envName": variable}],
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": workload, "containers": [container]}]}})
}

fn template(contracts: &str) -> Value {
    json!({"metadata": {"labels": {"app": "api", LABEL: "true"}, "annotations": {ANNOTATION: contracts}},
        "spec": {"containers": [
            {"name": "proxy", "image": "example.com/proxy"},
            {"name": "app", "image": "example.com/app", "env": [{"name": "OWN", "value": "$(URL)"}]}]}})
}

fn deployment(namespace: &str, name: &str, contracts: &str) -> Value {
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": namespace, "name": name},
        "spec": {"selector": {"matchLabels": {"app": "api"}}, "template": template(contracts)}})
}

/// Builds a Pod that looks as if the ReplicaSet of the Deployment `api` had created it.
fn pod(namespace: &str, contracts: &str) -> Value {
    let mut pod = template(contracts);
    (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
    let metadata = &mut pod["metadata"];
    (metadata["namespace"], metadata["generateName"]) = (json!(namespace), json!("api-5d8f-"));
    metadata["labels"]["pod-template-hash"] = json!("5d8f");
    metadata["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "api-5d8f", "uid": "u", "controller": true}]);
    pod
}

/// Creates the Pod in a server-side dry run. Returns the Pod after admission, or the error message if it was refused.
fn dry_run(covenant: &Installation, pod: &Value) -> Result<Value, String> {
    let output = covenant
        .cluster
        .kubectl_with_input(&["create", "--dry-run=server", "-o=json", "-f=-"], &pod.to_string());
    if output.is_success() { Ok(serde_json::from_str(&output.stdout).unwrap()) } else { Err(output.stderr) }
}

fn reference(variable: &str) -> Value {
    json!({"name": variable, "valueFrom": {"secretKeyRef": {"name": "db", "key": "uri"}}})
}

/// Runs `kubectl` repeatedly until its output contains `expected`.
#[track_caller]
fn until_printed(covenant: &Installation, arguments: &[&str], expected: &str) {
    let output = || covenant.cluster.kubectl(arguments).stdout;
    wait_until_or(expected, || output().contains(expected), || format!(": {}", output()));
}

/// Waits until a contract's condition, written as its status and then its message, contains `expected`.
#[track_caller]
fn until_condition(covenant: &Installation, namespace: &str, contract: &str, type_: &str, expected: &str) {
    covenant.cluster.wait_for("sctr", namespace, contract, |found| {
        let mut conditions = found["status"]["conditions"].as_array().into_iter().flatten();
        conditions.any(|condition| {
            let text = ["status", "message"].map(|field| condition[field].as_str().unwrap_or_default());
            condition["type"] == type_ && text.join(" ").contains(expected)
        })
    });
}

#[track_caller]
fn until_configured(covenant: &Installation, namespace: &str, contract: &str, expected: &str) {
    until_condition(covenant, namespace, contract, "WorkloadsConfigured", expected);
}

fn cli(covenant: &Installation, arguments: &[&str], input: &str) -> String {
    let mut command = Command::new(binary("covenant"));
    command.args(arguments).arg("--server").arg("--kubeconfig").arg(covenant.cluster.kubeconfig());
    let run = program::run(&mut command, input);
    (run.out + &run.err).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "slow"]
fn a_large_pod_is_injected_and_a_huge_one_is_told_the_limit() {
    let covenant = &start_with_injection();
    let namespace = &namespace(covenant, "large");
    covenant.apply(&contract(namespace, "db", "URL", "api", "app"));
    let with_variables = |variables: Value| {
        let mut pod = pod(namespace, "db");
        pod["spec"]["containers"][1]["env"] = variables;
        pod
    };
    let large = with_variables((0..5_000).map(|number| reference(&format!("V{number}"))).collect());
    let huge = with_variables((0..35_000).map(|number| json!({"name": format!("V{number}")})).collect());

    let admitted = eventually("the webhook knows the contract", || dry_run(covenant, &large).ok());
    // On a busy machine, the API server may give up before the webhook has answered.
    let refusal = eventually("the webhook answers", || {
        Some(dry_run(covenant, &huge).map(drop).unwrap_err())
            .filter(|error| !error.contains("failed calling"))
    });

    assert_eq!(admitted["spec"]["containers"][1]["env"][0], reference("URL"));
    assert!(refusal.contains("limit of 24 MiB of memory fits about 8,000 variables; move"), "{refusal}");
}

#[test]
#[ignore = "slow"]
fn bad_input_is_refused_with_the_contract_and_what_to_change() {
    let covenant = &start_with_injection();
    let namespace = &namespace(covenant, "bad-input");
    let mut disabled = contract(namespace, "disabled", "URL", "api", "app");
    disabled["spec"]["injection"]["mode"] = json!("Disabled");
    covenant.apply(&disabled);
    for (name, workload, container) in
        [("typo", "api", "ap"), ("other", "web", "app"), ("twin", "api", "app"), ("db", "api", "app")]
    {
        covenant.apply(&contract(namespace, name, "URL", workload, container));
    }
    eventually("the webhook knows the contracts", || dry_run(covenant, &pod(namespace, "db")).ok());

    let changed = |pointer: &str, value: Value| {
        let mut pod = pod(namespace, "db");
        *pod.pointer_mut(pointer).unwrap() = value;
        pod
    };
    let label = "/metadata/labels/secrets.codepop.tech~1inject";

    for (pod, error, remedy) in [
        (
            changed("/metadata/annotations", json!(null)),
            "does not name SecretContract \"db\"",
            "add the contract's name to that comma-separated annotation",
        ),
        (pod(namespace, "absent"), "SecretContract \"absent\", which does not exist", "create the contract"),
        (
            pod(namespace, "disabled"),
            "SecretContract \"disabled\", which",
            "set its spec.injection.mode to EnvVars",
        ),
        (
            pod(namespace, "typo"),
            "no container \"ap\", which SecretContract \"typo\" lists",
            "correct spec.workloadRefs[].containers",
        ),
        (
            pod(namespace, "db,twin"),
            "both SecretContract \"db\" and SecretContract \"twin\"",
            "another envName",
        ),
        (pod(namespace, "other"), "\"other\", which does not list Deployment \"api\"", "add the workload"),
        (
            changed("/metadata/ownerReferences", json!(null)),
            "has no owner, and SecretContract \"db\"",
            "use secretKeyRef",
        ),
        (changed(label, json!("enabled")), "neither \"true\" nor \"false\"", "set that label to \"true\""),
    ] {
        let refusal = dry_run(covenant, &pod).unwrap_err();
        assert!(refusal.contains(error), "{error}: {refusal}");
        assert!(refusal.contains(remedy), "{error}: {refusal}");
    }

    let off = dry_run(covenant, &changed(label, json!("false"))).unwrap();
    assert_eq!(off["spec"]["containers"][1]["env"].as_array().unwrap().len(), 1);
}

#[test]
fn the_patch_adds_references_once_and_follows_the_contract() {
    let covenant = &start_with_injection();
    let namespace = &namespace(covenant, "patch");
    let mut db = contract(namespace, "db", "URL", "api", "app");
    db["spec"]["requiredKeys"].as_array_mut().unwrap().push(json!({"name": "POOL", "required": false}));
    let mut migration = contract(namespace, "migration", "URL", "api", "migrate");
    migration["spec"]["workloadRefs"][0]["includeInitContainers"] = json!(true);
    covenant.apply(&db);
    covenant.apply(&migration);
    let mut given = pod(namespace, "db, migration");
    given["spec"]["initContainers"] = json!([{"name": "migrate", "image": "example.com/app"}]);
    let stored = eventually("the Pod is admitted", || dry_run(covenant, &given).ok());
    let optional = json!({"name": "POOL", "valueFrom": {"secretKeyRef": {"name": "db", "key": "POOL", "optional": true}}});
    assert_eq!(
        stored["spec"]["containers"][1]["env"],
        json!([reference("URL"), optional, {"name": "OWN", "value": "$(URL)"}])
    );
    assert_eq!(stored["spec"]["initContainers"][0]["env"], json!([reference("URL")]));
    assert_eq!(stored["spec"]["containers"][0]["env"], Value::Null);
    assert_eq!(dry_run(covenant, &stored).unwrap()["spec"], stored["spec"]);

    db["spec"]["injection"]["mode"] = json!("Disabled");
    covenant.apply(&db);
    eventually("the Pod is refused", || dry_run(covenant, &given).err());
}

#[test]
#[ignore = "slow"]
fn a_pod_that_velero_restores_is_admitted_unchanged_before_its_contract_exists() {
    let covenant = &start_with_injection();
    let (source, target) = (&namespace(covenant, "backup"), &namespace(covenant, "restore"));
    covenant.apply(&contract(source, "db", "URL", "api", "app"));
    let backup = eventually("the Pod is admitted", || dry_run(covenant, &pod(source, "db")).ok());
    // Rebuild the Pod as Velero restores it: with only its name, labels, annotations and spec.
    let Value::Object(metadata) = &backup["metadata"] else { panic!("{backup}") };
    let mut restored = json!({"apiVersion": "v1", "kind": "Pod", "spec": backup["spec"], "metadata": {"namespace": target,
        "name": metadata["name"], "labels": metadata["labels"], "annotations": metadata["annotations"]}});
    assert!(dry_run(covenant, &restored).unwrap_err().contains("which does not exist"));
    restored["metadata"]["labels"]["velero.io/restore-name"] = json!("nightly");
    assert_eq!(dry_run(covenant, &restored).unwrap()["spec"], backup["spec"]);
}

#[test]
#[ignore = "slow"]
fn a_deployment_waits_for_its_contracts_and_the_status_follows_each() {
    let covenant = &start_with_injection();
    let namespace = &namespace(covenant, "order");
    // Use the longest possible Deployment name, so that it is truncated in the ReplicaSet's name.
    let name = &"n".repeat(253);
    covenant.apply(&deployment(namespace, name, "db,mail"));
    until_printed(
        covenant,
        &["get", "events", "-n", namespace, "--field-selector=reason=FailedCreate"],
        "SecretContract \"db\"",
    );
    covenant.apply(&contract(namespace, "db", "URL", name, "app"));
    until_configured(covenant, namespace, "db", "names SecretContract \"mail\", which does not exist");
    assert_eq!(covenant.cluster.kubectl(&["get", "pods", "-n", namespace, "-o=name"]).success(), "");
    covenant.apply(&contract(namespace, "mail", "MAIL", name, "app"));
    until_configured(covenant, namespace, "db", "True");
    until_printed(covenant, &["get", "pods", "-n", namespace, "-o=jsonpath={..env[*].name}"], "URL MAIL OWN");

    let scanned = cli(covenant, &["scan", "--all", "-n", namespace], "");
    assert!(scanned.contains("Deployment/"), "{scanned}");
    assert!(!scanned.contains("Pod/"), "{scanned}");
    assert!(scanned.contains("0 errors"), "{scanned}");
    let emptied = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": namespace, "name": "db"},
        "stringData": {"other": "x"}});
    let scanned = cli(covenant, &["scan", "-"], &emptied.to_string());
    assert!(scanned.contains("takes the key \"uri\""), "{scanned}");
    assert!(scanned.contains("1 error"), "{scanned}");
    let checked = cli(covenant, &["check", "-"], &contract(namespace, "db", "MAIL", name, "app").to_string());
    assert!(checked.contains("from both SecretContract \"db\" and SecretContract \"mail\""), "{checked}");

    covenant.cluster.kubectl(&["delete", "sctr", "mail", "-n", namespace]).success();
    until_configured(covenant, namespace, "db", "False");
}

#[test]
#[ignore = "slow"]
fn a_pod_with_the_variables_of_an_earlier_contract_is_outdated() {
    let covenant = &start_with_injection();
    let namespace = &namespace(covenant, "renamed");
    covenant.apply(&contract(namespace, "db", "URL", "api", "app"));
    covenant.apply(&deployment(namespace, "api", "db"));
    until_printed(covenant, &["get", "pods", "-n", namespace, "-o=name"], "pod/api-");
    let until_pods = |expected| until_condition(covenant, namespace, "db", "PodsCurrent", expected);
    until_pods("No Pod of the declared workloads");
    covenant.apply(&contract(namespace, "db", "DATABASE_URL", "api", "app"));
    until_pods("1 of 1 Pods lack variables that the contract injects now");
    covenant.apply(&contract(namespace, "db", "URL", "api", "app"));
    until_pods("No Pod of the declared workloads");
}

#[test]
#[ignore = "slow"]
fn a_cluster_or_namespace_without_injection_is_a_finding() {
    let covenant = &start();
    let namespace = &namespace(covenant, "shop");
    covenant.apply(&contract(namespace, "db", "URL", "api", "app"));
    covenant.apply(&deployment(namespace, "api", "db"));
    until_configured(covenant, namespace, "db", "apply manifests/injection");
    assert!(cli(covenant, &["scan", "-n", namespace], "").contains("not installed in this cluster"));
    install_component(covenant);
    until_configured(covenant, namespace, "db", "True");

    let path = "/webhooks/0/namespaceSelector/matchExpressions/0/values/-";
    let exclude = json!([{"op": "add", "path": path, "value": namespace}]).to_string();
    covenant
        .cluster
        .kubectl(&["patch", "mutatingwebhookconfiguration/covenant", "--type=json", "-p", &exclude])
        .success();
    until_configured(covenant, namespace, "db", "injection webhook excludes");
    component(covenant, "delete");
    until_configured(covenant, namespace, "db", "not installed in this cluster, so its Pods are refused");
}

#[test]
#[ignore = "slow"]
fn without_injection_only_the_pods_that_ask_for_it_are_refused() {
    const POLICY: &str = "covenant-injection-must-be-installed";
    let covenant = &start();
    let namespace = &namespace(covenant, "removed");
    covenant.apply(&contract(namespace, "db", "URL", "api", "app"));
    let labelled = |value: Value| {
        let mut pod = pod(namespace, "db");
        pod["metadata"]["labels"].as_object_mut().unwrap().retain(|label, _| label != LABEL);
        if !value.is_null() {
            pod["metadata"]["labels"][LABEL] = value;
        }
        dry_run(covenant, &pod)
    };

    for _ in 0..2 {
        eventually("the policy refuses", || labelled(json!("true")).err().filter(|it| it.contains(POLICY)));
        assert!(labelled(json!("ture")).unwrap_err().contains(POLICY));
        labelled(json!("false")).unwrap();
        labelled(Value::Null).unwrap();
        eventually("an exempt namespace has its account", || {
            dry_run(covenant, &pod("kube-system", "db")).ok()
        });

        install_component(covenant);
        let admitted = eventually("the Pod is admitted", || labelled(json!("true")).ok());
        assert_eq!(admitted["spec"]["containers"][1]["env"][0], reference("URL"));
        component(covenant, "delete");
    }
}

#[test]
#[ignore = "slow"]
fn the_ca_bundle_follows_an_external_issuer_and_is_restored() {
    let covenant = &start();
    install_component(covenant);
    let configuration = "mutatingwebhookconfiguration/covenant";
    let renewed = covenant.bundle.repeat(2);

    let until_renewed = || {
        let path = "-o=jsonpath={.webhooks[0].clientConfig.caBundle}";
        until_printed(covenant, &["get", configuration, path], &STANDARD.encode(&renewed));
    };
    let bundle = |entry| format!("/webhooks/{entry}/clientConfig/caBundle");
    let renew = [0, 1, 2]
        .map(|entry| json!({"op": "replace", "path": bundle(entry), "value": STANDARD.encode(&renewed)}));
    let patch = |name, patch: Value| {
        covenant.cluster.kubectl(&["patch", name, "--type=json", "-p", &patch.to_string()]).success()
    };

    patch("validatingwebhookconfiguration/covenant", json!(renew));
    until_renewed();

    patch(configuration, json!([{"op": "remove", "path": bundle(0)}]));
    until_renewed();
}

#[test]
#[ignore = "slow"]
fn the_webhook_gets_ready_in_a_cluster_without_contracts() {
    let covenant = Installation::new();
    covenant.cluster.kubectl(&["delete", "crd", "secretcontracts.secrets.codepop.tech"]).success();
    covenant.kill_webhook();
    covenant.start_webhook();
    eventually("the webhook is ready", || {
        covenant.webhook_health("/readyz").filter(|response| response.code == 200)
    });
}
