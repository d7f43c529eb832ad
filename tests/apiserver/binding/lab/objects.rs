//! What a scenario does to objects, as the administrator or as a user with one of the shipped roles.

use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::core::{ApiResource, GroupVersionKind};
use serde_json::{Value, json};

use super::{DATABASE, GROUP, INSTANCE, Lab, TENANT};
use crate::support::{Finished as _, eventually};

impl Lab {
    pub(super) fn api(
        &self,
        group: &str,
        version: &str,
        kind: &str,
        namespace: Option<&str>,
    ) -> Api<DynamicObject> {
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

    /// The API of one of our kinds, as the administrator. A Tenant's `name` may say its namespace: `other/shop`.
    fn ours<'a>(&self, kind: &str, name: &'a str) -> (Api<DynamicObject>, &'a str) {
        let (namespace, name) = name.split_once('/').unwrap_or((&self.namespace, name));
        (self.api(GROUP, "v1alpha1", kind, (kind == TENANT).then_some(namespace)), name)
    }

    /// Creates another namespace.
    pub fn another_namespace(&self, name: &str) {
        let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        self.post("", "v1", "Namespace", None, &object);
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
        let made = self.wait(api.create(&PostParams::default(), &object)).expect("it is created");
        serde_json::to_value(made).unwrap()
    }

    /// Creates one of our objects.
    pub fn create(&self, kind: &str, name: &str, spec: &Value) -> Value {
        self.try_create(kind, name, spec).expect("it is created")
    }

    pub fn try_create(&self, kind: &str, name: &str, spec: &Value) -> Result<Value, kube::Error> {
        let (api, name) = self.ours(kind, name);
        let object = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": kind,
            "metadata": {"name": name}, "spec": spec});
        let object: DynamicObject = serde_json::from_value(object).unwrap();
        let made = self.wait(async { api.create(&PostParams::default(), &object).await })?;
        Ok(serde_json::to_value(made).unwrap())
    }

    /// Whether one of our objects would be created now.
    pub fn would_create(&self, kind: &str, name: &str, spec: &Value) -> Result<(), kube::Error> {
        let (api, name) = self.ours(kind, name);
        let object = json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": kind,
            "metadata": {"name": name}, "spec": spec});
        let object: DynamicObject = serde_json::from_value(object).unwrap();
        let parameters = PostParams { dry_run: true, ..PostParams::default() };
        self.wait(async { api.create(&parameters, &object).await }).map(drop)
    }

    pub fn instance(&self, name: &str) -> Value {
        let spec = json!({
            "endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.10"},
            "adminCredentialRef": {"name": "admin"},
        });
        self.create(INSTANCE, name, &spec)
    }

    /// A Tenant that asks for a new database on `main`.
    pub fn tenant(&self, name: &str) -> Value {
        self.create(TENANT, name, &json!({"provision": {"instanceRef": {"name": "main"}}}))
    }

    /// A Tenant that asks for an existing Database.
    pub fn claimant(&self, name: &str, database: &str) -> Value {
        self.create(TENANT, name, &json!({"databaseRef": {"name": database}}))
    }

    /// A Database on `main` that an administrator has made.
    pub fn database(&self, name: &str) -> Value {
        self.create(DATABASE, name, &Self::database_spec(name))
    }

    pub fn database_spec(name: &str) -> Value {
        json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Provision"})
    }

    #[track_caller]
    pub fn get(&self, kind: &str, name: &str) -> Value {
        self.find(kind, name).unwrap_or_else(|| panic!("there is no {kind} {name}"))
    }

    pub fn find(&self, kind: &str, name: &str) -> Option<Value> {
        let (api, name) = self.ours(kind, name);
        let found = self.wait(api.get_opt(name)).expect("a read");
        found.map(|object| serde_json::to_value(object).unwrap())
    }

    pub fn all(&self, kind: &str) -> Vec<Value> {
        let everywhere = self.api(GROUP, "v1alpha1", kind, None);
        let list = self.wait(async { everywhere.list(&ListParams::default()).await }).expect("a list");
        list.items.into_iter().map(|item| serde_json::to_value(item).unwrap()).collect()
    }

    /// A merge patch.
    pub fn patch(&self, kind: &str, name: &str, patch: &Value) -> Result<Value, kube::Error> {
        let (api, name) = self.ours(kind, name);
        let patched =
            self.wait(async { api.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await })?;
        Ok(serde_json::to_value(patched).unwrap())
    }

    /// A merge patch of an object that may be gone.
    pub fn patch_if_there(&self, kind: &str, name: &str, patch: &Value) {
        match self.patch(kind, name, patch) {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            result => drop(result.expect("it is patched")),
        }
    }

    /// Every Event of the lab's namespace.
    pub fn events(&self) -> Vec<Value> {
        self.events_in(&self.namespace)
    }

    /// Every Event of a namespace; those about objects without one are in `default`.
    pub fn events_in(&self, namespace: &str) -> Vec<Value> {
        let api = self.api("events.k8s.io", "v1", "Event", Some(namespace));
        let list = self.wait(async { api.list(&ListParams::default()).await }).expect("a list");
        list.items.into_iter().map(|item| serde_json::to_value(item).unwrap()).collect()
    }

    pub fn patch_status(&self, kind: &str, name: &str, status: &Value) -> Value {
        self.history.writes_status();
        let patch = json!({"status": status});
        let (api, name) = self.ours(kind, name);
        let patch = Patch::Merge(&patch);
        let patched = self.wait(async { api.patch_status(name, &PatchParams::default(), &patch).await });
        serde_json::to_value(patched.expect("the status is patched")).unwrap()
    }

    pub fn delete(&self, kind: &str, name: &str) {
        let (api, name) = self.ours(kind, name);
        self.wait(async { api.delete(name, &DeleteParams::default()).await }).expect("it is deleted");
    }

    /// Like `delete`, with explicit parameters.
    pub fn delete_with(&self, kind: &str, name: &str, parameters: &DeleteParams) {
        let (api, name) = self.ours(kind, name);
        self.wait(async { api.delete(name, parameters).await }).expect("it is deleted");
    }

    pub fn delete_namespace(&self, name: &str) {
        let api = self.api("", "v1", "Namespace", None);
        self.wait(async { api.delete(name, &DeleteParams::default()).await }).expect("it is deleted");
    }

    /// Reopens a Released Database with the JSON patch that its status message suggests.
    pub fn reopen(&self, database: &str, uid: &str) -> Result<(), kube::Error> {
        let edit = json!([
            {"op": "test", "path": "/spec/tenantRef/uid", "value": uid},
            {"op": "remove", "path": "/spec/tenantRef"},
        ]);
        let patch: Patch<()> = Patch::Json(serde_json::from_value(edit).unwrap());
        let (api, name) = self.ours(DATABASE, database);
        self.wait(async { api.patch(name, &PatchParams::default(), &patch).await }).map(drop)
    }

    /// The claims' API.
    pub fn leases(&self) -> Api<DynamicObject> {
        self.api("coordination.k8s.io", "v1", "Lease", Some("covenant-system"))
    }

    /// The current claim Leases.
    pub fn claims(&self) -> Vec<Value> {
        let api = self.api("coordination.k8s.io", "v1", "Lease", Some("covenant-system"));
        let list =
            self.wait(api.list(&ListParams::default().labels(&format!("{GROUP}/claim")))).expect("a list");
        list.items.into_iter().map(|item| serde_json::to_value(item).unwrap()).collect()
    }

    /// Edits a claim by hand.
    pub fn patch_lease(&self, name: &str, patch: &Value) {
        let leases = self.leases();
        self.wait(leases.patch(name, &PatchParams::default(), &Patch::Merge(patch))).expect("it is patched");
    }

    pub fn delete_lease(&self, name: &str) {
        let leases = self.leases();
        self.wait(leases.delete(name, &DeleteParams::default())).expect("it is deleted");
    }

    /// Gives a user one of the shipped ClusterRoles.
    fn grant(&self, user: &str, role: &str) {
        let binding = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": {"name": user}, "subjects": [{"kind": "User", "name": user}],
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role}});
        let text = binding.to_string();
        self.plane.kubectl(&["apply", "-f", "-"], Some(&text)).expect("kubectl runs").success();
        let may = ["auth", "can-i", "patch", "postgresqldatabases", "--as", user];
        eventually("the role is in force", || (!self.is_refused(&may)).then_some(()));
    }

    /// A JSON patch of a cluster-scoped object of ours by a user who has one of the shipped ClusterRoles.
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
        self.wait(self.admin.request::<Value>(request))
    }

    /// Creates one of our cluster-scoped objects as a user who has one of the shipped ClusterRoles.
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
        self.wait(self.admin.request::<Value>(request))
    }
}

/// The address of the collection of a cluster-scoped kind of ours.
fn covenant_path(kind: &str) -> String {
    format!("/apis/{GROUP}/v1alpha1/{}s", kind.to_lowercase())
}
