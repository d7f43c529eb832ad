//! Compares the chart's check of flags with the programs' own parsers.

use std::collections::BTreeMap;

use clap::{ArgAction, Command, CommandFactory as _};
use covenant::{controller, webhook};
use serde_json::{Map, Value, json};

use crate::chart::chart;
use crate::support::{list, manifests};

/// Each program with its name and its rules in `flags.yaml`.
fn programs() -> [(&'static str, Command, Map<String, Value>); 2] {
    let table = std::fs::read_to_string(manifests().join("chart/flags.yaml")).unwrap();
    let table: Value = serde_saphyr::from_str(&table).unwrap();
    [("webhook", webhook::Arguments::command()), ("controller", controller::Flags::command())].map(
        |(name, command)| {
            let rules =
                ["shared", name].into_iter().flat_map(|part| table[part].as_object().unwrap().clone());
            (name, command, rules.collect())
        },
    )
}

/// The values that a rule names as good: its example, its choices and its limits.
fn samples(rule: &Value) -> Vec<String> {
    let lists = ["/oneOf", "/number", "/duration"].into_iter().flat_map(|pointer| list(rule, pointer));
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    lists.chain(rule.get("example")).map(text).collect()
}

#[test]
fn the_chart_knows_the_flags_and_their_limits() {
    for (name, command, rules) in programs() {
        let real = command
            .get_arguments()
            .map(|flag| (flag.get_long().unwrap(), matches!(flag.get_action(), ArgAction::Append)));
        let listed = rules.iter().map(|(flag, rule)| (flag.as_str(), rule["repeatable"] == true));
        assert_eq!(
            listed.collect::<BTreeMap<_, _>>(),
            real.collect::<BTreeMap<_, _>>(),
            "update chart/flags.yaml"
        );

        for (flag, rule) in &rules {
            let accepts = |value: &str| {
                command.clone().try_get_matches_from([name, &format!("--{flag}={value}")]).is_ok()
            };
            assert!(samples(rule).iter().all(|value| accepts(value)), "{flag}");
            if let (Some(least), Some(most)) = (rule["number"][0].as_i64(), rule["number"][1].as_i64()) {
                assert!(!accepts(&(least - 1).to_string()), "{flag}: below the minimum");
                assert!(!accepts(&(most + 1).to_string()), "{flag}: above the maximum");
            }
            if let Some(most) = rule["duration"][1].as_str() {
                assert!(!accepts(&format!("{most}1s")), "{flag}");
            }
        }
        // The chart sets `certificates` itself.
        let free = rules.iter().filter(|(flag, _)| *flag != "certificates");
        let flags: BTreeMap<_, _> =
            free.filter_map(|(flag, rule)| Some((flag, samples(rule).pop()?))).collect();
        chart(json!({name: {"flags": flags}})).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn values_that_would_stop_a_program_or_hide_the_webhook_are_refused() {
    let webhook = |flags: Value| json!({"webhook": {"flags": flags}});
    let controller = |flags: Value| json!({"controller": {"flags": flags}});
    let openbao = |address: &str| json!({"openbao": {"enabled": true, "address": address, "ca": "ca.crt"}});
    for (values, expected) in [
        (json!({"flags": {"listen": ":9443"}}), "the controller has no flag listen"),
        (json!({"webhook": {"port": 8080}}), "choose two ports"),
        (json!({"webhook": {"port": 443}}), "port"),
        (json!({"webhook": {"port": 10250, "hostNetwork": true}}), "kubelet"),
        (json!({"webhook": {"port": 9443, "flags": {"listen": ":9444"}}}), "different ports"),
        (json!({"controller": {"hostNetwork": true}}), "hostNetwork"),
        (webhook(json!({"listen": "127.0.0.1:8443"})), "could not be reached"),
        (webhook(json!({"listen": ":0"})), "could not be reached"),
        (webhook(json!({"listen": 9443})), "could not be reached"),
        (webhook(json!({"drain-delay": 15})), "a duration from 0s to 10m"),
        (webhook(json!({"max-connections": 0})), "a number from 1 to 100000"),
        (webhook(json!({"log-level": "verbose"})), "one of error"),
        (controller(json!({"recheck-interval": "9s"})), "a duration from 10s"),
        (controller(json!({"watch-namespace": "shop,Billing"})), "such as shop"),
        (controller(json!({"certificates": "external"})), "set twice"),
        (controller(json!({"credential-store": "vault"})), "openbao.enabled"),
        (openbao("http://openbao:8200"), "address"),
        (openbao("https://openbao:8200"), "openbao.ca"),
    ] {
        let error = chart(values).err().unwrap_or_default();
        assert!(error.contains(expected), "{expected}: {error}");
    }
}
