//! Measures how many API requests are needed to bind each Tenant to a Database when many Tenants are created at once.
//!
//! `COVENANT_TEST_TENANTS` sets the number of Tenants (1,000 for a nightly run). The elapsed time is printed but not
//! asserted, because machine load, the test proxy and the invariant checker distort it. To time the real binaries, run
//! `cargo bar medium binding`.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

use harness::lab::{Lab, TENANT, ready};
use harness::wait_until;

/// How many clients create Tenants concurrently.
const USERS: usize = 16;
/// The maximum number of API reads per Tenant, not counting watches. Binding a Tenant to a Database normally takes about
/// five reads. The limit is higher because the controller repeats reads when a watch lags, and after a slow write. On an
/// overloaded machine most writes are slow, so `.ci/run` runs this test alone.
const READS: usize = 10;

fn count() -> usize {
    std::env::var("COVENANT_TEST_TENANTS").ok().and_then(|text| text.parse().ok()).unwrap_or(100)
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "a figure for whoever asks with --nocapture")]
fn binding_costs_at_most_six_writes_and_ten_reads() {
    let lab = Arc::new(Lab::running("many"));
    lab.proxy.exempt_from_lag();
    let count = count();

    lab.until_quiet();
    let reads = lab.proxy.reads();
    let begun = Instant::now();
    // Create the Tenants concurrently, so that creating them does not dominate the measured time.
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

    wait_until("all are bound", || {
        let bound = lab
            .all(TENANT)
            .iter()
            .filter(|tenant| ready(tenant).is_some_and(|(_, why)| why == "BindingComplete"))
            .count();
        bound == count
    });
    println!("{count} Tenants: made in {made:.1?}, bound {:.1?} after the first was made", begun.elapsed());
    lab.assert_invariants();

    let reads = lab.proxy.reads() - reads;
    let mut writes: HashMap<String, usize> = HashMap::new();
    for step in lab.write_steps() {
        *writes.entry(step).or_default() += 1;
    }
    println!("{reads} reads; writes: {writes:?}");

    // The limit of six writes per Tenant does not include Events, or the Leases that reserve database and role names.
    let objects: usize =
        writes.iter().filter(|(step, _)| !step.starts_with("claim-")).map(|(_, count)| count).sum();
    assert!(objects <= 6 * count, "{objects} writes for {count} Tenants: {writes:?}");
    assert!(reads <= READS * count, "{reads} reads for {count} Tenants; run this test alone");

    for step in ["AddTenantFinalizer", "BindDatabase", "RecordBinding", "CompleteBinding"] {
        assert_eq!(writes[step], count, "{step}");
    }
    // There may be more BeginBinding writes than Tenants. On a busy machine, some Tenants get an extra status update while
    // they wait, and the test proxy counts it as BeginBinding.
    assert!(writes["BeginBinding"] >= count, "{writes:?}");
}
