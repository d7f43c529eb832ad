//! Checks the invariants of Tenant-to-Database binding by replaying all stored versions of these objects in order. Objects
//! are compared by UID.
//!
//! | Name | Invariant |
//! |---|---|
//! | whole reference | A Database's `spec.tenantRef` is either absent or complete, and is never edited in place. |
//! | one tenant | No two Tenants have the same `status.databaseRef`. |
//! | fixed record | A Tenant's `status.databaseRef` does not change once it is set. |
//! | mutual binding | A Tenant gets a `databaseRef` only if that Database has named the Tenant in `spec.tenantRef`. |
//! | authorized deletion | A Database is deleted only if its reclaim policy allows it, or if it was never used. |
//! | really gone | An object is treated as deleted only if it really was deleted. |
//! | verified and free | A Database is Available only if it was verified and any former Tenant's deletion was recorded. |
//! | one status writer | Only the controllers write a status. |
//! | own objects | The controllers write only Covenant's objects, Events, and the Leases that reserve names. |
//!
//! The first invariant applies to all writers. So do the next two, unless the test forges or clears `databaseRef`. The
//! others apply only to the controllers' writes. Tests run these checks through [`Lab::assert_invariants`].
//!
//! [`Lab::assert_invariants`]: super::lab::Lab::assert_invariants

use std::collections::{HashMap, HashSet};

use covenant::api::names;
use serde_json::Value;

use super::history::Version;
use super::{DATABASE, TENANT};
use crate::fault::{Request, point};

/// Identifies one successful verification of a Database: the Database's UID, its generation, and the Instance's UID.
pub type Verified = (String, i64, String);

/// Returns the invariant violations in `versions`. Each message starts with the invariant's name.
///
/// `requests` lists the controllers' writes.
///
/// `verified` lists the Databases that the fake server reported as verified. `None` skips the verification check.
///
/// Set `forges` if the test itself has written a Tenant's `status.databaseRef`.
pub fn broken(
    versions: &[Version],
    requests: &[Request],
    verified: Option<&HashSet<Verified>>,
    forges: bool,
) -> Vec<String> {
    let mut checker = Checker { verified, forges, ..Checker::new(requests) };
    for version in versions {
        checker.version(version);
    }
    checker.broken
}

/// Returns a violation for each write that the controllers should never make. Only two kinds of write are allowed: writing a
/// Tenant, Database, Instance, Event or Covenant Lease, and deleting an ExternalSecret.
pub fn outside(requests: &[Request]) -> Vec<String> {
    let is_ours = |request: &&Request| match request.resource().as_slice() {
        ["postgresqltenants" | "postgresqldatabases" | "postgresqlinstances" | "events", ..] => true,
        ["leases", ..] => request.target.contains("/namespaces/covenant-system/"),
        _ => point(request) == "RemoveDelivery",
    };
    let unexpected = requests.iter().filter(|request| !is_ours(request));
    unexpected.map(|request| format!("own objects: {request} is outside")).collect()
}

/// Returns a violation for each field manager other than the controller that wrote a status. Use it only if the test wrote
/// no status itself.
pub fn written_by_others(versions: &[Version]) -> Vec<String> {
    let is_foreign =
        |entry: &&Value| entry["subresource"] == "status" && entry["manager"] != names::CONTROLLER;
    let managers = versions.iter().flat_map(|version| {
        let fields = version.object["metadata"]["managedFields"].as_array();
        fields.into_iter().flatten().filter(is_foreign).map(|entry| text(entry, "/manager"))
    });
    managers.map(|manager| format!("one status writer: the status was written by {manager} too")).collect()
}

/// Counts the object versions that were written by the controllers.
pub fn own(versions: &[Version], requests: &[Request]) -> usize {
    let mut checker = Checker::new(requests);
    versions.iter().filter(|version| checker.version(version)).count()
}

struct Checker<'a> {
    verified: Option<&'a HashSet<Verified>>,
    /// Whether the test forges `status.databaseRef`. If so, only the controllers' changes to that field are checked.
    forges: bool,
    /// The controllers' updates and deletions, keyed by the UID and resourceVersion in the request.
    writes: HashMap<(&'a str, &'a str), Vec<&'a Request>>,
    /// The names of the Databases that the controllers have created.
    made: HashSet<&'a str>,
    /// The objects that exist at this point of the replay, by UID.
    now: HashMap<String, Value>,
    /// Every pair of Database UID and `spec.tenantRef.uid` seen so far.
    carried: HashSet<(String, String)>,
    /// The Databases that the controller must move to phase Released after their Tenant is deleted. Maps the Database's UID
    /// to the Tenant's UID.
    owed: HashMap<String, String>,
    broken: Vec<String>,
}

fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

fn uid(object: &Value) -> &str {
    text(object, "/metadata/uid")
}

pub fn is_deleting(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

pub fn finalizers(object: &Value) -> Vec<&str> {
    object["metadata"]["finalizers"].as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

/// The Tenant UID in a Database's `status.tenantRef`.
fn on_record(database: &Value) -> &str {
    text(database, "/status/tenantRef/uid")
}

impl<'a> Checker<'a> {
    fn new(requests: &'a [Request]) -> Self {
        let mut writes: HashMap<_, Vec<&Request>> = HashMap::new();
        let mut made = HashSet::new();
        for request in requests.iter().filter(|request| !request.target.contains("dryRun")) {
            let metadata = match request.method.as_str() {
                "DELETE" => "/preconditions",
                _ => "/metadata",
            };
            let at = |field: &str| text(&request.body, &format!("{metadata}/{field}"));
            if request.method == "POST" {
                made.insert(at("name"));
            } else {
                writes.entry((at("uid"), at("resourceVersion"))).or_default().push(request);
            }
        }
        Self {
            verified: None,
            forges: true,
            writes,
            made,
            now: HashMap::new(),
            carried: HashSet::new(),
            owed: HashMap::new(),
            broken: Vec::new(),
        }
    }

    fn wrong(&mut self, what: impl Into<String>) {
        self.broken.push(what.into());
    }

    /// Replays the next object version and checks it. Returns whether the controllers wrote that version.
    fn version(&mut self, version: &Version) -> bool {
        let uid = uid(&version.object).to_owned();
        let before = self.now.get(&uid).cloned();
        let is_own = self.is_own(before.as_ref(), version);
        let before = before.unwrap_or_default();
        if version.kind == DATABASE {
            self.database(&uid, &before, version, is_own);
        } else {
            self.tenant(&uid, &before, version, is_own);
        }
        if version.is_gone {
            self.now.remove(&uid);
        } else {
            let mut object = version.object.clone();
            object["kind"] = version.kind.into();
            self.now.insert(uid, object);
        }
        is_own
    }

    /// Whether the controllers wrote `version`. For an update, one of their requests must match in two ways: it targets the
    /// previous version (`before`), and its content equals `version`.
    fn is_own(&self, before: Option<&Value>, version: &Version) -> bool {
        let after = &version.object;
        let Some(before) = before else {
            return version.kind == DATABASE && self.made.contains(text(after, "/metadata/name"));
        };
        let writes = self.writes.get(&(uid(before), text(before, "/metadata/resourceVersion")));
        writes.into_iter().flatten().any(|write| match (write.method.as_str(), write.resource().as_slice()) {
            ("DELETE", _) => is_deleting(after) || version.is_gone,
            ("PUT", [_, _, "status"]) => write.body["status"] == after["status"],
            ("PUT", [_, _]) => {
                let kept = version.is_gone || finalizers(&write.body) == finalizers(after);
                kept && write.body["spec"] == after["spec"]
            }
            _ => false,
        })
    }

    fn database(&mut self, uid: &str, before: &Value, version: &Version, is_own: bool) {
        let after = &version.object;
        let (was, is) = (&before["spec"]["tenantRef"], &after["spec"]["tenantRef"]);
        if !was.is_null() && !is.is_null() && was != is {
            self.wrong(format!("whole reference: tenantRef went from {was} to {is}"));
        }
        if !is.is_null() {
            if ["namespace", "name", "uid"].iter().any(|part| text(is, &format!("/{part}")).is_empty()) {
                self.wrong(format!("whole reference: tenantRef is {is}"));
            }
            self.carried.insert((uid.to_owned(), text(is, "/uid").to_owned()));
        }
        if !is_own {
            let owed = self.owed.get(uid).is_some_and(|tenant| !self.now.contains_key(tenant));
            if owed && before["status"] != after["status"] {
                // Stop expecting this Database to reach the phase Released. Its Tenant no longer exists, and the test has
                // overwritten the Database's status. So the controller cannot know that there ever was a Tenant.
                self.owed.remove(uid);
            }
            return;
        }
        let released = text(after, "/status/release/tenantRef/uid");
        if !released.is_empty() && text(before, "/status/release/tenantRef/uid") != released {
            if self.now.get(released).is_some_and(|tenant| !is_deleting(tenant)) {
                self.wrong(format!("really gone: {uid} is released from {released}, which lives"));
            }
            if self.owed.get(uid).is_some_and(|owed| owed == released) {
                self.owed.remove(uid);
            }
        }
        let became = |phase: &str| after["status"]["phase"] == phase && before["status"]["phase"] != phase;
        if became("Available") {
            if !is.is_null() {
                self.wrong(format!("verified and free: {uid} is Available and bound"));
            }
            self.free(uid, before, &after["status"]);
        }
        if !before.is_null() && was.is_null() && !is.is_null() {
            if before["status"]["phase"] != "Available" {
                self.wrong(format!("verified and free: {uid} is bound and was not Available"));
            }
            self.free(uid, before, &before["status"]);
        }
        if !before.is_null() && !is_deleting(before) && (is_deleting(after) || version.is_gone) {
            self.deleted(uid, before);
        }
        let ours = names::DATABASE_FINALIZER;
        if finalizers(before).contains(&ours) && (version.is_gone || !finalizers(after).contains(&ours)) {
            self.check_finalizer_removal(uid, before);
        }
    }

    /// Checks that the controller was right to treat a Database as Available. The Database must have no Tenant. It must also
    /// have been verified at `status.observedGeneration`, on the Instance in `status.instanceUID`.
    fn free(&mut self, uid: &str, before: &Value, status: &Value) {
        let mut why = Vec::new();
        if !on_record(before).is_empty() || !before["status"]["release"].is_null() {
            why.push("a tenant is on record".to_owned());
        }
        let generation = status["observedGeneration"].as_i64().unwrap_or_default();
        let verified = (uid.to_owned(), generation, text(status, "/instanceUID").to_owned());
        if self.verified.is_some_and(|all| !all.contains(&verified)) {
            why.push(format!("{verified:?} was not verified"));
        }
        if let Some(tenant) = self.owed.get(uid) {
            why.push(format!("it was never released from {tenant}"));
        }
        why.extend(self.tenants_with(uid).map(|tenant| format!("{tenant} has it")));
        for why in why {
            self.wrong(format!("verified and free: {uid} is taken for free: {why}"));
        }
    }

    fn tenants_with(&self, database: &str) -> impl Iterator<Item = &String> {
        self.now
            .iter()
            .filter(move |(_, object)| {
                object["kind"] == TENANT && text(object, "/status/databaseRef/uid") == database
            })
            .map(|(uid, _)| uid)
    }

    /// Whether a Tenant is using this Database. The two objects must refer to each other, and the Tenant must not be
    /// terminating.
    fn is_in_use(&self, uid: &str, database: &Value) -> bool {
        self.now
            .get(text(database, "/spec/tenantRef/uid"))
            .is_some_and(|tenant| !is_deleting(tenant) && text(tenant, "/status/databaseRef/uid") == uid)
    }

    /// Checks that the controller was allowed to delete this Database. Either `status.release.policy` is Delete, or the
    /// Database was created for a Tenant and never used.
    fn deleted(&mut self, uid: &str, before: &Value) {
        let status = &before["status"];
        let never_used = text(before, "/metadata/name").starts_with("tenant-")
            && status["attempt"].is_null()
            && status["release"]["completed"] != true;
        if status["release"]["policy"] != "Delete" && !never_used {
            self.wrong(format!("authorized deletion: {uid} is deleted without leave"));
        }
        if self.is_in_use(uid, before) {
            self.wrong(format!("authorized deletion: {uid} is deleted while it is in use"));
        }
    }

    /// Checks that the controller did not remove a Database's finalizer too early. It is too early if a Tenant still uses
    /// the Database, or if the PostgreSQL database still has to be dropped.
    fn check_finalizer_removal(&mut self, uid: &str, before: &Value) {
        let captured = &before["status"]["release"]["policy"];
        let policy = if captured.is_null() { &before["spec"]["reclaimPolicy"] } else { captured };
        if !before["status"]["attempt"].is_null() && policy == "Delete" {
            self.wrong(format!("authorized deletion: {uid} goes and nothing was dropped"));
        }
        if self.is_in_use(uid, before) {
            self.wrong(format!("really gone: {uid} is let go while it is in use"));
        }
    }

    fn tenant(&mut self, uid: &str, before: &Value, version: &Version, is_own: bool) {
        let after = &version.object;
        let (was, is) = (&before["status"]["databaseRef"], &after["status"]["databaseRef"]);
        let ours = names::TENANT_FINALIZER;
        let goes =
            finalizers(before).contains(&ours) && (version.is_gone || !finalizers(after).contains(&ours));
        if (is_own || !self.forges) && !version.is_gone {
            self.record(uid, was, is);
        }
        if !is_own {
            if was != is {
                self.owed.retain(|_, tenant| tenant != uid);
            } else if goes {
                self.forced(uid);
            }
            return;
        }
        if goes {
            self.released(uid);
        }
        if version.is_gone {
            return;
        }
        if was.is_null() && !is.is_null() {
            self.completed(uid, before, text(is, "/uid"));
        }
        let became_lost = after["status"]["phase"] == "Lost" && before["status"]["phase"] != "Lost";
        if became_lost && self.now.contains_key(text(is, "/uid")) {
            self.wrong(format!("really gone: {uid} has lost {is}, which lives"));
        }
    }

    /// Checks that a Tenant's `status.databaseRef` never changes once set, and that no other Tenant has the same value.
    fn record(&mut self, uid: &str, was: &Value, is: &Value) {
        if !was.is_null() && was != is {
            self.wrong(format!("fixed record: databaseRef went from {was} to {is}"));
        }
        if was == is || is.is_null() {
            return;
        }
        let others: Vec<String> =
            self.tenants_with(text(is, "/uid")).filter(|other| *other != uid).cloned().collect();
        for other in others {
            self.wrong(format!("one tenant: {uid} and {other} both have {is}"));
        }
    }

    /// Checks the write that sets the Tenant's `status.databaseRef`, the last step in linking a Tenant to its Database.
    fn completed(&mut self, uid: &str, before: &Value, database: &str) {
        if is_deleting(before) {
            self.wrong(format!("mutual binding: {uid} is bound while it is being deleted"));
        }
        if !self.carried.contains(&(database.to_owned(), uid.to_owned())) {
            self.wrong(format!("mutual binding: {uid} is bound to {database}, which never carried it"));
        }
        if let Some(owed) = self.owed.get(database).filter(|owed| *owed != uid) {
            self.broken.push(format!(
                "verified and free: {uid} is bound to {database}, which was never released from {owed}"
            ));
        }
        self.owed.insert(database.to_owned(), uid.to_owned());
    }

    /// Checks that the controller did not remove a Tenant's finalizer too early. The Database must first record the Tenant's
    /// deletion in `status.release`.
    ///
    /// There is one exception. If the Database's `spec.tenantRef` was removed or changed, it is enough that
    /// `status.tenantRef` is set.
    fn released(&mut self, uid: &str) {
        let mut unrecorded = Vec::new();
        for (database, _) in self.owed.iter().filter(|(_, tenant)| *tenant == uid) {
            let Some(object) = self.now.get(database).filter(|object| !is_deleting(object)) else { continue };
            if text(object, "/spec/tenantRef/uid") == uid || on_record(object).is_empty() {
                unrecorded.push(database.clone());
            }
        }
        for database in unrecorded {
            self.wrong(format!("verified and free: {uid} goes, and {database} does not know"));
        }
    }

    /// Relaxes the checks after a test force-removes a Tenant's finalizer. Normally the Database must record the Tenant's
    /// deletion. That is no longer required if the Database has lost its references to the Tenant, because the controller
    /// cannot know that the Tenant existed.
    fn forced(&mut self, uid: &str) {
        let now = &self.now;
        let records_binding = |database: &Value| {
            text(database, "/spec/tenantRef/uid") == uid || !on_record(database).is_empty()
        };
        self.owed.retain(|database, tenant| tenant != uid || now.get(database).is_none_or(records_binding));
    }
}
