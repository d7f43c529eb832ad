//! Applies the files under `manifests/` to a real API server. Checks that every object is accepted without a warning, and
//! that the RBAC roles grant the intended permissions.

use base64::Engine as _;
use serde_json::{Value, json};

use crate::environment::Command;
use crate::support::{Finished, cluster, eventually, kubectl, kubectl_with_input, namespace};

/// Returns the absolute path of `manifests/<name>`.
pub(crate) fn folder(name: &str) -> String {
    format!("{}/manifests/{name}", env!("CARGO_MANIFEST_DIR"))
}

/// Applies a kustomization under `manifests/`, treating warnings as errors.
fn apply_folder(more: &[&str], name: &str) -> covenant::controlplane::Output {
    let folder = folder(name);
    let arguments =
        ["apply", "--server-side", "--force-conflicts", "--warnings-as-errors", "--kustomize", &folder];
    kubectl(&[&arguments[..], more].concat())
}

/// A user with only the permissions that a test grants.
pub(crate) struct User {
    pub(crate) name: String,
}

impl User {
    pub(crate) fn new(name: &str) -> Self {
        Self { name: name.to_owned() }
    }

    /// Grants this user RBAC rules in one namespace, and waits until they take effect.
    pub(crate) fn with_rules(self, namespace: &str, rules: &Value) -> Self {
        grant(namespace, &[(&self.name, rules.clone())]);
        self
    }

    /// Grants this user RBAC rules cluster-wide, and waits until they take effect.
    pub(crate) fn with_cluster_rules(self, rules: &Value) -> Self {
        let role = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": {"name": format!("test-{}", self.name)}, "rules": rules,
        });
        cluster().apply(&role);
        let role = format!("test-{}", self.name);
        self.with_cluster_role(&role)
    }

    /// Binds this user to an existing ClusterRole, and waits until the binding takes effect.
    pub(crate) fn with_cluster_role(self, role: &str) -> Self {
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

    fn wait_until_granted(&self, namespace: Option<&str>, rule: &Value) {
        let word = |field: &str| rule[field][0].as_str().unwrap_or_default().to_owned();
        let resource = format!("{}.{}", word("resources"), word("apiGroups"));
        eventually(&format!("{} may use {resource}", self.name), || {
            self.may(namespace, &word("verbs"), resource.trim_end_matches('.'), &word("resourceNames"))
                .then_some(())
        });
    }

    /// Whether this user may make a request; `resource` is `plural.group` or `plural.group/subresource`.
    pub(crate) fn may(&self, namespace: Option<&str>, verb: &str, resource: &str, name: &str) -> bool {
        let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        let (resource, group) = resource.split_once('.').unwrap_or((resource, ""));
        let request = json!({"namespace": namespace.unwrap_or("default"), "verb": verb, "group": group,
            "resource": resource, "subresource": subresource, "name": name});
        cluster().allows(&self.name, &request)
    }

    /// Runs `kubectl` as this user.
    pub(crate) fn kubectl(&self, arguments: &[&str], input: &str) -> covenant::controlplane::Output {
        let mut all = vec!["--as", &self.name];
        all.extend(arguments);
        kubectl_with_input(&all, input)
    }
}

/// Grants RBAC rules to several users, and waits until the last user's rules take effect.
pub(crate) fn grant(namespace: &str, users: &[(&str, Value)]) {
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

/// The API server warns if a Pod template violates its namespace's Pod Security level, so this test catches such violations
/// too.
#[test]
fn api_server_accepts_every_object_without_a_warning() {
    for part in ["", "rbac/certificates"] {
        let output = apply_folder(&["--dry-run=server"], part);
        assert!(output.is_success() && output.stderr.is_empty(), "{part:?}: {}", output.stderr);
    }
}

/// A successful apply only shows that an admission policy compiles. This test waits for kube-controller-manager to
/// type-check each policy against the CRDs, and expects no warnings.
#[test]
fn admission_policies_type_check_against_the_crds() {
    for policy in [
        "covenant-contract-author",
        "covenant-database-bind",
        "covenant-database-policy",
        "covenant-database-reopen",
        "covenant-secrets",
        "covenant-tenant-delivery",
        "covenant-tenant-grants",
    ] {
        let checked = eventually(&format!("{policy} is checked against the schemas"), || {
            let found = cluster().get("validatingadmissionpolicy", "", policy);
            let current = found["status"]["observedGeneration"] == found["metadata"]["generation"];
            (current && found["status"]["typeChecking"].is_object())
                .then(|| found["status"]["typeChecking"].clone())
        });
        assert_eq!(checked, json!({}), "{policy}");
    }
}

/// Follows `docs/certificates.md` in a copy of `manifests/`: runs `make-certificate.sh`, then applies `overlays/files`.
#[test]
fn files_overlay_installs_the_certificate_and_ca() {
    let scratch = cluster().folder().join("files-overlay");
    let copied = Command::new("cp").arg("-R").arg(folder("")).arg(&scratch).status().unwrap();
    assert!(copied.success());
    let overlay = scratch.join("overlays/files");
    let certificates = overlay.join("certificates");
    let script = folder("../webhook-certs/make-certificate.sh");
    let made = Command::new(script).arg(&certificates).output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));

    let overlay = overlay.to_str().unwrap();
    let arguments =
        ["apply", "--server-side", "--force-conflicts", "--warnings-as-errors", "--dry-run=server"];
    let applied = kubectl(&[&arguments[..], &["-o", "json", "--kustomize", overlay]].concat()).success();
    let applied: Value = serde_json::from_str(&applied).unwrap();
    let find = |name: &str| -> &Value {
        applied["items"].as_array().unwrap().iter().find(|object| object["metadata"]["name"] == name).unwrap()
    };
    let ca_bundle =
        base64::engine::general_purpose::STANDARD.encode(std::fs::read(certificates.join("ca.crt")).unwrap());
    for entry in find("covenant")["webhooks"].as_array().unwrap() {
        assert_eq!(entry["clientConfig"]["caBundle"], ca_bundle.as_str(), "{}", entry["name"]);
    }
    let secret = find("covenant-webhook-tls");
    assert_eq!(secret["type"], "kubernetes.io/tls");
    assert_eq!(secret["data"]["ca.crt"], ca_bundle.as_str());
}

/// Applies each file in `manifests/samples` as the cluster administrator. Some samples violate the CRD schema on purpose,
/// and list their invalid fields in a comment at the top. The API server's error must name each of those fields.
#[test]
#[ignore = "slow"]
fn schema_accepts_or_refuses_each_sample_as_documented() {
    let namespace = namespace("samples");
    let files = |verdict: &str| -> Vec<std::path::PathBuf> {
        let mut files: Vec<_> = std::fs::read_dir(folder(&format!("samples/{verdict}")))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .collect();
        files.sort();
        files
    };
    let apply = |path: &std::path::Path| {
        let path = path.to_str().unwrap();
        kubectl(&["apply", "--dry-run=server", "--warnings-as-errors", "--namespace", &namespace, "-f", path])
    };
    for path in files("accepted") {
        // One sample sets its own namespace, so omit `--namespace` for it.
        let path_text = path.to_str().unwrap();
        let output = if std::fs::read_to_string(&path).unwrap().contains("\n  namespace:") {
            kubectl(&["apply", "--dry-run=server", "--warnings-as-errors", "-f", path_text])
        } else {
            apply(&path)
        };
        assert!(output.is_success(), "{path_text}: {}", output.stderr);
    }
    for path in files("refused") {
        let content = std::fs::read_to_string(&path).unwrap();
        if !content.starts_with("# Refused by the schema") {
            // Only the webhook would refuse this sample. No webhook is registered in this test, so the apply succeeds.
            assert!(apply(&path).is_success(), "{} is refused without the webhook", path.display());
            continue;
        }
        let answer = apply(&path).failure();
        for field in content.lines().skip(1).map_while(|line| line.strip_prefix("#   ")) {
            assert!(
                answer.contains(&format!("{field}:")),
                "{} does not name {field}:\n{answer}",
                path.display()
            );
        }
    }
}

#[test]
fn built_in_roles_grant_access_to_tenants_but_not_to_contracts() {
    let namespace = namespace("aggregation");
    let bind = |user: &str, role: &str| {
        let name = format!("test-{user}");
        let role = format!("--clusterrole={role}");
        let user = format!("--user={user}");
        kubectl(&["create", "rolebinding", &name, &role, &user, "--namespace", &namespace]).success();
    };
    bind("aggregation-editor", "edit");
    bind("aggregation-viewer", "view");
    let editor = User::new("aggregation-editor");
    let viewer = User::new("aggregation-viewer");
    let tenants = "postgresqltenants.database.ayatori.ddupan.top";
    eventually("edit may create tenants", || {
        editor.may(Some(&namespace), "create", tenants, "").then_some(())
    });
    eventually("view may list tenants", || viewer.may(Some(&namespace), "list", tenants, "").then_some(()));
    assert!(!viewer.may(Some(&namespace), "create", tenants, ""));
    for (verb, resource) in [
        ("update", "postgresqltenants.database.ayatori.ddupan.top/status"),
        ("get", "postgresqldatabases.database.ayatori.ddupan.top"),
        ("bind", "postgresqldatabases.database.ayatori.ddupan.top"),
        ("get", "postgresqlinstances.database.ayatori.ddupan.top"),
        ("get", "secretcontracts.secrets.codepop.tech"),
        ("create", "secretcontracts.secrets.codepop.tech"),
    ] {
        assert!(!editor.may(Some(&namespace), verb, resource, ""), "edit may {verb} {resource}");
    }
}

#[test]
#[ignore = "slow"]
fn an_upgrade_takes_the_lease_from_all_users_but_not_from_administrators() {
    let shipped = std::fs::read_to_string(folder("rbac/lease-viewer.yaml")).unwrap();
    let earlier = shipped.replace("system:serviceaccounts", "system:authenticated");
    let reads = |user: &User| user.may(None, "list", "leases.coordination.k8s.io", "covenant-controller");
    let person = User::new("lease-person");
    let chart = cluster().folder().join("lease-chart");
    std::fs::create_dir_all(chart.join("templates")).unwrap();
    std::fs::write(chart.join("Chart.yaml"), "{apiVersion: v2, name: lease, version: 0.1.0}").unwrap();
    let file = chart.join("templates/lease.yaml");
    let kubectl_apply = |flags: &[&str]| {
        kubectl(&[&["apply", "-f", file.to_str().unwrap()], flags].concat()).success();
    };
    let helm_upgrade = |major: u32| {
        let mut helm = Command::new(covenant::controlplane::binaries::helm(major).unwrap());
        helm.args(["upgrade", "--install", "lease"]).arg(&chart);
        helm.args(["--namespace", &format!("lease-{major}"), "--create-namespace"]);
        let output = helm.arg("--kubeconfig").arg(cluster().kubeconfig()).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    };
    let tools: [&dyn Fn(); 4] =
        [&|| kubectl_apply(&[]), &|| kubectl_apply(&["--server-side"]), &|| helm_upgrade(3), &|| {
            helm_upgrade(4);
        }];
    for install in tools {
        kubectl(&["delete", "clusterrole,clusterrolebinding", "covenant-lease-viewer"]).success();
        for (manifest, is_allowed) in [(&earlier, true), (&shipped, false)] {
            std::fs::write(&file, manifest).unwrap();
            install();
            eventually("the binding has taken effect", || (reads(&person) == is_allowed).then_some(()));
        }
    }
    assert!(reads(&User::new("system:serviceaccount:default:pipeline")));
    assert!(reads(&person.with_cluster_role("covenant-resource-admin")));
}

/// Spot-checks what the service accounts of the webhook and the controller may and may not do.
#[test]
fn service_accounts_have_only_the_permissions_they_need() {
    let webhook = User::new("system:serviceaccount:covenant-system:covenant-webhook");
    let controller = User::new("system:serviceaccount:covenant-system:covenant-controller");
    let databases = "postgresqldatabases.database.ayatori.ddupan.top";
    let home = Some("covenant-system");
    eventually("the controller is bound", || controller.may(None, "bind", databases, "").then_some(()));
    eventually("the webhook is bound", || webhook.may(None, "watch", databases, "").then_some(()));
    let configurations = "validatingwebhookconfigurations.admissionregistration.k8s.io";
    for (user, namespace, verb, resource, name, expected) in [
        (&controller, None, "patch", configurations, "covenant", true),
        (&controller, None, "patch", configurations, "other", false),
        (&controller, None, "update", configurations, "covenant", false),
        (&controller, None, "reopen", databases, "", true),
        (&controller, home, "update", "leases.coordination.k8s.io", "covenant-controller", true),
        (&controller, home, "update", "leases.coordination.k8s.io", "other", false),
        (&controller, Some("default"), "create", "leases.coordination.k8s.io", "", false),
        (&controller, Some("default"), "get", "secrets", "", true),
        (&controller, Some("default"), "create", "secrets", "", true),
        (&controller, Some("default"), "deletecollection", "secrets", "", false),
        (&controller, Some("default"), "create", "pods", "", false),
        (&webhook, Some("default"), "get", "secrets", "", false),
        (&webhook, home, "get", "secrets", "", false),
        (&webhook, None, "update", databases, "", false),
        (&webhook, None, "get", configurations, "covenant", true),
        (&webhook, None, "get", configurations, "other", false),
        (&webhook, None, "list", configurations, "", false),
        (&webhook, None, "patch", configurations, "covenant", false),
    ] {
        let may = user.may(namespace, verb, resource, name);
        assert_eq!(may, expected, "{} {verb} {resource} {name} in {namespace:?}", user.name);
    }
}
