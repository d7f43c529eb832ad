//! Tests with the tools themselves. Most first build a Go program, which takes minutes.

mod flux;
mod helm;
mod replace;

use super::{GitOpsCluster, SYSTEM, namespace};

/// Starts a cluster in which Flux has installed the chart and the Instance `main`.
fn installed_by_flux() -> GitOpsCluster {
    let cluster = GitOpsCluster::start();
    flux::sync(&cluster, "covenant", &[vec![namespace(SYSTEM)], cluster.chart()].concat());
    cluster.start_webhook();
    cluster.start_controller(&[]);
    cluster.wait_for_webhook();
    flux::sync(&cluster, "platform", &cluster.instance());
    cluster
}
