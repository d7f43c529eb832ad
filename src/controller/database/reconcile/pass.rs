//! What one pass can do: plan, read live, write, and act outside of the objects. It decides nothing: object, content and
//! preconditions of a write come with the step.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::shared::Shared;
use super::{crds, delivered};
use crate::api::refs::TenantRef;
use crate::api::{Kind, names};
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::controller::database::binding::{
    Act, Context, Crds, Database, Delivery, Metadata, Object, ObjectKey, Operation, Read, Resource, Step,
    Write, plan_database, plan_instance, plan_tenant,
};
use crate::process::clock;
use crate::rules::facts::{Lookup, ReadFailure};

/// When a Secret that could not be delivered is tried again: what stands in its way may be a Secret that no watch shows.
const REFUSED_DELIVERY: Duration = Duration::from_secs(8);

/// One pass over one object, with what it knows besides the graph.
pub(super) struct Pass<'a> {
    shared: &'a Shared,
    key: ObjectKey,
    /// The objects as they were read: what is written back is what was read.
    raw: HashMap<ObjectKey, Value>,
    /// What came of a delivery in this pass.
    delivery: Option<Delivery>,
    pub(super) context: Context,
}

impl<'a> Pass<'a> {
    pub(super) fn new(shared: &'a Shared, key: ObjectKey) -> Self {
        Self { shared, key, raw: HashMap::new(), delivery: None, context: Context::default() }
    }

    /// The next step, by all that is known now.
    pub(super) fn plan(&mut self) -> Step {
        let (graph, observer, context) =
            (self.shared.graph(), &self.shared.process.observer, &mut self.context);
        match graph.get(&self.key) {
            Some(Object::Tenant(tenant)) => {
                (context.observation, context.delivery) =
                    match (graph.database_of(tenant), observer.servers()) {
                        (Some(database), Some(servers)) => {
                            let remembered = || servers.delivery(tenant, database);
                            (servers.last_seen(database), self.delivery.clone().unwrap_or_else(remembered))
                        }
                        (Some(database), None) => (observer.database(database, &[]), Delivery::NotYet),
                        (None, _) => Default::default(),
                    };
                plan_tenant(tenant, &graph, context, clock::now())
            }
            Some(Object::Database(database)) => {
                context.observation = observer.database(database, graph.extensions(database));
                plan_database(database, &graph, context, clock::now())
            }
            Some(Object::Instance(instance)) => {
                plan_instance(instance, &graph, &observer.instance(instance), context.crds, clock::now())
            }
            Some(Object::Lease(_)) | None => Step::Idle,
        }
    }

    /// Does what a plan asks for outside of the objects. Nothing is done if one that it needs is gone meanwhile.
    pub(super) async fn act(&mut self, act: Act) -> Option<()> {
        let shared = self.shared;
        let instance_of = |database: &Database| shared.graph().instance(&database.instance).cloned();
        let object = shared.graph().get(&self.key)?.clone();
        match (act, object, shared.process.observer.servers()) {
            (Act::ReadCrds, ..) => {
                let _turn = shared.turns.acquire().await;
                self.context.crds = crds::read(&shared.process.client).await;
            }
            (Act::Withdraw, Object::Tenant(tenant), _) if tenant.metadata.is_deleting => {
                let _turn = shared.turns.acquire().await;
                self.context.withdrawal = delivered::withdraw(&shared.process, &tenant.metadata).await;
            }
            (Act::Deliver, Object::Tenant(tenant), Some(servers)) => {
                let database = shared.graph().database_of(&tenant)?.clone();
                self.delivery = Some(servers.deliver(&tenant, &database, &instance_of(&database)?).await);
            }
            (Act::Provision | Act::Drop, Object::Database(database), Some(servers)) => {
                let extensions = shared.graph().extensions(&database).to_vec();
                servers.work(shared, act, &database, &instance_of(&database)?, &extensions).await;
            }
            (Act::Inspect, Object::Instance(instance), Some(servers)) => {
                servers.look(shared, &instance).await;
            }
            _ => {}
        }
        Some(())
    }

    /// When to look again though nothing has changed. A look that was due before the plan was made, at `planned`, is one that
    /// the plan does not want: the database is released, or its server is away. Only a change ends that.
    pub(super) fn next_look(&self, planned: Instant) -> Option<Duration> {
        if let Some(Delivery::Failed { .. }) = self.delivery {
            return Some(REFUSED_DELIVERY);
        }
        let next = self.shared.process.observer.servers()?.next_look(self.shared.graph().get(&self.key)?)?;
        (next > planned).then(|| next.saturating_duration_since(Instant::now()))
    }

    /// Makes one live read and takes in the answer; none where there was none. A read that fails never says "gone".
    pub(super) async fn read(&mut self, read: &Read) -> Option<()> {
        let shared = self.shared;
        let client = &shared.process.client;
        match read {
            Read::Object(key @ (resource, (namespace, name))) => {
                // What was made while the question was under way is not gone.
                let known = shared.graph().get(key).map(|known| known.metadata().uid.clone());
                // A record may hold a namespace that cannot exist, and whose address would be another one.
                let found = if *resource == Resource::Tenant && !objects::is_segment(namespace) {
                    Lookup::Absent
                } else {
                    objects::read(client, &shared.path(*resource, namespace), name).await
                };
                match (found, known) {
                    (Lookup::Found(object), _) => self.keep(*resource, object)?,
                    (Lookup::Absent, Some(uid)) => shared.gone(key.clone(), &uid),
                    (Lookup::Absent, None) => {}
                    (Lookup::NotServed, _) if self.context.crds == Crds::Deleted => {}
                    _ => return None,
                }
            }
            Read::List(resource, field, value) => {
                let path = shared.path(*resource, "");
                let found = match objects::list(client, &path, &[(field, value)]).await {
                    // One CRD is gone, and another still waits for its objects.
                    Err(ReadFailure::Status(404)) if self.context.crds == Crds::Deleted => Vec::new(),
                    found => found.ok()?,
                };
                for object in found {
                    self.keep(*resource, object)?;
                }
            }
            Read::Namespace(name) => {
                self.context.is_terminating = match objects::read(client, "/api/v1/namespaces", name).await {
                    Lookup::Found(namespace) => namespace.pointer("/metadata/deletionTimestamp").is_some(),
                    Lookup::Absent => true,
                    _ => return None,
                };
            }
        }
        Some(())
    }

    /// Takes in an object as it is stored now.
    fn keep(&mut self, resource: Resource, stored: Value) -> Option<()> {
        self.raw.insert(self.shared.put(resource, &stored)?, stored);
        Some(())
    }

    /// Sends a write and takes in the answer. Gives what was stored; null where something was deleted.
    pub(super) async fn write(&mut self, write: &Write) -> Result<Value, RequestError> {
        let (shared, dry_run) = (self.shared, write.is_dry_run);
        let client = &shared.process.client;
        let (resource, stored) = match &write.operation {
            Operation::Update { object, finalizers, tenant_ref } => {
                let body = updated(self.raw.get(&object.key()), object, finalizers, tenant_ref.as_ref())?;
                let path = shared.path(object.resource, &object.namespace);
                (object.resource, objects::replace(client, &path, &object.name, None, &body, dry_run).await?)
            }
            Operation::HandBack { object, tenant_ref, keeps_annotation } => {
                let mut body =
                    updated(self.raw.get(&object.key()), object, &object.finalizers, tenant_ref.as_ref())?;
                if tenant_ref.is_none() {
                    remove_field(&mut body, "/spec", "tenantRef");
                }
                if !keeps_annotation {
                    remove_field(&mut body, "/metadata/annotations", names::HAND_BACK_ANNOTATION);
                }
                let path = shared.path(object.resource, "");
                (object.resource, objects::replace(client, &path, &object.name, None, &body, dry_run).await?)
            }
            Operation::ReplaceStatus { object, status } => {
                let Metadata { resource, namespace, name, uid, resource_version, .. } = object;
                let body = json!({
                    "apiVersion": resource.kind().map(Kind::api_version),
                    "kind": resource.kind().map(Kind::as_str),
                    "metadata": {"namespace": namespace, "name": name, "uid": uid, "resourceVersion": resource_version},
                    "status": status,
                });
                let path = shared.path(*resource, namespace);
                (*resource, objects::replace(client, &path, name, Some("status"), &body, dry_run).await?)
            }
            Operation::Create { resource, body } => {
                (*resource, objects::create(client, &shared.path(*resource, ""), body, dry_run).await?)
            }
            Operation::Delete { object } => {
                let path = shared.path(object.resource, &object.namespace);
                objects::delete(client, &path, &object.name, &object.uid, &object.resource_version).await?;
                return Ok(Value::Null);
            }
        };
        if !dry_run {
            self.keep(resource, stored.clone());
        }
        Ok(stored)
    }
}

fn remove_field(object: &mut Value, parent: &str, field: &str) {
    if let Some(Value::Object(parent)) = object.pointer_mut(parent) {
        parent.remove(field);
    }
}

/// The object as it was `read`, with these changes, if it is the very version that was judged.
fn updated(
    read: Option<&Value>,
    judged: &Metadata,
    finalizers: &[String],
    tenant_ref: Option<&TenantRef>,
) -> Result<Value, RequestError> {
    let read = read.filter(|read| {
        let text = |pointer| read.pointer(pointer).and_then(Value::as_str);
        text("/metadata/uid") == Some(&judged.uid)
            && text("/metadata/resourceVersion") == Some(&judged.resource_version)
    });
    let overtaken = || RequestError::new(ReadFailure::Status(409), "it was read again meanwhile");
    let mut body = read.cloned().ok_or_else(overtaken)?;
    if let Some(Value::Object(metadata)) = body.get_mut("metadata") {
        // Left out, they stay as they are.
        metadata.remove("managedFields");
        metadata.insert("finalizers".to_owned(), json!(finalizers));
    }
    if let (Some(Value::Object(spec)), Some(tenant_ref)) = (body.get_mut("spec"), tenant_ref) {
        spec.insert("tenantRef".to_owned(), json!(tenant_ref));
    }
    Ok(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_what_was_read_with_one_change() {
        let read = json!({"apiVersion": "a/v1", "kind": "K", "metadata": {"name": "orders", "uid": "u", "resourceVersion": "7",
            "managedFields": [{"manager": "m"}], "labels": {"a": "b"}}, "spec": {"later": {"field": 1}}});
        let judged = Metadata::of_object(Resource::Database, &read).unwrap();
        let body = updated(Some(&read), &judged, &["x/y".to_owned()], None).unwrap();
        assert_eq!(body["spec"]["later"]["field"], 1);
        assert_eq!(
            body["metadata"],
            json!({"name": "orders", "uid": "u", "resourceVersion": "7", "labels": {"a": "b"}, "finalizers": ["x/y"]})
        );
        let newer = Metadata { resource_version: "8".into(), ..judged };
        assert_eq!(
            updated(Some(&read), &newer, &[], None).unwrap_err().code(),
            Some(409),
            "another version than the one judged"
        );
    }
}
