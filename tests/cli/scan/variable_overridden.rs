//! Tests `VariableOverridden`: an empty value hides the one from a Secret.

use serde_json::{Value, json};

use super::objects::{config_map, external, found, mail, scan, secret, text, with_container};

#[test]
fn only_an_empty_value_that_comes_last_overrides_a_secret_by_mistake() {
    let (from_secret, defaults) =
        (json!({"secretRef": {"name": "mail"}}), json!({"configMapRef": {"name": "defaults"}}));
    let setting = |name: &str, value: &str| json!([{"name": name, "value": value}]);

    for (sources, env, is_reported) in [
        (json!([from_secret]), setting("TOKEN", ""), true),
        (json!([from_secret]), setting("TOKEN", "other"), false),
        (json!([from_secret]), setting("LOGIN", ""), false),
        (json!([{"prefix": "MAIL_", "secretRef": {"name": "mail"}}]), setting("TOKEN", ""), false),
        (json!([from_secret, defaults]), json!([]), true),
        (json!([from_secret, defaults]), setting("TOKEN", "other"), false),
        (json!([defaults, from_secret]), json!([]), false),
    ] {
        let objects = [
            mail(),
            config_map("defaults", json!({"TOKEN": ""})),
            with_container(json!({"envFrom": sources, "env": env})),
        ];
        let expected = if is_reported { "warning VariableOverridden" } else { "" };
        assert_eq!(found(&[], &objects), expected, "{sources} {env}");
    }

    let workload = with_container(json!({"envFrom": [from_secret], "env": setting("TOKEN", "")}));
    let remarks = scan(&["--contracts"], &[mail(), workload]).err;
    assert!(remarks.contains("does not list Deployment \"web\""), "{remarks}");
}

#[test]
fn the_last_source_of_a_key_overrides_it_only_if_it_is_known_to_be_empty() {
    let empty = || secret("empty", json!({"TOKEN": ""}));
    let defaults = || config_map("defaults", json!({"TOKEN": ""}));
    let mut generated = empty();
    generated["metadata"]["annotations"] = json!({"secret-generator.v1.mittwald.de/autogenerate": "TOKEN"});
    let merging = external("empty", "TOKEN", json!({"creationPolicy": "Merge"}));
    let mut unlisted = external("other", "", json!({}));
    unlisted["spec"] = json!({"dataFrom": [{"extract": {"key": "other"}}]});

    // The sources `defaults` and `settings` are ConfigMaps.
    for (sources, mut objects, is_reported) in [
        ("mail empty", vec![empty()], true),
        ("empty mail", vec![empty()], false),
        ("mail empty", vec![generated], false),
        ("mail empty", vec![empty(), merging], false),
        ("mail other", vec![secret("other", json!({"TOKEN": "second"}))], false),
        ("mail empty other", vec![empty(), secret("other", json!({"LOGIN": "shop"}))], true),
        ("mail defaults other", vec![defaults(), secret("other", json!({"LOGIN": "shop"}))], true),
        ("mail defaults other", vec![defaults(), external("other", "LOGIN", json!({}))], true),
        ("mail defaults other", vec![defaults(), external("other", "TOKEN", json!({}))], false),
        ("mail defaults other", vec![defaults(), unlisted], false),
        ("mail defaults other", vec![defaults()], false),
        ("mail empty settings", vec![empty(), config_map("settings", json!({"MODE": "a"}))], true),
        ("mail empty settings", vec![empty(), config_map("settings", json!({"TOKEN": "a"}))], false),
        ("mail empty settings", vec![empty(), config_map("settings", json!({"${KEY}": "a"}))], false),
        ("mail empty settings", vec![empty(), config_map("settings", json!({}))], false),
        ("mail empty settings", vec![empty()], false),
    ] {
        let source = |name: &str| match name {
            "defaults" | "settings" => json!({"configMapRef": {"name": name}}),
            _ => json!({"secretRef": {"name": name}}),
        };
        let env_from: Value = sources.split(' ').map(source).collect();
        objects.extend([mail(), with_container(json!({"envFrom": env_from}))]);
        assert_eq!(found(&[], &objects).contains("VariableOverridden"), is_reported, "{}", text(&objects));
    }

    let sources = json!([{"secretRef": {"name": "mail"}}, {"secretRef": {"name": "empty"}}]);
    let report =
        scan(&["-o", "json"], &[mail(), empty(), with_container(json!({"envFrom": sources}))]).json();
    let message = report["findings"][0]["message"].as_str().unwrap();
    let expected = r#"an empty value in Secret "empty" replaces the variable "TOKEN" from Secret "mail""#;
    assert!(message.contains(expected), "{message}");
}
