//! Tests of binding a Tenant to a Database without any faults. They check the order and number of the controller's writes,
//! and that it writes nothing when idle.
//!
//! `COVENANT_TEST_IDLE_SECONDS` sets how long the idle test waits (600 for a nightly run).

use std::sync::Arc;
use std::time::Duration;

use harness::eventually;
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, ready, uid};

#[test]
fn a_new_database_is_bound_in_the_order_of_the_protocol() {
    let lab = Arc::new(Lab::running("undisturbed-new"));
    let tenant = lab.tenant("shop");
    let bound = lab.until_both_bound("shop");
    lab.assert_invariants();
    let steps = lab.write_steps();
    let mut order: Vec<_> =
        steps.iter().filter(|step| *step != "database-status" && !step.starts_with("instance")).collect();
    // Sort the last writes, because their order varies: the controller may reconcile either the Tenant or the Database
    // first.
    order[5..].sort();
    assert_eq!(
        order,
        [
            "AddTenantFinalizer",
            "BeginBinding",
            "BindDatabase",
            "claim-database",
            "claim-role",
            "CompleteBinding",
            "RecordBinding"
        ],
        "{steps:?}"
    );
    let name = format!("tenant-{}", uid(&tenant));
    assert_eq!(bound["status"]["databaseRef"]["name"], name);
    let database = lab.get(DATABASE, &name);
    assert_eq!(database["status"]["phase"], "Bound");
    assert_eq!(ready(&database), Some(("False".into(), "ServerNotObserved".into())));
    assert_eq!(lab.claims().len(), 2);
    lab.restart();
    lab.assert_invariants();
    assert_eq!(lab.write_steps(), steps, "a restart writes nothing");

    lab.delete_and_wait(TENANT, "shop");
    lab.until_phase(DATABASE, &name, "Released");
    lab.assert_invariants();
    lab.delete_and_wait(DATABASE, &name);
    lab.delete_and_wait(INSTANCE, "main");
}

mod nightly {
    use std::collections::HashSet;

    use super::*;

    #[test]
    #[ignore = "slow"]
    fn nothing_is_written_while_nothing_changes() {
        let lab = Lab::running("undisturbed-idle");
        lab.bound_tenants("shop", 20);
        // Add a Tenant without a Database, and a Database whose Tenant was deleted. They must not cause writes either.
        lab.tenant_for("nobody", "nothing");
        lab.until_reason(TENANT, "nobody", "NotAvailable");
        lab.delete_and_wait(TENANT, "shop0");

        // A new Tenant's wait becomes a problem after half a minute.
        eventually("its one Event", || {
            lab.events().into_iter().find(|event| event["reason"] == "NotAvailable")
        });
        lab.assert_invariants();
        lab.until_at_rest();

        let before = lab.proxy.requests().len();
        let seconds = std::env::var("COVENANT_TEST_IDLE_SECONDS").ok().and_then(|text| text.parse().ok());
        std::thread::sleep(Duration::from_secs(seconds.unwrap_or(60)));

        // No server verifies these Databases. After five minutes, each of them and each Tenant reports that once.
        let mut reported = HashSet::new();
        for (index, write) in lab.proxy.requests().iter().enumerate() {
            let is_report = write.method == "POST"
                && write.resource() == ["events"]
                && write.body["type"] == "Warning"
                && matches!(write.body["reason"].as_str(), Some("ServerNotObserved" | "BindingComplete"));
            let is_first_report = is_report && reported.insert(write.body["regarding"]["uid"].to_string());
            assert!(index < before || is_first_report, "{write}: {}", write.body);
        }
    }
}
