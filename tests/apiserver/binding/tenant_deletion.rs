//! Tests of deleting a Tenant, both normally and by force, at each stage of binding it to a Database.

use std::sync::Arc;

use covenant::api::names;
use harness::fault::Fault;
use harness::lab::{
    DATABASE, Lab, TENANT, lab_with_available_orders, lab_with_orders_bound_to_shop, message, ready, uid,
};
use harness::wait_until;
use kube::api::{DeleteParams, PropagationPolicy};
use serde_json::{Value, json};

/// Kills the controllers at the write named `at` while they bind the Tenant `shop` to a new Database. Then deletes the
/// Tenant and restarts the controllers.
fn delete_shop_after_crash(id: &str, at: &'static str, kill: fn(&Arc<Lab>) -> Fault) -> Arc<Lab> {
    let lab = Arc::new(Lab::running(id));
    lab.proxy.inject_once(at, kill(&lab));
    lab.tenant("shop");
    lab.until_killed();
    lab.delete(TENANT, "shop");
    lab.start();
    lab.until_gone(TENANT, "shop");
    lab.assert_invariants();
    lab
}

#[test]
#[ignore = "slow"]
fn deleted_after_binding_has_begun() {
    let lab = delete_shop_after_crash("binding-begun", "BeginBinding", Lab::kill_after_write);
    assert!(lab.all(DATABASE).is_empty());
}

#[test]
#[ignore = "slow"]
fn deleted_after_a_new_database_is_bound() {
    let lab = delete_shop_after_crash("bound-new", "BindDatabase", Lab::kill_after_write);
    wait_until("the Database that was never used is gone", || lab.all(DATABASE).is_empty());
    wait_until("its claims go with it", || lab.claims().is_empty());
}

#[test]
#[ignore = "slow"]
fn deleted_after_an_existing_database_is_bound() {
    let lab = lab_with_available_orders("bound-existing");
    lab.proxy.inject_once("BindDatabase", lab.kill_after_write());
    let shop = lab.tenant_for("shop", "orders");
    lab.until_killed();
    lab.delete(TENANT, "shop");
    lab.start();
    lab.until_gone(TENANT, "shop");
    let database = lab.until_reason(DATABASE, "orders", "Released");
    assert_eq!(database["spec"]["tenantRef"]["uid"], uid(&shop));
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn deleted_between_validation_and_binding() {
    let lab = lab_with_available_orders("before-binding");
    lab.just_before("BindDatabase", |lab| lab.delete(TENANT, "shop"));
    lab.tenant_for("shop", "orders");
    lab.until_gone(TENANT, "shop");
    let database = lab.until_reason(DATABASE, "orders", "Released");
    assert_eq!(database["status"]["release"]["completed"], false, "it was never on record at the Tenant");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_database_bound_after_its_tenant_is_gone_is_released() {
    let lab = lab_with_available_orders("late-binding");
    lab.just_before("BindDatabase", |lab| lab.force_delete(TENANT, "shop"));
    let shop = lab.tenant_for("shop", "orders");
    let database = lab.until_reason(DATABASE, "orders", "Released");
    assert!(lab.find(TENANT, "shop").is_none());
    let release = &database["status"]["release"];
    assert_eq!(release["tenantRef"]["uid"], uid(&shop));
    assert_eq!(release["completed"], Value::Null, "without the Tenant, completion is unknown");
    lab.assert_invariants();
}

#[test]
fn policy_retain_keeps_the_database() {
    let lab = lab_with_available_orders("policy-retain");
    let shop = lab.bound_tenant_for("shop", "orders");

    lab.delete_and_wait(TENANT, "shop");
    let database = lab.until_reason(DATABASE, "orders", "Released");
    assert_eq!(database["status"]["phase"], "Released");
    let release = &database["status"]["release"];
    assert_eq!((&release["policy"], &release["completed"]), (&json!("Retain"), &json!(true)));
    assert_eq!(release["tenantRef"]["uid"], uid(&shop));
    lab.assert_invariants();

    let steps = lab.write_steps();
    let at = |step: &str| steps.iter().position(|found| found == step).unwrap();
    assert!(
        at("RecordRelease") < at("RemoveTenantFinalizer"),
        "the record is there before the Tenant may go: {steps:?}"
    );
}

#[test]
fn policy_delete_deletes_the_database() {
    let lab = lab_with_available_orders("policy-delete");
    lab.set_reclaim_policy("orders", "Delete");
    lab.until_reason(DATABASE, "orders", "Available");
    lab.bound_tenant_for("shop", "orders");
    lab.delete_and_wait(TENANT, "shop");
    lab.until_gone(DATABASE, "orders");
    lab.assert_invariants();
}

/// Deletes a Tenant whose Database has the reclaim policy Delete, and kills the controllers right after the write named
/// `at`. Asserts that they finish deleting both objects after a restart.
fn assert_release_survives_kill(id: &str, at: &'static str) {
    let lab = lab_with_available_orders(id);
    lab.set_reclaim_policy("orders", "Delete");
    lab.until_reason(DATABASE, "orders", "Available");
    lab.bound_tenant_for("shop", "orders");
    lab.until_quiet();
    lab.proxy.inject_once(at, lab.kill_after_write());
    lab.delete(TENANT, "shop");
    lab.until_killed();
    lab.start();
    lab.until_gone(TENANT, "shop");
    lab.until_gone(DATABASE, "orders");
    lab.assert_invariants();
    assert!(lab.has_sent("RecordRelease"), "never without the record: {:?}", lab.write_steps());
}

#[test]
#[ignore = "slow"]
fn killed_after_the_release() {
    assert_release_survives_kill("crash-release", "RecordRelease");
}

#[test]
#[ignore = "slow"]
fn a_force_deleted_tenant_leaves_its_database_released() {
    let lab = lab_with_available_orders("force-deleted");
    let shop = lab.bound_tenant_for("shop", "orders");
    lab.kill();
    lab.force_delete(TENANT, "shop");
    lab.until_gone(TENANT, "shop");
    lab.start();
    let database = lab.until_reason(DATABASE, "orders", "Released");
    assert_eq!(database["status"]["release"]["tenantRef"]["uid"], uid(&shop));
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_recreated_tenant_does_not_get_its_former_database() {
    let lab = lab_with_orders_bound_to_shop("recreated");
    let store = lab.bound_tenant("store");
    for name in ["shop", "store"] {
        lab.delete_and_wait(TENANT, name);
    }
    lab.until_reason(DATABASE, "orders", "Released");
    lab.tenant_for("shop", "orders");
    lab.until_reason(TENANT, "shop", "NotAvailable");
    lab.tenant("store");
    lab.until_reason(TENANT, "store", "Conflict");
    lab.assert_invariants();
    let kept = store["status"]["databaseRef"]["name"].as_str().unwrap();
    assert_eq!(lab.get(DATABASE, kept)["spec"]["tenantRef"]["uid"], uid(&store), "no rebinding");
    assert_eq!(lab.all(DATABASE).len(), 2, "the name on the server is still taken");
}

#[test]
#[ignore = "slow"]
fn policy_is_frozen_once_the_release_is_recorded() {
    let lab = lab_with_orders_bound_to_shop("policy-frozen");
    lab.delete(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    let change = lab.patch(DATABASE, "orders", &json!({"spec": {"reclaimPolicy": "Delete"}}));
    let Err(kube::Error::Api(status)) = change else { panic!("{change:?}") };
    assert!(matches!(status.code, 403 | 422), "{}", status.message);
    assert!(status.message.contains("reclaimPolicy"), "{}", status.message);
    lab.assert_invariants();
    assert_eq!(lab.get(DATABASE, "orders")["status"]["release"]["policy"], "Retain");
}

#[test]
#[ignore = "slow"]
fn release_records_the_latest_policy() {
    let lab = lab_with_orders_bound_to_shop("last-policy");
    lab.just_before("RecordRelease", |lab| lab.set_reclaim_policy("orders", "Delete"));
    lab.delete_and_wait(TENANT, "shop");
    lab.until_gone(DATABASE, "orders");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_server_that_is_down_does_not_block_deletion() {
    // No real PostgreSQL server runs in these tests. To simulate an outage, the fake server stops verifying the Database.
    let lab = lab_with_orders_bound_to_shop("server-down");
    lab.until_reason(DATABASE, "orders", "Bound");
    lab.fake_unverified("orders");
    lab.delete_and_wait(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn deleting_a_tenant_in_conflict_leaves_the_database_unchanged() {
    let lab = lab_with_orders_bound_to_shop("in-conflict");
    lab.tenant_for("store", "orders");
    lab.until_reason(TENANT, "store", "Conflict");
    lab.until_at_rest();
    let before = lab.get(DATABASE, "orders")["metadata"]["resourceVersion"].clone();
    lab.delete_and_wait(TENANT, "store");
    lab.assert_invariants();
    assert_eq!(lab.get(DATABASE, "orders")["metadata"]["resourceVersion"], before);
}

#[test]
#[ignore = "slow"]
fn every_propagation_policy_has_the_same_result() {
    for policy in [PropagationPolicy::Foreground, PropagationPolicy::Orphan] {
        let lab = lab_with_available_orders(if policy == PropagationPolicy::Orphan {
            "orphan"
        } else {
            "foreground"
        });
        lab.bound_tenant_for("shop", "orders");

        lab.delete_with(
            TENANT,
            "shop",
            &DeleteParams { propagation_policy: Some(policy), ..DeleteParams::default() },
        );
        lab.until_gone(TENANT, "shop");
        lab.until_reason(DATABASE, "orders", "Released");
        lab.assert_invariants();
    }
}

#[test]
#[ignore = "slow"]
fn two_databases_that_name_a_deleted_tenant_are_retained_despite_policy_delete() {
    let lab = Arc::new(Lab::new("ambiguous"));
    lab.instance("main");
    let shop = lab.tenant_for("shop", "orders");
    for name in ["orders", "goods"] {
        let mut spec = Lab::database_spec(name);
        spec["reclaimPolicy"] = json!("Delete");
        spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": uid(&shop)});
        lab.create(DATABASE, name, &spec);
    }

    lab.start();
    lab.until_reason(TENANT, "shop", "Conflict");

    lab.delete_and_wait(TENANT, "shop");
    for name in ["orders", "goods"] {
        let database = lab.until_reason(DATABASE, name, "Released");
        assert_eq!(
            database["status"]["release"]["policy"], "Retain",
            "nothing that is not clearly its own is deleted"
        );
    }
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn only_the_recorded_database_is_deleted() {
    let lab = lab_with_available_orders("recorded-only");
    lab.set_reclaim_policy("orders", "Delete");
    lab.until_reason(DATABASE, "orders", "Available");
    let shop = lab.bound_tenant_for("shop", "orders");

    let mut spec = Lab::database_spec("goods");
    spec["reclaimPolicy"] = json!("Delete");
    spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": uid(&shop)});
    lab.create(DATABASE, "goods", &spec);
    lab.until_reason(TENANT, "shop", "Conflict");
    lab.until_reason(DATABASE, "goods", "Conflict");

    lab.delete_and_wait(TENANT, "shop");
    lab.until_gone(DATABASE, "orders");
    let goods = lab.until_reason(DATABASE, "goods", "Released");
    assert_eq!(goods["status"]["release"]["policy"], "Retain", "it was never on record at the Tenant");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_foreign_finalizer_keeps_the_database_releasing() {
    let lab = lab_with_orders_bound_to_shop("foreign-finalizer");
    let both = json!({"metadata": {"finalizers": [names::TENANT_FINALIZER, "example.com/hold"]}});
    lab.patch(TENANT, "shop", &both).unwrap();
    lab.delete(TENANT, "shop");
    lab.until_only_finalizer(TENANT, "shop", "example.com/hold");
    lab.until_phase(DATABASE, "orders", "Releasing");
    lab.assert_invariants();
    lab.remove_finalizers(TENANT, "shop");
    lab.until_gone(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn failed_release_blocks_tenant_deletion() {
    let lab = lab_with_orders_bound_to_shop("release-fails");
    lab.proxy.inject_always("RecordRelease", Fault::Answer(500));
    lab.delete(TENANT, "shop");
    std::thread::sleep(std::time::Duration::from_secs(3));
    let tenant = lab.get(TENANT, "shop");
    assert_eq!(tenant["metadata"]["finalizers"], json!([names::TENANT_FINALIZER]));
    assert!(ready(&tenant).is_some());
    lab.proxy.clear();
    lab.until_gone(TENANT, "shop");
    lab.until_reason(DATABASE, "orders", "Released");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn policy_that_blocks_tenant_deletion_is_reported() {
    let lab = Arc::new(Lab::running("blocking-policy"));
    lab.bound_tenant("shop");
    let policy = "every object needs the label cost-centre".to_owned();
    lab.proxy.inject_always("RemoveTenantFinalizer", Fault::Say(403, policy.clone()));
    lab.delete(TENANT, "shop");
    let text = message(&lab.until_reason(TENANT, "shop", "Releasing"));
    assert!(text.contains(&policy), "{text}");
    lab.proxy.clear();
    lab.until_gone(TENANT, "shop");
    lab.assert_invariants();
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn deleted_before_the_finalizer_is_added() {
        let lab = delete_shop_after_crash("before-finalizer", "AddTenantFinalizer", Lab::kill_before_write);
        assert!(lab.all(DATABASE).is_empty());
    }

    #[test]
    #[ignore = "slow"]
    fn deleted_after_the_finalizer_is_added() {
        let lab = delete_shop_after_crash("after-finalizer", "AddTenantFinalizer", Lab::kill_after_write);
        assert!(lab.all(DATABASE).is_empty());
    }

    #[test]
    #[ignore = "slow"]
    fn killed_after_the_tenants_finalizer_is_removed() {
        assert_release_survives_kill("crash-finalizer", "RemoveTenantFinalizer");
    }

    #[test]
    #[ignore = "slow"]
    fn killed_after_the_database_is_deleted() {
        assert_release_survives_kill("crash-deletion", "DeleteDatabase");
    }
}
