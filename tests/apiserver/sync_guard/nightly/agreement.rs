//! A property test: the policy refuses a sync exactly if the running controller accepts the old value and rejects the new.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::cluster;
use harness::controller::Controller;
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use proptest::{collection, option, sample};
use serde_json::{Value, json};

use crate::sync_guard::Team;

const CONTRACTS: usize = 40;
/// Few enough for the status and the refusal to list every broken key.
const KEYS: usize = 30;

/// A value within one byte of a limit, in base64. Null means that the key is absent.
fn value(min: usize, max: usize) -> impl Strategy<Value = Value> {
    let length = sample::select(vec![0, min.saturating_sub(1), min, min + 1, max - 1, max, max + 1]);
    // A character that is cut in half makes a binary value.
    let bytes =
        (length, sample::select(vec!["a", "=", "\0", "é", "€", "🔑"])).prop_map(|(length, letter)| {
            json!(STANDARD.encode(letter.bytes().cycle().take(length).collect::<Vec<_>>()))
        });
    prop_oneof![8 => bytes, 1 => Just(Value::Null), 1 => Just(json!(STANDARD.encode("<no value>")))]
}

/// The rule, the old value and the new value of one key.
fn case() -> impl Strategy<Value = (Value, Value, Value)> {
    (0..14_usize, 0..6_usize).prop_flat_map(|(min, range)| {
        let max = (min + range).max(1);
        let fields =
            (any::<Option<bool>>(), any::<Option<bool>>(), option::of(Just(min)), option::of(Just(max)));
        let rule = fields.prop_map(|(required, non_empty, min, max)| {
            without_nulls(
                json!({"required": required, "nonEmpty": non_empty, "minLength": min, "maxLength": max}),
            )
        });
        (rule, value(min, max), value(min, max))
    })
}

fn without_nulls(mut object: Value) -> Value {
    object.as_object_mut().unwrap().retain(|_, value| !value.is_null());
    object
}

/// Creates a Secret and its contract, and returns the keys that the controller rejects.
fn rejected(team: &Team, name: &str, rules: &[Value], data: &Value) -> Vec<Value> {
    team.secret(name, json!({"data": without_nulls(data.clone())}));
    team.contract(name, &json!(rules));
    let is_evaluated = |contract: &Value| contract["status"]["observedSecret"].is_object();
    let status = cluster().wait_for("sctr", &team.namespace, name, is_evaluated)["status"].take();
    let broken = status["violations"].as_array().unwrap().iter().map(|violation| &violation["key"]);
    broken.chain(status["missingKeys"].as_array().unwrap()).cloned().collect()
}

#[test]
#[ignore = "slow"]
fn the_policy_agrees_with_the_controller() {
    let team = Team::new();
    cluster().apply_folder("sync-guard");
    let _controller = Controller::alone(&team.namespace);

    let mut runner = TestRunner::deterministic();
    let mut refused = 0;
    for round in 0..CONTRACTS {
        let mut rules = vec![json!({"name": "token"})];
        let mut old = json!({"token": STANDARD.encode("good")});
        let mut new = old.clone();
        let cases = collection::vec(case(), KEYS).new_tree(&mut runner).unwrap().current();
        for (index, (mut rule, before, after)) in cases.into_iter().enumerate() {
            let key = format!("k{index}");
            rule["name"] = json!(key);
            rules.push(rule);
            old[&key] = before;
            new[&key] = after;
        }

        let name = format!("old-{round}");
        let bad_before = rejected(&team, &name, &rules, &old);
        let bad_after = rejected(&team, &format!("new-{round}"), &rules, &new);
        team.until_guarded(&name);
        let refusal = team.sync(&name, &json!({"data": new})).unwrap_or_default();

        for rule in &rules {
            let key = rule["name"].as_str().unwrap();
            let is_spoiled = !old[key].is_null()
                && !bad_before.contains(&rule["name"])
                && bad_after.contains(&rule["name"]);
            assert_eq!(
                refusal.contains(&format!("\"{key}\"")),
                is_spoiled,
                "{rule}: {} to {}",
                old[key],
                new[key]
            );
            if is_spoiled {
                refused += 1;
                new[key] = old[key].clone();
            }
        }

        assert_eq!(team.sync(&name, &json!({"data": new})), None, "the other changes pass");
    }

    assert!(refused > CONTRACTS * KEYS / 10, "only {refused} keys were spoiled");
}
