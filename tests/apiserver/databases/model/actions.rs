//! Executes the actions of teams and administrators on one database.

use harness::eventually;
use harness::lab::{DATABASE, GROUP, TENANT, message, uid};
use serde_json::{Map, Value, json};

use super::reader::LIBRARY;
use super::record::{Consumer, Obligation, Task};
use super::run::Run;
use super::state::Stage;
use super::steps::{Action, Annotation, Application, Damage, Edit, Name, Outage, Policy, Rotation};
use super::waiting::require;

/// The finalizer of some other controller.
pub const FINALIZER: &str = "example.com/hold";
/// A database that belongs to no Tenant.
pub const REPORTS: &str = "reports";

impl Run<'_> {
    pub fn act(&mut self, name: Name, action: Action) {
        let lab = &self.world.lab;
        match action {
            Action::Create(rotation) => self.create(name, rotation),
            Action::Bind(rotation) => drop(self.new_team(name, rotation)),
            Action::Transfer(transfer) => self.transfer(name, transfer),
            Action::SetRotation(rotation) => {
                let edit = json!({"spec": {"rotation": spec_of(rotation)}});
                lab.patch(TENANT, self[name].tenant(), &edit).unwrap();
                if rotation == Rotation::Off {
                    self[name].waive_rotations();
                }
            }
            Action::SetPolicy(policy) => self.set_policy(name, policy),
            Action::Request(annotation, value) => self.request(name, annotation, value),
            Action::TakeBack { annotation, to, restart } => {
                if restart {
                    self.world.kill();
                }
                self.take_back(name, annotation, to);
            }
            Action::Start(application) => self.start_application(name, application),
            Action::Stop => self.stop_application(name),
            Action::ReceiveGrant => {
                if !self.last_catalog.databases.values().any(|database| database == REPORTS) {
                    self.clients.as_superuser("postgres", &format!("CREATE DATABASE {REPORTS}"));
                }
                let grant = format!(
                    "CREATE TABLE IF NOT EXISTS sales (); GRANT SELECT ON sales TO {}",
                    self[name].owner
                );
                self.clients.as_superuser(REPORTS, &grant);
            }
            Action::DropOwned => {
                let oid = &self[name].data.as_ref().unwrap().role_oid;
                let role = self.clients.as_superuser("postgres", &format!("SELECT {oid}::regrole")).remove(0);
                self.clients.as_superuser(REPORTS, &format!("DROP OWNED BY {role}"));
            }
            Action::DeleteSecret => {
                self.clients.delete_secret(self[name].tenant());
                self[name].has_hidden_work = true;
            }
            Action::EditDelivery(edit) => self.edit_delivery(name, edit),
            Action::Read(access) => self.read(name, access),
            Action::Suffer(damage) => self.suffer(name, damage),
            Action::Repair => self.repair(name),
            Action::DeleteTenant { policy, is_held } => self.delete_tenant(name, policy, is_held),
            Action::RemoveFinalizer => self.set_finalizer(name, false),
            Action::DeleteDatabase(policy) => {
                if self.state[name].stage == Stage::Released {
                    self.until_released(name);
                }
                self.dismiss_rival(name);
                self.set_policy(name, policy);
                lab.delete(DATABASE, &self[name].database);
            }
            Action::Abandon => self.annotate_database(name, "abandon", "true"),
            Action::ReuseNames => self.reuse_names(name),
            Action::Reopen => self.reopen(name),
            Action::MarkForDrop => self.mark_for_drop(name),
            Action::CancelDrop => self.cancel_drop(name),
            Action::Recreate => self.recreate(name),
            Action::HandBack => {
                let unanswered = std::mem::take(&mut self[name].owed_after_hand_back);
                self[name].owed.extend(unanswered);
                self.hand_back(name);
            }
        }
    }

    fn edit_delivery(&self, name: Name, edit: Edit) {
        let delivery = match edit {
            Edit::Key => json!({"keys": {"EDITED": format!("step{}.${{host}}", self.step)}}),
            Edit::Label => json!({"labels": {"edited": format!("step{}", self.step)}}),
        };
        self.world.lab.patch(TENANT, self[name].tenant(), &json!({"spec": {"delivery": delivery}})).unwrap();
    }

    fn create(&mut self, name: Name, rotation: Rotation) {
        // The names are free again only after a complete drop.
        let freed = self[name].must_be_dropped.then(|| self[name].owner.clone());
        self.retire(name);
        self[name].owner = freed.unwrap_or_else(|| format!("{}{}", name.as_str(), self.step));
        self[name].database = format!("tenant-{}", uid(&self.new_team(name, rotation)));
    }

    fn new_team(&mut self, name: Name, rotation: Rotation) -> Value {
        let tenant = format!("{}-{}", name.as_str(), self.step);
        self[name].is_provisioned_by_tenant = self[name].tenants.is_empty();
        self[name].tenants.push(tenant);
        self[name].owed_after_hand_back.clear();
        self.create_tenant(name, rotation, Map::new())
    }

    fn recreate(&mut self, name: Name) {
        self.until_released(name);
        let expected = &self.state[name];
        let annotations = Annotation::ALL.into_iter().filter(|annotation| annotation.is_on_tenant());
        let annotations = annotations.filter_map(|annotation| {
            Some((annotation.key().to_owned(), expected.values(annotation).current?.to_string().into()))
        });
        self.create_tenant(name, expected.rotation, annotations.collect());
    }

    /// Creates the database's current Tenant in the cluster.
    pub fn create_tenant(&self, name: Name, rotation: Rotation, annotations: Map<String, Value>) -> Value {
        let (lab, record) = (&self.world.lab, &self[name]);
        let mut spec = if record.is_provisioned_by_tenant {
            json!({"provision": {"instanceRef": {"name": "main"}, "database": record.owner, "loginRole": record.owner}})
        } else {
            json!({"databaseRef": {"name": record.database}})
        };
        spec["secretName"] = json!(record.tenant());
        spec["rotation"] = spec_of(rotation);
        // While a new database is created, the model still has the access of the former one.
        if self.state[name].stage != Stage::Absent && self.state[name].access.is_some() {
            spec["delivery"] = json!({"database": LIBRARY});
        }
        let tenant = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": TENANT,
            "metadata": {"name": record.tenant(), "annotations": annotations}, "spec": spec});
        lab.post(GROUP, "v1alpha1", TENANT, Some(&lab.namespace), &tenant)
    }

    /// Sets an annotation on the Database, unless a drop has already removed the object.
    pub fn annotate_database(&self, name: Name, annotation: &str, value: &str) {
        let edit = json!({"metadata": {"annotations": {format!("{GROUP}/{annotation}"): value}}});
        self.world.lab.patch_if_there(DATABASE, &self[name].database, &edit);
    }

    fn annotate(&self, name: Name, annotation: Annotation, value: Option<u32>) {
        let record = &self[name];
        let (kind, object) =
            if annotation.is_on_tenant() { (TENANT, record.tenant()) } else { (DATABASE, &*record.database) };
        let annotations = json!({annotation.key(): value.map(|value| value.to_string())});
        self.world.lab.patch_if_there(kind, object, &json!({"metadata": {"annotations": annotations}}));
    }

    fn request(&mut self, name: Name, annotation: Annotation, value: u32) {
        self[name].waive_answers(|other| other == annotation);
        let owed = self.owe(name, Task::Request(annotation, value));
        match self.state[name].stage {
            Stage::Bound => self[name].undelivered.push(owed),
            // The object may be gone before it can show the answer.
            Stage::Releasing | Stage::Dropping => self[name].waive_answers(|other| other == annotation),
            _ => {}
        }
        self.annotate(name, annotation, Some(value));
    }

    fn take_back(&mut self, name: Name, annotation: Annotation, to: Option<u32>) {
        self.annotate(name, annotation, to);
        if to.is_some() {
            self[name].waive_answers(|other| other == annotation);
        }
        self[name].has_hidden_work = true;
    }

    fn start_application(&mut self, name: Name, application: Application) {
        let (lab, record) = (&self.world.lab, &self[name]);
        let has_pod = application != Application::Session;
        if has_pod {
            let container =
                json!({"name": "app", "image": "app", "envFrom": [{"secretRef": {"name": record.tenant()}}]});
            let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": format!("pod-{}", self.step)},
                "spec": {"serviceAccountName": "app", "containers": [container]}});
            lab.post("", "v1", "Pod", Some(&lab.namespace), &pod);
        }
        // Read the Secret after creating the Pod, as the kubelet would.
        self.clients.catch_up();
        let login = self.clients.delivered(&record.tenants).pop().expect("the Tenant has had a Secret");
        let database = match application {
            Application::Pod => None,
            Application::PodWithSession => Some(record.owner.as_str()),
            Application::Session => Some("postgres"),
        };
        let database = database.filter(|_| self.state.outage != Some(Outage::Server));
        let session =
            database.and_then(|database| self.clients.connect(&login.username, &login.password, database));
        let is_protected = !record.may_lock_out && (has_pod || session.is_some());
        let consumer = Consumer { step: self.step, has_pod, login, session, is_protected };
        self[name].consumers.push(consumer);
    }

    pub fn stop_application(&mut self, name: Name) {
        let consumer = self[name].consumers.remove(0);
        if consumer.has_pod {
            self.clients.delete_pod(&format!("pod-{}", consumer.step));
        }
    }

    fn set_policy(&self, name: Name, policy: Policy) {
        let edit = json!({"spec": {"reclaimPolicy": format!("{policy:?}")}});
        if policy != self.state[name].policy {
            self.world.lab.patch(DATABASE, &self[name].database, &edit).unwrap();
        }
    }

    /// Adds or removes the foreign finalizer of the Tenant, and keeps Covenant's.
    fn set_finalizer(&self, name: Name, is_set: bool) {
        let (lab, tenant) = (&self.world.lab, self[name].tenant());
        eventually("the finalizers are written", || {
            let metadata = lab.get(TENANT, tenant)["metadata"].take();
            let mut finalizers = metadata["finalizers"].as_array().cloned().unwrap_or_default();
            finalizers.retain(|finalizer| finalizer != FINALIZER);
            finalizers.extend(is_set.then(|| FINALIZER.into()));
            let edit = json!({"metadata": {"resourceVersion": metadata["resourceVersion"], "finalizers": finalizers}});
            lab.patch(TENANT, tenant, &edit).ok()
        });
    }

    fn delete_tenant(&mut self, name: Name, policy: Policy, is_held: bool) {
        if name == Name::Shop {
            self.expect_ending();
        }
        self.set_policy(name, policy);
        if is_held {
            self.set_finalizer(name, true);
        }
        self.world.lab.delete(TENANT, self[name].tenant());
        if self.state[name].damage.is_some_and(Damage::blocks_delivery) {
            self.repair(name);
        }
        let expected = &self.state[name];
        let may_switch =
            expected.rotation == Rotation::Off || expected.values(Annotation::TenantRotate).is_open;
        if may_switch && expected.may_cut_overlap() {
            // Without a Tenant, `maxOverlap` also closes a login whose successor was never delivered.
            self[name].allow_lock_out();
        }
        self[name].owed_after_hand_back = self.unanswered_annotations(name);
        self[name].has_hidden_work |= !self[name].owed.is_empty();
        self[name].waive_rotations();
        self[name].waive_answers(Annotation::is_on_tenant);
        self[name].undelivered.clear();
    }

    /// Returns the unfinished `rotate` and `revoke` requests whose annotation is still set on the Tenant, with the same
    /// value.
    pub fn unanswered_annotations(&self, name: Name) -> Vec<Obligation> {
        let is_shown = |owed: &&Obligation| {
            matches!(owed.task, Task::Request(annotation, value)
                if owed.needs_report && annotation.is_on_tenant() && self.state[name].values(annotation).current == Some(value))
        };
        self[name].owed.iter().filter(is_shown).cloned().collect()
    }

    pub fn until_released(&mut self, name: Name) {
        self.until(|_, snapshot| {
            let objects = snapshot.of(name);
            require(objects.tenant.is_null() && objects.phase() == "Released", "the Database is Released")
        });
    }

    pub fn hand_back(&mut self, name: Name) {
        self.until(|_, snapshot| {
            let is_offered = message(&snapshot.of(name).database).contains("waits for a hand-back");
            require(is_offered, "the Database asks for the hand-back")
        });
        self.annotate_database(name, "hand-back", "now");
        if self.state.outage != Some(Outage::Webhook) {
            self.until(|_, snapshot| require(snapshot.of(name).are_bound(), "the Database is handed back"));
        }
    }
}

/// The JSON for a Tenant's `spec.rotation`. It has explicit nulls, so that it also works as a merge patch.
fn spec_of(rotation: Rotation) -> Value {
    match rotation {
        Rotation::Off => Value::Null,
        Rotation::On => json!({"minOverlap": "0s", "maxOverlap": null}),
        Rotation::WithoutOverlap => json!({"minOverlap": "0s", "maxOverlap": "0s"}),
        Rotation::WithShortOverlap => json!({"minOverlap": "0s", "maxOverlap": "4s"}),
    }
}
