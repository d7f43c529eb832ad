//! Kills the webhook and restarts the API server and etcd. Checks that built-in kinds can still be written, and that
//! Covenant objects can still be deleted.

use std::time::Duration;

use covenant::api::Kind;
use covenant::controlplane::{ETCD, KUBE_APISERVER, Signal};
use harness::claims;
use harness::rest::Answer;
use serde_json::{Value, json};

use crate::cluster::{collection, good_contract, object, on_cluster};
use crate::rig::Rig;
use crate::row::Outcome;

/// Returns one object of each essential built-in kind, with the API path for creating it.
fn foreign() -> Vec<(&'static str, Value)> {
    let named = |api_version: &str, kind: &str, more: Value| {
        let mut object = json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": "outage"}});
        object.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        object
    };
    let container = json!([{"name": "a", "image": "registry.invalid/a"}]);
    let template = json!({"metadata": {"labels": {"app": "outage"}}, "spec": {"containers": container}});
    vec![
        ("/api/v1/namespaces", named("v1", "Namespace", json!({}))),
        ("/api/v1/nodes", named("v1", "Node", json!({}))),
        ("/api/v1/namespaces/default/pods", named("v1", "Pod", json!({"spec": {"containers": container}}))),
        ("/api/v1/namespaces/default/secrets", named("v1", "Secret", json!({"stringData": {"a": "b"}}))),
        ("/api/v1/namespaces/default/configmaps", named("v1", "ConfigMap", json!({"data": {"a": "b"}}))),
        ("/api/v1/namespaces/default/serviceaccounts", named("v1", "ServiceAccount", json!({}))),
        (
            "/api/v1/namespaces/default/services",
            named("v1", "Service", json!({"spec": {"ports": [{"port": 80}]}})),
        ),
        (
            "/apis/coordination.k8s.io/v1/namespaces/default/leases",
            named("coordination.k8s.io/v1", "Lease", json!({"spec": {"holderIdentity": "outage"}})),
        ),
        (
            "/apis/apps/v1/namespaces/covenant-system/deployments",
            named(
                "apps/v1",
                "Deployment",
                json!({"spec": {"selector": {"matchLabels": {"app": "outage"}}, "template": template}}),
            ),
        ),
        (
            "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
            named(
                "admissionregistration.k8s.io/v1",
                "ValidatingWebhookConfiguration",
                json!({"webhooks": []}),
            ),
        ),
    ]
}

/// Builds one object of each Covenant kind. Each has a finalizer, so deleting it also requires an update.
fn ours(name: &str) -> Vec<(Kind, Value)> {
    let spec = |kind| match kind {
        Kind::SecretContract => json!({"secretRef": {"name": "web"}}),
        Kind::PostgreSQLInstance => claims::instance(json!({})),
        Kind::PostgreSQLDatabase => claims::database(json!({"database": "outage", "loginRole": "outage"})),
        Kind::PostgreSQLTenant => {
            claims::tenant(json!({"provision": {"database": "shop", "loginRole": "shop"}}))
        }
    };
    Kind::ALL
        .into_iter()
        .map(|kind| {
            let mut object = object(kind, "default", name, &spec(kind));
            object["metadata"]["finalizers"] = json!(["covenant.test/hold"]);
            (kind, object)
        })
        .collect()
}

fn note(wrong: &mut Vec<String>, what: &str, answer: &Answer) {
    if !(200..300).contains(&answer.code) {
        wrong.push(format!(
            "{what}: {} {}",
            answer.code,
            answer.body["message"].as_str().unwrap_or_default()
        ));
    }
}

pub(super) fn check(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        for (kind, object) in ours("outage") {
            cluster
                .block_on(cluster.rest.post(&collection(kind, "default"), &object))
                .success("an object of ours");
        }
        let plane = &cluster.covenant.cluster;
        cluster.covenant.kill_webhook();
        // Allow only one second for the shutdown, as in a real outage. A graceful shutdown would wait a minute for open
        // watches.
        for part in [KUBE_APISERVER, ETCD] {
            plane.processes().stop(part, Signal::TERM, Duration::from_secs(1)).unwrap();
        }
        for part in [ETCD, KUBE_APISERVER] {
            plane.processes().start_again(part).unwrap();
        }
        plane.wait_until_ready().unwrap();
        // First confirm that the webhook is unreachable. Any write that succeeds after this must have bypassed the webhook.
        cluster.until_dry_run("our kinds are not written", &good_contract("outage-new"), |answer| {
            answer.code == 500 && answer.body.to_string().contains("failed calling webhook")
        });
        let (mut wrong, mut written) = (Vec::new(), 0);
        for (path, object) in foreign() {
            let kind = object["kind"].as_str().unwrap();
            let one = format!("{path}/outage");
            let created = cluster.block_on(cluster.rest.post(path, &object));
            note(&mut wrong, &format!("{kind} created"), &created);
            let label = json!({"metadata": {"labels": {"outage": "over"}}});
            let changed = cluster.block_on(cluster.rest.patch(&one, &label));
            note(&mut wrong, &format!("{kind} changed"), &changed);
            let deleted = cluster.block_on(cluster.rest.delete(&one));
            note(&mut wrong, &format!("{kind} deleted"), &deleted);
            written += 1;
        }
        let mut gone = 0;
        for (kind, _) in ours("outage") {
            let path = format!("{}/outage", collection(kind, "default"));
            let deleted = cluster.block_on(cluster.rest.delete(&path));
            note(&mut wrong, &format!("{kind} deleted"), &deleted);
            let free =
                cluster.block_on(cluster.rest.patch(&path, &json!({"metadata": {"finalizers": null}})));
            note(&mut wrong, &format!("{kind} freed"), &free);
            gone += usize::from(cluster.block_on(cluster.rest.get(&path)).code == 404);
        }
        let figure = format!(
            "{written} foreign kinds created, changed and deleted, {gone} of ours gone; wrong: {wrong:?}"
        );
        Outcome::of(wrong.is_empty() && written >= 9 && gone == 4, figure)
    })
}
