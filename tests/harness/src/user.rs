//! Users who have only the permissions that a test grants.

use serde_json::{Value, json};

use crate::{cluster, wait_until};

/// A user with only the permissions that a test grants.
pub struct User {
    pub name: String,
}

impl User {
    pub fn new(name: &str) -> Self {
        Self { name: name.to_owned() }
    }

    /// Grants this user RBAC rules in one namespace, and waits until they take effect.
    #[must_use]
    pub fn with_rules(self, namespace: &str, rules: &Value) -> Self {
        grant(namespace, &[(&self.name, rules.clone())]);
        self
    }

    /// Grants this user RBAC rules cluster-wide, and waits until they take effect.
    #[must_use]
    pub fn with_cluster_rules(self, rules: &Value) -> Self {
        let role = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": {"name": format!("test-{}", self.name)}, "rules": rules,
        });
        cluster().apply(&role);
        let role = format!("test-{}", self.name);
        self.with_cluster_role(&role)
    }

    /// Binds this user to an existing ClusterRole, and waits until the binding takes effect.
    #[must_use]
    pub fn with_cluster_role(self, role: &str) -> Self {
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": {"name": format!("test-{}-{role}", self.name)},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
            "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": self.name}],
        });
        cluster().apply(&binding);
        let rules = cluster().get("clusterrole", "", role);
        self.wait_until_granted(None, &rules["rules"][0]);
        self
    }

    pub fn wait_until_granted(&self, namespace: Option<&str>, rule: &Value) {
        let word = |field: &str| rule[field][0].as_str().unwrap_or_default().to_owned();
        let resource = format!("{}.{}", word("resources"), word("apiGroups"));
        wait_until(&format!("{} may use {resource}", self.name), || {
            self.may(namespace, &word("verbs"), resource.trim_end_matches('.'), &word("resourceNames"))
        });
    }

    /// Whether this user may make a request; `resource` is `plural.group` or `plural.group/subresource`.
    pub fn may(&self, namespace: Option<&str>, verb: &str, resource: &str, name: &str) -> bool {
        let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        let (resource, group) = resource.split_once('.').unwrap_or((resource, ""));
        let request = json!({"namespace": namespace.unwrap_or("default"), "verb": verb, "group": group,
            "resource": resource, "subresource": subresource, "name": name});
        cluster().allows(&self.name, &request)
    }

    /// Runs `kubectl` as this user.
    pub fn kubectl(&self, arguments: &[&str], input: &str) -> covenant::controlplane::Output {
        let mut all = vec!["--as", &self.name];
        all.extend(arguments);
        cluster().kubectl_with_input(&all, input)
    }
}

/// Grants RBAC rules to several users, and waits until the last user's rules take effect.
pub fn grant(namespace: &str, users: &[(&str, Value)]) {
    let objects: Vec<Value> = users
        .iter()
        .flat_map(|(user, rules)| {
            let metadata = json!({"name": format!("test-{user}"), "namespace": namespace});
            [
                json!({
                    "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": metadata, "rules": rules,
                }),
                json!({
                    "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": metadata,
                    "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": format!("test-{user}")},
                    "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user}],
                }),
            ]
        })
        .collect();
    for object in &objects {
        cluster().apply(object);
    }
    let (last, rules) = users.last().expect("somebody");
    User::new(last).wait_until_granted(Some(namespace), &rules[0]);
}
