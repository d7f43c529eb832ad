//! A revocation meets a twin whose comment does not mark it as this Database's.

use std::sync::Arc;

use harness::fault::Fault;
use harness::lab::{DATABASE, TENANT, uid};
use harness::wait_until;
use harness::world::backup::CREDENTIALS;
use harness::world::team::rotating_database;
use harness::world::{World, majors};
use serde_json::Value;

/// Rotates `shop` to its twin, and returns its Secret. The last step, which gives the retired owner LOGIN again, may follow
/// the Tenant's report.
fn switch_to_twin(world: &World, request: &str) -> Value {
    let secret = world.switch_login("shop", request);
    wait_until("the retired owner has LOGIN", || world.role_has_login("shop"));
    secret
}

#[test]
#[ignore = "slow"]
fn a_revocation_is_not_reported_while_a_twin_that_is_not_ours_can_log_in() {
    let world = World::builder("disputed").major(majors()[0]).start();
    let lab = &world.lab;
    world.tenant("shop", &rotating_database());
    let database = world.database_of("shop");
    for (request, accident, remedy) in [
        // The twin has another Database's marker. In round 2, it has also left the owner role.
        ("1", "COMMENT ON ROLE _shop IS 'covenant:earlier'", "former-uid=earlier"),
        (
            "2",
            "COMMENT ON ROLE _shop IS 'covenant:apart'; REVOKE shop FROM _shop GRANTED BY administrator",
            "former-uid=apart",
        ),
        // The twin has no marker. In round 4, the owner has none either.
        ("3", "COMMENT ON ROLE _shop IS NULL", "COMMENT ON ROLE"),
        ("4", "COMMENT ON ROLE _shop IS NULL; COMMENT ON ROLE shop IS NULL", "COMMENT ON ROLE"),
    ] {
        let leaked = switch_to_twin(&world, request);
        let _session = world.open_session(&leaked, "shop", "SELECT 1");
        world.sql("postgres", accident);
        world.annotate(TENANT, "shop", "revoke", request);
        world.until_message(DATABASE, &database, "the revocation is not done");
        let advice = world.until_message(DATABASE, &database, remedy);
        world.until_message(TENANT, "shop", "the revocation is not done");
        assert_ne!(lab.get(TENANT, "shop")["status"]["login"]["revoked"], request);
        assert_eq!([world.open_logins(), world.session_count()], ["_shop", "1"], "{accident}");
        assert_eq!(world.role_has_login("shop"), request == "4", "only an unmarked owner may keep LOGIN");

        if remedy.starts_with("COMMENT") {
            world.follow_sql("postgres", &advice, remedy);
        } else {
            lab.follow(&advice, remedy);
        }
        world.until_revoked("shop", request);
        assert_eq!([world.open_logins(), world.session_count()], ["shop", "0"], "{accident}");
        assert!(world.logs_in(&world.secret("shop")));
        // The next round must not read this round's advice.
        lab.until_reason(DATABASE, &database, "Bound");
    }
}

#[test]
#[ignore = "slow"]
fn a_twin_that_is_marked_during_a_revocation_loses_its_sessions() {
    let world = Arc::new(World::new("marked"));
    let lab = &world.lab;
    world.tenant("shop", &rotating_database());
    let _session = world.open_session(&switch_to_twin(&world, "1"), "shop", "SELECT 1");
    world.sql("postgres", "COMMENT ON ROLE _shop IS NULL");

    // After it has closed the owner, the controller reads the credential, and then the catalog.
    let own = uid(&lab.get(DATABASE, &world.database_of("shop")));
    let weak = Arc::downgrade(&world);
    let mark = move || {
        if let Some(world) = weak.upgrade().filter(|world| !world.role_has_login("shop")) {
            world.sql("postgres", &format!("COMMENT ON ROLE _shop IS 'covenant:{own}'"));
        }
    };
    lab.proxy.on_reads(usize::MAX, Fault::First(Arc::new(mark)), |read| read.target.contains(CREDENTIALS));
    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_revoked("shop", "1");
    lab.proxy.clear();
    lab.until_quiet();
    assert_eq!([world.open_logins(), world.session_count()], ["shop", "0"]);
}
