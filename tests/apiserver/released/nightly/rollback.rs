//! Upgrades from 0.2.0, rolls back to it, and upgrades again. That release drops the record of the last Tenant when it
//! rewrites a credential, and otherwise leaves it as it is, even if it binds another Tenant.

use covenant::api::names::{REVOKE_ANNOTATION, ROTATE_ANNOTATION};
use covenant::controlplane::postgresql::PostgreSql;
use harness::audit::audit;
use harness::controller::Controller;
use harness::lab::TENANT;
use harness::world::evidence::has_reason;
use harness::world::new_database;
use harness::world::team::rotation;
use harness::{Finished as _, released, wait_until};
use serde_json::json;

use crate::released::StoredRelease;
use crate::released::upgrade::{Passwords, assert_no_ready_has_changed, reads, upgraded};

/// Starts a controller, and waits until it has logged in to every bound database. A reset would come before that login.
fn take_charge(release: &StoredRelease, main: &PostgreSql, start: impl FnOnce() -> Controller) -> Controller {
    let mut databases = release.cluster().list("pgdb", "");
    databases.retain(|database| database["status"]["phase"] == "Bound");
    let logged = main.log().len();

    let controller = start();
    wait_until("every bound database is checked", || {
        let log = main.log().split_off(logged);
        databases.iter().all(|database| {
            let name = database["spec"]["database"].as_str().unwrap();
            log.contains(&format!("{name} database={name} application_name=covenant"))
        })
    });
    controller
}

/// Rotates, revokes, provisions, re-opens and binds.
fn work(release: &StoredRelease) {
    let cluster = release.cluster();
    let rotate = json!({"metadata": {"annotations": {ROTATE_ANNOTATION: "2"}}});
    release.edit(&["pgt", "once", "-n", "shop"], &rotate);
    let revoke = json!({"metadata": {"annotations": {REVOKE_ANNOTATION: "2"}}});
    release.edit(&["pgt", "revoked", "-n", "shop"], &revoke);

    let reopened = release.database("released");
    let name = reopened["metadata"]["name"].as_str().unwrap();
    release.edit(&["pgdb", name], &json!({"spec": {"tenantRef": null}}));
    release.ask_for("next", &reopened);
    release.ask_for("chosen", &release.database("reserved"));
    cluster.create(&json!({"apiVersion": reopened["apiVersion"], "kind": TENANT,
        "metadata": {"name": "fresh", "namespace": "shop"}, "spec": new_database()}));

    cluster.wait_for("pgt", "shop", "once", |tenant| {
        tenant["status"]["login"]["request"] == "2" && rotation(tenant)["status"] == "True"
    });
    cluster.wait_for("pgt", "shop", "revoked", |tenant| tenant["status"]["login"]["revoked"] == "2");
    for tenant in ["once", "revoked", "next", "chosen", "fresh"] {
        release.until_ready(tenant);
    }
}

#[test]
#[ignore = "slow"]
fn a_rollback_to_01e260e9_and_a_second_upgrade_change_no_password() {
    let program = released::controller();
    let (release, main) = upgraded(include_str!("../01e260e9.jsonl"), include_str!("../01e260e9.sql"));
    let cluster = release.cluster();
    let upgraded = Passwords::of(&release, &main);

    let kubeconfig = cluster.kubeconfig_of("covenant-system", "covenant-controller");
    let start =
        || Controller::start_program(program, cluster, &kubeconfig, "back", &["--leader-elect=false"]);
    let controller = take_charge(&release, &main, start);
    upgraded.assert_kept(&release, &main);
    assert_no_ready_has_changed(&release);

    work(&release);
    assert_eq!(controller.stop(), Some(0));
    // The record of `chosen` is outdated, and the others are missing. A controller that knows the record fails here.
    let outdated = ["chosen", "fresh", "next", "once", "revoked"].map(|tenant| format!("shop/{tenant}"));
    assert_eq!(release.unrecorded_tenants(), outdated);
    // These roles would cause a hold, if the second upgrade took the Tenants for new ones.
    main.psql("postgres", "GRANT CONNECT ON DATABASE released, reserved TO held_reports").success();
    let rolled_back = Passwords::of(&release, &main);
    let mut ready = cluster.list("pgt", "shop");
    ready.retain(|tenant| has_reason(tenant, "Ready"));
    let written = audit(cluster).len();

    let controller = take_charge(&release, &main, || release.start_controller("again"));
    release.until_tenants_are_recorded();
    assert_eq!(controller.stop(), Some(0));

    rolled_back.assert_kept(&release, &main);
    for (tenant, database) in [("once", "once"), ("next", "released"), ("chosen", "reserved")] {
        assert!(reads(&main, &release.delivered(tenant), database), "{tenant}");
    }
    let versions = audit(cluster).into_iter().skip(written);
    for version in versions.filter_map(|event| event.response_object) {
        let was_ready = ready.iter().any(|tenant| tenant["metadata"]["uid"] == version["metadata"]["uid"]);
        assert!(!was_ready || has_reason(&version, "Ready"), "{version:#}");
    }
    release.assert_never_bound(&["held", "halfway"]);
    release.assert_nothing_was_restarted();
}
