//! Tests the first issuance of certificates, their renewal, recovery from damaged Secrets, and the two-phase CA rotation.

use super::*;

fn empty() -> Observed {
    settled().with(|observed| {
        let (ca, leaf) = observed.secrets();
        (ca.signing, ca.trusted, *leaf) = (None, Vec::new(), None);
        observed.configuration = Some(configuration("", "Ignore"));
        observed.memory = Memory::default();
    })
}

#[test]
fn bootstrap_order_is_ca_leaf_bundle_canary_fail() {
    let observed = empty();
    let now = observed.now;
    let validity = Validity { not_before: now - SignedDuration::from_hours(1), not_after: now + days(365) };
    let expected = Step::MakeAuthority(validity, Former::default());
    assert_eq!(observed.step(), expected);

    let a = ca("a", now);
    let observed = observed.with(|observed| {
        let (stored_ca, _) = observed.secrets();
        (stored_ca.signing, stored_ca.trusted) = (Some(a.clone()), vec![a.clone()]);
    });
    let validity = Validity { not_before: now - SignedDuration::from_hours(1), not_after: now + days(90) };
    assert_eq!(observed.step(), Step::IssueLeaf(validity));

    let observed = observed.with(|observed| *observed.secrets().1 = Some(leaf(&a, now)));
    assert_eq!(observed.name(), Some("ApplyConfiguration"));
    let observed = observed.with(|observed| observed.configuration = Some(configuration("a;", "Ignore")));
    assert_eq!(observed.step(), Step::SendCanary);

    let observed = observed.with(|observed| observed.memory.canary_after = Some(SignedDuration::ZERO));
    assert_eq!(observed.name(), Some("ApplyConfiguration"));
    let observed = observed.with(|observed| observed.configuration = Some(configuration("a;", "Fail")));
    assert_eq!(observed.step(), Step::Idle);
}

#[test]
fn leaf_is_renewed_with_a_third_of_its_lifetime_left() {
    let at = |after| {
        settled().with(|observed| {
            observed.now = noon() + after;
            observed.memory = Memory::default();
        })
    };
    let minute = SignedDuration::from_mins(1);
    assert_eq!(at(days(60) - minute).step(), Step::SendCanary);
    assert_eq!(at(days(60) + minute).name(), Some("IssueLeaf"));
}

#[test]
fn leaf_that_expires_with_its_ca_is_not_reissued() {
    let observed = settled().with(|observed| {
        let (ca, leaf) = observed.secrets();
        let end = noon() + days(20);
        ca.signing.as_mut().unwrap().not_after = end;
        let short = ca.signing.clone().unwrap();
        (ca.trusted, ca.announced) = (vec![short.clone()], Some(super::ca("b", noon() + days(1))));
        let served = leaf.as_mut().unwrap();
        (served.not_after, served.issuer) = (end, Some(short));
        observed.configuration = Some(configuration("a;b;", "Fail"));
        observed.memory.held_for = SignedDuration::ZERO;
    });
    assert_eq!(observed.step(), Step::Idle);
    assert_eq!(plan(&observed).due_in, Some(SignedDuration::from_mins(1)));
}

#[test]
fn invalid_or_untrusted_leaf_is_replaced_immediately() {
    let stranger = ca("stranger", noon());
    let expired = settled().with(|observed| observed.now = noon() + days(91));
    let early = settled().with(|observed| {
        observed.secrets().1.as_mut().unwrap().not_before = noon() + days(2);
    });
    let damaged = settled().with(|observed| *observed.secrets().1 = None);
    let foreign = settled().with(|observed| observed.secrets().1.as_mut().unwrap().issuer = None);

    for observed in [expired, early, damaged, foreign] {
        let observed = observed.with(|observed| observed.memory = Memory::default());
        assert_eq!(observed.name(), Some("IssueLeaf"), "{observed:#?}");
    }

    let trusted = settled().with(|observed| {
        *observed.secrets().1 = Some(leaf(&stranger, noon()));
        observed.configuration = Some(configuration("stranger;", "Fail"));
    });
    assert_eq!(trusted.name(), Some("ApplyConfiguration"), "API servers accept it: nothing is broken");
}

#[test]
fn the_ca_is_changed_in_two_phases() {
    let day = days(365 * 2 / 3 + 1);
    let (a, b) = (ca("a", noon()), ca("b", noon() + day));
    let observed = settled().with(|observed| {
        observed.now = noon() + day;
        *observed.secrets().1 = Some(leaf(&a, observed.now - days(1)));
    });
    assert_eq!(observed.name(), Some("AnnounceAuthority"));

    let observed = observed.with(|observed| observed.secrets().0.announced = Some(b.clone()));
    assert_eq!(observed.name(), Some("ApplyConfiguration"));
    let observed = observed.with(|observed| {
        observed.configuration = Some(configuration("a;b;", "Fail"));
        observed.memory = Memory { is_verified: true, ..Memory::default() };
    });
    assert_eq!(observed.step(), Step::SendCanary);
    let mut observed = observed.with(|observed| observed.memory.canary_after = Some(SignedDuration::ZERO));
    for seconds in [0, 59] {
        observed.memory.held_for = SignedDuration::from_secs(seconds);
        let decision = plan(&observed);
        assert_eq!(
            (decision.step, decision.due_in),
            (Step::Idle, Some(SignedDuration::from_secs(60 - seconds)))
        );
    }
    observed.memory.held_for = SignedDuration::from_secs(60);
    assert_eq!(observed.step(), Step::SendCanary, "the first may have met an API server that lagged behind");
    observed.memory.canary_after = Some(observed.memory.held_for);
    let until = noon() + day + days(89);
    let promoted = Step::PromoteAuthority(Former { authorities: vec![a.clone()], until: Some(until) });
    assert_eq!(observed.step(), promoted);

    let observed = observed.with(|observed| {
        let (stored_ca, _) = observed.secrets();
        stored_ca.signing = Some(b.clone());
        (stored_ca.trusted, stored_ca.announced) = (vec![a.clone(), b.clone()], None);
        stored_ca.former_until = Some(until);
    });
    assert_eq!(observed.name(), Some("IssueLeaf"), "the bundle has not changed by that, so it is still seen");
    let restarted = observed.clone().with(|observed| observed.memory = Memory::default());
    assert_eq!(restarted.step(), Step::SendCanary, "after a restart all is to be seen again");

    let observed = observed.with(|observed| {
        *observed.secrets().1 = Some(leaf(&b, observed.now));
        observed.now = until;
    });
    assert_eq!(observed.name(), Some("IssueLeaf"), "its own renewal");
    let observed = observed.with(|observed| *observed.secrets().1 = Some(leaf(&b, observed.now)));
    assert_eq!(observed.step(), Step::Idle, "an old leaf may still be shown");
    let observed = observed.with(|observed| observed.now = until + SignedDuration::from_secs(1));
    let (entries, _) = observed.applied();
    assert_eq!(entries[0].pem(), "b;");
    let observed = observed.with(|observed| observed.configuration = Some(configuration("b;", "Fail")));
    let recorded = Step::RecordAuthorities(Former { authorities: Vec::new(), until: None });
    assert_eq!(observed.step(), recorded);
    let observed = observed.with(|observed| {
        let (stored_ca, _) = observed.secrets();
        (stored_ca.trusted, stored_ca.former_until) = (vec![b.clone()], None);
    });
    assert_eq!(observed.step(), Step::Idle);
}

#[test]
fn a_lost_ca_is_replaced_and_trusted_until_its_leaf_has_expired() {
    let a = ca("a", noon());
    let observed = settled().with(|observed| observed.secrets().0.signing = None);
    let Step::MakeAuthority(_, former) = observed.step() else { panic!("{:?}", observed.step()) };
    assert_eq!((former.authorities, former.until), (vec![a.clone()], Some(noon() + days(90))));

    // Now the old CA `a` is missing from the CA Secret and remains only in the `caBundle`. It must stay trusted, because it
    // issued the serving certificate.
    let b = ca("b", noon() + days(1));
    let observed = observed.with(|observed| {
        let (stored_ca, _) = observed.secrets();
        (stored_ca.signing, stored_ca.trusted) = (Some(b.clone()), vec![b.clone()]);
        observed.memory = Memory::default();
    });
    let (entries, _) = observed.applied();
    assert_eq!(entries[0].pem(), "a;b;");

    let observed = observed.with(|observed| observed.configuration = Some(configuration("a;b;", "Fail")));
    let recorded = Step::RecordAuthorities(Former { authorities: vec![a], until: Some(noon() + days(90)) });
    assert_eq!(observed.step(), recorded);
}

#[test]
fn next_ca_is_promoted_when_the_signing_ca_expires() {
    let (a, b) = (ca("a", noon()), ca("b", noon() + days(300)));
    let observed = settled().with(|observed| {
        observed.now = a.not_after + days(1);
        observed.secrets().0.announced = Some(b);
        observed.memory = Memory::default();
    });
    let Step::PromoteAuthority(former) = observed.step() else { panic!("{:?}", observed.step()) };
    assert_eq!(former.authorities, Vec::new());
}

#[test]
fn damaged_next_ca_is_recreated_when_rotation_is_due() {
    let observed = settled().with(|observed| {
        observed.now = noon() + days(300);
        observed.secrets().0.announced = None;
    });
    assert_eq!(observed.name(), Some("AnnounceAuthority"));
    let in_time = settled().with(|observed| observed.secrets().0.announced = None);
    assert_eq!(in_time.step(), Step::Idle);
}
