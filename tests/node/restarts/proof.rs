//! Tests restarts of real Pods that become ready, and crash soon afterwards if their password is wrong.

use std::time::{Duration, Instant};
use std::{env, fs};

use serde_json::{Value, json};

use super::{apply_all, contract, passwords_after_wait, secret, start_controller_with_delay, workload};
use crate::steps::{eventually, on_node, sh, try_sh};

/// The shortest `--restart-delay` with which a restart sets the same `minReadySeconds` as by default.
const DELAY: &str = "20s";
const PROGRAM: &str =
    "echo $password; trap exit TERM; [ $password != wrong ] || { sleep 10; exit 1; }; sleep 99999 & wait";

fn unprobed(kind: &str, name: &str, secret: &str) -> Value {
    let mut workload = workload(kind, name, secret);
    workload["spec"].as_object_mut().unwrap().remove("minReadySeconds");
    workload["spec"]["template"]["spec"]["containers"][0]["command"][2] = json!(PROGRAM);
    workload
}

/// Its probe passes as soon as the container runs, like one that only opens a port.
fn probed(kind: &str) -> Value {
    let mut workload = unprobed(kind, "web", "web");
    workload["spec"]["template"]["spec"]["containers"][0]["readinessProbe"] =
        json!({"exec": {"command": ["true"]}, "periodSeconds": 1, "timeoutSeconds": 30});
    workload
}

/// Writes a chart with these objects to `$TMPDIR/shop`.
fn write_chart(objects: &[Value]) {
    let chart = env::temp_dir().join("shop");
    fs::create_dir_all(chart.join("templates")).unwrap();
    fs::write(chart.join("Chart.yaml"), "{apiVersion: v2, name: shop, version: 1.0.0}").unwrap();
    for (number, object) in objects.iter().enumerate() {
        fs::write(chart.join(format!("templates/{number}.yaml")), format!("{object:#}")).unwrap();
    }
}

/// The specs of all workloads, without the annotation of a restart.
fn specs() -> Vec<Value> {
    let list: Value =
        serde_json::from_str(&sh("kubectl get deployments,statefulsets,daemonsets -o json")).unwrap();
    let without_annotation = |workload: &Value| {
        let mut spec = workload["spec"].clone();
        spec["template"]["metadata"]["annotations"] = Value::Null;
        spec
    };
    list["items"].as_array().unwrap().iter().map(without_annotation).collect()
}

#[test]
#[ignore = "slow"]
fn a_wrong_value_costs_no_old_pod_and_helm_brings_the_correction_to_all() {
    on_node(|| {
        start_controller_with_delay(DELAY);
        let kinds = ["Deployment", "StatefulSet", "DaemonSet"];
        let mut objects = vec![probed(kinds[0]), probed(kinds[1]), unprobed(kinds[2], "web", "web")];
        objects[0]["spec"]["replicas"] = json!(2);
        objects.extend([secret("web", "{{ .Values.password }}"), contract("web", &kinds, "web")]);
        write_chart(&objects);
        let upgrade = |password: &str| {
            sh(&format!("helm upgrade --install shop $TMPDIR/shop --set password={password}"))
        };
        upgrade("first");
        sh("kubectl rollout status deployments,statefulsets,daemonsets");
        assert_eq!(passwords_after_wait(), ["first"; 4]);
        let before = specs();
        let pods =
            "kubectl get pods -o custom-columns=:.metadata.uid,:.metadata.deletionTimestamp --no-headers";
        let old_pods = sh(pods);

        upgrade("wrong");
        eventually("kubectl get pods -o jsonpath={..restartCount} | grep '[2-9]'");
        let waited = try_sh("covenant status sctr/web --wait 20s").unwrap_err();
        assert!(waited.contains("RestartRunning"), "{waited}");
        let now = sh(pods);
        assert!(old_pods.lines().all(|pod| now.contains(pod)), "{old_pods}\n\n{now}");
        assert_eq!(
            sh("kubectl get statefulsets,daemonsets -o jsonpath={.items[*].metadata.generation}"),
            "1 1"
        );

        upgrade("second");
        eventually("kubectl get daemonset/web -o jsonpath={.metadata.generation} | grep -vx 1");
        assert_eq!(passwords_after_wait(), ["second"; 4]);
        assert_eq!(specs(), before);
    });
}

#[test]
#[ignore = "slow"]
fn the_field_neither_stops_a_repairing_release_nor_outlasts_a_rollback() {
    on_node(|| {
        start_controller_with_delay(DELAY);
        let mut web = unprobed("StatefulSet", "web", "web");
        let program = &mut web["spec"]["template"]["spec"]["containers"][0]["command"][2];
        *program = json!(PROGRAM.replace("wrong", "{{ .Values.fatal }}"));
        let mut objects = vec![web, secret("web", "{{ .Values.password }}")];
        let upgrade = |objects: &[Value], password: &str, fatal: &str| {
            write_chart(objects);
            sh(&format!("helm upgrade --install shop $TMPDIR/shop --set password={password},fatal={fatal}"))
        };
        let field = "kubectl get statefulset/web -o jsonpath={.spec.minReadySeconds}";
        let fail_restart = |objects: &[Value]| {
            upgrade(objects, "wrong", "wrong");
            eventually(&format!("{field} | grep -x 20"));
            eventually(
                "kubectl get sctr/web -o jsonpath={.status.workloads[0].message} | grep 'has crashed'",
            );
        };
        upgrade(&objects, "first", "wrong");
        sh("kubectl rollout status statefulset/web");
        objects.push(contract("web", &["StatefulSet"], "web"));
        upgrade(&objects, "first", "wrong");
        assert_eq!(passwords_after_wait(), ["first"]);

        fail_restart(&objects);
        sh("helm rollback shop 1");
        eventually(&format!("[ -z \"$({field})\" ]"));

        upgrade(&objects, "first", "wrong");
        eventually("kubectl get sctr/web -o jsonpath={.status.content.fingerprint} | grep .");
        fail_restart(&objects);
        upgrade(&objects, "wrong", "nothing");
        assert_eq!(passwords_after_wait(), ["wrong"]);
        assert_eq!(sh(field), "");
    });
}

/// Changes the Secret `name` with this `patch`. Returns the time from the restart of its Deployment to the end of the rollout,
/// and the number of Covenant's patches.
fn rollout_after(name: &str, patch: &Value) -> (Duration, u64) {
    let read = format!("kubectl get deployment/{name} -o jsonpath={{.metadata.generation}}");
    let generation = || sh(&read).parse::<u64>().unwrap();
    let before = generation();

    sh(&format!("kubectl patch secret {name} -p '{patch}'"));
    sh(&format!(
        "kubectl wait deployment/{name} --for jsonpath={{.metadata.generation}}={} --timeout 3m",
        before + 1
    ));
    let begun = Instant::now();
    sh(&format!("kubectl rollout status deployment/{name}"));
    let time = begun.elapsed();

    sh(&format!("kubectl wait sctr/{name} --for condition=PodsCurrent --timeout 3m"));
    (time, generation() - before)
}

#[test]
#[ignore = "slow"]
fn thirty_replicas_take_at_most_thirty_seconds_longer_and_a_revocation_waits_for_nothing() {
    on_node(|| {
        start_controller_with_delay(DELAY);
        let mut web = unprobed("Deployment", "web", "web");
        // Thirty readiness probes would keep the node's cores busy.
        web["spec"]["template"]["spec"]["containers"][0]["startupProbe"] =
            json!({"exec": {"command": ["true"]}, "periodSeconds": 1, "timeoutSeconds": 30});
        web["spec"]["replicas"] = json!(30);
        apply_all([secret("web", "first"), web.clone(), contract("web", &["Deployment"], "web")]);
        sh("kubectl rollout status deployment/web");
        let change = |password: &str| json!({"stringData": {"password": password}});

        let (waiting, patches) = rollout_after("web", &change("second"));
        assert_eq!(patches, 2, "one sets minReadySeconds, and one removes it");

        let mut revocation = change("third");
        revocation["metadata"] =
            json!({"annotations": {"secrets.codepop.tech/revoked-at": "2026-01-01T00:00:00Z"}});
        let (revoked, patches) = rollout_after("web", &revocation);
        assert_eq!(patches, 1, "only the annotation is set");

        web["spec"]["minReadySeconds"] = json!(0);
        apply_all([web]);
        let (plain, _) = rollout_after("web", &change("fourth"));

        eprintln!(
            "30 replicas: {waiting:.0?}; after a revocation: {revoked:.0?}; with minReadySeconds: 0: {plain:.0?}"
        );
        assert!(waiting <= plain + Duration::from_secs(30));
    });
}
