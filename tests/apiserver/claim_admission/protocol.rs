//! Tests of binding Tenants to Databases, with the webhook and the controller running together.

use std::sync::Arc;

use covenant::controller::database::backend::Unusable;
use covenant::controller::database::binding::{Database, Instance, Observation, Verification};
use covenant::controller::database::provision::ServerInfo;
use harness::fault::Proxy;
use harness::health::metric;
use harness::lab::fake::{FakeBackend, FakeServers};
use harness::{Finished as _, eventually, wait_until};
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::{WebhookCluster, cluster, database, dynamic, existing, instance, invalid, refused, tenant_ref};

/// A fake PostgreSQL server that reports every Database as verified on the Instance with this UID.
pub(super) struct Verified(pub(super) String);

impl FakeServers for Verified {
    fn database(&self, database: &Database) -> Observation {
        let (generation, instance_uid) = (database.metadata.generation, self.0.clone());
        Observation::Verified { generation, instance_uid, verification: Verification::default() }
    }

    fn instance(&self, _: &Instance) -> Option<Result<ServerInfo, Unusable>> {
        Some(Ok(ServerInfo::default()))
    }

    fn state(&self) -> String {
        self.0.clone()
    }
}

/// Controllers that run in the test process with fake PostgreSQL servers. They are killed on drop.
pub(super) struct Verifying(Option<Runtime>);

impl Verifying {
    fn start(cluster: &WebhookCluster, instance_uid: &str) -> Self {
        Self::on(cluster, Arc::new(Verified(instance_uid.to_owned())))
    }

    /// Starts the controllers with `observer` in place of real PostgreSQL servers.
    pub(super) fn on(cluster: &WebhookCluster, observer: Arc<dyn FakeServers>) -> Self {
        let account =
            cluster.cluster.kubeconfig_for_service_account("covenant-system", "covenant-controller");
        let kubeconfig = account.unwrap();
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        runtime.block_on(async {
            let client = covenant::cluster::client::connect(Some(&kubeconfig), "covenant-controller");
            let process = FakeBackend::controller(client.await.unwrap(), observer);
            process.start(&TaskTracker::new(), &CancellationToken::new());
        });
        Self(Some(runtime))
    }
}

impl Drop for Verifying {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

impl WebhookCluster {
    /// Polls `kubectl get` with the arguments in `object` until the result satisfies `holds`. Returns that result.
    #[track_caller]
    pub(super) fn until(&self, object: &[&str], what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        eventually(&format!("{object:?} {what}"), || self.get(object).filter(|found| holds(found)))
    }
}

pub(super) fn ready(object: &Value) -> (&str, &str) {
    let conditions = object["status"]["conditions"].as_array();
    let ready = conditions.into_iter().flatten().find(|condition| condition["type"] == "Ready");
    let text = |field: &str| ready.and_then(|ready| ready[field].as_str()).unwrap_or_default();
    (text("reason"), text("message"))
}

const REOPEN: &str = r#"{"spec": {"tenantRef": null}}"#;

fn reopen(cluster: &WebhookCluster, name: &str) -> covenant::controlplane::Output {
    cluster.cluster.kubectl(&["patch", "postgresqldatabase", name, "--type=merge", "-p", REOPEN])
}

/// The message that kubectl prints when the webhook rejects the removal of a Database's `spec.tenantRef`.
fn not_reopened(name: &str, text: &str) -> String {
    invalid(&database(name, "main", "", ""), &[&format!("spec.tenantRef: Forbidden: {text}")])
}

/// Creates the Tenant `shop` and waits until the running controller has bound it. Returns the name of its new Database.
fn bound(cluster: &WebhookCluster, namespace: &str) -> String {
    cluster.create(&instance("main")).success();
    let uid = cluster.created(&dynamic(namespace, "shop", "main"));
    let of_tenant = ["postgresqltenant", "shop", "-n", namespace];
    cluster.until(&of_tenant, "is bound", |tenant| tenant["status"]["phase"] == "Bound");
    format!("tenant-{uid}")
}

#[test]
#[ignore = "slow"]
fn a_terminating_tenant_still_keeps_its_database() {
    let cluster = cluster();
    let shop = cluster.namespace("terminating");
    let controller = cluster.start_controller();
    let name = bound(&cluster, &shop);
    let of_database = ["postgresqldatabase", name.as_str()];
    let hold = r#"{"metadata": {"finalizers": ["database.ayatori.ddupan.top/tenant-release", "covenant.test/hold"]}}"#;
    cluster
        .cluster
        .kubectl(&["patch", "postgresqltenant", "shop", "-n", &shop, "--type=merge", "-p", hold])
        .success();
    cluster.cluster.kubectl(&["delete", "postgresqltenant", "shop", "-n", &shop, "--wait=false"]).success();
    let releasing =
        cluster.until(&of_database, "is Releasing", |database| database["status"]["phase"] == "Releasing");
    let printed = reopen(&cluster, &name).failure();
    assert!(printed.contains("covenant-database-reopen") && printed.contains("being released"), "{printed}");
    // Set the Database's phase to Released, which falsely claims that its Tenant is gone. The webhook must still refuse to
    // let `spec.tenantRef` be removed.
    drop(controller);
    cluster.set_status(&releasing, &json!({"phase": "Released"}));
    let text = not_reopened(&name, "cannot be removed while the tenant still exists; wait until it is gone");
    wait_until("the webhook knows of the release", || reopen(&cluster, &name).failure() == text);
    let off = r#"{"metadata": {"finalizers": null}}"#;
    cluster
        .cluster
        .kubectl(&["patch", "postgresqltenant", "shop", "-n", &shop, "--type=merge", "-p", off])
        .success();
    wait_until("it is opened once the Tenant is gone", || reopen(&cluster, &name).is_success());
    let _controller = cluster.start_controller();
    let opened = cluster.until(&of_database, "is opened", |database| database["status"]["release"].is_null());
    assert!(!opened["status"]["lastRelease"].is_null());
}

#[test]
#[ignore = "slow"]
fn reopening_is_refused_before_the_release_is_recorded() {
    let cluster = cluster();
    let shop = cluster.namespace("unrecorded");
    let controller = cluster.start_controller();
    let name = bound(&cluster, &shop);
    let of_database = ["postgresqldatabase", name.as_str()];
    cluster.until(&of_database, "is bound", |database| database["status"]["phase"] == "Bound");
    drop(controller);
    let off = r#"{"metadata": {"finalizers": null}}"#;
    cluster
        .cluster
        .kubectl(&["patch", "postgresqltenant", "shop", "-n", &shop, "--type=merge", "-p", off])
        .success();
    cluster.cluster.kubectl(&["delete", "postgresqltenant", "shop", "-n", &shop]).success();
    let text = "cannot be removed before the release of the database is recorded; set reclaimPolicy Retain to keep the data, \
                delete the tenant, and wait for phase Released";
    assert_eq!(reopen(&cluster, &name).failure(), not_reopened(&name, text));
    let _controller = cluster.start_controller();
    cluster.until(&of_database, "is Released", |database| database["status"]["phase"] == "Released");
    wait_until("it is opened then", || reopen(&cluster, &name).is_success());
    let opened = cluster.until(&of_database, "is opened", |database| database["status"]["release"].is_null());
    assert_eq!(opened["status"]["lastRelease"]["tenantRef"]["uid"], name.trim_start_matches("tenant-"));
}

/// The controller must retry if the webhook's cache does not have a new Tenant yet. Until then, the webhook refuses to let a
/// Database reference that Tenant. The Tenant stays in the phase Binding, and shows an error only after three refusals.
#[test]
#[ignore = "slow"]
fn a_webhook_that_lags_behind_is_waited_for() {
    let cluster = cluster();
    let shop = cluster.namespace("lagging");
    let uid = cluster.created(&instance("main"));
    let _controllers = Verifying::start(&cluster, &uid);
    cluster.create(&database("lagging-legacy", "main", "old", "owner")).success();
    let of_database = ["postgresqldatabase", "lagging-legacy"];
    cluster.until(&of_database, "is Available", |found| ready(found).0 == "Available");
    let proxy = Proxy::start(cluster.cluster.as_static(), "covenant-webhook", "lagging");
    cluster.restart_webhook_with(&proxy.kubeconfig);
    cluster.ready();
    proxy.hold("postgresqltenants");
    cluster.create(&existing(&shop, "asks", "lagging-legacy")).success();
    // The webhook counts a review before it answers, but may log it later.
    let labels = r#"kind="PostgreSQLDatabase",operation="update",verdict="refused",dry_run="false""#;
    let refusals = || metric(cluster.health_port, &format!("covenant_webhook_reviews_total{{{labels}}}"));
    let of_tenant = ["postgresqltenant", "asks", "-n", shop.as_str()];
    let reasons = std::cell::RefCell::new(Vec::new());
    let reported = cluster.until(&of_tenant, "is told", |tenant| {
        let reason = ready(tenant).0.to_owned();
        if !reason.is_empty() && reason != "Binding" {
            assert!(refusals() >= 3.0, "{reason} after {} times", refusals());
        }
        reasons.borrow_mut().push(reason.clone());
        reason == "AdmissionUnavailable"
    });
    assert!(!reasons.borrow().iter().any(|reason| reason == "AdmissionDenied"), "{reasons:?}");
    assert_eq!(reported["status"]["phase"], "Binding");
    proxy.release("postgresqltenants");
    let tenant = cluster.until(&of_tenant, "is bound", |tenant| tenant["status"]["phase"] == "Bound");
    let database = cluster.get(&of_database).unwrap();
    assert_eq!(database["spec"]["tenantRef"]["uid"], tenant["metadata"]["uid"]);
}

/// A user who may create Databases must not be able to get another Database's password by importing its credential path.
#[test]
#[ignore = "slow"]
fn a_credential_location_belongs_to_one_database() {
    let cluster = cluster();
    let shop = cluster.namespace("credential-path");
    cluster.create(&instance("main")).success();
    let import = |name: &str, mount: &str, path: &str| {
        let mut database = database(name, "main", &name.replace('-', "_"), &name.replace('-', "_"));
        database["spec"]["source"] = json!("Import");
        database["spec"]["credentialRef"] = json!({"mount": mount, "path": path});
        database
    };
    let owner = import("path-owner", "kv", "team/orders");
    cluster.create(&owner).success();
    let line = "spec.credentialRef.path: Duplicate value: \"team/orders\": is the location of another Database's credential; each \
                needs its own";
    let thief = import("path-thief", "kv", "team/orders");
    let printed = refused("an import of another one's credential", || cluster.rehearse(&thief));
    assert_eq!(printed, invalid(&thief, &[line]));
    // Another Database cannot take the credential path through a later edit, or by spelling the path differently.
    cluster.create(&import("path-thief", "kv", "team/other")).success();
    let edit = json!({"spec": {"credentialRef": {"path": "team/orders"}}});
    let printed = refused("the edit", || cluster.patch(&thief, &edit, &["--dry-run=server"]));
    assert_eq!(printed, invalid(&thief, &[line]));
    for path in
        ["team//orders", "team/./orders", "team/x/../orders", "/team/orders", "team/orders/", "team/%6frders"]
    {
        cluster.rehearse(&import("path-other", "kv", path)).failure();
    }
    // The duplicate check must not block edits to the Database that already uses the credential path. It must also allow the
    // same path under a different `mount`.
    cluster.patch(&owner, &json!({"metadata": {"labels": {"a": "b"}}}), &[]).success();
    cluster.patch(&owner, &json!({"spec": {"reclaimPolicy": "Delete"}}), &[]).success();
    cluster.rehearse(&import("path-other", "secret", "team/orders")).success();
    // The webhook must admit a Database that was restored from a backup, and only warn about its duplicate credential path.
    // It recognizes such a Database by its `spec.tenantRef`, which points to a Tenant that no longer exists.
    let gone = dynamic(&shop, "gone", "main");
    let mut restored = import("path-restored", "kv", "team/orders");
    restored["spec"]["tenantRef"] = tenant_ref(&gone, "00000000-0000-4000-8000-000000000000");
    let output = cluster.rehearse(&restored);
    assert!(output.is_success() && output.stderr.contains("spec.credentialRef.path"), "{output:?}");
}
