//! Generates a world without probes and its steps from a seed. Each episode begins and ends with all workloads at rest.

use super::super::common::{AGENT, DB, LEDGER, MAIL, Password, WEB, WORKER};
use super::super::random::Random;
use super::world::{Step, World};

const EPISODES: usize = 3;

/// Returns the first state of the world, and its steps.
pub fn run(seed: u64) -> (World, Vec<Step>) {
    let mut random = Random(seed);
    let world = World {
        order: random.pick(&[
            [WEB, WORKER, LEDGER, AGENT],
            [WEB, LEDGER, AGENT, WORKER],
            [WORKER, WEB, AGENT, LEDGER],
        ]),
        recreates: random.below(3) == 0,
        passwords: [DB, MAIL].map(|name| (name, vec![Password::Good])).into(),
    };

    let mut steps = Vec::new();
    for _ in 0..EPISODES {
        let (secret, other) = random.pick(&[(DB, MAIL), (DB, MAIL), (MAIL, DB)]);
        steps.extend([Step::Write(secret, Password::Wrong), Step::AwaitCrash]);
        let choices = [Step::Undo(secret), Step::Write(other, Password::Good), Step::CrashLeader];
        let mut meanwhile = vec![random.pick(&choices), random.pick(&choices)];
        // A second undo would be a person's own rollout of the wrong password.
        meanwhile.dedup();
        steps.extend(meanwhile.into_iter().flat_map(|step| [step, Step::Pause]));

        steps.push(Step::Write(secret, random.pick(&[Password::Good, Password::Good, Password::Revoking])));
        if random.below(3) == 0 {
            steps.push(Step::CrashLeader);
        }
        steps.push(Step::Settle);
    }
    (world, steps)
}
