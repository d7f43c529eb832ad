//! Generates an untidy world and its steps from a seed. Each episode changes the troubles, and then the password.

use std::collections::BTreeSet;

use super::super::common::{LEDGER, Name, Password, WEB, WORKER};
use super::super::random::Random;
use super::world::{DEADLINE_SECONDS, Read, Step, Trouble, Workload, World};

const EPISODES: usize = 5;
/// After this time, the controller repeats a failed read.
const RETRY_SECONDS: u32 = 10;

/// Returns the first state of the world, and its steps. The last ones end all troubles, and bring a good password.
pub fn run(seed: u64) -> (World, Vec<Step>) {
    let mut random = Random(seed);
    let first = world(&mut random);
    let mut draw = Draw { random, reads: Random(seed ^ 2), world: first.clone(), steps: Vec::new() };
    for _ in 0..EPISODES {
        draw.disturb();
        draw.change_password();
        draw.push(Step::Settle);
    }
    for step in draw.remedies() {
        draw.push(step);
    }
    draw.push(Step::Write(Password::Good, None));
    draw.push(Step::Settle);
    (first, draw.steps)
}

fn world(random: &mut Random) -> World {
    let order = random.pick(&[[WEB, WORKER, LEDGER], [WORKER, WEB, LEDGER]]);
    let workload = |name| Workload {
        name,
        replicas: if name == WORKER { 3 } else { random.pick(&[1, 2]) },
        recreates: name == WEB && random.below(2) == 0,
        // A StatefulSet does not replace a Pod that runs and stays unready. The manual tells a person to delete it.
        crashes: name == LEDGER || random.below(2) == 0,
        has_proxy: random.below(2) == 0,
        release: 0,
        troubles: BTreeSet::new(),
    };
    World { workloads: order.map(workload).into(), passwords: vec![Password::Good], first_open: 0 }
}

struct Draw {
    random: Random,
    /// Draws the refused reads, which thus have no influence on a seed's other steps.
    reads: Random,
    world: World,
    steps: Vec<Step>,
}

impl Draw {
    fn disturb(&mut self) {
        // Troubles that pile up would soon excuse everything.
        for step in self.remedies() {
            if self.random.below(2) == 0 {
                self.push(step);
            }
        }
        let deployment = self.deployment();
        let any = self.random.pick(&[WEB, WORKER, LEDGER]);
        let scaling = self.scaling(&[0, 1, 2]);
        let step = self.random.pick(&[
            Step::Begin(WORKER, Trouble::FullNodes),
            Step::Begin(deployment, Trouble::FullNodes),
            Step::Begin(any, Trouble::DeadNode),
            Step::Begin(any, Trouble::SlowStart),
            Step::Begin(any, Trouble::Refusal),
            scaling,
        ]);
        if !matches!(step, Step::Begin(name, trouble) if self.world.workload(name).has(trouble)) {
            self.push(step);
        }
    }

    fn change_password(&mut self) {
        let deployment = self.deployment();
        let release = self.random.pick(&[None, Some(deployment)]);
        let kind = self.random.below(6);
        let is_wrong = kind > 3;
        let is_throttled = self.reads.below(4) < if is_wrong { 3 } else { 1 };
        if is_throttled {
            // The first workload is the one that must stop a wrong value.
            let name = if is_wrong { self.world.workloads[0].name } else { deployment };
            let read =
                self.reads.pick(&[Read::Secret, Read::Deployment(name), Read::Pods(name), Read::Pods(name)]);
            self.push(Step::Throttle(read));
        }
        match kind {
            0 => self.push(Step::Write(Password::Good, release)),
            1 => {
                self.push(Step::Write(Password::Good, None));
                self.push(Step::Settle);
                self.push(Step::CloseOldLogins);
            }
            2 => {
                // The revocation meets a restart for the earlier change.
                self.push(Step::Write(Password::Good, None));
                let pause = Step::Pause(2 + self.random.below(6));
                self.push(pause);
                self.push(Step::Write(Password::Revoking, None));
            }
            3 => self.push(Step::Write(Password::Revoking, release)),
            _ => {
                self.push(Step::Write(Password::Wrong, release));
                if is_throttled {
                    self.push(Step::Pause(RETRY_SECONDS));
                }
                // The value gets the time to move on: a release and then a restart can each miss a deadline.
                self.push(Step::Pause(if release.is_some() { DEADLINE_SECONDS + 6 } else { 6 }));
                // Scaling to zero would end a hold, as the manual says.
                let scaling = self.scaling(&[1, 2]);
                if self.random.below(2) == 0 {
                    self.push(scaling);
                }
                self.push(Step::Pause(DEADLINE_SECONDS));
                self.push(Step::Write(Password::Good, None));
            }
        }
    }

    fn deployment(&mut self) -> Name {
        self.random.pick(&[WEB, WORKER])
    }

    fn scaling(&mut self, sizes_of_web: &[usize]) -> Step {
        let web = Step::Scale(WEB, self.random.pick(sizes_of_web));
        let worker = Step::Scale(WORKER, self.random.pick(&[3, 4]));
        self.random.pick(&[web, worker])
    }

    /// The steps that each end one trouble.
    fn remedies(&self) -> Vec<Step> {
        let mut steps = Vec::new();
        for workload in &self.world.workloads {
            steps.extend(workload.troubles.iter().map(|trouble| Step::End(workload.name, *trouble)));
        }
        steps
    }

    fn push(&mut self, step: Step) {
        self.world.apply(step);
        self.steps.push(step);
    }
}
