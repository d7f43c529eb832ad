//! Checks that the default seeds have every kind of step, and two situations that are easy to get wrong. This needs no
//! cluster.

use std::collections::BTreeSet;

use super::steps::{Content, Step};
use super::world::{AUDIT, Kind, PASSWORD, Setting, Workload};
use super::{EPISODES, SEEDS, draw, parse_seeds};

/// Describes a step without the names of its objects.
fn kind(step: Step) -> String {
    match step {
        Step::Write(_, key, content) => format!("{content:?} {key}"),
        Step::TurnOn(_, setting) | Step::TurnOff(_, setting) => format!("{setting:?}"),
        Step::Release(name) => format!("a release of a {:?}", Workload::named(name).kind),
        Step::StopLeader(_) | Step::ReplaceLeader(_) => format!("{step:?}"),
        _ => format!("{step:?}").split('(').next().unwrap().to_owned(),
    }
}

fn kinds(seeds: impl IntoIterator<Item = u64>) -> BTreeSet<String> {
    let mut kinds = BTreeSet::new();
    for seed in seeds {
        let (world, steps) = draw::run(seed, EPISODES);
        kinds.insert(format!("{} restarts at once", world.limits.at_once));
        kinds.extend(steps.into_iter().map(kind));
    }
    kinds
}

#[test]
fn the_default_seeds_have_every_kind_of_step() {
    let covered = kinds(parse_seeds(SEEDS));
    let missing: Vec<String> = kinds(0..200).into_iter().filter(|kind| !covered.contains(kind)).collect();
    assert!(missing.is_empty(), "choose seeds that also have these steps: {missing:#?}");
}

/// Later in a run, the timing decides which Pods and restarts these situations meet.
#[test]
fn default_seeds_begin_with_a_stuck_deployment_and_with_a_forgotten_contract() {
    let runs: Vec<_> = parse_seeds(SEEDS).into_iter().map(|seed| draw::run(seed, EPISODES)).collect();
    let changes_while_stuck = runs.iter().any(|(world, steps)| {
        let [Step::Write(secret, _, Content::Wrong), Step::Settle, Step::Write(..), Step::Settle, ..] =
            steps[..]
        else {
            return false;
        };
        let mut kinds = world.contracts[secret].workloads.iter().map(|name| Workload::named(name).kind);
        kinds.next() == Some(Kind::Deployment)
            && kinds.next() == Some(Kind::StatefulSet)
            && world.limits.delay_seconds > 2
    });
    let changes_beside_forgotten = runs.iter().any(|(world, steps)| {
        let audit = &world.contracts[AUDIT];
        audit.has(Setting::RequireLegacy)
            && steps[..2] == [Step::Write(audit.secret, PASSWORD, Content::Good), Step::Settle]
    });
    assert!(
        changes_while_stuck,
        "choose a seed whose Secret changes while a Deployment holds back a StatefulSet"
    );
    assert!(changes_beside_forgotten, "choose a seed whose password changes beside a forgotten contract");
}
