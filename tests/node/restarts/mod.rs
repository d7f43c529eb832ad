//! Tests that the controller restarts real Pods when their Secret changes. Each container prints the password that it
//! started with.

mod proof;

use std::collections::HashSet;

use serde_json::{Value, json};

use crate::steps::{eventually, on_node, register, sh, start_postgresql, try_sh};

/// The containers' shell script. It prints the password, and takes three seconds to shut down. The delay lets a test notice
/// if `covenant status --wait` returns while old Pods are still terminating.
const PROGRAM: &str =
    "echo $password; [ $password != crashes ] || exit 1; trap 'sleep 3; exit' TERM; sleep 99999 & wait";

const KILL_CONTROLLER: &str = "kill -KILL $(cat $TMPDIR/controller.pid)";

/// Runs the controller as a local process with its service account's token, in a loop that restarts it whenever it is
/// killed.
fn start_controller() {
    start_controller_with_delay("2s");
}

fn start_controller_with_delay(delay: &str) {
    sh(&format!(
        "for part in namespace crds rbac policies restarts; do kubectl apply -k manifests/$part; done
        until kubectl get sctr,pgi,pgdb,pgt; do sleep 0.5; done
        cd $TMPDIR
        cp $KUBECONFIG controller.kubeconfig
        token=$(kubectl -n covenant-system create token covenant-controller)
        export KUBECONFIG=controller.kubeconfig
        kubectl config set-credentials controller --token $token
        kubectl config set-context --current --user controller
        while true; do
            covenant-controller --kubeconfig $KUBECONFIG --metrics-listen 127.0.0.1:8080 --log-level trace \\
                --leader-elect=false --restart-delay {delay} --restart-interval 0s &
            echo $! >controller.pid
            wait $! || sleep 0.2
        done &>controller.log &"
    ));
}

fn secret(name: &str, password: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": {"password": password}})
}

/// Its `minReadySeconds: 0` keeps Covenant from setting that field, so each restart adds 1 to its generation.
fn workload(kind: &str, name: &str, secret: &str) -> Value {
    let labels = json!({"app": name, "kind": kind});
    let container = json!({"name": "app", "image": "busybox:test", "command": ["sh", "-c", PROGRAM],
        "envFrom": [{"secretRef": {"name": secret}}]});
    json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": {
        "selector": {"matchLabels": labels}, "minReadySeconds": 0,
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container], "automountServiceAccountToken": false}}}})
}

fn contract(secret: &str, kinds: &[&str], name: &str) -> Value {
    let workloads: Vec<_> =
        kinds.iter().map(|kind| json!({"apiVersion": "apps/v1", "kind": kind, "name": name})).collect();
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": secret}, "spec": {
        "secretRef": {"name": secret}, "requiredKeys": [{"name": "password"}], "workloadRefs": workloads,
        "rotation": {"restartOnChange": true}}})
}

fn apply_all(objects: impl IntoIterator<Item = Value>) {
    let objects: String = objects.into_iter().map(|object| object.to_string()).collect();
    // Use server-side apply, because client-side apply would take minutes for 200 objects.
    sh(&format!("kubectl apply --server-side --validate=false -f - <<'END'\n{objects}\nEND"));
}

/// Runs `covenant status --wait`, then returns the password that each running Pod has printed.
fn passwords_after_wait() -> Vec<String> {
    let script = "covenant status sctr --wait 3m >&2
        for pod in $(kubectl get pods --field-selector status.phase=Running -o name); do
            until kubectl logs $pod | grep .; do sleep 0.2; done
        done";
    sh(script).lines().map(str::to_owned).collect()
}

fn generations() -> String {
    sh("kubectl get deployments,statefulsets,daemonsets -o jsonpath='{.items[*].metadata.generation}'")
}

#[test]
fn each_change_reaches_all_pods_with_one_restart_and_nothing_else_restarts() {
    on_node(|| {
        start_controller();
        let kinds = ["Deployment", "StatefulSet", "DaemonSet"];
        let mut workloads = kinds.map(|kind| workload(kind, "web", "web"));
        workloads[0]["spec"]["replicas"] = json!(2);
        // Create the workloads before their Secret, so that the Pods cannot start yet.
        apply_all(workloads.iter().cloned().chain([contract("web", &kinds, "web")]));
        eventually("kubectl get pods | grep CreateContainerConfigError");
        apply_all([secret("web", "canary-1")]);
        sh("kubectl rollout status deployments,statefulsets,daemonsets");
        for no_change in [
            "true",
            "kubectl label secret web edited=yes",
            &format!("{KILL_CONTROLLER}; kubectl get secret web -o json | kubectl replace --force -f -"),
        ] {
            sh(no_change);
            assert_eq!(passwords_after_wait(), ["canary-1"; 4], "{no_change}");
        }
        assert_eq!(generations(), "1 1 1");

        apply_all([secret("web", "canary-2")]);
        assert_eq!(passwords_after_wait(), ["canary-2"; 4]);
        apply_all(workloads.clone());
        assert_eq!(generations(), "2 2 2", "the owner's apply leaves the annotation alone");

        // Kill the controller after each write to the contract's status. The workloads must still restart exactly once.
        let killer = sh(&format!(
            "kubectl get sctr --watch-only -o name 2>&1 | while read -r; do {KILL_CONTROLLER} || true; done &>/dev/null & echo $!"
        ));
        apply_all([secret("web", "canary-3")]);
        assert_eq!(passwords_after_wait(), ["canary-3"; 4]);
        assert_eq!(generations(), "3 3 3");
        eprintln!(
            "starts of the controller: {}",
            sh(&format!("kill {killer}; grep -c 'starts as' $TMPDIR/controller.log"))
        );

        // Replace the controller's key for hashing Secrets. This changes the fingerprint in the contract's status, but must
        // not restart any Pod.
        let fingerprint = "kubectl get sctr/web -o jsonpath={.status.content.fingerprint} | cut -d: -f2";
        let before = sh(fingerprint);
        let key = serde_json::json!({"stringData": {"key": "k".repeat(32)}});
        sh(&format!("kubectl -n covenant-system patch secret covenant-fingerprint -p '{key}'"));
        eventually(KILL_CONTROLLER);
        eventually(&format!("{fingerprint} | grep -vFe {before}"));
        assert_eq!(passwords_after_wait(), ["canary-3"; 4]);
        assert_eq!(generations(), "3 3 3");

        // The contract does not list this key, but the Pods take it with envFrom.
        sh(r#"kubectl patch secret web -p '{"stringData": {"unlisted": "x"}}'"#);
        assert_eq!(passwords_after_wait(), ["canary-3"; 4]);
        assert_eq!(generations(), "4 4 4");

        let all_output = sh("kubectl get sctr,all,controllerrevisions,events -o json --show-managed-fields
            cat $TMPDIR/controller.log; busybox wget -qO- 127.0.0.1:8080/metrics; covenant status");
        assert!(all_output.contains("RestartStarted"));
        assert!(all_output.contains("covenant_restarts_total"));
        let traces =
            sh("for f in cat base64 md5sum sha1sum sha256sum; do printf canary-3 | $f | cut -c1-10; done");
        for trace in traces.lines() {
            assert!(!all_output.contains(trace), "{trace}");
        }
    });
}

#[test]
fn a_missing_secret_keeps_another_contract_from_ending_the_only_pod() {
    on_node(|| {
        start_controller();
        let mut web = workload("Deployment", "web", "db");
        web["spec"]["strategy"] = json!({"type": "Recreate"});
        web["spec"]["template"]["spec"]["containers"][0]["env"] =
            json!([{"name": "MAIL", "valueFrom": {"secretKeyRef": {"name": "mail", "key": "password"}}}]);
        apply_all([secret("db", "first"), secret("mail", "first"), web]);
        sh("kubectl rollout status deployment/web");
        apply_all(["db", "mail"].map(|secret| contract(secret, &["Deployment"], "web")));
        assert_eq!(passwords_after_wait(), ["first"]);
        let pods = || {
            sh(
                "kubectl get pods -o jsonpath='{.items[*].metadata.uid}{.items[*].metadata.deletionTimestamp}'",
            )
        };
        let working = pods();

        sh("kubectl delete secret mail");
        apply_all([secret("db", "second")]);
        eventually(
            "kubectl get sctr/db -o jsonpath={.status.workloads[0].message} | grep 'without Secret \"mail'",
        );
        // Let the restart's delay pass.
        sh("sleep 5");
        assert_eq!((pods(), generations()), (working, "1".to_owned()));

        apply_all([secret("mail", "second")]);
        assert_eq!(passwords_after_wait(), ["second"]);
        assert_eq!(generations(), "2");
    });
}

#[test]
fn a_deployment_that_is_stuck_on_a_wrong_password_protects_the_stateful_set_until_the_repair() {
    on_node(|| {
        start_controller();
        let kinds = ["Deployment", "StatefulSet"];
        let mut workloads = kinds.map(|kind| workload(kind, "web", "web"));
        for workload in &mut workloads {
            workload["spec"]["template"]["spec"]["containers"][0]["readinessProbe"] = json!({
                "exec": {"command": ["sh", "-c", "[ $password != wrong ]"]}, "periodSeconds": 2, "timeoutSeconds": 30});
        }
        workloads[0]["spec"]["progressDeadlineSeconds"] = json!(10);
        apply_all([secret("web", "first")]);
        // A Pod that starts in the second of the write would have no record.
        sh("sleep 1");
        apply_all(workloads.into_iter().chain([contract("web", &kinds, "web")]));
        eventually("kubectl wait deployment/web statefulset/web --for jsonpath={.status.readyReplicas}=1");
        assert_eq!(passwords_after_wait(), ["first"; 2]);
        let only_pod = || {
            sh(
                "kubectl get pod web-0 -o jsonpath='{.metadata.uid}{.metadata.deletionTimestamp} {.status.containerStatuses[0].ready}'",
            )
        };
        let working = only_pod();
        let until_stuck_after = |generation: u8| {
            eventually(&format!(
                "kubectl get sctr/web -o jsonpath='{{.status.workloads[0].restart.generation}} {{.status.workloads[0].restart.state}}' |
                    grep -x '{generation} Stuck'"
            ));
        };

        apply_all([secret("web", "wrong")]);
        until_stuck_after(1);
        sh(r#"kubectl patch secret web -p '{"stringData": {"unrelated": "x"}}'"#);
        eventually(
            "kubectl get deployments,statefulsets -o jsonpath='{.items[*].metadata.generation}' | grep -vx '2 1'",
        );
        assert_eq!(generations(), "3 1", "the Deployment is tried again, and the StatefulSet waits");
        until_stuck_after(2);
        assert_eq!((only_pod(), generations()), (working, "3 1".to_owned()));

        apply_all([secret("web", "second")]);
        assert_eq!(passwords_after_wait(), ["second"; 2]);
        assert_eq!(generations(), "4 2");
    });
}

#[test]
fn the_rotation_of_a_database_ends_with_pods_that_have_the_new_password() {
    on_node(|| {
        start_controller();
        let server = start_postgresql();
        register(&server, "covenant-system");
        let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
            "metadata": {"name": "shop"}, "spec": {"provision": {"instanceRef": {"name": "main"}}}});
        let delivered = "main-shop-postgresql";
        apply_all([
            tenant,
            workload("Deployment", "web", delivered),
            contract(delivered, &["Deployment"], "web"),
        ]);
        sh("kubectl rollout status deployment/web");
        let logs_in = |password: &String| server.psql_as("shop", password, "shop", "SELECT 1").is_success();
        let old = passwords_after_wait().remove(0);
        assert!(logs_in(&old));

        sh("kubectl annotate pgdb --all database.ayatori.ddupan.top/rotate=1
            kubectl wait sctr --all --for jsonpath={.status.content.changedTime} --timeout 3m");
        assert_eq!(passwords_after_wait().iter().map(logs_in).collect::<Vec<_>>(), [true]);
        assert!(!logs_in(&old));
        assert_eq!(generations(), "2");
    });
}

#[test]
#[ignore = "slow"]
fn of_200_changed_secrets_5_roll_out_at_a_time_and_a_crash_stops_no_other() {
    on_node(|| {
        const ALL: usize = 200;
        let names: Vec<_> = (0..ALL).map(|number| format!("web-{number}")).collect();
        let at_least = |count: usize, lines: &str| {
            eventually(&format!("sleep 8; [ $({lines} | wc -l) -ge {count} ]"));
        };
        let contracts = |field: &str, value: &str| {
            format!("kubectl get sctr -o custom-columns=:.status.workloads[0].{field} | grep -x {value}")
        };
        start_controller();
        for (done, batch) in names.chunks(20).enumerate() {
            apply_all(batch.iter().flat_map(|name| {
                let mut deployment = workload("Deployment", name, name);
                if name == "web-0" {
                    deployment["spec"]["minReadySeconds"] = json!(30);
                    deployment["spec"]["progressDeadlineSeconds"] = json!(60);
                }
                [secret(name, "old"), deployment, contract(name, &["Deployment"], name)]
            }));
            at_least((done + 1) * 20, "kubectl get pods | grep Running");
        }
        sh("covenant status sctr --wait 3m
            kubectl get deployments --watch -o json &>$TMPDIR/deployments.json &");

        apply_all(names.iter().map(|name| secret(name, if name == "web-0" { "crashes" } else { "new" })));
        for done in (19..ALL).step_by(20) {
            at_least(done, &contracts("restart.state", "Done"));
            if done == 59 {
                sh(KILL_CONTROLLER);
            }
        }
        at_least(ALL - 1, &contracts("reason", "AllPodsCurrent"));
        at_least(1, &contracts("reason", "RolloutStuck"));
        assert!(try_sh("covenant status sctr/web-0 --wait 0s").unwrap_err().contains("RolloutStuck"));
        assert_eq!(eventually("kubectl logs -l app!=web-0"), ["new"; ALL - 1].join("\n"));
        assert_eq!(generations(), ["2"; ALL].join(" "));

        let (mut rolling, mut most) = (HashSet::new(), 0);
        for version in serde_json::Deserializer::from_str(&sh("cat $TMPDIR/deployments.json"))
            .into_iter::<Value>()
            .flatten()
        {
            let (metadata, status) = (&version["metadata"], &version["status"]);
            let counts = ["replicas", "updatedReplicas", "availableReplicas"];
            if metadata["generation"] == 1
                || (status["observedGeneration"] == 2 && counts.iter().all(|count| status[count] == 1))
            {
                rolling.remove(&metadata["name"]);
            } else {
                rolling.insert(metadata["name"].clone());
            }
            most = most.max(rolling.len());
        }
        assert_eq!(most, 5);
    });
}
