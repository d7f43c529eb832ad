//! Tests the times that are recorded for faulty keys.

use super::*;
use crate::api::secret_contract::limits;
use crate::controller::contract::restart::faults;
use crate::rules::secret_contract::state::Report;

/// Records the faults of a Secret that has no keys, and that last changed at second 200.
fn record_faults(last: Content, missing_keys: Vec<String>) -> Content {
    let secret = SecretFacts {
        name: "web".into(),
        uid: String::new(),
        resource_version: String::new(),
        type_: "Opaque".into(),
        annotations: [].into(),
        terminating: false,
        immutable: false,
        owner_references: Vec::new(),
        data: [].into(),
    };
    let spec = json!({});
    let contract = &EffectiveContract::of_spec(Some(&spec));
    let reading =
        Reading { contract, uid: "u", secret: &secret, workloads: &[], written: None, now: at(900) };
    let mut content = Content { known_since: at(200), changed_time: Some(at(200)), ..last };
    let stored = SecretContractStatus { content: Some(content.clone()), ..SecretContractStatus::default() };
    let report = Report { missing_keys, ..Report::default() };
    faults::record(&mut content, &reading, &stored, &report, &FakeMac(0));
    content
}

#[test]
fn a_fault_without_a_fingerprint_moves_to_a_later_change_only_if_its_key_is_invalid() {
    for (stored, of_invalid_key) in [(None, 200), (Some(100), 200), (Some(300), 300)] {
        let last = Content {
            env_from_keys: vec!["removed".to_owned()],
            faulty_keys: vec!["invalid".to_owned(), "removed".to_owned()],
            fault_time: stored.map(at),
            ..Content::default()
        };
        let content = record_faults(last, vec!["invalid".to_owned()]);
        assert_eq!(content.faults.len(), 2);
        assert_eq!(faults::time(&content, "invalid"), Some(at(of_invalid_key)), "{stored:?}");
        assert_eq!(faults::time(&content, "removed"), stored.map(at), "{stored:?}");
    }
}

#[test]
fn a_fault_for_which_the_status_has_no_room_still_sets_the_fault_time() {
    let mut missing_keys: Vec<String> = (0..limits::KEYS).map(|number| format!("new-{number}")).collect();
    missing_keys.push("taken".to_owned());
    let last = Content { keys: vec!["taken".to_owned()], ..Content::default() };
    let content = record_faults(last, missing_keys);
    assert_eq!((content.faults.len(), content.faulty_keys.len()), (limits::KEYS, limits::KEYS));
    assert!(content.faults.iter().all(|fault| fault.time.is_none()), "no Pod has these keys");
    assert_eq!(content.fault_time, Some(at(200)));
}
