//! Inserts the steps of a grant into a finished sequence. They have a generator of their own, because a grant must make no
//! difference to any other step.

use super::{Random, when};
use crate::databases::model::state::{Stage, State};
use crate::databases::model::steps::{Action, Level, Name, Outage, Scope, Sharing, Side, Step};

pub fn insert(seed: u64, others: &[Step]) -> Vec<Step> {
    // A reader already uses its `delivery.database`.
    let is_reader = others.iter().any(|step| matches!(step, Step::On(_, Action::Read(_))));
    let side = if is_reader { Side::Owner } else { Side::Guest };
    let (mut random, mut state, mut steps) = (Random(seed.rotate_left(32)), State::default(), Vec::new());
    for (index, other) in others.iter().enumerate() {
        let inserted = next(&state, side, &others[index..], &mut random).map(Step::Share);
        for step in inserted.into_iter().chain([*other]) {
            state.apply(step);
            state.settle();
            steps.push(step);
        }
    }
    steps
}

fn next(state: &State, side: Side, following: &[Step], random: &mut Random) -> Option<Sharing> {
    // After these steps, the partner would need the same repairs as the other databases.
    if matches!(
        following,
        [Step::StopReplication, Step::Restore { .. }, ..]
            | [Step::Restore { scope: Scope::ClusterWithoutCredentials, .. }, ..]
    ) {
        return state.has_partner.then_some(Sharing::DeletePartner);
    }
    let shop = &state[Name::Shop];
    if shop.stage != Stage::Bound || shop.is_unverified || state.standby.is_some() || state.has_backup {
        return None;
    }
    let is_healthy = state.outage.is_none() && shop.damage.is_none();
    let Some(level) = state.grant else {
        let level = if random.coin() { Level::ReadOnly } else { Level::ReadWrite };
        // `a_grant_follows_its_guest` tests a guest on a re-opened Database.
        let is_possible = is_healthy && !(side == Side::Guest && shop.was_reopened);
        return (is_possible && random.coin()).then_some(Sharing::Grant(side, level));
    };
    let other_level = if level == Level::ReadOnly { Level::ReadWrite } else { Level::ReadOnly };
    let end = match state.outage {
        Some(Outage::Webhook) => 0,
        Some(_) => 6,
        None if is_healthy => 1,
        None => 2,
    };
    random.pick(&[
        (24, None),
        (when(is_healthy, 3), Some(Sharing::Grant(side, other_level))),
        (when(is_healthy, 1), Some(Sharing::DeletePartner)),
        // The model expects the shop to be Ready, which a guest without its grant is not.
        (when(side == Side::Owner, end), Some(Sharing::RemoveGrant)),
        // An edit of `delivery` would put the wrong port into the Secret.
        (when(state.outage != Some(Outage::WrongEndpoint), end), Some(Sharing::WithdrawConsent)),
    ])
}
