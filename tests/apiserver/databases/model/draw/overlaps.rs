//! Inserts extra faults, edits of `delivery` and withheld tables into a finished sequence. They have a generator of their
//! own, because none of them may change the result of any other step.

use super::{Random, when};
use crate::databases::model::state::{Stage, State};
use crate::databases::model::steps::{Action, Edit, ExtraFault, Name, Outage, Step, Withholding};

pub fn insert(seed: u64, others: &[Step]) -> Vec<Step> {
    let mut random = Random(seed.rotate_left(48));
    let mut state = State::default();
    let mut steps = Vec::new();
    for other in others {
        // A planned crash is meant for the step that follows it.
        let awaits_crash = matches!(steps.last(), Some(Step::Crash { .. } | Step::CrashAtCommit { .. }));
        let group = if awaits_crash { vec![*other] } else { around(*other, &state, &mut random) };
        for step in group {
            state.apply(step);
            state.settle();
            steps.push(step);
        }
    }
    steps
}

#[derive(Clone, Copy)]
enum Insertion {
    Nothing,
    Edit,
    Withholding,
    Fault,
}

/// Returns `other` with the steps that go before or around it.
fn around(other: Step, state: &State, random: &mut Random) -> Vec<Step> {
    let shop = &state[Name::Shop];
    // Any change would make the standby or the backup outdated.
    let is_in_rollback = state.standby.is_some() || state.has_backup || shop.is_unverified;
    if shop.stage != Stage::Bound || shop.is_delayed || is_in_rollback {
        return vec![other];
    }
    let is_healthy = state.outage.is_none() && shop.damage.is_none();
    let fault = match (state.outage, shop.damage) {
        (Some(Outage::Controller), _) => 0,
        (_, Some(_)) => 14,
        (Some(_), None) => 5,
        (None, None) => 1,
    };
    let can_edit = state.outage != Some(Outage::Webhook);
    let edit =
        Step::On(Name::Shop, Action::EditDelivery(if random.coin() { Edit::Key } else { Edit::Label }));
    let insertion = random.pick(&[
        (60, Insertion::Nothing),
        (when(can_edit, if is_healthy { 1 } else { 6 }), Insertion::Edit),
        (when(is_healthy && state.grant.is_some(), 8), Insertion::Withholding),
        (fault, Insertion::Fault),
    ]);
    match insertion {
        Insertion::Nothing => vec![other],
        Insertion::Edit => vec![edit, other],
        Insertion::Withholding => {
            let ways = [Withholding::Table, Withholding::TableBeforeUpgrade, Withholding::AllNewTables];
            vec![Step::Withhold(random.pick(&ways.map(|way| (1, way)))), other]
        }
        Insertion::Fault => with_fault(other, can_edit.then_some(edit), state, random),
    }
}

/// A fault that begins and ends, with steps in between that make the controller look.
fn with_fault(other: Step, edit: Option<Step>, state: &State, random: &mut Random) -> Vec<Step> {
    let fault = random.pick(&[
        (when(!matches!(state.outage, Some(Outage::Store { .. })), 3), ExtraFault::Store),
        (1, ExtraFault::AdminSecretDeleted),
        (1, ExtraFault::AdminRefused),
    ]);
    let mut steps = vec![Step::AddFault(fault)];
    let is_request = matches!(other, Step::On(Name::Shop, Action::Request(..)));
    if is_request {
        steps.push(other);
    }
    if edit.is_none() || random.below(3) > 0 {
        steps.push(Step::Restart);
    }
    if steps.len() == 1 || random.coin() {
        steps.extend(edit);
    }
    steps.push(Step::RemoveFault);
    if !is_request {
        steps.push(other);
    }
    steps
}
