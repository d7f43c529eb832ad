//! `covenant drop` while something happens between its requests.

use std::sync::{Arc, Mutex};

use harness::fault::{Fault, Gate, Proxy, Request};
use harness::lab::{DATABASE, TENANT};
use harness::world::fixtures::{sql_as_tenant, tenant_with_row};
use harness::world::{World, new_database};
use serde_json::{Value, json};

use super::drop::DROPPED;
use super::user::{Started, User};

/// A resource administrator behind a proxy.
pub struct Setup {
    pub proxy: Proxy,
    pub admin: User,
    pub world: World,
}

/// A command whose last request is held in the proxy.
pub struct Held {
    pub command: Started,
    pub gate: Gate,
    /// The requests so far, without repetitions of the one before.
    requests: Vec<Request>,
}

pub fn is_write(request: &Request) -> bool {
    request.method != "GET" && !request.target.contains("dryRun") && request.body["dryRun"].is_null()
}

fn is_deletion(request: &Request) -> bool {
    request.method == "DELETE" && is_write(request)
}

pub fn sets_policy(request: &Request, policy: &str) -> bool {
    is_write(request) && request.body["spec"]["reclaimPolicy"] == policy
}

pub fn line(database: &str) -> String {
    format!("drop pgdb/{database} --yes")
}

impl Setup {
    pub fn new(id: &str) -> Self {
        let world = World::new(id);
        let proxy = Proxy::for_user(world.lab.cluster(), "covenant-resource-admin");
        let admin = User::behind(&proxy);
        harness::wait_until("the role applies", || admin.output("status pgi").code != 2);
        Self { proxy, admin, world }
    }

    /// Makes a Released Database with one row, and returns its name.
    pub fn released(&self, tenant: &str) -> String {
        tenant_with_row(&self.world, tenant, &new_database(), "Retain");
        self.world.release(tenant)
    }

    /// Starts the command, and holds its first request for which the requests so far satisfy `is_due`.
    pub fn hold(&self, database: &str, is_due: impl Fn(&[Request]) -> bool + Send + Sync + 'static) -> Held {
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

    pub fn hold_deletion(&self, database: &str) -> Held {
        self.hold(database, |seen| seen.last().is_some_and(is_deletion))
    }

    #[track_caller]
    pub fn assert_kept(&self, database: &str) -> Value {
        let kept = self.world.lab.get(DATABASE, database);
        assert!(kept["metadata"]["deletionTimestamp"].is_null(), "{kept}");
        assert_eq!(kept["spec"]["reclaimPolicy"], "Retain");
        kept
    }
}

#[test]
#[ignore = "slow"]
fn a_tenant_that_comes_between_any_two_requests_of_a_drop_gets_nothing() {
    let setup = Setup::new("drop-rival");
    let world = &setup.world;
    let lab = &world.lab;
    let mut name = "shop0".to_owned();
    let mut database = setup.released(&name);
    for number in 1..40 {
        let held =
            setup.hold(&database, move |seen| seen.len() == number || seen.last().is_some_and(is_deletion));
        let rival = format!("rival-{number}");
        lab.tenant_for(&rival, &database);
        lab.until_reason(TENANT, &rival, "NotAvailable");
        held.gate.open();

        // The Tenants are listed for the checks, and again before the first write. Only a later rival stops nothing.
        let (_, answered) = held.requests.split_last().unwrap();
        let lists = answered.iter().filter(|request| request.resource() == ["postgresqltenants"]).count();
        if lists < 2 {
            held.command.finish(1, &rival);
            assert!(!setup.assert_kept(&database)["spec"]["tenantRef"].is_null(), "request {number}");
            lab.delete_and_wait(TENANT, &rival);
            continue;
        }

        held.command.finish(0, DROPPED);
        assert_eq!(world.databases_and_roles(&name), (0, 0), "request {number}");
        assert!(lab.get(TENANT, &rival)["status"]["databaseRef"].is_null(), "request {number}");
        if held.requests.last().is_some_and(is_deletion) {
            return;
        }
        name = format!("shop{number}");
        database = setup.released(&name);
    }
    panic!("the deletion was never reached");
}

/// An older controller ignores the mark, as this one does once the mark is removed by hand.
#[test]
#[ignore = "slow"]
fn a_drop_spares_the_data_of_a_tenant_that_gets_past_the_mark() {
    let setup = Setup::new("drop-visitor");
    let world = &setup.world;
    let database = setup.released("shop");
    let admit = |tenant: &str| {
        world.remove_annotation(DATABASE, &database, "drop-requested");
        world.lab.tenant_for(tenant, &database);
        world.lab.until_reason(TENANT, tenant, "Ready");
    };

    let held = setup.hold(&database, |seen| seen.last().is_some_and(|last| sets_policy(last, "Delete")));
    admit("visitor");
    world.reopen("visitor");
    held.gate.open();
    held.command.finish(1, "a Tenant has used it in the meantime");
    setup.assert_kept(&database);

    let held = setup.hold_deletion(&database);
    admit("late");
    held.gate.open();
    held.command.finish(1, "/late has taken it");
    setup.assert_kept(&database);
    world.release("late");

    let held = setup.hold_deletion(&database);
    admit("last");
    setup.proxy.on_writes(1, Fault::Answer(403), |write| sets_policy(write, "Retain"));
    held.gate.open();
    let (output, _) = held.command.wait();
    world.lab.run_command(output.split_once("To prevent that:\n    ").unwrap().1);
    setup.assert_kept(&database);
    assert_eq!(sql_as_tenant(world, "last", "TABLE rows"), "shop");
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
            assert_eq!(output.contains("The drop is unfinished"), is_open, "request {number}");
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

    let strip_mark = Arc::new(|body: &mut Value| body["metadata"] = json!({}));
    proxy.on_writes(1, Fault::Change(strip_mark), |write| write.method == "PATCH");
    admin.run(&line, 1, "was not changed: the cluster would not store the annotation");

    world.kill();
    admin.run(&format!("{line} --timeout 0s"), 1, "has not confirmed that it keeps Tenants away");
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
    stuck.assert_code(1).assert_stderr_has("Its policy is Delete");
    world.lab.run_command(&format!("covenant reopen pgdb/{database}"));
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
