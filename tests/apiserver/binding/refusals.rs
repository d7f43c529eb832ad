//! When the API server keeps denying a write, the controller must report that in the status and not retry in a tight loop.

use std::time::Duration;

use harness::fault::{Fault, point};
use harness::lab::{DATABASE, Lab, TENANT, lab_with_available_orders, lab_with_bound_shop, message};
use harness::wait_until;
use serde_json::{Value, json};

/// Waits 10 seconds for the first quick retries to end, then returns the controllers' writes of the next 20 seconds.
fn late_steps(lab: &Lab) -> Vec<String> {
    std::thread::sleep(Duration::from_secs(10));
    let before = lab.write_steps().len();
    std::thread::sleep(Duration::from_secs(20));
    lab.write_steps().split_off(before)
}

fn message_contains(database: &Value, words: &str) -> bool {
    message(database).contains(words)
}

#[test]
#[ignore = "slow"]
fn denied_deletion_is_reported_on_the_database() {
    let (lab, name) = lab_with_bound_shop("refused-deletion");
    lab.set_reclaim_policy(&name, "Delete");
    let refusal = Fault::Say(403, "deletion of databases needs a ticket".to_owned());
    lab.proxy.inject_always("DeleteDatabase", refusal);
    lab.delete_and_wait(TENANT, "shop");
    lab.until(DATABASE, &name, "denied", |database| message_contains(database, "needs a ticket"));
    lab.proxy.clear();
    lab.until_gone(DATABASE, &name);
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn denied_claim_is_reported_on_the_database() {
    let lab = Lab::running("refused-claim");
    lab.fake_verified();
    let refusal = Fault::Say(403, "exceeded quota: leases".to_owned());
    lab.proxy.on_writes(usize::MAX, refusal, |write| point(write).starts_with("claim"));
    lab.database("orders");
    lab.until(DATABASE, "orders", "denied", |database| message_contains(database, "exceeded quota"));
    lab.proxy.clear();
    lab.until_reason(DATABASE, "orders", "Available");
    lab.assert_invariants();
}

/// Simulates a third-party webhook that allows the dry run but denies the real write.
#[test]
#[ignore = "slow"]
fn denial_that_dry_run_misses_causes_no_retry_storm() {
    let lab = Lab::running("refused-dry");
    let refusal = Fault::Say(403, "no cost centre".to_owned());
    lab.proxy.inject_always("BindDatabase", refusal);
    lab.tenant("shop");
    lab.until_reason(TENANT, "shop", "AdmissionDenied");
    let late = late_steps(&lab);
    let tries = late.iter().filter(|step| *step == "BindDatabase").count();
    assert!(tries <= 3, "{late:?}");
}

/// A Database whose Tenant does not exist must become Released, even if `spec.tenantRef.uid` contains `=`, `,` or `\`. These
/// characters have a special meaning in field selectors.
#[test]
#[ignore = "slow"]
fn uid_with_special_characters_does_not_block_release() {
    let lab = Lab::running("odd-uid");
    let mut spec = Lab::database_spec("orders");
    spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": r"kept=, for\shop"});
    lab.create(DATABASE, "orders", &spec);
    lab.until_reason(DATABASE, "orders", "Released");
    lab.assert_invariants();
}

/// After `spec.database` is changed, the Database must report the leftover Lease that still reserves the old name. The
/// reported reason is InstanceIdentityChanged, because the controller cannot tell this case from a recreated Instance.
#[test]
#[ignore = "slow"]
fn corrected_database_reports_its_leftover_lease() {
    let lab = lab_with_available_orders("corrected");
    let mut spec = Lab::database_spec("typo");
    spec["loginRole"] = json!("orders");
    lab.create(DATABASE, "goods", &spec);
    lab.until_reason(DATABASE, "goods", "Conflict");
    lab.patch(DATABASE, "goods", &json!({"spec": {"database": "goods", "loginRole": "goods"}})).unwrap();
    let corrected = lab.until_reason(DATABASE, "goods", "InstanceIdentityChanged");
    assert!(message_contains(&corrected, "If its spec was corrected"), "{}", message(&corrected));
    let lease =
        message(&corrected).split('"').find(|word| word.starts_with("covenant-claim-")).unwrap().to_owned();
    lab.delete_lease(&lease);
    lab.until_reason(DATABASE, "goods", "Available");
    lab.assert_invariants();
    wait_until("both have their claims", || lab.claims().len() == 4);
}
