//! Marks some Databases of a finished sequence for a drop, just before their re-opening or while they are Available. The drop
//! is cancelled before the next Tenant comes, so these steps make no difference to any other.

use super::Random;
use crate::databases::model::state::{Stage, State};
use crate::databases::model::steps::{Action, Step};

pub fn insert(seed: u64, others: &[Step]) -> Vec<Step> {
    let mut random = Random(seed.rotate_left(40));
    let mut state = State::default();
    let mut steps = Vec::new();
    for other in others {
        // A planned crash is meant for the step that follows it.
        let awaits_crash = matches!(steps.last(), Some(Step::Crash { .. } | Step::CrashAtCommit { .. }));
        let is_calm = state.outage.is_none() && state.extra_fault.is_none() && !awaits_crash;

        let mut inserted = Vec::new();
        if let Step::On(name, action) = *other {
            let database = &state[name];
            let can_mark = action == Action::Reopen || database.stage == Stage::Available;
            let marks = can_mark && is_calm && !database.is_marked && random.coin();
            if marks {
                inserted.push(Step::On(name, Action::MarkForDrop));
            }
            if (marks || database.is_marked) && matches!(action, Action::Bind(_)) {
                inserted.push(Step::On(name, Action::CancelDrop));
            }
        }

        for step in inserted.into_iter().chain([*other]) {
            state.apply(step);
            state.settle();
            steps.push(step);
        }
    }
    steps
}
