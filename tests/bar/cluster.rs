//! The test cluster that the checks ("rows") of `cargo bar` share. It consists of a real etcd, kube-apiserver and
//! kube-controller-manager, with Covenant's manifests applied and a webhook process running. It starts on first use and
//! stops when this program exits.

use std::future::Future;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use covenant::api::Kind;
use covenant::controlplane::Signal;
use harness::installation::Installation;
use harness::rest::{Answer, Rest};
use harness::{ClusterGuard, Finished as _, audit, eventually, wait_until};
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::figures::pids;
use crate::row::Outcome;

/// A test control plane with Covenant installed.
pub(crate) struct Cluster {
    pub(crate) covenant: Installation,
    pub(crate) rest: Rest,
    runtime: Runtime,
}

/// Resets the shared cluster and runs `check` on it.
pub(crate) fn on_cluster(check: impl FnOnce(&'static Cluster) -> Outcome) -> Outcome {
    static SHARED: OnceLock<Cluster> = OnceLock::new();
    run(SHARED.get_or_init(|| Cluster::start(&audit::FLAGS)), check)
}

/// Runs `check` on a new cluster whose API server gets `flags`. Use this for checks that create thousands of objects:
/// starting a cluster is much faster than deleting them.
pub(crate) fn on_own_cluster<T>(flags: &[&str], check: impl FnOnce(&Cluster) -> T) -> T {
    run(&Cluster::start(flags), check)
}

fn run<'a, T>(cluster: &'a Cluster, check: impl FnOnce(&'a Cluster) -> T) -> T {
    cluster.restore_defaults();
    check(cluster)
}

impl Cluster {
    fn start(flags: &[&str]) -> Self {
        let covenant = Installation::on(ClusterGuard::with_flags(flags));
        covenant.cluster.apply_folder("rbac/certificates");
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let rest = runtime.block_on(Rest::to(&covenant.cluster));
        Self { covenant, rest, runtime }
    }

    /// Runs a future to completion on the Tokio runtime that the REST client is tied to.
    pub(crate) fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    /// Finds the process of this cluster that runs `program`.
    pub(crate) fn pid(&self, program: &str) -> u32 {
        let is_it = |pid: &u32| {
            let link = |name: &str| std::fs::read_link(format!("/proc/{pid}/{name}")).unwrap_or_default();
            link("exe").ends_with(program) && link("cwd") == self.covenant.cluster.folder()
        };
        pids().find(is_it).expect(program)
    }

    /// Undoes the changes of earlier checks: restores the webhook configuration, restarts the webhook if needed, and deletes
    /// all Covenant objects.
    ///
    /// Restore the configuration first, because the webhook cannot become ready while `caBundle` holds the wrong CA.
    pub(crate) fn restore_defaults(&self) {
        let covenant = &self.covenant;
        covenant.configure_own("Fail");
        let answers = |path| covenant.webhook_health(path).is_some_and(|response| response.code == 200);
        if !answers("/livez") {
            if covenant.cluster.processes().exited("webhook").is_none() {
                covenant.cluster.processes().signal("webhook", Signal::KILL);
                let _ = covenant.cluster.processes().wait("webhook", harness::PATIENCE);
            }
            covenant.start_webhook();
        }
        wait_until("the webhook is ready", || answers("/readyz"));
        self.until_asked();
        self.empty();
    }

    /// Deletes all Covenant objects. Repeats until none is left, because the webhook refuses to delete an object that is
    /// still in use.
    fn empty(&self) {
        wait_until("no object of ours is left", || {
            let mut left = 0;
            for kind in [
                Kind::SecretContract,
                Kind::PostgreSQLTenant,
                Kind::PostgreSQLDatabase,
                Kind::PostgreSQLInstance,
            ] {
                let every = format!("/apis/{}/{}/{}", kind.group(), kind.version(), kind.plural());
                let list = self.block_on(self.rest.get(&every)).success("a list");
                for object in list["items"].as_array().into_iter().flatten() {
                    left += 1;
                    let metadata = &object["metadata"];
                    let namespace = metadata["namespace"].as_str().unwrap_or_default();
                    let name = metadata["name"].as_str().unwrap_or_default();
                    let path = format!("{}/{name}", collection(kind, namespace));
                    if !metadata["finalizers"].is_null() {
                        self.block_on(self.rest.patch(&path, &json!({"metadata": {"finalizers": null}})));
                    }
                    self.block_on(self.rest.delete(&path));
                }
            }
            left == 0
        });
    }

    /// Runs `act` while the webhook configuration is deleted, so that the API server does not call the webhook.
    pub(crate) fn unasked<T>(&self, act: impl FnOnce() -> T) -> T {
        let name = "covenant";
        self.covenant
            .cluster
            .kubectl(&["delete", "validatingwebhookconfiguration", name, "--ignore-not-found"])
            .success();
        self.until_dry_run("nobody is asked", &faulty_contract("probe"), |answer| answer.code == 201);
        let done = act();
        self.covenant.configure_own("Fail");
        self.until_asked();
        done
    }

    /// Waits until the API server calls the webhook, by submitting a SecretContract that only the webhook refuses.
    pub(crate) fn until_asked(&self) {
        self.until_dry_run("the webhook is asked", &faulty_contract("probe"), |answer| {
            answer.code == 422 && answer.body["message"].as_str().is_some_and(|text| text.contains("9BAD"))
        });
    }

    /// Repeats a dry-run create until the response satisfies `holds`.
    pub(crate) fn until_dry_run(
        &self,
        what: &str,
        object: &Value,
        holds: impl Fn(&Answer) -> bool,
    ) -> Answer {
        let path = format!("{}?dryRun=All", collection_of(object));
        eventually(what, || Some(self.block_on(self.rest.post(&path, object))).filter(|answer| holds(answer)))
    }

    /// Creates a namespace and returns its name.
    pub(crate) fn namespace(&self, name: &str) -> String {
        self.covenant.cluster.kubectl(&["create", "namespace", name]).success();
        name.to_owned()
    }

    /// Removes the webhook configuration and the CRDs' validation rules, so that a check can store invalid objects.
    pub(crate) fn loosen(&self) {
        self.covenant
            .cluster
            .kubectl(&["delete", "validatingwebhookconfiguration", "covenant", "--ignore-not-found"])
            .success();
        self.replace_schemas(|kind| {
            let mut schema = shipped_schema(kind);
            strip_constraints(&mut schema, false);
            schema
        });
        for kind in Kind::ALL {
            let object = object(kind, "default", "probe", &json!({"anything": "goes"}));
            self.until_dry_run("anything is stored", &object, |answer| answer.code == 201);
        }
    }

    /// Restores the CRDs' validation rules after [`Self::loosen`], and waits until the API server enforces them.
    pub(crate) fn tighten(&self) {
        self.replace_schemas(shipped_schema);
        for kind in Kind::ALL {
            let object = object(kind, "default", "probe", &json!({}));
            self.until_dry_run("the definitions are in force", &object, |answer| answer.code == 422);
        }
    }

    fn replace_schemas(&self, schema: impl Fn(Kind) -> Value) {
        for kind in Kind::ALL {
            let path = "/spec/versions/0/schema/openAPIV3Schema";
            let change = json!([{"op": "replace", "path": path, "value": schema(kind)}]).to_string();
            let name = format!("{}.{}", kind.plural(), kind.group());
            self.covenant.cluster.kubectl(&["patch", "crd", &name, "--type=json", "-p", &change]).success();
        }
    }
}

fn shipped_schema(kind: Kind) -> Value {
    let definition = covenant::api::crd::to_value(kind).unwrap();
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"].clone()
}

/// Loosens an OpenAPI schema by removing its value constraints and `required` lists. The types remain.
///
/// One exception: `required` stays on the items of an `x-kubernetes-list-type: map` list, because Kubernetes insists that
/// such a list's key fields are required.
fn strip_constraints(schema: &mut Value, is_keyed_item: bool) {
    let Some(keywords) = schema.as_object_mut() else { return };
    for rule in [
        "x-kubernetes-validations",
        "enum",
        "pattern",
        "format",
        "minLength",
        "maxLength",
        "minimum",
        "maximum",
    ] {
        keywords.remove(rule);
    }
    if !is_keyed_item {
        keywords.remove("required");
    }
    let has_keys = keywords.contains_key("x-kubernetes-list-map-keys");
    if let Some(items) = keywords.get_mut("items") {
        strip_constraints(items, has_keys);
    }
    // Recurse into each property, but not into the `properties` map itself: a field may be named like a keyword, such as
    // `pattern`.
    if let Some(properties) = keywords.get_mut("properties").and_then(Value::as_object_mut) {
        properties.values_mut().for_each(|property| strip_constraints(property, false));
    }
}

/// Calls the closure until it returns `Some`. Returns `None` on timeout.
pub(crate) async fn within<T, F: Future<Output = Option<T>>>(
    timeout: Duration,
    mut poll: impl FnMut() -> F,
) -> Option<T> {
    let begun = Instant::now();
    loop {
        if let Some(found) = poll().await {
            return Some(found);
        }
        if begun.elapsed() > timeout {
            return None;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Returns the API path for listing or creating objects of `kind`. Ignores `namespace` for cluster-scoped kinds.
pub(crate) fn collection(kind: Kind, namespace: &str) -> String {
    let place = if kind.namespaced() { format!("namespaces/{namespace}/") } else { String::new() };
    format!("/apis/{}/{}/{place}{}", kind.group(), kind.version(), kind.plural())
}

/// Returns the API path to which `object` is posted to create it.
pub(crate) fn collection_of(object: &Value) -> String {
    let kind =
        object["kind"].as_str().and_then(|kind| Kind::ALL.into_iter().find(|ours| ours.as_str() == kind));
    collection(kind.expect("a kind of ours"), object["metadata"]["namespace"].as_str().unwrap_or("default"))
}

/// Builds a Covenant object.
pub(crate) fn object(kind: Kind, namespace: &str, name: &str, spec: &Value) -> Value {
    let mut object = json!({
        "apiVersion": format!("{}/{}", kind.group(), kind.version()), "kind": kind.as_str(),
        "metadata": {"name": name}, "spec": spec,
    });
    if kind.namespaced() {
        object["metadata"]["namespace"] = json!(namespace);
    }
    object
}

/// Builds a SecretContract with an error that only the webhook detects.
pub(crate) fn faulty_contract(name: &str) -> Value {
    let spec = json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "a", "envName": "9BAD"}]});
    object(Kind::SecretContract, "default", name, &spec)
}

/// Builds a minimal valid SecretContract.
pub(crate) fn good_contract(name: &str) -> Value {
    object(Kind::SecretContract, "default", name, &json!({"secretRef": {"name": "web"}}))
}
