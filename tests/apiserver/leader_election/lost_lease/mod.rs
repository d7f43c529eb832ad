//! A leader loses its Lease while it creates a database. The statement that it has sent may still run, but no other.
//!
//! The tests hold back `CREATE DATABASE`, because the controller waits two minutes for its answer. `changes` does
//! the same for the work on a database that exists.
//!
//! Otherwise two replicas would change the same roles at once. The *fence* prevents that: the controller checks it before
//! each change, and it closes when the leadership ends.

mod changes;
mod setup;
mod succession;

use std::sync::Arc;
use std::sync::mpsc::Sender;

use covenant::api::names::ELECTION_LEASE;
use covenant::cluster::fence::Fence;
use covenant::cluster::{lease, request};
use covenant::controlplane::Signal;
use harness::controller::Controller;
use harness::fault::Fault;
use harness::lab::{DATABASE, TENANT, controllers};
use harness::world::wire::Wire;
use harness::world::{World, database_controller, new_database};
use harness::{PATIENCE, eventually, wait_until};
use serde_json::json;

const HELD_STATEMENT: &str = "CREATE DATABASE \"shop\"";

/// A new Tenant without a controller. Its `CREATE DATABASE` will wait at the proxy.
struct Race {
    world: Arc<World>,
    wire: Wire,
    release: Sender<()>,
}

impl Race {
    fn new(id: &str) -> Self {
        let (world, wire) = World::builder(id).start_wired();
        world.kill();
        log_changes(&world);
        let release = wire.hold(HELD_STATEMENT);
        world.lab.create(TENANT, "shop", &new_database());
        Self { world, wire, release }
    }

    /// Starts the binary with leader election, and returns once it has sent the statement.
    fn start_leader(&self) -> Controller {
        let lab = &self.world.lab;
        let leader = Controller::start_with(lab.cluster(), &lab.proxy.kubeconfig, &lab.namespace, &[]);
        eventually("the proxy holds CREATE DATABASE", || {
            if self.wire.has_matched() {
                return Some(());
            }
            // On a busy machine, a leader may miss its renewals. The kubelet would restart it too.
            if has_exited(&leader) {
                leader.start_again();
            }
            None
        });
        leader
    }

    fn take_lease(&self) {
        self.world.lab.patch_lease(ELECTION_LEASE, &json!({"spec": {"holderIdentity": "successor"}}));
    }

    /// Lets the statement through, and shows that it runs only now.
    fn release_statement(&self) {
        assert_eq!(self.world.databases_and_roles("shop"), (0, 1), "only the role exists yet");
        self.release.send(()).unwrap();
        wait_until("the statement has run", || self.world.databases_and_roles("shop") == (1, 1));
    }

    /// The changes that the server has logged after the held statement.
    fn later_changes(&self) -> Vec<String> {
        let log = self.world.server.log();
        let (_, later) = log.split_once(HELD_STATEMENT).expect("the held statement is logged");
        changes_in(later)
    }

    /// Asserts that the former leader, which must have ended, has left the remaining changes to its successor.
    fn assert_leader_stopped_and_successor_finishes(&self) {
        until_disconnected(&self.world);
        assert_eq!(self.later_changes(), [""; 0], "the former leader sent another change");

        self.world.start();
        self.world.lab.until_reason(TENANT, "shop", "Ready");
        assert!(self.world.logs_in(&self.world.secret("shop")));
        assert!(!self.later_changes().is_empty(), "the successor had no work, so the test proves nothing");
    }
}

/// Makes the server log each statement that changes something.
fn log_changes(world: &World) {
    world.sql("postgres", "ALTER SYSTEM SET log_statement = 'mod'");
    world.sql("postgres", "SELECT pg_reload_conf()");
    wait_until("changes are logged", || world.sql("postgres", "SHOW log_statement") == "mod");
}

fn changes_in(log: &str) -> Vec<String> {
    let is_change = |line: &&str| line.contains(" statement: ") || line.contains(" execute ");
    log.lines().filter(is_change).map(str::to_owned).collect()
}

/// Waits until no controller has a session, so that nothing that it has sent can still run.
fn until_disconnected(world: &World) {
    let sessions = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'covenant'";
    wait_until("its sessions have ended", || world.sql("postgres", sessions) == "0");
}

fn has_exited(controller: &Controller) -> bool {
    controller.cluster.processes().exited(&controller.name).is_some()
}

#[test]
#[ignore = "slow"]
fn a_leader_whose_lease_is_taken_sends_no_further_change() {
    let race = Race::new("lease-taken");
    let leader = race.start_leader();
    let processes = leader.cluster.processes();
    race.take_lease();
    // A leader that has not noticed the loss may work until its last renewal runs out.
    let _ = processes.wait(&leader.name, lease::DEADLINE);
    race.release_statement();

    let status = processes.wait(&leader.name, PATIENCE).expect("the leader exits");
    race.assert_leader_stopped_and_successor_finishes();
    assert_eq!(status.code(), Some(1));
    assert!(leader.log().contains("leadership is lost"), "{}", leader.log());
}

/// At a shutdown, the leader gives up its Lease even if a reconcile still runs. While it waits for the API server's
/// answer, only the fence keeps that reconcile from going on.
#[test]
#[ignore = "slow"]
fn a_leader_that_has_given_up_its_lease_sends_no_further_change() {
    let race = Race::new("lease-given-up");
    let lab = &race.world.lab;
    // Nothing is killed: the callback only sleeps. So the Lease is released, but the leader keeps waiting for the answer.
    let withhold_answer = Fault::KillAfter(Arc::new(|| std::thread::sleep(request::TIME_LIMIT)));
    lab.proxy.on_writes(1, withhold_answer, |write| {
        write.resource() == ["leases", ELECTION_LEASE] && write.body["spec"]["holderIdentity"] == ""
    });
    let leader = race.start_leader();
    let processes = leader.cluster.processes();
    processes.signal(&leader.name, Signal::TERM);
    wait_until("it no longer leads", || {
        let lease = lab.cluster().get("lease", "covenant-system", ELECTION_LEASE);
        lease["spec"]["holderIdentity"] == "" || has_exited(&leader)
    });
    race.take_lease();
    race.release_statement();

    processes.wait(&leader.name, PATIENCE).expect("the leader exits");
    let status = lab.all(DATABASE)[0]["status"].to_string();
    assert!(!status.contains("no longer the leader"), "the former leader wrote to the API server");
    race.assert_leader_stopped_and_successor_finishes();
}

/// The binary exits soon after its fence has closed. These controllers keep running, and may still write a status, so they
/// show that the reconcile has come to its next change and refused it.
#[test]
#[ignore = "slow"]
fn a_running_reconcile_stops_at_a_closed_fence() {
    let race = Race::new("fence-closed");
    let lab = &race.world.lab;
    let fence = Fence::open();
    let running = controllers::start_with(&lab.proxy.kubeconfig, |client| {
        database_controller(client, fence.clone(), &[])
    });
    wait_until("the proxy holds CREATE DATABASE", || race.wire.has_matched());
    fence.close();
    race.release_statement();

    wait_until("the next change is refused", || {
        assert_eq!(race.later_changes(), [""; 0], "the reconcile went on");
        lab.all(DATABASE)[0]["status"].to_string().contains("no longer the leader")
    });
    running.kill();
    race.assert_leader_stopped_and_successor_finishes();
}
