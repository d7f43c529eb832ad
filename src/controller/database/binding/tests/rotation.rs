//! Tests of a bound Tenant's RotationComplete condition.

use super::build::*;
use super::world::{TenantWorld, held, plan_tenant, world};
use crate::api::conditions::{Condition, ConditionStatus, DatabaseReason, RotationReason};
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_tenant::DeliveredSecret;
use crate::api::postgresql_tenant::rotation::{LoginStatus, RotationPolicy};
use crate::controller::database::binding::{
    Delivery, LoginResult, Observation, Operation, Status, Step, Verification,
};
use crate::controller::database::rotation::Waiting;
use crate::objects::{Database, Tenant};

const TYPE: &str = "RotationComplete";
const COMPLETE: &str = "Complete: Of this tenant's roles, only the one in the Secret can log in.";
const OVERLAP: &str = "OverlapRunning: The Secret has the new credentials. The old credentials still work.";
const UNDELIVERED: &str = "DeliveryPending: The new credentials are not in the Secret yet. The old ones stay valid \
    unless they are revoked. Covenant retries automatically; if this persists, check the Ready condition.";
const REVOKED: &str =
    "DeliveryPending: The old credentials are revoked, and the new ones are not in the Secret yet.";
/// The condition that `reporting_a_wait` stores.
const STORED: &str = "PodsOutdated: m";

/// A Tenant with `spec.rotation`, whose Secret has the login `username`.
fn using(username: &str, previous: Option<&str>) -> Tenant {
    let mut tenant = tenant().bound_to("tenant-t1", "d1");
    tenant.rotation = Some(RotationPolicy::default());
    tenant.status.binding = Some(DeliveredSecret { name: "orders".to_owned() });
    tenant.status.login = Some(LoginStatus {
        username: username.to_owned(),
        previous_username: previous.map(str::to_owned),
        ..LoginStatus::default()
    });
    tenant
}

fn at_rest() -> Tenant {
    using("orders", None)
}

fn in_overlap() -> Tenant {
    using("twin", Some("orders"))
}

fn reporting_a_wait(mut tenant: Tenant) -> Tenant {
    let stored = Condition { type_: TYPE.to_owned(), ..condition("PodsOutdated", ConditionStatus::False) };
    tenant.status.conditions.push(stored);
    tenant
}

fn asking_to_rotate(mut tenant: Tenant) -> Tenant {
    tenant.requests.rotate = Some("1".to_owned());
    tenant.status.pending_requests = tenant.requests.clone();
    tenant
}

fn asking_to_revoke(mut tenant: Tenant) -> Tenant {
    tenant.requests.revoke = Some("1".to_owned());
    tenant.status.pending_requests = tenant.requests.clone();
    tenant
}

fn waiting(reason: RotationReason) -> Observation {
    let rotation_waits = Some(Waiting { reason, message: "why".to_owned(), until: now() });
    let verification = Verification { rotation_waits, ..Verification::default() };
    Observation::Verified { generation: 1, instance_uid: "i1".to_owned(), verification }
}

fn outage() -> Observation {
    Observation::Unreachable { message: "why".to_owned() }
}

fn failed(reason: DatabaseReason) -> Observation {
    Observation::Failed { reason, message: "why".to_owned() }
}

/// The Secret cannot be compared in this world, so `status.login` stays as the test has set it.
fn bound(tenant: Tenant, observation: Observation) -> TenantWorld {
    let objects = world(tenant, vec![made().on_record("t1").seen()]);
    TenantWorld { observation, delivery: Delivery::Unknown, claims: held(), ..objects }
}

/// The reason and the message of RotationComplete after the planner's step, or "absent".
fn outcome(world: &TenantWorld) -> String {
    let step = plan_tenant(world, now());
    let conditions = match &step {
        Step::Idle | Step::Wait => &world.tenant.status.conditions,
        _ => match &write(&step).operation {
            Operation::ReplaceStatus { status: Status::Tenant(status), .. } => &status.conditions,
            other => panic!("no status: {other:?}"),
        },
    };
    let Some(found) = conditions.iter().find(|condition| condition.type_ == TYPE) else {
        return "absent".to_owned();
    };
    assert_eq!(found.status == ConditionStatus::True, found.reason == "Complete");
    format!("{}: {}", found.reason, found.message)
}

#[test]
fn without_spec_rotation_the_condition_stays_until_the_owner_is_the_only_login() {
    let without_spec = |tenant: Tenant| outcome(&bound(Tenant { rotation: None, ..tenant }, verified()));
    assert_eq!(without_spec(using("twin", None)), UNDELIVERED);
    assert_eq!(without_spec(using("orders", Some("twin"))), OVERLAP);
    assert_eq!(without_spec(reporting_a_wait(at_rest())), "absent");
}

#[test]
fn an_imported_database_is_never_rotated() {
    let mut world = bound(at_rest().asking_for_legacy().bound_to("legacy", "d9"), verified());
    world.databases = vec![legacy().carrying("t1").on_record("t1").seen()];
    let found = outcome(&world);
    assert!(found.starts_with("RotationBlocked: "), "{found}");
    assert!(found.ends_with("Remove spec.rotation."), "{found}");
}

#[test]
fn a_check_reports_what_the_rotation_waits_for() {
    assert_eq!(outcome(&bound(in_overlap(), waiting(RotationReason::SessionsOpen))), "SessionsOpen: why");
    // The status may be newer than the check, so it decides whether the new login is delivered.
    let after_switch = |tenant| outcome(&bound(tenant, waiting(RotationReason::DeliveryPending)));
    assert_eq!(after_switch(at_rest()), UNDELIVERED);
    assert_eq!(after_switch(in_overlap()), OVERLAP);
    assert_eq!(after_switch(asking_to_rotate(in_overlap())), UNDELIVERED);
}

#[test]
fn a_failed_check_blocks_an_unfinished_request() {
    for observation in [outage(), failed(DatabaseReason::CredentialRefused)] {
        let after_failure = |tenant| outcome(&bound(tenant, observation.clone()));
        assert_eq!(after_failure(in_overlap()), "RotationBlocked: The rotation waits: why");
        assert_eq!(after_failure(asking_to_revoke(at_rest())), "RotationBlocked: The revocation waits: why");
    }
}

#[test]
fn a_revocation_does_not_promise_that_the_old_credentials_stay_valid() {
    let found = outcome(&bound(asking_to_revoke(at_rest()), verified()));
    assert!(found.contains("unless they are revoked"), "{found}");
}

#[test]
fn an_unfinished_rotation_keeps_a_stored_wait() {
    assert_eq!(outcome(&bound(asking_to_rotate(at_rest()), verified())), UNDELIVERED);
    assert_eq!(outcome(&bound(in_overlap(), verified())), OVERLAP);
    assert_eq!(outcome(&bound(reporting_a_wait(in_overlap()), verified())), STORED);
}

#[test]
fn a_rotation_is_complete_only_after_a_check_without_a_wait() {
    let after_outage = |earlier: Observation| {
        let mut world = bound(reporting_a_wait(at_rest()), outage());
        world.evidence.login = LoginResult::of(&earlier);
        outcome(&world)
    };
    assert_eq!(after_outage(verified()), COMPLETE);
    assert_eq!(after_outage(waiting(RotationReason::SessionsOpen)), STORED);
    assert_eq!(after_outage(Observation::NotYet), STORED);
    assert_eq!(outcome(&bound(at_rest(), verified())), COMPLETE);
    assert_eq!(
        outcome(&bound(at_rest(), failed(DatabaseReason::CredentialRefused))),
        "RotationBlocked: The roles are not verified: why"
    );
}

/// A check after the server has carried out the Tenant's revocation `request`.
fn revoked(request: &str) -> Observation {
    let verification =
        Verification { tenant_revocation: Some(request.to_owned()), ..Verification::default() };
    Observation::Verified { generation: 1, instance_uid: "i1".to_owned(), verification }
}

#[test]
fn a_revocation_replaces_what_was_said_about_the_overlap() {
    for tenant in [in_overlap(), reporting_a_wait(in_overlap())] {
        let after = |observation| outcome(&bound(asking_to_revoke(tenant.clone()), observation));
        let unconfirmed = [
            verified(),
            revoked("earlier"),
            waiting(RotationReason::SessionsOpen),
            waiting(RotationReason::DeliveryPending),
        ];
        for observation in unconfirmed {
            assert_eq!(after(observation), UNDELIVERED);
        }
        assert_eq!(after(outage()), "RotationBlocked: The revocation waits: why");
        assert!(after(revoked("1")).starts_with(REVOKED), "{}", after(revoked("1")));
    }
}

#[test]
fn a_restart_of_the_controller_keeps_what_was_said_about_a_revocation() {
    for (reason, expected) in [
        ("RotationBlocked", "RotationBlocked: m"),
        ("DeliveryPending", "DeliveryPending: m"),
        ("PodsOutdated", UNDELIVERED),
    ] {
        let mut tenant = asking_to_revoke(in_overlap());
        let stored = Condition { type_: TYPE.to_owned(), ..condition(reason, ConditionStatus::False) };
        tenant.status.conditions.push(stored);
        assert_eq!(outcome(&bound(tenant, Observation::NotYet)), expected);
    }
}

#[test]
fn a_request_on_the_database_replaces_what_was_said_about_the_overlap() {
    let after = |tenant: Tenant, change: fn(&mut Database)| {
        let mut database = made().on_record("t1");
        database.status.identity = Some(ServerIdentity::default());
        change(&mut database);
        outcome(&TenantWorld { databases: vec![database.seen()], ..bound(tenant, verified()) })
    };
    let overlapping = || reporting_a_wait(in_overlap());
    assert_eq!(after(overlapping(), |it| it.requests.revoke = Some("1".to_owned())), UNDELIVERED);
    assert!(after(overlapping(), |it| it.status.revocation = Some("1".to_owned())).starts_with(REVOKED));
    let rotated = after(overlapping(), |it| it.status.rotation = Some("1".to_owned()));
    assert!(rotated.contains("no longer work"), "{rotated}");
    assert!(!rotated.contains("revoked"), "{rotated}");

    // The Secret has the password of a request that the Database's status does not show as done yet.
    let mut ahead = at_rest();
    ahead.status.revocation = Some("2".to_owned());
    let found = after(ahead, |database| {
        database.requests.revoke = Some("2".to_owned());
        database.status.revocation = Some("1".to_owned());
    });
    assert_eq!(found, COMPLETE);
}

/// `covenant status` takes `OldPasswordEnded` as the server's confirmation of the recorded request.
#[test]
fn only_the_confirmed_revocation_awaits_its_delivery() {
    let write_status = |tenant: &mut Tenant, observation| {
        let step = plan_tenant(&bound(tenant.clone(), observation), now());
        let Operation::ReplaceStatus { status: Status::Tenant(status), .. } = &write(&step).operation else {
            panic!("{step:?}")
        };
        tenant.status = (**status).clone();
        let types = ["PasswordChangePending", "OldPasswordEnded"];
        let found = types.map(|type_| status.conditions.iter().find(|condition| condition.type_ == type_));
        found.into_iter().flatten().map(|condition| condition.reason.clone()).collect::<Vec<_>>()
    };

    let mut tenant = asking_to_revoke(in_overlap());
    assert_eq!(write_status(&mut tenant, revoked("1")), ["NewPasswordPending", "AwaitingDelivery"]);

    tenant.requests.revoke = Some("2".to_owned());
    assert!(write_status(&mut tenant, revoked("1")).is_empty());
    assert_eq!(tenant.status.pending_requests, tenant.requests);
    assert_eq!(write_status(&mut tenant, revoked("1")), ["RevocationPending"]);
}
