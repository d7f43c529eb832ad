//! Tests of the invariant checker itself. It must accept valid object histories, and detect a violation of each invariant.

use std::collections::{HashMap, HashSet};

use covenant::api::names;
use harness::fault::Request;
use harness::lab::history::Version;
use harness::lab::invariants::{Verified, broken, finalizers, is_deleting, outside, own, written_by_others};
use harness::lab::{DATABASE, TENANT};
use serde_json::{Value, json};

/// Applies `changes` to `object` as a JSON merge patch.
fn merge(object: &mut Value, changes: &Value) {
    let Value::Object(changes) = changes else { return *object = changes.clone() };
    if !object.is_object() {
        *object = json!({});
    }
    for (name, change) in changes {
        if change.is_null() {
            object.as_object_mut().unwrap().remove(name);
        } else {
            merge(&mut object[name.as_str()], change);
        }
    }
}

/// Builds a sequence of object versions for the checker.
#[derive(Default)]
struct Story {
    last: HashMap<String, Value>,
    versions: Vec<Version>,
    requests: Vec<Request>,
    verified: HashSet<Verified>,
    forges: bool,
}

impl Story {
    /// Appends a new version of an object, with `changes` merged in. If `own` is set, the version counts as a controller
    /// write.
    fn then(mut self, kind: &'static str, uid: &str, changes: Value, own: bool) -> Self {
        let mut object = self.last.get(uid).cloned().unwrap_or_default();
        let path = format!("/apis/{}/v1alpha1/{}s/{uid}", harness::lab::GROUP, kind.to_lowercase());
        let mut body = changes.clone();
        body["metadata"]["uid"] = object["metadata"]["uid"].clone();
        body["metadata"]["resourceVersion"] = object["metadata"]["resourceVersion"].clone();
        merge(&mut object, &changes);
        object["metadata"]["uid"] = uid.into();
        object["metadata"]["name"] = uid.into();
        object["metadata"]["resourceVersion"] = self.versions.len().to_string().into();
        if own {
            let is_status = !changes["status"].is_null();
            let target = if is_status { format!("{path}/status") } else { path };
            body["status"] = object["status"].clone();
            body["spec"] = object["spec"].clone();
            body["metadata"]["finalizers"] = object["metadata"]["finalizers"].clone();
            self.requests.push(Request { method: "PUT".into(), target, body });
        }
        let is_gone = is_deleting(&object) && finalizers(&object).is_empty();
        self.versions.push(Version { kind, object: object.clone(), is_gone });
        self.last.insert(uid.to_owned(), object);
        self
    }

    fn database(self, changes: Value, own: bool) -> Self {
        self.then(DATABASE, "d", changes, own)
    }

    fn tenant(self, changes: Value, own: bool) -> Self {
        self.then(TENANT, "t", changes, own)
    }

    /// Starts a history with an unbound Tenant and a verified, Available Database.
    fn begin() -> Self {
        let mut story = Self::default();
        story.verified.insert(("d".into(), 1, "i".into()));
        story
            .tenant(json!({"metadata": {"finalizers": [names::TENANT_FINALIZER]}}), false)
            .database(json!({"metadata": {"finalizers": [names::DATABASE_FINALIZER]}, "spec": {"reclaimPolicy": "Retain"}}), false)
            .database(json!({"status": {"phase": "Available", "observedGeneration": 1, "instanceUID": "i"}}), true)
    }

    fn binds(self, uid: &str) -> Self {
        self.database(json!({"spec": {"tenantRef": reference(uid)}}), true)
    }

    fn records(self) -> Self {
        self.database(json!({"status": {"phase": "Bound", "tenantRef": reference("t")}}), true)
    }

    fn completes(self) -> Self {
        self.tenant(json!({"status": {"phase": "Bound", "databaseRef": {"name": "d", "uid": "d"}}}), true)
    }

    fn delete_tenant(self) -> Self {
        self.tenant(json!({"metadata": {"deletionTimestamp": "now"}}), false)
    }

    fn releases(self, policy: &str) -> Self {
        let release = json!({"policy": policy, "completed": true, "tenantRef": reference("t")});
        self.database(json!({"status": {"phase": "Releasing", "release": release}}), true)
    }

    fn finalize_tenant(self) -> Self {
        self.tenant(json!({"metadata": {"finalizers": null}}), true)
    }

    fn reopened(self) -> Self {
        self.database(json!({"spec": {"tenantRef": null}}), false)
            .database(json!({"status": {"phase": "Pending", "release": null, "tenantRef": null}}), true)
    }

    fn available(self) -> Self {
        self.database(json!({"status": {"phase": "Available"}}), true)
    }

    /// Tells the checker that the test forges `status.databaseRef`, so that only the controllers' changes to it are checked.
    fn forging(mut self) -> Self {
        self.forges = true;
        self
    }

    /// Asserts that exactly these invariants are violated.
    #[track_caller]
    fn breaks(&self, expected: &[&str]) {
        let mut broken = broken(&self.versions, &self.requests, Some(&self.verified), self.forges);
        broken.extend(outside(&self.requests));
        broken.extend(written_by_others(&self.versions));
        let found: std::collections::BTreeSet<&str> =
            broken.iter().map(|what| what.split(':').next().unwrap()).collect();
        assert_eq!(found.into_iter().collect::<Vec<_>>(), expected, "{broken:#?}");
    }
}

fn reference(uid: &str) -> Value {
    json!({"namespace": "team", "name": uid, "uid": uid})
}

#[test]
fn a_binding_by_the_rules_breaks_nothing() {
    let story = Story::begin()
        .binds("t")
        .records()
        .completes()
        .delete_tenant()
        .releases("Retain")
        .finalize_tenant()
        .reopened()
        .available()
        .binds("u");
    story.breaks(&[]);
    assert_eq!(own(&story.versions, &story.requests), 9);
}

#[test]
fn checker_detects_each_violation() {
    let bound = || Story::begin().binds("t").records().completes();
    let managed =
        json!({"metadata": {"managedFields": [{"manager": "kubectl-edit", "subresource": "status"}]}});
    bound().database(managed, false).breaks(&["one status writer"]);
    bound().database(json!({"spec": {"tenantRef": reference("u")}}), false).breaks(&["whole reference"]);

    let second = |story: Story| {
        story.then(TENANT, "u", json!({"metadata": {"finalizers": [names::TENANT_FINALIZER]}}), false)
    };
    let complete = json!({"status": {"databaseRef": {"name": "d", "uid": "d"}}});
    second(bound()).then(TENANT, "u", complete.clone(), true).breaks(&[
        "mutual binding",
        "one tenant",
        "verified and free",
    ]);
    second(Story::begin()).then(TENANT, "u", complete.clone(), true).breaks(&["mutual binding"]);
    second(bound()).then(TENANT, "u", complete.clone(), false).breaks(&["one tenant"]);
    second(bound()).then(TENANT, "u", complete, false).forging().breaks(&[]);

    let emptied = json!({"status": {"databaseRef": null, "phase": "Pending"}});
    bound().tenant(emptied.clone(), true).forging().breaks(&["fixed record"]);
    bound().tenant(emptied.clone(), false).breaks(&["fixed record"]);
    bound().tenant(emptied, false).forging().breaks(&[]);

    bound().releases("Retain").breaks(&["really gone"]);
    bound().tenant(json!({"status": {"phase": "Lost"}}), true).breaks(&["really gone"]);
    bound().delete_tenant().finalize_tenant().breaks(&["verified and free"]);
    bound().available().breaks(&["verified and free"]);
    Story::begin()
        .delete_tenant()
        .database(json!({"spec": {"tenantRef": reference("t")}}), false)
        .completes()
        .breaks(&["mutual binding"]);

    let mut unverified = Story::begin();
    unverified.verified.clear();
    unverified.breaks(&["verified and free"]);

    let mut outside = Story::begin();
    let target = "/api/v1/namespaces/team/secrets".to_owned();
    outside.requests.push(Request { method: "POST".into(), target, body: json!({}) });
    outside.breaks(&["own objects"]);
}

#[test]
fn a_database_is_dropped_only_with_policy_delete() {
    let go = json!({"metadata": {"deletionTimestamp": "now"}});
    let kept = || Story::begin().binds("t").records().completes().delete_tenant();
    kept().releases("Delete").finalize_tenant().database(go.clone(), true).breaks(&[]);
    kept().releases("Retain").finalize_tenant().database(go.clone(), false).breaks(&[]);
    kept().releases("Retain").finalize_tenant().database(go.clone(), true).breaks(&["authorized deletion"]);
    let used = json!({"status": {"attempt": {"startedAt": "then"}}});
    let off = json!({"metadata": {"finalizers": null}});
    kept()
        .releases("Delete")
        .finalize_tenant()
        .database(used, false)
        .database(go, true)
        .database(off, true)
        .breaks(&["authorized deletion"]);
}

#[test]
fn release_is_required_even_if_database_records_are_lost() {
    let taken_off = json!({"spec": {"tenantRef": null}});
    // In this history, the Database has no reference to its Tenant: `status.tenantRef` was never written, and
    // `spec.tenantRef` is removed.
    let lost = || Story::begin().binds("t").completes().database(taken_off.clone(), false).delete_tenant();
    lost().finalize_tenant().breaks(&["verified and free"]);

    let left = json!({"status": {"phase": "Bound", "tenantRef": reference("t")}});
    lost().database(left.clone(), true).finalize_tenant().breaks(&[]);
    lost().database(left.clone(), true).finalize_tenant().available().breaks(&["verified and free"]);

    // Two cases in which the Database's status is cleared. In the first, the Tenant still exists, so the controller must
    // still record the Tenant's deletion. In the second, the Tenant is already gone. No object shows that the Database was
    // ever bound, so the Database may become Available.
    let emptied = json!({"status": {"phase": null, "tenantRef": null}});
    let empty = |story: Story| story.database(emptied.clone(), false);
    empty(Story::begin().binds("t").records().completes())
        .database(taken_off.clone(), false)
        .delete_tenant()
        .finalize_tenant()
        .breaks(&["verified and free"]);
    empty(lost().database(left, true).finalize_tenant()).available().breaks(&[]);

    // The Database may also become Available after its Tenant is force-deleted. Only the Tenant showed that the two were
    // bound.
    lost().tenant(json!({"metadata": {"finalizers": null}}), false).available().breaks(&[]);
}
