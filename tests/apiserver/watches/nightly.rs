//! Stops the API server under a running controller and webhook, or takes the permission to watch away.

use std::time::Duration;

use covenant::controlplane::{ETCD, KUBE_APISERVER, Signal};
use harness::contracts::{contract, simple};
use harness::controller::Controller;
use harness::environment::Command;
use harness::fault::{Fault, Gate, Proxy, Request};
use harness::health::{Response, has_metric_line};
use harness::installation::Installation;
use harness::lab::{GROUP, INSTANCE};
use harness::{Cluster, ClusterGuard, wait_until};
use serde_json::json;

use super::{create_instance, misses_instance};

/// Both processes, each behind its own proxy.
struct Site {
    proxies: [Proxy; 2],
    controller: Controller,
    covenant: Installation,
}

impl Site {
    fn start() -> Self {
        let covenant = Installation::on(ClusterGuard::take().disposable());
        let cluster = covenant.cluster.as_static();
        let proxies =
            ["covenant-webhook", "covenant-controller"].map(|name| Proxy::start(cluster, name, name));
        covenant.kill_webhook();
        covenant.start_webhook_with(&proxies[0].kubeconfig);
        // A leader would lose its Lease in an outage, and exit.
        let controller =
            Controller::start_with(cluster, &proxies[1].kubeconfig, "outage", &["--leader-elect=false"]);
        controller.ready();
        wait_until("the webhook is ready", || {
            covenant.webhook_health("/readyz").is_some_and(|response| response.code == 200)
        });
        covenant.configure_own("Fail");
        Self { proxies, controller, covenant }
    }

    fn cluster(&self) -> &Cluster {
        &self.covenant.cluster
    }

    /// Creates an Instance and a contract, and waits until both processes have seen them.
    fn create(&self, name: &str) {
        let cluster = self.cluster();
        create_instance(cluster, name);
        cluster.apply_text(&contract("default", name, &simple("missing")));
        wait_until("the webhook sees the Instance", || !misses_instance(cluster, name));
        cluster.wait_for(INSTANCE, "", name, |instance| instance["status"]["conditions"].is_array());
        cluster.wait_for("sctr", "default", name, |contract| contract["status"]["conditions"].is_array());
    }

    /// Whether the controller's caches have this many contracts and Instances.
    fn counts(&self, count: usize) -> bool {
        let metrics = self.controller.http("/metrics").body;
        let is_instances = |line: &str| {
            line.starts_with("covenant_not_ready{kind=\"PostgreSQLInstance\"")
                && line.ends_with(&format!(" {count}"))
        };
        let contracts = format!("covenant_contracts{{ready=\"False\"}} {count}");
        metrics.lines().any(is_instances) && has_metric_line(self.controller.port, &contracts)
    }

    fn stop_control_plane(&self) {
        for part in [KUBE_APISERVER, ETCD] {
            self.cluster().processes().stop(part, Signal::TERM, Duration::from_secs(1)).unwrap();
        }
    }

    fn start_control_plane(&self) {
        for part in [ETCD, KUBE_APISERVER] {
            self.cluster().processes().start_again(part).unwrap();
        }
        self.cluster().wait_until_ready().unwrap();
        self.covenant.wait_until_asked();
    }

    #[track_caller]
    fn assert_webhook_is_ready(&self) {
        assert_eq!(
            self.covenant.webhook_health("/readyz"),
            Some(Response { code: 200, body: "ok".to_owned() })
        );
    }

    /// Waits until the outage has lasted so long that the watches of Instances and contracts list again.
    fn until_listing(&self) {
        for proxy in &self.proxies {
            for resource in ["postgresqlinstances", "secretcontracts"] {
                let rule = proxy.on_reads(1, Fault::FailBefore, list_of(resource));
                wait_until("the watch lists again", || proxy.hits(rule) == 1);
            }
        }
    }
}

fn list_of(resource: &'static str) -> impl Fn(&Request) -> bool {
    move |read| read.is_list_of_watch() && read.resource() == [resource]
}

fn next_page_of(resource: &'static str) -> impl Fn(&Request) -> bool {
    move |read| list_of(resource)(read) && read.target.contains("continue=")
}

#[test]
#[ignore = "slow"]
fn the_caches_follow_a_restore_of_etcd() {
    let site = Site::start();
    let cluster = site.cluster();
    let [data, snapshot] = [ETCD, "snapshot"].map(|name| cluster.folder().join(name));
    site.stop_control_plane();
    assert!(Command::new("cp").arg("-a").arg(&data).arg(&snapshot).status().unwrap().success());
    site.start_control_plane();
    // The restored cluster must not reach the revision of the watches during this test.
    for number in 0..300 {
        cluster.patch(
            "namespace",
            "",
            "default",
            &json!({"metadata": {"labels": {"edit": number.to_string()}}}),
        );
    }
    site.create("lost");

    site.stop_control_plane();
    std::fs::remove_dir_all(&data).unwrap();
    std::fs::rename(&snapshot, &data).unwrap();
    site.until_listing();
    site.assert_webhook_is_ready();
    site.start_control_plane();

    site.create("new");
    assert!(misses_instance(cluster, "lost"));
    wait_until("the controller forgets the lost objects", || site.counts(1));
}

#[test]
#[ignore = "slow"]
fn the_caches_stay_whole_while_a_returning_api_server_fails_their_lists() {
    let site = Site::start();
    let [webhook, controller] = &site.proxies;
    site.create("first");
    site.create("second");
    wait_until("the controller counts the objects", || site.counts(2));
    site.stop_control_plane();
    site.until_listing();

    // Each list gets its first page. The second is refused in three ways, and then hangs until the client gives up.
    let gate = Gate::default();
    let watches = [
        (webhook, "postgresqlinstances"),
        (controller, "postgresqlinstances"),
        (controller, "secretcontracts"),
    ];
    let held = watches.map(|(proxy, resource)| {
        for code in [403, 429, 503] {
            proxy.on_reads(1, Fault::Answer(code), next_page_of(resource));
        }
        let rule = proxy.on_reads(usize::MAX, gate.fault(), next_page_of(resource));
        proxy.on_reads(usize::MAX, Fault::ShortPage, list_of(resource));
        (proxy, rule)
    });
    site.start_control_plane();
    for count in [1, 2] {
        wait_until("another list hangs", || {
            site.assert_webhook_is_ready();
            assert!(!misses_instance(site.cluster(), "second"));
            assert!(site.counts(2));
            held.iter().all(|(proxy, rule)| proxy.hits(*rule) >= count)
        });
    }
    assert!(misses_instance(site.cluster(), "third"));
    assert!(has_metric_line(site.controller.port, "covenant_stalled 1"));

    gate.open();
    site.create("third");
    wait_until("the controller has recovered", || {
        has_metric_line(site.controller.port, "covenant_stalled 0")
    });
}

#[test]
#[ignore = "slow"]
fn each_loss_of_a_quiet_watch_is_logged_once_and_shows_in_the_gauge() {
    let covenant = Installation::new();
    let cluster = &covenant.cluster;
    // The webhook never gets the permission to read contracts back, which must not count as a loss.
    let allow = |verbs: &[&str]| {
        let rules = json!([
            {"apiGroups": [GROUP], "resources": ["postgresqlinstances", "postgresqldatabases"], "verbs": ["list", "watch"]},
            {"apiGroups": [GROUP], "resources": ["postgresqltenants"], "verbs": verbs},
        ]);
        cluster.patch("clusterrole", "", "covenant-webhook", &json!({"rules": rules}));
    };
    let logged = |words: &str| covenant.webhook_log().matches(words).count();
    let until_stalled = |value: u8, losses: usize| {
        wait_until(&format!("the gauge is {value} after {losses} losses"), || {
            has_metric_line(covenant.health_port, &format!("covenant_webhook_stalled {value}"))
                && logged("cannot watch postgresqltenants") >= losses
        });
        assert_eq!(logged("cannot watch postgresqltenants"), losses);
        assert_eq!(covenant.webhook_health("/readyz"), Some(Response { code: 200, body: "ok".to_owned() }));
    };
    wait_until("the webhook is ready", || {
        covenant.webhook_health("/readyz").is_some_and(|response| response.code == 200)
    });
    until_stalled(0, 0);

    allow(&["list"]);
    until_stalled(1, 1);
    wait_until("the contracts are refused", || logged("cannot watch secretcontracts") > 0);
    // The watch is refused several more times meanwhile.
    std::thread::sleep(Duration::from_secs(4));
    until_stalled(1, 1);

    allow(&["list", "watch"]);
    until_stalled(0, 1);
    wait_until("the recovery is logged", || logged("watching postgresqltenants") == 1);

    allow(&["list"]);
    until_stalled(1, 2);
}
