//! Reads the objects of a request from the API server, and writes the request.

use std::collections::BTreeMap;

use kube::Client;
use serde_json::Value;

use super::plan::drop::checks::Surroundings;
use super::plan::objects::{Objects, Peer};
use crate::api::Kind;
use crate::api::postgresql_database::EffectiveDatabase;
use crate::cli::exit::Failure;
use crate::cli::json::{name_of, resource_version, uid};
use crate::cli::read_errors::{not_found, unreadable};
use crate::cli::server::Server;
use crate::cli::view::{DatabaseView, Target};
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::rules::facts::ReadFailure;

/// Requests have their own field manager, because Flux removes annotations that were set with kubectl's.
const FIELD_MANAGER: &str = "covenant-request";

/// Whether the API server only checks a write.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DryRun {
    Yes,
    No,
}

/// Reads `target`, and then its Database or Tenant. Returns `None` if `target` does not exist.
pub(super) async fn read(client: &Client, target: &Target) -> Result<Option<Objects>, ReadFailure> {
    let Some(object) = get(client, target).await? else { return Ok(None) };
    let mut objects = Objects::new(target.kind, object);
    if let Some(peer) = objects.peer_target() {
        objects.peer = match get(client, &peer).await {
            Err(ReadFailure::Status(403)) => Peer::Forbidden,
            read => read?.map_or(Peer::Absent, Peer::Found),
        };
    }
    Ok(Some(objects))
}

/// Returns `None` if `target` does not exist.
pub(super) async fn get(client: &Client, target: &Target) -> Result<Option<Value>, ReadFailure> {
    match objects::get(client, &collection(target), &target.name).await {
        Err(error) if error.code() == Some(404) && error.object.is_some() => Ok(None),
        read => read.map(Some).map_err(|error| error.failure),
    }
}

fn collection(target: &Target) -> String {
    objects::collection(target.kind, target.namespace.as_deref())
}

/// Like [`read`], for an object that the user has named.
pub(super) fn existing(server: &Server, target: &Target) -> Result<Objects, Failure> {
    let namespace = target.namespace.as_deref();
    server
        .wait(read(server.client(), target))
        .map_err(|failure| unreadable(target.kind, "get", namespace, failure))?
        .ok_or_else(|| missing(server, target))
}

/// The error for a `target` that does not exist. Unlike `covenant status`, a request does not accept a database's name on its
/// server, which anyone can choose. It gives only the right name, because a command without the user's flags could do more than they asked.
pub(super) fn missing(server: &Server, target: &Target) -> Failure {
    if target.kind == Kind::PostgreSQLDatabase {
        let mut databases = server.list(target.kind, None).unwrap_or_default();
        databases.retain(|database| EffectiveDatabase::of_object(database).database == Some(&target.name));
        if let [database] = databases.as_slice() {
            return Failure::new(
                format!(
                    "{:?} is the name of a database in PostgreSQL, not the name of a PostgreSQLDatabase object",
                    target.name
                ),
                format!("if you mean that database, write pgdb/{} in its place", name_of(database)),
            );
        }
    }
    not_found(target.kind, target.namespace.as_deref(), &target.name)
}

/// Lists all Databases, each with its Tenant, and all Tenants.
pub(super) fn all_databases(server: &Server) -> Result<(Vec<Objects>, Vec<Value>), Failure> {
    let list = |kind| server.list(kind, None).map_err(|failure| unreadable(kind, "list", None, failure));
    let databases = list(Kind::PostgreSQLDatabase)?;
    let tenants = list(Kind::PostgreSQLTenant)?;
    let by_name: BTreeMap<Target, &Value> =
        tenants.iter().map(|tenant| (Target::of(Kind::PostgreSQLTenant, tenant), tenant)).collect();
    let with_tenant = |database| {
        let objects = Objects::new(Kind::PostgreSQLDatabase, database);
        let tenant = objects.peer_target().and_then(|target| by_name.get(&target).copied().cloned());
        Objects { peer: tenant.map_or(Peer::Absent, Peer::Found), ..objects }
    };
    let databases = databases.into_iter().map(with_tenant).collect();
    Ok((databases, tenants))
}

/// Lists the Tenants of all namespaces, to see which of them wait for `database`.
pub(super) async fn all_tenants(client: &Client, database: &Target) -> Result<Vec<Value>, Failure> {
    let kind = Kind::PostgreSQLTenant;
    objects::list(client, &objects::collection(kind, None), &[]).await.map_err(|failure| {
        Failure::unusable(format!(
            "{database} was not changed, because this command cannot check which Tenants are waiting to bind it: {}",
            unreadable(kind, "list", None, failure)
        ))
    })
}

/// Reads what the drop of `database` depends on.
pub(super) async fn surroundings(
    client: &Client,
    database: &DatabaseView<'_>,
) -> Result<Surroundings, Failure> {
    let kind = Kind::PostgreSQLTenant;
    let tenants = objects::list(client, &objects::collection(kind, None), &[]).await;
    let tenants = tenants.map_err(|failure| unreadable(kind, "list", None, failure))?;

    let target = &database.instance_target();
    let instance =
        get(client, target).await.map_err(|failure| unreadable(target.kind, "get", None, failure))?;
    Ok(Surroundings { tenants, instance })
}

/// Lists the Events of every Database that has had this name.
pub(super) async fn events(client: &Client, database: &Target) -> Result<Vec<Value>, ReadFailure> {
    let fields =
        [("involvedObject.kind", database.kind.as_str()), ("involvedObject.name", database.name.as_str())];
    objects::list(client, "/api/v1/namespaces/default/events", &fields).await
}

/// The error for a request that cannot apply to `target`.
pub(super) fn refusal(target: &Target, why: &str) -> Failure {
    Failure::stopped(format!("{target} was not changed: {why}"))
}

/// Applies a merge patch, and returns the stored object. Unless it is a dry run, it fails with a conflict if the object has
/// changed since it was read.
pub(super) async fn patch(
    client: &Client,
    target: &Target,
    object: &Value,
    mut patch: Value,
    dry_run: DryRun,
) -> Result<Value, RequestError> {
    if dry_run == DryRun::No
        && let Value::Object(fields) = &mut patch
        && let Value::Object(metadata) = fields.entry("metadata").or_insert_with(|| serde_json::json!({}))
    {
        metadata.insert("resourceVersion".to_owned(), resource_version(object).into());
    }
    merge(client, target, &patch, dry_run).await
}

/// Like [`patch`], with only those preconditions that `patch` has.
pub(super) async fn merge(
    client: &Client,
    target: &Target,
    patch: &Value,
    dry_run: DryRun,
) -> Result<Value, RequestError> {
    objects::merge_as(client, FIELD_MANAGER, &collection(target), &target.name, patch, dry_run == DryRun::Yes)
        .await
}

/// Deletes the object. Fails with a conflict if it has changed since it was read.
pub(super) async fn delete(client: &Client, target: &Target, object: &Value) -> Result<(), RequestError> {
    objects::delete(client, &collection(target), &target.name, uid(object), resource_version(object)).await
}

/// Checks that the cluster would accept the deletion of the object.
pub(super) async fn rehearse_delete(client: &Client, target: &Target) -> Result<(), RequestError> {
    objects::rehearse_delete(client, &collection(target), &target.name).await
}

/// The error for a write that the API server did not accept. `alternative` is what a user without the permission can do.
pub(super) fn rejection(target: &Target, alternative: Option<String>, error: &RequestError) -> Failure {
    let what = format!("{target} was not changed: {error}");
    let role = if target.kind.namespaced() { "covenant-tenant-editor" } else { "covenant-resource-admin" };
    match error.code() {
        Some(403) => {
            let alternative = alternative.map_or_default(|step| format!(". Or {step}"));
            Failure::new(
                what,
                format!(
                    "ask a cluster administrator for the ClusterRole {role}, which has the permissions for this \
                    command{alternative}"
                ),
            )
        }
        Some(400 | 422) => Failure::stopped(what),
        _ => Failure::unusable(what),
    }
}
