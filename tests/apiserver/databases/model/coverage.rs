//! Checks that the seeds of the model test contain every kind of step. This needs no servers.

use std::collections::BTreeSet;

use super::held_login::held_ending;
use super::reopening::has_friend;
use super::state::{Stage, State};
use super::steps::{Access, Action, Annotation, ExtraFault, Name, Outage, Sharing, Step};
use super::ways::{Traces, Transfer, Way};
use super::{STEPS, draw, seeds, step_count};

/// Describes a step without its numbers and flags. A drop and a re-opening count as other kinds while the twin is in use.
fn kind(step: Step, before: &State, after: &State) -> String {
    match step {
        Step::RestoreOlder { .. } => {
            let backup = before.older_backup.unwrap();
            let is_released = backup.stage == Stage::Released;
            if backup.has_successor && !backup.is_replaced && !is_released {
                return format!(
                    "RestoreOlder after a re-opening, with a new password: {}",
                    backup.has_new_password
                );
            }
            let case = if backup.are_names_reused && !is_released {
                "reused names".to_owned()
            } else {
                format!("{:?}", backup.stage)
            };
            return format!("{step:?} of {case}");
        }
        Step::Failover => return format!("Failover to {:?}", before.standby),
        _ => {}
    }
    let Step::On(name, action) = step else {
        let text = format!("{step:?}").replace("true", "").replace("false", "");
        return text.replace(|character| ('1'..='9').contains(&character), "");
    };
    let drops = before[name].stage != Stage::Dropping && after[name].stage == Stage::Dropping;
    match action {
        _ if drops && before[name].uses_twin => "a drop with the twin".to_owned(),
        Action::Reopen if before[name].uses_twin => "Reopen with the twin".to_owned(),
        Action::Request(annotation, _) => format!("{annotation:?}"),
        Action::TakeBack { annotation, .. } => format!("TakeBack({annotation:?})"),
        Action::Repair => format!("Repair({:?})", before[name].damage),
        Action::Read(access) => format!("Read({access:?}) after {:?}", before[name].access),
        Action::DeleteDatabase(policy) => format!("DeleteDatabase({policy:?}) when {:?}", before[name].stage),
        Action::MarkForDrop => format!("MarkForDrop when {:?}", before[name].stage),
        Action::Create(_) => "Create".to_owned(),
        Action::Bind(_) => "Bind".to_owned(),
        Action::Transfer(_) => "Transfer".to_owned(),
        _ => format!("{action:?}"),
    }
}

/// Describes a rotation, a revocation or a deletion of a reader whose shared database refuses it.
fn kind_when_refused(step: Step, before: &State) -> Option<String> {
    let Step::On(name, action) = step else { return None };
    let kind = match action {
        Action::Request(annotation, _) => format!("{annotation:?}"),
        Action::DeleteTenant { policy, .. } => format!("DeleteTenant({policy:?})"),
        _ => return None,
    };
    let is_refused = before[name].stage == Stage::Bound && before[name].access == Some(Access::Refused);
    is_refused.then(|| format!("{kind} of a refused reader"))
}

/// Describes how a step changes or ends the grant.
fn kind_with_grant(step: Step, before: &State, after: &State) -> Option<String> {
    let level = before.grant.filter(|_| before.grant != after.grant)?;
    match step {
        Step::Share(Sharing::Grant(..)) => Some(format!("a change from {level:?}")),
        Step::Share(sharing) => Some(format!("{sharing:?} with an outage: {}", before.outage.is_some())),
        Step::On(_, Action::DeleteTenant { policy, .. }) => {
            Some(format!("DeleteTenant({policy:?}) with a grant"))
        }
        _ => None,
    }
}

/// Describes what an edit of `delivery` or an extra fault meets, and what happens during an extra fault.
fn kind_with_faults(step: Step, before: &State) -> Option<String> {
    let obstacle = match (before.outage, before[Name::Shop].damage) {
        (None, None) => "no obstacle",
        (Some(_), None) => "an outage",
        (_, Some(damage)) if damage.breaks_login() => "a broken login",
        (_, Some(_)) => "other damage",
    };
    match (step, before.extra_fault) {
        (Step::AddFault(ExtraFault::Store), _) => Some(format!("the store fails on top of {obstacle}")),
        (Step::AddFault(_), _) => Some(format!("the admin's login fails on top of {obstacle}")),
        (Step::On(_, Action::EditDelivery(_)), None) => Some(format!("an edit with {obstacle}")),
        (Step::On(_, Action::EditDelivery(_)), Some(fault)) => Some(format!("an edit during {fault:?}")),
        (Step::On(_, Action::Request(..)), Some(_)) => Some("a request during an extra fault".to_owned()),
        (Step::Restart, Some(fault)) => Some(format!("a restart during {fault:?}")),
        _ => None,
    }
}

/// Describes a step that takes access away while the standby is absent or the server is full.
fn kind_of_ending(step: Step, before: &State) -> Option<String> {
    let Some(outage @ (Outage::StandbyAway | Outage::ServerFull)) = before.outage else { return None };
    let kind = match step {
        Step::On(_, Action::Request(annotation, _)) if annotation.revokes() => "a revocation",
        Step::On(_, Action::Request(Annotation::DatabaseRotate, _)) if outage == Outage::StandbyAway => {
            "a new password"
        }
        Step::Share(_) => "the end of a grant",
        _ => return None,
    };
    Some(format!("{kind} during {outage:?}"))
}

/// Describes a transfer by each of its aspects. Only a hold shows most of them, so they count only with one.
fn kinds_of_transfer(transfer: Transfer) -> Vec<String> {
    let Transfer { way, has_same_name, traces, is_restored, .. } = transfer;
    if transfer.keeps_team() {
        return transfer.friend.map(|_| "a take-over for the same name".to_owned()).into_iter().collect();
    }
    let crash =
        transfer.crash.map(|_| format!("a crash in a transfer that binds first: {}", way.binds_first()));
    let Some(ending) = transfer.hold() else { return crash.into_iter().collect() };

    let stage = if way.binds_first() { "bound" } else { "unbound" };
    let kinds = [
        Some(format!("a hold after {way:?}")),
        Some(format!("{ending:?} while {stage}")),
        is_restored.then(|| format!("a restore while held and {stage}")),
        has_same_name.then(|| "a re-opening for the same name".to_owned()),
        (way == Way::TakeOver && traces != Traces::Intact).then(|| format!("a take-over with {traces:?}")),
        crash,
    ];
    kinds.into_iter().flatten().collect()
}

fn kinds(seeds: impl IntoIterator<Item = u64>, count: usize) -> BTreeSet<String> {
    let mut kinds = BTreeSet::new();
    for seed in seeds {
        let mut state = State::default();
        for (number, step) in (1..).zip(draw::steps(seed, count)) {
            let before = state.clone();
            state.apply(step);
            kinds.insert(kind(step, &before, &state));
            kinds.extend(kind_when_refused(step, &before));
            kinds.extend(kind_with_grant(step, &before, &state));
            kinds.extend(kind_with_faults(step, &before));
            kinds.extend(kind_of_ending(step, &before));
            kinds
                .extend(held_ending(number, step, &before).map(|kind| format!("a login held across {kind}")));
            if matches!(step, Step::On(name, Action::Reopen) if has_friend(number, name, &before)) {
                kinds.insert("Reopen with a friend".to_owned());
            }
            if let Step::On(_, Action::Transfer(transfer)) = step {
                kinds.extend(kinds_of_transfer(transfer));
            }
            state.settle();
        }
    }
    kinds
}

#[test]
#[ignore = "runs beside the model test, so that it reads the same seeds"]
fn the_seeds_of_this_run_have_every_kind_of_step() {
    let (all, covered) = (kinds(0..500, STEPS), kinds(seeds(), step_count()));
    let missing: Vec<&String> = all.difference(&covered).collect();
    assert!(missing.is_empty(), "choose seeds that also have these steps: {missing:#?}");
}
