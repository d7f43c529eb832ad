//! Upgrades from the rotation state stored by the releases since 54e7fb5. A rotation switches a Tenant's Secret
//! between the database's owner and a second login role, the *twin*. The Tenants in the namespace `shop` cover each stage:
//!
//! - `plain` has no `spec.rotation`.
//! - `once` was rotated once and uses the twin. `twice` was rotated twice and uses the owner again.
//! - `revoked` was rotated and then revoked.
//! - `midway` has two working logins, because a Pod keeps its rotation from completing.
//! - `released` was deleted while it used the twin.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::api::names::ROTATED_AT_ANNOTATION;
use covenant::controlplane::postgresql::PostgreSql;
use harness::audit::audit;
use harness::installation::shipped;
use harness::lab::{DATABASE, TENANT, ready, uid};
use harness::world::team::rotation;
use harness::world::{majors, server};
use harness::{Finished as _, eventually, wait_until};
use serde_json::{Value, json};

use super::{Secrets, StoredRelease, store};

pub(super) const TENANTS: [&str; 5] = ["plain", "once", "twice", "revoked", "midway"];

/// A user name and its password.
type Login = [String; 2];

pub(super) fn login_in(data: &Value) -> Login {
    ["username", "password"]
        .map(|key| String::from_utf8(STANDARD.decode(data[key].as_str().unwrap()).unwrap()).unwrap())
}

/// Whether this login can connect to `database` and read the table `marker`, which contains the database's name.
pub(super) fn reads(server: &PostgreSql, [username, password]: &Login, database: &str) -> bool {
    server.psql_as(username, password, database, "TABLE marker").stdout.trim() == database
}

impl StoredRelease {
    pub(super) fn delivered(&self, tenant: &str) -> Login {
        login_in(&self.secrets()[&format!("shop/main-{tenant}-postgresql")])
    }
}

/// The passwords that a team may have, on the server and in the cluster.
pub(super) struct Passwords {
    verifiers: String,
    secrets: Secrets,
}

impl Passwords {
    /// Leaves out a re-opened Database without a Tenant, if its former team's password was revoked. Nobody has the new one.
    pub(super) fn of(release: &StoredRelease, main: &PostgreSql) -> Self {
        let (mut secrets, mut unused) = (release.secrets(), Vec::new());
        for database in release.cluster().list("pgdb", "") {
            if database["spec"]["tenantRef"].is_null() && database["status"]["formerPassword"] == "Revoked" {
                secrets.remove(&format!("covenant-credentials/{}", uid(&database)));
                unused.push(database["spec"]["loginRole"].as_str().unwrap().to_owned());
            }
        }
        let query = format!(
            "SELECT rolname, rolcanlogin, rolpassword FROM pg_authid \
             WHERE rolpassword IS NOT NULL AND rolname <> ALL ('{{{}}}') ORDER BY 1",
            unused.join(",")
        );
        Self { verifiers: main.psql("postgres", &query).success(), secrets }
    }

    #[track_caller]
    pub(super) fn assert_kept(&self, release: &StoredRelease, main: &PostgreSql) {
        let now = Self::of(release, main);
        assert_eq!(now.verifiers, self.verifiers);
        for (name, data) in &self.secrets {
            assert_eq!(now.secrets[name]["password"], data["password"], "{name}");
        }
    }
}

/// Runs the controller until it has verified every Bound Database on the test server. Asserts that no team's password changed,
/// that every Tenant keeps its Database, and that nothing is restarted.
fn assert_loads_unchanged(release: &StoredRelease, main: &PostgreSql) {
    let passwords = Passwords::of(release, main);
    let controller = release.start_controller("opened");
    let delivered = passwords.secrets.values().filter(|data| data["port"].is_string()).count();
    assert!(delivered >= TENANTS.len());
    let port = json!(STANDARD.encode(main.port.to_string()));
    wait_until("every delivered Secret has the new port", || {
        release.secrets().values().filter(|data| data["port"] == port).count() == delivered
    });
    release.until_tenants_are_recorded();
    let is_done = |(stored, now): &(Value, Value)| {
        let is_bound = stored["kind"] == DATABASE && stored["status"]["phase"] == "Bound";
        let is_verified = !is_bound || now["status"]["identity"] != stored["status"]["identity"];
        let is_checked = stored["kind"] != "SecretContract"
            || now["status"]["lastCheckedTime"] != stored["status"]["lastCheckedTime"];
        let has_own_password = stored["kind"] == DATABASE && stored["spec"]["source"] == "Provision";
        let is_dated = !(is_bound && has_own_password) || now["status"]["passwordTime"].is_string();
        is_verified
            && is_dated
            && is_checked
            && ready(now) == ready(stored)
            && rotation(now)["reason"] == rotation(stored)["reason"]
    };
    let objects = eventually("every object is checked again, and has the reasons that it had", || {
        Some(release.objects()).filter(|objects| objects.iter().all(is_done))
    });
    assert_eq!(controller.stop(), Some(0));

    for (stored, now) in &objects {
        assert_eq!(now["spec"]["tenantRef"], stored["spec"]["tenantRef"], "{now:#}");
        for field in
            ["phase", "tenantRef", "databaseRef", "instanceUID", "release", "login", "pendingRequests"]
        {
            assert_eq!(now["status"][field], stored["status"][field], "{field} of {now:#}");
        }
    }
    let credentials = release.cluster().list("secrets", "covenant-credentials");
    let is_dated =
        |now: &Value| now["status"]["passwordTime"].is_string() && now["spec"]["tenantRef"].is_object();
    for (_, now) in objects.iter().filter(|(_, now)| is_dated(now)) {
        let credential =
            credentials.iter().find(|it| it["metadata"]["name"] == now["metadata"]["uid"]).unwrap();
        assert_eq!(
            now["status"]["passwordTime"],
            credential["metadata"]["annotations"][ROTATED_AT_ANNOTATION]
        );
    }
    // No password may change. A change would mean that the controller acted again on an old `rotate` or `revoke` annotation.
    passwords.assert_kept(release, main);
    release.assert_nothing_was_restarted();
    for tenant in TENANTS {
        assert!(reads(main, &release.delivered(tenant), tenant), "{tenant}");
    }
}

/// Loads what a release stored, and runs the current controller on it once. Returns the cluster and its server.
pub(super) fn upgraded(rows: &str, dump: &str) -> (StoredRelease, PostgreSql) {
    let release = StoredRelease::start(rows);
    release.cluster().kubectl(&["apply", "-k", &shipped("injection")]).success();
    for (stored, now) in release.objects() {
        assert_eq!(store::content(now), store::content(stored), "the current CRDs alter a stored object");
    }
    // Use the newest PostgreSQL under test, because the SQL dump from version 15 may not load into an older one.
    let main = server(*majors().last().unwrap());
    release.point_at(&[("main", &main)]);
    release.load(dump, &main);
    assert_loads_unchanged(&release, &main);
    (release, main)
}

/// Asserts that every stored Tenant has had its stored Ready in each version that the controller has written.
pub(super) fn assert_no_ready_has_changed(release: &StoredRelease) {
    let objects = release.objects();
    let written = audit(release.cluster()).into_iter().filter_map(|event| event.response_object);
    for tenant in written.filter(|object| object["kind"] == TENANT) {
        if let Some((stored, _)) = objects.iter().find(|(stored, _)| uid(stored) == uid(&tenant)) {
            assert_eq!(ready(&tenant), ready(stored), "{tenant:#}");
        }
    }
}
