//! The control plane that the rows share: real etcd, kube-apiserver and kube-controller-manager with everything that is
//! shipped, and the webhook as a process behind it. It is started when the first row asks for it, and ends with this program.

use std::future::Future;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use covenant::api::Kind;
use covenant::controlplane::{ControlPlane, Signal};
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::row::Outcome;
use crate::support::installation::Installation;
use crate::support::rest::{Answer, Rest};
use crate::support::{self, Finished as _, audit, eventually};

/// The cluster with Covenant in it.
pub(crate) struct Cluster {
    pub(crate) covenant: Installation,
    pub(crate) rest: Rest,
    runtime: Runtime,
}

/// Runs a check on the shared cluster, in which everything is as it should be. Where the machine has no control plane, the
/// row is skipped.
pub(crate) fn on_cluster(check: impl FnOnce(&'static Cluster) -> Outcome) -> Outcome {
    static SHARED: OnceLock<Result<Cluster, String>> = OnceLock::new();
    run(SHARED.get_or_init(|| Cluster::start(&audit::FLAGS)), check)
}

/// Runs a check on a cluster that ends with it, whose API server has these flags. Starting one is much quicker than deleting
/// thousands of objects.
pub(crate) fn on_own_cluster(flags: &[&str], check: impl FnOnce(&Cluster) -> Outcome) -> Outcome {
    run(&Cluster::start(flags), check)
}

fn run<'a>(cluster: &'a Result<Cluster, String>, check: impl FnOnce(&'a Cluster) -> Outcome) -> Outcome {
    match cluster {
        Ok(cluster) => {
            cluster.as_it_should_be();
            check(cluster)
        }
        Err(why) => Outcome::skip(format!("no control plane: {}", why.replace(['\n', '\t'], " "))),
    }
}

impl Cluster {
    fn start(flags: &[&str]) -> Result<Self, String> {
        let covenant =
            Installation::on(ControlPlane::start(&support::binaries()?, flags).expect("a control plane"));
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let rest = runtime.block_on(Rest::to(&covenant.plane));
        Ok(Self { covenant, rest, runtime })
    }

    /// Waits for something on the cluster's own runtime, where its client lives.
    pub(crate) fn wait<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    /// What a row may have left otherwise is put right: the configuration is strict, as the controller leaves it, and the
    /// webhook runs. The configuration comes first: while it trusts somebody else's certificate, the webhook is not ready.
    pub(crate) fn as_it_should_be(&self) {
        let covenant = &self.covenant;
        covenant.configure_own("Fail");
        let answers = |path| covenant.webhook_health(path).is_some_and(|(code, _)| code == 200);
        if !answers("/livez") {
            if covenant.plane.processes().exited("webhook").is_none() {
                covenant.plane.processes().signal("webhook", Signal::KILL);
                let _ = covenant.plane.processes().wait("webhook", Duration::from_secs(10));
            }
            covenant.start_webhook();
        }
        eventually("the webhook is ready", || answers("/readyz").then_some(()));
        self.until_asked();
        self.empty();
    }

    /// Deletes every object of our kinds. What still stands in the way of another, as the webhook sees it, is tried again.
    fn empty(&self) {
        eventually("no object of ours is left", || {
            let mut left = 0;
            for kind in [
                Kind::SecretContract,
                Kind::PostgreSQLTenant,
                Kind::PostgreSQLDatabase,
                Kind::PostgreSQLInstance,
            ] {
                let every = format!("/apis/{}/{}/{}", kind.group(), kind.version(), kind.plural());
                let list = self.wait(self.rest.get(&every)).success("a list");
                for object in list["items"].as_array().into_iter().flatten() {
                    left += 1;
                    let metadata = &object["metadata"];
                    let namespace = metadata["namespace"].as_str().unwrap_or_default();
                    let name = metadata["name"].as_str().unwrap_or_default();
                    let path = format!("{}/{name}", collection(kind, namespace));
                    if !metadata["finalizers"].is_null() {
                        self.wait(self.rest.patch(&path, &json!({"metadata": {"finalizers": null}})));
                    }
                    self.wait(self.rest.delete(&path));
                }
            }
            (left == 0).then_some(())
        });
    }

    /// Does something while the webhook is not asked about anything.
    pub(crate) fn unasked<T>(&self, act: impl FnOnce() -> T) -> T {
        let name = "covenant";
        self.covenant
            .kubectl(&["delete", "validatingwebhookconfiguration", name, "--ignore-not-found"])
            .success();
        self.until("nobody is asked", &faulty_contract("probe"), |answer| answer.code == 201);
        let done = act();
        self.covenant.configure_own("Fail");
        self.until_asked();
        done
    }

    /// Waits until a faulty contract is refused in the webhook's own words.
    pub(crate) fn until_asked(&self) {
        self.until("the webhook is asked", &faulty_contract("probe"), |answer| {
            answer.code == 422 && answer.body["message"].as_str().is_some_and(|text| text.contains("9BAD"))
        });
    }

    /// Rehearses a creation until the answer is as told.
    pub(crate) fn until(&self, what: &str, object: &Value, holds: impl Fn(&Answer) -> bool) -> Answer {
        let path = format!("{}?dryRun=All", collection_of(object));
        eventually(what, || Some(self.wait(self.rest.post(&path, object))).filter(|answer| holds(answer)))
    }

    /// Makes a namespace of that name.
    pub(crate) fn namespace(&self, name: &str) -> String {
        self.covenant.kubectl(&["create", "namespace", name]).success();
        name.to_owned()
    }

    /// Lets everything be stored: no webhook is asked, and the definitions take whatever comes.
    pub(crate) fn loosen(&self) {
        self.covenant
            .kubectl(&["delete", "validatingwebhookconfiguration", "covenant", "--ignore-not-found"])
            .success();
        self.replace_schemas(|kind| {
            let mut schema = shipped_schema(kind);
            without_rules(&mut schema, false);
            schema
        });
        for kind in Kind::ALL {
            let object = object(kind, "default", "probe", &json!({"anything": "goes"}));
            self.until("anything is stored", &object, |answer| answer.code == 201);
        }
    }

    /// Brings the shipped definitions back and waits until they are in force.
    pub(crate) fn tighten(&self) {
        self.replace_schemas(shipped_schema);
        for kind in Kind::ALL {
            let object = object(kind, "default", "probe", &json!({}));
            self.until("the definitions are in force", &object, |answer| answer.code == 422);
        }
    }

    fn replace_schemas(&self, schema: impl Fn(Kind) -> Value) {
        for kind in Kind::ALL {
            let path = "/spec/versions/0/schema/openAPIV3Schema";
            let change = json!([{"op": "replace", "path": path, "value": schema(kind)}]).to_string();
            let name = format!("{}.{}", kind.plural(), kind.group());
            self.covenant.kubectl(&["patch", "crd", &name, "--type=json", "-p", &change]).success();
        }
    }
}

fn shipped_schema(kind: Kind) -> Value {
    let definition = covenant::api::crd::to_value(kind).unwrap();
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"].clone()
}

/// Leaves the types and takes every rule away, but for what the keys of a list need.
fn without_rules(schema: &mut Value, is_keyed_item: bool) {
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
        without_rules(items, has_keys);
    }
    // Below `properties` are names and no keywords.
    if let Some(properties) = keywords.get_mut("properties").and_then(Value::as_object_mut) {
        properties.values_mut().for_each(|property| without_rules(property, false));
    }
}

/// Looks until something is so, at most this long.
pub(crate) async fn within<T, F: Future<Output = Option<T>>>(
    patience: Duration,
    mut look: impl FnMut() -> F,
) -> Option<T> {
    let begun = Instant::now();
    loop {
        if let Some(found) = look().await {
            return Some(found);
        }
        if begun.elapsed() > patience {
            return None;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// The path of all objects of a kind, in a namespace where it has one.
pub(crate) fn collection(kind: Kind, namespace: &str) -> String {
    let place = if kind.namespaced() { format!("namespaces/{namespace}/") } else { String::new() };
    format!("/apis/{}/{}/{place}{}", kind.group(), kind.version(), kind.plural())
}

/// The path of all objects beside this one.
pub(crate) fn collection_of(object: &Value) -> String {
    let kind =
        object["kind"].as_str().and_then(|kind| Kind::ALL.into_iter().find(|ours| ours.as_str() == kind));
    collection(kind.expect("a kind of ours"), object["metadata"]["namespace"].as_str().unwrap_or("default"))
}

/// An object of ours.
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

/// A contract with a fault that only the webhook sees.
pub(crate) fn faulty_contract(name: &str) -> Value {
    let spec = json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "a", "envName": "9BAD"}]});
    object(Kind::SecretContract, "default", name, &spec)
}

/// A contract without any.
pub(crate) fn good_contract(name: &str) -> Value {
    object(Kind::SecretContract, "default", name, &json!({"secretRef": {"name": "web"}}))
}
