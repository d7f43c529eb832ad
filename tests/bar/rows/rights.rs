//! Checks that the webhook and the controller have exactly the permissions that `manifests/rbac` grants, and that none of
//! their requests is forbidden.

use std::collections::BTreeSet;

use covenant::api::Kind;
use harness::audit::audit;
use harness::installation::shipped;
use harness::wait_until;
use serde_json::{Value, json};

use super::security::{SYSTEM, broken_contract, with_controller};
use crate::cluster::{Cluster, on_cluster};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "permissions",
        id: "C6",
        class: Class::Quick,
        pass_line: "both accounts may do what the shipped roles say, no verb more or less, and are refused nothing in a run",
        check: rights,
    }]
}

/// Expands RBAC rules into one `group resource name verb` string per permission.
fn flattened(rules: &Value, into: &mut BTreeSet<String>) {
    let words = |rule: &Value, field: &str| -> Vec<String> {
        let words: Vec<String> = rule[field]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|word| Some(word.as_str()?.to_owned()))
            .collect();
        if words.is_empty() { vec![String::new()] } else { words }
    };
    for rule in rules.as_array().into_iter().flatten().filter(|rule| !rule["resources"].is_null()) {
        for group in words(rule, "apiGroups") {
            for resource in words(rule, "resources") {
                for name in words(rule, "resourceNames") {
                    for verb in words(rule, "verbs") {
                        into.insert(format!("{group} {resource} {name} {verb}"));
                    }
                }
            }
        }
    }
}

/// Asks the API server for a service account's permissions in a namespace, with a SelfSubjectRulesReview.
fn actual_permissions(cluster: &Cluster, account: &str, namespace: &str) -> BTreeSet<String> {
    let review = json!({"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectRulesReview",
        "spec": {"namespace": namespace}});
    let plane = &cluster.covenant.cluster;
    let kubeconfig = plane.kubeconfig_of(SYSTEM, account);
    let output = plane
        .kubectl_as(
            &kubeconfig,
            &["create", "--validate=false", "-f", "-", "-o", "json"],
            Some(&review.to_string()),
        )
        .expect("kubectl runs");
    let answer: Value =
        serde_json::from_str(&output.stdout).unwrap_or_else(|_| panic!("no review: {}", output.stderr));
    let mut rights = BTreeSet::new();
    flattened(&answer["status"]["resourceRules"], &mut rights);
    rights
}

/// Computes the permissions that the files in `manifests/rbac` grant a service account in a namespace.
fn shipped_permissions(account: &str, namespace: &str) -> BTreeSet<String> {
    let mut documents = Vec::new();
    // Include the optional `rbac/certificates`, because the test cluster lets the controller manage the webhook's
    // certificate.
    let folders = ["rbac", "rbac/certificates"].map(|folder| std::fs::read_dir(shipped(folder)).unwrap());
    for entry in folders.into_iter().flatten() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|end| end == "yaml") && !path.ends_with("kustomization.yaml") {
            let text = std::fs::read_to_string(path).unwrap();
            documents.extend(serde_saphyr::from_multiple::<Value>(&text).unwrap());
        }
    }
    let mut rights = BTreeSet::new();
    for binding in documents
        .iter()
        .filter(|each| each["kind"].as_str().is_some_and(|kind| kind.ends_with("RoleBinding")))
    {
        let is_for =
            binding["subjects"].as_array().is_some_and(|all| all.iter().any(|one| one["name"] == account));
        let is_here =
            binding["kind"] == "ClusterRoleBinding" || binding["metadata"]["namespace"] == namespace;
        if is_for && is_here {
            let role = documents.iter().find(|each| {
                each["kind"] == binding["roleRef"]["kind"]
                    && each["metadata"]["name"] == binding["roleRef"]["name"]
            });
            flattened(&role.expect("a shipped role")["rules"], &mut rights);
        }
    }
    rights
}

fn rights(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let (mut wrong, mut counts) = (Vec::new(), Vec::new());
        for account in ["covenant-webhook", "covenant-controller"] {
            for namespace in [SYSTEM, "default"] {
                // Subtract the permissions that every service account has.
                let baseline = actual_permissions(cluster, "default", namespace);
                let actual = &actual_permissions(cluster, account, namespace) - &baseline;
                let expected = shipped_permissions(account, namespace);
                counts.push(actual.len());
                wrong.extend(actual.difference(&expected).map(|right| format!("{account} may too: {right}")));
                wrong.extend(expected.difference(&actual).map(|right| format!("{account} may not: {right}")));
            }
        }
        // Exercise the webhook and the controller under their service accounts, then search the audit log for forbidden
        // requests.
        let namespace = cluster.namespace("rights");
        let (contract, _) = broken_contract(&namespace);
        let all = crate::cluster::collection(Kind::SecretContract, &namespace);
        with_controller(cluster, |_| {
            cluster.block_on(cluster.rest.post(&all, &contract)).success("a contract");
            wait_until("the contract is judged", || {
                let found = cluster.block_on(cluster.rest.get(&format!("{all}/web"))).body;
                found.to_string().contains("SecretNotFound")
            });
        });
        let accounts = ["covenant-webhook", "covenant-controller"]
            .map(|name| format!("system:serviceaccount:{SYSTEM}:{name}"));
        let events = audit(&cluster.covenant.cluster);
        let ours: Vec<_> = events.iter().filter(|event| accounts.contains(&event.user.username)).collect();
        let refused: BTreeSet<&str> = ours
            .iter()
            .filter(|event| event.response_status.as_ref().is_some_and(|status| status.code == 403))
            .map(|event| event.request_uri.as_str())
            .collect();
        let figure = format!(
            "rights of each account and namespace {counts:?}, as shipped; {} requests of both, refused {refused:?}; wrong: {wrong:?}",
            ours.len()
        );
        Outcome::of(wrong.is_empty() && refused.is_empty() && !ours.is_empty(), figure)
    })
}
