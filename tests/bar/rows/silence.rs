//! Measures how soon the controller acts after its connections go silent, and what the short watches cost at rest.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use covenant::process::clock;
use harness::audit::{AuditEvent, audit};
use harness::cluster::make_room;
use harness::contracts::{contract, secret, simple};
use harness::controller::Controller;
use harness::fault::{Fault, Silence};
use harness::installation::{add_webhook, shipped};
use harness::lab::TENANT;
use harness::world::{World, new_database};
use harness::{Finished as _, eventually};
use jiff::Timestamp;
use serde_json::json;

use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::waiting::holds_within;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "silence",
        id: "H10",
        class: Class::Nightly,
        pass_line: "with silent watches, a revoked password ends within 45 s, and a restart begins within that plus \
                    --restart-delay; with all connections silent, both happen; at rest, no list, write, login of a Tenant or \
                    log line at info",
        check,
    }]
}

/// What client-go needs to notice a silent connection.
const LIMIT: Duration = Duration::from_secs(45);
const RESTART_DELAY: Duration = Duration::from_secs(5);
/// Three times the length of a watch.
const REST: Duration = Duration::from_secs(90);
const TIMEOUT: Duration = Duration::from_mins(6);
const POLL: Duration = Duration::from_millis(500);

fn check(_: &Rig) -> Outcome {
    let outcome = measure(&World::new("silence"));
    // The cluster would otherwise stay in the pool, and run beside the later rows.
    make_room();
    outcome
}

fn measure(world: &World) -> Outcome {
    let cluster = world.lab.cluster();
    world.kill();
    add_webhook(cluster);
    cluster.kubectl(&["apply", "--server-side", "-f", &shipped("restarts/role.yaml")]).success();
    let account = "--serviceaccount=covenant-system:covenant-controller";
    let role = "--clusterrole=covenant-controller-restarts";
    world.kubectl_in_namespace(&["create", "rolebinding", "restarts", role, account]);
    let delay = format!("--restart-delay={}s", RESTART_DELAY.as_secs());
    let controller = Controller::start_with(cluster, &world.lab.proxy.kubeconfig, "silence", &[&delay]);
    controller.ready();

    create_application(world, "resting");
    let (is_at_rest, rest) = at_rest(world, &controller);
    let [revocation, restart] = after_silence(world, "watches", Silence::Watches);
    let [late_revocation, late_restart] = after_silence(world, "connections", Silence::Connections);
    Outcome::of(
        is_at_rest && revocation <= LIMIT && restart <= LIMIT + RESTART_DELAY,
        format!(
            "with {delay}; silent watches: revocation {revocation:.0?}, restart {restart:.0?}; all connections silent: \
             revocation {late_revocation:.0?}, restart {late_restart:.0?}; {rest}"
        ),
    )
}

/// Creates a Tenant, and a Secret with its contract and a running Deployment. All have the same name.
fn create_application(world: &World, name: &str) {
    let cluster = world.lab.cluster();
    let namespace = &world.lab.namespace;
    cluster.apply_text(&secret(namespace, name, &json!({"PASSWORD": "the first value"})));
    let labels = json!({"app": name});
    let container = json!({"name": "app", "image": "app", "envFrom": [{"secretRef": {"name": name}}]});
    cluster.create(&json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": namespace, "name": name},
        "spec": {"selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}}}));
    let pod = eventually("the Pod exists", || {
        cluster.list("pods", namespace).into_iter().find(|pod| pod["metadata"]["labels"]["app"] == name)
    });
    let running = json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}],
        "containerStatuses": [{"name": "app", "state": {"running": {"startedAt": "2020-01-01T00:00:00Z"}}}]}});
    cluster.patch(
        "pod",
        namespace,
        &format!("{}/status", pod["metadata"]["name"].as_str().unwrap()),
        &running,
    );
    let mut spec = simple(name);
    spec["workloadRefs"] = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": name}]);
    spec["rotation"] = json!({"restartOnChange": true});
    cluster.apply_text(&contract(namespace, name, &spec));
    cluster.wait_for("sctr", namespace, name, |contract| contract["status"]["observedSecret"].is_object());
    world.tenant(name, &new_database());
    world.lab.until_silent();
}

/// Makes the controller send many requests at once, so that it keeps many connections.
fn fill_pool(world: &World, prefix: &str) {
    let lab = &world.lab;
    lab.proxy.on_reads(usize::MAX, Fault::Delay(Duration::from_secs(2)), |_| true);
    for number in 0..16 {
        let name = format!("{prefix}{number}");
        lab.cluster().apply_text(&contract(&lab.namespace, &name, &simple("resting")));
        lab.create(TENANT, &name, &json!({"databaseRef": {"name": name}}));
    }
    lab.proxy.clear();
}

/// Returns the times until a revoked password is refused, and until a changed Secret restarts its Deployment.
fn after_silence(world: &World, name: &str, silence: Silence) -> [Duration; 2] {
    let cluster = world.lab.cluster();
    let namespace = &world.lab.namespace;
    // This is a bad moment: the watches have just had events, and the client's pool has idle connections.
    fill_pool(world, name);
    create_application(world, name);
    let leaked = world.secret(name);
    assert!(world.logs_in(&leaked));
    world.lab.proxy.silence(silence);
    let begun = Instant::now();
    world.annotate(TENANT, name, "revoke", "1");
    cluster.patch("secret", namespace, name, &json!({"stringData": {"PASSWORD": "the second value"}}));

    let mut revocation = None;
    let mut restart = None;
    holds_within(TIMEOUT, POLL, || {
        if revocation.is_none() && !world.logs_in(&leaked) {
            revocation = Some(begun.elapsed());
        }
        if restart.is_none() && cluster.get("deployment", namespace, name)["metadata"]["generation"] != 1 {
            restart = Some(begun.elapsed());
        }
        revocation.is_some() && restart.is_some()
    });
    world.until_revoked(name, "1");
    [revocation.expect("the password is revoked"), restart.expect("the Deployment is restarted")]
}

/// Observes both processes while nothing changes. Returns whether they stay at rest, and the figures.
fn at_rest(world: &World, controller: &Controller) -> (bool, String) {
    let cluster = world.lab.cluster();
    let logins = || world.server.log().matches("connection authorized: user=resting").count();
    let lines = || -> BTreeSet<String> {
        let log =
            controller.log() + &std::fs::read_to_string(cluster.processes().log_file("webhook")).unwrap();
        let is_shown =
            |line: &&str| ["\"INFO\"", "\"WARN\"", "\"ERROR\""].iter().any(|level| line.contains(level));
        // The controller's test request has a line only because the harness runs the webhook at the level `debug`.
        log.lines()
            .filter(is_shown)
            .filter(|line| !line.contains("covenant-canary"))
            .map(str::to_owned)
            .collect()
    };
    // Let the work of the start end.
    std::thread::sleep(Duration::from_secs(15));
    let logins_before = logins();
    let lines_before = lines();
    assert!(logins_before > 0, "logins are not counted");
    assert!(!lines_before.is_empty(), "lines are not counted");
    let begun = clock::now();
    std::thread::sleep(REST);
    let logins = logins() - logins_before;
    let lines = &lines() - &lines_before;

    let mut requests = audit(cluster);
    requests.retain(|request| {
        request.user_agent.starts_with("covenant-")
            && request.request_received_timestamp.parse::<Timestamp>().unwrap() > begun
    });
    let is_work = |request: &&AuditEvent| {
        // A kind that is not installed is looked for all the time.
        let is_served = request.response_status.as_ref().is_none_or(|status| status.code != 404);
        let is_election = request.request_uri.contains("/leases/covenant-controller");
        (request.verb == "list" && is_served) || (request.is_write_attempt() && !is_election)
    };
    let work: Vec<_> = requests.iter().filter(is_work).map(|request| &request.request_uri).collect();
    let rates = ["covenant-controller", "covenant-webhook"].map(|process| {
        let all = requests.iter().filter(|request| request.user_agent.starts_with(process));
        let watches = rate(all.clone().filter(|request| request.verb == "watch"));
        format!("{process} {:.2} requests a second, of which {watches:.2} watches", rate(all))
    });
    let figure =
        format!("at rest: {}; lists and writes {work:?}, {logins} logins, lines {lines:?}", rates.join(", "));
    (work.is_empty() && logins == 0 && lines.is_empty(), figure)
}

/// Requests a second. The audit log has each watch twice: when it begins, and when it ends.
fn rate<'a>(requests: impl Iterator<Item = &'a AuditEvent>) -> f64 {
    let distinct: BTreeSet<_> =
        requests.map(|request| (&request.request_received_timestamp, &request.request_uri)).collect();
    f64::from(u32::try_from(distinct.len()).unwrap()) / REST.as_secs_f64()
}
