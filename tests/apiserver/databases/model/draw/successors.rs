//! Gives the backed-up database to another Tenant before half of the restores of an older backup. Such a restore resets the
//! model, so these steps make no difference to any other.

use super::{Random, request};
use crate::databases::model::state::{Stage, State};
use crate::databases::model::steps::{Action, Annotation, Name, Policy, Rotation, Step};

pub fn insert(seed: u64, others: &[Step]) -> Vec<Step> {
    let mut random = Random(seed.rotate_left(16));
    let mut state = State::default();
    let mut steps = Vec::new();
    for other in others {
        let is_wanted = matches!(other, Step::RestoreOlder { .. }) && random.coin();
        let inserted = if is_wanted { hand_on(&state, &mut random) } else { Vec::new() };
        for step in inserted.into_iter().map(|action| Step::On(Name::Shop, action)).chain([*other]) {
            state.apply(step);
            state.settle();
            steps.push(step);
        }
    }
    steps
}

fn hand_on(state: &State, random: &mut Random) -> Vec<Action> {
    let shop = &state[Name::Shop];
    if state.older_backup.is_none_or(|backup| backup.is_replaced) {
        return Vec::new();
    }
    let mut actions = match shop.stage {
        Stage::Bound => vec![Action::DeleteTenant { policy: Policy::Retain, is_held: false }],
        Stage::Released => Vec::new(),
        _ => return Vec::new(),
    };
    if random.coin() {
        actions.push(request(shop, Annotation::DatabaseRevoke, random));
    }
    actions.extend([Action::Reopen, Action::Bind(Rotation::Off)]);
    actions
}
