//! Tests that a user gains nothing by clearing or forging a status. The worst that can happen is that the controller deletes
//! a Database that has no data yet.

use super::build::*;
use super::databases::{self, complete};
use super::tenants::{alone, claimed, role_taken, wanting_legacy, with};
use super::world::*;
use crate::api::names;
use crate::controller::database::binding::Observation;
use crate::controller::database::binding::claims::ClaimState;
use crate::objects::{Database, Tenant, tenant_database};

/// A Tenant and a Database that were bound, and whose statuses were then both cleared.
fn both_emptied() -> TenantWorld {
    claimed(with(tenant().protected(), made()))
}

#[test]
fn binding_is_restored_directly_if_both_statuses_were_cleared() {
    assert_eq!(tenant_step(&both_emptied()), "CompleteBinding Bound/BindingComplete");
    // With both statuses cleared, the controller recognizes the old binding by the Database's Leases, which reserve its
    // database and role names. Below, the Leases cannot be looked up, or another Database holds one. The Tenant must then
    // start again in the phase Binding.
    let gone = TenantWorld { instance: None, ..both_emptied() };
    assert_eq!(
        tenant_step(&gone),
        "BeginBinding Binding/Binding",
        "without an Instance there are no claims to go by"
    );
    let taken = role_taken(both_emptied(), ClaimState::Free);
    assert_eq!(tenant_step(&taken), "BeginBinding Binding/Binding");
}

/// The controller treats a Tenant as new if the Tenant has lost both its Database and its status. Only the finalizer
/// remains, just as after a crash or a restore from backup. This is harmless, because the team could create a new Tenant
/// anyway.
#[test]
fn tenant_with_a_cleared_status_is_treated_as_new() {
    let free_legacy = || available().seen();
    let worlds: [fn(Tenant) -> TenantWorld; 10] = [
        alone,
        |tenant| role_taken(alone(tenant), ClaimState::Free),
        |tenant| TenantWorld { instance: None, ..alone(tenant) },
        |tenant| TenantWorld { is_terminating: true, ..alone(tenant) },
        |tenant| with(tenant, Database { tenant_ref: None, ..made() }),
        |tenant| with(tenant, made().carrying("t2")),
        |tenant| wanting_legacy(tenant.asking_for_legacy(), available()),
        |tenant| wanting_legacy(tenant.asking_for_legacy(), available().carrying("t2").on_record("t2")),
        |tenant| wanting_legacy(tenant.asking_for_legacy(), available().on_record("t1")),
        |tenant| TenantWorld {
            observation: Observation::NotObserved,
            ..wanting_legacy(tenant.asking_for_legacy(), available())
        },
    ];

    for (number, world) in worlds.into_iter().enumerate() {
        let emptied = tenant_step(&world(tenant().protected()));
        let new = match tenant_step(&world(tenant())).as_str() {
            "AddTenantFinalizer" => "BeginBinding Binding/Binding".to_owned(),
            step => step.to_owned(),
        };
        assert_eq!(emptied, new, "world {number}");
    }

    // A leftover finalizer does not let the Tenant bind an Available Database straight away.
    let owed = world(tenant().protected().asking_for_legacy(), vec![free_legacy()]);
    assert_ne!(tenant_step(&owed), "BindDatabase");
}

/// A forged Tenant status must not cause data loss. Here a bound Tenant is forged to look as if its binding never finished,
/// while its Database is being deleted. The deletion may go ahead only if provisioning has not begun.
#[test]
fn forged_status_can_lose_only_an_unprovisioned_database() {
    let forged = || tenant().binding().phase("Binding", "DatabaseDeleting");
    let step = |database| shown(&plan_database(&databases::with(database, forged()), now()));
    assert_eq!(step(made().on_record("t1").deleting()), "RemoveDatabaseFinalizer");
    assert_eq!(step(made().on_record("t1").attempted().deleting()), "ReportStatus Deleting/DeletionBlocked");
}

#[test]
fn a_record_that_names_another_database_is_a_conflict_on_both_sides() {
    let forged = tenant().bound_to("legacy", "d9");
    let own = || made().on_record("t1").seen();

    // The forged `status.databaseRef` names the Database `legacy`, which exists only in the second case. Both cases must
    // report Conflict, not Lost, because the Tenant's real Database still exists.
    for databases in [vec![own()], vec![own(), available().seen_with(&["t1"])]] {
        let step = plan_tenant(&claimed(world(forged.clone(), databases)), now());
        assert_eq!(shown(&step), "ReportStatus Bound/Conflict");
        let text = message(&step);
        assert!(text.contains(&tenant_database("t1")), "{text}");
        assert!(
            text.contains("status.databaseRef of this tenant names PostgreSQLDatabase \"legacy\""),
            "{text}"
        );
    }

    let step = plan_database(&databases::with(made().on_record("t1"), forged), now());
    assert_eq!(shown(&step), "RecordBinding Bound/Conflict");
    let text = message(&step);
    assert!(
        text.contains("status.databaseRef of that tenant names PostgreSQLDatabase \"legacy\" instead"),
        "{text}"
    );
    assert!(text.contains("which makes the database Released"), "{text}");
    assert!(text.len() < 1024, "{text}");
}

/// `spec.tenantRef` was edited, bypassing admission, to have the right UID but the wrong name. Looking the Tenant up by name
/// fails, but the Tenant still exists. The Database must not be treated as if its Tenant had been deleted.
#[test]
fn tenant_ref_with_a_wrong_name_does_not_release() {
    let mut database = made().on_record("t1");
    database.reclaim_policy = ReclaimPolicy::Delete;
    database.tenant_ref.as_mut().unwrap().name = "elsewhere".to_owned();

    let step = plan_database(&databases::seen(database.clone().seen_with(&["t1"]), None), now());
    assert_eq!(shown(&step), "ReportStatus Bound/Conflict");
    let text = message(&step);
    assert!(
        text.contains("status.databaseRef of PostgreSQLTenant \"other/tenantt1\" (UID t1) names"),
        "{text}"
    );
    assert!(text.len() < 1024, "{text}");

    // The Conflict message says that deleting the Tenant ends its link to the Database. Check that this is true.
    let terminating = complete().deleting();
    assert!(terminating.metadata.has_finalizer(names::TENANT_FINALIZER));
    let step = plan_tenant(&with(terminating, database), now());
    assert_eq!(shown(&step), "RecordRelease Releasing/Releasing");

    let world: DatabaseWorld = databases::alone(made().released("Retain", true));
    assert_eq!(shown(&plan_database(&world, now())), "ReportStatus Released/Released");
}
