//! Installs Covenant's manifests in a test cluster.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use covenant::controlplane::{KUBE_CONTROLLER_MANAGER, Signal};
use serde_json::Value;

use super::Cluster;
use super::objects::text;
use crate::Finished as _;
use crate::installation::shipped;

/// The state in which each test finds a cluster.
pub(super) struct Baseline {
    /// Objects up to this resourceVersion belong to Kubernetes itself.
    pub(super) revision: u64,
    /// The number of resources that API discovery lists.
    pub(super) resources: usize,
    /// Covenant's objects, by API path.
    pub(super) installed: BTreeMap<String, Installed>,
}

pub(super) struct Installed {
    pub(super) manifest: Value,
    /// The object's metadata as it was stored.
    pub(super) metadata: Value,
}

impl Cluster {
    /// Installs the CRDs, namespaces, roles and admission policies, and waits until they take effect.
    pub(super) fn install(&self) -> Baseline {
        let revision = revision(&self.get("namespaces", "", "")["metadata"]);
        let mut installed = BTreeMap::new();
        let mut apply = |folder| {
            for manifest in self.manifests(folder) {
                let answer = self.try_apply(&manifest);
                assert!(answer.warnings.is_empty(), "{folder}: {:?}", answer.warnings);
                let metadata = answer.success(folder)["metadata"].take();
                installed.insert(self.path_of(&manifest), Installed { manifest, metadata });
            }
        };
        apply("crds");
        self.wait_for_definitions();
        // The garbage collector looks for new kinds only at its start and every 30 seconds.
        self.processes().stop(KUBE_CONTROLLER_MANAGER, Signal::KILL, Duration::ZERO).unwrap();
        self.processes().start_again(KUBE_CONTROLLER_MANAGER).unwrap();
        ["namespace", "rbac", "policies"].into_iter().for_each(apply);
        self.wait_for_policies();
        self.wait_for_roles();
        self.clear_audit_log();
        Baseline { revision, resources: self.discover().len(), installed }
    }

    /// Returns the objects of the kustomization in `manifests/<folder>`.
    pub fn manifests(&self, folder: &'static str) -> Vec<Value> {
        static BUILT: Mutex<BTreeMap<&str, Vec<Value>>> = Mutex::new(BTreeMap::new());
        let build = || serde_saphyr::from_multiple(&self.kubectl(&["kustomize", &shipped(folder)]).success());
        BUILT.lock().unwrap().entry(folder).or_insert_with(|| build().expect("YAML")).clone()
    }

    /// Applies the kustomization in `manifests/<folder>`.
    pub fn apply_folder(&self, folder: &'static str) {
        let objects = self.manifests(folder);
        for object in &objects {
            self.apply_now(object);
        }
        self.wait_until_in_force(&objects);
    }

    /// Empties the audit log, so that a test sees only its own requests.
    pub(super) fn clear_audit_log(&self) {
        std::fs::write(self.folder().join("audit.log"), "").expect("an empty audit log");
    }
}

pub(super) fn revision(metadata: &Value) -> u64 {
    text(&metadata["resourceVersion"]).parse().expect("a resourceVersion")
}
