//! Helpers that create, read, patch and delete objects, either as the cluster administrator or as a user with one of
//! Covenant's ClusterRoles.

use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::core::{ApiResource, GroupVersionKind};
use serde_json::{Value, json};

use super::{DATABASE, GROUP, INSTANCE, Lab, TENANT};
use crate::{statuses, wait_until};

impl Lab {
    pub fn api(&self, group: &str, version: &str, kind: &str, namespace: Option<&str>) -> Api<DynamicObject> {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        let resource = match kind {
            TENANT | DATABASE | INSTANCE => {
                ApiResource { plural: format!("{}s", kind.to_lowercase()), ..resource }
            }
            _ => resource,
        };
        match namespace {
            Some(namespace) => Api::namespaced_with(self.admin.clone(), namespace, &resource),
            None => Api::all_with(self.admin.clone(), &resource),
        }
    }

    /// Returns an administrator's client for `kind`, and `name` without its namespace prefix. For a Tenant outside the
    /// test's namespace, pass `name` as `namespace/name`.
    fn ours<'a>(&self, kind: &str, name: &'a str) -> (Api<DynamicObject>, &'a str) {
        let (namespace, name) = name.split_once('/').unwrap_or((&self.namespace, name));
        (self.api(GROUP, "v1alpha1", kind, (kind == TENANT).then_some(namespace)), name)
    }

    /// Creates a namespace in addition to the test's own.
    pub fn another_namespace(&self, name: &str) {
        self.cluster.create_namespace(name);
    }

    pub fn post(
        &self,
        group: &str,
        version: &str,
        kind: &str,
        namespace: Option<&str>,
        object: &Value,
    ) -> Value {
        let api = self.api(group, version, kind, namespace);
        let object: DynamicObject = serde_json::from_value(object.clone()).unwrap();
        let made = self.block_on(api.create(&PostParams::default(), &object)).expect("it is created");
        serde_json::to_value(made).unwrap()
    }

    /// Creates a Tenant, Database or Instance. Panics if the API server rejects it.
    pub fn create(&self, kind: &str, name: &str, spec: &Value) -> Value {
        self.try_create(kind, name, spec).expect("it is created")
    }

    pub fn try_create(&self, kind: &str, name: &str, spec: &Value) -> Result<Value, kube::Error> {
        let (api, name) = self.ours(kind, name);
        let object = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": kind,
            "metadata": {"name": name}, "spec": spec});
        let object: DynamicObject = serde_json::from_value(object).unwrap();
        let made = self.block_on(async { api.create(&PostParams::default(), &object).await })?;
        Ok(serde_json::to_value(made).unwrap())
    }

    /// Creates a Tenant, Database or Instance as a server-side dry run.
    pub fn would_create(&self, kind: &str, name: &str, spec: &Value) -> Result<(), kube::Error> {
        let (api, name) = self.ours(kind, name);
        let object = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": kind,
            "metadata": {"name": name}, "spec": spec});
        let object: DynamicObject = serde_json::from_value(object).unwrap();
        let parameters = PostParams { dry_run: true, ..PostParams::default() };
        self.block_on(async { api.create(&parameters, &object).await }).map(drop)
    }

    pub fn instance(&self, name: &str) -> Value {
        let spec = json!({
            "endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.10"},
            "adminCredentialRef": {"name": "admin"},
        });
        self.create(INSTANCE, name, &spec)
    }

    /// Creates a Tenant that requests a new database on the Instance `main`.
    pub fn tenant(&self, name: &str) -> Value {
        self.create(TENANT, name, &json!({"provision": {"instanceRef": {"name": "main"}}}))
    }

    /// Creates a Tenant that requests the existing Database named `database`.
    pub fn tenant_for(&self, name: &str, database: &str) -> Value {
        self.create(TENANT, name, &json!({"databaseRef": {"name": database}}))
    }

    /// Creates an unbound Database on the Instance `main`, as an administrator would.
    pub fn database(&self, name: &str) -> Value {
        self.create(DATABASE, name, &Self::database_spec(name))
    }

    /// Like `tenant`, but waits until the Tenant is bound.
    #[track_caller]
    pub fn bound_tenant(&self, name: &str) -> Value {
        self.tenant(name);
        self.until_bound(name)
    }

    /// Creates `count` Tenants, named `prefix` and a number from 0. Then waits until all are bound.
    #[track_caller]
    pub fn bound_tenants(&self, prefix: &str, count: usize) {
        for number in 0..count {
            self.tenant(&format!("{prefix}{number}"));
        }
        for number in 0..count {
            self.until_bound(&format!("{prefix}{number}"));
        }
    }

    /// Like `tenant_for`, but waits until the Tenant is bound.
    #[track_caller]
    pub fn bound_tenant_for(&self, name: &str, database: &str) -> Value {
        self.tenant_for(name, database);
        self.until_bound(name)
    }

    /// Like `database`, but waits until the Database is Available.
    #[track_caller]
    pub fn available_database(&self, name: &str) {
        self.database(name);
        self.until_reason(DATABASE, name, "Available");
    }

    pub fn database_spec(name: &str) -> Value {
        json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Provision"})
    }

    #[track_caller]
    pub fn get(&self, kind: &str, name: &str) -> Value {
        self.find(kind, name).unwrap_or_else(|| panic!("there is no {kind} {name}"))
    }

    pub fn find(&self, kind: &str, name: &str) -> Option<Value> {
        let (api, short_name) = self.ours(kind, name);
        let found = self.block_on(api.get_opt(short_name)).expect("a read");
        let found = found.map(|object| serde_json::to_value(object).unwrap());
        statuses::note(&format!("{kind} {name}"), found.as_slice());
        found
    }

    pub fn all(&self, kind: &str) -> Vec<Value> {
        let objects = self.list_with(&self.api(GROUP, "v1alpha1", kind, None), &ListParams::default());
        statuses::note(kind, &objects);
        objects
    }

    fn list_with(&self, api: &Api<DynamicObject>, parameters: &ListParams) -> Vec<Value> {
        let list = self.block_on(api.list(parameters)).expect("a list");
        list.items.into_iter().map(|item| serde_json::to_value(item).unwrap()).collect()
    }

    /// Applies a JSON merge patch to a Tenant, Database or Instance.
    pub fn patch(&self, kind: &str, name: &str, patch: &Value) -> Result<Value, kube::Error> {
        let (api, name) = self.ours(kind, name);
        let patched =
            self.block_on(async { api.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await })?;
        Ok(serde_json::to_value(patched).unwrap())
    }

    /// Like `patch`, but ignores a 404 and panics on any other error.
    pub fn patch_if_there(&self, kind: &str, name: &str, patch: &Value) {
        match self.patch(kind, name, patch) {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            result => drop(result.expect("it is patched")),
        }
    }

    pub fn set_reclaim_policy(&self, database: &str, policy: &str) {
        self.patch(DATABASE, database, &json!({"spec": {"reclaimPolicy": policy}})).expect("it is patched");
    }

    pub fn remove_finalizers(&self, kind: &str, name: &str) {
        self.patch(kind, name, &json!({"metadata": {"finalizers": null}})).expect("it is patched");
    }

    /// Lists the Events in the test's namespace.
    pub fn events(&self) -> Vec<Value> {
        self.events_in(&self.namespace)
    }

    /// Lists the Events in a namespace. Events about cluster-scoped objects are in `default`.
    pub fn events_in(&self, namespace: &str) -> Vec<Value> {
        self.list_with(&self.api("events.k8s.io", "v1", "Event", Some(namespace)), &ListParams::default())
    }

    pub fn patch_status(&self, kind: &str, name: &str, status: &Value) -> Value {
        self.history.writes_status();
        let patch = json!({"status": status});
        let (api, name) = self.ours(kind, name);
        let patch = Patch::Merge(&patch);
        let patched = self.block_on(async { api.patch_status(name, &PatchParams::default(), &patch).await });
        serde_json::to_value(patched.expect("the status is patched")).unwrap()
    }

    pub fn delete(&self, kind: &str, name: &str) {
        let (api, name) = self.ours(kind, name);
        self.block_on(async { api.delete(name, &DeleteParams::default()).await }).expect("it is deleted");
    }

    #[track_caller]
    pub fn delete_and_wait(&self, kind: &str, name: &str) {
        self.delete(kind, name);
        self.until_gone(kind, name);
    }

    pub fn force_delete(&self, kind: &str, name: &str) {
        self.remove_finalizers(kind, name);
        self.delete(kind, name);
    }

    /// Like `delete`, with explicit parameters.
    pub fn delete_with(&self, kind: &str, name: &str, parameters: &DeleteParams) {
        let (api, name) = self.ours(kind, name);
        self.block_on(async { api.delete(name, parameters).await }).expect("it is deleted");
    }

    pub fn delete_namespace(&self, name: &str) {
        let api = self.api("", "v1", "Namespace", None);
        self.block_on(async { api.delete(name, &DeleteParams::default()).await }).expect("it is deleted");
    }

    /// Makes a Database available again after its Tenant was deleted, by removing `spec.tenantRef`. Uses the JSON patch that
    /// the Database's status message suggests. Fails unless `uid` is the deleted Tenant's UID.
    pub fn reopen(&self, database: &str, uid: &str) -> Result<(), kube::Error> {
        let edit = json!([
            {"op": "test", "path": "/spec/tenantRef/uid", "value": uid},
            {"op": "remove", "path": "/spec/tenantRef"},
        ]);
        let patch: Patch<()> = Patch::Json(serde_json::from_value(edit).unwrap());
        let (api, name) = self.ours(DATABASE, database);
        self.block_on(async { api.patch(name, &PatchParams::default(), &patch).await }).map(drop)
    }

    /// A client for the Leases in the controller's namespace.
    pub fn leases(&self) -> Api<DynamicObject> {
        self.api("coordination.k8s.io", "v1", "Lease", Some("covenant-system"))
    }

    /// Lists the claim Leases, each of which reserves a database name or a role name for one Database.
    pub fn claims(&self) -> Vec<Value> {
        self.list_with(&self.leases(), &ListParams::default().labels(&format!("{GROUP}/claim")))
    }

    /// Applies a JSON merge patch to a Lease in the controller's namespace.
    pub fn patch_lease(&self, name: &str, patch: &Value) {
        let leases = self.leases();
        self.block_on(leases.patch(name, &PatchParams::default(), &Patch::Merge(patch)))
            .expect("it is patched");
    }

    pub fn delete_lease(&self, name: &str) {
        let leases = self.leases();
        self.block_on(leases.delete(name, &DeleteParams::default())).expect("it is deleted");
    }

    /// Binds one of Covenant's ClusterRoles to a user, and waits until the permission takes effect.
    fn grant(&self, user: &str, role: &str) {
        let binding = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": {"name": user}, "subjects": [{"kind": "User", "name": user}],
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role}});
        self.cluster.apply(&binding);
        let patch = json!({"verb": "patch", "group": GROUP, "resource": "postgresqldatabases"});
        wait_until("the role is in force", || self.cluster.allows(user, &patch));
    }

    /// Grants the ClusterRole `role` to `user`, then applies a JSON patch to a Database or Instance as that user.
    pub fn json_patch_as(
        &self,
        user: &str,
        role: &str,
        kind: &str,
        name: &str,
        patch: &Value,
    ) -> Result<Value, kube::Error> {
        self.grant(user, role);
        let request = http::Request::patch(format!("{}/{name}", covenant_path(kind)))
            .header("content-type", "application/json-patch+json")
            .header("impersonate-user", user)
            .body(patch.to_string().into_bytes())
            .unwrap();
        self.block_on(self.admin.request::<Value>(request))
    }

    /// Grants the ClusterRole `role` to `user`, then creates a Database or Instance as that user.
    pub fn try_create_as(
        &self,
        user: &str,
        role: &str,
        kind: &str,
        name: &str,
        spec: &Value,
    ) -> Result<Value, kube::Error> {
        self.grant(user, role);
        let object = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": kind,
            "metadata": {"name": name}, "spec": spec});
        let (path, body) = (covenant_path(kind), object.to_string().into_bytes());
        let request = http::Request::post(path)
            .header("content-type", "application/json")
            .header("impersonate-user", user)
            .body(body)
            .unwrap();
        self.block_on(self.admin.request::<Value>(request))
    }
}

/// The API path of the collection of Databases or Instances.
fn covenant_path(kind: &str) -> String {
    format!("/apis/{GROUP}/v1alpha1/{}s", kind.to_lowercase())
}
