//! Tests when the fault of one contract blocks the password of another.

use serde_json::{Value, json};

use super::world::{Contract, DELAY, Data, Pod, Secret, Way, Workload, World};

pub(super) const OTHER: usize = 0;
pub(super) const LOGIN: usize = 1;

/// A Deployment that takes two Secrets through `envFrom`. The contract `OTHER` ignores the key `hash` and restarts nothing.
pub(super) fn shop(further_keys: &[Value]) -> World {
    let data: Data = ["password", "token"].map(|key| (key, "first".to_owned())).into();
    let pod = Pod { generation: 1, restarted_for: None, started: 5, data: Vec::new() };
    let takes = [(OTHER, Way::EnvFrom), (LOGIN, Way::EnvFrom)].into();
    let other = Contract { ignores_hash: true, further_keys: further_keys.to_vec(), ..Contract::default() };
    let secret = |contract| Secret {
        data: data.clone(),
        contract: Contract { workloads: vec![0], ..contract },
        ..Secret::default()
    };
    let mut world = World {
        now: 0,
        secrets: vec![secret(other), secret(Contract { restarts: true, ..Contract::default() })],
        workloads: vec![Workload { takes, generation: 1, restarted_for: None, pods: vec![pod] }],
    };
    world.observe();
    world
}

impl World {
    /// Lets ten seconds pass, and reconciles both contracts.
    pub(super) fn observe(&mut self) {
        self.now += 10;
        self.reconcile(OTHER, false);
        self.reconcile(LOGIN, false);
    }

    /// Writes a key of `OTHER` while no controller looks. As on an API server, a removal leaves no time.
    pub(super) fn write_unseen(&mut self, key: &'static str, value: Option<&str>) {
        self.now += 10;
        let secret = &mut self.secrets[OTHER];
        if let Some(value) = value {
            secret.data.insert(key, value.to_owned());
            secret.written = self.now;
        } else {
            secret.data.remove(key);
        }
    }

    pub(super) fn write(&mut self, key: &'static str, value: Option<&str>) {
        self.write_unseen(key, value);
        self.observe();
    }

    pub(super) fn release(&mut self) {
        self.now += 10;
        self.workloads[0].generation += 1;
        assert!(self.advance_rollouts());
    }

    pub(super) fn replace_leader(&mut self) {
        self.secrets[OTHER].contract.leader_since = self.now + 10;
        self.observe();
    }

    fn require(&mut self, key: Value) {
        let contract = &mut self.secrets[OTHER].contract;
        contract.further_keys.push(key);
        contract.generation += 1;
        self.observe();
    }

    /// Changes the password of `LOGIN`, and returns whether its restart becomes due.
    pub(super) fn password_arrives(&mut self) -> bool {
        self.now += 10;
        self.secrets[LOGIN].data.insert("password", format!("at {}", self.now));
        self.secrets[LOGIN].written = self.now;
        self.observe();
        self.now += DELAY;
        self.observe();
        self.reconcile(LOGIN, false).is_some()
    }
}

#[test]
fn an_old_fault_blocks_nothing_while_other_keys_change() {
    let mut world = shop(&[json!({"name": "forgotten"})]);
    world.write("token", Some("second"));
    assert!(world.password_arrives());
    world.write("password", Some("x"));
    assert!(!world.password_arrives());
    world.write("password", Some("repaired"));
    assert!(world.password_arrives(), "only the old fault is left");

    world.require(json!({"name": "never-there"}));
    assert!(world.password_arrives());
}

#[test]
fn a_faulty_value_that_changes_blocks_until_a_rollout() {
    let mut world = shop(&[json!({"name": "token", "minLength": 20})]);
    assert!(world.password_arrives());
    world.write("token", Some(""));
    assert!(!world.password_arrives());
    world.release();
    assert!(world.password_arrives());
}

#[test]
fn a_pod_from_after_the_stamp_of_an_unseen_write_is_outdated_and_causes_no_block() {
    for has_stamp in [true, false] {
        let mut world = shop(&[]);
        world.write_unseen("token", None);
        if has_stamp {
            world.write_unseen("renamed", Some("first"));
        }
        world.release();
        world.replace_leader();
        assert_eq!(world.secrets[OTHER].contract.status.workloads[0].outdated_pods, Some(1));
        assert_eq!(world.password_arrives(), has_stamp);

        world.write("renamed", None);
        assert!(!world.password_arrives(), "the Pod has the new key");
    }
}

#[test]
fn a_stricter_rule_dates_from_an_ignored_change_only_for_an_ignored_key() {
    for (key, arrives) in [("token", true), ("hash", false)] {
        let mut world = shop(&[]);
        world.write("hash", Some("salt"));
        world.require(json!({"name": key, "minLength": 20}));
        assert_eq!(world.password_arrives(), arrives, "{key}");
    }

    let mut world = shop(&[]);
    world.write("hash", Some("salt"));
    world.secrets[OTHER].contract.ignores_hash = false;
    world.require(json!({"name": "hash", "minLength": 20}));
    assert!(!world.password_arrives(), "the key has changed while it was ignored");
}

#[test]
fn a_key_that_comes_and_goes_blocks_only_if_a_pod_has_it() {
    for key in ["hash", "counted"] {
        let mut world = shop(&[]);
        world.release();
        for _ in 0..2 {
            world.write(key, Some("first"));
            world.write(key, None);
            assert!(world.password_arrives(), "{key}");
            world.release();
        }

        world.write_unseen(key, Some("first"));
        world.release();
        world.write_unseen(key, Some("second"));
        world.replace_leader();
        world.write(key, None);
        assert!(!world.password_arrives(), "{key}");
    }
}

#[test]
fn a_block_that_was_stored_without_fingerprints_stays_until_a_repair_or_a_rollout() {
    for is_repaired in [true, false] {
        let mut world = shop(&[json!({"name": "token", "minLength": 20})]);
        world.write("token", Some(""));
        let content = world.secrets[OTHER].contract.status.content.as_mut().unwrap();
        content.faults.clear();
        content.fault_time = None;
        assert!(!world.password_arrives());
        if is_repaired {
            world.write("token", Some(&"long".repeat(5)));
        } else {
            world.release();
        }
        assert!(world.password_arrives());
    }
}

#[test]
fn equal_faulty_values_have_different_fingerprints() {
    let mut world = shop(&[json!({"name": "token", "minLength": 2})]);
    let mut seen = Vec::new();
    for value in ["x", "y", "x"] {
        world.write_unseen("token", Some(value));
        world.write("password", Some(value));
        let content = world.secrets[OTHER].contract.status.content.clone().unwrap();
        seen.extend(content.faults.into_iter().map(|fault| fault.fingerprint));
    }
    seen.sort();
    seen.dedup();
    assert_eq!(seen.len(), 6);
}
