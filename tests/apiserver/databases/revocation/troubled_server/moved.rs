//! A proxy leads to a promoted copy, while Covenant still has a session on the former server. The unit tests of
//! `backend::pool::sessions` cover a copy with another address.

use covenant::controlplane::postgresql::{MAJORS, Options, PostgreSql};
use harness::fault::Gate;
use harness::lab::{DATABASE, TENANT};
use harness::world::{World, new_database};

use super::{SMALL, fill, inspect, log_in, uninspected_world};

fn start_copy(world: &World) -> PostgreSql {
    world.kill();
    world.server.stop().unwrap();
    let copy = world.server.start_copy(Options { settings: SMALL.to_owned(), tls: false }).unwrap();
    world.server.restart().unwrap();
    world.start();
    world.lab.until_quiet();
    copy
}

#[test]
#[ignore = "slow"]
fn a_revocation_goes_to_the_server_that_the_endpoint_leads_to_now() {
    let (world, wire) = uninspected_world("moved", *MAJORS.end(), "");
    let leaked = world.tenant("shop", &new_database());
    let copy = start_copy(&world);
    wire.redirect(copy.port);

    world.annotate(TENANT, "shop", "revoke", "1");

    world.until_revoked("shop", "1");
    assert!(log_in(&world, &copy, &world.secret("shop")).is_ok());
    assert!(log_in(&world, &copy, &leaked).is_err());
    assert!(world.logs_in(&leaked), "the former server was changed");

    // The endpoint moves back, and the request arrives, while a rotation has a session on the copy.
    let gate = Gate::default();
    world.lab.proxy.on_writes(1, gate.fault(), |write| {
        write.resource()[0] == "secrets" && write.target.contains("dryRun")
    });
    world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");
    gate.until_holding();
    wire.redirect(world.server.port);
    world.annotate(TENANT, "shop", "revoke", "2");
    gate.open();

    world.until_revoked("shop", "2");
    assert!(!world.logs_in(&leaked));
}

#[test]
#[ignore = "slow"]
fn a_revocation_that_has_missed_a_full_server_behind_a_proxy_is_reported_and_can_be_repeated() {
    let (world, wire) = uninspected_world("moved-full", *MAJORS.end(), "");
    let leaked = world.tenant("shop", &new_database());
    let copy = start_copy(&world);
    let sessions = fill(&world, &copy, &leaked);
    wire.redirect(copy.port);

    world.annotate(TENANT, "shop", "revoke", "1");

    world.lab.until_reason(TENANT, "shop", "CredentialRefused");
    for session in sessions {
        world.lab.block_on(session.close());
    }
    inspect(&world);
    world.annotate(TENANT, "shop", "revoke", "2");
    world.until_revoked("shop", "2");
    assert!(log_in(&world, &copy, &world.secret("shop")).is_ok());
    assert!(log_in(&world, &copy, &leaked).is_err());
}
