//! Tests `helm install --wait` with an application chart that contains a Tenant.

use covenant::controlplane::Output;
use harness::Finished as _;

use super::installed_by_flux;
use crate::gitops::cluster::GitOpsCluster;
use crate::gitops::tenant;

/// Installs a chart with one Tenant. The Helm release, the namespace and the Tenant are all called `name`.
fn install(gitops: &GitOpsCluster, name: &str, instance: &str, timeout: &str) -> Output {
    let chart = gitops.cluster.folder().join(name);
    std::fs::create_dir_all(chart.join("templates")).unwrap();
    std::fs::write(chart.join("Chart.yaml"), "{apiVersion: v2, name: shop, version: 1.0.0}").unwrap();
    let template = serde_json::to_string_pretty(&tenant(name, name, instance)).unwrap();
    std::fs::write(chart.join("templates/tenant.yaml"), template).unwrap();
    let chart = chart.to_str().unwrap();
    gitops.helm(&["install", name, chart, "-n", name, "--create-namespace", "--wait", "--timeout", timeout])
}

#[test]
#[ignore = "slow"]
fn wait_returns_when_the_tenant_is_ready() {
    let gitops = installed_by_flux();
    gitops.stop_controller();
    std::thread::scope(|scope| {
        let helm = scope.spawn(|| install(&gitops, "ready", "main", "2m"));
        gitops.cluster.wait_for("pgt", "ready", "ready", serde_json::Value::is_object);
        gitops.start_controller(&[]);
        helm.join().unwrap().success();
    });
    assert_eq!(gitops.cluster.get("pgt", "ready", "ready")["status"]["phase"], "Ready");
    assert!(gitops.logs_in(&gitops.cluster.get("secret", "ready", "main-ready-postgresql")));
}

#[test]
#[ignore = "slow"]
fn wait_times_out_for_an_instance_that_does_not_exist() {
    let error = install(&installed_by_flux(), "mistyped", "mian", "10s").failure();
    assert!(error.contains("InProgress"), "{error}");
    assert!(error.contains("deadline exceeded"), "{error}");
}
