//! Measures what a batch of Tenants costs each program.

use std::time::{Duration, Instant};

use covenant::controlplane::postgresql::PostgreSql;
use harness::Finished as _;

use crate::cluster::Cluster;
use crate::figures::{cpu, cpu_with_children};

pub(super) struct Cost {
    pub(super) time: Duration,
    pub(super) controller_cpu: Duration,
    pub(super) webhook_cpu: Duration,
    pub(super) api_server_cpu: Duration,
    pub(super) etcd_cpu: Duration,
    pub(super) server_cpu: Duration,
    /// The requests of all clients of the API server.
    pub(super) requests: u32,
    /// The controller's logins to PostgreSQL, with any role.
    pub(super) logins: u32,
}

impl Cost {
    /// `server` must log its connections.
    pub(super) fn of(cluster: &Cluster, server: &PostgreSql, work: impl FnOnce()) -> Self {
        let requests_before = requests(cluster);
        let logins_before = logins(server);
        let server_before = server_cpu(server);
        let programs = ["covenant-controller", "covenant-webhook", "kube-apiserver", "etcd"];
        let before = programs.map(|program| cluster.pid(program)).map(|pid| (pid, cpu(pid)));
        let begun = Instant::now();
        work();
        let time = begun.elapsed();
        let [controller_cpu, webhook_cpu, api_server_cpu, etcd_cpu] =
            before.map(|(pid, before)| cpu(pid).saturating_sub(before));
        Self {
            time,
            controller_cpu,
            webhook_cpu,
            api_server_cpu,
            etcd_cpu,
            server_cpu: server_cpu(server).saturating_sub(server_before),
            requests: requests(cluster) - requests_before,
            logins: logins(server) - logins_before,
        }
    }

    pub(super) fn time_without_control_plane(&self) -> Duration {
        let cores = u32::try_from(std::thread::available_parallelism().unwrap().get()).unwrap();
        self.time.saturating_sub((self.api_server_cpu + self.etcd_cpu) / cores)
    }

    pub(super) fn cpu_figure(&self) -> String {
        let Self { controller_cpu, webhook_cpu, api_server_cpu, etcd_cpu, server_cpu, .. } = self;
        format!(
            "controller {controller_cpu:.1?}, webhook {webhook_cpu:.1?}, PostgreSQL {server_cpu:.1?}, API server \
             {api_server_cpu:.1?}, etcd {etcd_cpu:.1?}"
        )
    }
}

/// The CPU time of all processes of the server so far.
pub(super) fn server_cpu(server: &PostgreSql) -> Duration {
    let lock = std::fs::read_to_string(server.data().join("postmaster.pid")).unwrap();
    cpu_with_children(lock.lines().next().unwrap().parse().unwrap())
}

fn requests(cluster: &Cluster) -> u32 {
    let metrics = cluster.covenant.cluster.kubectl(&["get", "--raw=/metrics"]).success();
    let series = metrics.lines().filter(|line| line.starts_with("apiserver_request_total{"));
    series.map(|line| line.rsplit_once(' ').unwrap().1.parse::<u32>().unwrap()).sum()
}

fn logins(server: &PostgreSql) -> u32 {
    let is_login =
        |line: &&str| line.contains("connection authorized") && line.contains("application_name=covenant");
    server.log().lines().filter(is_login).count().try_into().unwrap()
}
