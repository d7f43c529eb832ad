//! Tests that outages and planned changes leave a working owner and its guest Ready at every moment.

use covenant::pki::{Authority, LeafRequest};
use covenant::process::clock;
use harness::lab::{INSTANCE, TENANT, ready_status};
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
