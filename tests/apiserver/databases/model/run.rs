//! Executes test steps against a real API server and PostgreSQL server, and records the effects that each step requires.

use std::collections::HashSet;
use std::ops::{Index, IndexMut};
use std::sync::Arc;

use harness::Finished as _;
use harness::lab::WebhookOutage;
use harness::world::World;
use harness::world::backup::CREDENTIALS;
use harness::world::held_login::HeldLogin;
use harness::world::standby::Standby;
use harness::world::wire::{Fault, Wire};
use serde_json::json;
use tokio::net::TcpSocket;
use tokio_postgres::Client;

use super::clients::{Catalog, Clients, Login};
use super::faults::Faults;
use super::full_server::FullServer;
use super::grants::{Grant, Party};
use super::older_backup::OlderBackup;
use super::record::{Fate, Obligation, Record, Task};
use super::restores::Backup;
use super::state::{Stage, State};
use super::steps::{Annotation, Damage, Name, Outage, Rotation, Step};

pub struct Run<'a> {
    /// The number of the current test step, counted from 1.
    pub step: usize,
    pub state: State,
    pub records: [Record; 2],
    pub partner: Option<Party>,
    pub grant: Option<Grant>,
    /// Logins that must never work again, each with the number of the step that invalidated it.
    pub ended: Vec<(usize, Login)>,
    /// The databases that have no PostgreSQLDatabase any more.
    pub former: Vec<Record>,
    /// Each password with the other teams' marker rows that it has failed to read.
    pub tried_markers: HashSet<(String, String)>,
    /// The UID and generation of each Tenant whose Secret was compared with its spec.
    pub compared: HashSet<(String, u64)>,
    /// The databases on the server that have a withheld table.
    pub withholding: HashSet<String>,
    /// The catalog as it was last read.
    pub last_catalog: Catalog,
    pub backup: Option<Backup>,
    pub older_backup: Option<OlderBackup>,
    /// The standby, and the number of the step that stopped its replication.
    pub standby: Option<(usize, Standby)>,
    /// Reserves the port of [`Outage::WrongEndpoint`]. It does not listen, so connections are refused.
    pub closed_port: TcpSocket,
    /// The number of the step that began the last outage.
    pub outage_step: usize,
    /// The open transaction of [`Outage::RolesLocked`].
    pub lock: Option<Client>,
    pub full_server: Option<FullServer>,
    /// The login that began just before the current step.
    pub held_login: Option<HeldLogin>,
    pub webhook_outage: Option<WebhookOutage<'a>>,
    pub clients: Clients,
    pub faults: Faults,
    /// The proxy through which the controller reaches the server. The test's own clients connect directly.
    pub wire: Wire,
    pub world: &'a World,
}

impl<'a> Run<'a> {
    pub fn start(world: &'a Arc<World>) -> Self {
        let (lab, server) = (&world.lab, &world.server);
        // Delete the credentials left by earlier tests. Otherwise every `Restore` step would back them up and recreate them.
        lab.cluster()
            .kubectl(&["delete", "--raw", &format!("/api/v1/namespaces/{CREDENTIALS}/secrets")])
            .success();
        let account = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "app"}});
        lab.post("", "v1", "ServiceAccount", Some(&lab.namespace), &account);
        let closed_port = TcpSocket::new_v4().unwrap();
        closed_port.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let run = Self {
            step: 0,
            state: State::default(),
            records: Default::default(),
            partner: None,
            grant: None,
            ended: Vec::new(),
            former: Vec::new(),
            tried_markers: HashSet::new(),
            compared: HashSet::new(),
            withholding: HashSet::new(),
            last_catalog: Catalog::default(),
            backup: None,
            older_backup: None,
            standby: None,
            closed_port,
            outage_step: 0,
            lock: None,
            full_server: None,
            held_login: None,
            webhook_outage: None,
            clients: Clients::start(world),
            faults: Faults::install(world),
            wire: Wire::start(server.port),
            world,
        };
        // On PostgreSQL 14, grants wait for this.
        run.clients.as_superuser(
            "template1",
            "ALTER SCHEMA public OWNER TO pg_database_owner; REVOKE CREATE ON SCHEMA public FROM PUBLIC",
        );
        run.set_admin_password(&server.administrator_password);
        run.create_instance();
        run
    }

    /// Executes one step, then waits until the controller has done as much as the current obstacles, if any, allow.
    pub fn take(&mut self, step: Step) {
        self.step += 1;
        let writes = self.faults.plan().writes;
        let stages = Name::ALL.map(|name| self.state[name].stage);
        self.held_login = self.hold_login(step);
        match step {
            Step::On(name, action) => self.act(name, action),
            Step::Share(sharing) => self.share(sharing),
            Step::Withhold(withholding) => self.withhold(withholding),
            Step::Restore { scope, with_status } => self.restore(scope, with_status),
            Step::RestoreAgain => self.restore_again(),
            Step::BackUp => self.back_up(),
            Step::RestoreOlder { with_status } => self.restore_older(with_status),
            Step::StopReplication => self.standby = Some((self.step, Standby::of(&self.world.server))),
            Step::Failover => self.fail_over(),
            Step::Begin(outage) => self.begin(outage),
            Step::Recover => self.recover(),
            Step::AddFault(fault) => self.add_fault(fault),
            Step::RemoveFault => self.remove_fault(),
            Step::Restart => self.world.kill(),
            Step::Crash { at_write, is_applied } => self.faults.plan().crash = Some((at_write, is_applied)),
            Step::CrashAtCommit { skipped } => {
                self.wire.fail_after(skipped as usize, "COMMIT", Fault::KillAfter(self.faults.kill.clone()));
            }
        }
        self.state.apply(step);
        for (name, before) in Name::ALL.into_iter().zip(stages) {
            if self.state[name].stage != before {
                self.expect_deletion(name, before);
            }
            self.excuse(name);
        }
        self.state.settle();
        self.resume_login();
        if let Step::On(name, _) = step {
            self.end_hold(name);
        }
        self.wait_after(step, writes);
        self.held_login = None;
        self.check_ready_after(step);
        self.check_withheld();
    }

    pub fn owe(&mut self, name: Name, task: Task) -> Obligation {
        self.clients.catch_up();
        let earlier = self.clients.delivered(&self[name].tenants);
        let owed = Obligation { step: self.step, task, needs_report: true, earlier };
        self[name].owed.push(owed.clone());
        owed
    }

    /// Updates the obligations if the last step has asked for a Database's deletion, or has withdrawn a drop.
    fn expect_deletion(&mut self, name: Name, before: Stage) {
        if before == Stage::Dropping {
            self.withdraw_drop(name);
        }
        let expected = self.state[name].clone();
        match expected.stage {
            Stage::Dropping => {
                self[name].waive_answers(|_| true);
                self.owe(name, Task::Drop);
                // Covenant does not drop a database that has another owner.
                if self[name].fate == Fate::Stays && expected.damage != Some(Damage::OwnerChanged) {
                    self[name].fate = Fate::MayBeDropped;
                }
                self[name].must_be_dropped = true;
            }
            Stage::Leaving => {
                // Only a revocation delays the deletion, and only while the server answers.
                let is_silent = matches!(
                    self.state.outage,
                    Some(
                        Outage::Server
                            | Outage::WrongEndpoint
                            | Outage::SlowServer { .. }
                            | Outage::InstanceReplaced
                    )
                );
                let record = &mut self[name];
                if !record.owed.is_empty() {
                    record.allow_lock_out();
                }
                record.waive_answers(|_| true);
                record.owed.retain(|owed| owed.is_revocation() && !is_silent && !expected.is_abandoned);
            }
            _ => {}
        }
    }

    /// A withdrawn drop may finish the step that it is in, but no other. The database is renamed in one step and dropped in
    /// the next, so it must stay if it still has its name.
    fn withdraw_drop(&mut self, name: Name) {
        self.read_catalog();
        let record = &mut self.records[name as usize];
        record.owed.retain(|owed| owed.task != Task::Drop);
        record.must_be_dropped = false;
        let has_its_name = self.last_catalog.databases.values().any(|database| *database == record.owner);
        if record.fate == Fate::MayBeDropped && has_its_name {
            record.fate = Fate::Stays;
        }
    }

    /// Allows the changes of passwords that are requested and that the controller can now make. While a request must wait,
    /// everything has to keep working.
    fn excuse(&mut self, name: Name) {
        if self.state.is_frozen() {
            return;
        }
        let (expected, is_postponed) = (&self.state[name], self.state.postpones_rotation(name));
        let record = &mut self.records[name as usize];
        if record.owed.iter().any(|owed| owed.ends_sessions() || !(owed.has_overlap() || is_postponed)) {
            record.allow_lock_out();
        }
        if expected.may_cut_overlap() {
            record.unprotect_consumers();
        }
        let may_switch = match expected.rotation {
            Rotation::Off => record.lasting.as_ref().is_some_and(|login| login.username != record.owner),
            _ => expected.values(Annotation::TenantRotate).is_open,
        };
        if may_switch {
            record.lasting = None;
        }
    }
}

impl Index<Name> for Run<'_> {
    type Output = Record;

    fn index(&self, name: Name) -> &Record {
        &self.records[name as usize]
    }
}

impl IndexMut<Name> for Run<'_> {
    fn index_mut(&mut self, name: Name) -> &mut Record {
        &mut self.records[name as usize]
    }
}
