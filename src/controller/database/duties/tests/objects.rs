//! The table of every state of an Instance, a Database and its Tenant against every request. The real store and planners
//! run until they call the backend or have nothing left to write. Every write other than a status or a Lease is refused.

use std::time::{Duration, Instant};

use super::*;
use crate::api::conditions::{InstanceReason, TenantReason};
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::controller::database::backend::{Inspection, Unusable};
use crate::controller::database::binding::{Context, Crds, Operation, Status, StepName, Withdrawal, Write};
use crate::controller::database::server::ServerInfo;
use crate::controller::database::store::{Attempts, Call, Decision, Store};
use crate::objects::{Instance, Metadata};

#[derive(Clone)]
struct Objects {
    instance: Option<Instance>,
    /// The result of inspecting the server, if it was inspected.
    inspection: Option<Result<ServerInfo, Unusable>>,
    database: Database,
    tenant: Option<Tenant>,
}

type Change = fn(&mut Objects);

#[derive(Clone, Copy, Debug)]
enum InstanceState {
    Reports(InstanceReason),
    Missing,
    Recreated,
}

impl InstanceState {
    fn all() -> impl Iterator<Item = Self> {
        InstanceReason::ALL.iter().copied().map(Self::Reports).chain([Self::Missing, Self::Recreated])
    }

    /// Puts the Instance into this state. Returns the cause that a request must show, or `None` if it must run.
    fn apply(self, objects: &mut Objects) -> Option<&'static str> {
        use InstanceReason as Reason;
        let instance = objects.instance.as_mut().unwrap();
        let mut fail = |reason| objects.inspection = Some(Err(Unusable::new(reason, "the cause".to_owned())));
        match self {
            Self::Reports(Reason::Ready) => None,
            Self::Reports(Reason::DeletionBlocked) => {
                instance.metadata.is_deleting = true;
                None
            }
            Self::Reports(reason @ Reason::RightsMissing) => {
                fail(reason);
                None
            }
            Self::Reports(
                reason @ (Reason::CredentialNotFound
                | Reason::CredentialRefused
                | Reason::ServerUnreachable
                | Reason::ConnectionNotSecure
                | Reason::ServerReadOnly
                | Reason::VersionNotSupported),
            ) => {
                fail(reason);
                Some("the cause")
            }
            Self::Reports(Reason::ServerNotObserved) => {
                objects.inspection = None;
                Some("has not been inspected")
            }
            Self::Reports(Reason::InvalidSpec) => {
                instance.spec_errors = Some("invalid".to_owned());
                Some("has not been inspected")
            }
            Self::Reports(Reason::InstanceIdentityChanged) => {
                instance.status.system_identifier = Some("8".to_owned());
                Some("A server other than the recorded one")
            }
            Self::Missing => {
                objects.instance = None;
                Some("does not exist")
            }
            Self::Recreated => {
                "i2".clone_into(&mut instance.metadata.uid);
                Some("confirmed-instance-uid=i2")
            }
        }
    }
}

fn never_bound(objects: &mut Objects) {
    let database = &mut objects.database;
    (objects.tenant, database.tenant_ref, database.status.tenant_ref) = (None, None, None);
}

fn released(objects: &mut Objects) {
    objects.tenant = None;
    release(&mut objects.database, "Retain");
}

fn to_be_dropped(objects: &mut Objects) {
    objects.tenant = None;
    release(&mut objects.database, "Delete");
    objects.database.reclaim_policy = ReclaimPolicy::Delete;
}

fn terminating(objects: &mut Objects) {
    objects.tenant.as_mut().unwrap().metadata.is_deleting = true;
}

fn held(objects: &mut Objects) {
    release(&mut objects.database, "Retain");
    objects.tenant.as_mut().unwrap().metadata.finalizers = vec!["example.com/keep".to_owned()];
}

fn deleted(objects: &mut Objects) {
    objects.database.metadata.is_deleting = true;
}

fn awaited(objects: &mut Objects) {
    let mut tenant = tenant();
    "t2".clone_into(&mut tenant.metadata.uid);
    tenant.status = serde_json::from_value(json!({"phase": "Pending"})).unwrap();
    objects.tenant = Some(tenant);
    objects.database.wants_hand_back = true;
}

/// The states in which a Database has this phase.
fn states(phase: DatabasePhase) -> Vec<(&'static str, Vec<Change>)> {
    let invalid: Change = |objects| objects.database.spec_errors = Some("invalid".to_owned());
    let reopened: Change = |objects| objects.database.tenant_ref = None;
    let unprotected: Change =
        |objects| objects.database.metadata.finalizers = vec!["example.com/keep".to_owned()];
    let abandoned: Change = |objects| objects.database.is_abandoned = true;
    match phase {
        DatabasePhase::Pending => vec![("new", vec![never_bound]), ("invalid", vec![never_bound, invalid])],
        DatabasePhase::Validating | DatabasePhase::Available => vec![("free", vec![never_bound])],
        DatabasePhase::Bound => vec![
            ("bound", vec![]),
            ("invalid", vec![invalid]),
            ("spec.tenantRef removed", vec![reopened]),
            ("without the finalizer", vec![unprotected]),
            ("its Tenant is being deleted", vec![terminating]),
            ("its Tenant has vanished", vec![|objects| objects.tenant = None]),
        ],
        DatabasePhase::Releasing => {
            vec![
                ("its Tenant has a finalizer", vec![terminating, held]),
                ("to be deleted", vec![to_be_dropped]),
            ]
        }
        DatabasePhase::Released => vec![
            ("kept", vec![released]),
            ("re-opened", vec![released, reopened]),
            ("being handed back", vec![released, awaited]),
        ],
        DatabasePhase::Deleting => vec![
            ("in use", vec![deleted]),
            ("its Tenant has a finalizer", vec![terminating, held, deleted]),
            ("retained", vec![released, deleted]),
            ("with another finalizer", vec![released, deleted, unprotected]),
            ("to be dropped", vec![to_be_dropped, deleted]),
            ("abandoned", vec![to_be_dropped, deleted, abandoned]),
        ],
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Request {
    RevokeOnDatabase,
    RevokeOnTenant,
    RotateOnDatabase,
}

/// What has become of a request.
#[derive(Debug)]
enum Outcome {
    Runs,
    /// The Database's Ready message.
    Waits(String),
    /// The Event with which the Database has gone.
    Gone(String),
}

impl Objects {
    fn new() -> Self {
        let spec = json!({"endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.1"}, "adminCredentialRef": {"name": "a"}});
        let Object::Instance(instance) =
            parse(Resource::Instance, "main", "i1", names::INSTANCE_FINALIZER, spec, json!({}))
        else {
            panic!("no Instance")
        };
        Self {
            instance: Some(Instance { spec_errors: None, ..*instance }),
            inspection: Some(Ok(ServerInfo { server: "7".to_owned(), ..ServerInfo::default() })),
            database: database(),
            tenant: Some(tenant()),
        }
    }

    /// Makes the request, and returns its outcome. `None` if there is no Tenant to make it on.
    fn outcome(mut self, request: Request) -> Option<Outcome> {
        let value = Some("1".to_owned());
        match request {
            Request::RevokeOnDatabase => self.database.requests.revoke = value,
            Request::RotateOnDatabase => self.database.requests.rotate = value,
            Request::RevokeOnTenant => {
                let is_bound = |tenant: &&mut Tenant| self.database.tenant_ref == Some(tenant.identity());
                self.tenant.as_mut().filter(is_bound)?.requests.revoke = value;
            }
        }
        let (mut store, key) = (Store::new(Duration::from_mins(1)), self.database.metadata.key());
        let others = [
            self.instance.clone().map(|instance| Object::Instance(instance.into())),
            self.tenant.clone().map(|tenant| Object::Tenant(tenant.into())),
        ];
        let keys: Vec<_> =
            others.iter().flatten().map(|object| object.metadata().key()).chain([key.clone()]).collect();
        for object in others.into_iter().flatten().chain([Object::Database(self.database.clone().into())]) {
            store.apply(object);
        }
        for current in keys {
            let mut context =
                Context { crds: Crds::Installed, withdrawal: Withdrawal::Done, ..Context::default() };
            for steps in 0.. {
                assert!(steps < 12, "{current:?} does not settle");
                match store.plan(&current, &mut context, &Attempts::default(), Instant::now()) {
                    Decision::Call(call) => match (*call, self.inspection.clone()) {
                        (Call::Fulfil(_), _) => return Some(Outcome::Runs),
                        (Call::Inspect(instance), Some(result)) => {
                            let inspection = Inspection { endpoint: None, result, is_full: false };
                            store.record_inspection(&instance, inspection, Instant::now());
                        }
                        _ => break,
                    },
                    Decision::Write(write) if write.name == StepName::RemoveDatabaseFinalizer => {
                        return Some(Outcome::Gone(write.event.map_or_default(|event| event.message)));
                    }
                    Decision::Write(write) if let Some(object) = written(&store, &write) => {
                        drop(store.apply(object));
                    }
                    Decision::Write(_) | Decision::ReadCrds | Decision::Wait | Decision::Idle(_) => break,
                }
            }
        }
        let Some(Object::Database(database)) = store.graph().get(&key) else { panic!("no Database") };
        Some(Outcome::Waits(database.status.conditions[0].message.clone()))
    }
}

/// The object that `write` leaves, if it writes a status or creates a Lease.
fn written(store: &Store, write: &Write) -> Option<Object> {
    let next = |metadata: &mut Metadata| metadata.resource_version.push('0');
    match &write.operation {
        Operation::Create { resource: Resource::Lease, body } => {
            let mut lease = body.clone();
            lease["metadata"]["uid"] = lease["metadata"]["name"].clone();
            lease["metadata"]["resourceVersion"] = json!("1");
            Object::of_stored(Resource::Lease, &lease, &Installation::default())
        }
        Operation::ReplaceStatus { object, status } => {
            let mut object = store.graph().get(&object.key())?.clone();
            match (&mut object, status.clone()) {
                (Object::Database(database), Status::Database(status)) => {
                    database.requests = database.requests.or(&status.pending_requests);
                    database.status = *status;
                    next(&mut database.metadata);
                }
                (Object::Tenant(tenant), Status::Tenant(status)) => {
                    tenant.status = *status;
                    next(&mut tenant.metadata);
                }
                (Object::Instance(instance), Status::Instance(status)) => {
                    instance.status = *status;
                    next(&mut instance.metadata);
                }
                (object, status) => panic!("{object:?} {status:?}"),
            }
            Some(object)
        }
        _ => None,
    }
}

/// Checks every request in every state of the Database, starting from `objects`.
fn check(objects: &Objects, instance: InstanceState, variant: &str) {
    for &phase in DatabasePhase::ALL {
        for (state, changes) in states(phase) {
            let mut objects = objects.clone();
            objects.database.status.phase = Some(phase.as_str().to_owned());
            for change in changes {
                change(&mut objects);
            }
            let cause = instance.apply(&mut objects);
            for request in [Request::RevokeOnDatabase, Request::RevokeOnTenant, Request::RotateOnDatabase] {
                let Some(outcome) = objects.clone().outcome(request) else { continue };
                let is_rotate = request == Request::RotateOnDatabase;
                let named = if is_rotate {
                    "Note: the new password is not"
                } else {
                    "Note: the revocation is not done"
                };
                let is_right = match (&outcome, cause) {
                    (Outcome::Runs, None) => true,
                    (Outcome::Waits(message), Some(cause)) => {
                        message.contains(named) && message.contains(cause)
                    }
                    // Deleting the Database cancels `rotate`.
                    (Outcome::Gone(event), Some(_)) => {
                        is_rotate || event.contains("the password stays valid")
                    }
                    _ => false,
                };
                assert!(is_right, "{request:?}, {phase} ({state}), {instance:?}{variant}: {outcome:?}");
            }
        }
    }
}

#[test]
fn each_request_runs_or_is_shown_in_each_state_of_the_instance_and_the_database() {
    let objects = Objects::new();
    for instance in InstanceState::all() {
        check(&objects, instance, "");
    }
}

#[test]
fn no_stored_reason_or_phase_hides_a_request() {
    let (healthy, mut variants) = (Objects::new(), Vec::new());
    for reason in DatabaseReason::ALL {
        let mut objects = healthy.clone();
        reason.as_str().clone_into(&mut objects.database.status.conditions[0].reason);
        variants.push((format!(", the Database reports {reason}"), objects));
    }
    for reason in TenantReason::ALL {
        let mut objects = healthy.clone();
        reason.as_str().clone_into(&mut objects.tenant.as_mut().unwrap().status.conditions[0].reason);
        variants.push((format!(", the Tenant reports {reason}"), objects));
    }
    for phase in TenantPhase::ALL {
        let mut objects = healthy.clone();
        objects.tenant.as_mut().unwrap().status.phase = Some(phase.as_str().to_owned());
        variants.push((format!(", the Tenant is {phase}"), objects));
    }

    for (variant, objects) in variants {
        for reason in [InstanceReason::Ready, InstanceReason::ServerUnreachable] {
            check(&objects, InstanceState::Reports(reason), &variant);
        }
    }
}
