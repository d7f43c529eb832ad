//! Syncs ExternalSecrets for the tests. If `COVENANT_TEST_ESO` is set, the real External Secrets Operator is used.
//! Otherwise a fake operator runs in the test process.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use covenant::cluster::objects;
use covenant::controlplane::Processes;
use covenant::format::uri::escape;
use kube::Client;
use serde_json::{Value, json};

use crate::environment::Command;
use crate::installation::shipped;
use crate::lab::Lab;
use crate::vault::Vault;
use crate::{Cluster, Finished as _, admin_client, go, wait_until};

/// The Go module in `tests/assets` that pins the real operator.
const MODULE: &str = "external-secrets";

fn is_real() -> bool {
    std::env::var_os("COVENANT_TEST_ESO").is_some()
}

/// The real operator's executable, which is built once for all tests.
fn program() -> &'static Path {
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    BUILT.get_or_init(|| go::build(MODULE))
}

/// Builds the real operator, and installs its CRDs.
pub fn install_real(cluster: &Cluster) {
    program();
    let definitions =
        go::dependency(MODULE, "github.com/external-secrets/external-secrets").join("config/crds/bases");
    cluster
        .kubectl(&["apply", "--server-side", "--force-conflicts", "-k", definitions.to_str().unwrap()])
        .success();

    // The operator's chart can still serve v1beta1, so the tests of the admission policies try that version too.
    let serve = json!([{"op": "test", "path": "/spec/versions/1/name", "value": "v1beta1"},
        {"op": "replace", "path": "/spec/versions/1/served", "value": true}]);
    cluster
        .kubectl(&[
            "patch",
            "crd/externalsecrets.external-secrets.io",
            "--type=json",
            "-p",
            &serve.to_string(),
        ])
        .success();
    cluster.wait_for_definitions();
}

/// Installs the operator's CRDs and a ClusterSecretStore. The real operator gets `manifests/openbao/store.yaml`; the fake
/// operator gets a stub that is marked Ready.
pub fn install(lab: &Lab, vault: &Vault) {
    if !is_real() {
        install_stand_in(lab.cluster());
        return;
    }
    install_real(lab.cluster());
    let server = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"ca.crt": vault.authority},
        "metadata": {"name": "covenant-openbao", "namespace": "covenant-system"}});
    let mut store: Value =
        serde_saphyr::from_str(&std::fs::read_to_string(shipped("openbao/store.yaml")).unwrap()).unwrap();
    store["spec"]["provider"]["vault"]["server"] = json!(vault.address);
    lab.cluster().kubectl_with_input(&["apply", "-f", "-"], &format!("{server}\n{store}")).success();
}

/// Installs minimal CRDs for the fake operator, and a stub ClusterSecretStore that is marked Ready.
pub fn install_stand_in(cluster: &Cluster) {
    cluster.apply(&definition([true, true]));
    let stores = json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "clustersecretstores.external-secrets.io"},
        "spec": {"group": "external-secrets.io", "scope": "Cluster",
            "names": {"kind": "ClusterSecretStore", "plural": "clustersecretstores"},
            "versions": [{"name": "v1", "served": true, "storage": true,
                "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}});
    cluster.apply(&stores);
    cluster.wait_for_definitions();
    let store = json!({"apiVersion": "external-secrets.io/v1", "kind": "ClusterSecretStore", "metadata": {"name": "covenant"},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
    let apply = || cluster.kubectl_with_input(&["apply", "-f", "-"], &store.to_string());
    wait_until("stores are served", || apply().is_success());
}

/// Makes the ClusterSecretStore not Ready. Call `install` again to repair it.
pub fn break_store(lab: &Lab) {
    let patch = if is_real() {
        json!({"spec": {"provider": {"vault": {"auth": {"kubernetes": {"role": "mistyped"}}}}}})
    } else {
        json!({"status": {"conditions": [{"type": "Ready", "status": "False"}]}})
    };
    lab.cluster()
        .kubectl(&["patch", "clustersecretstore/covenant", "--type=merge", "-p", &patch.to_string()])
        .success();
    lab.cluster()
        .kubectl(&["wait", "clustersecretstore/covenant", "--for=condition=Ready=False", "--timeout=2m"])
        .success();
}

/// A running operator, stopped on drop.
pub enum Operator {
    Real(Processes),
    StandIn(mpsc::Sender<()>),
}

impl Operator {
    pub fn start_real(cluster: &Cluster) -> Self {
        let processes = Processes::new().unwrap();
        let mut command = Command::new(program());
        command
            .args(["--metrics-addr=0", "--store-requeue-interval=5s"])
            .env("KUBECONFIG", cluster.kubeconfig());
        processes.start("external-secrets", command).unwrap();
        Self::Real(processes)
    }

    pub fn start(lab: &Lab, vault: &Arc<Vault>) -> Self {
        let cluster = lab.cluster();
        if is_real() {
            return Self::start_real(cluster);
        }
        let (running, stopped) = mpsc::channel();
        let (namespace, vault) = (lab.namespace.clone(), vault.clone());
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            let client = runtime.block_on(admin_client(cluster));
            while stopped.recv_timeout(Duration::from_millis(200)) == Err(RecvTimeoutError::Timeout) {
                runtime.block_on(stand_in(&client, &namespace, &vault));
            }
        });
        Self::StandIn(running)
    }
}

/// Syncs every ExternalSecret in the namespace once, as the real operator would. It supports only the three template
/// expressions that Covenant uses.
async fn stand_in(client: &Client, namespace: &str, vault: &Vault) {
    let path = objects::external_secrets("external-secrets.io/v1", namespace);
    let secrets = format!("/api/v1/namespaces/{namespace}/secrets");
    for mut object in objects::list(client, &path, &[]).await.unwrap_or_default() {
        let text =
            |pointer: &str| object.pointer(pointer).and_then(Value::as_str).unwrap_or_default().to_owned();
        let (name, target) = (text("/metadata/name"), text("/spec/target/name"));
        let [key, version, property] =
            ["key", "version", "property"].map(|field| text(&format!("/spec/data/0/remoteRef/{field}")));
        // Read the Secret first and Vault second, so that an old password never overwrites a newer one. If the Secret
        // changes after this read, the write below fails with a conflict.
        let found = objects::get(client, &secrets, &target).await.unwrap_or_default();
        let entry = vault.get(&format!("{key}?version={version}"));
        let password = entry["data"][property].as_str();
        if let Some(password) = password {
            let template = &object["spec"]["target"]["template"];
            let mut secret = json!({"type": template["type"], "metadata": template["metadata"]});
            let render = |value: &Value| {
                let text = value.as_str().unwrap_or_default().replace("{{ .password }}", password);
                let text =
                    text.replace(r#"{{ .password | urlquery | replace "+" "%20" }}"#, &escape(password));
                Value::from(text.replace(r#"{{ "{" }}"#, "{"))
            };
            for (key, value) in template["data"].as_object().unwrap() {
                secret["stringData"][key] = render(value);
            }
            for (key, value) in template["metadata"]["annotations"].as_object().unwrap() {
                secret["metadata"]["annotations"][key] = render(value);
            }
            let mut owners = found["metadata"]["ownerReferences"].as_array().cloned().unwrap_or_default();
            owners.retain(|owner| owner["kind"] != "ExternalSecret");
            owners
                .push(json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "name": name,
                "uid": text("/metadata/uid"), "controller": true}));
            secret["metadata"]["ownerReferences"] = owners.into();
            secret["metadata"]["name"] = json!(target);
            secret["metadata"]["resourceVersion"] = found["metadata"]["resourceVersion"].clone();
            let _ = if found.is_null() {
                objects::create(client, &secrets, &secret, false).await
            } else {
                objects::merge(client, &secrets, &target, &secret).await
            };
        }
        let (status, reason) =
            if password.is_some() { ("True", "SecretSynced") } else { ("False", "SecretSyncedError") };
        object["status"] = json!({"conditions": [{"type": "Ready", "status": status, "reason": reason}]});
        let _ = objects::replace(client, &path, &name, Some("status"), &object, false).await;
    }
}

/// A minimal ExternalSecret CRD for tests. `served` says whether `v1` and `v1beta1` are served, in that order.
pub fn definition(served: [bool; 2]) -> Value {
    let open = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let version = |name: &str, served: bool, storage: bool| {
        json!({
            "name": name, "served": served, "storage": storage, "subresources": {"status": {}},
            "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": open, "status": open}}},
        })
    };
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "externalsecrets.external-secrets.io"},
        "spec": {
            "group": "external-secrets.io", "scope": "Namespaced",
            "names": {"kind": "ExternalSecret", "plural": "externalsecrets", "singular": "externalsecret"},
            "versions": [version("v1", served[0], true), version("v1beta1", served[1], false)],
        },
    })
}
