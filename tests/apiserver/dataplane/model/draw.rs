//! Generates a random sequence of test steps from a seed. The choice is weighted towards one of the two databases, and
//! towards steps that advance its lifecycle. Even a short run therefore reaches the late stages.

use super::state::{Database, Stage, State};
use super::steps::{Action, Annotation, Name, Outage, Policy, Rotation, Step};

/// Generates at least `count` steps. Extra steps are appended until no outage is active and no credential is missing.
pub fn steps(seed: u64, count: usize) -> Vec<Step> {
    let (mut random, mut state, mut steps) = (Random(seed), State::default(), Vec::new());
    loop {
        let step = match Name::ALL.into_iter().find(|name| state[*name].lacks_credential) {
            // The credential was lost, so request a revocation next, as the manual recommends.
            Some(name) => {
                let annotation =
                    random.pick(&[(1, Annotation::TenantRevoke), (1, Annotation::DatabaseRevoke)]);
                Step::On(name, request(&state[name], annotation, &mut random))
            }
            None if steps.len() < count => next(&state, &mut random),
            None if state.outage.is_some() => Step::Recover,
            None => return steps,
        };
        state.apply(step);
        steps.push(step);
    }
}

/// A SplitMix64 generator. It is implemented here so that a dependency update cannot change the steps that a seed produces.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: u32) -> u32 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        u32::try_from((mixed ^ (mixed >> 31)) % u64::from(limit)).unwrap()
    }

    fn coin(&mut self) -> bool {
        self.below(2) == 0
    }

    fn pick<T: Copy>(&mut self, weighted: &[(u32, T)]) -> T {
        let mut left = self.below(weighted.iter().map(|(weight, _)| weight).sum());
        for (weight, choice) in weighted {
            match left.checked_sub(*weight) {
                Some(rest) => left = rest,
                None => return *choice,
            }
        }
        unreachable!("the number is below the sum of the weights")
    }
}

const fn when(is_possible: bool, weight: u32) -> u32 {
    if is_possible { weight } else { 0 }
}

fn next(state: &State, random: &mut Random) -> Step {
    let mut choices = Vec::new();
    for (name, factor) in [(Name::Shop, 4), (Name::Blog, 1)] {
        let actions = actions(state, name, random).into_iter();
        choices.extend(actions.map(|(weight, action)| (weight * factor, Step::On(name, action))));
    }
    let (is_healthy, is_running) = (state.outage.is_none(), state.outage != Some(Outage::Controller));
    // Allow a restore from a backup only if every Database has a Tenant. After a restore, the test binds each Database to
    // its Tenant again.
    let can_restore = state[Name::Shop].stage == Stage::Bound
        && matches!(state[Name::Blog].stage, Stage::Bound | Stage::Absent);
    let is_in_use = state[Name::Shop].stage != Stage::Absent;
    choices.extend([
        (
            when(is_healthy && can_restore, 16),
            Step::Restore { status: random.coin(), credentials: random.coin() },
        ),
        (
            when(is_healthy && is_in_use, 15),
            Step::Lose(Outage::Store { after_writes: random.below(4).saturating_sub(1) }),
        ),
        (when(is_healthy && is_in_use, 11), Step::Lose(Outage::Server)),
        (when(is_healthy && is_in_use, 4), Step::Lose(Outage::Controller)),
        (when(!is_healthy, 100), Step::Recover),
        (when(is_running && is_in_use, if is_healthy { 4 } else { 16 }), Step::Restart),
        (when(is_running, 20), Step::Crash { at_write: 1 + random.below(6), is_applied: random.coin() }),
    ]);
    random.pick(&choices)
}

fn actions(state: &State, name: Name, random: &mut Random) -> Vec<(u32, Action)> {
    let (database, is_healthy) = (&state[name], state.outage.is_none());
    let is_running = state.outage != Some(Outage::Controller);
    let rotation = random.pick(&[(2, Rotation::Off), (6, Rotation::On), (1, Rotation::WithMaxOverlap)]);
    let mut actions = vec![(when(database.pods > 0, 7), Action::StopPod)];
    match database.stage {
        Stage::Available if database.is_delayed => actions.push((20, Action::Bind(rotation))),
        _ if database.is_delayed => {}
        Stage::Absent => actions.push((60, Action::Create(rotation))),
        Stage::Dropping => actions.push((when(is_healthy, 30), Action::DropOwned)),
        Stage::Released => actions.extend([(22, Action::Reopen), (when(is_running, 11), Action::HandBack)]),
        Stage::Available => actions.extend([(36, Action::Bind(rotation)), (3, Action::DeleteDatabase)]),
        Stage::Bound => {
            let rotates = database.rotation != Rotation::Off;
            let can_grant = is_healthy && !database.has_grant && state[name.other()].stage == Stage::Bound;
            actions.extend([
                (when(rotates, 14), request(database, Annotation::TenantRotate, random)),
                (if is_healthy { 6 } else { 20 }, request(database, Annotation::TenantRevoke, random)),
                (when(rotation != database.rotation, 10), Action::SetRotation(rotation)),
                (when(database.pods < 2, 6), Action::StartPod { with_session: random.coin() }),
                (when(can_grant, 5), Action::ReceiveGrant),
                (8, Action::DeleteTenant(Policy::Retain)),
                (if database.has_grant { 4 } else { 1 }, Action::DeleteTenant(Policy::Delete)),
            ]);
        }
    }
    if database.is_delayed || matches!(database.stage, Stage::Absent | Stage::Dropping) {
        return actions;
    }
    for annotation in [Annotation::DatabaseRotate, Annotation::DatabaseRevoke] {
        actions.push((if is_healthy { 2 } else { 8 }, request(database, annotation, random)));
    }
    for annotation in Annotation::ALL {
        let values = database.values(annotation);
        let exists = database.stage == Stage::Bound || !annotation.is_on_tenant();
        let (to, restart) = (values.previous.filter(|_| random.coin()), is_running && random.coin());
        let weight = when(exists && values.may_be_waiting, if is_healthy { 6 } else { 60 });
        actions.push((weight, Action::TakeBack { annotation, to, restart }));
    }
    actions
}

/// Picks a value for a new `rotate` or `revoke` annotation. The numbers are small on purpose, so that they often repeat a
/// value that a Tenant or the Database used earlier.
fn request(database: &Database, annotation: Annotation, random: &mut Random) -> Action {
    let recent = &database.values(annotation).recent;
    let skipped = usize::from(random.below(4) == 0);
    Action::Request(annotation, (1..).filter(|value| !recent.contains(value)).nth(skipped).unwrap())
}
