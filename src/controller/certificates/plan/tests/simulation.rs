//! Checks that, for random sequences of events, API servers always trust the webhook's certificate and the state converges.

use proptest::prelude::*;

use super::model::Model;
use super::*;

#[derive(Clone, Debug)]
enum Event {
    Tick(i64),
    Read(usize),
    Execute(usize),
    Settle(usize),
    Crash(usize),
    Webhook(bool),
    WipeCa,
}

fn event() -> impl Strategy<Value = Event> {
    prop_oneof![
        4 => prop_oneof![Just(3), Just(20), Just(70), Just(6 * 3600)].prop_map(Event::Tick),
        4 => (0..2_usize).prop_map(Event::Read),
        4 => (0..2_usize).prop_map(Event::Execute),
        4 => (0..2_usize).prop_map(Event::Settle),
        1 => (0..2_usize).prop_map(Event::Crash),
        1 => any::<bool>().prop_map(Event::Webhook),
        1 => Just(Event::WipeCa),
    ]
}

/// Advances time. Each round has five reconciles 30 s apart, and another after six hours.
fn advance(model: &mut Model, rounds: u32) {
    for _ in 0..rounds {
        for _ in 0..5 {
            model.tick(SignedDuration::from_secs(30));
            model.settle(0);
            model.check();
        }
        model.tick(SignedDuration::from_hours(6));
        model.settle(0);
        model.check();
    }
}

#[test]
fn every_served_leaf_is_always_trusted() {
    simulate(50);
}

#[test]
#[ignore = "slow"]
fn every_served_leaf_is_trusted_in_many_sequences() {
    simulate(400);
}

fn simulate(cases: u32) {
    proptest!(ProptestConfig::with_cases(cases), |(events in prop::collection::vec(event(), 1..150))| {
        let mut model = Model::new();
        advance(&mut model, 1);
        for event in events {
            match event {
                Event::Tick(seconds) => model.tick(SignedDuration::from_secs(seconds)),
                Event::Read(process) => drop(model.read(process)),
                Event::Execute(process) => model.execute(process),
                Event::Settle(process) => model.settle(process),
                Event::Crash(process) => model.crash(process),
                Event::Webhook(is_up) => model.webhook_is_up = is_up,
                Event::WipeCa => model.wipe_ca(),
            }
            model.check();
        }
        model.webhook_is_up = true;
        // Run until all current serving certificates have expired, so that the former CAs can be removed.
        advance(&mut model, 20);
        let signing = model.ca.signing.clone().unwrap();
        prop_assert!(model.configuration.entries[0].pem().contains(&signing.pem));
        prop_assert!(model.configuration.is_strict());
        prop_assert_eq!(model.leaf.as_ref().unwrap().issuer.as_ref(), Some(&signing));
        if model.ca.announced.is_none() && model.ca.former_until.is_none() {
            prop_assert_eq!(&model.ca.trusted, &vec![signing]);
        }
    });
}

#[test]
fn over_a_year_cas_and_leaves_are_replaced_and_forgotten() {
    let mut model = Model::new();
    let mut authorities = std::collections::BTreeSet::new();
    let mut leaves = std::collections::BTreeSet::new();
    for _ in 0..4 * 365 {
        advance(&mut model, 1);
        assert!(!model.is_lost);
        authorities.insert(model.ca.signing.clone().unwrap().pem);
        leaves.insert(model.leaf.clone().unwrap().not_after);
        assert!(model.ca.trusted.len() <= 2);
    }
    // A CA is replaced after 20 of its 30 days, and a serving certificate after 2 of its 3 days.
    assert!((17..=20).contains(&authorities.len()), "{}", authorities.len());
    assert!(leaves.len() > 150, "{}", leaves.len());
}
