//! Waits until the API server uses the roles and admission policies that a test has written. It reads them from caches, which
//! follow the writes in order. So a wait changes one more object of each kind, a *canary*, and waits for that change.

use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::{Value, json};

use super::Cluster;
use super::objects::text;
use crate::wait_until;

/// The name of every canary.
pub(super) const CANARY: &str = "test-canary";

static ROUND: AtomicU32 = AtomicU32::new(0);

impl Cluster {
    /// Waits until those of these written objects that are roles, policies or their bindings have taken effect.
    pub(super) fn wait_until_in_force(&self, objects: &[Value]) {
        let kinds: Vec<String> = objects.iter().map(|object| text(&object["kind"]).to_lowercase()).collect();
        self.wait_for_kinds(&kinds);
    }

    /// Like [`Self::wait_until_in_force`], for the objects that `kubectl` has reported. Its lines begin with `KIND.GROUP`.
    pub(super) fn wait_for_reported(&self, printed: &str) {
        let kinds = printed.lines().filter_map(|line| line.split_once('.'));
        self.wait_for_kinds(&kinds.map(|(kind, _)| kind.to_owned()).collect::<Vec<_>>());
    }

    fn wait_for_kinds(&self, kinds: &[String]) {
        let has_any = |wanted: &[&str]| kinds.iter().any(|kind| wanted.contains(&kind.as_str()));
        if has_any(&["role", "rolebinding", "clusterrole", "clusterrolebinding"]) {
            self.wait_for_roles();
        }
        if has_any(&["validatingadmissionpolicy", "validatingadmissionpolicybinding"]) {
            self.wait_for_policies();
        }
    }

    /// Waits until all earlier changes of roles and their bindings have taken effect, also deletions.
    pub fn wait_for_roles(&self) {
        let round = format!("round-{}-of-canary", ROUND.fetch_add(1, Ordering::Relaxed));
        let version = "rbac.authorization.k8s.io/v1";
        let scopes = [("Role", Some("kube-public"), "get"), ("ClusterRole", None, "watch")];
        for (kind, namespace, verb) in scopes {
            let metadata = json!({"name": CANARY, "namespace": namespace});
            self.apply_now(&json!({"apiVersion": version, "kind": kind, "metadata": metadata,
                "rules": [{"apiGroups": [""], "resources": ["limitranges"], "resourceNames": [round], "verbs": [verb]}]}));
            self.apply_now(
                &json!({"apiVersion": version, "kind": format!("{kind}Binding"), "metadata": metadata,
                "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": CANARY},
                "subjects": [{"kind": "User", "name": round}]}),
            );
        }
        for (_, namespace, verb) in scopes {
            let request =
                json!({"namespace": namespace, "verb": verb, "resource": "limitranges", "name": round});
            wait_until("the roles are loaded", || self.allows(&round, &request));
        }
    }

    /// Waits until all earlier changes of admission policies and their bindings have taken effect. That takes up to a second.
    pub fn wait_for_policies(&self) {
        let round = format!("round-{}-of-canary", ROUND.fetch_add(1, Ordering::Relaxed));
        let (version, labels) = ("admissionregistration.k8s.io/v1", json!({CANARY: round}));
        let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["limitranges"]});
        self.apply_now(
            &json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicy", "metadata": {"name": CANARY},
            "spec": {"matchConstraints": {"resourceRules": [rule]},
                "validations": [{"expression": "false", "message": round}]}}),
        );
        self.apply_now(&json!({"apiVersion": version, "kind": "ValidatingAdmissionPolicyBinding", "metadata": {"name": CANARY},
            "spec": {"policyName": CANARY, "validationActions": ["Deny"],
                "matchResources": {"objectSelector": {"matchLabels": labels}}}}));
        let probe =
            json!({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": CANARY, "labels": labels}});
        wait_until("the admission policies are loaded", || {
            text(&self.dry_run(&probe).body["message"]).contains(&round)
        });
    }
}
