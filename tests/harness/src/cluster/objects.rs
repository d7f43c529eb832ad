//! Reads and writes objects through the kept client. Starting `kubectl` costs about twenty times as much as a request, so
//! tests run it only for what a user would type or see.
//!
//! A `kind` is any name that `kubectl get` accepts without a group, such as `Secret`, `secrets` or `pgt`. An empty
//! `namespace` means all namespaces. Cluster-scoped kinds ignore it.

use std::path::PathBuf;
use std::slice;
use std::time::Duration;

use serde_json::{Value, json};

use super::{Cluster, Finished as _, block_on};
use crate::rest::{APPLY, Answer};
use crate::{eventually, statuses, wait_until};

/// A resource from API discovery, in its preferred version.
#[derive(Clone)]
pub(super) struct Resource {
    group: String,
    version: String,
    plural: String,
    /// The singular and the short names.
    aliases: Vec<String>,
    is_namespaced: bool,
}

impl Resource {
    fn collection(&self, namespace: &str) -> String {
        collection_path(
            &self.group,
            &self.version,
            if self.is_namespaced { namespace } else { "" },
            &self.plural,
        )
    }
}

impl Cluster {
    /// Returns an object, or `None` if it does not exist.
    #[track_caller]
    pub fn find(&self, kind: &str, namespace: &str, name: &str) -> Option<Value> {
        let answer = self.get_path(&self.path(kind, namespace, name));
        (answer.code != 404).then(|| answer.success(name))
    }

    /// Returns an object, or the list of all objects if `name` is empty.
    #[track_caller]
    pub fn get(&self, kind: &str, namespace: &str, name: &str) -> Value {
        self.get_path(&self.path(kind, namespace, name)).success(kind)
    }

    #[track_caller]
    pub fn list(&self, kind: &str, namespace: &str) -> Vec<Value> {
        items(&self.get(kind, namespace, "")["items"]).to_vec()
    }

    /// Waits until an object exists and `holds` accepts it, and returns the object.
    #[track_caller]
    pub fn wait_for(&self, kind: &str, namespace: &str, name: &str, holds: impl Fn(&Value) -> bool) -> Value {
        eventually(&format!("{kind} {name}"), || self.find(kind, namespace, name).filter(&holds))
    }

    /// Creates an object, and returns it as stored.
    #[track_caller]
    pub fn create(&self, object: &Value) -> Value {
        let stored = self.post_path(&self.collection_of(object), object).success("create");
        self.wait_until_in_force(slice::from_ref(object));
        stored
    }

    /// Like `kubectl apply -f -`, but creates new objects itself. Only the merge into an existing object needs kubectl.
    #[track_caller]
    pub fn apply_text(&self, input: &str) {
        let documents: Vec<Value> = serde_saphyr::from_multiple(input).expect("YAML");
        let unpack =
            |document: Value| document["items"].as_array().cloned().unwrap_or_else(|| vec![document]);
        let objects: Vec<Value> = documents.into_iter().flat_map(unpack).collect();
        for object in &objects {
            let applied = object.to_string();
            let mut annotated = object.clone();
            annotated["metadata"]["annotations"]["kubectl.kubernetes.io/last-applied-configuration"] =
                json!(applied);
            let query = "?fieldManager=kubectl-client-side-apply&fieldValidation=Strict";
            if self.post_path(&(self.collection_of(object) + query), &annotated).code != 201 {
                self.kubectl_with_input(&["apply", "-f", "-"], &applied).success();
            }
        }
        self.wait_until_in_force(&objects);
    }

    /// Writes a kubeconfig that authenticates as an existing service account for a week, and returns its path.
    #[track_caller]
    pub fn kubeconfig_of(&self, namespace: &str, account: &str) -> PathBuf {
        let path = format!("/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token");
        let answer =
            self.post_path(&path, &json!({"spec": {"expirationSeconds": 7 * 24 * 3600}})).success("a token");
        let user = format!("{namespace}.{account}");
        self.kubeconfig_for_token(&user, &text(&answer["status"]["token"])).expect("a kubeconfig")
    }

    /// Creates an object as a dry run, and returns the response.
    pub fn dry_run(&self, object: &Value) -> Answer {
        self.post_path(&format!("{}?dryRun=All", self.collection_of(object)), object)
    }

    /// Applies an object like `kubectl apply --server-side --force-conflicts`, and returns it as stored.
    #[track_caller]
    pub fn apply(&self, object: &Value) -> Value {
        let stored = self.apply_now(object);
        self.wait_until_in_force(slice::from_ref(object));
        stored
    }

    /// Like [`Self::apply`], but does not wait for a role or a policy to take effect.
    #[track_caller]
    pub(super) fn apply_now(&self, object: &Value) -> Value {
        self.try_apply(object).success("apply")
    }

    pub(super) fn try_apply(&self, object: &Value) -> Answer {
        let (path, object) = (
            self.path_of(object) + "?fieldManager=kubectl&force=true&fieldValidation=Strict",
            object.clone(),
        );
        self.request(async move |rest| rest.patch_as(APPLY, &path, &object).await)
    }

    /// Applies a JSON merge patch, and returns the object. `name` may end with a subresource, such as `/status`.
    #[track_caller]
    pub fn patch(&self, kind: &str, namespace: &str, name: &str, patch: &Value) -> Value {
        let stored = self.patch_path(&self.path(kind, namespace, name), patch).success(name);
        self.wait_until_in_force(slice::from_ref(&stored));
        stored
    }

    #[track_caller]
    pub fn create_namespace(&self, name: &str) -> String {
        self.create(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}));
        name.to_owned()
    }

    /// Whether RBAC allows `user` a request, given as the `resourceAttributes` of a SubjectAccessReview.
    pub fn allows(&self, user: &str, attributes: &Value) -> bool {
        let mut groups = vec!["system:authenticated".to_owned()];
        if let ["system", "serviceaccount", namespace, _] = user.split(':').collect::<Vec<_>>()[..] {
            groups
                .extend(["system:serviceaccounts".to_owned(), format!("system:serviceaccounts:{namespace}")]);
        }
        let review = json!({"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview",
            "spec": {"user": user, "groups": groups, "resourceAttributes": attributes}});
        self.create(&review)["status"]["allowed"] == true
    }

    /// Waits until API discovery lists the kinds of all CRDs. Discovery lags behind the condition `Established`.
    #[track_caller]
    pub fn wait_for_definitions(&self) {
        let definitions = self.list("crd", "");
        wait_until("the CRDs are served", || {
            let served = self.discover();
            let is_served = |definition: &Value| {
                let name = &definition["metadata"]["name"];
                served.iter().any(|resource| *name == format!("{}.{}", resource.plural, resource.group))
            };
            definitions.iter().all(is_served)
        });
    }

    /// Reads an API path, for tests that choose the API version or expect an error.
    pub fn get_path(&self, path: &str) -> Answer {
        let target = path.to_owned();
        let answer = self.request(async move |rest| rest.get(&target).await);
        note(path, &answer);
        answer
    }

    /// Lists Covenant's objects for the message of a failed wait. The API server may be stopped or frozen by then.
    pub(crate) fn note_covenant_objects(&self) {
        let mut resources = self.resources.lock().unwrap().clone();
        resources.retain(|it| it.plural.starts_with("postgresql") || it.plural == "secretcontracts");
        for resource in resources {
            let rest = self.rest.clone();
            let path = resource.collection("");
            let list = async move { rest.get(&path).await };
            let answer =
                block_on(async { tokio::time::timeout(Duration::from_secs(5), tokio::spawn(list)).await });
            let Ok(Ok(answer)) = answer else { return };
            note(&resource.plural, &answer);
        }
    }

    /// Sends a JSON merge patch to an API path.
    pub fn patch_path(&self, path: &str, merge: &Value) -> Answer {
        let (path, merge) = (path.to_owned(), merge.clone());
        self.request(async move |rest| rest.patch(&path, &merge).await)
    }

    fn post_path(&self, path: &str, object: &Value) -> Answer {
        let (path, object) = (path.to_owned(), object.clone());
        self.request(async move |rest| rest.post(&path, &object).await)
    }

    pub(super) fn path_of(&self, object: &Value) -> String {
        format!("{}/{}", self.collection_of(object), text(&object["metadata"]["name"]))
    }

    pub(super) fn collection_of(&self, object: &Value) -> String {
        let mut resource = self.resource(&text(&object["kind"]).to_lowercase());
        if let Some((_, version)) = text(&object["apiVersion"]).split_once('/') {
            version.clone_into(&mut resource.version);
        }
        resource.collection(object["metadata"]["namespace"].as_str().unwrap_or("default"))
    }

    fn path(&self, kind: &str, namespace: &str, name: &str) -> String {
        let collection = self.resource(&kind.to_lowercase()).collection(namespace);
        if name.is_empty() { collection } else { format!("{collection}/{name}") }
    }

    fn resource(&self, name: &str) -> Resource {
        let among = |resources: &[Resource]| {
            let is_named = |it: &&Resource| it.plural == name || it.aliases.iter().any(|alias| alias == name);
            resources.iter().find(is_named).cloned()
        };
        let known = among(&self.resources.lock().unwrap());
        known.unwrap_or_else(|| eventually(&format!("{name} is served"), || among(&self.discover())))
    }

    /// Asks the API server for its resources, and remembers them.
    pub(super) fn discover(&self) -> Vec<Resource> {
        let mut resources = Vec::new();
        for root in ["/api", "/apis"] {
            let groups = self.request(async move |rest| rest.discovery(root).await).success(root);
            for group in items(&groups["items"]) {
                for version in items(&group["versions"]) {
                    resources.extend(items(&version["resources"]).iter().map(|resource| {
                        let aliases =
                            items(&resource["shortNames"]).iter().chain([&resource["singularResource"]]);
                        Resource {
                            group: text(&group["metadata"]["name"]),
                            version: text(&version["version"]),
                            plural: text(&resource["resource"]),
                            aliases: aliases.map(text).collect(),
                            is_namespaced: resource["scope"] == "Namespaced",
                        }
                    }));
                }
            }
        }
        self.resources.lock().unwrap().clone_from(&resources);
        resources
    }
}

/// Notes the answer to a get or a list, for the message of a failed wait.
fn note(title: &str, answer: &Answer) {
    match (answer.code, answer.body.get("items")) {
        (200, Some(list)) => statuses::note(title, items(list)),
        (200, None) => statuses::note(title, slice::from_ref(&answer.body)),
        (404, _) => statuses::note(title, &[]),
        _ => {}
    }
}

pub(super) fn collection_path(group: &str, version: &str, namespace: &str, plural: &str) -> String {
    let root = if group.is_empty() { format!("/api/{version}") } else { format!("/apis/{group}/{version}") };
    if namespace.is_empty() {
        format!("{root}/{plural}")
    } else {
        format!("{root}/namespaces/{namespace}/{plural}")
    }
}

pub(super) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

pub(super) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
