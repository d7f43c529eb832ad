//! Begins and ends outages, and does and repairs damage.

use harness::lab::{DATABASE, INSTANCE, Narrowing, uid};
use harness::world::backup::CREDENTIALS;
use harness::world::evidence::has_reason;
use harness::world::instance_spec;
use harness::world::synchronous::require_standby;
use harness::{Finished as _, eventually};
use serde_json::json;

use super::actions::FINALIZER;
use super::clients::Role;
use super::record::Fate;
use super::run::Run;
use super::state::Stage;
use super::steps::{Damage, ExtraFault, Name, Outage};
use super::waiting::{is_ready, require};

impl Run<'_> {
    pub fn begin(&mut self, outage: Outage) {
        let world = self.world;
        self.outage_step = self.step;
        match outage {
            Outage::Store { after_writes } => self.faults.plan().store_writes = Some(after_writes),
            Outage::Server => self.stop_server(),
            Outage::WrongEndpoint => {
                self.set_port(self.closed_port.local_addr().unwrap().port());
                self.until(|_, _| {
                    let instance = world.lab.get(INSTANCE, "main");
                    require(has_reason(&instance, "ServerUnreachable"), "the Instance reports the wrong port")
                });
            }
            Outage::SlowServer { at_change } => self.wire.stall_at_change(at_change),
            Outage::StandbyAway => require_standby(&world.server, "gone"),
            Outage::ServerFull => self.fill_server(),
            Outage::RolesLocked => {
                let (session, roles) =
                    (self.clients.superuser_session("postgres"), self.clients.catalog().roles);
                let changes = alter(&roles, "CONNECTION LIMIT -1");
                eventually("the roles are locked", || {
                    self.clients.query(&session, &format!("ROLLBACK; BEGIN; {changes}")).ok()
                });
                self.lock = Some(session);
            }
            Outage::Privilege => self.sql(&format!("ALTER ROLE {} NOCREATEDB", world.server.administrator)),
            Outage::Controller => world.kill(),
            Outage::Webhook => self.webhook_outage = Some(world.lab.webhook_outage(Narrowing::Shipped)),
            Outage::DeletionsRefused => self.faults.plan().refuses_deletions = true,
            Outage::InstanceDeleted => world.lab.delete(INSTANCE, "main"),
            Outage::InstanceReplaced => {
                world.lab.delete(INSTANCE, "main");
                self.replace_deleted_instance();
            }
        }
    }

    pub fn recover(&mut self) {
        let world = self.world;
        match self.state.outage.expect("an outage") {
            Outage::Store { .. } => self.faults.plan().store_writes = None,
            Outage::Server => world.server.restart().unwrap(),
            Outage::WrongEndpoint => {
                self.set_port(self.wire.port);
                // A Secret that was deleted meanwhile may still be missing.
                for record in &mut self.records {
                    record.has_hidden_work = true;
                }
            }
            Outage::SlowServer { .. } => self.wire.resume(),
            Outage::StandbyAway => require_standby(&world.server, ""),
            Outage::ServerFull => self.make_room(),
            Outage::RolesLocked => self.lock = None,
            Outage::Privilege => self.sql(&format!("ALTER ROLE {} CREATEDB", world.server.administrator)),
            Outage::Controller => {}
            Outage::Webhook => self.webhook_outage = None,
            Outage::DeletionsRefused => self.faults.plan().refuses_deletions = false,
            Outage::InstanceDeleted => {
                self.replace_deleted_instance();
                self.confirm_instance();
            }
            Outage::InstanceReplaced => self.confirm_instance(),
        }
    }

    pub fn add_fault(&mut self, fault: ExtraFault) {
        match fault {
            ExtraFault::Store => {
                self.faults.plan().is_store_down = true;
                return;
            }
            ExtraFault::AdminSecretDeleted => self.world.delete_admin_secret(),
            ExtraFault::AdminRefused => self.set_admin_password("wrong"),
        }
        self.until_instance(false);
    }

    pub fn remove_fault(&mut self) {
        if self.state.extra_fault == Some(ExtraFault::Store) {
            self.faults.plan().is_store_down = false;
        } else {
            self.set_admin_password(&self.world.server.administrator_password);
            self.until_instance(true);
        }
    }

    pub fn set_admin_password(&self, password: &str) {
        let login = json!({"username": self.world.server.administrator, "password": password});
        self.world.admin_secret("main", &login);
    }

    /// Waits for the Instance's Ready, unless an outage decides it or keeps it from being written.
    fn until_instance(&mut self, expected: bool) {
        if matches!(self.state.outage, None | Some(Outage::Store { .. })) {
            self.until(|run, _| {
                let instance = run.world.lab.get(INSTANCE, "main");
                require(is_ready(&instance) == expected, "the Instance reports the state of its admin Secret")
            });
        }
    }

    fn sql(&self, statements: &str) {
        self.clients.as_superuser("postgres", statements);
    }

    fn set_port(&self, port: u16) {
        self.world.lab.patch(INSTANCE, "main", &json!({"spec": {"endpoint": {"port": port}}})).unwrap();
    }

    pub fn stop_server(&mut self) {
        self.read_catalog();
        for record in &mut self.records {
            record.lose_sessions();
        }
        self.world.server.stop().unwrap();
    }

    pub fn create_instance(&self) {
        let mut spec = instance_spec("main", self.wire.port);
        spec["endpoint"]["sslMode"] = json!("disable");
        self.world.lab.create(INSTANCE, "main", &spec);
    }

    fn replace_deleted_instance(&self) {
        self.world.lab.patch_if_there(INSTANCE, "main", &json!({"metadata": {"finalizers": null}}));
        self.world.lab.until_gone(INSTANCE, "main");
        self.create_instance();
    }

    fn confirm_instance(&self) {
        let instance = uid(&self.world.lab.get(INSTANCE, "main"));
        for name in Name::ALL.into_iter().filter(|name| self.state[*name].stage != Stage::Absent) {
            self.annotate_database(name, "confirmed-instance-uid", &instance);
        }
        self.annotate_partner("confirmed-instance-uid", &instance);
    }

    pub fn suffer(&mut self, name: Name, damage: Damage) {
        if let (Name::Shop, Some(grant)) = (name, &mut self.grant)
            && damage.loses_data()
        {
            grant.allow_interruption();
        }
        let (owner, secret) = (self[name].owner.clone(), self[name].tenant().to_owned());
        let (lab, roles) = (&self.world.lab, self.clients.catalog().roles_of(&owner));
        match damage {
            Damage::PasswordChanged => {
                let login = self.clients.login_in(&secret).expect("the Tenant has a Secret");
                self.sql(&format!("ALTER ROLE {} PASSWORD 'chosen by the team'", login.username));
            }
            Damage::PasswordsRestored => self.restore_passwords(name, &roles),
            Damage::CredentialLost => {
                let credential = uid(&lab.get(DATABASE, &self[name].database));
                let path = format!("/api/v1/namespaces/{CREDENTIALS}/secrets/{credential}");
                lab.cluster().kubectl(&["delete", "--raw", &path]).success();
            }
            Damage::LoginDisabled => {
                let statements = alter(&roles, "NOLOGIN");
                let lock = self.lock.take();
                if lock.is_none_or(|lock| self.clients.query(&lock, &format!("{statements} COMMIT")).is_err())
                {
                    self.sql(&statements);
                }
            }
            Damage::OwnerChanged => self.sql(&format!("ALTER DATABASE {owner} OWNER TO postgres")),
            Damage::DatabaseDropped | Damage::RolesDropped => {
                self[name].lose_sessions();
                self[name].fate = Fate::Lost;
                self.sql(&format!("DROP DATABASE {owner} WITH (FORCE)"));
                if damage == Damage::RolesDropped {
                    self.sql(&format!(r#"DROP OWNED BY {owner}; DROP ROLE IF EXISTS _{owner}, {owner}, "{owner}-readers", "{owner}-writers""#));
                }
            }
            Damage::SecretRefused => self.faults.plan().refused_secrets.push(secret),
            Damage::SecretTerminating => {
                self.clients.patch_secret(&secret, &json!({"finalizers": [FINALIZER]}));
                self.clients.delete_secret(&secret);
            }
            Damage::SecretTaken => {
                self.clients.patch_secret(&secret, &json!({"ownerReferences": null, "labels": null}));
            }
            Damage::ObjectDeleted => lab.delete(DATABASE, &self[name].database),
        }
        if matches!(
            damage,
            Damage::PasswordChanged
                | Damage::PasswordsRestored
                | Damage::LoginDisabled
                | Damage::RolesDropped
        ) {
            self[name].allow_lock_out();
        }
    }

    /// Puts the roles back into their previous state, and restarts the server. To Covenant, this is a restore from a physical
    /// backup.
    fn restore_passwords(&mut self, name: Name, roles: &[Role]) {
        let record = &mut self.records[name as usize];
        let earlier = record.role_history.iter().rfind(|earlier| !have_same_passwords(earlier, roles));
        let earlier = earlier.map_or(roles, Vec::as_slice);
        let restore = |role: &Role| {
            let before = earlier.iter().find(|before| before.name == role.name);
            let login = if before.is_some_and(|before| before.can_login) { "LOGIN" } else { "NOLOGIN" };
            let verifier = before.and_then(|before| before.verifier.as_ref());
            let password = verifier.map_or("NULL".to_owned(), |verifier| format!("'{verifier}'"));
            format!("ALTER ROLE {} {login} PASSWORD {password};", role.name)
        };
        let statements: String = roles.iter().map(restore).collect();
        record.has_old_passwords = true;
        self.ended.retain(|(_, login)| !record.tenants.contains(&login.secret));
        self.sql(&statements);
        self.stop_server();
        self.world.server.restart().unwrap();
    }

    pub fn repair(&mut self, name: Name) {
        let (owner, secret) = (self[name].owner.clone(), self[name].tenant().to_owned());
        self[name].has_hidden_work = true;
        match self.state[name].damage.expect("damage") {
            Damage::LoginDisabled => {
                let mut roles = self.clients.catalog().roles_of(&owner);
                roles.retain(|role| role.name == owner || role.verifier.is_some());
                self.sql(&alter(&roles, "LOGIN"));
            }
            Damage::OwnerChanged => self.sql(&format!("ALTER DATABASE {owner} OWNER TO {owner}")),
            Damage::DatabaseDropped => {
                self.sql(&format!("CREATE DATABASE {owner} OWNER {owner}"));
                // Otherwise no grant could end.
                self.sql(&format!("REVOKE CONNECT ON DATABASE {owner} FROM PUBLIC"));
                let data = self.records[name as usize].data.as_mut().unwrap();
                let dump = format!(
                    "SET ROLE {owner}; CREATE TABLE marker AS SELECT '{}'; \
                     SELECT oid FROM pg_database WHERE datname = current_database()",
                    data.marker
                );
                data.database_oid = self.clients.as_superuser(&owner, &dump).remove(0);
                self[name].fate = Fate::Stays;
            }
            Damage::SecretRefused => self.faults.plan().refused_secrets.retain(|refused| *refused != secret),
            Damage::SecretTerminating => self.clients.patch_secret(&secret, &json!({"finalizers": null})),
            Damage::SecretTaken => self.clients.delete_secret(&secret),
            damage => unreachable!("{damage:?} has another remedy"),
        }
    }
}

fn alter(roles: &[Role], option: &str) -> String {
    let statements: Vec<String> =
        roles.iter().map(|role| format!("ALTER ROLE \"{}\" {option};", role.name)).collect();
    statements.concat()
}

fn have_same_passwords(left: &[Role], right: &[Role]) -> bool {
    let verifiers =
        |roles: &[Role]| roles.iter().filter_map(|role| role.verifier.clone()).collect::<Vec<_>>();
    verifiers(left) == verifiers(right)
}
