//! Races while a Tenant is being bound to a Database: Tenants compete for one Database, or an object changes just before the
//! controller's write.

use std::sync::Arc;

use harness::fault::{Fault, Gate};
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, lab_with_available_orders, message, ready, uid};
use harness::{assert_contains, eventually, wait_until};
use serde_json::{Value, json};

/// Waits until the reasons of the Tenants' Ready conditions, when sorted, equal `expected`. Returns the reasons in the order
/// of `tenants`.
fn until_reasons(lab: &Lab, tenants: &[&str], expected: &[&str]) -> Vec<String> {
    eventually(&format!("{tenants:?} are {expected:?}"), || {
        let found: Option<Vec<String>> =
            tenants.iter().map(|name| ready(&lab.find(TENANT, name)?).map(|(_, reason)| reason)).collect();
        let found = found?;
        let mut sorted = found.clone();
        sorted.sort();
        (sorted == expected).then_some(found)
    })
}

/// Creates two Tenants, each with a name and a role, that want the database `orders`. Neither sees the other in time.
pub(super) fn race_for_a_name(lab: &Lab, tenants: [(&str, &str); 2]) {
    let (databases, leases) = (Gate::default(), Gate::default());
    lab.proxy.inject_always("BindDatabase", databases.fault());
    lab.proxy.inject_always("claim-database", leases.fault());
    for (name, role) in tenants {
        let provision = json!({"instanceRef": {"name": "main"}, "database": "orders", "loginRole": role});
        lab.create(TENANT, name, &json!({"provision": provision}));
    }
    // A Tenant that sees the other's Database gives up before it creates its own.
    databases.until_racing("/spec/tenantRef/uid");
    databases.open();
    leases.until_racing("/spec/holderIdentity");
    leases.open();
}

/// Makes two Tenants in different namespaces race for the Database `orders`, by holding the writes until both have seen it
/// as unbound. Returns the winner and the loser.
fn race_for_orders(lab: &Arc<Lab>, first: &str, second: &str) -> (String, String) {
    let gate = Gate::default();
    lab.proxy.inject_always("BindDatabase", gate.fault());
    let other = format!("{}-b", lab.namespace);
    lab.another_namespace(&other);
    let second = format!("{other}/{second}");
    lab.tenant_for(first, "orders");
    lab.tenant_for(&second, "orders");
    gate.until_racing("/spec/tenantRef/uid");
    gate.open();
    let reasons = until_reasons(lab, &[first, &second], &["BindingComplete", "Conflict"]);
    let first_wins = reasons[0] == "BindingComplete";
    if first_wins { (first.to_owned(), second) } else { (second, first.to_owned()) }
}

#[track_caller]
fn assert_unbound(tenant: &Value) {
    assert!(tenant["status"]["databaseRef"].is_null());
    assert_eq!(tenant["status"]["phase"], "Pending", "its target can be edited");
}

#[test]
fn one_tenant_wins_and_the_other_reports_a_conflict() {
    let lab = lab_with_available_orders("one-winner");
    let (winner, loser) = race_for_orders(&lab, "shop", "store");
    lab.until_bound(&winner);
    let loser_now = lab.get(TENANT, &loser);
    assert_unbound(&loser_now);
    let text = message(&loser_now);
    assert!(text.starts_with("Covenant cannot bind PostgreSQLDatabase \"orders\": "), "{text}");
    assert!(!text.contains(winner.rsplit('/').next().unwrap()), "it names nobody: {text}");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn deleting_the_loser_leaves_the_database() {
    let lab = lab_with_available_orders("loser-deleted");
    let (winner, loser) = race_for_orders(&lab, "shop", "store");
    lab.set_reclaim_policy("orders", "Delete");
    lab.delete_and_wait(TENANT, &loser);
    lab.until_bound(&winner);
    lab.assert_invariants();
    assert!(lab.get(DATABASE, "orders")["metadata"]["deletionTimestamp"].is_null());
}

#[test]
#[ignore = "slow"]
fn the_loser_gets_the_database_only_once_it_is_reopened() {
    let lab = lab_with_available_orders("loser-rebinds");
    let (winner, loser) = race_for_orders(&lab, "shop", "store");
    let first = uid(&lab.get(TENANT, &winner));
    lab.delete_and_wait(TENANT, &winner);
    lab.until_reason(DATABASE, "orders", "Released");
    let waiting = lab.until_reason(TENANT, &loser, "NotAvailable");
    assert_unbound(&waiting);
    lab.assert_invariants();
    lab.reopen("orders", &first).unwrap();
    lab.until_bound(&loser);
    let database = lab.get(DATABASE, "orders");
    assert_eq!(database["status"]["lastRelease"]["tenantRef"]["uid"], first);
    assert!(database["status"]["release"].is_null());
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn the_loser_stays_unbound_if_the_database_is_deleted_with_the_winner() {
    let lab = lab_with_available_orders("winner-deleted");
    let (winner, loser) = race_for_orders(&lab, "shop", "store");
    lab.set_reclaim_policy("orders", "Delete");
    lab.delete(TENANT, &winner);
    lab.until_gone(DATABASE, "orders");
    let waiting = lab.until_reason(TENANT, &loser, "NotAvailable");
    assert_unbound(&waiting);
    lab.assert_invariants();
    assert!(lab.all(DATABASE).is_empty(), "nothing is recreated");
}

#[test]
#[ignore = "slow"]
fn same_name_in_another_namespace_is_a_different_tenant() {
    let lab = lab_with_available_orders("same-name");
    let (winner, loser) = race_for_orders(&lab, "shop", "shop");
    lab.until_bound(&winner);
    assert_unbound(&lab.get(TENANT, &loser));
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn two_replicas_create_one_database_per_tenant_without_a_conflict() {
    let lab = Arc::new(Lab::running("two-replicas"));
    let second = lab.second_replica();
    lab.bound_tenants("shop", 5);
    lab.assert_invariants();
    assert_eq!(lab.all(DATABASE).len(), 5);
    let events = lab.events();
    assert!(
        !events.iter().any(|event| event["reason"] == "Conflict"),
        "a Tenant must not conflict with its own Database: {events:?}"
    );
    second.stop();
}

#[test]
#[ignore = "slow"]
fn binding_keeps_a_concurrent_label_and_corrects_a_forged_status() {
    let lab = lab_with_available_orders("changed-meanwhile");
    lab.just_before("BindDatabase", |lab| {
        lab.patch(DATABASE, "orders", &json!({"metadata": {"labels": {"a": "b"}}})).unwrap();
    });
    lab.just_before("BindDatabase", |lab| {
        lab.patch_status(DATABASE, "orders", &json!({"tenant": "forged/one"}));
    });
    lab.tenant_for("shop", "orders");
    lab.until_both_bound("shop");
    lab.assert_invariants();
    let database = lab.get(DATABASE, "orders");
    assert_eq!(database["metadata"]["labels"]["a"], "b");
    assert_eq!(database["status"]["tenant"], format!("{}/shop", lab.namespace));
}

#[test]
#[ignore = "slow"]
fn a_database_that_is_no_longer_verified_is_not_bound() {
    let lab = lab_with_available_orders("unverified");
    lab.just_before("BindDatabase", |lab| lab.fake_unverified("orders"));
    lab.tenant_for("shop", "orders");
    wait_until("the binding was sent", || lab.has_sent("BindDatabase"));
    lab.until_reason(TENANT, "shop", "NotAvailable");
    assert!(lab.get(DATABASE, "orders")["spec"]["tenantRef"].is_null());
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn an_instance_recreated_during_binding_is_reported_as_changed() {
    let lab = lab_with_available_orders("instance-recreated");
    lab.just_before("BindDatabase", |lab| {
        lab.force_delete(INSTANCE, "main");
        lab.patch_if_there(INSTANCE, "main", &json!({"metadata": {"finalizers": null}}));
        lab.instance("main");
    });
    lab.tenant_for("shop", "orders");
    lab.until_reason(DATABASE, "orders", "InstanceIdentityChanged");
    lab.assert_invariants();
    let tenant = lab.get(TENANT, "shop");
    assert!(ready(&tenant).is_some_and(|(status, _)| status == "False"));
}

#[test]
#[ignore = "slow"]
fn binding_decision_uses_live_reads() {
    let lab = lab_with_available_orders("stale-cache");
    lab.proxy.pause_watch("postgresqldatabases");
    // The stranger does not exist, so the Database would be released at once, which ends the Conflict.
    lab.proxy.inject_always("RecordRelease", Fault::FailBefore);
    let stranger = json!({"spec": {"tenantRef": {"namespace": "other", "name": "store", "uid": "0000"}}});
    lab.patch(DATABASE, "orders", &stranger).unwrap();
    lab.tenant_for("shop", "orders");
    lab.until_reason(TENANT, "shop", "Conflict");
    assert!(!lab.has_sent("BindDatabase"), "{:?}", lab.write_steps());
    lab.proxy.clear();
    lab.proxy.resume_watch("postgresqldatabases");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn provisioned_database_cannot_be_claimed_by_another_tenant() {
    let lab = Arc::new(Lab::running("created-bound"));
    let gate = Gate::default();
    lab.proxy.inject_always("CompleteBinding", gate.fault());
    let shop = lab.tenant("shop");
    gate.until_holding();
    lab.tenant_for("thief", &format!("tenant-{}", uid(&shop)));
    lab.until_reason(TENANT, "thief", "Conflict");
    assert!(lab.get(TENANT, "shop")["status"]["databaseRef"].is_null(), "the binding is still incomplete");
    gate.open();
    lab.until_bound("shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn the_database_is_deleted_before_the_tenant_records_it() {
    let lab = lab_with_available_orders("deleted-unrecorded");
    lab.proxy.inject_once("BindDatabase", lab.kill_after_write());
    lab.tenant_for("shop", "orders");
    lab.until_killed();
    lab.delete(DATABASE, "orders");
    lab.start();
    lab.until_gone(DATABASE, "orders");
    let tenant = lab.until_reason(TENANT, "shop", "NotAvailable");
    assert_unbound(&tenant);
    lab.assert_invariants();
    assert!(!lab.has_sent("CompleteBinding"), "{:?}", lab.write_steps());
}

#[test]
#[ignore = "slow"]
fn two_databases_that_name_one_tenant_report_a_conflict_and_are_kept() {
    let lab = Arc::new(Lab::new("two-databases"));
    lab.instance("main");
    let shop = lab.tenant_for("shop", "orders");
    for name in ["orders", "goods"] {
        let mut spec = Lab::database_spec(name);
        spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": uid(&shop)});
        lab.create(DATABASE, name, &spec);
    }

    lab.start();
    let tenant = lab.until_reason(TENANT, "shop", "Conflict");
    assert_contains(&message(&tenant), &["orders", "goods"]);
    for name in ["orders", "goods"] {
        let database = lab.until_reason(DATABASE, name, "Conflict");
        assert!(database["metadata"]["deletionTimestamp"].is_null());
        assert_eq!(database["spec"]["tenantRef"]["uid"], uid(&shop));
    }
    lab.assert_invariants();
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn two_new_databases_want_one_name_on_the_server() {
        let lab = Arc::new(Lab::running("server-name-race"));
        race_for_a_name(&lab, [("first", "orders"), ("second", "orders")]);
        let reasons = until_reasons(&lab, &["first", "second"], &["BindingComplete", "Conflict"]);
        let loser = if reasons[0] == "Conflict" { "first" } else { "second" };
        assert_unbound(&lab.get(TENANT, loser));
        wait_until("what was made for the loser is gone", || lab.all(DATABASE).len() == 1);
        lab.assert_invariants();
    }

    #[test]
    #[ignore = "slow"]
    fn the_database_is_deleted_before_it_is_bound() {
        let lab = lab_with_available_orders("deleted-unbound");
        lab.just_before("BindDatabase", |lab| lab.delete(DATABASE, "orders"));
        lab.tenant_for("shop", "orders");
        lab.until_gone(DATABASE, "orders");
        let tenant = lab.until_reason(TENANT, "shop", "NotAvailable");
        assert_unbound(&tenant);
        lab.assert_invariants();
    }

    #[test]
    #[ignore = "slow"]
    fn fifty_tenants_race_for_one_database() {
        let lab = lab_with_available_orders("fifty-tenants");
        let names: Vec<String> = (0..50).map(|number| format!("shop{number}")).collect();
        for name in &names {
            lab.tenant_for(name, "orders");
        }
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let mut expected = vec!["BindingComplete"];
        expected.extend(["Conflict"; 49]);
        until_reasons(&lab, &names, &expected);
        lab.assert_invariants();
        let steps = lab.write_steps();
        assert!(steps.len() <= 4 * 50, "{} writes", steps.len());
        assert_eq!(steps.iter().filter(|step| *step == "CompleteBinding").count(), 1);
    }
}
