//! Tests that the controller's writes do not take ownership of another field manager's fields. If they did, that manager
//! could no longer remove those fields with server-side apply.

use std::collections::BTreeSet;

use harness::Finished as _;
use harness::audit::audit;
use harness::operator::install_stand_in;
use harness::vault::{IN_MEMORY, Vault};
use serde_json::{Value, json};

use super::cluster::GitOpsCluster;
use super::{DATABASE_API, REVOKE, SYSTEM, contract, deployment, namespace};

const MANAGER: &str = "neighbour";
const FINALIZER: &str = "example.com/hold";
const DELIVERED: &str = "main-orders-postgresql";

/// Acts as another field manager, such as a GitOps tool, and remembers the objects that it has applied.
struct Neighbour<'a> {
    gitops: &'a GitOpsCluster,
    applied: Vec<Value>,
}

impl Neighbour<'_> {
    /// Adds a label and an annotation to each object, and applies it server-side as this field manager.
    fn apply(&mut self, mut objects: Vec<Value>) {
        for object in &mut objects {
            object["metadata"]["labels"]["example.com/team"] = json!("shop");
            object["metadata"]["annotations"]["example.com/note"] = json!("mine");
        }
        let apply = format!("apply --server-side --field-manager={MANAGER}");
        self.applied.extend(self.stored(&apply, &objects));
    }

    /// Waits for an object that the controller creates, then applies a label, an annotation and an owner reference to it.
    fn adopt(&mut self, kind: &str, namespace: &str, name: &str) {
        let found = self.gitops.cluster.wait_for(kind, namespace, name, Value::is_object);
        let owner = json!({"apiVersion": "v1", "kind": "Namespace", "name": "default",
            "uid": self.gitops.cluster.get("namespace", "", "default")["metadata"]["uid"]});
        self.apply(vec![json!({"apiVersion": found["apiVersion"], "kind": found["kind"], "metadata": {
            "namespace": found["metadata"]["namespace"], "name": found["metadata"]["name"], "ownerReferences": [owner]}})]);
    }

    fn stored(&self, command: &str, objects: &[Value]) -> Vec<Value> {
        let output =
            self.gitops.kubectl_with(&format!("{command} -o=json --show-managed-fields"), objects).success();
        let output: Value = serde_json::from_str(&output).unwrap();
        output["items"].as_array().cloned().unwrap_or_else(|| vec![output])
    }

    /// Returns the fields that this field manager applied but no longer owns. Also clears the list of applied objects, so
    /// that the test can delete them without breaking the next call.
    fn take_lost_fields(&mut self) -> Vec<String> {
        let applied = std::mem::take(&mut self.applied);
        let now = owned_fields(&self.stored("get", &applied));
        owned_fields(&applied).difference(&now).cloned().collect()
    }
}

/// Returns the paths of all fields that `MANAGER` owns in these objects, according to `managedFields`.
fn owned_fields(objects: &[Value]) -> BTreeSet<String> {
    fn collect(path: String, fields: &Value, paths: &mut BTreeSet<String>) {
        for (name, below) in fields.as_object().unwrap() {
            collect(format!("{path} {name}"), below, paths);
        }
        paths.insert(path);
    }
    let mut paths = BTreeSet::new();
    for object in objects {
        let entries = object["metadata"]["managedFields"].as_array().unwrap();
        for entry in entries.iter().filter(|entry| entry["manager"] == MANAGER) {
            collect(
                format!("{}/{}", text(&object["kind"]), text(&object["metadata"]["name"])),
                &entry["fieldsV1"],
                &mut paths,
            );
        }
    }
    paths
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Lists the update and patch permissions in the controller's roles, as strings such as `patch secrets`.
fn permitted_writes(installation: &[Value]) -> BTreeSet<String> {
    let roles = installation
        .iter()
        .filter(|object| text(&object["metadata"]["name"]).starts_with("covenant-controller"));
    let mut writes = BTreeSet::new();
    for rule in roles.filter_map(|role| role["rules"].as_array()).flatten() {
        for verb in
            rule["verbs"].as_array().unwrap().iter().filter(|verb| *verb == "update" || *verb == "patch")
        {
            let resources = rule["resources"].as_array().unwrap();
            writes.extend(resources.iter().map(|resource| format!("{} {}", text(verb), text(resource))));
        }
    }
    writes
}

/// Lists the controller's writes in the audit log, as strings such as `patch secrets`.
fn audited_writes(gitops: &GitOpsCluster) -> BTreeSet<String> {
    let events = audit(&gitops.cluster).into_iter();
    let writes =
        events.filter(|event| event.is_write() && event.user.username.ends_with(":covenant-controller"));
    let describe = |verb, resource, subresource| {
        format!("{verb} {resource}/{subresource}").trim_end_matches('/').to_owned()
    };
    writes
        .filter_map(|event| event.object_ref.map(|it| describe(event.verb, it.resource, it.subresource)))
        .collect()
}

fn team(gitops: &GitOpsCluster) -> Vec<Value> {
    let mut contract = contract("shop", DELIVERED);
    contract["spec"]["rotation"] = json!({"restartOnChange": true});
    let mut objects = vec![
        namespace("shop"),
        json!({"apiVersion": DATABASE_API, "kind": "PostgreSQLDatabase", "metadata": {"name": "orders"},
            "spec": {"instanceRef": {"name": "main"}, "source": "Provision", "database": "orders", "loginRole": "orders"}}),
        json!({"apiVersion": DATABASE_API, "kind": "PostgreSQLTenant", "metadata": {"namespace": "shop", "name": "orders"},
            "spec": {"databaseRef": {"name": "orders"}}}),
        contract,
        deployment("shop", DELIVERED, 1),
        json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
            "metadata": {"namespace": SYSTEM, "name": "covenant-controller"}}),
    ];
    objects.extend(gitops.instance());
    for object in &mut objects {
        object["metadata"]["finalizers"] = json!([FINALIZER]);
    }
    objects
}

#[test]
#[ignore = "slow"]
fn every_kind_of_write_leaves_other_managers_their_fields() {
    let gitops = GitOpsCluster::start();
    let mut neighbour = Neighbour { gitops: &gitops, applied: Vec::new() };
    install_stand_in(&gitops.cluster);
    let mut installation = gitops.kustomize(&["overlays/openbao", "injection", "restarts"], &[]);
    installation.retain(|object| object["kind"] != "ClusterSecretStore");
    neighbour.apply(installation.clone());
    gitops.cluster.wait_for_definitions();
    neighbour.apply(team(&gitops));

    // Let the controller write the certificates, the leader Lease, finalizers, the Database's `tenantRef` and every status.
    gitops.start_webhook();
    gitops.start_controller(&["--leader-elect=true".to_owned()]);
    gitops.fake_kubelet("shop");
    gitops.kubectl("wait pgt/orders sctr/web -n shop --for=condition=Ready --timeout=2m").success();
    gitops.cluster.wait_for("validatingwebhookconfiguration", "", "covenant", |it| {
        it["webhooks"][0]["failurePolicy"] == "Fail"
    });

    // Revoke the password, so that the controller updates the stored credential and the Tenant's Secret, and restarts the
    // Deployment.
    let uid = gitops.cluster.get("pgdb", "", "orders")["metadata"]["uid"].take();
    neighbour.adopt("secret", "covenant-credentials", uid.as_str().unwrap());
    neighbour.adopt("secret", "shop", DELIVERED);
    let generation = gitops.cluster.get("deployment", "shop", "web")["metadata"]["generation"].take();
    gitops.kubectl(&format!("annotate pgt/orders -n shop {REVOKE}=1")).success();
    gitops.cluster.wait_for("deployment", "shop", "web", |it| it["metadata"]["generation"] != generation);
    assert_eq!(
        neighbour.take_lost_fields(),
        ["claim.database.ayatori.ddupan.top", "contract.secrets.codepop.tech"].map(|webhook| format!(
            r#"ValidatingWebhookConfiguration/covenant f:webhooks k:{{"name":"{webhook}"}} f:failurePolicy"#
        )),
        "only a value that the controller must set changes its owner"
    );

    // Make the controller update an ExternalSecret. The test does not need External Secrets Operator to sync it.
    let vault = Vault::start(&gitops.cluster, IN_MEMORY);
    gitops.stop_controller();
    gitops.start_controller(&vault.flags(&[]));
    let mut tenant = super::tenant("shop", "vault", "main");
    tenant["metadata"]["finalizers"] = json!([FINALIZER]);
    neighbour.apply(vec![tenant]);
    let external = "main-vault-postgresql";
    neighbour.adopt("externalsecret", "shop", external);
    gitops
        .kubectl(r#"patch pgt/vault -n shop --type=merge -p {"spec":{"delivery":{"labels":{"new":"yes"}}}}"#)
        .success();
    gitops.cluster.wait_for("externalsecret", "shop", external, |it| {
        it["spec"]["target"]["template"]["metadata"]["labels"]["new"] == "yes"
    });
    let tenant = neighbour.applied[0].clone();
    assert_eq!(neighbour.take_lost_fields(), [""; 0]);

    // Delete the Tenant, so that the controller removes its finalizer.
    neighbour.applied.push(tenant);
    gitops.kubectl("delete pgt/vault -n shop --wait=false").success();
    gitops.cluster.wait_for("pgt", "shop", "vault", |it| it["metadata"]["finalizers"] == json!([FINALIZER]));
    assert_eq!(neighbour.take_lost_fields(), [""; 0]);

    // Check that the controller has used each of its update and patch permissions in this test. Some are exempt:
    //
    // - Events: the controller patches only its own.
    //
    // - StatefulSets and DaemonSets: they get the same patch as Deployments.
    //
    // - The `finalizers` subresource: the controller never calls it.
    let untested = &permitted_writes(&installation) - &audited_writes(&gitops);
    let exempt = ["events", "statefulsets", "daemonsets", "/finalizers"];
    assert!(untested.iter().all(|write| exempt.iter().any(|end| write.ends_with(end))), "{untested:?}");
}
