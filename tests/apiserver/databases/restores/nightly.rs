//! Counts the requests that a restore and a restart cause on the API server. `cargo bar medium restore` measures the time.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, TENANT};
use harness::wait_until;
use harness::world::backup::{CREDENTIALS, back_up, lose, restore};
use harness::world::{World, new_database};

/// The number of requests that the backend may have in flight.
const LIMIT: usize = 16;

fn create_tenants(world: &World, count: usize) -> Vec<String> {
    let tenants: Vec<String> = (0..count).map(|number| format!("team{number}")).collect();
    for tenant in &tenants {
        world.lab.create(TENANT, tenant, &new_database());
    }
    for tenant in &tenants {
        world.lab.until_reason(TENANT, tenant, "Ready");
    }
    world.lab.until_quiet();
    tenants
}

/// The API server goes through the whole collection for each list, even with a field selector. So a list for each Database
/// would make a restore quadratic.
#[test]
#[ignore = "slow"]
fn a_restore_needs_no_list_for_each_database() {
    let world = World::new("linear");
    let lab = &world.lab;
    let tenants = create_tenants(&world, 4);
    let backup = back_up(&world);

    // After the second restore, the markers name Databases that the backup knows nothing of. Each of the two connections
    // may look for them once.
    for allowed in [0, 2] {
        world.kill();
        lose(&world, &back_up(&world));
        world.start();

        let is_list =
            |read: &Request| matches!(read.resource()[..], ["postgresqldatabases" | "postgresqltenants"]);
        // The zero delay only counts the lists.
        let lists = lab.proxy.on_reads(usize::MAX, Fault::Delay(Duration::ZERO), is_list);

        restore(&world, &backup);
        for database in lab.all(DATABASE) {
            let name = database["metadata"]["name"].as_str().unwrap();
            lab.follow(&world.until_message(DATABASE, name, "covenant hand-back"), "hand-back");
        }
        for tenant in &tenants {
            lab.until_reason(TENANT, tenant, "Ready");
        }

        assert!(lab.proxy.hits(lists) <= allowed, "{} lists", lab.proxy.hits(lists));
        lab.proxy.clear();
    }
}

#[test]
#[ignore = "slow"]
fn a_restart_reads_a_limited_number_of_credentials_at_once() {
    let world = World::new("limited");
    let lab = &world.lab;
    let tenants = create_tenants(&world, LIMIT + 2);
    world.kill();

    // A slow API server lets the reads pile up.
    let (waiting, most) = (AtomicUsize::new(0), Arc::new(AtomicUsize::new(0)));
    let record = most.clone();
    let slow = Fault::First(Arc::new(move || {
        record.fetch_max(waiting.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
        std::thread::sleep(Duration::from_millis(700));
        waiting.fetch_sub(1, Ordering::SeqCst);
    }));
    let reads = lab.proxy.on_reads(2 * tenants.len(), slow, |read| read.target.contains(CREDENTIALS));

    world.start();
    wait_until("each Database and Tenant has read its credential", || {
        lab.proxy.hits(reads) == 2 * tenants.len()
    });
    world.rotate_through_database(&tenants[0], "1");

    let most = most.load(Ordering::SeqCst);
    assert!((2..=LIMIT).contains(&most), "{most} reads at once");
}
