//! `covenant drop` while something happens between its requests.

use std::sync::{Arc, Mutex};

use harness::fault::{Fault, Gate, Proxy, Request};
use harness::lab::{DATABASE, TENANT};
use harness::world::fixtures::{sql_as_tenant, tenant_with_row};
use harness::world::{World, new_database};
use serde_json::Value;

use super::drop::DROPPED;
use super::user::{Started, User};

/// A resource administrator behind a proxy.
struct Setup {
    proxy: Proxy,
    admin: User,
    world: World,
}

/// A command whose last request is held in the proxy.
struct Held {
    command: Started,
    gate: Gate,
    /// The requests so far, without repetitions of the one before.
    requests: Vec<Request>,
}

fn is_write(request: &Request) -> bool {
    request.method != "GET" && !request.target.contains("dryRun") && request.body["dryRun"].is_null()
}

fn is_deletion(request: &Request) -> bool {
    request.method == "DELETE" && is_write(request)
}

fn sets_policy(request: &Request, policy: &str) -> bool {
    is_write(request) && request.body["spec"]["reclaimPolicy"] == policy
}

fn line(database: &str) -> String {
    format!("drop pgdb/{database} --yes")
}

impl Setup {
    fn new(id: &str) -> Self {
        let world = World::new(id);
        let proxy = Proxy::for_user(world.lab.cluster(), "covenant-resource-admin");
        let admin = User::behind(&proxy);
        harness::wait_until("the role applies", || admin.output("status pgi").code != 2);
        Self { proxy, admin, world }
    }

    /// Makes a Released Database with one row, and returns its name.
    fn released(&self, tenant: &str) -> String {
        tenant_with_row(&self.world, tenant, &new_database(), "Retain");
        self.world.release(tenant)
    }

    /// Starts the command, and holds its first request for which the requests so far satisfy `is_due`.
    fn hold(&self, database: &str, is_due: impl Fn(&[Request]) -> bool + Send + Sync + 'static) -> Held {
        let gate = Gate::default();
        let seen = Arc::new(Mutex::new(Vec::<Request>::new()));
        let recorded = seen.clone();
        let matches = Arc::new(move |request: &Request| {
            let mut seen = recorded.lock().unwrap();
            let is_poll = request.method == "GET"
                && seen.last().is_some_and(|last| last.method == "GET" && last.target == request.target);
            if !is_poll {
                seen.push(request.clone());
            }
            is_due(&seen)
        });
        let matches_read = matches.clone();
        self.proxy.on_reads(1, gate.fault(), move |request| matches_read(request));
        self.proxy.on_writes(1, gate.fault(), move |request| matches(request));
        let command = self.admin.start(&line(database));
        gate.until_holding();
        self.proxy.clear();
        let requests = seen.lock().unwrap().clone();
        Held { command, gate, requests }
    }

    fn hold_deletion(&self, database: &str) -> Held {
        self.hold(database, |seen| seen.last().is_some_and(is_deletion))
    }

    #[track_caller]
    fn assert_kept(&self, database: &str) -> Value {
        let kept = self.world.lab.get(DATABASE, database);
        assert!(kept["metadata"]["deletionTimestamp"].is_null(), "{kept}");
        assert_eq!(kept["spec"]["reclaimPolicy"], "Retain");
        kept
    }
}

#[test]
#[ignore = "slow"]
fn a_tenant_that_comes_between_any_two_requests_of_a_drop_keeps_the_data() {
    let setup = Setup::new("drop-rival");
    let world = &setup.world;
    let lab = &world.lab;
    let database = setup.released("shop");
    for number in 1..40 {
        let held =
            setup.hold(&database, move |seen| seen.len() == number || seen.last().is_some_and(is_deletion));
        let rival = format!("rival-{number}");
        lab.tenant_for(&rival, &database);
        let is_open = || lab.get(DATABASE, &database)["spec"]["tenantRef"].is_null();
        let is_binding = || is_open() || lab.get(DATABASE, &database)["spec"]["tenantRef"]["name"] == rival;
        if is_binding() {
            lab.until_reason(TENANT, &rival, "Ready");
        }
        held.gate.open();

        held.command.finish(1, &rival);

        setup.assert_kept(&database);
        if !is_binding() {
            lab.delete_and_wait(TENANT, &rival);
            continue;
        }
        // The Tenants are listed two requests before the re-opening.
        let is_late = held.requests.iter().any(is_write)
            || held.requests.last().is_some_and(|last| last.resource().contains(&"postgresqlinstances"));
        assert!(is_late, "request {number}: it was re-opened although a Tenant waited");
        lab.until_reason(TENANT, &rival, "Ready");
        assert_eq!(sql_as_tenant(world, &rival, "TABLE rows"), "shop", "request {number}");
        world.release(&rival);
        if held.requests.last().is_some_and(is_deletion) {
            return;
        }
    }
    panic!("the deletion was never reached");
}

#[test]
#[ignore = "slow"]
fn a_drop_spares_the_data_of_a_tenant_that_came_and_went() {
    let setup = Setup::new("drop-visitor");
    let world = &setup.world;
    let database = setup.released("shop");
    let held = setup.hold(&database, |seen| seen.last().is_some_and(|last| sets_policy(last, "Delete")));
    world.lab.tenant_for("visitor", &database);
    world.lab.until_reason(TENANT, "visitor", "Ready");
    world.reopen("visitor");
    held.gate.open();

    held.command.finish(1, "a Tenant has used it in the meantime");

    setup.assert_kept(&database);
}

#[test]
#[ignore = "slow"]
fn a_drop_that_is_interrupted_at_any_request_is_finished_by_the_next() {
    let setup = Setup::new("drop-interrupted");
    let world = &setup.world;
    let mut name = "shop0".to_owned();
    let mut database = setup.released(&name);
    let is_last = |seen: &[Request]| {
        seen.iter().any(is_deletion) && seen.last().is_some_and(|last| last.resource() == ["events"])
    };
    for number in 1..40 {
        let held = setup.hold(&database, move |seen| seen.len() == number || is_last(seen));
        let deletions = || setup.proxy.requests().into_iter().filter(is_deletion).count();
        let before = deletions();
        let command = held.command.terminate();
        held.gate.open();
        let (output, code) = command.wait();
        assert_ne!(code, Some(0), "request {number}");
        assert_eq!(deletions(), before, "request {number}: a deletion was sent after the signal");
        if !held.requests.iter().any(is_write) {
            // The next round runs the command again.
            assert!(!setup.assert_kept(&database)["spec"]["tenantRef"].is_null(), "request {number}");
            continue;
        }
        assert!(output.contains("interrupted"), "request {number}");
        if !output.contains("Its deletion was accepted") {
            let is_open = setup.assert_kept(&database)["spec"]["tenantRef"].is_null();
            assert_eq!(output.contains("any Tenant can take it"), is_open, "request {number}");
            assert_eq!(world.databases_and_roles(&name), (1, 1), "request {number}");
        }

        setup.admin.run(&line(&database), 0, DROPPED);

        assert_eq!(world.databases_and_roles(&name), (0, 0), "request {number}");
        if is_last(&held.requests) {
            return;
        }
        name = format!("shop{number}");
        database = setup.released(&name);
    }
    panic!("the last request was never reached");
}

#[test]
#[ignore = "slow"]
fn a_drop_puts_the_policy_back_if_a_write_fails_and_survives_a_kill() {
    let setup = Setup::new("drop-failures");
    let Setup { proxy, admin, world } = &setup;
    let database = setup.released("shop");
    let line = line(&database);

    world.kill();
    admin.run(&format!("{line} --timeout 0s"), 1, "any Tenant can take it");
    world.start();
    world.lab.until_reason(DATABASE, &database, "Available");

    proxy.on_writes(1, Fault::LoseReply, |write| sets_policy(write, "Delete"));
    admin.run(&line, 1, "Its policy is Retain");
    setup.assert_kept(&database);
    for fault in [Fault::Answer(403), Fault::FailBefore] {
        proxy.on_writes(1, fault, is_deletion);
        proxy.on_writes(1, Fault::Answer(500), |write| sets_policy(write, "Retain"));
        admin.run(&line, 1, "deleting it failed");
        setup.assert_kept(&database);
    }

    proxy.on_writes(1, Fault::Answer(403), is_deletion);
    proxy.on_writes(1, Fault::Answer(403), |write| sets_policy(write, "Retain"));
    let stuck = admin.output(&line);
    assert!(stuck.code == 1 && stuck.err.contains("Its policy is Delete"), "{}", stuck.err);
    world.lab.run_command(stuck.err.split_once("To prevent that: ").unwrap().1);
    setup.assert_kept(&database);

    let interrupted = setup.hold_deletion(&database);
    // Two equal signals can arrive as one.
    interrupted.command.terminate().interrupt().finish(1, "interrupted again");
    setup.assert_kept(&database);

    // The gate stays closed, so the deletion of the killed command never arrives.
    let held = setup.hold_deletion(&database);
    drop(held.command);
    assert_eq!(world.lab.get(DATABASE, &database)["spec"]["reclaimPolicy"], "Delete");
    world.lab.until_quiet();
    proxy.on_writes(1, Fault::LoseReply, is_deletion);
    admin.run(&line, 0, DROPPED);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}
