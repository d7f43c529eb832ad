//! The Database planner's next step in each scenario.

use super::build::*;
use super::world::*;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::binding::claims::ClaimState;
use crate::controller::database::binding::{Observation, Operation, Status, Step};
use crate::objects::{Database, Tenant};

macro_rules! scenarios {
    ($($name:ident: $world:expr => $step:expr;)+) => {
        $(#[test]
        fn $name() {
            assert_eq!(shown(&plan_database(&$world, now())), $step);
        })+
    };
}

/// A scenario with one Database, whose database name and role name are already reserved. It may have a Tenant.
pub(super) fn seen(seen: Referred, tenant: Option<Tenant>) -> DatabaseWorld {
    DatabaseWorld {
        seen,
        tenant,
        siblings: vec![],
        instance: Some(instance()),
        claims: held(),
        extra_claims: vec![],
        observation: Observation::NotObserved,
    }
}

pub(super) fn with(database: Database, tenant: Tenant) -> DatabaseWorld {
    seen(database.seen(), Some(tenant))
}

pub(super) fn alone(database: Database) -> DatabaseWorld {
    seen(database.seen(), None)
}

pub(super) fn unclaimed(world: DatabaseWorld) -> DatabaseWorld {
    DatabaseWorld { claims: free(), ..world }
}

fn taken(world: DatabaseWorld) -> DatabaseWorld {
    DatabaseWorld { claims: [rival(), rival()], ..world }
}

pub(super) fn observed(world: DatabaseWorld) -> DatabaseWorld {
    DatabaseWorld { observation: verified(), ..world }
}

/// A scenario in which `tenant` asks for a verified Database whose `spec.tenantRef` was removed.
fn asked_for_by(tenant: Tenant) -> DatabaseWorld {
    observed(with(unbound(made()), tenant))
}

pub(super) fn complete() -> Tenant {
    tenant().bound_to("tenant-t1", "d1")
}

fn confirmed(database: Database, instance: &str) -> Database {
    Database { confirmed_instance: Some(instance.to_owned()), ..database }
}

pub(super) fn unbound(database: Database) -> Database {
    Database { tenant_ref: None, ..database }
}

pub(super) fn another() -> Tenant {
    let mut tenant = tenant();
    tenant.metadata.uid = "t2".to_owned();
    tenant
}

scenarios! {
    binding_is_recorded_in_the_status: with(made(), tenant().binding()) => "RecordBinding Bound/ServerNotObserved";
    binding_is_recorded_after_the_tenant_completed_it: with(made(), complete()) => "RecordBinding Bound/ServerNotObserved";
    bound_and_verified: observed(with(made(), complete())) => "RecordBinding Bound/Bound";
    tenant_gone: alone(made()) => "RecordRelease Releasing/Releasing";
    tenant_recreated: with(made(), another()) => "RecordRelease Releasing/Releasing";
    finalizer_is_added_first: with(legacy().carrying("t1"), tenant_for_legacy()) => "AddDatabaseFinalizer";
    claims_are_taken_after_the_finalizer: unclaimed(with(made(), tenant())) => "TakeClaim";
    between_the_claims: DatabaseWorld {
        claims: [ClaimState::Held, ClaimState::Free], ..with(made(), complete())
    } => "TakeClaim";
    claims_held_by_another_database: taken(with(made(), tenant().binding())) => "RecordBinding Bound/Conflict";
    its_tenant_takes_the_claims: unclaimed(with(made(), tenant().binding())) => "Idle";
    takes_the_claims_if_its_tenant_is_blocked: unclaimed(with(made(), tenant().binding().phase("Binding", "AdmissionDenied")))
        => "TakeClaim";
    lease_removed_by_hand: unclaimed(with(made().on_record("t1"), complete())) => "TakeClaim";
    claims_lost_after_binding: taken(with(made().on_record("t1"), complete())) => "RecordBinding Bound/Conflict";
    holder_gone: DatabaseWorld {
        claims: [stale(), ClaimState::Free],
        ..unclaimed(with(made(), complete()))
    } => "DropStaleClaim";

    release_released: alone(made().released("Retain", true)) => "ReportStatus Released/Released";
    deleted_if_released_with_the_delete_policy: alone(Database {
        reclaim_policy: ReclaimPolicy::Delete, ..made().released("Delete", true)
    }) => "DeleteDatabase";
    a_status_alone_deletes_nothing: alone(made().released("Delete", true)) => "ReportStatus Released/Released";
    incomplete_release_alone_deletes_nothing: alone(made().released("Retain", false))
        => "ReportStatus Released/Released";
    unknown_release_policy_retains: alone(Database {
        reclaim_policy: ReclaimPolicy::Delete, ..made().released("Wipe", true)
    }) => "ReportStatus Released/Released";
    half_bound_existing: alone(legacy().carrying("t1").released("Retain", false)) => "AddDatabaseFinalizer";
    half_bound_after_provisioning_began: alone(made().attempted().released("Retain", false))
        => "ReportStatus Released/Released";
    waits_for_a_foreign_finalizer: with(
        made().released("Delete", true), complete().deleting()
    ) => "ReportStatus Releasing/Releasing";
    release_forced: alone(made().on_record("t1")) => "RecordRelease Releasing/Releasing";
    released_while_only_a_foreign_finalizer_keeps_the_tenant: with(made().on_record("t1"), {
        let mut tenant = complete().deleting();
        tenant.metadata.finalizers = vec!["foreign/one".to_owned()];
        tenant
    }) => "RecordRelease Releasing/Releasing";
    terminating_tenant_without_our_finalizer: with(made(), tenant().deleting())
        => "RecordRelease Releasing/Releasing";
    claims_are_taken_before_the_release: unclaimed(with(made(), tenant().deleting())) => "TakeClaim";
    its_tenant_records_the_release_itself: with(made(), tenant().protected().deleting()) => "Idle";
    policy_change_after_the_release_is_ignored: alone(Database {
        reclaim_policy: ReclaimPolicy::Delete, ..made().released("Retain", true)
    }) => "ReportStatus Released/Released";
    release_needs_no_instance: DatabaseWorld { instance: None, ..alone(made().released("Retain", true)) }
        => "ReportStatus Released/Released";

    deleted_while_bound: seen(made().deleting().seen_with(&["t1"]), Some(complete()))
        => "ReportStatus Deleting/DeletionBlocked";
    deletion_is_blocked_if_database_ref_was_cleared: with(
        made().on_record("t1").deleting(), tenant().protected().phase("Bound", "BindingComplete")
    ) => "ReportStatus Deleting/DeletionBlocked";
    deletion_is_blocked_if_both_statuses_were_cleared: with(made().deleting(), tenant().protected())
        => "ReportStatus Deleting/DeletionBlocked";
    deletion_is_blocked_by_the_bound_tenant: with(made().on_record("t1").deleting(), complete())
        => "ReportStatus Deleting/DeletionBlocked";
    deleted_with_a_pending_tenant_and_both_claims: with(
        made().on_record("t1").deleting(), tenant().protected().phase("Pending", "Conflict")
    ) => "ReportStatus Deleting/DeletionBlocked";
    deleted_with_a_pending_tenant_that_acknowledged: with(
        made().on_record("t1").deleting(), tenant().protected().phase("Pending", "DatabaseDeleting")
    ) => "ReportStatus Deleting/DeletionBlocked";
    finalized_if_its_managed_tenant_lost_a_claim: taken(with(
        made().deleting(), tenant().protected().phase("Pending", "Conflict")
    )) => "RemoveDatabaseFinalizer";
    finalized_if_its_tenant_is_bound_elsewhere: with(
        made().deleting(), tenant().bound_to("legacy", "d9")
    ) => "RemoveDatabaseFinalizer";
    finalized_if_its_tenant_never_began_binding: with(made().deleting(), tenant()) => "RemoveDatabaseFinalizer";
    deleted_while_its_tenant_terminates: with(made().deleting().released("Retain", true), complete().deleting())
        => "ReportStatus Deleting/Releasing";
    its_tenant_is_gone: alone(made().deleting().released("Retain", true)) => "RemoveDatabaseFinalizer";
    tenant_ref_removed: with(unbound(made().on_record("t1")), complete()) => "ReportStatus Bound/Conflict";
    tenant_ref_removed_and_tenant_gone: alone(unbound(made().on_record("t1"))) => "ReportStatus Bound/Conflict";
    released_phase_without_tenant_ref_is_a_conflict: alone(unbound(made().phase("Released", "Released")))
        => "ReportStatus Released/Conflict";
    deleted_while_its_tenant_lives: seen(
        unbound(made().on_record("t1")).deleting().seen_with(&["t1"]), Some(complete())
    ) => "ReportStatus Deleting/DeletionBlocked";
    tenant_ref_replaced: with(made().on_record("t2"), tenant()) => "ReportStatus Bound/Conflict";
    replaced_while_it_was_released: alone(made().released("Retain", true).carrying("t2"))
        => "ReportStatus Bound/Conflict";
    replaced_after_it_was_released: alone(
        made().released("Retain", true).phase("Released", "Released").carrying("t2")
    ) => "ReportStatus Released/Conflict";
    replaced_and_the_record_lost: seen(made().seen_with(&["t2"]), Some(tenant()))
        => "ReportStatus Bound/Conflict";
    deletion_unbound: alone(legacy().deleting()) => "Idle";
    deletion_available: DatabaseWorld { instance: None, ..alone(available().deleting()) }
        => "RemoveDatabaseFinalizer";
    deletion_released: alone(made().released("Retain", true).phase("Released", "Released").deleting())
        => "RemoveDatabaseFinalizer";
    delete_before_provisioning_began: alone(made().released("Delete", true).deleting()) => "RemoveDatabaseFinalizer";
    delete_after_provisioning_began: alone(Database {
        reclaim_policy: ReclaimPolicy::Delete, ..made().attempted().released("Delete", true).deleting()
    }) => "ReportStatus Deleting/ConflictOnDelete";
    a_status_alone_drops_nothing: alone(made().attempted().released("Delete", true).deleting())
        => "RemoveDatabaseFinalizer";
    retain_after_provisioning_began: alone(made().attempted().released("Retain", true).deleting())
        => "RemoveDatabaseFinalizer";
    provisioning_began_and_the_tenant_is_gone: alone(made().attempted().on_record("t1").deleting())
        => "RecordRelease Deleting/Releasing";
    finalized_once_its_tenant_acknowledges: with(
        made().deleting(), tenant().binding().phase("Binding", "DatabaseDeleting")
    ) => "RemoveDatabaseFinalizer";
    not_finalized_before_its_tenant_acknowledges: with(made().deleting(), tenant().binding()) => "Idle";
    finalized_if_its_tenant_lost_a_claim: with(made().deleting(), tenant().phase("Pending", "Conflict"))
        => "RemoveDatabaseFinalizer";
    two_for_one_tenant: DatabaseWorld {
        siblings: vec!["legacy"], ..with(made(), complete())
    } => "RecordBinding Bound/Conflict";

    recovery_reopened: alone(unbound(made().released("Retain", true))) => "ArchiveRelease Pending/ServerNotObserved";
    reopened_while_its_tenant_exists: with(unbound(made().released("Retain", true)), complete()) => "ReportStatus Releasing/Conflict";
    reopened_while_its_tenant_terminates: with(unbound(made().released("Retain", true)), complete().deleting())
        => "ReportStatus Releasing/Conflict";
    reopened_twice: alone(unbound(made())) => "ReportStatus Pending/ServerNotObserved";
    verification_fails: DatabaseWorld {
        observation: Observation::Failed {
            reason: DatabaseReason::ImportRefused,
            message: "owner is \u{1b}[31mother".to_owned(),
        },
        ..alone(unbound(made()))
    } => "ReportStatus Pending/ImportRefused";
    restored_first_the_finalizer: alone(legacy().carrying("t1")) => "AddDatabaseFinalizer";
    restored_then_the_claims: unclaimed(alone(made())) => "TakeClaim";
    instance_recreated: {
        let mut database = made().on_record("t1");
        database.status.instance_uid = Some("i0".to_owned());
        with(database, complete())
    } => "RecordBinding Bound/InstanceIdentityChanged";
    instance_recreated_and_status_lost: DatabaseWorld {
        extra_claims: vec!["covenant-claim-elsewhere"], ..with(made(), complete())
    } => "RecordBinding Bound/InstanceIdentityChanged";
    claims_are_taken_on_a_recreated_instance: {
        let mut database = made().on_record("t1");
        database.status.instance_uid = Some("i0".to_owned());
        unclaimed(with(database, complete()))
    } => "TakeClaim";
    unbound_database_takes_claims_on_a_recreated_instance: {
        let mut database = available();
        database.status.instance_uid = Some("i0".to_owned());
        unclaimed(alone(database))
    } => "TakeClaim";
    claim_is_lost_on_a_recreated_instance: {
        let mut database = made().on_record("t1");
        database.status.instance_uid = Some("i0".to_owned());
        taken(with(database, complete()))
    } => "RecordBinding Bound/InstanceIdentityChanged";
    recovery_confirmed: {
        let mut database = confirmed(made().on_record("t1"), "i1");
        database.status.instance_uid = Some("i0".to_owned());
        with(database, complete())
    } => "RecordBinding Bound/ServerNotObserved";
    confirmed_and_the_record_lost: DatabaseWorld {
        extra_claims: vec!["covenant-claim-elsewhere"],
        ..with(confirmed(made(), "i1"), complete())
    } => "RecordBinding Bound/ServerNotObserved";
    another_instance_was_confirmed: {
        let mut database = confirmed(made().on_record("t1"), "i2");
        database.status.instance_uid = Some("i0".to_owned());
        with(database, complete())
    } => "RecordBinding Bound/InstanceIdentityChanged";
    released_is_idle: {
        let world = alone(made().released("Retain", true));
        done(world.clone(), &plan_database(&world, now()))
    } => "Idle";
    released_phase_is_kept_if_the_claims_are_lost: taken(alone(made().released("Retain", true))) => "ReportStatus Released/Conflict";

    forged_available: alone(available()) => "ReportStatus Pending/ServerNotObserved";
    forged_available_phase_with_a_recorded_tenant: {
        let mut database = unbound(made().on_record("t1"));
        database.status.phase = Some("Available".to_owned());
        observed(alone(database))
    } => "ReportStatus Bound/Conflict";
    forged_status_tenant_ref_is_corrected: with(made().on_record("t9"), complete())
        => "RecordBinding Bound/ServerNotObserved";
    forged_release: with(made().released("Delete", true), complete()) => "RecordBinding Bound/ServerNotObserved";
    status_lost: alone(unbound(made())) => "ReportStatus Pending/ServerNotObserved";
    status_and_tenant_ref_lost: observed(seen(unbound(made()).seen_with(&["t1"]), None))
        => "ReportStatus Pending/Conflict";

    new_and_unobserved: unclaimed(alone(legacy())) => "ReportStatus Pending/ServerNotObserved";
    verified_first_the_finalizer: observed(unclaimed(alone(legacy()))) => "AddDatabaseFinalizer";
    verified_then_the_claims: observed(unclaimed(alone(unbound(made())))) => "TakeClaim";
    verified_and_taken: observed(taken(alone(unbound(made())))) => "ReportStatus Pending/Conflict";
    verified_and_free: observed(alone(unbound(made()))) => "ReportStatus Available/Available";
    not_available_while_a_completion_may_be_in_flight: asked_for_by(tenant().binding()) => "Wait";
    pending_tenant_does_not_block_available: asked_for_by(tenant().protected().phase("Pending", "NotAvailable"))
        => "ReportStatus Available/Available";
    terminating_tenant_does_not_block_available: asked_for_by(tenant().binding().deleting()) => "ReportStatus Available/Available";
    available_database_stays_available: observed(with(available(), tenant_for_legacy().binding()))
        => "Idle";
    restart_before_anything_was_observed: DatabaseWorld {
        observation: Observation::NotYet, ..alone(available())
    } => "Idle";
    own_database_of_the_instance: observed(DatabaseWorld {
        instance: connected_to(&legacy().database), ..alone(legacy())
    }) => "ReportStatus Pending/InvalidSpec";
    instance_missing: DatabaseWorld { instance: None, ..alone(legacy()) }
        => "ReportStatus Pending/InstanceNotFound";
    invalid_spec: alone(Database { spec_errors: Some("spec.database: bad".to_owned()), ..legacy() })
        => "ReportStatus Pending/InvalidSpec";
    database_with_an_invalid_spec_is_still_released: alone(Database { spec_errors: Some("bad".to_owned()), ..made() })
        => "RecordRelease Releasing/Releasing";
    tenant_ref_without_a_uid: {
        let mut database = made();
        database.tenant_ref.as_mut().unwrap().uid = String::new();
        alone(database)
    } => "ReportStatus Bound/Conflict";
}

pub(super) fn status(step: &Step) -> crate::api::postgresql_database::PostgreSQLDatabaseStatus {
    let Operation::ReplaceStatus { status, .. } = &write(step).operation else { panic!("{step:?}") };
    let Status::Database(status) = status else { panic!("{step:?}") };
    status.as_ref().clone()
}

pub(super) fn done(mut world: DatabaseWorld, step: &Step) -> DatabaseWorld {
    world.seen.database.status = status(step);
    world
}
