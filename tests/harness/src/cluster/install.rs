//! Installs Covenant's manifests in a test cluster.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use covenant::controlplane::{KUBE_CONTROLLER_MANAGER, Signal};
use serde_json::{Value, json};

use super::Cluster;
use super::objects::text;
use crate::installation::shipped;
use crate::{Finished as _, wait_until};

/// The name of the admission policy that shows when the API server has loaded the others.
pub(super) const CANARY: &str = "test-canary";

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
        for object in self.manifests(folder) {
            self.apply(&object);
        }
    }

    /// Waits until all earlier changes of admission policies and their bindings have taken effect.
    ///
    /// The API server loads them in order, once a second. So this changes one more of each, and waits for that change.
    pub fn wait_for_policies(&self) {
        static ROUND: AtomicU32 = AtomicU32::new(0);
        let round = format!("round-{}-of-canary", ROUND.fetch_add(1, Ordering::Relaxed));
        let (version, labels) = ("admissionregistration.k8s.io/v1", json!({CANARY: round}));
        let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["limitranges"]});
        self.apply(
            &json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicy", "metadata": {"name": CANARY},
            "spec": {"matchConstraints": {"resourceRules": [rule]},
                "validations": [{"expression": "false", "message": round}]}}),
        );
        self.apply(&json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicyBinding", "metadata": {"name": CANARY},
            "spec": {"policyName": CANARY, "validationActions": ["Deny"],
                "matchResources": {"objectSelector": {"matchLabels": labels}}}}));
        let probe =
            json!({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": CANARY, "labels": labels}});
        wait_until("the admission policies are loaded", || {
            text(&self.dry_run(&probe).body["message"]).contains(&round)
        });
    }

    /// Empties the audit log, so that a test sees only its own requests.
    pub(super) fn clear_audit_log(&self) {
        std::fs::write(self.folder().join("audit.log"), "").expect("an empty audit log");
    }
}

pub(super) fn revision(metadata: &Value) -> u64 {
    text(&metadata["resourceVersion"]).parse().expect("a resourceVersion")
}
