//! After an upgrade, rotations, pending requests and grants go on from the state that each release stored.

use covenant::api::names::{REVOKE_ANNOTATION, ROTATE_ANNOTATION};
use covenant::controlplane::postgresql::PostgreSql;
use harness::Finished as _;
use harness::controller::Controller;
use harness::world::team::rotation;
use serde_json::{Value, json};

use crate::released::StoredRelease;
use crate::released::upgrade::{TENANTS, assert_no_ready_has_changed, login_in, reads, upgraded};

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
        assert!(reads(main, &new, tenant), "{tenant}: the new login");
        assert!(!reads(main, old, tenant), "{tenant}: the old login");
    }

    let leaked = release.delivered("revoked");
    release.edit(
        &["pgt", "revoked", "-n", "shop"],
        &json!({"metadata": {"annotations": {REVOKE_ANNOTATION: "2"}}}),
    );
    release.cluster().wait_for("pgt", "shop", "revoked", |found| found["status"]["login"]["revoked"] == "2");
    assert!(reads(main, &release.delivered("revoked"), "revoked"), "the new password");
    assert!(!reads(main, &leaked, "revoked"), "the revoked password");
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
    assert!(reads(main, &release.delivered("next"), "released"), "the new team's password");
    assert!(!reads(main, &former, "released"), "the former team's password");
}

#[test]
#[ignore = "slow"]
fn state_stored_by_54e7fb5_replays_no_request_and_still_rotates() {
    let (release, main) = upgraded(include_str!("../54e7fb5.jsonl"), include_str!("../54e7fb5.sql"));
    let _controller =
        Controller::start_as(release.cluster(), "covenant-controller", "rotating", &["--leader-elect=false"]);
    assert_reopening_ends_the_access(&release, &main);
    assert_rotation_still_works(&release, &main);
}

/// In this release's state, `midway` has a second `rotate` in `status.pendingRequests`, and its annotation is gone.
#[test]
#[ignore = "slow"]
fn state_stored_by_75db775_has_its_pending_request_carried_out() {
    let (release, main) = upgraded(include_str!("../75db775.jsonl"), include_str!("../75db775.sql"));
    assert_pending_request_is_carried_out(&release, &main);
}

/// This release's state is that of 75db775, and a Tenant `reader` whose Secret names the database `plain`.
#[test]
#[ignore = "slow"]
fn state_stored_by_703a365_keeps_its_reader_and_its_pending_request() {
    let (release, main) = upgraded(include_str!("../703a365.jsonl"), include_str!("../703a365.sql"));
    assert_pending_request_is_carried_out(&release, &main);
    assert!(reads(&main, &release.delivered("reader"), "plain"));
}

/// This release's state is that of 703a365, and a Tenant `shared` with grants to `viewer`, `writer` and a missing Tenant.
#[test]
#[ignore = "slow"]
fn state_stored_by_a247e15_keeps_its_grants() {
    let (release, main) = upgraded(include_str!("../a247e15.jsonl"), include_str!("../a247e15.sql"));
    assert_grants_are_kept(&release, &main);
}

/// This release's state is that of a247e15, the `connectRole` `platform`, and a Tenant `heir` that has the re-opened
/// Database of `first`.
#[test]
#[ignore = "slow"]
fn state_stored_by_ad47f05_stays_ready_and_keeps_its_records() {
    let (release, main) = upgraded(include_str!("../ad47f05.jsonl"), include_str!("../ad47f05.sql"));
    assert_no_ready_has_changed(&release);
    assert_grants_are_kept(&release, &main);
    assert!(reads(&main, &release.delivered("heir"), "first"));
    let query = "SELECT has_database_privilege('platform', oid, 'CONNECT'), shobj_description(oid, 'pg_database') \
                 FROM pg_database WHERE datname = 'first'";
    let found = main.psql("postgres", query).success();
    assert!(found.starts_with("t|the first team wrote this"), "{found}");
    assert!(found.contains("shop/heir"), "{found}");
}

/// This release's state is that of 96799d1, and the Database `halfway`, whose drop is unfinished. The Tenant `rival` names it.
#[test]
#[ignore = "slow"]
fn state_stored_by_960c27c1_keeps_its_unfinished_drop_from_a_rival() {
    let (release, main) = upgraded(include_str!("../960c27c1.jsonl"), include_str!("../960c27c1.sql"));
    assert_no_ready_has_changed(&release);
    assert_grants_are_kept(&release, &main);
    release.assert_never_bound(&["halfway"]);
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
