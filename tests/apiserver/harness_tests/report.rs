//! Tests what a failing test prints.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use std::{env, fs, thread};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::cluster::client;
use covenant::controlplane::Processes;
use harness::controller::Controller;
use harness::environment::Command;
use harness::fault::Fault;
use harness::lab::{Lab, TENANT};
use harness::world::{World, majors, new_database};
use harness::{eventually_within, program, report, wait_until};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, PostParams};
use serde_json::json;
use tokio::task::block_in_place;

use super::proxy::{map, proxy};

#[test]
fn the_report_has_the_logs_and_requests_of_its_own_test_and_no_password() {
    let world = World::builder("report").major(majors()[0]).start();
    let cluster = world.lab.cluster();
    world.tenant("shop", &new_database());
    world.kill();
    let process =
        Controller::start_as(cluster, "covenant-controller", "report", &["--watch-namespace=kube-public"]);
    wait_until("the process has logged", || process.log().contains("starts as"));

    let text = report::text();
    for part in ["starts as", "CompleteBinding done", "POST /api/v1/namespaces/report", "→ 201"] {
        assert!(text.contains(part), "the report lacks {part:?}");
    }
    for (namespace, name) in
        [(world.lab.namespace.as_str(), "main-shop-postgresql"), ("covenant-system", "main")]
    {
        let secret = cluster.get("secret", namespace, name);
        let encoded = secret["data"]["password"].as_str().unwrap();
        let password = String::from_utf8(STANDARD.decode(encoded).unwrap()).unwrap();
        assert!(!text.contains(encoded), "the report has the password of {name}");
        assert!(!text.contains(&password), "the report has the password of {name}");
    }
    assert_eq!(thread::spawn(report::text).join().unwrap(), "");
    drop(world);
    assert_eq!(report::text(), "");
}

/// The test runs itself as a child process, once passing and once failing. The `if` is the child.
#[test]
fn only_a_failing_test_prints_the_end_of_a_log() {
    if let Ok(outcome) = env::var("COVENANT_TEST_INNER") {
        let work = Processes::new().unwrap();
        let log = work.log_file("controller");
        fs::write(&log, format!("first line\n{}last line\n", "another line\n".repeat(100))).unwrap();
        report::add_file(&log);
        assert_eq!(outcome, "pass");
        return;
    }

    for (outcome, code) in [("pass", 0), ("fail", 101)] {
        let mut again = Command::new(env::current_exe().unwrap());
        again.args(["--nocapture", "--exact", thread::current().name().unwrap()]);
        let run = program::run(again.env("COVENANT_TEST_INNER", outcome), "");
        assert_eq!((run.code, run.err.contains("\nlog| last line\n")), (code, code != 0), "{}", run.err);
        assert!(!run.err.contains("first line"), "{}", run.err);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retries_are_folded_and_reads_displace_no_write_or_fault() {
    let proxy = block_in_place(|| proxy("folded"));
    let client = client::connect(Some(&proxy.kubeconfig), "proxy").await.unwrap();
    let maps: Api<ConfigMap> = Api::namespaced(client, &harness::namespace("folded"));
    maps.create(&PostParams::default(), &map("one")).await.unwrap();
    proxy.on_reads(1, Fault::Answer(403), |_| true);
    maps.get("one").await.unwrap_err();

    // Each round repeats a read and a write, and adds a new read. The report keeps 50 reads and 50 writes.
    for round in 0..55 {
        maps.get("one").await.unwrap();
        maps.create(&PostParams::default(), &map("one")).await.unwrap_err();
        maps.get(&format!("missing-{round}")).await.unwrap_err();
    }

    let text = report::text();
    for part in ["→ 201", "injected Answer: GET", "→ 200 (55 times", "→ 409 (55 times", "missing-54"] {
        assert_eq!(text.matches(part).count(), 1, "{part:?} in {text}");
    }
    assert!(!text.contains("missing-0"), "{text}");
}

/// The message of a wait that calls `read` and times out.
fn timeout_message<T>(read: impl Fn() -> T) -> String {
    let poll = || {
        read();
        None::<()>
    };
    let wait = || eventually_within(Duration::ZERO, "never", poll, String::new);
    *catch_unwind(AssertUnwindSafe(wait)).unwrap_err().downcast::<String>().unwrap()
}

#[test]
fn a_failed_wait_prints_the_last_status_and_no_secret_value() {
    let lab = Lab::new("statuses");
    let cluster = lab.cluster();
    lab.tenant("shop");
    lab.patch_status(TENANT, "shop", &json!({"phase": "Pending"}));
    cluster.create(&json!({"apiVersion": "v1", "kind": "Secret", "stringData": {"password": "hunter2"},
        "metadata": {"name": "login", "namespace": lab.namespace, "annotations": {"copy": "hunter2"},
            "finalizers": ["example.com/keep"]}}));

    let secret = timeout_message(|| cluster.find("secret", &lab.namespace, "login"));
    assert!(!secret.contains("hunter2"), "{secret}");
    assert!(!secret.contains(&STANDARD.encode("hunter2")), "{secret}");
    for (message, expected) in [
        (secret, "example.com/keep"),
        (timeout_message(|| lab.find(TENANT, "shop")), "PostgreSQLTenant shop: \"shop\" exists, status"),
        (timeout_message(|| lab.find(TENANT, "other")), "PostgreSQLTenant other: gone"),
        (timeout_message(|| cluster.find("secret", &lab.namespace, "other")), "secrets/other: gone"),
        // Every wait also prints Covenant's objects.
        (timeout_message(|| ()), "Pending"),
    ] {
        assert!(message.contains(expected), "{expected:?} in {message}");
    }
}
