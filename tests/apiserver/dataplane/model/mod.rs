//! Searches for sequences of steps that break one of the five promises on access and data.
//!
//! It knows Covenant only from the manual: it reads objects and Secrets, runs `covenant status`, and logs in. `draw` makes
//! `steps` from a seed, by the `state` that the manual predicts. `run` carries them out, with `faults` for the accidents, and
//! keeps a `record` of what each step asks for. `promises` has what must always hold and `waiting` what must come about; both
//! look through `clients`.

mod clients;
mod draw;
mod faults;
mod promises;
mod record;
mod run;
mod state;
mod steps;
mod waiting;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

use super::world::majors;
use crate::binding::lab::{DATABASE, TENANT};
use run::Run;
use steps::Step;

/// With the weights in `draw`, these reach the errors of the release 54e7fb5: a request that is taken back (1), a former team's
/// value (2), a re-opening with an unused twin (5), a revocation without the store (6), and a drop that a grant blocks (13).
/// Seed 3 restores the cluster.
const SEEDS: &str = "1-3,5,6,13";
const STEPS: usize = 30;

/// The seeds that `COVENANT_TEST_SEEDS` names, as in `7` or `7,100-139`.
fn seeds() -> Vec<u64> {
    let asked = std::env::var("COVENANT_TEST_SEEDS").unwrap_or_else(|_| SEEDS.to_owned());
    let range = |part: &str| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let [first, last] = [first, last].map(|seed| seed.trim().parse().expect("COVENANT_TEST_SEEDS"));
        first..=last
    };
    asked.split(',').flat_map(range).collect()
}

/// Carries out steps on a new server. The error has the broken promise, the steps up to there, and the objects.
fn run(steps: &[Step], major: u32) -> Result<(), String> {
    let mut run = Run::start(major);
    let Err(panic) = catch_unwind(AssertUnwindSafe(|| steps.iter().for_each(|step| run.take(*step)))) else {
        return Ok(());
    };
    let mut lines = vec![panic.downcast_ref::<String>().cloned().unwrap_or_default()];
    lines.extend((1..=run.step).zip(steps).map(|(number, step)| format!("{number:4}  {step:?}")));
    for object in [TENANT, DATABASE].into_iter().flat_map(|kind| run.world.lab.all(kind)) {
        let metadata = &object["metadata"];
        lines.push(format!("{} {} {}", metadata["name"], metadata["annotations"], object["status"]));
    }
    Err(lines.join("\n"))
}

/// Runs a seed, and prints the result.
#[expect(clippy::print_stdout, reason = "shown when it fails")]
fn passes(seed: u64, major: u32) -> bool {
    let count = std::env::var("COVENANT_TEST_STEPS")
        .map_or(STEPS, |count| count.parse().expect("COVENANT_TEST_STEPS"));
    let (steps, begun) = (draw::steps(seed, count), Instant::now());
    let result = run(&steps, major);
    let title = format!("seed {seed} on PostgreSQL {major}");
    match &result {
        Ok(()) => println!("{title}: {} steps passed in {:.0?}", steps.len(), begun.elapsed()),
        Err(failure) => println!(
            "{title} FAILED: {failure}\nreplay it: COVENANT_TEST_SEEDS={seed} COVENANT_TEST_STEPS={count} \
             COVENANT_TEST_POSTGRESQL={major} cargo test --test apiserver -- --ignored dataplane::model"
        ),
    }
    result.is_ok()
}

#[test]
#[ignore = "slow"]
fn the_promises_hold_for_random_sequences() {
    // The seeds take the versions in turn. Two run at a time, because most of a run is waiting.
    let runs = std::sync::Mutex::new(seeds().into_iter().zip(majors().into_iter().cycle()));
    let failures = || -> Vec<u64> {
        let runs = std::iter::from_fn(|| runs.lock().unwrap().next());
        runs.filter(|(seed, major)| !passes(*seed, *major)).map(|(seed, _)| seed).collect()
    };
    let failed = std::thread::scope(|scope| {
        [scope.spawn(failures), scope.spawn(failures)].map(|half| half.join().unwrap())
    });
    assert!(failed.concat().is_empty(), "these seeds failed: {:?}", failed.concat());
}
