//! The leader is fully or partly partitioned from the API server, and another replica takes over.
//!
//! Each of the two processes has its own proxy and service account, so the audit log shows which one made a write. Tenants
//! are created and deleted throughout. After the new leader takes the Lease, neither the old leader's proxy nor the audit
//! log may show another write from the old leader.
//!
//! `COVENANT_TEST_ROUNDS` sets the number of rounds (50 for a nightly run). The rounds cycle through the kinds of partition.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};

use harness::audit::{AuditEvent, audit};
use harness::controller::Controller;
use harness::fault::{Cut, Fault, Proxy, point};
use harness::lab::history::History;
use harness::{Cluster, Finished as _, PATIENCE, admin_client, eventually, eventually_or, wait_until};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::paused::{ACCOUNTS, cluster_without_controller, lease, rounds};

/// A kind of network partition between the leader and the API server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    /// Nothing gets through in either direction.
    BlackHole,
    /// Lease renewals hang, while all other requests succeed.
    RenewalsHang,
    /// Requests get through, but no response comes back.
    AnswersAreLost,
    /// Lease renewals fail with HTTP 500, while all other requests succeed.
    RenewalsFail,
}

const WAYS: [Way; 4] = [Way::BlackHole, Way::RenewalsHang, Way::AnswersAreLost, Way::RenewalsFail];

/// A controller process with its own proxy to the API server.
struct Replica {
    controller: Controller,
    proxy: Proxy,
    user: String,
}

impl Replica {
    fn start(cluster: &'static Cluster, account: &str, name: &str) -> Self {
        let proxy = Proxy::start(cluster, account, name);
        proxy.exempt_from_lag();
        let controller = Controller::start_with(cluster, &proxy.kubeconfig, name, &[]);
        Self { controller, proxy, user: format!("system:serviceaccount:covenant-system:{account}") }
    }

    fn leads(&self) -> bool {
        self.controller.metric("covenant_leader") > 0.0
    }

    /// Waits until this replica logs that another replica holds the Lease.
    fn until_waiting(&self) {
        wait_until("the other one waits", || self.controller.log().contains("waiting for the Lease"));
    }

    fn cut(&self, way: Way) {
        match way {
            Way::BlackHole => self.proxy.cut(Cut::Everything),
            Way::RenewalsHang => self.proxy.cut(Cut::Election),
            Way::AnswersAreLost => self.proxy.cut(Cut::Answers),
            Way::RenewalsFail => {
                let renewal =
                    |write: &harness::fault::Request| write.target.contains("/leases/covenant-controller");
                self.proxy.on_writes(usize::MAX, Fault::Answer(500), renewal);
            }
        }
    }

    fn heal(&self) {
        self.proxy.clear();
        self.proxy.heal();
    }

    /// Waits until the process exits by itself with code 1, as it does after losing the Lease.
    fn until_exited(&self) {
        let cluster = self.controller.cluster;
        let status = cluster.processes().wait(&self.controller.name, PATIENCE).expect("it ends");
        assert_eq!(status.code(), Some(1), "{}", self.controller.log());
    }

    /// Asserts that the process exited because it could not renew the Lease in time, not because it saw a new Lease holder.
    #[track_caller]
    fn assert_renewal_timed_out(&self) {
        let log = self.controller.log();
        assert!(log.contains("leadership is lost: the Lease could not be renewed for 10 s"), "{log}");
    }

    /// The write requests from this replica that the API server received after `time`.
    fn audited_after(&self, time: Timestamp) -> Vec<String> {
        let late = |event: &AuditEvent| {
            let changes =
                ["create", "update", "patch", "delete", "deletecollection"].contains(&event.verb.as_str());
            let received: Timestamp = event.request_received_timestamp.parse().unwrap();
            changes && event.user.username == self.user && received > time
        };
        let events = audit(self.controller.cluster).into_iter().filter(late);
        events
            .map(|event| format!("{} {} {}", event.request_received_timestamp, event.verb, event.request_uri))
            .collect()
    }
}

/// Asserts that `replica` holds the leader election Lease, and returns when it acquired it.
#[track_caller]
fn taken_by(replica: &Replica) -> Timestamp {
    let lease = lease(replica.controller.cluster);
    let holder = lease["spec"]["holderIdentity"].as_str().unwrap();
    assert!(holder.starts_with(&replica.controller.name), "{holder}");
    lease["spec"]["acquireTime"].as_str().unwrap().parse().unwrap()
}

/// Takes a cluster without a controller, and starts recording the history of its Tenants and Databases.
fn prepared() -> (&'static Cluster, tokio::runtime::Runtime, History) {
    let cluster = cluster_without_controller();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let admin = runtime.block_on(admin_client(cluster));
    let history = History::follow(&runtime, admin);
    (cluster, runtime, history)
}

fn create_tenants(cluster: &Cluster, names: &[String]) {
    let items = names.iter().map(|name| {
        json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"provision": {"instanceRef": {"name": "main"}}}})
    });
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items.collect::<Vec<_>>()});
    cluster.kubectl_with_input(&["create", "-f", "-"], &list.to_string()).success();
}

fn delete_tenants(cluster: &Cluster, names: &[String]) {
    let names = names.iter().map(String::as_str);
    let arguments: Vec<&str> =
        ["delete", "postgresqltenants", "--wait=false"].into_iter().chain(names).collect();
    cluster.kubectl(&arguments).success();
}

fn items(cluster: &Cluster, what: &[&str]) -> Vec<Value> {
    let arguments: Vec<&str> = ["get", "-o", "json"].into_iter().chain(what.iter().copied()).collect();
    let list: Value = serde_json::from_str(&cluster.kubectl(&arguments).success()).unwrap();
    list["items"].as_array().unwrap().clone()
}

fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// Sets reclaimPolicy Delete on the Databases of these Tenants.
fn mark_for_deletion(cluster: &Cluster, tenants: &[String]) {
    for tenant in items(cluster, &["postgresqltenants"]) {
        if tenants.iter().any(|name| name == text(&tenant, "/metadata/name")) {
            let patch = r#"{"spec": {"reclaimPolicy": "Delete"}}"#;
            let name = text(&tenant, "/status/databaseRef/name");
            cluster.kubectl(&["patch", "postgresqldatabase", name, "--type=merge", "-p", patch]).success();
        }
    }
}

/// Waits until exactly `tenants` Tenants are bound, and `released` Databases are in the phase Released (their Tenant was
/// deleted). Each Database must have two Leases, which reserve its database and role names.
#[track_caller]
fn until_settled(cluster: &Cluster, tenants: usize, released: usize) {
    let last = std::cell::RefCell::new(String::new());
    let settled = || {
        let databases = items(cluster, &["postgresqldatabases"]);
        let mut of: HashMap<&str, Vec<&Value>> = HashMap::new();
        for database in &databases {
            of.entry(text(database, "/spec/tenantRef/uid")).or_default().push(database);
        }
        let live = items(cluster, &["postgresqltenants"]);
        let is_bound = |tenant: &&Value| {
            let own = of.get(text(tenant, "/metadata/uid")).map_or_default(Vec::as_slice);
            let [one] = own else { return false };
            let agreed = text(tenant, "/status/databaseRef/uid") == text(one, "/metadata/uid");
            agreed && text(tenant, "/status/phase") == "Bound" && text(one, "/status/phase") == "Bound"
        };
        let is_released = |database: &&Value| text(database, "/status/phase") == "Released";
        let (bound, gone) =
            (live.iter().filter(is_bound).count(), databases.iter().filter(is_released).count());
        let claims =
            items(cluster, &["leases", "-n", "covenant-system", "-l", "database.ayatori.ddupan.top/claim"]);
        last.replace(format!(
            "{} Tenants, {bound} bound; {} Databases, {gone} Released; {} claims",
            live.len(),
            databases.len(),
            claims.len()
        ));
        let all = (live.len(), bound, databases.len(), gone, claims.len());
        (all == (tenants, tenants, tenants + released, released, 2 * (tenants + released))).then_some(())
    };
    eventually_or("all is settled", settled, || {
        format!(": not {tenants} Tenants bound and {released} Released, but {}", last.borrow())
    });
}

fn named(prefix: &str, count: usize) -> Vec<String> {
    (0..count).map(|number| format!("{prefix}x{number}")).collect()
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "a night's run shows how far it is with --nocapture")]
fn a_leader_that_was_cut_off_writes_nothing_once_another_one_leads() {
    let (cluster, _runtime, history) = prepared();
    let mut leader = Replica::start(cluster, ACCOUNTS[0], "cut");
    wait_until("the first leads", || leader.leads());

    let (mut tenants, mut released) = (0, 0);
    let mut to_go: Vec<String> = Vec::new();
    for round in 0..rounds(3) {
        let way = WAYS[round % WAYS.len()];
        let next = Replica::start(cluster, ACCOUNTS[(round + 1) % 2], &format!("cut-{round}"));
        next.until_waiting();
        let (kept, dropped) = to_go.split_at(to_go.len().min(4));
        mark_for_deletion(cluster, dropped);

        // Partition the leader while it is binding Tenants to Databases, then create and delete more Tenants.
        create_tenants(cluster, &named(&format!("before{round}"), 12));
        leader.cut(way);
        let cut: Timestamp = covenant::process::clock::now();
        create_tenants(cluster, &named(&format!("during{round}"), 8));
        if !to_go.is_empty() {
            delete_tenants(cluster, &to_go);
        }

        wait_until("the other leads", || next.leads());
        let taken = taken_by(&next);
        // The old leader must exit by itself, without learning that another replica holds the Lease. So end the partition
        // only after the exit.
        leader.until_exited();
        leader.heal();
        tenants += 12 + 8 - to_go.len();
        released += kept.len();
        until_settled(cluster, tenants, released);

        let sent = leader.proxy.writes_after(taken);
        assert!(sent.is_empty(), "round {round}, {way:?}: sent after {taken}: {sent:#?}");
        let late = leader.audited_after(taken);
        assert!(late.is_empty(), "round {round}, {way:?}: in the audit log after {taken}: {late:#?}");
        leader.assert_renewal_timed_out();
        history.check(&[], None);
        let meanwhile = leader.audited_after(cut).len();
        println!("round {round}, {way:?}: {meanwhile} writes after the cut, none after {taken}");

        // The next round deletes this round's Tenants, which keeps the load similar in every round.
        to_go = named(&format!("before{round}"), 12);
        to_go.extend(named(&format!("during{round}"), 8));
        leader = next;
    }

    assert_eq!(leader.controller.stop(), Some(0));
    history.check(&[], None);
    history.stop();
}

/// Requests from the old leader must do no harm if they arrive after a new leader has taken over.
///
/// - A late update fails, because its resourceVersion is stale.
///
/// - A duplicate create fails, because both leaders choose the same object name.
///
/// - A late create of a Database succeeds if its Tenant was deleted meanwhile. That Database then becomes Released.
#[test]
#[ignore = "slow"]
fn delayed_requests_of_a_partitioned_leader_are_harmless() {
    let (cluster, _runtime, history) = prepared();
    let leader = Replica::start(cluster, ACCOUNTS[0], "kept");
    wait_until("the first leads", || leader.leads());

    // Start the partition at the sixth Database creation. From then on, the proxy holds requests back to deliver them later.
    let creations = AtomicUsize::new(0);
    leader.proxy.on_writes(1, leader.proxy.cut_at(Cut::Kept), move |write| {
        point(write) == "BindDatabase" && creations.fetch_add(1, Ordering::Relaxed) == 5
    });
    let names = named("kept", 20);
    create_tenants(cluster, &names);
    wait_until("the way is cut", || leader.proxy.is_cut());
    wait_until("what was let through is done", || leader.proxy.is_answered());

    // Delete the Tenants that are still waiting for their Database to be created. For at least one of them, the old leader
    // has sent the create request, and the proxy is holding it back.
    let made = items(cluster, &["postgresqldatabases"]);
    let is_made = |tenant: &Value| {
        made.iter().any(|database| text(database, "/spec/tenantRef/uid") == text(tenant, "/metadata/uid"))
    };
    let begun: Vec<String> = items(cluster, &["postgresqltenants"])
        .iter()
        .filter(|tenant| text(tenant, "/status/phase") == "Binding" && !is_made(tenant))
        .map(|tenant| text(tenant, "/metadata/name").to_owned())
        .collect();
    assert!(!begun.is_empty(), "a creation is under way");
    delete_tenants(cluster, &begun);

    // Start the new leader only now, so that these Tenants are already being deleted when it first sees them.
    let next = Replica::start(cluster, ACCOUNTS[1], "kept-next");
    wait_until("the other leads", || next.leads());
    let taken = taken_by(&next);
    leader.until_exited();
    let tenants = names.len() - begun.len();
    until_settled(cluster, tenants, 0);

    leader.heal();
    let kept = eventually("all that was kept arrives", || leader.proxy.kept());
    let created = |kept: &&String| kept.starts_with("201 POST") && kept.contains("/postgresqldatabases");
    let orphans = kept.iter().filter(created).count();
    assert!(orphans > 0, "a creation was kept: {kept:#?}");
    until_settled(cluster, tenants, orphans);

    assert!(
        leader.proxy.writes_after(taken).is_empty(),
        "sent after {taken}: {:#?}",
        leader.proxy.writes_after(taken)
    );
    let late = leader.audited_after(taken);
    assert!(late.len() <= kept.len(), "more than was kept: {late:#?}\n{kept:#?}");
    leader.assert_renewal_timed_out();

    assert_eq!(next.controller.stop(), Some(0));
    history.check(&[], None);
    history.stop();
}
