//! Generates a random sequence of test steps from a seed. The choice is weighted towards one of the two databases, towards
//! steps that advance its lifecycle, and towards requests that meet an obstacle. Even a short run therefore reaches the late
//! stages.

mod absences;
mod grants;
mod overlaps;
mod rollbacks;
mod successors;
mod transfers;
mod unfinished_drops;

use super::state::{Database, Stage, State};
use super::steps::{
    Access, Action, Annotation, Application, Damage, Name, Outage, Policy, Remedy, Rotation, Scope, Step,
};

/// Generates at least `count` steps. Extra steps remove the obstacles that are left, so that every request can finish.
pub fn steps(seed: u64, count: usize) -> Vec<Step> {
    let (mut random, mut state, mut steps) = (Random(seed), State::default(), Vec::new());
    let (mut reader, mut drawn) = (Reader::new(seed), 0);
    loop {
        let is_over = drawn >= count;
        // The manual promises little for a restored Database that was never verified, so the remedy comes next.
        let mut urgent = Name::ALL.into_iter().filter(|name| is_over || state[*name].is_unverified);
        let remedy = urgent.find_map(|name| Some(Step::On(name, remedy(&state[name], &mut random)?)));
        let step = match remedy.or_else(|| rollbacks::during_lag(&state, &mut random)) {
            _ if is_over && state.outage.is_some() => Step::Recover,
            Some(step) => step,
            None if is_over && rollbacks::can_restore_older(&state) => {
                Step::RestoreOlder { with_status: random.coin() }
            }
            None if is_over => {
                let steps = successors::insert(seed, &grants::insert(seed, &steps));
                let steps = absences::insert(seed, overlaps::insert(seed, &steps));
                return unfinished_drops::insert(seed, &steps);
            }
            None => next(&state, &mut random),
        };
        state.apply(step);
        state.settle();
        steps.push(step);
        drawn += transfers::length(step);
        steps.extend(reader.next(&state));
    }
}

/// Adds the steps of a reader to two of three seeds. It has a generator of its own, because a reader's access must make no
/// difference to any other step.
struct Reader {
    random: Random,
    is_wanted: bool,
    access: Option<Access>,
}

impl Reader {
    fn new(seed: u64) -> Self {
        let mut random = Random(!seed);
        Self { is_wanted: random.below(3) > 0, random, access: None }
    }

    fn next(&mut self, state: &State) -> Option<Step> {
        let shop = &state[Name::Shop];
        self.access.take_if(|_| shop.stage == Stage::Absent);
        // A change of the Tenant would make the backup outdated.
        let is_possible = shop.stage == Stage::Bound
            && shop.damage.is_none()
            && state.outage.is_none()
            && state.standby.is_none()
            && !state.has_backup;
        let (rarity, access) = match self.access {
            None => (2, self.random.pick(&[(1, Access::Granted), (1, Access::Refused)])),
            Some(Access::Granted) => (4, Access::Refused),
            Some(Access::Refused) => (6, Access::Granted),
        };
        (self.is_wanted && is_possible && self.random.below(rarity) == 0).then(|| {
            self.access = Some(access);
            Step::On(Name::Shop, Action::Read(access))
        })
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
    let shop = &state[Name::Shop];
    let mut choices = Vec::new();
    for (name, factor) in [(Name::Shop, 10), (Name::Blog, 1)] {
        let actions = actions(state, name, random).into_iter();
        let possible = actions.filter(|(_, action)| is_possible(*action, &state[name], state.outage));
        choices.extend(possible.map(|(weight, action)| (weight * factor, Step::On(name, action))));
    }
    // After a restore, the test binds each Database to its Tenant again, so each must have one.
    let can_restore = |database: &Database| {
        database.stage == Stage::Bound
            && database.damage.is_none_or(Damage::loses_data)
            && !database.awaits_reset()
    };
    let (is_healthy, is_running) = (state.outage.is_none(), state.outage != Some(Outage::Controller));
    let restores = is_healthy
        && can_restore(shop)
        && (can_restore(&state[Name::Blog]) || state[Name::Blog].stage == Stage::Absent);
    let can_repair = Name::ALL.iter().any(|name| state[*name].damage == Some(Damage::DatabaseDropped));
    let scope = random.pick(&[
        (3, Scope::Cluster),
        (when(!can_repair, 1), Scope::ClusterWithoutCredentials),
        (2, Scope::Namespace),
    ]);
    let restart = match state.outage {
        Some(Outage::InstanceDeleted) => 400,
        _ if shop.damage.is_some() && !shop.is_noticed => 500,
        Some(_) => 40,
        None => 10,
    };
    let outages = match (shop.stage, shop.damage) {
        (Stage::Absent, _) | (_, Some(_)) => 150,
        (Stage::Bound, None) => 420,
        _ => 200,
    };
    choices.extend([
        (
            when(restores, if shop.damage.is_some() { 300 } else { 60 }),
            Step::Restore { scope, with_status: random.coin() },
        ),
        (when(is_healthy && state.has_backup, 700), Step::RestoreAgain),
        (when(is_healthy, outages), Step::Begin(outage(shop, random))),
        (when(!is_healthy, if shop.is_delayed || shop.awaits_reset() { 600 } else { 100 }), Step::Recover),
        (when(is_running, restart), Step::Restart),
        (when(is_running, 35), Step::Crash { at_write: 1 + random.below(6), is_applied: random.coin() }),
        (when(is_running, 20), Step::CrashAtCommit { skipped: random.below(3) }),
    ]);
    choices.extend(rollbacks::choices(state, random));
    choices.extend(transfers::choices(state, random));
    random.pick(&choices)
}

fn outage(database: &Database, random: &mut Random) -> Outage {
    let (after_writes, at_change) = (random.below(4).saturating_sub(1), 1 + random.below(6));
    let exists = database.stage != Stage::Absent;
    random.pick(&[
        (6, Outage::Store { after_writes }),
        (3, Outage::Server),
        (when(exists, 4), Outage::WrongEndpoint),
        (5, Outage::SlowServer { at_change: 0 }),
        (4, Outage::SlowServer { at_change }),
        (when(exists, if database.damage.is_some() { 12 } else { 4 }), Outage::RolesLocked),
        (1, Outage::Privilege),
        (3, Outage::Controller),
        (when(exists, if database.stage == Stage::Awaited { 40 } else { 1 }), Outage::Webhook),
        (when(exists, 1), Outage::DeletionsRefused),
        (when(exists, 2), Outage::InstanceDeleted),
        (when(exists, 1), Outage::InstanceReplaced),
    ])
}

/// Whether the outage lets the test carry out the action and predict its result.
fn is_possible(action: Action, database: &Database, outage: Option<Outage>) -> bool {
    let Some(outage) = outage else { return true };
    let has_webhook = outage != Outage::Webhook;
    let has_instance = !matches!(outage, Outage::InstanceDeleted | Outage::InstanceReplaced);
    let is_reconciled =
        !matches!(outage, Outage::Controller | Outage::SlowServer { .. } | Outage::RolesLocked);
    match action {
        Action::Create(_) | Action::Bind(_) | Action::Reopen | Action::Recreate => {
            has_webhook && has_instance
        }
        Action::HandBack => has_instance && is_reconciled,
        Action::SetRotation(_) | Action::SetPolicy(_) | Action::EditDelivery(_) => has_webhook,
        Action::DeleteTenant { policy, .. } | Action::DeleteDatabase(policy) => {
            has_webhook || policy == database.policy
        }
        Action::Request(Annotation::TenantRevoke, _) => database.stage == Stage::Bound || is_reconciled,
        Action::TakeBack { restart, .. } => !restart || outage != Outage::Controller,
        // A revocation sets NOLOGIN too, and Covenant could not tell the two apart.
        Action::Suffer(Damage::LoginDisabled) => {
            let mut revocations = Annotation::ALL.into_iter().filter(|annotation| annotation.revokes());
            outage == Outage::RolesLocked
                && !revocations.any(|annotation| database.values(annotation).is_open)
        }
        Action::Suffer(_)
        | Action::Repair
        | Action::ReceiveGrant
        | Action::DropOwned
        | Action::Read(_)
        | Action::MarkForDrop
        | Action::CancelDrop
        | Action::Transfer(_)
        | Action::ReuseNames => false,
        Action::Request(..)
        | Action::Start(_)
        | Action::Stop
        | Action::DeleteSecret
        | Action::RemoveFinalizer
        | Action::Abandon => true,
    }
}

fn actions(state: &State, name: Name, random: &mut Random) -> Vec<(u32, Action)> {
    let database = &state[name];
    let is_hindered =
        state.outage.is_some() || database.damage.is_some() || database.stage == Stage::Releasing;
    let is_intact = database.damage.is_none();
    let other_policy = if database.policy == Policy::Delete { Policy::Retain } else { Policy::Delete };
    let rotation = random.pick(&[
        (3, Rotation::Off),
        (8, Rotation::On),
        (2, Rotation::WithoutOverlap),
        (2, Rotation::WithShortOverlap),
    ]);
    let mut actions = vec![(when(database.applications > 0, 4), Action::Stop)];
    match database.stage {
        Stage::Available if database.is_delayed => actions.push((20, Action::Bind(rotation))),
        Stage::Dropping => {
            let is_drop_kept = database.damage == Some(Damage::OwnerChanged);
            actions.push((when(database.has_grant && !is_drop_kept, 40), Action::DropOwned));
            actions.push((if database.is_delayed || is_drop_kept { 70 } else { 15 }, Action::Abandon));
        }
        _ if database.is_delayed => {}
        Stage::Leaving => {}
        Stage::Absent => actions.extend([
            (90, Action::Create(rotation)),
            (
                when(database.has_free_names, if state.older_backup.is_some() { 120 } else { 10 }),
                Action::ReuseNames,
            ),
        ]),
        Stage::Releasing => actions.push((25, request(database, Annotation::TenantRevoke, random))),
        Stage::Released => actions.extend([
            (when(is_intact, if database.uses_twin { 70 } else { 25 }), Action::Reopen),
            (when(is_intact, 22), Action::Recreate),
            (if database.awaits_reset() { 38 } else { 16 }, Action::DeleteDatabase(Policy::Retain)),
        ]),
        Stage::Awaited => actions.push((60, Action::HandBack)),
        Stage::Available => actions.extend([
            (50, Action::Bind(rotation)),
            (10, Action::DeleteDatabase(Policy::Delete)),
            (10, Action::DeleteDatabase(Policy::Retain)),
        ]),
        Stage::Bound => {
            actions.extend(team_actions(database, is_hindered, rotation, random));
            actions.push((when(is_intact, 5), Action::SetPolicy(other_policy)));
            actions.push((when(!database.is_abandoned, 1), Action::Abandon));
            let weight = if state.outage == Some(Outage::RolesLocked) { 50 } else { 4 };
            actions.push((when(is_intact, weight), Action::Suffer(Damage::LoginDisabled)));
            actions.push((when(is_intact, 34), Action::Suffer(damage(database, random))));
        }
    }
    let must_go = database.damage.is_some_and(|damage| damage.remedy() == Remedy::DeleteTenant);
    if database.is_release_unseen && !must_go {
        actions.push((60, Action::SetPolicy(other_policy)));
    }
    let is_asked = database.awaits_reset();
    if !database.is_delayed {
        actions.extend(remedy(database, random).map(|remedy| (if is_asked { 70 } else { 12 }, remedy)));
    }
    if !database.is_provisioned || matches!(database.stage, Stage::Absent | Stage::Leaving) {
        return actions;
    }
    let weight = if is_hindered && !is_asked { 20 } else { 4 };
    actions.push((weight, request(database, Annotation::DatabaseRevoke, random)));
    if database.is_delayed || matches!(database.stage, Stage::Releasing | Stage::Dropping) {
        return actions;
    }
    actions.push((weight, request(database, Annotation::DatabaseRotate, random)));
    for annotation in Annotation::ALL {
        let values = database.values(annotation);
        let exists = database.stage == Stage::Bound || !annotation.is_on_tenant();
        let (to, restart) = (values.previous.filter(|_| random.coin()), random.coin());
        let weight = when(exists && values.is_recorded, if state.outage.is_some() { 45 } else { 8 });
        actions.push((weight, Action::TakeBack { annotation, to, restart }));
    }
    actions
}

/// What a team can do with its bound Tenant.
fn team_actions(
    database: &Database,
    is_hindered: bool,
    rotation: Rotation,
    random: &mut Random,
) -> Vec<(u32, Action)> {
    let is_intact = database.damage.is_none();
    let rotate = if database.uses_twin { 8 } else { 30 };
    let revoke = if is_hindered && !database.awaits_reset() { 20 } else { 5 };
    let is_rotating = database.values(Annotation::TenantRotate).is_open;
    let start = if database.applications == 0 { 28 } else { 6 };
    let application =
        random.pick(&[(2, Application::Pod), (3, Application::PodWithSession), (2, Application::Session)]);
    let can_lose_secret = is_intact || database.damage == Some(Damage::SecretRefused);
    let mut actions = vec![
        (
            when(database.rotation != Rotation::Off, rotate),
            request(database, Annotation::TenantRotate, random),
        ),
        (revoke, request(database, Annotation::TenantRevoke, random)),
        (
            when(rotation != database.rotation, if is_rotating { 24 } else { 8 }),
            Action::SetRotation(rotation),
        ),
        (when(is_intact && database.applications < 2, start), Action::Start(application)),
        (when(is_intact && !database.has_grant, 4), Action::ReceiveGrant),
        (when(can_lose_secret, 2), Action::DeleteSecret),
    ];
    for policy in [Policy::Retain, Policy::Delete] {
        let is_allowed = match database.damage {
            Some(Damage::ObjectDeleted) => policy == database.policy,
            Some(Damage::RolesDropped) => policy == Policy::Delete,
            _ => true,
        };
        let is_risky = database.uses_twin || database.has_grant || database.is_abandoned || is_hindered;
        let weight = when(is_allowed, if is_risky { 12 } else { 4 });
        actions.push((weight, Action::DeleteTenant { policy, is_held: random.below(5) == 0 }));
    }
    actions
}

fn damage(database: &Database, random: &mut Random) -> Damage {
    let has_rotated = Annotation::ALL.iter().any(|annotation| database.values(*annotation).current.is_some());
    random.pick(&[
        (4, Damage::PasswordChanged),
        (when(has_rotated, 5), Damage::PasswordsRestored),
        (4, Damage::CredentialLost),
        (4, Damage::OwnerChanged),
        (3, Damage::DatabaseDropped),
        (when(!database.has_grant, 2), Damage::RolesDropped),
        (2, Damage::SecretRefused),
        (2, Damage::SecretTerminating),
        (2, Damage::SecretTaken),
        (2, Damage::ObjectDeleted),
    ])
}

/// The action that removes the database's own obstacle, if it has one.
fn remedy(database: &Database, random: &mut Random) -> Option<Action> {
    let is_bound = database.stage == Stage::Bound;
    match database.stage {
        Stage::Releasing => return Some(Action::RemoveFinalizer),
        Stage::Dropping => return database.damage.map(|_| Action::Abandon),
        _ => {}
    }
    Some(match database.damage?.remedy() {
        Remedy::NewPassword => {
            let annotation = random
                .pick(&[(when(is_bound, 1), Annotation::TenantRevoke), (1, Annotation::DatabaseRevoke)]);
            request(database, annotation, random)
        }
        Remedy::Repair => Action::Repair,
        Remedy::DeleteTenant => {
            let starts_over = database.damage == Some(Damage::RolesDropped);
            let policy = if starts_over { Policy::Delete } else { database.policy };
            Action::DeleteTenant { policy, is_held: false }
        }
    })
}

/// Picks a value for a new `rotate` or `revoke` annotation. The numbers are small on purpose, so that they often repeat a
/// value that a Tenant or the Database used earlier.
fn request(database: &Database, annotation: Annotation, random: &mut Random) -> Action {
    let recent = &database.values(annotation).recent;
    let skipped = usize::from(random.below(4) == 0);
    Action::Request(annotation, (1..).filter(|value| !recent.contains(value)).nth(skipped).unwrap())
}
