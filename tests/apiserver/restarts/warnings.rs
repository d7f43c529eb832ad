//! Tests the restarts that run although their contract is not Ready, and the warning about `minReadySeconds: 0`.

use covenant::pki::{Authority, LeafRequest};
use covenant::process::clock;
use harness::Finished as _;
use harness::contracts::until;
use harness::program::{covenant, unwrapped};
use jiff::SignedDuration;
use serde_json::json;

use super::blocks::revocation;
use super::{Application, FUTURE};

#[test]
#[ignore = "slow"]
fn beside_an_ageing_ca_a_renewed_leaf_is_rolled_out_and_an_expired_one_is_not() {
    let in_hours = |hours| clock::now() + SignedDuration::from_hours(hours);
    let ca = Authority::new("CA", in_hours(-48), in_hours(240)).unwrap();
    let with_leaf = |hours| {
        let leaf = ca.issue(LeafRequest::serving("web", in_hours(-48), in_hours(hours))).unwrap();
        json!({"stringData": {"tls.crt": leaf.cert_pem + &ca.cert_pem()}})
    };
    let app = Application::restartable();
    app.cluster.patch("secret", &app.namespace, "web", &with_leaf(1));
    app.change_contract(&json!({"requiredKeys": [{"name": "tls.crt", "minValidity": "336h"}]}));
    let _controller = app.start_controller(&app.flags());
    assert_eq!(app.write(&with_leaf(-1))["workloads"][0]["reason"], "RestartBlocked");

    app.write(&with_leaf(2160));
    app.finish_restart(2);
    until(&["sctr", &app.namespace, "web"], "Ready", "False", "KeysInvalid");
}

#[test]
#[ignore = "slow"]
fn an_old_violation_blocks_the_restart_for_a_change_but_not_for_a_revocation() {
    let app = Application::restartable();
    app.change_contract(&json!({"requiredKeys": [{"name": "password"}, {"name": "forgotten"}]}));
    let _controller = app.start_controller(&app.flags());
    let changed = app.write(&json!({"stringData": {"password": "second"}}));
    assert_eq!(changed["workloads"][0]["reason"], "RestartBlocked");

    app.write(&revocation(&json!({"password": "third"})));
    app.finish_restart(2);
    until(&["sctr", &app.namespace, "web"], "Ready", "False", "KeysInvalid");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn status_notes_a_workload_with_min_ready_seconds_0_before_any_change() {
        const NOTE: &str = "can replace all Pods of Deployment \"web\" before they crash";
        let app = Application::restartable();
        app.kubectl("rollout restart deployment/web").success();
        app.start_pod(FUTURE);
        let _controller = app.start_controller(&app.flags());
        let first_line = format!("SecretContract {}/web is Ready\n", app.namespace);
        for flags in [&["--wait=2m"][..], &[]] {
            let run = app.status(flags);
            run.assert_code(0);
            assert!(run.out.starts_with(&first_line), "{}{}", run.out, run.err);
            assert!(unwrapped(&run.out).contains(NOTE), "{}", run.out);
        }

        app.kubectl("create serviceaccount reader").success();
        app.kubectl("create role reader --verb=get --resource=secretcontracts").success();
        app.kubectl(&format!(
            "create rolebinding reader --role=reader --serviceaccount={}:reader",
            app.namespace
        ))
        .success();
        let reader = app.cluster.kubeconfig_of(&app.namespace, "reader");
        let run = covenant(&reader, &["status", "sctr/web", "-n", &app.namespace], "");
        run.assert_code(0).assert_stdout_lacks("minReadySeconds");

        app.choose_min_ready("Deployment", "web", None);
        assert!(!app.status(&[]).out.contains("minReadySeconds"));
    }
}
