//! A series of `covenant_problem` ends with its object. Otherwise its alert would fire for good.

use harness::lab::fake::FakeBackend;
use harness::lab::{Lab, TENANT, controllers};
use harness::wait_until_or;
use prometheus_client::registry::Registry;
use serde_json::json;

/// Waits until exactly these Tenants have a problem in the gauge.
#[track_caller]
fn until_problems_of(registry: &Registry, tenants: &[&str]) {
    let found = || {
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, registry).unwrap();
        let series =
            text.lines().filter(|line| line.starts_with(r#"covenant_problem{kind="PostgreSQLTenant""#));
        let names = series.filter_map(|line| line.split_once(r#",name=""#)?.1.split('"').next());
        let mut names: Vec<String> = names.map(str::to_owned).collect();
        names.sort();
        names
    };
    wait_until_or(
        &format!("problems of {tenants:?}"),
        || found() == tenants,
        || format!(", but of {:?}", found()),
    );
}

#[test]
#[ignore = "slow"]
fn a_deleted_tenant_leaves_the_gauge() {
    let lab = Lab::new("problem-gauge");
    lab.instance("main");
    let mut registry = Registry::default();
    let _running = controllers::start_with(&lab.proxy.kubeconfig, |client| {
        FakeBackend::controller(client, lab.observer.clone()).with_metrics(&mut registry)
    });
    lab.bound_tenant("shop");
    for name in ["goes", "stays"] {
        let provision = json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": "shop"});
        lab.create(TENANT, name, &json!({"provision": provision}));
        lab.until_reason(TENANT, name, "Conflict");
    }
    until_problems_of(&registry, &["goes", "stays"]);

    // Without a finalizer the Tenant gets no further status, which could end the problem too.
    assert!(lab.get(TENANT, "goes")["metadata"]["finalizers"].is_null());
    lab.delete(TENANT, "goes");
    until_problems_of(&registry, &["stays"]);
}
