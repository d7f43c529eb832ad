//! Upgrade tests for the rotation state stored by the releases since 54e7fb5. A rotation switches a Tenant's Secret
//! between the database's owner and a second login role, the *twin*. The Tenants in the namespace `shop` cover each stage:
//!
//! - `plain` has no `spec.rotation`.
//! - `once` was rotated once and uses the twin. `twice` was rotated twice and uses the owner again.
//! - `revoked` was rotated and then revoked.
//! - `midway` has two working logins, because a Pod keeps its rotation from completing.
//! - `released` was deleted while it used the twin.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::api::names::{REVOKE_ANNOTATION, ROTATE_ANNOTATION};
use covenant::controlplane::postgresql::PostgreSql;
use harness::audit::audit;
use harness::controller::Controller;
use harness::installation::shipped;
use harness::lab::{DATABASE, TENANT, ready};
use harness::world::team::rotation;
use harness::world::{majors, server};
use harness::{Finished as _, eventually, wait_until};
use serde_json::{Value, json};

use super::{StoredRelease, store};

const TENANTS: [&str; 5] = ["plain", "once", "twice", "revoked", "midway"];

/// A user name and its password.
type Login = [String; 2];

fn login_in(data: &Value) -> Login {
    ["username", "password"]
        .map(|key| String::from_utf8(STANDARD.decode(data[key].as_str().unwrap()).unwrap()).unwrap())
}

/// Whether this login can connect to `database` and read the table `marker`, which contains the database's name.
fn reads(server: &PostgreSql, [username, password]: &Login, database: &str) -> bool {
    server.psql_as(username, password, database, "TABLE marker").stdout.trim() == database
}

impl StoredRelease {
    fn delivered(&self, tenant: &str) -> Login {
        login_in(&self.secrets()[&format!("shop/main-{tenant}-postgresql")])
    }
}

/// Runs the controller until it has verified every Bound Database on the test server. Asserts that no password changed, and
/// that every Tenant keeps its Database.
fn assert_loads_unchanged(release: &StoredRelease, main: &PostgreSql) {
    let verifiers = "SELECT rolname, rolpassword FROM pg_authid WHERE rolpassword IS NOT NULL ORDER BY 1";
    let (secrets, passwords) = (release.secrets(), main.psql("postgres", verifiers).success());
    let controller =
        Controller::start_as(release.cluster(), "covenant-controller", "opened", &["--leader-elect=false"]);
    let delivered = secrets.values().filter(|data| data["port"].is_string()).count();
    assert!(delivered >= TENANTS.len());
    let port = json!(STANDARD.encode(main.port.to_string()));
    wait_until("every delivered Secret has the new port", || {
        release.secrets().values().filter(|data| data["port"] == port).count() == delivered
    });
    let is_done = |(stored, now): &(Value, Value)| {
        let is_bound = stored["kind"] == DATABASE && stored["status"]["phase"] == "Bound";
        let is_verified = !is_bound || now["status"]["identity"] != stored["status"]["identity"];
        let is_checked = stored["kind"] != "SecretContract"
            || now["status"]["lastCheckedTime"] != stored["status"]["lastCheckedTime"];
        is_verified
            && is_checked
            && ready(now) == ready(stored)
            && rotation(now)["reason"] == rotation(stored)["reason"]
    };
    let objects = eventually("every object is checked again, and has the reasons that it had", || {
        Some(release.objects()).filter(|objects| objects.iter().all(is_done))
    });
    assert_eq!(controller.stop(), Some(0));

    for (stored, now) in &objects {
        for field in
            ["phase", "tenantRef", "databaseRef", "instanceUID", "release", "login", "pendingRequests"]
        {
            assert_eq!(now["status"][field], stored["status"][field], "{field} of {now:#}");
        }
    }
    // No password may change. A change would mean that the controller acted again on an old `rotate` or `revoke` annotation.
    assert_eq!(main.psql("postgres", verifiers).success(), passwords);
    let secrets_now = release.secrets();
    for (name, data) in &secrets {
        assert_eq!(secrets_now[name]["password"], data["password"], "{name}");
    }
    for tenant in TENANTS {
        assert!(reads(main, &release.delivered(tenant), tenant), "{tenant}");
    }
}

fn assert_rotation_still_works(release: &StoredRelease, main: &PostgreSql) {
    let before = TENANTS.map(|tenant| release.delivered(tenant));
    release.cluster().kubectl(&["delete", "pod", "midway", "-n", "shop"]).success();
    let edit = json!({"metadata": {"annotations": {ROTATE_ANNOTATION: "next"}}, "spec": {"rotation": {"minOverlap": "0s"}}});
    for tenant in TENANTS {
        release.edit(&["pgt", tenant, "-n", "shop"], &edit);
    }
    for ((tenant, old), username) in
        TENANTS.into_iter().zip(&before).zip(["_plain", "once", "_twice", "_revoked", "midway"])
    {
        release.cluster().wait_for("pgt", "shop", tenant, |found| {
            found["status"]["login"]["request"] == "next" && rotation(found)["status"] == "True"
        });
        let new = release.delivered(tenant);
        assert_eq!(new[0], username);
        assert!(reads(main, &new, tenant) && !reads(main, old, tenant), "{tenant}");
    }

    let leaked = release.delivered("revoked");
    release.edit(
        &["pgt", "revoked", "-n", "shop"],
        &json!({"metadata": {"annotations": {REVOKE_ANNOTATION: "2"}}}),
    );
    release.cluster().wait_for("pgt", "shop", "revoked", |found| found["status"]["login"]["revoked"] == "2");
    assert!(reads(main, &release.delivered("revoked"), "revoked") && !reads(main, &leaked, "revoked"));
}

fn assert_reopening_ends_the_access(release: &StoredRelease, main: &PostgreSql) {
    let (released, _) =
        release.objects().into_iter().find(|(stored, _)| stored["status"]["phase"] == "Released").unwrap();
    let [name, uid] = ["name", "uid"].map(|field| released["metadata"][field].as_str().unwrap());
    let former = login_in(&release.secrets()[&format!("covenant-credentials/{uid}")]);
    assert!(reads(main, &former, "released"), "a Released Database keeps its password");

    release.edit(&["pgdb", name], &json!({"spec": {"tenantRef": null}}));
    let tenant = json!({"apiVersion": released["apiVersion"], "kind": "PostgreSQLTenant",
        "metadata": {"name": "next", "namespace": "shop"}, "spec": {"databaseRef": {"name": name}}});
    release.cluster().kubectl_with_input(&["create", "-f", "-"], &tenant.to_string()).success();
    release.cluster().wait_for("pgt", "shop", "next", |found| found["status"]["phase"] == "Ready");
    assert!(reads(main, &release.delivered("next"), "released") && !reads(main, &former, "released"));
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

#[test]
#[ignore = "slow"]
fn state_stored_by_54e7fb5_replays_no_request_and_still_rotates() {
    let (release, main) = upgraded(include_str!("54e7fb5.jsonl"), include_str!("54e7fb5.sql"));
    let _controller =
        Controller::start_as(release.cluster(), "covenant-controller", "rotating", &["--leader-elect=false"]);
    assert_reopening_ends_the_access(&release, &main);
    assert_rotation_still_works(&release, &main);
}

/// In this release's state, `midway` has a second `rotate` in `status.pendingRequests`, and its annotation is gone.
#[test]
#[ignore = "slow"]
fn state_stored_by_75db775_has_its_pending_request_carried_out() {
    let (release, main) = upgraded(include_str!("75db775.jsonl"), include_str!("75db775.sql"));
    assert_pending_request_is_carried_out(&release, &main);
}

/// This release's state is that of 75db775, and a Tenant `reader` whose Secret names the database `plain`.
#[test]
#[ignore = "slow"]
fn state_stored_by_703a365_keeps_its_reader_and_its_pending_request() {
    let (release, main) = upgraded(include_str!("703a365.jsonl"), include_str!("703a365.sql"));
    assert_pending_request_is_carried_out(&release, &main);
    assert!(reads(&main, &release.delivered("reader"), "plain"));
}

/// This release's state is that of 703a365, and a Tenant `shared` with grants to `viewer`, `writer` and a missing Tenant.
#[test]
#[ignore = "slow"]
fn state_stored_by_a247e15_keeps_its_grants() {
    let (release, main) = upgraded(include_str!("a247e15.jsonl"), include_str!("a247e15.sql"));
    assert_grants_are_kept(&release, &main);
}

/// This release's state is that of a247e15, the `connectRole` `platform`, and a Tenant `heir` that has the re-opened
/// Database of `first`.
#[test]
#[ignore = "slow"]
fn state_stored_by_ad47f05_stays_ready_and_keeps_its_records() {
    let (release, main) = upgraded(include_str!("ad47f05.jsonl"), include_str!("ad47f05.sql"));
    assert_no_ready_has_changed(&release);
    assert_grants_are_kept(&release, &main);
    assert!(reads(&main, &release.delivered("heir"), "first"));
    let query = "SELECT has_database_privilege('platform', oid, 'CONNECT'), shobj_description(oid, 'pg_database') \
                 FROM pg_database WHERE datname = 'first'";
    let found = main.psql("postgres", query).success();
    assert!(found.starts_with("t|the first team wrote this") && found.contains("shop/heir"), "{found}");
}

/// Asserts that every Tenant was Ready in each version that the controller has written.
pub(super) fn assert_no_ready_has_changed(release: &StoredRelease) {
    let written = audit(release.cluster()).into_iter().filter_map(|event| event.response_object);
    for tenant in written.filter(|object| object["kind"] == TENANT) {
        assert_eq!(ready(&tenant).unwrap().1, "Ready", "{tenant:#}");
    }
}

/// The Tenant's `status.grants`. A grant that waits for consent has no message here, because its advice has changed.
fn grants(tenant: &Value) -> Vec<Value> {
    let mut grants = tenant["status"]["grants"].as_array().cloned().unwrap_or_default();
    for grant in grants.iter_mut().filter(|grant| grant["reason"] == "NoConsent") {
        grant["message"] = Value::Null;
    }
    grants
}

fn assert_grants_are_kept(release: &StoredRelease, main: &PostgreSql) {
    let objects = release.objects();
    assert_pending_request_is_carried_out(release, main);
    let _controller =
        Controller::start_as(release.cluster(), "covenant-controller", "sharing", &["--leader-elect=false"]);
    for tenant in ["shared", "viewer", "writer"] {
        let (stored, _) = objects.iter().find(|(stored, _)| stored["metadata"]["name"] == tenant).unwrap();
        release.cluster().wait_for("pgt", "shop", tenant, |now| {
            grants(now) == grants(stored)
                && now["status"]["grantedAccess"] == stored["status"]["grantedAccess"]
        });
    }
    for (guest, may_write) in [("viewer", false), ("writer", true)] {
        let login = release.delivered(guest);
        assert!(reads(main, &login, "shared"), "{guest}");
        let write = main.psql_as(&login[0], &login[1], "shared", "DELETE FROM marker WHERE false");
        assert_eq!(write.is_success(), may_write, "{guest}");
    }
}

fn assert_pending_request_is_carried_out(release: &StoredRelease, main: &PostgreSql) {
    let before = TENANTS.map(|tenant| release.delivered(tenant));
    let _controller =
        Controller::start_as(release.cluster(), "covenant-controller", "pending", &["--leader-elect=false"]);
    assert_reopening_ends_the_access(release, main);
    release.cluster().kubectl(&["delete", "pod", "midway", "-n", "shop"]).success();
    release.cluster().wait_for("pgt", "shop", "midway", |found| {
        let status = &found["status"];
        status["login"]["request"] == "2"
            && status["pendingRequests"].is_null()
            && rotation(found)["status"] == "True"
    });
    for (tenant, old) in TENANTS.into_iter().zip(&before) {
        let new = release.delivered(tenant);
        assert!(reads(main, &new, tenant), "{tenant}");
        if tenant == "midway" {
            assert_eq!(new[0], "midway");
            assert!(!reads(main, old, tenant));
        } else {
            assert!(new == *old, "{tenant} has another login");
        }
    }
}
