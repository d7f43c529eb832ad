//! Passes a Released database on to its next Tenant, in each of the `ways`. `former_team` checks the promise meanwhile.

use harness::Finished as _;
use harness::lab::{DATABASE, GROUP, Lab, message, uid};
use harness::world::backup::CREDENTIALS;
use harness::world::evidence::has_reason;
use serde_json::{Map, Value, json};

use super::actions::REPORTS;
use super::administrator::Trust;
use super::reader::READERS;
use super::record::Objects;
use super::run::Run;
use super::steps::{Name, Scope};
use super::waiting::{IDLE, require};
use super::ways::{Ending, Traces, Transfer, Way};

/// The administrator must not have to end the former password, because that would hide a leak.
const TRUST: Trust = Trust { overrides_ownership: true, requests_password: false };

impl Run<'_> {
    pub fn transfer(&mut self, name: Name, transfer: Transfer) {
        self.until_released(name);
        self.clean_up_after_team(name);
        if transfer.keeps_team() {
            return self.return_to_team(name, transfer);
        }

        let session = self.open_former_session(name);
        let friend = transfer.friend.and_then(|_| self.let_friend_in(name));
        let hold = transfer.hold().filter(|_| friend.is_some());
        let former = self.expect_lock_out(name);
        (former.session, former.friend) = (session, friend);
        self.pass_on(name, transfer);

        if let Some(ending) = hold {
            self.until_secret_is_withheld(name, transfer.way);
            if transfer.is_restored {
                self.restore_during_hold(name, transfer.way);
            }
            self.end_withholding(name, ending);
        }
        self.until_delivered(name);
    }

    /// Removes the former Tenant's Secret, and what the test has let its role read elsewhere.
    fn clean_up_after_team(&mut self, name: Name) {
        let owner = &self[name].owner;
        if self.state[name].has_grant {
            self.clients.as_superuser(REPORTS, &format!("REVOKE ALL ON sales FROM {owner}"));
        }
        if self.state[name].access.is_some() {
            self.clients.as_superuser("postgres", &format!("REVOKE {READERS} FROM {owner}"));
        }
        self.state[name].lose_other_data();
        self[name].has_reported_refusal = false;

        self.clients.delete_secret(self[name].tenant());
    }

    /// Returns `None` if the team's last password was revoked.
    fn open_former_session(&self, name: Name) -> Option<tokio_postgres::Client> {
        let login = self.clients.delivered(&self[name].tenants).pop()?;
        self.clients.connect(&login.username, &login.password, &self[name].owner)
    }

    /// A take-over for the same name must need no help from the team: its password and its sessions stay, and no hold applies.
    fn return_to_team(&mut self, name: Name, transfer: Transfer) {
        let session = self.open_former_session(name);
        let friend = transfer.friend.and_then(|_| self.let_friend_in(name));

        self.pass_on(name, transfer);
        self.until_delivered(name);

        assert!(
            session.is_none_or(|session| self.clients.query(&session, "SELECT 1").is_ok()),
            "No lock-out: the take-over of {name:?} for the same name has ended a session"
        );
        if let Some(friend) = friend {
            self.drop_friend(name, &friend);
        }
    }

    fn pass_on(&mut self, name: Name, transfer: Transfer) {
        if !transfer.has_same_name {
            let tenant = format!("{}-{}", name.as_str(), self.step);
            self[name].tenants.push(tenant);
        }
        self[name].owed_after_hand_back.clear();
        self[name].is_provisioned_by_tenant = transfer.way == Way::TakeOver;
        if transfer.way.is_take_over() {
            return self.take_over(name, transfer);
        }

        self[name].allow_lock_out();
        let tenant = self.create_tenant(name, transfer.rotation, Map::new());
        match transfer.way {
            Way::ByHand => {
                self.write_reopening(name, Some("somebody/else"));
                self.until(|_, snapshot| {
                    let objects = snapshot.of(name);
                    require(is_held(objects) || objects.phase() == "Available", "the re-opening is done")
                });
                self.plan_crash(transfer);
                self.bind_by_hand(name, &tenant);
            }
            Way::ByHandEarly => {
                self.faults.plan().is_store_down = true;
                self.write_reopening(name, Some("somebody/else"));
                self.until(|_, snapshot| {
                    require(
                        snapshot.of(name).database["status"]["release"].is_null(),
                        "the re-opening is seen",
                    )
                });
                self.plan_crash(transfer);
                self.bind_by_hand(name, &tenant);
                self.faults.plan().is_store_down = false;
            }
            _ => {
                self.plan_crash(transfer);
                self.write_reopening(name, Some(&self.next_tenant(name)));
            }
        }
    }

    fn next_tenant(&self, name: Name) -> String {
        format!("{}/{}", self.world.lab.namespace, self[name].tenant())
    }

    fn plan_crash(&self, transfer: Transfer) {
        if transfer.crash.is_some() {
            self.faults.plan().crash = transfer.crash;
        }
    }

    fn bind_by_hand(&self, name: Name, tenant: &Value) {
        let lab = &self.world.lab;
        let reference = json!({"namespace": lab.namespace, "name": self[name].tenant(), "uid": uid(tenant)});
        lab.patch(DATABASE, &self[name].database, &json!({"spec": {"tenantRef": reference}})).unwrap();
    }

    fn take_over(&mut self, name: Name, transfer: Transfer) {
        let lab = &self.world.lab;
        let former_uid = uid(&lab.get(DATABASE, &self[name].database));
        lab.delete(DATABASE, &self[name].database);
        self.until(|_, snapshot| require(snapshot.of(name).database.is_null(), "the Database is gone"));
        self.remove_traces(name, transfer.traces, &former_uid);

        if transfer.way == Way::TakeOver {
            let tenant = self.create_tenant(name, transfer.rotation, Map::new());
            self[name].database = format!("tenant-{}", uid(&tenant));
        } else {
            self.create_reserved_database(name);
            self.create_tenant(name, transfer.rotation, Map::new());
        }
        self.until(|_, snapshot| {
            let is_offered =
                message(&snapshot.of(name).database).contains(&format!("former-uid={former_uid}"));
            require(is_offered, "the Database offers the take-over")
        });

        // With a Tenant and without a stored password, the old password must work until somebody asks for a new one.
        let needs_request = transfer.way == Way::TakeOver && transfer.traces.lack_credential();
        if !needs_request && !transfer.keeps_team() {
            self[name].allow_lock_out();
        }
        self.plan_crash(transfer);
        self.annotate_database(name, "former-uid", &former_uid);
        if needs_request {
            self.until(|_, snapshot| {
                require(
                    has_reason(&snapshot.of(name).database, "CredentialLost"),
                    "a new password is asked for",
                )
            });
            self[name].allow_lock_out();
            self.annotate_database(name, "rotate", &format!("transfer-{}", self.step));
        }
    }

    fn remove_traces(&self, name: Name, traces: Traces, former_uid: &str) {
        if traces.lack_credential() {
            let path = format!("/api/v1/namespaces/{CREDENTIALS}/secrets/{former_uid}");
            self.world.lab.cluster().kubectl(&["delete", "--raw", &path]).success();
        }
        let comment = match traces {
            Traces::Intact | Traces::CredentialLost => return,
            Traces::CommentForged => format!("'covenant-tenant:{}'", self.next_tenant(name)),
            Traces::BothLost => "NULL".to_owned(),
        };
        let owner = &self[name].owner;
        self.clients
            .as_superuser(owner, &format!("SET ROLE {owner}; COMMENT ON DATABASE {owner} IS {comment}"));
    }

    fn create_reserved_database(&mut self, name: Name) {
        self[name].database = format!("reserved-{}", self.step);
        let annotations = json!({format!("{GROUP}/reserved-for"): self.next_tenant(name)});
        let database = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": DATABASE,
            "metadata": {"name": self[name].database, "annotations": annotations},
            "spec": Lab::database_spec(&self[name].owner)});
        self.world.lab.post(GROUP, "v1alpha1", DATABASE, None, &database);
    }

    fn until_secret_is_withheld(&mut self, name: Name, way: Way) {
        self.follow_advice(name, TRUST, |_, snapshot| {
            let objects = snapshot.of(name);
            require(is_held(objects), "the Database is held")?;
            require(objects.are_bound() == way.binds_first(), "the hold neither makes nor undoes a binding")
        });
        self.until_idle(IDLE);
    }

    fn restore_during_hold(&mut self, name: Name, way: Way) {
        let with_status = false;
        self.restore(Scope::Cluster, with_status);
        if way.binds_first() {
            self.hand_back(name);
        }
        self.until_secret_is_withheld(name, way);
    }

    fn end_withholding(&mut self, name: Name, ending: Ending) {
        self.clients.catch_up();
        self.check();
        let friend = self.take_friend(name).unwrap();

        if ending == Ending::AccessChecked {
            let (database, tenant) = (&self[name].database, self.next_tenant(name));
            let command = format!("covenant reopen pgdb/{database} --for {tenant} --access-checked");
            self.world.lab.start_command(&command);
            self.until_delivered(name);
        }
        self.drop_friend(name, &friend);
        if ending == Ending::RoleDropped {
            // The next leader checks at once, instead of within a minute.
            self.world.kill();
        }
    }

    fn until_delivered(&mut self, name: Name) {
        self.until(|run, _| {
            require(run.clients.login_in(run[name].tenant()).is_some(), "the next Tenant gets its Secret")
        });
        self.clients.catch_up();
        self.check();
    }
}

fn is_held(Objects { database, .. }: &Objects) -> bool {
    has_reason(database, "FormerAccessRemains")
        && database["status"]["observedGeneration"] == database["metadata"]["generation"]
}
