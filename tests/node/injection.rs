//! Tests that injected environment variables reach real containers. Each container prints its variables to its log.

use serde_json::{Value, json};

use crate::calls::no_call_fails_during;
use crate::helm;
use crate::steps::{apply, eventually, on_node, sh, wait_for_rollout};

const PASSWORD: &str = "canary-1";
const PRINT: &str = "echo \"[$PASSWORD] [$URL]\"";

fn workload(kind: &str, name: &str) -> Value {
    let program = if kind == "CronJob" { PRINT.to_owned() } else { format!("{PRINT}; exec sleep 99999") };
    let container = |name| {
        json!({"name": name, "image": "busybox:test", "command": ["sh", "-c", program],
            "env": [{"name": "URL", "value": "db://$(PASSWORD)@db"}]})
    };
    let mut template = json!({
        "metadata": {
            "labels": {"app": name, "secrets.codepop.tech/inject": "true"},
            "annotations": {"secrets.codepop.tech/contracts": name}},
        "spec": {"containers": [container("sidecar"), container("app")], "terminationGracePeriodSeconds": 0}});
    let spec = if kind == "CronJob" {
        template["spec"]["restartPolicy"] = json!("Never");
        json!({"schedule": "* * * * *", "jobTemplate": {"spec": {"template": template}}})
    } else {
        json!({"selector": {"matchLabels": {"app": name}}, "template": template})
    };
    json!({"apiVersion": api_version(kind), "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn contract(kind: &str, name: &str) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": name}, "spec": {
        "secretRef": {"name": "db"}, "injection": {"mode": "EnvVars"},
        "requiredKeys": [{"name": "password", "envName": "PASSWORD"}],
        "workloadRefs": [{"apiVersion": api_version(kind), "kind": kind, "name": name, "containers": ["app"]}],
        "policy": {"requireWorkloadReference": true}}})
}

fn api_version(kind: &str) -> &'static str {
    if kind == "CronJob" { "batch/v1" } else { "apps/v1" }
}

/// Returns the log of `container` in the first Pod of the workload `name`, waiting until it is not empty.
fn printed(name: &str, container: &str) -> String {
    eventually(&format!(
        "kubectl logs $(kubectl get pods -l app={name} -o name | sed -n 1p) -c {container} | grep ."
    ))
}

/// Dry-run creates a Pod for the StatefulSet `db`, and fails unless the webhook injected the Secret reference.
async fn create_pod(client: kube::Client) -> Result<(), String> {
    let mut pod = workload("StatefulSet", "db")["spec"]["template"].take();
    pod["metadata"]["generateName"] = json!("db-");
    pod["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "u", "controller": true}]);
    let request = http::Request::post("/api/v1/namespaces/default/pods?dryRun=All")
        .header("content-type", "application/json");
    let stored = client.request_text(request.body(pod.to_string().into_bytes()).unwrap()).await;
    let stored = stored.map_err(|error| error.to_string())?;
    if stored.contains("secretKeyRef") {
        Ok(())
    } else {
        Err("a Pod was admitted without its variable".to_owned())
    }
}

#[test]
fn labelled_pods_get_their_variables_or_wait() {
    on_node(|| {
        helm::install("--set injection.enabled=true,flags.log-level=debug");
        sh(&format!("kubectl create secret generic db --from-literal password={PASSWORD}"));
        let watch = sh(r#"kubectl get pods -l secrets.codepop.tech/inject --watch \
            -o jsonpath='{.metadata.labels.app} {..secretKeyRef.key}{"\n"}' &>$TMPDIR/pods & echo $!"#);
        arrive_in_any_order();
        no_call_fails_during(
            "rolling restart",
            |client, _| create_pod(client),
            || {
                sh("kubectl -n platform rollout restart deployment covenant-webhook");
                wait_for_rollout("platform");
            },
        );
        for name in ["web", "first", "db", "report", "chart"] {
            assert_eq!(printed(name, "app"), format!("[{PASSWORD}] [db://{PASSWORD}@db]"), "{name}");
            assert_eq!(printed(name, "sidecar"), "[] [db://$(PASSWORD)@db]", "{name}");
        }
        no_value_is_shown();
        wait_while_the_webhook_is_stopped();

        let pods = sh(&format!("kill {watch}; sort -u $TMPDIR/pods"));
        assert_eq!(
            pods, "chart password\ndb password\nfirst password\nreport password\nweb password",
            "no Pod ever lacked its variable"
        );
    });
}

fn arrive_in_any_order() {
    apply(&workload("Deployment", "web").to_string());
    eventually("kubectl events | grep 'FailedCreate.*SecretContract \"web\", which does not exist'");
    for (kind, name) in
        [("Deployment", "web"), ("Deployment", "first"), ("StatefulSet", "db"), ("CronJob", "report")]
    {
        apply(&contract(kind, name).to_string());
        apply(&workload(kind, name).to_string());
    }
    let (contract, deployment) = (contract("Deployment", "chart"), workload("Deployment", "chart"));
    sh(&format!(
        "mkdir -p $TMPDIR/shop/templates; cd $TMPDIR/shop
        echo '{{apiVersion: v2, name: shop, version: 1.0.0}}' >Chart.yaml
        cat >templates/all.yaml <<'END'\n{contract:#}\n---\n{deployment:#}\nEND
        helm install shop . --wait --timeout 3m
        kubectl rollout status deployments,statefulsets
        kubectl wait --for condition=Ready sctr --all --timeout 3m"
    ));
}

fn no_value_is_shown() {
    let shown = sh("kubectl get pods,sctr,events -A -o json
        kubectl -n platform logs -l app.kubernetes.io/name=covenant --tail -1");
    assert!(shown.contains(r#""kind":"Pod""#));
    assert!(!shown.contains(PASSWORD));
}

fn wait_while_the_webhook_is_stopped() {
    sh("kubectl -n platform scale deployment covenant-webhook --replicas 0
        kubectl -n platform wait --for delete pods -l app.kubernetes.io/component=webhook --timeout 3m
        kubectl scale deployment web --replicas 2
        kubectl run plain --image busybox:test
        kubectl wait --for condition=Ready pod/plain --timeout 3m");
    let event =
        eventually("kubectl events | grep 'FailedCreate.*ReplicaSet/web.*failed calling webhook \"inject'");
    eprintln!("{event}");
    assert_eq!(sh("kubectl get pods -l app=web -o name").lines().count(), 1);
    sh(
        "kubectl -n platform scale deployment covenant-webhook --replicas 1; kubectl rollout status deployment web",
    );
}
