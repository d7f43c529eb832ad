//! Checks that every role has least privilege, and is bound only to those who need it.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::support::{Document, documents, files_below, installed, list, manifests, strings, text, with};

const READ: [&str; 3] = ["get", "list", "watch"];
/// The only role that is bound to a group: to all service accounts.
const LEASE_VIEWER: &str = "covenant-lease-viewer";

/// Returns a message for each least-privilege violation in these roles and bindings.
fn errors(documents: &[Document]) -> Vec<String> {
    let mut errors = Vec::new();
    let roles: Vec<&Document> = documents.iter().filter(|each| each.kind().ends_with("Role")).collect();
    for role in &roles {
        for rule in list(&role.value, "/rules") {
            errors.extend(
                rule_errors(role.name(), rule).into_iter().map(|error| format!("{}: {error}", role.name())),
            );
        }
        let aggregated: Vec<&String> = role.value["metadata"]["labels"]
            .as_object()
            .into_iter()
            .flat_map(|labels| labels.keys())
            .filter(|label| label.starts_with("rbac.authorization.k8s.io/"))
            .collect();
        let expected: &[&str] = match role.name() {
            "covenant-tenant-viewer" => &["rbac.authorization.k8s.io/aggregate-to-view"],
            "covenant-tenant-editor" => &["rbac.authorization.k8s.io/aggregate-to-edit"],
            _ => &[],
        };
        if aggregated != expected {
            errors.push(format!("{} is aggregated by {aggregated:?}", role.name()));
        }
    }
    for binding in documents.iter().filter(|each| each.kind().ends_with("RoleBinding")) {
        errors.extend(binding_errors(binding, &roles));
    }
    errors
}

fn rule_errors(holder: &str, rule: &Value) -> Vec<String> {
    let mut errors = Vec::new();
    let groups = strings(rule, "/apiGroups");
    let resources = strings(rule, "/resources");
    let verbs = strings(rule, "/verbs");
    let names = strings(rule, "/resourceNames");
    if rule.get("nonResourceURLs").is_some() {
        errors.push("grants URLs".to_owned());
    }
    for word in groups.iter().chain(&resources).chain(&verbs).chain(&names) {
        if word.contains('*') {
            errors.push(format!("grants {word}"));
        }
    }
    for verb in ["escalate", "impersonate", "approve", "sign"] {
        if verbs.iter().any(|each| each == verb) {
            errors.push(format!("grants {verb}"));
        }
    }
    // Covenant's custom verbs `bind` and `reopen` may be granted only on `postgresqldatabases`, and only by the roles listed
    // here.
    for (verb, holders) in [
        ("bind", ["covenant-controller", "covenant-database-repair"].as_slice()),
        ("reopen", &["covenant-controller", "covenant-resource-admin"]),
    ] {
        if verbs.iter().any(|each| each == verb)
            && (resources != ["postgresqldatabases"] || !holders.contains(&holder))
        {
            errors.push(format!("grants {verb} on {resources:?}"));
        }
    }
    if groups.iter().any(|group| group == "rbac.authorization.k8s.io") {
        errors.push("grants something on roles".to_owned());
    }
    if !names.is_empty() && verbs.iter().any(|verb| verb == "create" || verb == "deletecollection") {
        errors.push("a name cannot limit create or deletecollection".to_owned());
    }
    let reads_only = verbs.iter().all(|verb| READ.contains(&verb.as_str()));
    // `covenant-controller-secrets` is read-only, except that it may delete ExternalSecrets. The controller needs that to
    // clean up after a deleted Tenant.
    let removes_deliveries = holder == "covenant-controller-secrets"
        && resources == ["externalsecrets"]
        && verbs == ["get", "list", "watch", "delete"];
    if !reads_only
        && !removes_deliveries
        && (holder.starts_with("covenant-webhook")
            || holder.ends_with("-viewer")
            || holder.ends_with("-secrets"))
    {
        errors.push(format!("writes: {verbs:?} on {resources:?}"));
    }
    if resources.iter().any(|resource| resource == "secrets") {
        let expected = match holder {
            "covenant-controller" => verbs == ["get"] || names == ["covenant-fingerprint"],
            "covenant-controller-secrets" => verbs == READ,
            "covenant-controller-delivery" => verbs == ["get", "create", "patch", "delete"],
            "covenant-controller-certificates" => names == ["covenant-webhook-ca", "covenant-webhook-tls"],
            "covenant-webhook-certificate" => names == ["covenant-webhook-tls"],
            _ => false,
        };
        if !expected {
            errors.push(format!("grants {verbs:?} on secrets {names:?}"));
        }
    }
    if holder == LEASE_VIEWER && (resources != ["leases"] || names != ["covenant-controller"]) {
        errors.push(format!("grants {resources:?} {names:?} to every service account"));
    }
    let configures = resources.iter().any(|resource| resource.contains("webhookconfigurations"));
    if configures && names != ["covenant"] {
        errors.push(format!("grants {verbs:?} on {resources:?} {names:?}"));
    }
    let status = |resource: &String| resource.ends_with("/status") || resource.ends_with("/finalizers");
    if resources.iter().any(status) && (holder != "covenant-controller" || verbs != ["update"]) {
        errors.push(format!("grants {verbs:?} on {resources:?}"));
    }
    errors
}

fn binding_errors(binding: &Document, roles: &[&Document]) -> Vec<String> {
    let mut errors = Vec::new();
    let role = text(&binding.value, "/roleRef/name");
    if !roles.iter().any(|each| each.kind() == text(&binding.value, "/roleRef/kind") && each.name() == role) {
        errors.push(format!("{} binds {role}, which is not there", binding.name()));
    }
    if binding.name() != role {
        errors.push(format!("{} is not named after {role}", binding.name()));
    }
    let everyone =
        json!([{"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "system:serviceaccounts"}]);
    if role == LEASE_VIEWER && binding.value["subjects"] == everyone {
        return errors;
    }
    // The webhook and the controller may each be bound only to their own roles. Other roles must not be bound at all.
    let process =
        if role.starts_with("covenant-webhook") { "covenant-webhook" } else { "covenant-controller" };
    let expected = json!([{"kind": "ServiceAccount", "name": process, "namespace": "covenant-system"}]);
    if !role.starts_with(process) || binding.value["subjects"] != expected {
        errors.push(format!("{} binds {role} to {}", binding.name(), binding.value["subjects"]));
    }
    errors
}

fn shipped() -> Vec<Document> {
    [documents("rbac"), documents("restarts"), documents("injection")].concat()
}

#[test]
fn shipped_roles_have_least_privilege() {
    assert_eq!(errors(&shipped()), Vec::<String>::new());
}

/// GKE can refuse such a binding, and with it the whole installation. This reads text, so that it covers patches and the
/// chart's templates too.
#[test]
fn no_manifest_names_a_group_of_all_users() {
    for file in files_below(&manifests()) {
        let content = std::fs::read_to_string(&file).unwrap();
        for subject in ["system:authenticated", "system:unauthenticated", "system:anonymous"] {
            assert!(!content.contains(subject), "{} names {subject}", file.display());
        }
    }
}

#[test]
fn rbac_is_defined_nowhere_else() {
    for document in installed("") {
        let grants = document.kind().contains("Role") || document.kind() == "ServiceAccount";
        assert!(!grants || document.file.starts_with("rbac/"), "{}", document.file);
    }
}

/// Lists every permission that the webhook and the controller have by default. Review changes carefully: users must trust
/// Covenant with each of these.
#[test]
fn processes_have_exactly_these_permissions() {
    let mut permissions = BTreeSet::new();
    for role in shipped().iter().filter(|each| each.kind().ends_with("Role")) {
        let processes = [
            "covenant-webhook",
            "covenant-controller",
            "covenant-controller-secrets",
            "covenant-controller-delivery",
        ];
        if !processes.contains(&role.name()) {
            continue;
        }

        for rule in list(&role.value, "/rules") {
            for resource in strings(rule, "/resources") {
                let names = strings(rule, "/resourceNames");
                let limit = if names.is_empty() { String::new() } else { format!(" {}", names.join(",")) };
                permissions.insert(format!(
                    "{} {} {resource}{limit}: {}",
                    role.kind(),
                    role.name(),
                    strings(rule, "/verbs").join(" ")
                ));
            }
        }
    }

    let expected = [
        "ClusterRole covenant-controller customresourcedefinitions postgresqldatabases.database.ayatori.ddupan.top,\
         postgresqlinstances.database.ayatori.ddupan.top,postgresqltenants.database.ayatori.ddupan.top: get",
        "ClusterRole covenant-controller events: create patch",
        "ClusterRole covenant-controller mutatingwebhookconfigurations covenant: get list watch",
        "ClusterRole covenant-controller namespaces: get create",
        "ClusterRole covenant-controller postgresqldatabases/finalizers: update",
        "ClusterRole covenant-controller postgresqldatabases/status: update",
        "ClusterRole covenant-controller postgresqldatabases: get list watch create update delete bind reopen",
        "ClusterRole covenant-controller postgresqlinstances/status: update",
        "ClusterRole covenant-controller postgresqlinstances: get list watch create update",
        "ClusterRole covenant-controller postgresqltenants/finalizers: update",
        "ClusterRole covenant-controller postgresqltenants/status: update",
        "ClusterRole covenant-controller postgresqltenants: get list watch update",
        "ClusterRole covenant-controller secretcontracts/status: update",
        "ClusterRole covenant-controller secretcontracts: get list watch",
        "ClusterRole covenant-controller validatingadmissionpolicies covenant-sync-guard: get list watch",
        "ClusterRole covenant-controller validatingadmissionpolicybindings covenant-sync-guard: get list watch",
        "ClusterRole covenant-controller validatingwebhookconfigurations covenant: get list watch patch",
        "ClusterRole covenant-controller-delivery secrets: get create patch delete",
        "ClusterRole covenant-controller-secrets cronjobs: get list watch",
        "ClusterRole covenant-controller-secrets daemonsets: get list watch",
        "ClusterRole covenant-controller-secrets deployments: get list watch",
        "ClusterRole covenant-controller-secrets externalsecrets: get list watch delete",
        "ClusterRole covenant-controller-secrets jobs: get list watch",
        "ClusterRole covenant-controller-secrets pods: list",
        "ClusterRole covenant-controller-secrets secrets: get list watch",
        "ClusterRole covenant-controller-secrets statefulsets: get list watch",
        "ClusterRole covenant-webhook postgresqldatabases: get list watch",
        "ClusterRole covenant-webhook postgresqlinstances: get list watch",
        "ClusterRole covenant-webhook postgresqltenants: get list watch",
        "ClusterRole covenant-webhook secretcontracts: get list watch",
        "ClusterRole covenant-webhook validatingwebhookconfigurations covenant: get",
        "Role covenant-controller leases covenant-controller: update",
        "Role covenant-controller leases: get list watch create delete",
        "Role covenant-controller secrets covenant-fingerprint: list watch update",
        "Role covenant-controller secrets: get",
    ];
    assert_eq!(permissions, expected.into_iter().map(str::to_owned).collect());
}

#[test]
fn wider_role_is_detected() {
    let shipped = shipped();
    let index_of = |kind: &str, name: &str| {
        shipped.iter().position(|each| each.kind() == kind && each.name() == name).unwrap()
    };
    let controller = index_of("ClusterRole", "covenant-controller");
    let webhook = index_of("ClusterRole", "covenant-webhook");

    let worse = [
        (index_of("ClusterRole", LEASE_VIEWER), "/rules/0/resourceNames", json!([])),
        (controller, "/rules/0/verbs", json!(["*"])),
        (controller, "/rules/0/apiGroups", json!(["*"])),
        (controller, "/rules/0/resources", json!(["secretcontracts", "secretcontracts/*"])),
        (controller, "/rules/1/verbs", json!(["update", "patch"])),
        (
            controller,
            "/rules/-",
            json!({"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list"]}),
        ),
        (
            controller,
            "/rules/-",
            json!({"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["clusterroles"], "verbs": ["bind"]}),
        ),
        (
            controller,
            "/rules/-",
            json!({"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]}),
        ),
        (
            controller,
            "/rules/-",
            json!({"apiGroups": ["admissionregistration.k8s.io"], "resources": ["validatingwebhookconfigurations"], "verbs": ["patch"]}),
        ),
        (
            controller,
            "/rules/-",
            json!({"apiGroups": [""], "resources": ["events"], "resourceNames": ["a"], "verbs": ["create"]}),
        ),
        (controller, "/rules/-", json!({"nonResourceURLs": ["/metrics"], "verbs": ["get"]})),
        (webhook, "/rules/0/verbs", json!(["get", "list", "watch", "update"])),
        (webhook, "/rules/-", json!({"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]})),
        (
            index_of("ClusterRole", "covenant-tenant-editor"),
            "/rules/0/resources",
            json!(["postgresqltenants", "postgresqltenants/status"]),
        ),
        (
            index_of("ClusterRole", "covenant-tenant-editor"),
            "/rules/-",
            json!({"apiGroups": ["database.ayatori.ddupan.top"], "resources": ["postgresqldatabases"], "verbs": ["bind"]}),
        ),
        (
            index_of("ClusterRole", "covenant-resource-admin"),
            "/rules/1/verbs",
            json!(["update", "reopen", "bind"]),
        ),
        (
            index_of("ClusterRole", "covenant-contract-editor"),
            "/metadata/labels/rbac.authorization.k8s.io~1aggregate-to-edit",
            json!("true"),
        ),
        (index_of("ClusterRoleBinding", "covenant-controller"), "/roleRef/name", json!("cluster-admin")),
        (
            index_of("ClusterRoleBinding", "covenant-controller"),
            "/subjects/0",
            json!({"kind": "Group", "name": "system:authenticated"}),
        ),
        (index_of("ClusterRoleBinding", "covenant-webhook"), "/roleRef/name", json!("covenant-controller")),
        (
            index_of("ClusterRoleBinding", "covenant-controller-secrets"),
            "/roleRef/name",
            json!("covenant-database-repair"),
        ),
    ];

    for (index, pointer, value) in worse {
        let mut copy = shipped.clone();
        copy[index].value = with(&copy[index].value, pointer, value.clone());
        assert!(!errors(&copy).is_empty(), "{} with {pointer} {value} passed", copy[index].name());
    }
}
