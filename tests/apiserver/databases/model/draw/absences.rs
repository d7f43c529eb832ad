//! Takes the synchronous standby away, or fills the server, during one step of a finished sequence. Both cost seconds, so a seed
//! has only one such outage.

use super::Random;
use crate::databases::model::state::{Stage, State};
use crate::databases::model::steps::{Action, Annotation, Name, Outage, Sharing, Step};

pub fn insert(seed: u64, mut steps: Vec<Step>) -> Vec<Step> {
    let mut state = State::default();
    let mut places = Vec::new();
    for (place, step) in steps.iter().enumerate() {
        if is_calm(&state) && weight(*step, &state) > 0 {
            places.push((weight(*step, &state), place));
        }
        state.apply(*step);
        state.settle();
    }
    if !places.is_empty() {
        let place = Random(seed.rotate_left(8)).pick(&places);
        let outage =
            if Random(seed.rotate_left(60)).coin() { Outage::ServerFull } else { Outage::StandbyAway };
        steps.insert(place + 1, Step::Recover);
        steps.insert(place, Step::Begin(outage));
    }
    steps
}

/// Whether an outage can begin and end without changing what the later steps find.
fn is_calm(state: &State) -> bool {
    let shop = &state[Name::Shop];
    state.outage.is_none()
        && state.extra_fault.is_none()
        && state.standby.is_none()
        && !shop.is_unverified
        && !matches!(shop.stage, Stage::Releasing | Stage::Dropping)
}

fn weight(step: Step, state: &State) -> u32 {
    match step {
        Step::Share(Sharing::RemoveGrant | Sharing::WithdrawConsent) => 12,
        Step::On(Name::Shop, Action::Request(Annotation::TenantRotate, _)) => 2,
        Step::On(Name::Shop, Action::Request(..)) => 8,
        Step::On(Name::Shop, Action::Create(_)) => 1,
        // A drop keeps the end of a grant from being reported until the standby is back.
        Step::On(Name::Shop, Action::DeleteTenant { .. }) if state.grant.is_none() => 1,
        _ => 0,
    }
}
