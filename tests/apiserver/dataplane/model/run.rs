//! Executes test steps against a real API server and PostgreSQL server, and records the effects that each step requires.

use std::ops::{Index, IndexMut};
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Map, Value, json};

use super::clients::{Clients, Login};
use super::faults::Faults;
use super::record::{Effect, Obligation, Pod, Record, Report};
use super::state::{Stage, State};
use super::steps::{Action, Annotation, Name, Outage, Policy, Rotation, Step};
use super::waiting::require;
use crate::binding::lab::{DATABASE, GROUP, INSTANCE, TENANT, message, uid};
use crate::dataplane::accidents::{CREDENTIALS, back_up, lose, restore, restore_status};
use crate::dataplane::world::{World, instance_spec, plain_server};
use crate::support::eventually;

pub struct Run {
    /// The number of the current test step, counted from 1.
    pub step: usize,
    pub state: State,
    pub records: [Record; 2],
    /// Logins that must never work again, each with the number of the step that invalidated it.
    pub ended: Vec<(usize, Login)>,
    pub clients: Clients,
    faults: Faults,
    pub world: Arc<World>,
}

impl Run {
    /// Starts the controller and an empty PostgreSQL server, which the controller inspects every second. TLS is off, to make
    /// the test's many logins fast.
    pub fn start(major: u32) -> Self {
        let world = Arc::new(World::inspected_every(Duration::from_secs(1), "model", plain_server(major)));
        let (lab, server) = (&world.lab, &world.server);
        // Delete the credentials left by earlier tests. Otherwise every `Restore` step would back them up and recreate them.
        lab.kubectl(&["delete", "--raw", &format!("/api/v1/namespaces/{CREDENTIALS}/secrets")], None);
        world.admin_secret(
            "main",
            &json!({"username": server.administrator, "password": server.administrator_password}),
        );
        let mut spec = instance_spec("main", server.port);
        spec["endpoint"]["sslMode"] = json!("disable");
        lab.create(INSTANCE, "main", &spec);
        let account = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "app"}});
        lab.post("", "v1", "ServiceAccount", Some(&lab.namespace), &account);
        let (clients, faults) = (Clients::start(&world), Faults::install(&world));
        Self {
            step: 0,
            state: State::default(),
            records: Default::default(),
            ended: Vec::new(),
            clients,
            faults,
            world,
        }
    }

    /// Executes one step, then waits until the controller has done as much as the current outage, if any, allows.
    pub fn take(&mut self, step: Step) {
        self.step += 1;
        let writes = self.world.lab.rig.writes().len();
        match step {
            Step::On(name, action) => self.act(name, action),
            Step::Restore { status, credentials } => self.restore(status, credentials),
            Step::Lose(Outage::Store { after_writes }) => self.faults.fail_store(after_writes),
            Step::Lose(Outage::Server) => {
                self.records
                    .iter_mut()
                    .flat_map(|record| &mut record.pods)
                    .for_each(|pod| pod.session = None);
                self.world.server.stop().unwrap();
            }
            Step::Lose(Outage::Controller) | Step::Restart => self.world.kill(),
            Step::Recover if self.state.outage == Some(Outage::Server) => {
                self.world.server.restart().unwrap();
            }
            Step::Recover => self.faults.heal_store(),
            Step::Crash { at_write, is_applied } => self.faults.crash(at_write, is_applied),
        }
        self.state.apply(step);
        for name in Name::ALL {
            if self.state[name].may_cut_overlap() {
                self[name].unprotect_pods();
            }
        }
        match (self.state.outage, step) {
            (None, _) => self.until_settled(),
            (Some(Outage::Controller), _) | (_, Step::Lose(_) | Step::Crash { .. }) => drop(self.check()),
            (Some(Outage::Store { .. }), Step::On(name, Action::Request(annotation, _)))
                if annotation.revokes() =>
            {
                self.until_revoked_without_store(name);
            }
            _ => self.until_idle(),
        }
        if let Step::On(name, action @ (Action::Request(..) | Action::TakeBack { .. })) = step
            && !self[name].owed.is_empty()
        {
            if matches!(action, Action::Request(..)) && self.state.outage != Some(Outage::Controller) {
                self.until_seen(writes);
            }
            if self.state[name].stage == Stage::Bound {
                self.check_exit_code(name);
            }
        }
    }

    fn act(&mut self, name: Name, action: Action) {
        let world = self.world.clone();
        let (lab, role) = (&world.lab, name.as_str());
        match action {
            Action::Create(rotation) => {
                self[name] = Record { pods: std::mem::take(&mut self[name].pods), ..Record::default() };
                self[name].database = format!("tenant-{}", uid(&self.new_team(name, rotation)));
            }
            Action::Bind(rotation) => drop(self.new_team(name, rotation)),
            Action::SetRotation(rotation) => {
                lab.patch(TENANT, self[name].tenant(), &json!({"spec": {"rotation": spec_of(rotation)}}))
                    .unwrap();
                if rotation == Rotation::Off {
                    self[name].waive_rotations();
                }
            }
            Action::Request(annotation, value) => self.request(name, annotation, value),
            Action::TakeBack { annotation, to, restart } => {
                if restart {
                    world.kill();
                }
                self.annotate(name, annotation, to);
                if to.is_some() {
                    self[name].waive_answers(|other| other == annotation);
                }
                self[name].has_hidden_request = true;
            }
            Action::StartPod { with_session } => self.start_pod(name, with_session),
            Action::StopPod => {
                let pod = self[name].pods.remove(0);
                self.clients.delete_pod(&format!("pod-{}", pod.step));
            }
            Action::ReceiveGrant => {
                let other = name.other().as_str();
                let grants =
                    format!("GRANT CONNECT ON DATABASE {other} TO {role}; GRANT SELECT ON marker TO {role}");
                self.clients.as_superuser(other, &format!("SET ROLE {other}; {grants}"));
            }
            Action::DropOwned => {
                let oid = &self[name].data.as_ref().unwrap().role_oid;
                let role = self.clients.as_superuser("postgres", &format!("SELECT {oid}::regrole")).remove(0);
                self.clients.as_superuser(name.other().as_str(), &format!("DROP OWNED BY {role}"));
            }
            Action::DeleteTenant(policy) => self.delete_tenant(name, policy),
            Action::DeleteDatabase => {
                self.set_policy(name, Policy::Delete);
                lab.delete(DATABASE, &self[name].database);
            }
            Action::Reopen => self.reopen(name),
            Action::HandBack => {
                self.until_released(name);
                let annotations = Annotation::ALL.into_iter().filter(|annotation| annotation.is_on_tenant());
                let annotations = annotations.filter_map(|annotation| {
                    Some((
                        annotation.key().to_owned(),
                        self.state[name].values(annotation).current?.to_string().into(),
                    ))
                });
                self.create_tenant(name, self.state[name].rotation, annotations.collect());
                let unanswered = std::mem::take(&mut self[name].owed_after_hand_back);
                self[name].owed.extend(unanswered);
                self.hand_back(name);
            }
        }
    }

    fn owe(&mut self, name: Name, effect: Effect, report: Report) {
        self.clients.catch_up();
        let (step, earlier) = (self.step, self.clients.delivered(&self[name].tenants));
        self[name].owed.push(Obligation { step, effect, report: Some(report), earlier });
        if effect != Effect::NewPassword {
            self[name].allow_lock_out();
        }
    }

    fn new_team(&mut self, name: Name, rotation: Rotation) -> Value {
        let tenant = format!("{}-{}", name.as_str(), self.step);
        self[name].tenants.push(tenant);
        self.create_tenant(name, rotation, Map::new())
    }

    /// Creates the database's current Tenant in the cluster. The first Tenant of a database uses `spec.provision`; later
    /// ones use `spec.databaseRef`.
    fn create_tenant(&self, name: Name, rotation: Rotation, annotations: Map<String, Value>) -> Value {
        let (lab, record) = (&self.world.lab, &self[name]);
        let mut spec = match record.tenants.len() {
            1 => {
                json!({"provision": {"instanceRef": {"name": "main"}, "database": name.as_str(), "loginRole": name.as_str()}})
            }
            _ => json!({"databaseRef": {"name": record.database}}),
        };
        spec["secretName"] = json!(record.tenant());
        spec["rotation"] = spec_of(rotation);
        let tenant = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": TENANT,
            "metadata": {"name": record.tenant(), "annotations": annotations}, "spec": spec});
        lab.post(GROUP, "v1alpha1", TENANT, Some(&lab.namespace), &tenant)
    }

    fn annotate(&self, name: Name, annotation: Annotation, value: Option<u32>) {
        let record = &self[name];
        let (kind, object) =
            if annotation.is_on_tenant() { (TENANT, record.tenant()) } else { (DATABASE, &*record.database) };
        let annotations = json!({annotation.key(): value.map(|value| value.to_string())});
        self.world.lab.patch(kind, object, &json!({"metadata": {"annotations": annotations}})).unwrap();
    }

    fn request(&mut self, name: Name, annotation: Annotation, value: u32) {
        let effect = match annotation {
            Annotation::TenantRotate => Effect::NewPassword,
            Annotation::DatabaseRotate => Effect::PasswordsEnd,
            Annotation::TenantRevoke | Annotation::DatabaseRevoke => Effect::AccessEnds,
        };
        self[name].waive_answers(|other| other == annotation);
        self.owe(name, effect, Report::Answer(annotation, value));
        self.annotate(name, annotation, Some(value));
    }

    fn start_pod(&mut self, name: Name, with_session: bool) {
        let (lab, secret) = (&self.world.lab, self[name].tenant());
        let container = json!({"name": "app", "image": "app", "envFrom": [{"secretRef": {"name": secret}}]});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": format!("pod-{}", self.step)},
            "spec": {"serviceAccountName": "app", "containers": [container]}});
        lab.post("", "v1", "Pod", Some(&lab.namespace), &pod);
        // Read the Secret after creating the Pod, as the kubelet would.
        let login = self.clients.login_in(secret).expect("the Tenant has a Secret");
        let connects = with_session && self.state.outage != Some(Outage::Server);
        let session =
            connects.then(|| self.clients.connect(&login.username, &login.password, name.as_str())).flatten();
        let pod = Pod { step: self.step, login, session, is_protected: !self[name].may_lock_out };
        self[name].pods.push(pod);
    }

    /// Sets the Database's reclaim policy just before a deletion. With `Delete`, the test now expects the database to be
    /// dropped.
    fn set_policy(&mut self, name: Name, policy: Policy) {
        if policy == Policy::Delete {
            self[name].waive_answers(|_| true);
            self.owe(name, Effect::AccessEnds, Report::Dropped);
        }
        let edit = json!({"spec": {"reclaimPolicy": format!("{policy:?}")}});
        self.world.lab.patch(DATABASE, &self[name].database, &edit).unwrap();
    }

    fn delete_tenant(&mut self, name: Name, policy: Policy) {
        self.set_policy(name, policy);
        self.world.lab.delete(TENANT, self[name].tenant());
        self[name].owed_after_hand_back = self.unanswered_annotations(name);
        self[name].has_hidden_request |= !self[name].owed.is_empty();
        if self.state.outage == Some(Outage::Controller) {
            // Stop expecting the Tenant's `rotate` and `revoke` requests to be carried out. The controller is down, and the
            // Tenant will already be deleted when it comes back.
            self[name].owed.retain(|owed| !owed.annotation().is_some_and(Annotation::is_on_tenant));
        }
        self[name].waive_rotations();
        self[name].waive_answers(Annotation::is_on_tenant);
    }

    /// Returns the unfinished `rotate` and `revoke` requests whose annotation is still set on the Tenant, with the same
    /// value.
    fn unanswered_annotations(&self, name: Name) -> Vec<Obligation> {
        let is_shown = |owed: &&Obligation| {
            matches!(owed.report, Some(Report::Answer(annotation, value))
                if annotation.is_on_tenant() && self.state[name].values(annotation).current == Some(value))
        };
        self[name].owed.iter().filter(is_shown).cloned().collect()
    }

    fn until_released(&mut self, name: Name) {
        self.until(|_, snapshot| {
            let objects = snapshot.of(name);
            require(objects.tenant.is_null() && objects.phase() == "Released", "the Database is Released")
        });
    }

    fn reopen(&mut self, name: Name) {
        self.until_released(name);
        self[name].allow_lock_out();
        if self.clients.delivered(&self[name].tenants).iter().any(|login| login.username != name.as_str()) {
            self.owe(name, Effect::AccessEnds, Report::Reopened);
        }
        let edit = json!({"spec": {"tenantRef": null}});
        self.world.lab.patch(DATABASE, &self[name].database, &edit).unwrap();
    }

    fn hand_back(&mut self, name: Name) {
        self.until(|_, snapshot| {
            let objects = snapshot.of(name);
            let is_offered = [&objects.tenant, &objects.database]
                .iter()
                .all(|object| message(object).contains("hand-back=now"));
            require(is_offered, "Tenant and Database name the command for the hand-back")
        });
        self.world.ask(DATABASE, &self[name].database, "hand-back", "now");
        self.until(|_, snapshot| {
            let objects = snapshot.of(name);
            let is_bound =
                objects.tenant["status"]["databaseRef"]["uid"] == objects.database["metadata"]["uid"];
            require(is_bound, "the Database is handed back")
        });
    }

    fn restore(&mut self, status: bool, credentials: bool) {
        let world = self.world.clone();
        world.kill();
        eventually("no write is on its way", || world.lab.rig.is_answered().then_some(()));
        let mut backup = back_up(&world);
        lose(&world, &backup);
        backup.retain(|object| credentials || object["metadata"]["namespace"] != CREDENTIALS);
        restore(&world, &backup);
        if status {
            restore_status(&world, &backup);
        }
        let bound: Vec<Name> =
            Name::ALL.into_iter().filter(|name| self.state[*name].stage == Stage::Bound).collect();
        for name in bound.iter().copied() {
            if !credentials {
                // Allow the current login to stop working. The lost credential recorded which `rotate` and `revoke` requests
                // were complete, so the controller may repeat one.
                self[name].allow_lock_out();
            }
            if !status {
                // Expect only the requests that still have an annotation on the Tenant. Requests whose annotation was
                // removed were recorded only in the status, which this restore has lost.
                self[name].owed = self.unanswered_annotations(name);
            }
        }
        for name in bound {
            self.hand_back(name);
        }
    }
}

/// The JSON for a Tenant's `spec.rotation`. It has explicit nulls, so that it also works as a merge patch.
fn spec_of(rotation: Rotation) -> Value {
    match rotation {
        Rotation::Off => Value::Null,
        Rotation::On => json!({"minOverlap": "0s", "maxOverlap": null}),
        Rotation::WithMaxOverlap => json!({"minOverlap": "0s", "maxOverlap": "0s"}),
    }
}

impl Index<Name> for Run {
    type Output = Record;

    fn index(&self, name: Name) -> &Record {
        &self.records[name as usize]
    }
}

impl IndexMut<Name> for Run {
    fn index_mut(&mut self, name: Name) -> &mut Record {
        &mut self.records[name as usize]
    }
}
