//! A reconcile reads its objects again after a write that was slow or has failed. The watch is paused, so only a read shows
//! it a change.

use std::time::Duration;

use harness::lab::{DATABASE, Lab, TENANT, lab_with_available_orders};
use serde_json::json;

fn label(lab: &Lab, value: &str) {
    lab.patch(DATABASE, "orders", &json!({"metadata": {"labels": {"edit": value}}})).unwrap();
}

#[test]
#[ignore = "slow"]
fn the_database_is_read_again_after_a_slow_write_and_after_a_conflict() {
    let lab = lab_with_available_orders("repeated-reads");
    lab.until_quiet();
    lab.proxy.pause_watch("postgresqldatabases");
    lab.just_before("BeginBinding", |lab| {
        label(lab, "first");
        // A write counts as slow after half a second.
        std::thread::sleep(Duration::from_secs(3));
    });
    lab.just_before("BindDatabase", |lab| label(lab, "second"));

    lab.tenant_for("shop", "orders");
    lab.until(TENANT, "shop", "bound", |tenant| tenant["status"]["databaseRef"].is_object());

    let mut bindings = lab.proxy.requests();
    bindings.retain(|write| {
        write.resource() == ["postgresqldatabases", "orders"]
            && write.body["spec"]["tenantRef"].is_object()
            && !write.target.contains("dryRun")
    });
    let seen: Vec<_> =
        bindings.iter().map(|write| write.body["metadata"]["labels"]["edit"].as_str()).collect();
    assert_eq!(seen, [Some("first"), Some("second")]);
}
