//! Returns a used cluster to its baseline, which is far cheaper than starting another one. The audit log says which
//! collections were written, so this works for any kind.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};

use super::Cluster;
use super::in_force::CANARY;
use super::install::{Baseline, revision};
use super::objects::{collection_path, items, text};
use crate::audit::audit;
use crate::wait_until;

const NAMESPACES: &str = "/api/v1/namespaces";
const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
/// The labels of the roles and APIServices that Kubernetes maintains.
const BUILT_IN_LABELS: [&str; 2] =
    ["kubernetes.io/bootstrapping", "kube-aggregator.kubernetes.io/automanaged"];
/// Starting a new cluster is quicker than deleting more objects than this.
const MAX_LEFTOVERS: usize = 1000;
/// How often to try deleting them before the cluster is replaced.
const MAX_PASSES: u32 = 25;

/// An object that a test created or changed.
struct Leftover {
    collection: String,
    metadata: Value,
}

impl Leftover {
    fn path(&self) -> String {
        format!("{}/{}", self.collection, text(&self.metadata["name"]))
    }

    /// Whether deleting this object also deletes others.
    fn has_contents(&self) -> bool {
        [NAMESPACES, DEFINITIONS].contains(&self.collection.as_str())
    }
}

impl Cluster {
    /// Deletes every object that was created or changed, and installs those of Covenant again. Returns the new baseline, or
    /// `None` if the cluster should be replaced instead.
    pub(super) fn reset_to(&self, mut baseline: Baseline) -> Option<Baseline> {
        let written = self.delete_leftovers(&baseline)?;
        if written.contains(DEFINITIONS) {
            let mut definitions = baseline.installed.keys().filter(|path| path.starts_with(DEFINITIONS));
            if definitions.any(|path| self.get_path(path).code == 404) {
                return None;
            }
            wait_until("deleted kinds are not served", || self.discover().len() == baseline.resources);
            let _ = std::fs::remove_dir_all(self.folder().join("kubectl-cache"));
        }
        for (path, object) in &mut baseline.installed {
            if written.contains(&self.collection_of(&object.manifest)) && self.get_path(path).code == 404 {
                object.metadata = self.apply_now(&object.manifest)["metadata"].take();
            }
        }
        if written.iter().any(|path| path.contains("/validatingadmissionpolic")) {
            self.wait_for_policies();
        }
        if written.iter().any(|path| path.starts_with("/apis/rbac.")) {
            self.wait_for_roles();
        }
        if written.iter().any(|path| path.ends_with("webhookconfigurations")) {
            self.wait_until_no_webhook_refuses();
        }
        self.clear_audit_log();
        Some(baseline)
    }

    /// Returns the collections that were written, once they have no leftovers.
    fn delete_leftovers(&self, baseline: &Baseline) -> Option<BTreeSet<String>> {
        // Several passes are needed, because Kubernetes' controllers replace objects until their owners are gone.
        for pass in 0..MAX_PASSES {
            let written = self.written_collections();
            let leftovers: Vec<_> = written.iter().flat_map(|path| self.leftovers(path, baseline)).collect();
            if leftovers.is_empty() {
                return Some(written);
            }
            let is_essential =
                |it: &Leftover| it.has_contents() && baseline.installed.contains_key(&it.path());
            if leftovers.len() > MAX_LEFTOVERS || leftovers.iter().any(is_essential) {
                break;
            }
            for leftover in &leftovers {
                self.remove(leftover, leftovers.iter().all(Leftover::has_contents));
            }
            std::thread::sleep(Duration::from_millis(20) * pass);
        }
        None
    }

    /// Returns the API paths of the collections that were written since the last reset.
    fn written_collections(&self) -> BTreeSet<String> {
        // A request that failed counts too: the API server may have stored it after its sender was killed.
        let writes = audit(self)
            .into_iter()
            .filter(|it| it.is_write_attempt() && it.user.username != "system:apiserver");
        let objects = writes.filter_map(|event| event.object_ref);
        let paths = objects.map(|object| match object.resource.as_str() {
            "namespaces" => NAMESPACES.to_owned(),
            plural => collection_path(&object.api_group, &object.api_version, &object.namespace, plural),
        });
        // kube-controller-manager keeps its identities there.
        paths.filter(|path| !path.ends_with("/kube-system/serviceaccounts")).collect()
    }

    fn leftovers(&self, collection: &str, baseline: &Baseline) -> Vec<Leftover> {
        let path = collection.to_owned();
        let answer = self.request(async move |rest| rest.list_metadata(&path).await);
        // The kind is no longer served, or cannot be listed.
        if [404, 405].contains(&answer.code) {
            return Vec::new();
        }
        let list = answer.success(collection);
        let objects = items(&list["items"]).iter();
        objects
            .map(|object| Leftover {
                collection: collection.to_owned(),
                metadata: object["metadata"].clone(),
            })
            .filter(|object| match baseline.installed.get(&object.path()) {
                Some(installed) => !is_unchanged(&object.metadata, &installed.metadata),
                None => !is_built_in(&object.metadata, baseline),
            })
            .collect()
    }

    /// Tries to delete an object, whatever its finalizers. `is_emptied` says that no namespace has contents any more.
    fn remove(&self, object: &Leftover, is_emptied: bool) {
        let path = object.path();
        if !object.metadata["finalizers"].is_null() && object.collection != DEFINITIONS {
            self.patch_path(&path, &json!({"metadata": {"finalizers": null}}));
        }
        let now = format!("{path}?gracePeriodSeconds=0&propagationPolicy=Background");
        self.request(async move |rest| rest.delete(&now).await);
        // The namespace controller would wait five seconds, and then search every kind.
        if object.collection == NAMESPACES && is_emptied {
            let finalized =
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": object.metadata, "spec": {}});
            self.request(async move |rest| rest.put(&format!("{path}/finalize"), &finalized).await);
        }
    }

    fn wait_until_no_webhook_refuses(&self) {
        let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": "probe"}, "spec": {"secretRef": {"name": "probe"}}});
        wait_until("the webhooks are unregistered", || self.dry_run(&contract).code == 201);
    }
}

fn is_unchanged(now: &Value, before: &Value) -> bool {
    // Kubernetes writes the status of CRDs and policies. Their generation ignores that.
    let version = if now["generation"].is_null() { "resourceVersion" } else { "generation" };
    ["uid", version, "deletionTimestamp"].iter().all(|field| now[field] == before[field])
}

fn is_built_in(metadata: &Value, baseline: &Baseline) -> bool {
    revision(metadata) <= baseline.revision
        || BUILT_IN_LABELS.iter().any(|label| metadata["labels"][label].is_string())
        || ["default", "kube-root-ca.crt", CANARY].iter().any(|name| metadata["name"] == *name)
}
