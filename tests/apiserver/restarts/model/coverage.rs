//! Checks that the default seeds have every kind of step, and some situations that are easy to get wrong. This needs no
//! cluster.

use std::collections::BTreeSet;

use super::common::{DB, Kind, Password, WEB, WORKER};
use super::crashing::world::Step as CrashingStep;
use super::tidy::draw;
use super::tidy::steps::{Content, Step};
use super::tidy::world::{AUDIT, PASSWORD, Setting};
use super::untidy::world::{self as untidy_world, Read, Trouble};
use super::{SEEDS, crashing, is_tidy, is_untidy, parse_seeds, untidy};

/// Describes a step without the names of its objects.
fn kind(step: Step) -> String {
    match step {
        Step::Write(_, key, content) => format!("{content:?} {key}"),
        Step::CreateSecret(_, token) => format!("a late Secret whose token is {token:?}"),
        Step::TurnOn(_, setting) | Step::TurnOff(_, setting) => format!("{setting:?}"),
        Step::Release(name) => format!("a release of a {:?}", Kind::of(name)),
        Step::StopLeader(_) | Step::ReplaceLeader(_) => format!("{step:?}"),
        _ => format!("{step:?}").split('(').next().unwrap().to_owned(),
    }
}

fn untidy_kind(step: untidy_world::Step) -> String {
    match step {
        untidy_world::Step::Write(password, release) => {
            format!("{password:?}, with a release: {}", release.is_some())
        }
        untidy_world::Step::Begin(_, trouble) => format!("{trouble:?}"),
        _ => format!("untidy {step:?}").split('(').next().unwrap().to_owned(),
    }
}

fn crashing_kinds(seed: u64) -> Vec<String> {
    use CrashingStep::{Release, ReleaseMeanwhile, Write};
    let (world, steps) = crashing::draw::run(seed);
    let first = world.order[0];
    let mut kinds = vec![
        format!("{first} first, Recreate: {}", first == WEB && world.recreates),
        format!("{} replicas", world.replicas),
    ];

    for (index, step) in steps.iter().enumerate() {
        kinds.push(match *step {
            Release(name) => format!("a release of the first workload: {}", name == first),
            ReleaseMeanwhile(_) => "a release during a restart".to_owned(),
            _ => format!("{step:?}"),
        });
        if !matches!(step, Write(DB, _)) {
            continue;
        }

        let around = [index.checked_sub(1).map(|before| steps[before]), Some(steps[index + 1])];
        let is_released = around.contains(&Some(Release(first)));
        let is_small = world.replicas == 1 || (first == WEB && world.recreates);
        kinds.extend(match (step, world.own_min_ready) {
            (Write(_, Password::Good), _) if is_released => Some("a good release".to_owned()),
            (Write(_, Password::Wrong), None) if is_released => {
                Some(format!("a wrong release, before its write: {}", around[0] == Some(Release(first))))
            }
            (Write(_, Password::Wrong), None) => {
                Some(format!("a wrong restart, probes: {}", world.has_probes))
            }
            // A larger rolling update would rarely end between two crashes.
            (Write(_, Password::Wrong), Some(1)) if is_small && !is_released => {
                Some("a wrong restart that ends, with the team's minReadySeconds".to_owned())
            }
            _ => None,
        });
    }
    kinds.iter().map(|kind| format!("crashing: {kind}")).collect()
}

fn kinds(seeds: impl IntoIterator<Item = u64>) -> BTreeSet<String> {
    let mut kinds = BTreeSet::new();
    for seed in seeds {
        if is_untidy(seed) {
            let (world, steps) = untidy::draw::run(seed);
            for workload in world.workloads {
                kinds.insert(format!("Recreate: {}", workload.recreates));
                kinds.insert(format!("two containers: {}", workload.has_proxy));
            }
            kinds.extend(steps.into_iter().map(untidy_kind));
            continue;
        }
        if !is_tidy(seed) {
            kinds.extend(crashing_kinds(seed));
            continue;
        }
        let (world, steps) = draw::run(seed);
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
    let seeds = parse_seeds(SEEDS).into_iter().filter(|seed| is_tidy(*seed));
    let runs: Vec<_> = seeds.map(draw::run).collect();
    let changes_while_stuck = runs.iter().any(|(world, steps)| {
        let [Step::Write(secret, _, Content::Wrong), Step::Settle, Step::Write(..), Step::Settle, ..] =
            steps[..]
        else {
            return false;
        };
        let mut kinds = world.contracts[secret].workloads.iter().map(|name| Kind::of(name));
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

#[test]
fn a_default_seed_begins_with_a_revocation_beside_an_old_violation() {
    let mut seeds = parse_seeds(SEEDS).into_iter().filter(|seed| is_tidy(*seed));
    let is_covered = seeds.any(|seed| {
        let (_, steps) = draw::run(seed);
        matches!(steps[..], [Step::TurnOn(contract, Setting::StrictToken), _, Step::Revoke(secret), Step::Settle, ..]
            if contract == secret)
    });
    assert!(is_covered, "choose a seed that tightens a contract, and then revokes its password");
}

#[test]
fn default_seeds_begin_with_full_nodes_and_with_a_recreate_release_that_crashes() {
    use untidy_world::Step::{Begin, CloseOldLogins, Settle, Throttle, Write};
    let seeds = parse_seeds(SEEDS).into_iter().filter(|seed| is_untidy(*seed));
    let mut runs: Vec<_> = seeds.map(untidy::draw::run).collect();
    let hides_wrong_release = runs.iter().flat_map(|(_, steps)| steps.windows(2)).any(|pair| {
        matches!(pair, [Throttle(Read::Pods(unread) | Read::Deployment(unread)), Write(Password::Wrong, Some(released))]
            if unread == released)
    });
    assert!(hides_wrong_release, "choose a seed whose release with a wrong password cannot be read");

    for (_, steps) in &mut runs {
        steps.retain(|step| !matches!(step, Throttle(_)));
    }
    let rotates_on_full_nodes = runs.iter().any(|(world, steps)| {
        let rotation =
            [Begin(WORKER, Trouble::FullNodes), Write(Password::Good, None), Settle, CloseOldLogins];
        world.workloads[0].name == WORKER && steps.starts_with(&rotation)
    });

    let releases_wrong_password = runs.iter().any(|(world, steps)| {
        let first = &world.workloads[0];
        first.recreates && first.crashes && steps[1] == Write(Password::Wrong, Some(WEB))
    });

    assert!(
        rotates_on_full_nodes,
        "choose a seed whose first workload has a Pod without a node during a rotation"
    );
    assert!(releases_wrong_password, "choose a seed whose first workload is recreated with a wrong password");
}
