//! Tests that a contract's status tracks the ExternalSecret that it refers to.
//!
//! The External Secrets Operator does not run in these tests. They install a stand-in CRD with the same group, kind and
//! versions, but with an open schema and no conversion. The ExternalSecret statuses are modelled on those that version 0.16
//! of the real operator writes.

use std::cell::Cell;

use covenant::controlplane::Output;
use covenant::process::clock;
use harness::contracts::{before_a_deadline, condition};
use harness::controller::Controller;
use harness::operator::definition;
use harness::{Cluster, Finished as _, cluster, eventually, eventually_or, namespace, wait_until};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

/// A sample hash for an ExternalSecret's `status.syncedResourceVersion`, which has the form `GENERATION-HASH`.
const HASH: &str = "52f204393431cefafd4088eefbad9c478a43ec02524749366a383400";
const V1: &str = "external-secrets.io/v1";
const V1BETA1: &str = "external-secrets.io/v1beta1";

/// The control plane and namespace that a test runs in.
struct Site {
    cluster: &'static Cluster,
    namespace: String,
}

impl Site {
    /// Creates a namespace and serves both ExternalSecret versions.
    fn new(prefix: &str) -> Self {
        let site = Self { cluster: cluster(), namespace: namespace(prefix) };
        site.serve([true, true]);
        site
    }

    #[must_use]
    fn kubectl(&self, arguments: &[&str]) -> Output {
        let all: Vec<&str> = ["-n", &self.namespace].into_iter().chain(arguments.iter().copied()).collect();
        self.cluster.kubectl(&all)
    }

    #[track_caller]
    fn apply(&self, mut object: Value) -> Value {
        object["metadata"]["namespace"] = json!(self.namespace);
        self.cluster.apply(&object)
    }

    fn collection(&self, api_version: &str) -> String {
        format!("/apis/{api_version}/namespaces/{}/externalsecrets", self.namespace)
    }

    #[track_caller]
    fn serve(&self, served: [bool; 2]) {
        self.cluster.apply(&definition(served));
        let wanted = served.map(|is_served| if is_served { 200 } else { 404 });
        let codes = || [V1, V1BETA1].map(|version| self.cluster.get_path(&self.collection(version)).code);
        wait_until("the versions are served", || codes() == wanted);
    }

    /// Creates a contract that refers to a Secret and an ExternalSecret. All three are named `name`.
    #[track_caller]
    fn contract(&self, name: &str, api_version: &str) {
        let contract = json!({
            "apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": name},
            "spec": {
                "secretRef": {"name": name}, "externalSecretRef": {"name": name, "apiVersion": api_version},
                "policy": {"requireExternalSecretReady": true},
            },
        });
        self.apply(contract);
    }

    #[track_caller]
    fn external_secret(&self, name: &str, api_version: &str, spec: &Value) -> String {
        let object = json!({
            "apiVersion": api_version, "kind": "ExternalSecret", "metadata": {"name": name}, "spec": spec,
        });
        self.apply(object)["metadata"]["uid"].as_str().unwrap().to_owned()
    }

    /// Writes an ExternalSecret's status, as the External Secrets Operator would.
    #[track_caller]
    fn report(&self, name: &str, status: &Value) {
        self.report_through(V1, name, status);
    }

    #[track_caller]
    fn report_through(&self, api_version: &str, name: &str, status: &Value) {
        let path = format!("{}/{name}/status", self.collection(api_version));
        self.cluster.patch_path(&path, &json!({"status": status})).success(name);
    }

    /// Creates the Secret, optionally owned by the ExternalSecret with this UID.
    #[track_caller]
    fn secret(&self, name: &str, owner: Option<&str>) {
        let owners: Vec<Value> = owner
            .iter()
            .map(|uid| {
                json!({"apiVersion": V1, "kind": "ExternalSecret", "name": name, "uid": uid,
                    "controller": true, "blockOwnerDeletion": true})
            })
            .collect();
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "ownerReferences": owners},
            "stringData": {"password": "p1"},
        });
        self.apply(secret);
    }

    /// Waits until the contract's ExternalSecretReady has this status and reason.
    #[track_caller]
    fn until_sync_is(&self, name: &str, status: &str, reason: &str) -> Value {
        let wanted = Some((status.to_owned(), reason.to_owned()));
        self.cluster.wait_for("secretcontract", &self.namespace, name, |found| {
            condition(found, "ExternalSecretReady") == wanted
        })
    }
}

/// Builds an ExternalSecret status. `ready` and `reason` make up the Ready condition, `binding` is the target Secret's
/// name, and `synced` is the generation and time of the last sync.
fn status((ready, reason): (&str, &str), binding: &str, synced: Option<(i64, Timestamp)>) -> Value {
    let condition = json!({
        "type": "Ready", "status": ready, "reason": reason, "message": "free text of the operator",
        "lastTransitionTime": "2026-11-30T15:29:37Z",
    });
    let mut status = json!({"binding": {"name": binding}, "conditions": [condition], "refreshTime": null});
    if let Some((generation, time)) = synced {
        status["refreshTime"] = json!(format!("{time:.0}"));
        status["syncedResourceVersion"] = json!(format!("{generation}-{HASH}"));
    }
    status
}

fn synced(name: &str) -> Value {
    status(("True", "SecretSynced"), name, Some((1, clock::now())))
}

/// Extracts the messages of the ExternalSecret watch from the controller's log, with any error appended.
fn states(log: &str) -> Vec<String> {
    let lines = log.lines().filter(|line| line.contains("::watch") && line.contains("externalsecrets"));
    let logged =
        |line: Value| ["message", "error"].map(|field| line[field].as_str().unwrap_or_default().to_owned());
    lines.flat_map(serde_json::from_str).map(|line| logged(line).join(" ").trim_end().to_owned()).collect()
}

/// The ExternalSecret CRD is installed, stops serving a version, is deleted, and is installed again. The controller must
/// handle all of this without a restart.
#[test]
#[ignore = "slow"]
fn external_secret_crd_can_be_installed_changed_and_removed() {
    let cluster = cluster();
    let site = Site { cluster, namespace: "default".to_owned() };
    let controller =
        Controller::start_as(cluster, "covenant-controller", "producer", &["--leader-elect=false"]);
    controller.ready();
    let until_logged = |state: &str| {
        let is_last = || states(&controller.log()).pop().filter(|last| last == state);
        eventually_or(state, is_last, || format!("; it logged {:#?}", states(&controller.log())));
    };
    for (name, version) in [("web", V1), ("old", V1BETA1)] {
        site.contract(name, version);
        let found = site.until_sync_is(name, "Unknown", "APINotServed");
        assert_eq!(condition(&found, "Ready"), Some(("False".into(), "SecretNotFound".into())));
    }
    assert_eq!(controller.http("/readyz/externalsecrets").code, 200);

    // Serve only `v1beta1`. The contract that asks for `v1` must fall back to it.
    site.serve([false, true]);
    site.until_sync_is("web", "False", "ExternalSecretNotFound");
    site.until_sync_is("old", "False", "ExternalSecretNotFound");
    until_logged(&format!("watching externalsecrets of {V1BETA1}"));
    site.serve([true, true]);
    for (name, version) in [("web", V1), ("old", V1BETA1)] {
        // The garbage collector would delete an owned Secret as soon as its owner's API version is not served.
        let spec = json!({"refreshInterval": "1h", "target": {"creationPolicy": "Orphan"}});
        site.external_secret(name, version, &spec);
        site.until_sync_is(name, "Unknown", "Pending");
        site.secret(name, None);
        site.report(name, &synced(name));
        let found = site.until_sync_is(name, "True", "ExternalSecretReady");
        assert_eq!(condition(&found, "Ready"), Some(("True".into(), "ContractSatisfied".into())));
    }

    // Stop serving `v1` again. The contracts must keep following changes to the ExternalSecrets.
    site.serve([false, true]);
    for name in ["web", "old"] {
        let failed = status(("False", "SecretSyncedError"), name, Some((1, clock::now())));
        site.report_through(V1BETA1, name, &failed);
        site.until_sync_is(name, "False", "ExternalSecretNotReady");
    }

    // Stop serving the watched version. The API server does not close that watch until it times out.
    site.serve([true, false]);
    site.report("old", &synced("old"));
    site.until_sync_is("old", "True", "ExternalSecretReady");
    until_logged(&format!("watching externalsecrets of {V1}"));

    site.kubectl(&["delete", "crd", "externalsecrets.external-secrets.io"]).success();
    site.until_sync_is("web", "Unknown", "APINotServed");
    site.until_sync_is("old", "Unknown", "APINotServed");
    // Before reinstalling the CRD, wait until the controller's ExternalSecret watch has logged the deletion. Otherwise the
    // watch could miss it, even though the contracts already report it.
    let absent = states(&controller.log()).remove(0);
    assert!(absent.starts_with("the API server does not serve externalsecrets"), "{absent}");
    until_logged(&absent);
    site.serve([true, true]);
    site.until_sync_is("web", "False", "ExternalSecretNotFound");
    site.until_sync_is("old", "False", "ExternalSecretNotFound");

    // The watch must log each change of its state only once.
    let logged = states(&controller.log());
    assert!(logged.windows(2).all(|pair| pair[0] != pair[1]), "the same twice: {logged:#?}");
    assert_eq!(controller.http("/readyz").code, 200);
    assert_eq!(controller.stop(), Some(0));
}

/// Each row gives an ExternalSecret's status, whether its Secret exists, and the contract's expected ExternalSecretReady
/// condition.
#[test]
#[ignore = "slow"]
fn operator_statuses_map_to_conditions() {
    let site = Site::new("operator");
    let controller = Controller::ready_in(&site.namespace);
    let now = clock::now();
    let long_ago = now - SignedDuration::from_hours(2);
    let failed = ("False", "SecretSyncedError");

    let rows = [
        ("synced", synced("synced"), true, ("True", "ExternalSecretReady")),
        ("never", status(failed, "", None), false, ("False", "ExternalSecretNotReady")),
        ("lost", status(failed, "lost", Some((1, now))), true, ("False", "ExternalSecretNotReady")),
        (
            "deleted",
            status(("True", "SecretDeleted"), "deleted", Some((1, now))),
            false,
            ("False", "TargetMissing"),
        ),
        ("missing", status(("True", "SecretMissing"), "", Some((1, now))), false, ("False", "TargetMissing")),
        ("taken", status(failed, "taken", None), true, ("False", "ExternalSecretNotReady")),
        ("elsewhere", synced("from-fake-secret"), true, ("False", "TargetMismatch")),
        ("vanished", synced("vanished"), false, ("False", "TargetMissing")),
        ("silent", json!({}), true, ("Unknown", "Pending")),
        (
            "late",
            status(("True", "SecretSynced"), "late", Some((1, long_ago))),
            true,
            ("Unknown", "ExternalSecretStale"),
        ),
        (
            "older",
            status(("True", "SecretSynced"), "older", Some((0, now))),
            true,
            ("Unknown", "ExternalSecretStale"),
        ),
    ];

    for (name, status, owned, _) in &rows {
        site.contract(name, V1);
        let uid = site.external_secret(
            name,
            V1,
            &json!({"refreshInterval": "1h", "target": {"creationPolicy": "Owner"}}),
        );
        if *owned {
            site.secret(name, Some(&uid));
        }
        site.report(name, status);
    }

    for (name, _, _, (status, reason)) in &rows {
        let found = site.until_sync_is(name, status, reason);
        assert!(!found["status"].to_string().contains("free text"), "the status quotes the operator");
    }
    assert_eq!(controller.stop(), Some(0));
}

#[test]
fn a_contract_follows_its_external_secret() {
    let site = Site::new("producer");
    let controller = Controller::ready_in(&site.namespace);
    site.contract("web", V1);
    site.until_sync_is("web", "False", "ExternalSecretNotFound");
    let uid = site.external_secret("web", V1BETA1, &json!({"refreshInterval": "1h"}));
    site.until_sync_is("web", "Unknown", "Pending");
    site.report("web", &synced("web"));
    site.until_sync_is("web", "False", "TargetMissing");
    site.secret("web", None);
    site.until_sync_is("web", "False", "NotOwned");
    site.secret("web", Some(&uid));
    site.until_sync_is("web", "True", "ExternalSecretReady");

    let set_finalizers = |finalizers: Value| {
        site.cluster.patch(
            "externalsecret",
            &site.namespace,
            "web",
            &json!({"metadata": {"finalizers": finalizers}}),
        )
    };
    set_finalizers(json!(["example.com/wait"]));
    site.kubectl(&["delete", "externalsecret", "web", "--wait=false"]).success();
    site.until_sync_is("web", "False", "ExternalSecretTerminating");
    set_finalizers(Value::Null);
    site.until_sync_is("web", "False", "ExternalSecretNotFound");
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn a_sync_becomes_stale_on_time() {
    let site = Site::new("stale");
    let _controller = Controller::alone(&site.namespace);
    site.contract("web", V1);
    let uid = site.external_secret("web", V1BETA1, &json!({"refreshInterval": "1h"}));
    site.report("web", &synced("web"));
    site.secret("web", Some(&uid));
    site.until_sync_is("web", "True", "ExternalSecretReady");

    // The controller must notice on time when a sync becomes stale, without waiting for its periodic recheck. Shorten the
    // refresh interval, then report a sync that will soon be too old.
    site.external_secret("web", V1, &json!({"refreshInterval": "1m"}));
    site.until_sync_is("web", "Unknown", "ExternalSecretStale");
    let fresh_until = Cell::new(Timestamp::MIN);
    let sync_at =
        |time: Timestamp| site.report("web", &status(("True", "SecretSynced"), "web", Some((2, time))));
    let report = |deadline: Timestamp| {
        sync_at(clock::now());
        site.until_sync_is("web", "True", "ExternalSecretReady");
        // The time of a sync has no fractions of a second.
        fresh_until.set(deadline - SignedDuration::from_secs(1));
        sync_at(deadline - SignedDuration::from_mins(6));
        // The status names the Secret's version, so this write shows when the controller has looked again.
        let touch = json!({"metadata": {"annotations": {"deadline": deadline.to_string()}}});
        site.cluster.patch("secret", &site.namespace, "web", &touch);
    };
    before_a_deadline("the controller sees the old sync", report, || {
        let found = site.cluster.get("secretcontract", &site.namespace, "web");
        if clock::now() >= fresh_until.get() {
            return false;
        }
        let fresh = Some(("True".into(), "ExternalSecretReady".into()));
        assert_eq!(condition(&found, "ExternalSecretReady"), fresh, "{:#}", found["status"]);
        let secret = site.cluster.get("secret", &site.namespace, "web");
        found["status"]["observedSecret"]["resourceVersion"] == secret["metadata"]["resourceVersion"]
    });
    site.until_sync_is("web", "Unknown", "ExternalSecretStale");
}

#[test]
#[ignore = "slow"]
fn forbidden_external_secret_is_reported_and_controller_stays_ready() {
    let site = Site::new("no-producer");
    let rules = json!([
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list", "watch"]},
        {"apiGroups": ["apps"], "resources": ["deployments", "statefulsets", "daemonsets"], "verbs": ["get", "list", "watch"]},
    ]);
    let account = "without-producers";
    let subject = json!([{"kind": "ServiceAccount", "name": account, "namespace": "covenant-system"}]);

    let object = |kind: &str, rest: Value| {
        let mut object = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": {"name": account}});
        object.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
        object
    };
    let binding = |name: &str, role: &str| {
        let reference = json!({"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role});
        object(
            "ClusterRoleBinding",
            json!({"metadata": {"name": name}, "roleRef": reference, "subjects": subject}),
        )
    };

    site.kubectl(&["create", "serviceaccount", account, "-n", "covenant-system"]).success();
    site.cluster.apply(&object("ClusterRole", json!({"rules": rules})));
    site.cluster.apply(&binding("without-producers-own", account));
    site.cluster.apply(&binding("without-producers", "covenant-controller"));
    let account = format!("--serviceaccount=covenant-system:{account}");
    site.kubectl(&[
        "create",
        "rolebinding",
        "without-producers",
        "-n",
        "covenant-system",
        "--role=covenant-controller",
        &account,
    ])
    .success();

    let account = "without-producers";
    let arguments = ["--leader-elect=false", "--watch-namespace", site.namespace.as_str()];
    let controller = Controller::start_as(cluster(), account, &site.namespace, &arguments);
    controller.ready();

    let uid = site.external_secret("web", V1, &json!({}));
    site.secret("web", Some(&uid));
    site.contract("web", V1);
    let found = site.until_sync_is("web", "Unknown", "AccessDenied");
    assert_eq!(condition(&found, "SecretExists"), Some(("True".into(), "SecretFound".into())));
    assert_eq!(condition(&found, "Ready"), Some(("Unknown".into(), "AccessDenied".into())));

    // The watch fails independently of the reconcile.
    let warnings = eventually("the failed watch is logged", || {
        let count = controller.log().matches("cannot watch externalsecrets").count();
        (count > 0).then_some(count)
    });
    assert_eq!(warnings, 1);
    // The other watches may still be listing.
    controller.ready();
    assert_eq!(controller.stop(), Some(0));
}
