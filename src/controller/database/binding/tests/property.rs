//! Property test: random interleavings of two controllers, failed requests and user edits must keep the invariants and
//! converge.
//!
//! A failing test prints its seed and history. `COVENANT_TEST_SCHEDULES` sets the number of random runs in the slow test.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use super::simulation::{Simulation, SimulationConfig};
use crate::controller::database::binding::{Step, StepName};

/// The number of random runs for each configuration in the quick tests.
const FEW: u64 = 40;

/// Runs one simulation for each seed, and returns the steps that the controllers took. On failure, prints the seed and the
/// end of the log.
fn run(config: SimulationConfig, seeds: u64, events: u64) -> BTreeSet<StepName> {
    let mut steps = BTreeSet::new();
    for seed in 1..=seeds {
        let mut simulation = Simulation::new(seed, config);
        let result = catch_unwind(AssertUnwindSafe(|| {
            for _ in 0..events {
                simulation.anything();
            }
            assert_converges(&mut simulation);
        }));
        steps.extend(simulation.steps.iter().copied());
        if result.is_err() {
            let start = simulation.log.len().saturating_sub(40);
            panic!("seed {seed}:\n{}", simulation.log[start..].join("\n"));
        }
    }
    steps
}

/// Once failures and edits stop, the controllers converge in a few writes.
fn assert_converges(simulation: &mut Simulation) {
    simulation.config.faults = 0;
    simulation.config.interruptions = 0;
    simulation.config.lagging = false;
    let before = simulation.writes;
    let mut rounds = 0;
    while simulation.round() {
        rounds += 1;
        assert!(rounds < 40, "it does not come to rest");
    }
    let objects = simulation.server.tenants.len() + simulation.server.databases.len();
    let spent = simulation.writes - before;
    assert!(spent <= 20 + 14 * objects as u64, "{spent} writes to settle {objects} objects");
    for key in simulation.server.tenants.keys().cloned().collect::<Vec<_>>() {
        assert_eq!(simulation.pass_tenant(&key), Step::Idle, "{key}");
    }
    for name in simulation.server.databases.keys().cloned().collect::<Vec<_>>() {
        assert_eq!(simulation.pass_database(&name), Step::Idle, "{name}");
    }
    assert_end(simulation);
}

/// Checks the converged state.
fn assert_end(simulation: &Simulation) {
    let server = &simulation.server;
    for (key, tenant) in &server.tenants {
        assert!(!tenant.metadata.is_deleting, "{key} does not go");
        let status = &tenant.status;
        let reason = status.conditions[0].reason.as_str();
        match status.phase.as_deref() {
            Some("Pending") => assert!(!matches!(reason, "Binding" | "BindingComplete"), "{key}: {reason}"),
            Some("Binding") => {
                let waits =
                    matches!(reason, "DatabaseDeleting" | "InstanceNotFound" | "InstanceIdentityChanged");
                assert!(waits, "{key}: {reason}");
            }
            // The controller must have restored a cleared `status.databaseRef` by now. The reasons below are the exceptions,
            // in which the controller cannot tell or cannot trust which Database the Tenant had.
            Some("Bound" | "Lost") => {
                let waits = matches!(
                    reason,
                    "Conflict" | "DatabaseLost" | "InstanceNotFound" | "InstanceIdentityChanged"
                );
                assert!(status.database_ref.is_some() || waits, "{key}: {reason}");
            }
            other => panic!("{key}: {other:?}"),
        }
        if reason == "BindingComplete" {
            let record = status.database_ref.as_ref().unwrap();
            let database = &server.databases[&record.name];
            assert_eq!(database.metadata.uid, record.uid);
            assert_eq!(database.tenant_ref.as_ref().unwrap().uid, tenant.metadata.uid);
            assert_eq!(database.status.phase.as_deref(), Some("Bound"));
        }
    }
    for (name, database) in &server.databases {
        let status = &database.status;
        let reason = status.conditions[0].reason.as_str();
        let bound = database.tenant_ref.as_ref();
        let lives =
            bound.is_some_and(|bound| server.tenants.values().any(|tenant| tenant.metadata.uid == bound.uid));
        if database.metadata.is_deleting {
            assert_eq!(reason, "DeletionBlocked", "{name} does not go");
        } else if bound.is_some() && !lives {
            assert!(matches!(reason, "Released" | "Conflict"), "{name}: {reason}");
        } else if bound.is_none() {
            assert!(matches!(status.phase.as_deref(), Some("Pending" | "Available")) || reason == "Conflict");
        }
    }
}

const CALM: SimulationConfig =
    SimulationConfig { faults: 0, interruptions: 20, tampering: false, verified: true, lagging: false };

#[test]
fn interleavings_keep_the_invariants() {
    let steps = run(CALM, 2 * FEW, 60);
    for step in [
        StepName::AddTenantFinalizer,
        StepName::BeginBinding,
        StepName::BindDatabase,
        StepName::CreateDatabase,
        StepName::AddDatabaseFinalizer,
        StepName::TakeClaim,
        StepName::DropStaleClaim,
        StepName::RecordBinding,
        StepName::CompleteBinding,
        StepName::BackToPending,
        StepName::RecordRelease,
        StepName::RemoveTenantFinalizer,
        StepName::DeleteDatabase,
        StepName::ArchiveRelease,
        StepName::RemoveDatabaseFinalizer,
    ] {
        assert!(steps.contains(&step), "{step} was never taken");
    }
}

const FAULTY: [SimulationConfig; 2] =
    [SimulationConfig { faults: 6, ..CALM }, SimulationConfig { faults: 6, verified: false, ..CALM }];
const LAGGING: [SimulationConfig; 2] =
    [SimulationConfig { lagging: true, ..CALM }, SimulationConfig { faults: 6, lagging: true, ..CALM }];
const TAMPERING: [SimulationConfig; 2] = [
    SimulationConfig { faults: 3, tampering: true, ..CALM },
    SimulationConfig { faults: 3, tampering: true, lagging: true, ..CALM },
];

fn run_each(configs: &[SimulationConfig], seeds: u64) {
    for config in configs {
        run(*config, seeds, 60);
    }
}

#[test]
#[ignore = "slow"]
fn faults_and_lost_replies_keep_the_invariants() {
    run_each(&FAULTY, FEW);
}

#[test]
#[ignore = "slow"]
fn watches_that_lag_keep_the_invariants() {
    run_each(&LAGGING, FEW);
}

#[test]
#[ignore = "slow"]
fn tampering_keeps_the_invariants_of_our_writes() {
    run_each(&TAMPERING, FEW);
}

#[test]
#[ignore = "slow"]
fn many_schedules_keep_the_invariants() {
    let seeds = option_env!("COVENANT_TEST_SCHEDULES").and_then(|text| text.parse().ok()).unwrap_or(400);
    run_each(&[&[CALM][..], &FAULTY, &LAGGING, &TAMPERING].concat(), seeds);
}
