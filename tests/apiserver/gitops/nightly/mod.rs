//! Tests with the tools themselves. Most first build a Go program, which takes minutes.

mod flux;
mod helm;
mod limited_reading;
mod replace;

use super::{GitOpsCluster, SYSTEM, namespace};

/// Starts a cluster in which Flux has installed the chart and the Instance `main`.
fn installed_by_flux() -> GitOpsCluster {
    let gitops = GitOpsCluster::start();
    flux::sync(&gitops, "covenant", &[vec![namespace(SYSTEM)], gitops.chart()].concat());
    gitops.start_webhook();
    gitops.start_controller(&[]);
    gitops.wait_for_webhook();
    flux::sync(&gitops, "platform", &gitops.instance());
    gitops
}
