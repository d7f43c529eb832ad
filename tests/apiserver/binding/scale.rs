//! Many at once: what a binding costs, however many there are.
//!
//! `COVENANT_TEST_TENANTS` says how many (1,000 for a night's run). The time is printed, not judged: a busy machine proves
//! nothing by being slow, and the rig and the judge are in the way. `cargo bar medium binding` judges it on processes as they are shipped.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

use super::lab::{Lab, TENANT, ready};
use crate::support::eventually;

/// How many make Tenants at the same time.
const USERS: usize = 16;
/// The reads of one binding, watches apart. Undisturbed there are five: the Tenant, the place of its Database, then the Database
/// with its Tenant, and a share in reads of the Instance and the namespace. Where a watch lags behind, some are made twice.
const READS: usize = 10;

fn count() -> usize {
    std::env::var("COVENANT_TEST_TENANTS").ok().and_then(|text| text.parse().ok()).unwrap_or(100)
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "a figure for whoever asks with --nocapture")]
fn a_binding_costs_at_most_six_writes_and_few_reads_however_many_there_are() {
    let lab = Arc::new(Lab::running("many"));
    let count = count();
    lab.quiet();
    let reads = lab.rig.reads();
    let begun = Instant::now();
    // As many users at once as a cluster has, so that making them is not what takes the time.
    std::thread::scope(|scope| {
        for user in 0..USERS {
            let lab = &lab;
            scope.spawn(move || {
                for number in (user..count).step_by(USERS) {
                    lab.tenant(&format!("shop{number}"));
                }
            });
        }
    });
    let made = begun.elapsed();
    eventually("all are bound", || {
        let bound = lab
            .all(TENANT)
            .iter()
            .filter(|tenant| ready(tenant).is_some_and(|(_, why)| why == "BindingComplete"))
            .count();
        (bound == count).then_some(())
    });
    println!("{count} Tenants: made in {made:.1?}, bound {:.1?} after the first was made", begun.elapsed());
    lab.check();
    let reads = lab.rig.reads() - reads;
    let mut writes: HashMap<String, usize> = HashMap::new();
    for step in lab.steps() {
        *writes.entry(step).or_default() += 1;
    }
    println!("{reads} reads; writes: {writes:?}");
    // Claims are Leases and stand apart, as Events do.
    let objects: usize =
        writes.iter().filter(|(step, _)| !step.starts_with("claim-")).map(|(_, count)| count).sum();
    assert!(objects <= 6 * count, "{objects} writes for {count} Tenants: {writes:?}");
    assert!(reads <= READS * count, "{reads} reads for {count} Tenants");
    for step in ["AddTenantFinalizer", "BindDatabase", "RecordBinding", "CompleteBinding"] {
        assert_eq!(writes[step], count, "{step}");
    }
    // A Tenant that waits says why: on a busy machine some wait, and a status that says so looks like BeginBinding from outside.
    assert!(writes["BeginBinding"] >= count, "{writes:?}");
}
