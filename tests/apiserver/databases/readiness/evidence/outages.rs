//! Tests that outages and planned changes leave a working owner and its guest Ready at every moment.

use covenant::pki::{Authority, LeafRequest};
use covenant::process::clock;
use harness::lab::{INSTANCE, TENANT, ready_reason, ready_status};
use harness::world::World;
use harness::world::evidence::{Store as _, is_ready_for_its_generation};
use harness::world::team::rotating_database;
use jiff::SignedDuration;
use serde_json::{Value, json};

const TENANTS: [&str; 2] = ["orders", "reports"];

/// Creates an owner and its guest, and returns them once both are Ready.
fn owner_and_guest(world: &World) -> [Value; 2] {
    world.restrict_public_schema();
    let mut owner = rotating_database();
    owner["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    world.tenant("orders", &owner);
    let mut guest = rotating_database();
    guest["delivery"] = json!({"database": "orders"});
    world.tenant("reports", &guest);
    world.lab.until_quiet();
    TENANTS.map(|tenant| world.lab.until_reason(TENANT, tenant, "Ready"))
}

fn until_instance(world: &World, status: &str) {
    world.lab.until(INSTANCE, "main", status, |instance| ready_status(instance) == status);
}

/// Restarts the controller, and lets the Instance's failure have begun `seconds` ago.
fn backdate_failure(world: &World, seconds: i64) {
    world.kill();
    let mut conditions = world.lab.get(INSTANCE, "main")["status"]["conditions"].take();
    let since = clock::now() - SignedDuration::from_secs(seconds);
    conditions[0]["lastTransitionTime"] = json!(since.strftime("%Y-%m-%dT%H:%M:%SZ").to_string());
    world.lab.patch_status(INSTANCE, "main", &json!({"conditions": conditions}));
    world.start();
}

#[test]
#[ignore = "slow"]
fn ready_is_unknown_after_five_minutes_without_an_answer_and_returns_with_the_server() {
    let world = World::builder("long-outage").inspected_often().start();
    let lab = &world.lab;
    let first = owner_and_guest(&world);
    let secrets = TENANTS.map(|tenant| world.secret(tenant));
    world.server.stop().unwrap();
    until_instance(&world, "False");

    backdate_failure(&world, 295);

    let unknown = TENANTS.map(|tenant| lab.until_reason(TENANT, tenant, "ServerNotAnswering"));
    for (tenant, before) in unknown.iter().zip(&first) {
        assert_eq!(ready_status(tenant), "Unknown");
        assert_eq!(tenant["status"]["phase"], "Ready");
        assert_eq!(tenant["status"]["binding"], before["status"]["binding"]);
    }
    let status = world.run_covenant(&["status", "pgt/orders", "-n", &lab.namespace]);
    assert_eq!(status.code, 1, "{}", status.out);
    assert!(status.out.contains("ServerReachable is False"), "{}", status.out);

    // A new controller has no better evidence, even if it takes the outage for a short one.
    backdate_failure(&world, 0);
    lab.until_quiet();
    for tenant in &unknown {
        assert_eq!(lab.versions_since(tenant).len(), 1, "{tenant:#}");
    }

    world.server.restart().unwrap();
    assert_eq!(TENANTS.map(|tenant| world.until_usable(tenant)), secrets);
    lab.until_quiet();
    for tenant in &unknown {
        // A short outage has one write at its start, and one at its end.
        let reasons: Vec<String> = lab.versions_since(tenant).iter().map(ready_reason).collect();
        assert!(reasons.len() <= 3, "{reasons:?}");
        assert!(
            reasons.iter().all(|reason| reason == "ServerNotAnswering" || reason == "Ready"),
            "{reasons:?}"
        );
    }
    let events = lab.events();
    assert!(events.iter().all(|event| event["reason"] != "ServerNotAnswering"), "{events:#?}");
}

#[test]
#[ignore = "slow"]
fn a_server_that_refuses_covenant_for_long_leaves_its_tenants_ready() {
    let world = World::builder("long-refusal").inspected_often().start();
    world.tenant("shop", &harness::world::new_database());
    let first = world.lab.until_reason(TENANT, "shop", "Ready");
    let administrator = &world.server.administrator;

    for (refusal, reason) in
        [("CONNECTION LIMIT 0", "ServerUnreachable"), ("PASSWORD 'other'", "CredentialRefused")]
    {
        world.sql("postgres", &format!("ALTER ROLE {administrator} {refusal}"));
        world.lab.until_reason(INSTANCE, "main", reason);

        backdate_failure(&world, 3600);

        world.lab.until_quiet();
        world.assert_ready_unchanged(&first);
    }
}

#[test]
#[ignore = "slow"]
fn an_outage_alone_leaves_working_tenants_ready_across_a_restart() {
    let world = World::builder("outage-alone").inspected_often().start();
    let (lab, server) = (&world.lab, &world.server);
    let first = owner_and_guest(&world);
    let assert_stay_ready = || {
        world.check_again("orders");
        world.check_across_restart("reports");
        for tenant in &first {
            world.assert_ready_unchanged(tenant);
        }
    };

    for tenant in TENANTS {
        world.fail(tenant);
    }
    assert_stay_ready();
    // This edit does not touch the Secret.
    world.patch_spec(TENANT, "orders", &json!({"rotation": {"maxOverlap": "1h"}}));
    lab.until(TENANT, "orders", "Ready for the edit", is_ready_for_its_generation);
    for tenant in TENANTS {
        world.recover(tenant);
    }

    server.stop().unwrap();
    until_instance(&world, "False");
    assert_stay_ready();
    server.restart().unwrap();
    until_instance(&world, "True");

    world.set_admin_secret("wrong", &server.authority);
    until_instance(&world, "False");
    assert_stay_ready();
    world.delete_admin_secret();
    assert_stay_ready();

    world.repair_admin_secret();
    until_instance(&world, "True");
    assert_stay_ready();
    for tenant in TENANTS {
        world.until_usable(tenant);
    }
}

#[test]
#[ignore = "slow"]
fn two_login_rotations_and_a_new_ca_leave_tenants_ready() {
    let world = World::builder("planned-changes").inspected_often().start();
    let server = &world.server;
    let first = owner_and_guest(&world);
    for request in ["1", "2"] {
        for tenant in TENANTS {
            world.annotate(TENANT, tenant, "rotate", request);
            assert!(world.logs_in(&world.until_rotated(tenant, request)));
        }
    }
    for tenant in &first {
        world.assert_ready_unchanged(tenant);
    }

    let hours = |hours| clock::now() + SignedDuration::from_hours(hours);
    let ca = Authority::new("next", hours(-1), hours(24 * 365)).unwrap();
    let pair = ca
        .issue(
            LeafRequest::serving("localhost", hours(-1), hours(24 * 365))
                .dns_name("localhost")
                .ip_address([127, 0, 0, 1]),
        )
        .unwrap();
    let trust = |authorities: &str| {
        world.set_admin_secret(&server.administrator_password, authorities);
        for tenant in TENANTS {
            world
                .lab
                .until(TENANT, tenant, "given the CA", |_| world.secret(tenant)["ca.crt"] == authorities);
        }
    };
    trust(&format!("{}{}", server.authority, ca.cert_pem()));
    server.write("server.crt", &pair.cert_pem).unwrap();
    server.write("server.key", pair.key_pem.pem()).unwrap();
    server.restart().unwrap();
    trust(&ca.cert_pem());
    until_instance(&world, "True");
    world.lab.until_quiet();
    for tenant in &first {
        world.assert_ready_unchanged(tenant);
    }
}
