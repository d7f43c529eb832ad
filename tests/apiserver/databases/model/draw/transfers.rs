//! Chooses the transfers of [`Name::Shop`], and the deletions of its Tenant that lead up to them.

use super::{Random, when};
use crate::databases::model::state::{Stage, State};
use crate::databases::model::steps::{Action, Annotation, Name, Policy, Rotation, Step};
use crate::databases::model::ways::{Ending, Traces, Transfer, Way};

/// How many of a seed's steps this one counts for. A transfer takes as long as several others.
pub fn length(step: Step) -> usize {
    match step {
        Step::On(_, Action::Transfer(transfer)) => 4 + 2 * usize::from(transfer.is_restored),
        _ => 1,
    }
}

pub fn choices(state: &State, random: &mut Random) -> [(u32, Step); 2] {
    let shop = &state[Name::Shop];
    let is_calm = state.outage.is_none() && shop.damage.is_none();
    let release = Action::DeleteTenant { policy: Policy::Retain, is_held: false };
    let transfer = Action::Transfer(transfer(state, random));
    [
        (when(is_calm && shop.stage == Stage::Bound, 400), Step::On(Name::Shop, release)),
        (when(is_calm && shop.stage == Stage::Released, 1800), Step::On(Name::Shop, transfer)),
    ]
}

fn transfer(state: &State, random: &mut Random) -> Transfer {
    let (shop, blog) = (&state[Name::Shop], &state[Name::Blog]);
    // The test finds the database of an older backup by the name of its object, which a take-over changes.
    let can_take_over = state.older_backup.is_none();
    let way = random.pick(&[
        (2, Way::Reopening),
        (2, Way::ByHand),
        (2, Way::ByHandEarly),
        (when(can_take_over, 5), Way::TakeOver),
        (when(can_take_over, 3), Way::ReservedTakeOver),
    ]);

    // After a take-over for the same name the password must stay, which the end of a rotation would not allow.
    let can_keep_name = !way.is_take_over() || shop.values(Annotation::TenantRotate).recent.is_empty();
    let has_same_name = random.below(4) == 0 && can_keep_name;
    let can_tamper = way.is_take_over() && !has_same_name;
    let traces = random.pick(&[
        (2, Traces::Intact),
        (when(can_tamper, 1), Traces::CredentialLost),
        (when(can_tamper, 1), Traces::CommentForged),
        (when(can_tamper, 1), Traces::BothLost),
    ]);

    let friend = random.pick(&[(1, None), (2, Some(Ending::RoleDropped)), (2, Some(Ending::AccessChecked))]);
    let crash = random.coin().then(|| (1 + random.below(8), random.coin()));
    let rotation = if random.coin() { Rotation::On } else { Rotation::Off };
    let transfer = Transfer { way, has_same_name, traces, friend, is_restored: false, crash, rotation };

    let can_restore = blog.stage == Stage::Absent || (blog.stage == Stage::Bound && blog.damage.is_none());
    Transfer { is_restored: can_restore && transfer.hold().is_some() && random.below(3) == 0, ..transfer }
}
