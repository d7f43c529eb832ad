//! Tests how `covenant scan --contracts` prepares for `restartOnChange`: the order of the workloads, and what it points out.

use covenant::cli::input::yaml;
use harness::assert_contains;
use serde_json::{Value, json};

use crate::scan::objects::{scan, secret, taking, web, workload};

fn mail() -> Value {
    secret("mail", json!({"token": "CANARY", "login": "CANARY"}))
}

#[test]
fn probed_deployments_come_first_then_other_deployments_daemon_sets_and_stateful_sets() {
    let probe = json!({"tcpSocket": {"port": 80}});
    let probed = |kind: &str, name: &str, field: &str| {
        let mut pod = taking("mail", &["token"]);
        pod["containers"][0][field] = probe.clone();
        workload(kind, name, pod)
    };
    let mut beside_proxy = taking("mail", &["token"]);
    beside_proxy["containers"]
        .as_array_mut()
        .unwrap()
        .push(json!({"name": "proxy", "readinessProbe": probe}));

    let objects = [
        mail(),
        probed("StatefulSet", "a", "readinessProbe"),
        probed("DaemonSet", "b", "readinessProbe"),
        probed("Deployment", "c", "livenessProbe"),
        workload("Deployment", "d", beside_proxy),
        probed("Deployment", "e", "readinessProbe"),
        probed("Deployment", "f", "startupProbe"),
    ];
    let written = scan(&["--contracts"], &objects).out;

    let contract = yaml::documents(&written).next().unwrap().root.ok().unwrap().value;
    let listed = contract["spec"]["workloadRefs"].as_array().unwrap();
    let names: Vec<_> = listed.iter().map(|it| it["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["e", "f", "c", "d", "b", "a"]);
}

#[test]
fn a_password_that_is_generated_at_each_refresh_is_pointed_out() {
    for (generator, mut spec, is_pointed_out) in [
        ("Password", json!({}), true),
        ("Password", json!({"refreshPolicy": "Periodic", "refreshInterval": "720h"}), true),
        ("Password", json!({"refreshInterval": "0"}), false),
        ("Password", json!({"refreshPolicy": "CreatedOnce"}), false),
        ("Password", json!({"refreshPolicy": "OnChange", "target": {"immutable": true}}), false),
        ("Password", json!({"target": {"immutable": true}}), false),
        ("Password", json!({"target": {"name": "unused"}}), false),
        ("ECRAuthorizationToken", json!({}), false),
    ] {
        spec["dataFrom"] = json!([{"sourceRef": {"generatorRef": {"kind": generator, "name": "random"}}}]);
        let external = json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret",
            "metadata": {"name": "db"}, "spec": spec});
        let run = scan(&["--contracts"], &[external, web(taking("db", &["password"]))]);

        let is_about_refresh = |line: &&str| line.contains("generates a new password");
        assert_eq!(run.err.lines().filter(is_about_refresh).count(), usize::from(is_pointed_out), "{spec}");
        assert_eq!(run.code, 0);
    }
}

#[test]
fn several_contracts_for_one_secret_are_pointed_out_once() {
    let user = |name: &str, key: &str| workload("Deployment", name, taking("mail", &[key]));
    let run = scan(&["--contracts"], &[mail(), user("a", "token"), user("b", "login")]);
    let words = run.err.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains(r#"Secret "mail" gets 2 contracts ("mail-b", "mail-a")"#), "{words}");
    assert_eq!(words.matches("in no common order").count(), 1, "{words}");

    let mut elsewhere = user("c", "login");
    elsewhere["metadata"]["namespace"] = json!("other");
    let run = scan(&["--contracts"], &[mail(), user("a", "token"), user("b", "token"), elsewhere]);
    assert_eq!(run.out.matches("kind: SecretContract").count(), 2, "{}", run.out);
    assert!(!run.err.contains("common order"), "{}", run.err);
}

#[test]
fn a_password_that_is_generated_at_each_edit_is_pointed_out() {
    let source = json!({"sourceRef": {"generatorRef": {"kind": "Password", "name": "random"}}});
    let external = json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": {"name": "db"},
        "spec": {"refreshPolicy": "OnChange", "refreshInterval": "0", "dataFrom": [source]}});

    let run = scan(&["--contracts"], &[external, web(taking("db", &["password"]))]);

    assert_contains(
        &run.err,
        &["at each edit of the ExternalSecret, even of a label", "refreshPolicy: CreatedOnce"],
    );
    assert!(!run.err.contains("refreshInterval"), "{}", run.err);
}

#[test]
fn contracts_need_a_common_order_only_if_two_of_them_restart_different_workloads() {
    let user = |kind: &str, name: &str, key: &str| workload(kind, name, taking("mail", &[key]));
    let mut pod = taking("mail", &["token"]);
    let mut second = taking("mail", &["login"])["containers"][0].take();
    second["name"] = json!("second");
    pod["containers"].as_array_mut().unwrap().push(second);

    for (users, is_pointed_out) in [
        (vec![user("Deployment", "a", "token"), user("CronJob", "b", "login")], false),
        (
            vec![
                user("Deployment", "a", "token"),
                user("Deployment", "b", "token"),
                user("Job", "c", "login"),
            ],
            false,
        ),
        (vec![web(pod.clone())], false),
        (vec![web(pod), user("Deployment", "a", "token")], true),
        (vec![user("Deployment", "a", "token"), user("StatefulSet", "a", "login")], true),
    ] {
        let run = scan(&["--contracts"], &[vec![mail()], users].concat());

        assert_eq!(run.out.matches("kind: SecretContract").count(), 2, "{}", run.out);
        assert_eq!(run.err.contains("in no common order"), is_pointed_out, "{}", run.out);
    }
}
