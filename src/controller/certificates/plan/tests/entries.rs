//! Tests how the planner sets `caBundle` and `failurePolicy`, and which problems it reports to an administrator.

use super::*;

/// The `caBundle` and `failurePolicy` that the planned step writes to each webhook entry.
fn applied(observed: &Observed) -> Vec<(String, String)> {
    let (entries, _) = observed.applied();
    entries.into_iter().map(|entry| (entry.pem(), entry.failure_policy)).collect()
}

fn all(bundle: &str, validating: &str) -> Vec<(String, String)> {
    let entry = |policy: &str| (bundle.to_owned(), policy.to_owned());
    vec![entry(validating), entry(validating), entry("Ignore")]
}

#[test]
fn converged_state_is_idle() {
    let decision = plan(&settled());
    let due_in = Some(days(59) + SignedDuration::from_millis(1));
    assert_eq!(
        decision,
        Decision { step: Step::Idle, problem: None, is_in_sync: true, is_right: true, due_in },
        "the leaf's renewal"
    );
}

#[test]
fn bundle_and_policy_are_restored_in_one_write() {
    for bundle in ["", "garbage", "b;", "a;b;"] {
        let observed = settled().with(|observed| observed.entries()[1].set_bundle(bundle));
        assert_eq!(applied(&observed), all("a;", "Fail"), "{bundle:?}");
        assert!(!plan(&observed).is_in_sync);
    }
    let observed = settled().with(|observed| {
        observed.configuration = Some(configuration("", "Ignore"));
        observed.memory = Memory { is_verified: true, ..Memory::default() };
    });
    assert_eq!(applied(&observed), all("a;", "Fail"), "an apply of the shipped file takes both away");
}

#[test]
fn policy_becomes_fail_after_the_canary_and_stays() {
    let shipped = |memory| {
        settled().with(|observed| {
            observed.configuration = Some(configuration("a;", "Ignore"));
            observed.memory = memory;
        })
    };

    assert_eq!(shipped(Memory::default()).step(), Step::SendCanary);
    let passed = Memory { canary_after: Some(SignedDuration::ZERO), ..Memory::default() };
    assert_eq!(applied(&shipped(passed)), all("a;", "Fail"));

    let strict = settled().with(|observed| observed.memory = Memory::default());
    assert_eq!(strict.step(), Step::SendCanary, "only to know that it is in sync");

    let bare = settled().with(|observed| {
        observed.configuration = Some(configuration("", "Ignore"));
        observed.memory = Memory::default();
    });
    assert_eq!(applied(&bare), all("a;", "Ignore"), "the bundle comes first");
}

#[test]
fn protect_entry_always_fails_open() {
    let observed = settled().with(|observed| observed.entries()[2].failure_policy = "Fail".to_owned());
    assert_eq!(applied(&observed), all("a;", "Fail"));
    let observed = settled().with(|observed| observed.entries()[0].failure_policy = "Ignore".to_owned());
    assert_eq!(applied(&observed), all("a;", "Fail"));
}

#[test]
fn a_foreign_entry_keeps_its_policy() {
    let observed = settled().with(|observed| {
        let mut foreign = observed.entries()[0].clone();
        foreign.name = "other.example.com".to_owned();
        foreign.failure_policy = "Ignore".to_owned();
        observed.entries()[0].set_bundle("");
        observed.entries().push(foreign);
    });
    let mut expected = all("a;", "Fail");
    expected.push(("a;".into(), "Ignore".into()));
    assert_eq!(applied(&observed), expected);
}

#[test]
fn external_mode_manages_the_policy_but_not_the_bundle() {
    let external = |bundle, validating, memory| {
        settled().with(|observed| {
            observed.mode = Mode::External;
            observed.configuration = Some(configuration(bundle, validating));
            observed.memory = memory;
        })
    };
    let passed = Memory { canary_after: Some(SignedDuration::ZERO), ..Memory::default() };

    let without = plan(&external("", "Ignore", Memory::default()));
    assert_eq!(
        (without.step, without.problem),
        (Step::Idle, Some(Problem::NoBundle)),
        "no webhook can be reached"
    );

    assert_eq!(external("x;", "Ignore", Memory::default()).step(), Step::SendCanary);
    assert_eq!(applied(&external("x;", "Ignore", passed.clone())), all("x;", "Fail"));
    let settled = plan(&external("x;", "Fail", passed));
    assert_eq!((settled.step, settled.is_in_sync), (Step::Idle, true));
}

#[test]
fn secrets_are_maintained_without_a_configuration() {
    let observed = settled().with(|observed| observed.configuration = None);
    let decision = plan(&observed);
    assert_eq!((decision.step, decision.problem, decision.is_in_sync), (Step::Idle, None, false));
    let observed = observed.with(|observed| *observed.secrets().1 = None);
    assert_eq!(observed.name(), Some("IssueLeaf"));
}

#[test]
fn unreadable_secret_leaves_the_bundle_unchanged() {
    let observed = settled().with(|observed| observed.mode = Mode::SelfManaged(None));
    assert_eq!(observed.step(), Step::Idle);
    let observed = observed.with(|observed| observed.entries()[0].failure_policy = "Ignore".to_owned());
    assert_eq!(applied(&observed), all("a;", "Fail"), "the policy is kept, and so is the bundle");
}
