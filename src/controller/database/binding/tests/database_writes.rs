//! Tests what the Database planner writes, and that it does not repeat a write.

use super::build::*;
use super::databases::{alone, another, complete, done, observed, seen, status, unbound, unclaimed, with};
use super::world::*;
use crate::api::conditions::DatabaseReason;
use crate::api::names;
use crate::controller::database::binding::claims::{ClaimKind, lease_name};
use crate::controller::database::binding::{Observation, Operation, Step};
use crate::objects::Resource;

#[test]
fn status_records_the_tenant_and_instance_uids() {
    let step = plan_database(&with(made(), tenant().binding()), now());
    let status = status(&step);
    assert_eq!(status.instance_uid.as_deref(), Some("i1"));
    assert_eq!(status.tenant.as_deref(), Some("team/orders"));
    assert_eq!(status.tenant_ref.unwrap().uid, "t1");
}

#[test]
fn release_by_the_tenant_matches_the_database_plan() {
    let world = with(made().on_record("t1"), complete().deleting());
    let tenants = super::world::world(complete().deleting(), vec![made().on_record("t1").seen()]);
    let step = plan_tenant(&tenants, now());
    assert_eq!(plan_database(&done(world, &step), now()), Step::Idle);
}

#[test]
fn record_by_a_deleted_tenant_matches_the_database_plan() {
    for database in [unbound(made()), made().carrying("t2")] {
        let tenants = super::world::world(complete().deleting(), vec![database.clone().seen()]);
        let step = plan_tenant(&tenants, now());
        let status = status(&step);
        assert_eq!(status.tenant_ref.as_ref().unwrap().uid, "t1");
        assert_eq!(status.tenant.as_deref(), Some("team/orders"));
        assert_eq!(status.conditions[0].reason, "Conflict");
        for tenant in [Some(complete().deleting()), None, Some(another())] {
            let world = done(observed(seen(database.clone().seen(), tenant)), &step);
            assert_eq!(plan_database(&world, now()), Step::Idle, "and it stays so");
        }
    }
}

#[test]
fn conflict_message_suggests_a_repair_that_admission_allows() {
    let text = |world| message(&plan_database(&world, now()));
    let recorded = text(with(made().carrying("t2").on_record("t1"), another()));
    let claimed = text(seen(made().seen_with(&["t2"]), Some(tenant())));

    for part in [
        "If spec.tenantRef is wrong, remove it (RBAC verb reopen), then set it to the right tenant",
        "delete the other tenants",
    ] {
        assert!(recorded.contains(part), "{recorded} {claimed}");
        assert!(claimed.contains(part), "{recorded} {claimed}");
    }
    for part in [
        "\"team/orders\" (UID t2); status.tenantRef",
        "status.tenantRef names PostgreSQLTenant \"team/orders\" (UID t1)",
    ] {
        assert!(recorded.contains(part), "{recorded}");
    }
    assert!(
        claimed.contains("status.databaseRef of PostgreSQLTenant \"other/tenantt2\" (UID t2) names this"),
        "{claimed}"
    );
    assert!(recorded.len() < 1024 && claimed.len() < 1024);
}

#[test]
fn nothing_is_dropped_if_two_databases_name_one_tenant() {
    let mut database = made().attempted().deleting();
    database.reclaim_policy = ReclaimPolicy::Delete;
    let captured = |siblings| {
        let world = DatabaseWorld { siblings, ..alone(database.clone()) };
        let step = plan_database(&world, now());
        step.as_write().map(|_| status(&step).release.unwrap().policy.unwrap())
    };
    assert_eq!(captured(vec![]).as_deref(), Some("Delete"));
    assert_eq!(captured(vec!["legacy"]).as_deref(), Some("Retain"));
}

#[test]
fn reopening_archives_the_release_and_keeps_the_instance_uid() {
    let world = alone(unbound(made().released("Retain", true)));
    let step = plan_database(&world, now());
    assert_eq!(write(&step).event.as_ref().unwrap().reason.as_str(), "Reopened");
    let status = status(&step);
    assert_eq!(status.release, None);
    assert_eq!(status.last_release.unwrap().tenant_ref.unwrap().uid, "t1");
    assert_eq!((status.tenant_ref, status.tenant), (None, None));
    assert_eq!(status.instance_uid.as_deref(), Some("i1"));
}

#[test]
fn released_message_has_the_reopen_command() {
    let mut database = made().released("Retain", true);
    database.metadata.name = format!("tenant-{}", "0".repeat(36));
    // Without any sign of data, the advice would be to delete the object.
    database.credential_uid = Some("d0".into());
    let step = plan_database(&alone(database), now());
    assert_eq!(write(&step).event.as_ref().unwrap().reason.as_str(), "Released");
    let text = message(&step);
    assert!(text.ends_with(&format!(": covenant reopen pgdb/tenant-{}", "0".repeat(36))), "{text}");
}

#[test]
fn server_messages_are_sanitized() {
    let world = DatabaseWorld {
        observation: Observation::Failed {
            reason: DatabaseReason::Provisioning,
            message: format!("a\u{1b}[31m\nb{}", "x".repeat(3000)),
        },
        ..alone(unbound(made()))
    };
    let text = message(&plan_database(&world, now()));
    assert!(!text.contains(char::is_control), "{text}");
    assert!(text.len() <= 1024, "{text}");
}

#[test]
fn deleted_import_is_reported_as_retained() {
    let step = plan_database(&alone(available().deleting()), now());
    assert_eq!(write(&step).event.as_ref().unwrap().reason.as_str(), "DatabaseRetained");
}

#[test]
fn a_deleted_database_without_a_record_of_provisioning_says_that_data_may_stay() {
    let step = plan_database(&alone(unbound(made()).deleting()), now());
    assert!(write(&step).event.as_ref().unwrap().message.ends_with("their data and passwords stay."));
}

#[test]
fn claim_is_owned_by_its_database() {
    let step = plan_database(&unclaimed(with(made(), complete())), now());
    let Operation::Create { resource: Resource::Lease, body } = &write(&step).operation else { panic!() };
    let metadata = &body["metadata"];
    assert_eq!(metadata["name"], lease_name(ClaimKind::Database, "i1", "orders"));
    assert_eq!(metadata["labels"][names::CLAIM_LABEL], "database");
    assert_eq!(metadata["annotations"][names::DATABASE_NAME_ANNOTATION], "tenant-t1");
    assert_eq!(metadata["ownerReferences"][0]["uid"], "d1");
    assert_eq!(metadata["ownerReferences"][0]["kind"], "PostgreSQLDatabase");
    assert_eq!(body["spec"]["holderIdentity"], "d1");
}
