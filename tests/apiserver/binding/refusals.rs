//! What the API server refuses for good: it is said where a person looks, and is not tried again and again.

use std::time::Duration;

use serde_json::{Value, json};

use super::lab::{DATABASE, Lab, TENANT, message, with_orders, with_shop};
use crate::fault::{Fault, point};
use crate::support::eventually;

/// The steps within some seconds, once the first tries are over.
fn late_steps(lab: &Lab) -> Vec<String> {
    std::thread::sleep(Duration::from_secs(10));
    let before = lab.steps().len();
    std::thread::sleep(Duration::from_secs(20));
    lab.steps().split_off(before)
}

fn says(database: &Value, words: &str) -> bool {
    message(database).contains(words)
}

#[test]
#[ignore = "slow"]
fn a_refused_deletion_by_policy_is_said_by_the_database() {
    let (lab, name) = with_shop("refused-deletion");
    lab.patch(DATABASE, &name, &json!({"spec": {"reclaimPolicy": "Delete"}})).unwrap();
    let refusal = Fault::Say(403, "deletion of databases needs a ticket".to_owned());
    lab.rig.on(usize::MAX, refusal, |write| point(write) == "DeleteDatabase");
    lab.delete(TENANT, "shop");
    lab.until_gone(TENANT, "shop");
    lab.until(DATABASE, &name, "told", |database| says(database, "needs a ticket"));
    lab.rig.clear();
    lab.until_gone(DATABASE, &name);
    lab.check();
}

#[test]
#[ignore = "slow"]
fn a_refused_claim_is_said_by_the_database() {
    let lab = Lab::running("refused-claim");
    lab.verified();
    let refusal = Fault::Say(403, "exceeded quota: leases".to_owned());
    lab.rig.on(usize::MAX, refusal, |write| point(write).starts_with("claim"));
    lab.database("orders");
    lab.until(DATABASE, "orders", "told", |database| says(database, "exceeded quota"));
    lab.rig.clear();
    lab.until_reason(DATABASE, "orders", "Available");
    lab.check();
}

/// Some webhooks let every dry run pass.
#[test]
#[ignore = "slow"]
fn a_refusal_that_no_dry_run_meets_makes_no_storm() {
    let lab = Lab::running("refused-dry");
    let refusal = Fault::Say(403, "no cost centre".to_owned());
    lab.rig.on(usize::MAX, refusal, |write| point(write) == "BindDatabase");
    lab.tenant("shop");
    lab.until_reason(TENANT, "shop", "AdmissionDenied");
    let late = late_steps(&lab);
    let tries = late.iter().filter(|step| *step == "BindDatabase").count();
    assert!(tries <= 3, "{late:?}");
}

/// `spec.tenantRef.uid` may hold any letters, also those that end the value of a field selector.
#[test]
#[ignore = "slow"]
fn a_uid_of_odd_letters_holds_up_nothing() {
    let lab = Lab::running("odd-uid");
    let mut spec = Lab::database_spec("orders");
    spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": r"kept=, for\shop"});
    lab.create(DATABASE, "orders", &spec);
    lab.until_reason(DATABASE, "orders", "Released");
    lab.check();
}

/// The claim on the name before a correction is left, and nobody can tell it from one on an Instance that was recreated.
#[test]
#[ignore = "slow"]
fn a_corrected_database_says_which_lease_is_left() {
    let lab = with_orders("corrected");
    let mut spec = Lab::database_spec("typo");
    spec["loginRole"] = json!("orders");
    lab.create(DATABASE, "goods", &spec);
    lab.until_reason(DATABASE, "goods", "Conflict");
    lab.patch(DATABASE, "goods", &json!({"spec": {"database": "goods", "loginRole": "goods"}})).unwrap();
    let told = lab.until_reason(DATABASE, "goods", "InstanceIdentityChanged");
    assert!(says(&told, "left from names that were corrected"), "{}", message(&told));
    let lease =
        message(&told).split('"').find(|word| word.starts_with("covenant-claim-")).unwrap().to_owned();
    lab.delete_lease(&lease);
    lab.until_reason(DATABASE, "goods", "Available");
    lab.check();
    eventually("both have their claims", || (lab.claims().len() == 4).then_some(()));
}
