//! Tests the local control plane that the other tests use: it runs the requested Kubernetes version, its built-in
//! controllers work, and access to it is restricted.

mod supervisor;

use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use covenant::controlplane::{Binaries, ControlPlane, ETCD, KUBE_APISERVER, Processes, Signal};
use harness::audit::{AuditEvent, audit};
use harness::cluster::make_room;
use harness::{Finished as _, admin_client, binaries, cluster, namespace, script, wait_until};
use kube::Api;
use kube::config::Kubeconfig;
use serde_json::{Value, json};

#[test]
fn the_server_is_the_version_that_was_asked_for() {
    let version: Value =
        serde_json::from_str(&cluster().kubectl(&["get", "--raw", "/version"]).success()).unwrap();
    let asked = cluster().version();
    assert_eq!((&version["major"], &version["minor"]), (&json!("1"), &json!(asked.minor.to_string())));
    assert!(version["gitVersion"].as_str().unwrap().starts_with(&format!("v1.{}.", asked.minor)));
}

#[test]
#[ignore = "slow"]
fn deleting_a_namespace_deletes_its_contents() {
    let namespace = namespace("deleted");
    cluster().kubectl(&["create", "configmap", "content", "-n", &namespace]).success();
    cluster().kubectl(&["delete", "namespace", &namespace, "--wait=false"]).success();
    wait_until("the namespace is gone", || cluster().find("namespace", "", &namespace).is_none());
}

#[test]
#[ignore = "slow"]
fn dependents_are_garbage_collected() {
    let namespace = namespace("garbage");
    let uid = cluster()
        .kubectl(&["create", "configmap", "owner", "-n", &namespace, "-o", "jsonpath={.metadata.uid}"])
        .success();

    let dependent = format!(
        "apiVersion: v1
kind: ConfigMap
metadata:
  name: dependent
  ownerReferences: [{{apiVersion: v1, kind: ConfigMap, name: owner, uid: {uid}}}]
"
    );
    cluster().kubectl_with_input(&["create", "-n", &namespace, "-f", "-"], &dependent).success();

    cluster().kubectl(&["delete", "configmap", "owner", "-n", &namespace]).success();
    wait_until("the dependent is gone", || cluster().find("configmap", &namespace, "dependent").is_none());
}

#[test]
#[ignore = "slow"]
fn roles_are_aggregated() {
    let role = "apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aggregation-test
  labels: {rbac.authorization.k8s.io/aggregate-to-view: 'true'}
rules:
- {apiGroups: [aggregation.test], resources: [things], verbs: [get]}
";
    cluster().kubectl_with_input(&["create", "-f", "-"], role).success();
    cluster().wait_for("clusterrole", "", "view", |view| view.to_string().contains("aggregation.test"));
}

#[test]
#[ignore = "slow"]
fn service_account_has_only_its_own_permissions() {
    let namespace = namespace("account");
    cluster().kubectl(&["create", "serviceaccount", "reader", "-n", &namespace]).success();
    cluster()
        .kubectl(&["create", "role", "reader", "--verb=get,list", "--resource=configmaps", "-n", &namespace])
        .success();
    let subject = format!("--serviceaccount={namespace}:reader");
    cluster()
        .kubectl(&["create", "rolebinding", "reader", "--role=reader", &subject, "-n", &namespace])
        .success();

    let cluster = cluster();
    let kubeconfig = cluster.kubeconfig_for_service_account(&namespace, "reader").unwrap();
    assert_eq!(std::fs::metadata(&kubeconfig).unwrap().permissions().mode() & 0o777, 0o600);
    let reader = |arguments: &[&str]| cluster.kubectl_as(&kubeconfig, arguments, None).unwrap();
    let user = format!("system:serviceaccount:{namespace}:reader");
    assert_eq!(reader(&["auth", "whoami", "-o", "jsonpath={.status.userInfo.username}"]).success(), user);
    // The authorizer learns of a new binding from a watch.
    wait_until("the binding is in force", || reader(&["get", "configmaps", "-n", &namespace]).is_success());
    for forbidden in [["get", "secrets", "-n", &namespace], ["get", "configmaps", "-n", "default"]] {
        assert!(reader(&forbidden).failure().contains("(Forbidden)"));
    }
    let error = cluster.kubeconfig_for_service_account(&namespace, "nobody").unwrap_err();
    assert!(error.to_string().contains("nobody"), "{error}");
}

#[tokio::test]
async fn anonymous_requests_reach_only_health_endpoints() {
    let cluster = cluster();
    let mut kubeconfig = Kubeconfig::read_from(cluster.kubeconfig()).unwrap();
    for user in &mut kubeconfig.auth_infos {
        user.auth_info = None;
    }
    let client = harness::client(kubeconfig).await;
    let get = |path: &str| client.request_text(http::Request::get(path).body(Vec::new()).unwrap());
    assert_eq!(get("/livez").await.unwrap(), "ok");
    for path in ["/version", "/api", "/api/v1/namespaces", "/metrics", "/openapi/v2"] {
        let Err(kube::Error::Api(status)) = get(path).await else { panic!("{path} is open") };
        assert_eq!(status.code, 401, "{path}");
    }
}

#[test]
fn audit_log_records_writes_without_secret_values() {
    let namespace = namespace("audit");
    let literal = "--from-literal=password=never-in-the-audit-log";
    cluster().kubectl(&["create", "secret", "generic", "login", literal, "-n", &namespace]).success();
    cluster()
        .kubectl(&["create", "secret", "generic", "rehearsal", literal, "-n", &namespace, "--dry-run=server"])
        .success();

    let cluster = cluster();
    let writes: Vec<(String, String)> = audit(cluster)
        .into_iter()
        .filter(AuditEvent::is_write)
        .filter_map(|event| Some((event.user.username, event.object_ref?)))
        .filter(|(_, object)| object.resource == "secrets" && object.namespace == namespace)
        .map(|(user, object)| (user, object.name))
        .collect();
    assert_eq!(writes, [("kubernetes-admin".to_owned(), "login".to_owned())]);

    let raw = std::fs::read_to_string(cluster.folder().join("audit.log")).unwrap();
    let encoded = "bmV2ZXItaW4tdGhlLWF1ZGl0LWxvZw";
    assert!(!raw.contains("never-in-the-audit-log"), "the audit log holds a Secret");
    assert!(!raw.contains(encoded), "the audit log holds a Secret in base64");
}

#[test]
fn folder_and_kubeconfig_are_private() {
    let cluster = cluster();
    let mode = |path: &std::path::Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(cluster.folder()), 0o700);
    assert_eq!(mode(cluster.kubeconfig()), 0o600);
}

#[tokio::test]
async fn a_client_works_on_the_runtime_of_its_test() {
    use k8s_openapi::api::core::v1::Namespace;
    let cluster = cluster();
    let namespaces: Api<Namespace> = Api::all(admin_client(cluster).await);
    assert_eq!(namespaces.get("kube-system").await.unwrap().metadata.name.as_deref(), Some("kube-system"));
}

#[test]
fn startup_failure_shows_the_last_log_lines() {
    let cluster = cluster();
    let broken = script(&cluster.folder().join("broken"), "echo 'no such flag' >&2; exit 3");
    let binaries = Binaries { etcd: broken.clone(), kube_apiserver: broken, ..binaries() };
    let text = ControlPlane::start(&binaries, &[]).err().unwrap().to_string();
    assert!(
        text.ends_with(" ended with exit status: 3; the last lines of its log:\n  no such flag"),
        "{text}"
    );
}

#[cfg(target_os = "linux")]
#[test]
fn nothing_listens_beyond_loopback() {
    use supervisor::{listening_addresses, processes_in};

    let parts = processes_in(cluster().folder());
    assert!(parts.len() >= 3, "etcd, kube-apiserver, kube-controller-manager: {parts:?}");
    let listening = parts.iter().filter(|part| !listening_addresses(**part).is_empty());
    assert!(listening.count() >= 2, "etcd and kube-apiserver");
    for part in parts {
        let addresses = listening_addresses(part);
        assert!(
            addresses.iter().all(std::net::IpAddr::is_loopback),
            "process {part} listens on {addresses:?}"
        );
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn taken_port_is_retried_and_components_restart_with_their_data() {
        make_room();
        let scratch = Processes::new().unwrap();
        let mut binaries = binaries();
        let etcd = scratch.folder().join("etcd-that-fails-once");
        let text = "mkdir \"$0.tried\" 2>/dev/null && echo 'listen tcp 127.0.0.1:1: bind: address already in use' && exit 1";
        binaries.etcd = script(&etcd, &format!("{text}\nexec '{}' \"$@\"", binaries.etcd.display()));

        let cluster = ControlPlane::start(&binaries, &[]).unwrap();
        assert!(std::fs::exists(etcd.with_extension("tried")).unwrap(), "nothing failed");
        cluster.kubectl(&["create", "configmap", "kept"], None).unwrap().success();

        for part in [KUBE_APISERVER, ETCD] {
            cluster.processes().stop(part, Signal::TERM, Duration::from_secs(1)).unwrap();
        }
        for part in [ETCD, KUBE_APISERVER] {
            cluster.processes().start_again(part).unwrap();
        }
        cluster.wait_until_ready().unwrap();
        cluster.kubectl(&["get", "configmap", "kept"], None).unwrap().success();

        let error = cluster.processes().start_again("stranger").unwrap_err();
        assert_eq!(error.to_string(), "stranger was never started");
    }
}
