//! Chooses the steps that take the cluster or the server back in time, and those that lead up to them.

use super::{Random, request, when};
use crate::databases::model::state::{Database, Stage, Standby, State};
use crate::databases::model::steps::{Action, Annotation, Name, Policy, Rotation, Scope, Step};

/// Whether there is no obstacle, and `holds` for both databases.
fn is_calm(state: &State, holds: impl Fn(&Database) -> bool) -> bool {
    let is_calm = |database: &Database| {
        database.damage.is_none() && !matches!(database.stage, Stage::Releasing | Stage::Dropping)
    };
    state.outage.is_none() && Name::ALL.into_iter().all(|name| is_calm(&state[name]) && holds(&state[name]))
}

pub fn can_restore_older(state: &State) -> bool {
    state.older_backup.is_some() && is_calm(state, |_| true)
}

pub fn choices(state: &State, random: &mut Random) -> [(u32, Step); 4] {
    let shop = &state[Name::Shop];
    let is_restorable = |database: &Database| match database.stage {
        Stage::Bound | Stage::Released => !database.is_abandoned,
        other => other == Stage::Absent,
    };
    let can_back_up =
        state.older_backup.is_none() && shop.stage != Stage::Absent && is_calm(state, is_restorable);
    let is_bound = shop.stage == Stage::Bound && is_calm(state, |_| true);
    let (restore, free_names) = match state.older_backup {
        Some(backup) if backup.are_names_reused => (1500, 0),
        Some(backup) if backup.stage == Stage::Released => (300, 0),
        Some(_) => (90, 120),
        None => (0, 0),
    };
    let drop = Action::DeleteTenant { policy: Policy::Delete, is_held: false };
    [
        (when(can_back_up, if shop.stage == Stage::Released { 400 } else { 170 }), Step::BackUp),
        (when(is_bound, free_names), Step::On(Name::Shop, drop)),
        (when(can_restore_older(state), restore), Step::RestoreOlder { with_status: random.coin() }),
        // An overlap of the other database could end meanwhile, and that would be lost too.
        (when(is_bound && state[Name::Blog].applications == 0, 130), Step::StopReplication),
    ]
}

/// The steps that follow [`Step::StopReplication`]: one that changes the roles, and the failover that loses this change.
pub fn during_lag(state: &State, random: &mut Random) -> Option<Step> {
    if state.standby? != Standby::Current {
        return Some(Step::Failover);
    }
    let shop = &state[Name::Shop];
    let annotation = random.pick(&[
        (
            when(shop.rotation != Rotation::Off, if shop.rotation.has_max_overlap() { 8 } else { 3 }),
            Annotation::TenantRotate,
        ),
        (1, Annotation::TenantRevoke),
        (1, Annotation::DatabaseRotate),
        (1, Annotation::DatabaseRevoke),
    ]);
    let request = Step::On(Name::Shop, request(shop, annotation, random));
    let hand_back = Step::Restore { scope: Scope::Cluster, with_status: random.coin() };
    let is_alone = state[Name::Blog].stage == Stage::Absent;
    Some(random.pick(&[(4, request), (when(is_alone, if shop.uses_twin { 6 } else { 1 }), hand_back)]))
}
