//! Tests that data survives accidents: nothing is dropped when the CRDs are deleted, and a retained database can be handed
//! back to a recreated Tenant.

use super::build::*;
use super::simulation::{Simulation, SimulationConfig};
use super::world::{Referred, TenantWorld, database_step, held, rival, world};
use crate::api::conditions::ConditionStatus;
use crate::controller::database::binding::{
    self, Context, Crds, Graph, Object, Observation, Operation, ReadyEvidence, Status, Step, Withdrawal,
};
use crate::objects::{Database, Resource, Target, Tenant};

fn to_be_dropped() -> Database {
    Database { reclaim_policy: ReclaimPolicy::Delete, ..made().on_record("t1").attempted() }
}

fn context(crds: Crds) -> Context {
    Context { crds, observation: Observation::Due, withdrawal: Withdrawal::Done, ..Context::default() }
}

fn graph(database: &Database) -> Graph {
    let mut graph = Graph::default();
    graph.put(Object::Instance(instance().into()));
    graph.put(Object::Database(database.clone().into()));
    graph
}

/// The reclaim policy that the step writes to `status.release`, or a summary of any other step.
fn captured(step: &Step) -> String {
    match step.as_write().map(|write| &write.operation) {
        Some(Operation::ReplaceStatus { status: Status::Database(status), .. }) => {
            status.release.clone().unwrap().policy.unwrap()
        }
        _ => shown(step),
    }
}

#[test]
fn release_records_delete_only_if_the_crds_are_installed() {
    let (tenant, graph) = (tenant().bound_to("tenant-t1", "d1").deleting(), graph(&to_be_dropped()));
    for (crds, expected) in [
        (Crds::NotRead, "Act(ReadCrds)"),
        (Crds::Unreadable, "ReportStatus Releasing/Releasing"),
        (Crds::Deleted, "Retain"),
        (Crds::Installed, "Delete"),
    ] {
        let step = binding::tenant::plan(&tenant, &graph, &context(crds), &ReadyEvidence::default(), now());
        assert_eq!(captured(&step), expected);
    }
}

#[test]
fn deleted_database_is_dropped_only_if_the_crds_are_installed() {
    let database = to_be_dropped().released("Delete", true).deleting();
    for (crds, expected) in [
        (Crds::NotRead, "Act(ReadCrds)"),
        (Crds::Unreadable, "ReportStatus Deleting/DeletionBlocked"),
        (Crds::Deleted, "RemoveDatabaseFinalizer"),
        (Crds::Installed, "ReportStatus Deleting/Dropping"),
    ] {
        assert_eq!(shown(&database_step(&database, &graph(&database), &context(crds), now())), expected);
    }
}

const CALM: SimulationConfig =
    SimulationConfig { faults: 0, interruptions: 0, tampering: false, verified: true, lagging: false };

fn settle(simulation: &mut Simulation) {
    assert!((0..50).any(|_| !simulation.round()), "{:#?}", simulation.log);
}

/// Sets up a simulation in which a Tenant was force-deleted and replaced by `successor`. The old Tenant's Database is
/// Released and has the policy Delete. Its `hand-back` annotation asks the controller to give it to `successor`.
///
/// Returns the simulation and the Database's name.
fn replaced_by(seed: u64, successor: Tenant) -> (Simulation, String) {
    let mut simulation = Simulation::new(seed, CALM);
    simulation.server.create_tenant(tenant());
    settle(&mut simulation);
    let name = simulation.server.databases.keys().next().unwrap().clone();
    simulation.server.edit_database(&name, |database| database.reclaim_policy = ReclaimPolicy::Delete);
    simulation.server.tenants.clear();
    simulation.server.create_tenant(successor);
    settle(&mut simulation);
    assert_eq!(simulation.server.databases[&name].status.phase.as_deref(), Some("Released"));
    simulation.server.edit_database(&name, |database| database.wants_hand_back = true);
    (simulation, name)
}

#[test]
fn a_hand_back_survives_crashes_failed_requests_and_lost_replies() {
    for seed in 0..100 {
        let (mut simulation, name) = replaced_by(seed, tenant());

        (simulation.config.faults, simulation.crash_after_writes) = (15, 1);
        for _ in 0..seed % 12 {
            simulation.round();
        }
        (simulation.config.faults, simulation.crash_after_writes) = (0, 16);
        settle(&mut simulation);

        let (database, tenant) =
            (&simulation.server.databases[&name], &simulation.server.tenants["team/orders"]);
        assert!(tenant.records(database), "{:#?}", simulation.log);
        assert!(database.is_assigned_to(&tenant.metadata.uid), "{:#?}", simulation.log);
        assert!(!database.wants_hand_back);
        assert!(!database.is_being_handed_back());
        assert!(database.status.release.is_none());
        assert!(database.former_tenant_uid().is_some());
    }
}

#[test]
fn a_database_restored_before_its_instance_is_released_only_once_a_hand_back_works() {
    let mut simulation = Simulation::new(1, CALM);
    let mut restored = made().carrying("t0");
    restored.metadata = metadata(Resource::Database, "tenant-t0", "d0");
    simulation.server.instances.clear();
    simulation.server.create_database(restored);
    let phase = |simulation: &Simulation| simulation.server.databases["tenant-t0"].status.phase.clone();
    settle(&mut simulation);
    assert_eq!(phase(&simulation).as_deref(), Some("Releasing"));

    simulation.server.create_instance();
    simulation.server.create_tenant(tenant());
    settle(&mut simulation);
    assert_eq!(phase(&simulation).as_deref(), Some("Released"));

    simulation.server.edit_database("tenant-t0", |database| database.wants_hand_back = true);
    settle(&mut simulation);
    assert!(simulation.server.tenants["team/orders"].records(&simulation.server.databases["tenant-t0"]));
}

#[test]
fn nothing_is_handed_to_a_tenant_in_another_namespace_or_with_another_role() {
    let mut elsewhere = tenant();
    elsewhere.metadata.namespace = "other".to_owned();
    let (instance, database, login_role) = ("main".to_owned(), "orders".to_owned(), "other".to_owned());
    for successor in
        [elsewhere, Tenant { target: Target::Provision { instance, database, login_role }, ..tenant() }]
    {
        let (mut simulation, name) = replaced_by(1, successor);
        settle(&mut simulation);
        let database = &simulation.server.databases[&name];
        assert_eq!((database.wants_hand_back, database.status.phase.as_deref()), (false, Some("Released")));
        assert!(simulation.server.tenants.values().all(|tenant| tenant.recorded_database().is_none()));
    }
}

#[test]
fn only_an_unprovisioned_database_is_superseded_by_a_restored_one() {
    let tenant = tenant().bound_to("tenant-t1", "d1");
    let mut restored = made().carrying("t0");
    restored.metadata = metadata(Resource::Database, "tenant-t0", "d0");
    let in_conflict = |mut database: Database| {
        database.status.conditions = vec![condition("Conflict", ConditionStatus::False)];
        database
    };
    let step = |own: Database, claims| {
        let databases = [own, restored.clone()].map(|database| Referred { database, referrers: Vec::new() });
        let world = TenantWorld { claims, ..world(tenant.clone(), databases.into()) };
        shown(&super::world::plan_tenant(&world, now()))
    };

    let unprovisioned = made().on_record("t1");
    assert_eq!(step(in_conflict(unprovisioned.clone()), held()), "BackToPending Pending/Conflict");
    for (own, claims) in [
        (unprovisioned.clone(), held()),
        (in_conflict(unprovisioned.clone().attempted()), held()),
        (in_conflict(unprovisioned), [rival(), rival()]),
    ] {
        assert!(step(own, claims).starts_with("ReportStatus Bound/"));
    }
}
