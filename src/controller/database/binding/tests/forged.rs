//! Statuses that were emptied or forged. They never grant more than a new object would get, and cost at most a Database object
//! that has nothing on a server.

use super::build::*;
use super::databases::{self, complete};
use super::tenants::{alone, claimed, role_taken, wanting_legacy, with};
use super::world::*;
use crate::api::names;
use crate::controller::database::binding::claims::Standing;
use crate::controller::database::binding::objects::tenant_database;
use crate::controller::database::binding::{Database, Observation, Tenant};

/// Both are as a complete binding leaves them, but for their statuses.
fn both_emptied() -> TenantWorld {
    claimed(with(tenant().protected(), made()))
}

#[test]
fn a_binding_whose_both_statuses_were_emptied_is_put_back_at_once() {
    assert_eq!(tenant_step(&both_emptied()), "CompleteBinding Bound/BindingComplete");
    // Through Binding it would look as if it had never been complete, and a Database that is deleted just then would go.
    let gone = TenantWorld { instance: None, ..both_emptied() };
    assert_eq!(
        tenant_step(&gone),
        "BeginBinding Binding/Binding",
        "without an Instance there are no claims to go by"
    );
    let taken = role_taken(both_emptied(), Standing::Free);
    assert_eq!(tenant_step(&taken), "BeginBinding Binding/Binding");
}

/// What a Tenant gets that was bound to a Database that is gone, and whose whole status was emptied then. Nothing is left of the
/// binding but our finalizer, which a pass leaves too that was killed after AddTenantFinalizer, and which an object has that was restored
/// from a backup; so it cannot be refused what those get. It gets just what a new Tenant gets that asks for the same, which
/// whoever made it could make at any time.
#[test]
fn an_emptied_tenant_gets_what_a_new_one_would_get() {
    let free_legacy = || available().seen();
    let worlds: [fn(Tenant) -> TenantWorld; 10] = [
        alone,
        |tenant| role_taken(alone(tenant), Standing::Free),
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
    // While a trace is left, on either side, it gets nothing.
    let owed = world(tenant().protected().asking_for_legacy(), vec![free_legacy()]);
    assert_ne!(tenant_step(&owed), "BindDatabase");
}

/// A Tenant that is bound, and whose status somebody makes look as if its binding had not got that far while its Database is being
/// deleted: this is what a crash before CompleteBinding leaves, when that Database has to go. So the object goes. What was begun
/// on a server does not: it is recorded, and then only the end of the Tenant lets it go.
#[test]
fn a_forged_status_may_cost_the_object_and_nothing_on_a_server() {
    let forged = || tenant().binding().phase("Binding", "DatabaseDeleting");
    let step = |database| shown(&plan_database(&databases::with(database, forged()), now()));
    assert_eq!(step(made().on_record("t1").deleting()), "RemoveDatabaseFinalizer");
    assert_eq!(step(made().on_record("t1").attempted().deleting()), "ReportStatus Deleting/DeletionBlocked");
}

#[test]
fn a_record_that_names_another_database_is_a_conflict_on_both_sides() {
    let forged = tenant().bound_to("legacy", "d9");
    let own = || made().on_record("t1").seen();
    // Whether the other one is there or not: the data of this Tenant is, so nothing is lost.
    for databases in [vec![own()], vec![own(), available().seen_with(&["t1"])]] {
        let step = plan_tenant(&claimed(world(forged.clone(), databases)), now());
        assert_eq!(shown(&step), "ReportStatus Bound/Conflict");
        let text = message(&step);
        assert!(
            text.contains(&tenant_database("t1"))
                && text.contains("status.databaseRef of this tenant names PostgreSQLDatabase \"legacy\""),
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
    assert!(text.contains("its end releases the database") && text.len() < 1024, "{text}");
}

/// `spec.tenantRef` was put back past the webhook with the right UID and the names of somebody else. A read at that place finds
/// nobody; but the Tenant lives.
#[test]
fn a_tenant_at_another_place_is_not_gone() {
    let mut database = made().on_record("t1");
    database.reclaim_policy = ReclaimPolicy::Delete;
    database.tenant_ref.as_mut().unwrap().name = "elsewhere".to_owned();
    let step = plan_database(&databases::seen(database.clone().seen_with(&["t1"]), None), now());
    assert_eq!(shown(&step), "ReportStatus Bound/Conflict");
    let text = message(&step);
    assert!(
        text.contains("status.databaseRef of PostgreSQLTenant \"other/tenantt1\" (UID t1) names")
            && text.len() < 1024,
        "{text}"
    );
    // Its end is what releases the Database, as its message says.
    let going = complete().deleting();
    assert!(going.metadata.has_finalizer(names::TENANT_FINALIZER));
    let step = plan_tenant(&with(going, database), now());
    assert_eq!(shown(&step), "RecordRelease Releasing/Releasing");
    let world: DatabaseWorld = databases::alone(made().released("Retain", true));
    assert_eq!(shown(&plan_database(&world, now())), "ReportStatus Released/Released");
}
