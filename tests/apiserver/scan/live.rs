//! Tests the warnings of `covenant scan --server` about Secrets that exist and have every key, and still do not work. No
//! operator and no kubelet runs, so the tests write the statuses themselves.

use harness::program::covenant;
use harness::{Cluster, Finished as _, assert_contains, cluster};
use serde_json::{Value, json};

use super::kinds::{Findings, create, definition, findings, free_form, object};

#[test]
#[ignore = "slow"]
fn the_scan_reports_failing_operators_and_secrets_that_exist_but_do_not_work() {
    let cluster = cluster();
    let mut sealed = definition("bitnami.com", "SealedSecret", "Namespaced", free_form());
    sealed["spec"]["versions"][0]["name"] = json!("v1alpha1");
    let definitions = [
        definition("external-secrets.io", "ExternalSecret", "Namespaced", free_form()),
        definition("external-secrets.io", "ClusterSecretStore", "Cluster", free_form()),
        definition("cert-manager.io", "Certificate", "Namespaced", free_form()),
        sealed,
    ];
    create(cluster, "default", &definitions);
    cluster.wait_for_definitions();

    failing_makers_are_named_with_their_reasons(cluster);
    certificates_fail_only_if_stuck_or_unhandled(cluster);
    a_new_tenant_conflicts_with_a_secret_of_someone_else(cluster);
    ciphertext_and_certificates_for_other_hosts_are_warnings(cluster);
    failed_pull_without_a_login_is_a_warning(cluster);
    changed_database_password_gets_its_own_advice(cluster);
}

fn start(cluster: &Cluster, namespace: &str, objects: &[Value]) {
    cluster.create_namespace(namespace);
    cluster.wait_for("serviceaccount", namespace, "default", Value::is_object);
    create(cluster, namespace, objects);
}

/// Runs `covenant` in `namespace`, and returns its JSON output.
fn run(cluster: &Cluster, namespace: &str, arguments: &[&str], input: &str) -> Value {
    let run = covenant(cluster.kubeconfig(), &[arguments, &["-n", namespace, "-o", "json"]].concat(), input);
    run.assert_stdout_lacks("CANARY");
    assert!(!run.err.contains("CANARY"), "{}{}", run.out, run.err);
    run.json()
}

fn scan(cluster: &Cluster, namespace: &str) -> Findings {
    findings(&run(cluster, namespace, &["scan", "--server"], ""))
}

fn set_status(cluster: &Cluster, namespace: &str, object: &str, status: Value) {
    let patch = json!({"status": status}).to_string();
    cluster
        .kubectl(&["-n", namespace, "patch", object, "--subresource=status", "--type=merge", "-p", &patch])
        .success();
}

fn secret(name: &str, data: Value) -> Value {
    object("v1", "Secret", name, json!({"stringData": data}))
}

fn pod(name: &str, secret: &str) -> Value {
    let container =
        json!({"name": "app", "image": "example.com/app", "envFrom": [{"secretRef": {"name": secret}}]});
    object("v1", "Pod", name, json!({"spec": {"containers": [container]}}))
}

/// Creates a contract for `secret`, with the status that the controller would write.
fn contract(cluster: &Cluster, namespace: &str, secret: &str, status: Value) {
    let spec = json!({"spec": {"secretRef": {"name": secret}, "requiredKeys": [{"name": "password"}]}});
    create(cluster, namespace, &[object("secrets.codepop.tech/v1alpha1", "SecretContract", secret, spec)]);
    set_status(cluster, namespace, &format!("secretcontract/{secret}"), status);
}

fn condition(type_: &str, status: &str, reason: &str, message: &str) -> Value {
    json!({"type": type_, "status": status, "reason": reason, "message": message, "observedGeneration": 1,
        "lastTransitionTime": "2026-01-01T00:00:00Z"})
}

fn failing(mut object: Value, type_: &str, reason: &str) -> Value {
    object["status"] = json!({"conditions": [condition(type_, "False", reason, "cannot use CANARY")]});
    object
}

fn failing_makers_are_named_with_their_reasons(cluster: &Cluster) {
    let store = json!({"spec": {"secretStoreRef": {"kind": "ClusterSecretStore", "name": "central"}}});
    let external = |name| object("external-secrets.io/v1", "ExternalSecret", name, store.clone());
    let store = object("external-secrets.io/v1", "ClusterSecretStore", "central", json!({}));
    let sealed = object("bitnami.com/v1alpha1", "SealedSecret", "sealed", json!({}));
    let certificate =
        object("cert-manager.io/v1", "Certificate", "tls", json!({"spec": {"secretName": "tls"}}));
    let mut objects = vec![
        failing(store, "Ready", "InvalidProviderConfig"),
        failing(external("old"), "Ready", "SecretSyncedError"),
        failing(external("never"), "Ready", "a reason that quotes CANARY"),
        external("fine"),
        failing(sealed, "Synced", ""),
        failing(certificate, "Issuing", "Failed"),
    ];
    objects.extend(["old", "fine", "tls"].map(|name| secret(name, json!({"token": "CANARY"}))));
    objects.extend(["old", "fine", "tls", "never", "sealed"].map(|name| pod(name, name)));
    start(cluster, "makers", &objects);

    let Findings { found, messages } = scan(cluster, "makers");
    let expected = [
        "error SecretNotMade never",
        "error SecretNotMade sealed",
        "warning MakerFailing old",
        "warning MakerFailing tls",
    ];
    assert_eq!(found, expected, "{messages}");
    for part in [
        "the reason is SecretSyncedError",
        "ClusterSecretStore \"central\" is not Ready (InvalidProviderConfig)",
        "sealed for another name",
    ] {
        assert!(messages.contains(part), "{part:?} is not in {messages}");
    }

    let with_entries = |entries: &[(&str, &str)]| {
        let entries = entries.iter().map(|(key, path)| json!({"secretKey": key, "remoteRef": {"key": path}}));
        let spec = json!({"spec": {"data": entries.collect::<Vec<_>>()}});
        object("external-secrets.io/v1", "ExternalSecret", "mail", spec)
    };
    let stored = failing(with_entries(&[("token", "gone")]), "Ready", "SecretSyncedError");
    start(cluster, "entries", &[stored, secret("mail", json!({"token": "CANARY"}))]);
    for (path, expected) in [("gone", &["warning MakerFailing mail"][..]), ("repaired", &[])] {
        let input = [with_entries(&[("login", "new"), ("token", path)]), pod("web", "mail")];
        assert_eq!(scan_with_cluster(cluster, "entries", &input), expected, "{path}");
    }

    let conditions =
        ["SecretExists", "Ready"].map(|type_| condition(type_, "False", "SecretNotFound", "missing"));
    contract(cluster, "makers", "sealed", json!({"observedGeneration": 1, "conditions": conditions}));
    let status = run(cluster, "makers", &["status"], "").to_string();
    assert_contains(&status, &["describe sealedsecret sealed", "sealed for another name"]);
}

fn certificates_fail_only_if_stuck_or_unhandled(cluster: &Cluster) {
    let certificate = |name: &str, conditions: Value| {
        object(
            "cert-manager.io/v1",
            "Certificate",
            name,
            json!({"spec": {"secretName": name}, "status": {"conditions": conditions}}),
        )
    };
    let ready = condition("Ready", "True", "Ready", "");
    let mut just_started = condition("Issuing", "True", "RequestChanged", "");
    just_started["lastTransitionTime"] = json!(covenant::process::clock::now().to_string());
    let unhandled = [certificate("unhandled", json!([])), pod("unhandled", "unhandled")];
    let mut objects = vec![
        certificate("issued", json!([ready, condition("Issuing", "False", "Issued", "")])),
        certificate("changed", json!([condition("Ready", "False", "RequestChanged", ""), just_started])),
        certificate("stuck", json!([ready, condition("Issuing", "True", "Renewing", "")])),
    ];
    for name in ["issued", "changed", "stuck"] {
        objects.extend([secret(name, json!({"token": "CANARY"})), pod(name, name)]);
    }
    objects.extend(unhandled.clone());
    start(cluster, "issuing", &objects);

    let Findings { found, messages } = scan(cluster, "issuing");
    assert_eq!(found, ["error SecretNotMade unhandled", "warning MakerFailing stuck"], "{messages}");
    assert!(messages.contains("is cert-manager running?"), "{messages}");
    assert_eq!(scan_with_cluster(cluster, "issuing", &unhandled), ["error SecretNotMade unhandled"]);
}

fn a_new_tenant_conflicts_with_a_secret_of_someone_else(cluster: &Cluster) {
    let mut secrets = ["delivered", "taken"].map(|name| secret(name, json!({"uri": "CANARY"})));
    secrets[0]["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "covenant"});
    start(cluster, "tenants", &secrets);
    let tenant = |name: &str| {
        let spec = json!({"spec": {"provision": {"instanceRef": {"name": "main"}}, "secretName": name}});
        object("database.ayatori.ddupan.top/v1alpha1", "PostgreSQLTenant", name, spec)
    };
    let input = [tenant("delivered"), tenant("taken"), pod("web", "taken")];
    assert_eq!(scan_with_cluster(cluster, "tenants", &input), ["error MakerConflict taken"]);
}

fn scan_with_cluster(cluster: &Cluster, namespace: &str, input: &[Value]) -> Vec<String> {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": input});
    findings(&run(cluster, namespace, &["scan", "-", "--server"], &list.to_string())).found
}

fn ciphertext_and_certificates_for_other_hosts_are_warnings(cluster: &Cluster) {
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate =
        rcgen::CertificateParams::new(["*.Example.com".to_owned()]).unwrap().self_signed(&key).unwrap();
    let ingress = |name: &str, host: &str| {
        let spec = json!({"tls": [{"secretName": "tls", "hosts": [host]}], "rules": [{"host": host}]});
        object("networking.k8s.io/v1", "Ingress", name, json!({"spec": spec}))
    };
    let mut protected = ingress("protected", "shop.example.com");
    protected["metadata"]["annotations"] = json!({"nginx.ingress.kubernetes.io/auth-secret": "users"});
    let objects = [
        secret("tls", json!({"tls.crt": certificate.pem(), "tls.key": key.serialize_pem()})),
        secret("users", json!({"auth": "ENC[AES256_GCM,data:CANARY,iv:dXA=,tag:dGFn,type:str]"})),
        protected,
        ingress("other", "shop.example.org"),
    ];
    start(cluster, "ingress", &objects);
    let Findings { found, messages } = scan(cluster, "ingress");
    assert_eq!(found, ["warning HostNotCovered other", "warning ImplausibleValue protected"], "{messages}");
    assert!(messages.contains("still encrypted by SOPS"), "{messages}");
}

fn failed_pull_without_a_login_is_a_warning(cluster: &Cluster) {
    let logins = json!({"auths": {"images.example.com": {"auth": "CANARY"}}});
    let mut login = secret("login", json!({".dockerconfigjson": logins.to_string()}));
    login["type"] = json!("kubernetes.io/dockerconfigjson");
    let images = [("port", "images.example.com:5000/app"), ("host", "images.example.com/app")];
    let [other_port, same_host] = images.map(|(name, image)| {
        let spec =
            json!({"containers": [{"name": "app", "image": image}], "imagePullSecrets": [{"name": "login"}]});
        object("v1", "Pod", name, json!({"spec": spec}))
    });
    start(cluster, "pulls", &[login, other_port, same_host]);
    assert_eq!(scan(cluster, "pulls").found, [""; 0], "the node may have a login");

    for (name, image) in images {
        let container = json!({"name": "app", "image": image, "imageID": "", "ready": false, "restartCount": 0,
            "state": {"waiting": {"reason": "ImagePullBackOff"}}});
        set_status(cluster, "pulls", &format!("pod/{name}"), json!({"containerStatuses": [container]}));
    }
    let Findings { found, messages } = scan(cluster, "pulls");
    assert_eq!(found, ["warning PullLoginMissing port"], "{messages}");
    assert!(messages.contains("exactly \"images.example.com:5000\""), "{messages}");
}

fn changed_database_password_gets_its_own_advice(cluster: &Cluster) {
    const ADVICE: &str = "keeps the old one in its volume";
    let variable = json!({"name": "POSTGRES_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}});
    let container = json!({"name": "app", "image": "example.com/db", "env": [variable]});
    let volume = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data"}});
    let template = json!({"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [container], "volumes": [volume]}});
    let spec = json!({"replicas": 0, "selector": {"matchLabels": {"app": "db"}}, "template": template});
    let values = |password: &str, token: &str| secret("db", json!({"password": password, "token": token}));
    let database = object("apps/v1", "Deployment", "db", json!({"spec": spec}));
    start(cluster, "drawn", &[values("CANARY-1", "CANARY-1"), database, pod("client", "db")]);

    let before =
        |secret: Value| findings(&run(cluster, "drawn", &["scan", "--server", "-"], &secret.to_string()));
    assert_eq!(before(values("CANARY-1", "CANARY-1")).found, [""; 0]);
    let Findings { found, messages } = before(values("CANARY-2", "CANARY-1"));
    assert_eq!(found, ["note ValueChanges db"], "{messages}");
    assert!(messages.contains(ADVICE), "{messages}");
    let check = |password: &str| {
        let arguments = ["check", "--server", "--affected", "-"];
        run(cluster, "drawn", &arguments, &values(password, "CANARY-1").to_string()).to_string()
    };
    assert!(check("CANARY-2").contains(ADVICE));
    assert!(!check("${PASSWORD}").contains("would change"));
    let Findings { found, messages } = before(values("CANARY-1", "CANARY-2"));
    assert_eq!(found, ["note ValueChanges db"], "{messages}");
    assert!(!messages.contains(ADVICE), "{messages}");

    let container = json!({"name": "app", "image": "example.com/app", "imageID": "", "ready": true, "restartCount": 0,
        "state": {"running": {"startedAt": "2020-01-01T00:00:00Z"}}});
    set_status(cluster, "drawn", "pod/client", json!({"phase": "Running", "containerStatuses": [container]}));
    let Findings { found, messages } = scan(cluster, "drawn");
    assert_eq!(found, ["note StalePods client"], "{messages}");
    assert!(messages.contains(ADVICE), "{messages}");

    let conditions = [condition("Ready", "True", "AllChecksPassed", "fine")];
    let workload = json!({"kind": "Deployment", "name": "db", "reason": "PodsOutdated", "message": "old"});
    contract(
        cluster,
        "drawn",
        "db",
        json!({"observedGeneration": 1, "conditions": conditions, "workloads": [workload]}),
    );
    let status = run(cluster, "drawn", &["status"], "").to_string();
    assert!(status.contains(ADVICE), "{status}");
}
