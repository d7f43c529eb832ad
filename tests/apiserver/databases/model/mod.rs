//! A model-based test. It runs random sequences of user actions and outages, and checks the six promises in
//! `docs/details/promises.md`.
//!
//! It treats Covenant as a black box: it reads objects and Secrets, runs `covenant status`, and logs in to PostgreSQL.
//!
//! - `steps` defines the actions and outages, and `draw` generates a sequence of them from a seed.
//! - `state` predicts their result according to the manual.
//! - `run` executes them, with `actions`, `obstacles`, `full_server`, `reader`, `partner`, `restores`, `older_backup` and
//!   `failover`. `faults` makes the controller's requests fail, and `administrator` follows the advice in its messages.
//! - `held_login` keeps a login under way while access ends.
//! - `reopening` re-opens a Database, and `transfers` passes one on to its next Tenant in each of the `ways`.
//! - `unfinished_drop` marks a Database for a drop, and lets a rival ask for it.
//! - `record` tracks *obligations*: effects that a step has requested and that Covenant has yet to produce.
//! - `promises`, `readiness`, `teams`, `former_team`, `grants` and `withheld` check what must always hold, and `waiting` checks
//!   what must eventually happen.
//! - `clients` observes the Secrets and the server for those checks.

mod actions;
mod administrator;
mod clients;
mod coverage;
mod draw;
mod failover;
mod faults;
mod former_team;
mod full_server;
mod grants;
mod held_login;
mod obstacles;
mod older_backup;
mod partner;
mod promises;
mod reader;
mod readiness;
mod record;
mod reopening;
mod restores;
mod run;
mod state;
mod steps;
mod teams;
mod transfers;
mod unfinished_drop;
mod waiting;
mod ways;
mod withheld;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use harness::lab::{DATABASE, TENANT};
use harness::world::{World, majors};

use run::Run;
use steps::Step;

/// The default seeds. Together they have every kind of step, which `coverage` checks, and many different pairs of a request
/// and an obstacle. A change of the weights in `draw` changes the steps of every seed.
const SEEDS: &str = "171808,84590,82530,134873,30398,191388,38433,77925";
const STEPS: usize = 40;

/// The seeds of this run. `COVENANT_TEST_SEEDS` is a list such as `7` or `7,100-139`.
fn seeds() -> Vec<u64> {
    let text = std::env::var("COVENANT_TEST_SEEDS").unwrap_or_else(|_| SEEDS.to_owned());
    let range = |part: &str| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let [first, last] = [first, last].map(|seed| seed.trim().parse().expect("COVENANT_TEST_SEEDS"));
        first..=last
    };
    text.split(',').flat_map(range).collect()
}

/// The minimum number of steps for each seed of this run.
fn step_count() -> usize {
    std::env::var("COVENANT_TEST_STEPS").map_or(STEPS, |count| count.parse().expect("COVENANT_TEST_STEPS"))
}

/// Runs the steps against a new PostgreSQL server. On failure, returns the failed assertion, the steps so far, and the
/// annotations and status of every Tenant and Database.
fn run(steps: &[Step], major: u32) -> Result<(), String> {
    // TLS is off, to make the test's many logins fast.
    let builder = World::builder("model").major(major).without_tls().without_instance();
    let world = Arc::new(builder.inspect_interval(Duration::from_secs(1)).start());
    world.lab.proxy.exempt_from_lag();
    let mut run = Run::start(&world);
    let Err(panic) = catch_unwind(AssertUnwindSafe(|| steps.iter().for_each(|step| run.take(*step)))) else {
        return Ok(());
    };
    let mut lines = vec![panic.downcast_ref::<String>().cloned().unwrap_or_default()];
    lines.extend((1..=run.step).zip(steps).map(|(number, step)| format!("{number:4}  {step:?}")));
    for object in [TENANT, DATABASE].into_iter().flat_map(|kind| run.world.lab.all(kind)) {
        let metadata = &object["metadata"];
        lines.push(format!("{} {} {}", metadata["name"], metadata["annotations"], object["status"]));
    }
    lines.push(format!(
        "roles, with LOGIN and password: {:?}",
        run.last_catalog
            .roles
            .iter()
            .map(|role| (&role.name, role.can_login, role.verifier.is_some()))
            .collect::<Vec<_>>()
    ));
    Err(lines.join("\n"))
}

/// Runs the steps generated from `seed`, prints the result, and returns whether they passed.
#[expect(clippy::print_stdout, reason = "shown when it fails")]
fn passes(seed: u64, major: u32) -> bool {
    let count = step_count();
    let (steps, begun) = (draw::steps(seed, count), Instant::now());
    let result = run(&steps, major);
    let title = format!("seed {seed} on PostgreSQL {major}");
    match &result {
        Ok(()) => println!("{title}: {} steps passed in {:.0?}", steps.len(), begun.elapsed()),
        Err(failure) => println!(
            "{title} FAILED: {failure}\nreplay it: COVENANT_TEST_SEEDS={seed} COVENANT_TEST_STEPS={count} \
             COVENANT_TEST_POSTGRESQL={major} cargo test --test apiserver -- --ignored the_promises_hold"
        ),
    }
    result.is_ok()
}

/// Runs every eighth seed, beginning with the one at `first`. The PostgreSQL versions go to the seeds round-robin.
fn assert_seeds_pass(first: usize) {
    let runs = seeds().into_iter().zip(majors().into_iter().cycle()).skip(first).step_by(8);
    let failed: Vec<u64> =
        runs.filter(|(seed, major)| !passes(*seed, *major)).map(|(seed, _)| seed).collect();
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}

/// Makes one test for each default seed, so that the test runner spreads them over its threads.
macro_rules! parts {
    ($($name:ident = $first:literal),+) => {$(
        #[test]
        #[ignore = "slow"]
        fn $name() {
            super::assert_seeds_pass($first);
        }
    )+};
}

mod the_promises_hold {
    parts!(part_1 = 0, part_2 = 1, part_3 = 2, part_4 = 3, part_5 = 4, part_6 = 5, part_7 = 6, part_8 = 7);
}
