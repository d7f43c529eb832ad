//! Generates a world with crashing Pods and its steps from a seed. Each episode begins and ends with all workloads at rest.

use super::super::common::{AGENT, DB, LEDGER, MAIL, Name, Password, WEB, WORKER};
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
        replicas: random.pick(&[1, 2]),
        has_probes: random.below(2) == 0,
        own_min_ready: random.pick(&[None, None, None, Some(0), Some(1), Some(1)]),
        passwords: [DB, MAIL].map(|name| (name, vec![Password::Good])).into(),
        ..World::default()
    };

    let mut steps = Vec::new();
    for _ in 0..EPISODES {
        let (secret, other) = random.pick(&[(DB, MAIL), (DB, MAIL), (MAIL, DB)]);
        steps.extend(change(&mut random, &world, secret, Password::Wrong));
        steps.push(Step::AwaitCrash(secret));

        // At most one of these happens. After either, the other or a second undo would roll out the wrong password unguarded.
        let rollout = random.pick(&[Step::Undo(secret), Step::Undo(secret), Step::ReleaseMeanwhile(secret)]);
        let choices = [rollout, Step::Write(other, Password::Good), Step::CrashLeader];
        let mut meanwhile = vec![random.pick(&choices), random.pick(&choices)];
        meanwhile.dedup();
        steps.extend(meanwhile.into_iter().flat_map(|step| [step, Step::Pause]));

        let correction = random.pick(&[Password::Good, Password::Good, Password::Revoking]);
        steps.extend(change(&mut random, &world, secret, correction));
        if random.below(3) == 0 {
            steps.push(Step::CrashLeader);
        }
        steps.push(Step::Settle);
    }
    (world, steps)
}

/// A write, which a release may come with. The release's Pods start before or after Covenant has seen the write.
fn change(random: &mut Random, world: &World, secret: Name, password: Password) -> Vec<Step> {
    let listed = world.workloads_of(secret);
    let any = random.pick(listed);
    let release = Step::Release(random.pick(&[listed[0], listed[0], any]));
    let write = Step::Write(secret, password);
    match random.below(4) {
        0 => vec![release, write],
        1 => vec![write, release],
        _ => vec![write],
    }
}
