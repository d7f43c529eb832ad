//! Tests what the Tenant planner writes, and that it does not repeat a write.

use super::build::*;
use super::tenants::{after, alone, bound, claimed, other, refused, role_taken, wanting_legacy, with};
use super::world::*;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::api::refs::DatabaseIdentity;
use crate::api::{Kind, names};
use crate::controller::database::binding::claims::ClaimState;
use crate::controller::database::binding::{
    Delivery, Observation, Operation, Outcome, Status, Step, StepName, Withdrawal,
};
use crate::objects::{Database, Resource};
use crate::rules::Installation;

/// Returns the scenario with the step's status write applied to its Tenant.
fn done(mut world: TenantWorld, step: &Step) -> TenantWorld {
    let Operation::ReplaceStatus { status, .. } = &write(step).operation else { panic!("{step:?}") };
    let Status::Tenant(status) = status else { panic!("{step:?}") };
    world.tenant.status = status.as_ref().clone();
    world
}

#[test]
fn adding_the_finalizer_keeps_other_finalizers() {
    let mut tenant = tenant();
    tenant.metadata.finalizers.push("foreign/one".to_owned());
    let step = plan_tenant(&alone(tenant), now());
    let Operation::Update { object, finalizers, tenant_ref: None } = &write(&step).operation else {
        panic!()
    };
    assert_eq!(*finalizers, ["foreign/one", names::TENANT_FINALIZER]);
    assert_eq!((object.uid.as_str(), object.resource_version.as_str()), ("t1", "7"));
}

#[test]
fn begin_binding_freezes_the_names_that_were_read() {
    let mut tenant = tenant().binding();
    tenant.status.database = Some("before".to_owned());
    let world = alone(tenant);
    let step = plan_tenant(&world, now());
    assert_eq!(shown(&step), "BeginBinding Binding/Binding");
    let tenant = done(world, &step).tenant;
    assert_eq!(tenant.status.database.as_deref(), Some("orders"));
}

#[test]
fn after_the_completion_nothing_more_is_written() {
    let world = claimed(with(tenant().binding(), made()));
    let step = plan_tenant(&world, now());
    let event = write(&step).event.as_ref().unwrap();
    assert_eq!((event.reason.as_str(), event.reason.is_warning()), ("Bound", false));
    let world = done(world, &step);
    assert_eq!(tenant_step(&world), "Idle");
    let later = "2027-01-01T00:00:00Z".parse().unwrap();
    assert_eq!(plan_tenant(&world, later), Step::Idle, "time alone writes nothing");
    let tenant = world.tenant;
    let record = DatabaseIdentity { name: "tenant-t1".to_owned(), uid: "d1".to_owned() };
    assert_eq!(tenant.status.database_ref, Some(record));
}

#[test]
fn after_a_409_the_newer_version_is_written() {
    let mut tenant = tenant().binding();
    tenant.metadata.resource_version = "8".to_owned();
    let step = plan_tenant(&claimed(with(tenant, made())), now());
    let Operation::ReplaceStatus { object, .. } = &write(&step).operation else { panic!() };
    assert_eq!((object.uid.as_str(), object.resource_version.as_str()), ("t1", "8"));
}

#[test]
fn conflict_message_lists_the_differing_fields() {
    let squatter = Database { login_role: "x".to_owned(), tenant_ref: None, ..made() };
    let text = message(&plan_tenant(&with(tenant(), squatter), now()));
    assert!(text.contains("differs in spec.tenantRef, spec.loginRole"), "{text}");
}

#[test]
fn reported_refusal_is_not_written_again() {
    let world = after(StepName::CreateDatabase, refused(), alone(tenant().binding()));
    let step = plan_tenant(&world, now());
    assert!(message(&step).contains("exceeded quota"));
    let world = done(world, &step);
    let pending = &world.tenant;
    assert_eq!(pending.status.database, None, "the names are free again");
    assert_eq!(tenant_step(&world), "Wait");
}

#[test]
fn binding_is_guarded_by_the_planned_version() {
    let step = plan_tenant(&wanting_legacy(tenant_for_legacy().binding(), available()), now());
    let Operation::Update { object, tenant_ref: Some(bound), finalizers } = &write(&step).operation else {
        panic!()
    };
    assert_eq!((object.uid.as_str(), object.resource_version.as_str()), ("d9", "7"));
    assert_eq!(*bound, tenant_ref("t1"));
    assert_eq!(*finalizers, [names::DATABASE_FINALIZER]);
}

#[test]
fn new_database_is_created_with_tenant_ref_and_finalizer() {
    let step = plan_tenant(&alone(tenant().binding()), now());
    let Operation::Create { resource: Resource::Database, body } = &write(&step).operation else { panic!() };
    assert_eq!(body["metadata"]["name"], "tenant-t1");
    assert_eq!(body["metadata"]["finalizers"][0], names::DATABASE_FINALIZER);
    assert_eq!(body["metadata"].get("ownerReferences"), None);
    assert_eq!(body["metadata"]["labels"][names::TENANT_UID_LABEL], "t1");
    assert_eq!(
        body["spec"]["tenantRef"],
        serde_json::json!({"namespace": "team", "name": "orders", "uid": "t1"})
    );
    assert_eq!(body["spec"]["source"], "Provision");
    assert_eq!(body["spec"]["reclaimPolicy"], "Retain");
    let findings = crate::rules::shape(Kind::PostgreSQLDatabase, body, &Installation::default());
    assert!(findings.is_empty(), "{findings:?}");
}

#[test]
fn conflict_is_reported_once_and_names_no_other_tenant() {
    let world = role_taken(with(tenant().binding(), made().deleting()), ClaimState::Free);
    let step = plan_tenant(&world, now());
    let text = message(&step);
    for part in ["Covenant cannot reserve role \"orders\"", "is taken", ". It is unclear ", ". To check "] {
        assert!(text.contains(part), "{text}");
    }
    assert!(!text.contains("d5"), "{text}");
    assert!(text.contains("spec.provision.loginRole"), "{text}");

    let existing = with(tenant().binding().asking_for_legacy(), legacy().carrying("t1").deleting());
    let text = message(&plan_tenant(&role_taken(existing, ClaimState::Free), now()));
    assert!(!text.contains("spec.provision"), "{text}");
    assert!(text.contains("ask the platform team"), "{text}");

    let pending = done(world, &step).tenant;
    assert_eq!(
        tenant_step(&role_taken(alone(pending), ClaimState::Free)),
        "Idle",
        "once the Database is gone"
    );
}

/// The `policy` and `completed` fields of the `status.release` that the step writes.
fn release(step: &Step) -> (String, Option<bool>) {
    let Operation::ReplaceStatus { object, status } = &write(step).operation else { panic!("{step:?}") };
    let Status::Database(status) = status else { panic!("{step:?}") };
    assert_eq!(object.resource_version, "7");
    let release = status.release.clone().unwrap();
    assert_eq!(release.tenant_ref.unwrap().uid, "t1");
    assert_eq!(release.released_at.as_deref(), Some("2026-10-10T08:30:00Z"));
    (release.policy.unwrap(), release.completed)
}

#[test]
fn release_records_policy_and_completion() {
    let policy = |reclaim_policy, database: Database| Database { reclaim_policy, ..database };
    let complete = tenant().bound_to("tenant-t1", "d1").deleting();
    let half = tenant().binding().deleting();
    let half_of_legacy = tenant_for_legacy().binding().deleting();

    for (tenant, database, expected) in [
        (&complete, policy(ReclaimPolicy::Delete, made().on_record("t1")), ("Delete", Some(true))),
        (&complete, policy(ReclaimPolicy::Retain, made().on_record("t1")), ("Retain", Some(true))),
        (&half, policy(ReclaimPolicy::Delete, made()), ("Delete", Some(false))),
        // The Database's status says that the binding finished, but the Tenant's phase is still Binding. The statuses
        // disagree, so `status.release.completed` must stay unset.
        (&half, policy(ReclaimPolicy::Retain, made().on_record("t1")), ("Retain", None)),
        // The Tenant asked for an existing Database and was deleted before the binding finished. The data never belonged to
        // the Tenant, so it is retained despite the policy Delete.
        (&half_of_legacy, policy(ReclaimPolicy::Delete, legacy().carrying("t1")), ("Retain", Some(false))),
        // The Tenant's status names a Database with another UID, so ownership is unclear and this one is retained.
        (
            &tenant().bound_to("tenant-t1", "d0").deleting(),
            policy(ReclaimPolicy::Delete, made()),
            ("Retain", None),
        ),
    ] {
        let step = plan_tenant(&with(tenant.clone(), database), now());
        assert_eq!(release(&step), (expected.0.to_owned(), expected.1));
    }
}

#[test]
fn only_the_recorded_database_is_deleted() {
    let delete = |database: Database| Database { reclaim_policy: ReclaimPolicy::Delete, ..database };
    let tenant = tenant().bound_to("tenant-t1", "d1").deleting();
    let (other, own) = (delete(legacy().carrying("t1")), delete(made()));
    let step = plan_tenant(&world(tenant.clone(), vec![own.clone().seen(), other.clone().seen()]), now());
    assert_eq!(release(&step), ("Retain".to_owned(), None), "legacy comes first by name");
    let other = other.released("Retain", true);
    let step = plan_tenant(&world(tenant.clone(), vec![own.clone().seen(), other.clone().seen()]), now());
    assert_eq!(release(&step), ("Delete".to_owned(), Some(true)));
    let own = own.released("Delete", true);
    assert_eq!(tenant_step(&world(tenant, vec![own.seen(), other.seen()])), "RemoveTenantFinalizer");
}

#[test]
fn removing_the_finalizer_keeps_other_finalizers() {
    let mut tenant = tenant().binding().deleting();
    tenant.metadata.finalizers.push("foregroundDeletion".to_owned());
    let step = plan_tenant(&alone(tenant), now());
    let Operation::Update { finalizers, .. } = &write(&step).operation else { panic!() };
    assert_eq!(*finalizers, ["foregroundDeletion"]);
}

#[test]
fn binding_stays_incomplete_after_a_failed_withdrawal() {
    let world =
        TenantWorld { withdrawal: Withdrawal::Unknown, ..with(tenant().binding().deleting(), made()) };
    let mut world = done(world.clone(), &plan_tenant(&world, now()));
    assert_eq!(tenant_step(&world), "Wait", "that it cannot be removed is said once");
    world.withdrawal = Withdrawal::Done;
    assert_eq!(release(&plan_tenant(&world, now())), ("Retain".to_owned(), Some(false)));
}

#[test]
fn refused_release_step_is_reported_once() {
    let terminating = || tenant().bound_to("tenant-t1", "d1").phase("Releasing", "Releasing").deleting();
    let world = || with(terminating(), made().released("Retain", true));
    assert_eq!(tenant_step(&after(StepName::RemoveTenantFinalizer, Outcome::Unavailable, world())), "Wait");
    let refused = after(StepName::RemoveTenantFinalizer, refused(), world());
    let step = plan_tenant(&refused, now());
    assert!(
        message(&step).contains("needed to delete the tenant was refused: exceeded quota"),
        "{}",
        message(&step)
    );
    assert_eq!(tenant_step(&done(refused, &step)), "Wait", "it is said once");
}

#[test]
fn delivery_is_withdrawn_before_the_release() {
    let world = with(tenant().bound_to("tenant-t1", "d1").deleting(), made().on_record("t1"));
    let step = |withdrawal| tenant_step(&TenantWorld { withdrawal, ..world.clone() });
    assert_eq!(step(Withdrawal::Due), "Act(Withdraw)");
    assert_eq!(step(Withdrawal::Unknown), "ReportStatus Releasing/Releasing");
    assert_eq!(step(Withdrawal::Done), "RecordRelease Releasing/Releasing");
}

#[test]
fn unbindable_database_has_one_message_for_every_cause() {
    let text = |world: &TenantWorld| message(&plan_tenant(world, now()));
    let missing = text(&alone(tenant_for_legacy()));
    assert!(
        missing
            .starts_with("Covenant cannot bind PostgreSQLDatabase \"legacy\": it does not exist, or is not")
    );
    assert!(missing.ends_with("covenant explain NotAvailable."), "{missing}");
    assert!(missing.len() <= 300, "{missing}");

    let mut released = other().phase("Released", "Released");
    assert!(text(&wanting_legacy(tenant_for_legacy(), released.clone())).ends_with(
        "covenant hand-back pgdb/legacy. To start empty instead, see docs/databases/delete.md#start-empty."
    ));
    let mut taken = other();
    assert!(
        text(&wanting_legacy(tenant_for_legacy(), taken.clone()))
            .contains("hand it back once it is Released")
    );

    taken.tenant_ref.as_mut().unwrap().namespace = "other".to_owned();
    released.tenant_ref.as_mut().unwrap().namespace = "other".to_owned();
    for database in [legacy(), taken, released, legacy().deleting()] {
        assert_eq!(text(&wanting_legacy(tenant_for_legacy(), database)), missing);
    }
    assert_eq!(text(&world(tenant_for_legacy(), vec![available().seen_with(&["t2"])])), missing);
}

#[test]
fn bound_tenant_gets_advice_that_it_can_follow() {
    let taken = role_taken(bound(), ClaimState::Held);
    let lost = message(&plan_tenant(&taken, now()));
    // A Tenant that already has a Database cannot change its role name, so the message must not suggest that.
    assert!(lost.contains("role \"orders\""), "{lost}");
    assert!(!lost.contains("choose another name"), "{lost}");
    assert!(lost.contains("stays bound"), "{lost}");
    assert!(!lost.contains("d5"), "{lost}");

    let emptied =
        message(&plan_tenant(&alone(tenant().protected().phase("Bound", "BindingComplete")), now()));
    assert!(emptied.contains("delete this tenant and make a new one"), "{emptied}");
    assert!(emptied.contains("put the tenant back into its spec.tenantRef"), "{emptied}");

    for text in [lost, emptied] {
        for part in ["Covenant cannot ", ": ", ". It is unclear ", " to check "] {
            assert!(text.contains(part), "{text}");
        }
    }
}

#[test]
fn database_lost_is_kept_while_the_server_is_unobserved() {
    for reason in ["DatabaseLost", "CredentialRefused"] {
        for observation in [Observation::NotYet, Observation::Unreachable { message: "no answer".to_owned() }]
        {
            let tenant = tenant().bound_to("tenant-t1", "d1").phase("Bound", reason);
            let delivery = Delivery::Delivered {
                secret: "orders".to_owned(),
                credential_url: None,
                answered: Requests::default(),
                login: None,
                has_earlier_endpoint: false,
            };
            let world = claimed(with(tenant, made().on_record("t1")));
            let world = TenantWorld { observation, delivery, ..world };
            assert_eq!(tenant_step(&world), format!("ReportStatus Bound/{reason}"));
        }
    }
}

/// After an extension is added, the Tenant may be reconciled before the Database has installed it. Reporting
/// `ExtensionNotAvailable` at that point would fail a GitOps sync.
#[test]
fn a_new_extension_is_pending_until_the_server_was_asked() {
    let mut tenant = tenant().bound_to("tenant-t1", "d1");
    tenant.extensions = vec!["pgcrypto".to_owned()];
    let delivery = Delivery::Delivered {
        secret: "orders".to_owned(),
        credential_url: None,
        answered: Requests::default(),
        login: None,
        has_earlier_endpoint: false,
    };
    let world = claimed(with(tenant, made().on_record("t1")));
    let world = TenantWorld { observation: verified(), delivery, ..world };
    assert_eq!(tenant_step(&world), "ReportStatus Provisioning/ExtensionPending");
}

#[test]
fn the_settled_states_are_idle() {
    for world in vec![
        alone(tenant().protected().phase("Bound", "BindingComplete")),
        alone(tenant().protected().phase("Lost", "DatabaseLost")),
        role_taken(bound(), ClaimState::Held),
        claimed(with(tenant().protected().phase("Pending", "Conflict"), made().on_record("t1").deleting())),
        alone(tenant_for_legacy()),
        wanting_legacy(tenant_for_legacy(), other()),
        alone(tenant().bound_to("tenant-t1", "d1")),
        with(tenant().bound_to("tenant-t1", "d1"), made().carrying("t2")),
        bound(),
    ] {
        let step = plan_tenant(&world, now());
        assert_eq!(tenant_step(&done(world, &step)), "Idle");
    }
}
