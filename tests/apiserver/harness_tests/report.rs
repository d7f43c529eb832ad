//! Tests what a failing test prints.

use std::{env, fs, thread};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::controlplane::Processes;
use harness::controller::Controller;
use harness::environment::Command;
use harness::world::{World, majors, new_database};
use harness::{program, report, wait_until};

#[test]
fn the_report_has_the_logs_and_requests_of_its_own_test_and_no_password() {
    let world = World::new("report", majors()[0]);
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
        assert!(
            !text.contains(encoded) && !text.contains(&password),
            "the report has the password of {name}"
        );
    }
    assert_eq!(thread::spawn(report::text).join().unwrap(), "");
    drop(world);
    assert_eq!(report::text(), "");
}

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
